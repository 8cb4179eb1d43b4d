//! The law for throughput, and what Little's law adds to it: with `k` agents and a throughput of `X`, each
//! item takes `R = k / X` (Little, "A proof for the queuing formula L = lambda W", 1961).

use crate::coordination::laws::Usl;
use crate::coordination::numbers::{Agents, Positive};

/// The throughput of `k` agents, `X(k) = lambda S(k)`: that of one agent times the speed-up.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ThroughputLaw {
    /// The throughput of one agent, in items per unit of time.
    pub lambda: Positive,
    /// The speed-up `S(k)`.
    #[cfg_attr(feature = "serde", serde(flatten))]
    pub speedup: Usl,
}

/// The point at which throughput is highest.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Peak {
    /// The number of agents, as a real number. At least 1.
    pub k: f64,
    /// The throughput with that many agents.
    pub throughput: f64,
}

/// The law for the run time of a fixed job, `T(k) = W (s + (1 - s)/k) + c (k - 1)`. This is Amdahl's law
/// plus a [linear](crate::coordination::sync_cost::Shape::Linear) cost of coordination.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct RunTime {
    /// `W`, the time that one agent takes.
    pub work: f64,
    /// `s`, the fraction of the work that only one agent can do at a time.
    pub serial_fraction: f64,
    /// `c`, the time that each further agent adds.
    pub coordination_cost: f64,
}

impl ThroughputLaw {
    /// The same law for the run time `T(k) = 1 / X(k)`, if the throughput counts complete jobs.
    pub fn run_time(&self) -> RunTime {
        let (work, Usl { sigma, kappa }) = (1.0 / self.lambda.get(), self.speedup);
        RunTime { work, serial_fraction: sigma.get(), coordination_cost: kappa.get() * work }
    }

    /// The number of items that `k` agents finish per unit of time.
    pub fn throughput(&self, k: Agents) -> f64 {
        self.lambda.get() * self.speedup.speedup(k)
    }

    /// How long each item takes when `k` agents are working, `k / X(k)` by Little's law.
    pub fn latency(&self, k: Agents) -> f64 {
        k.get() / self.throughput(k)
    }

    /// The number of agents at which an item takes this long, as a real number of at least 1. This is the
    /// inverse of [`latency`](Self::latency). `None` if no number of agents gives this latency, or if all
    /// of them do.
    pub fn agents_at_latency(&self, latency: Positive) -> Option<f64> {
        let (sigma, kappa) = (self.speedup.sigma.get(), self.speedup.kappa.get());
        let stretch = self.lambda.get() * latency.get();
        if stretch < 1.0 {
            return None;
        }
        // Solve kappa k^2 + linear k = constant for the root that is not negative.
        let (linear, constant) = (sigma - kappa, stretch - 1.0 + sigma);
        let root = libm::sqrt(linear * linear + 4.0 * kappa * constant);
        let k = if linear > 0.0 {
            2.0 * constant / (linear + root)
        } else {
            // `linear` is not positive, so nothing cancels.
            (root - linear) / (2.0 * kappa)
        };
        Some(k).filter(|k| k.is_finite()).map(|k| k.max(1.0))
    }

    /// The throughput at which an item takes this long, `k / R` by Little's law.
    pub fn throughput_at_latency(&self, latency: Positive) -> Option<f64> {
        self.agents_at_latency(latency).map(|k| k / latency.get())
    }

    /// The smallest number of agents that reaches this throughput. This is the inverse of
    /// [`throughput`](Self::throughput) between one agent and the [`peak`](Self::peak). `None` if the
    /// throughput is below that of one agent or above the peak.
    pub fn agents_at_throughput(&self, throughput: Positive) -> Option<f64> {
        let (sigma, kappa) = (self.speedup.sigma.get(), self.speedup.kappa.get());
        let speed_up = throughput.get() / self.lambda.get();
        if speed_up <= 1.0 {
            return (speed_up == 1.0).then_some(1.0);
        }
        if self.peak().is_some_and(|peak| throughput.get() > peak.throughput) {
            return None;
        }
        // Solve kappa k^2 - linear k + (1 - sigma) = 0 for the smaller root. At the peak the two roots
        // coincide, and only rounding keeps the discriminant from being 0.
        let (linear, constant) = (1.0 / speed_up - sigma + kappa, 1.0 - sigma);
        let square = linear * linear - 4.0 * kappa * constant;
        let k = 2.0 * constant / (linear + libm::sqrt(square.max(0.0)));
        // Without coherency, the throughput may be above the limit. Then k is not finite.
        Some(k).filter(|k| k.is_finite()).map(|k| k.max(1.0))
    }

    /// The highest throughput. It is reached with `sqrt((1 - sigma) / kappa)` agents, or with one if that
    /// is less. `None` if `kappa` is 0, because then more agents never lower the throughput.
    pub fn peak(&self) -> Option<Peak> {
        let peak = self.speedup.peak()?;
        Some(Peak { k: peak.agents, throughput: self.lambda.get() * peak.speedup })
    }

    /// The limit of the throughput for ever more agents, `lambda / sigma`. `None` if there is a peak, or no
    /// limit.
    pub fn limit(&self) -> Option<f64> {
        let limit = self.speedup.limit().filter(|limit| *limit > 0.0)?;
        Some(self.lambda.get() * limit)
    }
}
