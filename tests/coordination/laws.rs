use althing::coordination::laws::*;
use althing::coordination::{Count, Fraction};
use proptest::prelude::*;
use rand::RngExt;

use crate::support::*;

/// Times across six orders of magnitude, with random digits.
fn times() -> impl Strategy<Value = f64> {
    (-3.0..3.0_f64).prop_map(|log| 10_f64.powf(log))
}

proptest! {
    #![proptest_config(config(1_000))]

    #[test]
    fn amdahl_lies_between_one_and_the_lesser_of_k_and_its_limit(p in 0.0..=1.0_f64, k in 1.0..1e6_f64) {
        let speedup = amdahl(fraction(p), agents(k));
        prop_assert!(speedup >= 1.0 - 1e-12 && speedup <= k * (1.0 + 1e-12));
        let limit = amdahl_limit(fraction(p));
        prop_assert_eq!(limit.is_none(), p == 1.0);
        prop_assert!(limit.is_none_or(|limit| speedup <= limit * (1.0 + 1e-12)));
    }

    #[test]
    fn amdahl_increases_in_k_and_in_p(p in 0.01..0.99_f64, k in 1.1..1e3_f64, more in 1.01..2.0_f64) {
        let speedup = amdahl(fraction(p), agents(k));
        prop_assert!(amdahl(fraction(p), agents(k * more)) > speedup);
        prop_assert!(amdahl(fraction(p + (1.0 - p) * (1.0 - 1.0 / more)), agents(k)) > speedup);
    }

    #[test]
    fn half_of_the_limit_is_reached_where_amdahl_says(p in 0.5..0.9999_f64) {
        let half = amdahl_half(fraction(p)).expect("there is a limit");
        let limit = amdahl_limit(fraction(p)).expect("there is a limit");
        prop_assert!(near(2.0 * amdahl(fraction(p), agents(half)), limit, 1e-12));
    }

    #[test]
    fn gustafson_lies_between_amdahl_and_k(s in 0.0..=1.0_f64, k in 1.0..1e4_f64) {
        let speedup = gustafson(fraction(s), agents(k));
        prop_assert!(amdahl(fraction(1.0 - s), agents(k)) <= speedup * (1.0 + 1e-9));
        prop_assert!(speedup <= k);
    }

    #[test]
    fn gustafson_equals_amdahl_with_the_converted_fraction(s in 0.0..=1.0_f64, k in 1.0..1e4_f64) {
        let serial = serial_on_one(fraction(s), agents(k));
        let same = amdahl(fraction(1.0 - serial), agents(k));
        // The error of 1 - (1 - serial) is multiplied by k.
        prop_assert!(near(gustafson(fraction(s), agents(k)), same, 1e-15 * (10.0 + k)));
    }

    #[test]
    fn karp_flatt_is_a_fraction_for_speedups_from_one_to_k(part in 0.0..=1.0_f64, k in 1.5..1e3_f64) {
        let serial = karp_flatt(positive(k.powf(part)), agents(k)).expect("k > 1");
        prop_assert!((-1e-12..=1.0 + 1e-12).contains(&serial));
    }

    #[test]
    fn karp_flatt_finds_amdahls_fraction_for_every_k(p in 0.0..=1.0_f64, k in 1.5..1e3_f64) {
        let told = karp_flatt(positive(amdahl(fraction(p), agents(k))), agents(k)).expect("k > 1");
        prop_assert!((told - (1.0 - p)).abs() < 1e-12);
    }

    #[test]
    fn karp_flatt_grows_with_k_by_the_coherency(sigma in 0.0..1.0_f64, kappa in 0.0..0.1_f64, k in 1.5..1e3_f64) {
        let speedup = usl(sigma, kappa).speedup(agents(k));
        let told = karp_flatt(positive(speedup), agents(k)).expect("k > 1");
        prop_assert!(near(told, sigma + kappa * k, 1e-9) || (told - sigma - kappa * k).abs() < 1e-12);
    }

    #[test]
    fn the_universal_law_exceeds_neither_amdahl_nor_its_peak(
        sigma in 0.0..=1.0_f64, log_kappa in -6.0..0.0_f64, k in 1.0..200.0_f64
    ) {
        let law = usl(sigma, 10_f64.powf(log_kappa));
        let speedup = law.speedup(agents(k));
        prop_assert!(speedup <= amdahl(fraction(1.0 - sigma), agents(k)) * (1.0 + 1e-12));
        prop_assert!(speedup <= law.peak().expect("kappa is not 0").speedup * (1.0 + 1e-12));
    }

    #[test]
    fn the_universal_law_without_coherency_is_amdahls(sigma in 0.0..=1.0_f64, k in 1.0..1e6_f64) {
        let same = amdahl(fraction(1.0 - sigma), agents(k));
        prop_assert!(near(usl(sigma, 0.0).speedup(agents(k)), same, 1e-9));
        prop_assert_eq!(usl(sigma, 0.0).peak(), None);
    }

    #[test]
    fn the_universal_law_is_symmetric_about_its_peak(
        sigma in 0.0..0.9_f64, kappa in 1e-6..0.05_f64, part in 0.0..1.0_f64
    ) {
        let law = usl(sigma, kappa);
        let peak = law.peak().expect("kappa is not 0");
        prop_assert!(near(law.speedup(agents(peak.agents)), peak.speedup, 1e-12));
        let (k, below) = (1.0 + part * (peak.agents - 1.0), law.speedup(agents(1.0 + part * (peak.agents - 1.0))));
        prop_assert!(near(below, law.speedup(agents(peak.agents * peak.agents / k)), 1e-11));
        prop_assert!(below <= peak.speedup * (1.0 + 1e-12));
        // The curve rises up to the peak and falls after it.
        let step = 1.0 + (peak.agents / k - 1.0) / 2.0;
        prop_assert!(law.speedup(agents(k * step)) >= below * (1.0 - 1e-12));
        let beyond = peak.agents * (2.0 - part);
        prop_assert!(law.speedup(agents(beyond * 1.1)) < law.speedup(agents(beyond)));
    }

    #[test]
    fn the_bounds_of_greedy_schedules_are_ordered(w in times(), part in 0.0001..=1.0_f64, k in 1.0..1e4_f64) {
        let load = load(w, w * part);
        let (least, most) = (load.at_least(agents(k)), load.at_most(agents(k)));
        prop_assert!(least >= load.span() && least >= load.work() / k);
        prop_assert!(least <= most * (1.0 + 1e-12));
        prop_assert!(most <= greedy_ratio(agents(k)) * least * (1.0 + 1e-12));
        prop_assert!(near(load.parallelism() * load.span(), load.work(), 1e-12));
    }

    /// The bounds are the integrals of `1/x` below and above the sum.
    #[test]
    fn harmonic_numbers_lie_between_two_logarithms(k in 1..1_000_u32) {
        let bounds = f64::from(k + 1).ln()..=1.0 + f64::from(k).ln();
        prop_assert!(bounds.contains(&harmonic(count(k))));
    }

    #[test]
    fn a_burdened_range_is_not_empty(w in times(), part in 0.001..=1.0_f64, burden in 1.0..100.0_f64, k in 1.0..1e4_f64) {
        let range = load(w, w * part).burdened(positive(w * part * burden), agents(k)).expect("the burdened span is long enough");
        prop_assert!(range.lower <= range.upper * (1.0 + 1e-12) && range.lower > 0.0);
    }
}

