//! The laws of speed-up: how much faster `k` agents can be than one, and how long a schedule can take.
//!
//! A speed-up is the time of one agent divided by the time of `k` agents. Every function accepts any valid
//! argument, and is O(1) unless it says otherwise.

use core::f64::consts::EULER_GAMMA;

use crate::coordination::numbers::{Agents, Count, Fraction, NonNegative, OutOfDomain, Positive};

/// Amdahl's law (1967): the speed-up of `k` agents if the fraction `p` of the work can run in parallel,
/// `1/((1-p) + p/k)`. It is at least 1, at most `min(k, 1/(1-p))`, and grows with `k` and `p`.
///
/// Use it to learn the most that a larger team can gain. It assumes that coordination is free.
///
/// ```
/// use althing::coordination::{Agents, Fraction, laws::amdahl};
///
/// // If a tenth of the work is serial, even 1,000 agents are less than 10 times as fast as one.
/// let parallel = Fraction::new(0.9)?;
/// assert_eq!(format!("{:.1}", amdahl(parallel, Agents::new(8.0)?)), "4.7");
/// assert_eq!(format!("{:.1}", amdahl(parallel, Agents::new(1_000.0)?)), "9.9");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub fn amdahl(p: Fraction, k: Agents) -> f64 {
    1.0 / ((1.0 - p.get()) + p.get() / k.get())
}

/// The limit of [`amdahl`] for ever more agents, `1/(1-p)`. `None` if all of the work can run in parallel,
/// because then there is no limit.
pub fn amdahl_limit(p: Fraction) -> Option<f64> {
    (p.get() < 1.0).then(|| 1.0 / (1.0 - p.get()))
}

/// The number of agents that reach half of [`amdahl_limit`], `p/(1-p)`. It is a real number and can be less
/// than 1. `None` if there is no limit.
pub fn amdahl_half(p: Fraction) -> Option<f64> {
    (p.get() < 1.0).then(|| p.get() / (1.0 - p.get()))
}

/// Gustafson's law (1988): the speed-up of `k` agents if the amount of work grows with their number,
/// `k - s(k-1)`. Here `s` is the serial fraction, as measured on the `k` agents.
pub fn gustafson(s: Fraction, k: Agents) -> f64 {
    k.get() - s.get() * (k.get() - 1.0)
}

/// Converts Gustafson's serial fraction to Amdahl's, which is measured on one agent: `s/(s + (1-s)k)`. With
/// the result, [`amdahl`] gives the same speed-up as [`gustafson`] (Shi, "Reevaluating Amdahl's law and
/// Gustafson's law", 1996).
pub fn serial_on_one(s: Fraction, k: Agents) -> f64 {
    s.get() / (s.get() + (1.0 - s.get()) * k.get())
}

/// Estimates the serial fraction from a measured speed-up, `(1/S - 1/k)/(1 - 1/k)` (Karp and Flatt 1990).
///
/// If the system follows Amdahl's law, the result is `1-p` for every `k`. If it follows the universal law,
/// the result is `sigma + kappa k`, which grows with `k`. A speed-up above `k` gives a negative result.
///
/// # Errors
/// [`OutOfDomain`] if `k` is 1: one agent has no speed-up to measure.
pub fn karp_flatt(speedup: Positive, k: Agents) -> Result<f64, OutOfDomain> {
    if k.get() == 1.0 {
        let domain = "more than 1 to estimate a serial fraction";
        return Err(OutOfDomain { what: "the number of agents", value: 1.0, domain });
    }
    Ok((1.0 / speedup.get() - 1.0 / k.get()) / (1.0 - 1.0 / k.get()))
}

/// Gunther's universal scalability law (Gunther, "Guerrilla Capacity Planning", 2007). It adds to Amdahl's
/// law a cost for every pair of agents that must agree, so too many agents make the work slower.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Usl {
    /// Contention, sigma. This is Amdahl's serial fraction.
    pub sigma: Fraction,
    /// Coherency, kappa: what each pair of agents costs, as a fraction of the work.
    pub kappa: NonNegative,
}

