//! Programs that note when they run, and a judge who only looks at these notes. The example `torture` uses this file, too.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Child;
use std::thread::sleep;
use std::time::Duration;

use althing_test_support::process::children;
use fastrand::Rng;
use rustix::process::{Pid, Signal, kill_process};

/// What each program begins with. `beat` notes the task, the attempt, and the time since the machine was started. If the notes
/// are gone, the test is over.
pub(crate) const BEGIN: &str = r#"
if [ -z "$task" ]; then
    read -r work || exit
    task=${work#*'"task":'} token=${work#*'"token":'}
    export task="${task%%[,\}]*}" token="${token%%[,\}]*}"
    case $work in *'"previous":'*) is_first=0 ;; *) is_first=1 ;; esac
fi
beat() {
    read -r time _ </proc/uptime
    echo "$task $token $time" >>"$BEATS" || exit
}
beats() {
    while :; do beat; sleep 0.05; done
}
noted() {
    until grep -qs "^$task $token " "$BEATS"; do [ -d "${BEATS%/*}" ] || exit; sleep 0.05; done
}
again() {
    beat
    again &
}
flee() {
    beat
    setsid sh -c "$BEGIN flee" &
}
"#;

/// Runs for half a second, except on the first attempt at an odd-numbered task. That one takes longer than a lease.
/// A child does the work, because the kernel stops the program itself even without a guard.
pub(crate) const SHORT_OR_LONG: &str = "length=$((is_first && task % 2 ? 150 : 10)); for _ in $(seq $length); do beat; sleep 0.05; done & wait $!";

/// `althing-market work` as a process.
pub(crate) struct Work(pub(crate) Child);

impl Work {
    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.0), signal).expect("it is running");
    }

    /// Sends a signal to the guard of its program, if there is one.
    pub(crate) fn signal_guard(&self, signal: Signal) {
        if let Some(guard) = children(self.0.id()).find_map(Pid::from_raw) {
            let _ = kill_process(guard, signal); // It may have ended.
        }
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        let _ = self.0.kill(); // It may have ended.
        let _ = self.0.wait();
    }
}

/// Kills or pauses an agent or its guard, but never both at the same time. Returns whether the caller should kill and replace
/// the agent.
pub(crate) fn harm(work: &Work, random: &mut Rng) -> bool {
    let pause = Duration::from_millis(random.u64(..4_000));
    inflict(random.u8(..HARMS), work, pause)
}

/// How many kinds of harm there are.
pub(crate) const HARMS: u8 = 4;

/// Does the harm with this number. Returns whether the caller should kill and replace the agent.
pub(crate) fn inflict(harm: u8, work: &Work, pause: Duration) -> bool {
    match harm {
        0 => return true,
        1 => {
            work.signal(Signal::STOP);
            sleep(pause);
            work.signal(Signal::CONT);
        }
        2 => work.signal_guard(Signal::KILL),
        _ => {
            work.signal_guard(Signal::STOP);
            sleep(pause);
            work.signal_guard(Signal::CONT);
        }
    }
    false
}

/// Lets a guard die together with its agent, so that nobody kills the program's children.
pub(crate) fn remove_guard(work: &Work, _: &mut Rng) -> bool {
    work.signal(Signal::STOP);
    work.signal_guard(Signal::KILL);
    true
}

/// When programs worked on a task, by the task and the attempt: the first and the last time, in hundredths of a second.
pub(crate) type Attempts = BTreeMap<(u64, u64), (u64, u64)>;

pub(crate) fn read(notes: &Path) -> Attempts {
    let mut attempts = Attempts::new();
    for line in fs::read_to_string(notes).unwrap_or_default().lines() {
        let words: Vec<u64> =
            line.split(' ').map(|word| word.replace('.', "").parse().expect("a number")).collect();
        let [task, attempt, time] = words[..] else { panic!("{line}") };
        let (first, last) = attempts.entry((task, attempt)).or_insert((time, time));
        (*first, *last) = (time.min(*first), time.max(*last));
    }
    attempts
}

/// The tasks on which two programs worked at the same time.
pub(crate) fn shared(attempts: &Attempts) -> BTreeSet<u64> {
    let pairs = attempts.iter().zip(attempts.iter().skip(1));
    let overlap =
        |((a, (_, last)), (b, (first, _))): &((&(u64, u64), &(u64, u64)), (&(u64, u64), &(u64, u64)))| {
            a.0 == b.0 && first < last
        };
    pairs.filter(overlap).map(|(((task, _), _), _)| *task).collect()
}