fn usl(sigma: f64, kappa: f64) -> Usl {
    Usl { sigma: fraction(sigma), kappa: magnitude(kappa) }
}

#[test]
fn the_laws_match_reference_values() {
    assert_near(amdahl(fraction(0.9), agents(8.0)), 4.705_882_352_941_177, 1e-15);
    assert_near(amdahl_limit(fraction(0.9)).expect("there is a limit"), 10.0, 1e-15);
    assert_near(amdahl_half(fraction(0.9)).expect("there is a limit"), 9.0, 1e-15);
    assert_eq!((amdahl_limit(fraction(1.0)), amdahl_half(fraction(1.0))), (None, None));
    assert_eq!(amdahl(fraction(1.0), agents(7.0)), 7.0);
    assert_near(gustafson(fraction(0.2), agents(10.0)), 8.2, 1e-15);
    assert_near(serial_on_one(fraction(0.2), agents(10.0)), 0.024_390_243_902_439_024, 1e-15);
    assert_near(karp_flatt(positive(4.5), agents(8.0)).expect("k > 1"), 1.0 / 9.0, 1e-14);
    assert_near(karp_flatt(positive(12.0), agents(8.0)).expect("k > 1"), -1.0 / 21.0, 1e-14);
    let lone = karp_flatt(positive(1.0), agents(1.0)).expect_err("there is only one agent");
    assert_eq!(
        lone.to_string(),
        "the number of agents is 1: it must be more than 1 to estimate a serial fraction"
    );
}

