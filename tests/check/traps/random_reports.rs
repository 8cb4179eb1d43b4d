//! Random runs must say what they have not seen, and name the likeliest cause of a failure first.

use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use althing_check::time::Window;
use althing_check::walk::Walk;
use althing_check::{Goal, How, Liveness, Space};
use proptest::test_runner::{Config as Cases, RngSeed};

use super::*;

/// Counts the expiries of a timer that it arms again each time.
const HEARTBEAT: Rule = |toy, event, out| {
    toy.x += u32::from(event.is_some());
    out.arm(());
};

/// The line of the guide, with fewer cases.
fn draw_runs(space: &Space) {
    let cases =
        Cases { cases: 32, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Cases::default() };
    proptest::proptest!(cases, |(run in space.runs(20))| run.check()?);
}

/// Runs `inner` as this test in another process. Returns the exit code and all output, or `None` in that process.
fn in_child(name: &str, inner: impl FnOnce()) -> Option<(Option<i32>, String)> {
    if std::env::var_os("IS_INNER_TEST").is_some() {
        inner();
        return None;
    }
    let mut command = Command::new(std::env::current_exe().expect("a path"));
    command.args(["--exact", &format!("traps::random_reports::{name}")]);
    let output =
        command.env("IS_INNER_TEST", "1").env("RUST_BACKTRACE", "0").output().expect("the test starts");
    Some((output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into()))
}

/// The cause of the first failure among a few walks.
fn accusation(space: &Space) -> Option<String> {
    let violation = (0..8).find_map(|seed| Walk::new(space).wander(seed, 5, || false).err())?;
    Some(violation.trace(space).cause().expect("a cause").to_owned())
}

#[test]
fn a_panic_under_proptest_tells_its_story() {
    let cluster = toys(1, |toy, event, out| {
        HEARTBEAT(toy, event, out);
        assert!(toy.x < 3, "the third heartbeat");
    });
    let inner = || draw_runs(&cluster.into_space());
    let Some((code, text)) = in_child("a_panic_under_proptest_tells_its_story", inner) else { return };
    assert_eq!(code, Some(101), "{text}");
    assert!(
        text.contains("Contract is violated after 3 steps") && text.contains("the third heartbeat"),
        "{text}"
    );
}

#[test]
fn a_cluster_that_begins_by_waiting_is_not_called_idle() {
    let space = toys(1, HEARTBEAT).timed(|_, ()| Window::between(2, 2)).crashes(1).into_space();
    let cases =
        Cases { cases: 256, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Cases::default() };
    proptest::proptest!(cases, |(run in space.runs(3))| run.check()?);
}

/// Numbers its attempts, and their timers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Retrier(u32);

impl Machine for Retrier {
    type Config = ();
    type Durable = ();
    type Input = ();
    type Message = ();
    type Timer = u32;
    type Output = ();

    fn restart((): (), (): (), out: &mut Outbox<Self>) -> Self {
        out.arm(0);
        Self(0)
    }

    fn durable(&self) {}

    fn step(&mut self, _: Event<Self>, out: &mut Outbox<Self>) {
        self.0 += 1;
        out.arm(self.0);
    }
}

#[test]
fn endless_retries_without_a_deadline_fail_and_finite_ones_pass() {
    for declare in [Cluster::eventually, Cluster::eventually_always] {
        let passes = |is_served: fn(&[&Retrier]) -> bool| {
            let cluster = Cluster::<Retrier>::new([()]).timed(|_, _| Window::from(2)).fair_steps(0);
            let space = declare(cluster, "Served", is_served).into_space();
            (0..8).all(|seed| Walk::new(&space).wander(seed, 5, || false).is_ok())
        };
        assert!(!passes(|_| false));
        assert!(passes(|clients| clients[0].0 >= 50));
    }
}

#[test]
fn a_goal_stays_unchecked_where_no_node_may_be_first() {
    let cluster = toys(2, |toy, event, out| match event {
        None if toy.id == n(0) => (0..9).for_each(|message| out.send(n(1), message)),
        _ => toy.x += 1,
    });
    let liveness = Liveness {
        expires: |(), _| 1,
        may_be_first: |_, _| false,
        may_be_down: |_| false,
        within: Box::new(|_| true),
        goals: vec![Goal { name: "Never", how: How::Eventually, reached: |_| false }],
    };
    assert_eq!(
        accusation(&cluster.network(althing_check::Network::InFlight).live(liveness).into_space()),
        None
    );
}

/// Of its witnesses and its goals, only `Impossible` and `Trivial` show nothing.
fn partly_vacuous() -> Cluster<Toy> {
    let cluster = toys(1, |toy, event, out| {
        COUNT(toy, event, out);
        if toy.x < 3 {
            out.arm(());
        }
    });
    cluster
        .sometimes("Initial", |view| view.machines().all(|toy| toy.x == 0))
        .sometimes("Passing", |view| view.machines().all(|toy| toy.x == 2))
        .sometimes("Impossible", |_| false)
        .eventually("Done", |toys| toys[0].x == 3)
        .eventually("Trivial", |_| true)
}