/// The point at which a speed-up is greatest.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Peak {
    /// The number of agents, as a real number. At least 1.
    pub agents: f64,
    /// The speed-up with that many agents.
    pub speedup: f64,
}

impl Usl {
    /// `k/(1 + sigma(k-1) + kappa k(k-1))`. It rises to the peak and falls after it, but is not concave. If
    /// kappa is 0, this is Amdahl's law with `p = 1 - sigma`.
    pub fn speedup(&self, k: Agents) -> f64 {
        let (sigma, kappa, k) = (self.sigma.get(), self.kappa.get(), k.get());
        k / (1.0 + sigma * (k - 1.0) + kappa * k * (k - 1.0))
    }

    /// The speed-up per agent: 1 if coordination costs nothing.
    pub fn efficiency(&self, k: Agents) -> f64 {
        self.speedup(k) / k.get()
    }

    /// The best number of agents, `k* = sqrt((1-sigma)/kappa)`, and its speed-up,
    /// `1/(sigma - kappa + 2 sqrt(kappa(1-sigma)))`. If the formula gives less than one agent, the peak is
    /// at 1. `None` if kappa is 0, because then there is no peak.
    ///
    /// The curve is symmetric about the peak on a logarithmic scale: `S(k) = S(k*^2/k)`.
    pub fn peak(&self) -> Option<Peak> {
        let (sigma, kappa) = (self.sigma.get(), self.kappa.get());
        if kappa == 0.0 {
            return None;
        }
        if kappa >= 1.0 - sigma {
            return Some(Peak { agents: 1.0, speedup: 1.0 });
        }
        let agents = libm::sqrt((1.0 - sigma) / kappa);
        let speedup = 1.0 / (sigma - kappa + 2.0 * libm::sqrt(kappa * (1.0 - sigma)));
        Some(Peak { agents, speedup })
    }

    /// The limit of the speed-up for ever more agents: `1/sigma`, or 0 if there is a peak, because the
    /// speed-up keeps falling after it. `None` if sigma and kappa are both 0, because then there is no
    /// limit.
    pub fn limit(&self) -> Option<f64> {
        if self.kappa.get() > 0.0 {
            return Some(0.0);
        }
        (self.sigma.get() > 0.0).then(|| 1.0 / self.sigma.get())
    }
}

/// The size of a piece of work: its total time, and the time of its longest chain of dependent tasks. Both
/// are in the same unit.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(try_from = "Parts"))]
pub struct Load {
    work: f64,
    span: f64,
}

#[cfg(feature = "serde")]
#[derive(serde::Deserialize)]
struct Parts {
    work: Positive,
    span: Positive,
}

#[cfg(feature = "serde")]
impl TryFrom<Parts> for Load {
    type Error = OutOfDomain;

    fn try_from(parts: Parts) -> Result<Self, OutOfDomain> {
        Self::new(parts.work, parts.span)
    }
}

impl Load {
    /// By what fraction the span may exceed the work before it is refused. Adding the same numbers in
    /// another order can make it slightly larger.
    const ROUNDING: f64 = 1e-9;

    /// Takes the work `W` and the span `L`, which is the length of the critical path. Both must be in the
    /// same unit.
    ///
    /// # Errors
    /// [`OutOfDomain`] if the span is longer than the work.
    pub fn new(work: Positive, span: Positive) -> Result<Self, OutOfDomain> {
        if span.get() > work.get() * (1.0 + Self::ROUNDING) {
            return Err(OutOfDomain { what: "the span", value: span.get(), domain: "at most the work" });
        }
        Ok(Self { work: work.get(), span: span.get().min(work.get()) })
    }

    /// `W`, the time one agent takes.
    pub fn work(&self) -> f64 {
        self.work
    }

    /// `L`, the length of the critical path. No number of agents is faster.
    pub fn span(&self) -> f64 {
        self.span
    }

    /// `W/L`, the average number of agents that can be kept busy (Brent 1974). At least 1.
    pub fn parallelism(&self) -> f64 {
        self.work / self.span
    }