/// Uses the coefficients published for specsdm91.
#[test]
fn the_universal_law_matches_reference_values() {
    let law = usl(0.027_728_41, 1.043_658e-4);
    assert_near(law.speedup(agents(96.0)), 20.933_206_506_536_18, 1e-14);
    assert_near(law.efficiency(agents(96.0)), 20.933_206_506_536_18 / 96.0, 1e-14);
    let peak = law.peak().expect("kappa is not 0");
    assert_near(peak.agents, 96.519_418_029_921_37, 1e-14);
    assert_near(peak.speedup, 20.933_335_033_780_71, 1e-14);
    assert_eq!((law.limit(), usl(0.0, 0.0).limit()), (Some(0.0), None));
    assert_eq!(usl(0.25, 0.0).limit(), Some(4.0));
    // If every additional agent is a loss, the formula would put the peak below one agent.
    for (sigma, kappa) in [(0.5, 0.6), (1.0, 0.1), (0.5, 0.5)] {
        let peak = usl(sigma, kappa).peak().expect("kappa is not 0");
        assert_eq!((peak.agents, peak.speedup), (1.0, 1.0));
        assert!(usl(sigma, kappa).speedup(agents(1.01)) <= 1.0);
    }
    // The curve is not concave: its second difference is negative at first and positive beyond the peak.
    let law = usl(0.0, 0.01);
    let bend =
        |k: f64| law.speedup(agents(k - 1.0)) + law.speedup(agents(k + 1.0)) - 2.0 * law.speedup(agents(k));
    assert!(bend(10.0) < 0.0 && bend(40.0) > 0.0);
}

#[test]
fn work_and_span_bounds_match_reference_values() {
    let twelve = load(12.0, 1.0);
    assert_eq!((twelve.at_least(agents(5.0)), twelve.at_least(agents(24.0))), (2.4, 1.0));
    assert_near(twelve.at_most(agents(5.0)), 3.2, 1e-15);
    assert_near(load(12.0, 3.0).at_most(agents(5.0)), 4.8, 1e-15);
    assert_eq!(load(12.0, 3.0).parallelism(), 4.0);
    let useful = [
        (12.0, 3.0),
        (12.0, 5.0),
        (16.646_987_183_574_623, 5.548_995_727_858_207),
        (3.000_000_1, 1.0),
        (5.0, 5.0),
    ];
    assert_eq!(useful.map(|(work, span)| load(work, span).useful().get()), [4, 3, 3, 4, 1]);
    assert_near(greedy_ratio(agents(5.0)), 1.8, 1e-15);
    assert_near(longest_first_ratio(agents(5.0)), 19.0 / 15.0, 1e-15);
    assert_near(longest_first_ratio(agents(1.0)), 1.0, 1e-15);
}

#[test]
fn a_span_cannot_exceed_the_work() {
    let error = Load::new(positive(12.0), positive(12.1)).expect_err("the span is longer than the work");
    assert_eq!(error.to_string(), "the span is 12.1: it must be at most the work");
    // Adding the same numbers in another order can make the span slightly larger.
    let rounded =
        Load::new(positive(12.0), positive(12.0 * (1.0 + 1e-12))).expect("the difference is only rounding");
    assert_eq!((rounded.work(), rounded.span()), (12.0, 12.0));
    assert!(Load::new(positive(12.0), positive(12.0 * (1.0 + 1e-8))).is_err());
}

/// The example published for Cilkview, with the lower and upper speed-up for 2, 4, .. 256 processors.
#[test]
fn the_burdened_range_matches_cilkview() {
    let load = load(307_502_918.0, 5_866_402.0);
    let published = [
        (1.72, 2.0),
        (2.69, 4.0),
        (3.74, 8.0),
        (4.65, 16.0),
        (5.30, 32.0),
        (5.70, 52.42),
        (5.92, 52.42),
        (6.03, 52.42),
    ];
    let mut processors = 1.0;
    for (lower, upper) in published {
        processors *= 2.0;
        let range = load
            .burdened(positive(29_393_897.0), agents(processors))
            .expect("the burdened span is long enough");
        assert!((range.lower - lower).abs() < 0.005_1, "{} of {processors}", range.lower);
        assert!((range.upper - upper).abs() < 0.005_1, "{} of {processors}", range.upper);
    }
    let error =
        load.burdened(positive(5_866_401.0), agents(2.0)).expect_err("the burdened span is too short");
    assert_eq!(error.to_string(), "the burdened span is 5866401: it must be at least the span");
    assert!(load.burdened(positive(5_866_402.0), agents(2.0)).is_ok());
}