#[test]
fn proptest_and_the_fuzzer_name_vacuous_properties() {
    let inner = || {
        draw_runs(&partly_vacuous().into_space());
        (0..1001_u16).for_each(|input| althing_check::testing::fuzz(partly_vacuous, &input.to_le_bytes()));
    };
    let Some((code, text)) = in_child("proptest_and_the_fuzzer_name_vacuous_properties", inner) else {
        return;
    };
    assert_eq!(code, Some(0), "{text}");
    for note in ["these witnesses: Impossible\n", "show nothing about them: Trivial\n"] {
        assert_eq!(text.matches(note).count(), 2, "{text}");
    }
}

#[test]
fn a_hunt_that_cannot_search_its_goals_says_what_its_walks_have_left_open() {
    let space = toys(1, HEARTBEAT).eventually_always("Trivial", |_| true).into_space();
    let hunt =
        |millis| space.hunt(&Limits { time: Some(Duration::from_millis(millis)), ..quiet() }).to_string();
    // On a busy machine, a short hunt may end before its first fair run.
    let text = [200, 1000, 10_000].into_iter().map(hunt).find(|text| text.contains("about them: Trivial"));
    assert!(text.as_ref().is_some_and(|text| text.contains("stay true: Trivial")), "{text:?}");
    let searched = partly_vacuous().eventually_always("Stays", |toys| toys[0].x == 3).hunt(&quiet());
    assert!(!searched.to_string().contains("stay true"), "{searched}");
}

#[test]
fn a_goal_that_lapses_late_passes_only_with_a_note() {
    // Toy 0 sends a heartbeat every 500 ticks, but toy 1 suspects it after 300.
    let cluster = || {
        let cluster = toys(2, |toy, event, out| {
            match (toy.id == n(0), event) {
                (true, _) => out.send(n(1), 0),
                (false, event) => toy.x = u32::from(event == Some(Event::Timer(()))),
            }
            out.arm(());
        });
        cluster.timed(
            |node, ()| if node == n(0) { Window::between(500, 500) } else { Window::between(300, 300) },
        )
    };
    let notes = |cluster: Cluster<Toy>| {
        let space = cluster.into_space();
        let mut walk = Walk::new(&space);
        assert_eq!(walk.wander(0, 5, || false), Ok(()));
        walk.caveats().iter().map(ToString::to_string).collect::<String>()
    };
    let text = notes(cluster().eventually_always("Trusted", |toys| toys[1].x == 0));
    assert!(["64 ticks", "only test()", "Trusted"].iter().all(|words| text.contains(words)), "{text}");
    assert!(!notes(cluster().eventually("Trusted", |toys| toys[1].x == 0)).contains("Trusted"));
}

#[test]
fn a_counter_that_overflows_beyond_the_bounds_is_named_first() {
    let cause = |rule| {
        let cluster =
            toys(1, rule).budget("timeouts", 2, |_| true).eventually("Large", |toys| toys[0].x > 300);
        accusation(&cluster.into_space()).expect("it panics")
    };
    let too_small = cause(|toy, _, out| {
        toy.x = (toy.x as u8 + 1).into();
        out.arm(());
    });
    assert!(
        too_small.starts_with("a counter may be too small") && too_small.contains("panics"),
        "{too_small}"
    );
    let negative = cause(|toy, event, out| {
        HEARTBEAT(toy, event, out);
        std::hint::black_box(5 - toy.x);
    });
    assert!(negative.contains("overflow") && !negative.contains("too small"), "{negative}");
}

/// Toy 0 takes one part of a snapshot at each expiry. The watchdog, toy 1, makes it start again, and may count its attempts.
fn snapshot<const COUNTS: bool>() -> Cluster<Toy> {
    let cluster = toys(2, |toy, event, out| match (toy.id == n(0), event) {
        (true, _) if toy.x == 100 => {}
        (true, Some(Event::Message { .. })) => toy.x = 0,
        (true, event) => HEARTBEAT(toy, event, out),
        (false, _) => {
            toy.x += u32::from(COUNTS);
            out.send(n(0), 0);
            out.arm(());
        }
    });
    cluster.budget("timeouts", 0, |_| true).eventually("Complete", |toys| toys[0].x == 100).fair_steps(0)
}

#[test]
fn a_watchdog_without_a_window_gets_the_advice_to_declare_one() {
    for cluster in [snapshot::<true>, snapshot::<false>] {
        let cause = accusation(&cluster().into_space()).expect("the watchdog is too fast");
        assert!(cause.split("Cluster::").nth(1).is_some_and(|advice| advice.starts_with("timed")), "{cause}");
        let window = |node, (): &()| if node == n(0) { Window::between(1, 1) } else { Window::from(200) };
        assert_eq!(accusation(&cluster().timed(window).into_space()), None);
    }
}

#[test]
fn a_slow_goal_costs_at_most_three_times_its_steps() {
    fn cost<const NEEDED: u32>() -> usize {
        static STEPS: AtomicUsize = AtomicUsize::new(0);
        let cluster = toys(1, |toy, event, out| {
            STEPS.fetch_add(1, Ordering::Relaxed);
            HEARTBEAT(toy, event, out);
        });
        let space = cluster.eventually("Large", |toys| toys[0].x >= NEEDED).into_space();
        assert_eq!(Walk::new(&space).wander(0, 5, || false), Ok(()));
        STEPS.swap(0, Ordering::Relaxed)
    }
    for (needed, steps) in [(5000, cost::<5000>()), (30_000, cost::<30_000>())] {
        assert!((needed..=3 * needed).contains(&steps), "{steps} steps, where {needed} are needed");
    }
}