    /// The parallelism `W/L`, rounded up to a number of agents. More do not lower the bound `max(L, W/k)`,
    /// although they can shorten a schedule. A quotient that misses a whole number only by rounding counts as that number.
    pub fn useful(&self) -> Count {
        Count::ceil(self.parallelism() * (1.0 - 1e-12))
    }

    /// `max(L, W/k)`, a lower bound: no schedule for `k` agents is faster (the work and span laws; Brent
    /// 1974). It also covers the longest single task, because that task is part of some path.
    pub fn at_least(&self, k: Agents) -> f64 {
        self.span.max(self.work / k.get())
    }

    /// `(W-L)/k + L`, an upper bound for every greedy schedule (Graham 1969, Brent 1974). In a greedy
    /// schedule, no agent is idle while a task is ready. The bound assumes that no time is lost between
    /// tasks. It is at most `(2 - 1/k) max(L, W/k)`.
    pub fn at_most(&self, k: Agents) -> f64 {
        (self.work - self.span) / k.get() + self.span
    }

    /// The range in which Cilkview expects the speed-up on `k` processors: from `W/(W/k + 1.7 (1 - 1/k) B)`
    /// to `min(k, W/L)` (He, Leiserson and Leiserson, "The Cilkview Scalability Analyzer", 2010). The
    /// burdened span `B` is the span plus the cost of the steals along it, in the same unit as the work.
    ///
    /// # Errors
    /// [`OutOfDomain`] if the burdened span is less than the span.
    pub fn burdened(&self, burdened_span: Positive, k: Agents) -> Result<SpeedupRange, OutOfDomain> {
        const STEALS: f64 = 1.7;
        let (burdened, k) = (burdened_span.get(), k.get());
        if burdened < self.span {
            let domain = "at least the span";
            return Err(OutOfDomain { what: "the burdened span", value: burdened, domain });
        }
        let slowest = self.work / k + STEALS * (1.0 - 1.0 / k) * burdened;
        Ok(SpeedupRange { lower: self.work / slowest, upper: self.parallelism().min(k) })
    }
}

/// The range in which a speed-up lies.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SpeedupRange {
    /// The lowest speed-up to expect.
    pub lower: f64,
    /// The highest speed-up possible.
    pub upper: f64,
}

/// How far a list schedule can be from the best one: at most `2 - 1/k` times as long (Graham 1969).
pub fn greedy_ratio(k: Agents) -> f64 {
    2.0 - 1.0 / k.get()
}

/// How far a schedule that starts with the longest tasks can be from the best one, if the tasks are
/// independent: at most `4/3 - 1/(3k)` times as long (Graham 1969).
pub fn longest_first_ratio(k: Agents) -> f64 {
    4.0 / 3.0 - 1.0 / (3.0 * k.get())
}

/// The harmonic number `H_k = 1 + 1/2 + .. + 1/k`.
///
/// If `k` agents meet at a barrier, and each takes an independent, exponentially distributed time to get
/// there, the last one takes `H_k` times the mean on average (Renyi 1953).
///
/// It lies between `ln(k + 1)` and `1 + ln k`. In `tests/coordination`, simulated barriers of 1, 2, 5 and 20
/// agents agree with it within 3%.
pub fn harmonic(k: Count) -> f64 {
    if k.get() <= SUMMED {
        // Add the smallest terms first, to lose less to rounding.
        return (1..=k.get()).rev().map(|i| 1.0 / f64::from(i)).sum();
    }
    // The Euler-Maclaurin series. The terms left out add up to less than 1/(252 k^6).
    let (k, square) = (k.real(), k.real() * k.real());
    libm::log(k) + EULER_GAMMA + 1.0 / (2.0 * k) - 1.0 / (12.0 * square) + 1.0 / (120.0 * square * square)
}

/// Up to here, [`harmonic`] adds up the terms. Beyond, the error of its series is below 1e-17.
const SUMMED: u32 = 255;

/// The fraction of their time that `k` agents spend working rather than waiting at such a barrier, `1/H_k`.
/// See [`harmonic`].
pub fn barrier_efficiency(k: Count) -> f64 {
    1.0 / harmonic(k)
}