#[test]
fn harmonic_numbers_match_reference_values() {
    assert_near(harmonic(Count::ONE), 1.0, 0.0);
    for (k, exact) in [
        (5, 2.283_333_333_333_333_3),
        (100, 5.187_377_517_639_620),
        (255, 6.120_438_712_817_280),
        (256, 6.124_344_962_817_280),
        (1_000, 7.485_470_860_550_345),
        (1_000_000, 14.392_726_722_865_724),
        (u32::MAX, 22.757_925_442_703_367),
    ] {
        assert_near(harmonic(count(k)), exact, 4e-16);
        assert_near(barrier_efficiency(count(k)), 1.0 / exact, 5e-16);
    }
    // On both sides of the switch, each step adds 1/k.
    for k in 250..260_u32 {
        let step = harmonic(count(k)) - harmonic(count(k - 1));
        assert!((step - 1.0 / f64::from(k)).abs() < 4e-15, "{k}");
    }
}

/// Compares "longest first" with the best of all assignments, for up to ten tasks and two or three agents.
/// It stays within its bound, and reaches the bound for the worst known instance.
#[test]
fn longest_first_is_within_its_ratio_of_the_best() {
    let mut random = random(7);
    let mut worst: f64 = 1.0;
    for round in 0..300 {
        let (k, n) = (2 + round % 2, 1 + (round / 2) % 10);
        let mut tasks: Vec<u64> = (0..n).map(|_| random.random_range(1..=20)).collect();
        if round == 0 {
            // Graham's worst case for two agents: 7 instead of 6.
            tasks = vec![3, 3, 2, 2, 2];
        }
        tasks.sort_unstable_by(|a, b| b.cmp(a));
        let mut ends = vec![0; k];
        for task in &tasks {
            *ends.iter_mut().min().expect("there is at least one agent") += task;
        }
        let ratio = *ends.iter().max().expect("there is at least one agent") as f64
            / shortest(&tasks, &mut vec![0; k]) as f64;
        assert!(ratio <= longest_first_ratio(agents(k as f64)) + 1e-12, "{tasks:?}");
        worst = worst.max(ratio);
    }
    assert_near(worst, 7.0 / 6.0, 1e-12);
    assert_near(longest_first_ratio(agents(2.0)), 7.0 / 6.0, 1e-15);
}

fn shortest(tasks: &[u64], ends: &mut Vec<u64>) -> u64 {
    let Some((first, others)) = tasks.split_first() else {
        return *ends.iter().max().expect("there is at least one agent");
    };
    let each = (0..ends.len()).map(|agent| {
        ends[agent] += first;
        let makespan = shortest(others, ends);
        ends[agent] -= first;
        makespan
    });
    each.collect::<Vec<_>>().into_iter().min().expect("there is at least one agent")
}

#[test]
fn results_are_finite_at_the_limits_of_the_domains() {
    let fractions = [0.0, 1e-60, 0.5, 1.0 - f64::EPSILON / 2.0, 1.0].map(fraction);
    let magnitudes = [1e-60, 1.0, 1e60];
    let all = [1.0, 1.0 + f64::EPSILON, 2.0, 4_294_967_295.0].map(agents);
    let finite = |value: f64| assert!(value.is_finite());
    for k in all {
        for p in fractions {
            finite(amdahl(p, k));
            amdahl_limit(p).into_iter().chain(amdahl_half(p)).for_each(finite);
            finite(gustafson(p, k));
            finite(serial_on_one(p, k));
            kappas(p, &magnitudes).for_each(|law| {
                finite(law.speedup(k));
                law.limit()
                    .into_iter()
                    .chain(law.peak().map(|peak| peak.agents * peak.speedup))
                    .for_each(finite);
            });
        }
        for magnitude in magnitudes {
            karp_flatt(positive(magnitude), k).into_iter().for_each(finite);
            let load = load(1e60, magnitude);
            finite(load.at_most(k) + load.at_least(k) + load.parallelism());
            let range = load.burdened(positive(1e60), k).expect("the burdened span is long enough");
            finite(range.lower + range.upper);
        }
    }
}

fn kappas(sigma: Fraction, magnitudes: &[f64]) -> impl Iterator<Item = Usl> {
    let kappas: Vec<_> = magnitudes.iter().copied().chain([0.0]).collect();
    kappas.into_iter().map(move |kappa| Usl { sigma, kappa: magnitude(kappa) })
}
