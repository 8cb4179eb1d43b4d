//! Limits on a search, and its progress.

use std::fmt;
use std::fs::read_to_string;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// How often the limits of a running search are checked.
pub(crate) const LOOK: Duration = Duration::from_millis(50);

/// When to end a search early, and how many threads it may use.
///
/// The default uses all processors and the memory that is available, and has no other limit.
#[derive(Clone, Default)]
pub struct Limits {
    /// How many threads to use. 0 means one for each processor.
    pub threads: usize,
    /// End the search after this time.
    pub time: Option<Duration>,
    /// End the search when the process uses this many bytes of memory. If it is `None`, the limit is eight ninths of
    /// what the process can get. A search also ends when other programs leave nearly none. All this needs a system that
    /// [reports memory](memory_held).
    pub memory: Option<u64>,
    /// End the search when this flag is set, for example by Ctrl-C.
    pub interrupt: Option<Arc<AtomicBool>>,
    /// End the search when the property with this name is violated or witnessed. If it is `None`, the
    /// search ends when any invariant is violated.
    pub until: Option<&'static str>,
    /// Called with the progress from time to time. If it is `None`, a check of a cluster that takes more than two seconds
    /// writes its progress to standard error. For silence, pass a function that does nothing.
    pub watch: Option<Arc<dyn Fn(&Progress) + Send + Sync>>,
}

impl Limits {
    pub(crate) fn threads(&self) -> usize {
        match self.threads {
            0 => std::thread::available_parallelism().map_or(1, usize::from),
            threads => threads,
        }
    }

    /// The same limits after this much time has been used.
    pub(crate) fn after(&self, elapsed: Duration) -> Self {
        Self { time: self.time.map(|limit| limit.saturating_sub(elapsed)), ..self.clone() }
    }

    /// Reports the progress to `watch`. Returns the limit that was reached, if any.
    pub(crate) fn look(&self, progress: &Progress) -> Option<Cut> {
        if let Some(watch) = &self.watch {
            watch(progress);
        }
        if self.interrupt.as_ref().is_some_and(|flag| flag.load(Ordering::Relaxed)) {
            Some(Cut::Interrupt)
        } else if self.time.is_some_and(|limit| progress.elapsed >= limit) {
            Some(Cut::Time)
        } else if progress.memory.is_some_and(|held| self.is_out_of_memory(held, memory_available)) {
            Some(Cut::Memory)
        } else {
            None
        }
    }

    fn is_out_of_memory(&self, held: u64, available: impl FnOnce() -> Option<u64>) -> bool {
        let reserve = held / if self.memory.is_some() { 16 } else { 8 };
        self.memory.is_some_and(|limit| held >= limit) || available().is_some_and(|free| free < reserve)
    }
}

/// How far a search has come.
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// States generated so far. A state counts each time it is reached.
    pub states: usize,
    /// Distinct states so far.
    pub unique_states: usize,
    /// Distinct states whose successors have not been explored yet.
    pub queue: usize,
    /// How many steps the search is away from the initial state.
    pub depth: usize,
    /// Time since the start.
    pub elapsed: Duration,
    /// The most memory that the process was seen to use, in bytes. `None` if the system does not say.
    pub memory: Option<u64>,
    /// A guess at how many distinct states there are in all, from the sizes of the levels so far. Early guesses can be
    /// off by a factor of ten.
    pub estimate: Option<usize>,
}

/// Why a search ended early.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cut {
    /// A property was violated, or the one that [`Limits::until`] names was decided.
    Found,
    /// It reached the time limit.
    Time,
    /// It reached the memory limit.
    Memory,
    /// It was interrupted.
    Interrupt,
    /// While liveness was checked, a run left the states that
    /// [`Liveness::within`](crate::Liveness::within) allows.
    Bounds,
    /// While liveness was checked, a run could go on for ever without a tick, for example because a timer takes none.
    Restless,
    /// The search was [random](crate::Space::verify_at_random), so it saw only some of the runs.
    Sampled,
}

impl fmt::Display for Cut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Found => "found what it was looking for",
            Self::Time => "time limit",
            Self::Memory => "memory limit",
            Self::Interrupt => "interrupted",
            Self::Bounds => "a run left the bounds",
            Self::Restless => "messages never end",
            Self::Sampled => "random walks see only some of the runs",
        })
    }
}

/// How many bytes of memory this process uses. `None` if the system does not say: Linux with `/proc`, macOS, Windows
/// and FreeBSD do.
pub fn memory_held() -> Option<u64> {
    memory_stats::memory_stats().map(|stats| stats.physical_mem as u64)
}

/// How many bytes of memory are still available, on the machine and in the Linux container that this process runs in.
/// `None` if the system does not say.
pub fn memory_available() -> Option<u64> {
    let machine = left_on_machine()?;
    let groups = read_to_string("/proc/self/cgroup").unwrap_or_default();
    Some(left_in_groups(Path::new("/sys/fs/cgroup"), &groups).map_or(machine, |left| left.min(machine)))
}

/// Reading this one line spares each first build the crate `sysinfo` or `procfs`. The latter would add a fifth to it.
#[cfg(target_os = "linux")]
fn left_on_machine() -> Option<u64> {
    number_after(Path::new("/proc/meminfo"), "MemAvailable:")?.checked_mul(1024)
}

#[cfg(not(target_os = "linux"))]
fn left_on_machine() -> Option<u64> {
    let mut system = sysinfo::System::new().ok()?;
    system.refresh_memory_specifics(sysinfo::MemoryRefreshKind::nothing().with_ram());
    (system.total_memory() > 0).then(|| system.available_memory())
}

/// The least memory that these control groups and their parents have left. Cached files do not count as used.
fn left_in_groups(root: &Path, groups: &str) -> Option<u64> {
    let left = |line: &str| {
        let (controller, group) = line.split_once(':')?.1.split_once(":/")?;
        let (limit, used) = match controller {
            "" => ("memory.max", ["anon ", "shmem "]),
            "memory" => ("memory.limit_in_bytes", ["total_rss ", "total_shmem "]),
            _ => return None,
        };
        let left = Path::new(group).ancestors().filter_map(|group| {
            let folder = root.join(controller).join(group);
            let used = used.iter().filter_map(|key| number_after(&folder.join("memory.stat"), key));
            Some(number_after(&folder.join(limit), "")?.saturating_sub(used.sum()))
        });
        left.min()
    };
    groups.lines().filter_map(left).min()
}

/// The number in the first line that begins with this key.
fn number_after(file: &Path, key: &str) -> Option<u64> {
    let text = read_to_string(file).ok()?;
    text.lines().find_map(|line| line.strip_prefix(key))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn without_a_limit_a_search_ends_before_the_memory_does() {
        let is_out =
            |memory, held, free| Limits { memory, ..Limits::default() }.is_out_of_memory(held, || free);
        assert!(is_out(None, 900, Some(100)) && !is_out(None, 800, Some(200)) && !is_out(None, 900, None));
        assert!(!is_out(Some(950), 900, Some(100)), "a limit that was chosen may come closer");
        assert!(is_out(Some(950), 950, None) && is_out(Some(950), 900, Some(10)));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn the_available_memory_is_in_bytes() {
        let total_kib = number_after(Path::new("/proc/meminfo"), "MemTotal:").expect("Linux reports it");
        assert!(left_on_machine().is_some_and(|left| total_kib < left && left <= total_kib * 1024));
    }

    #[test]
    fn the_tightest_control_group_limits_the_memory() {
        let root = tempfile::tempdir().expect("a folder");
        for (file, text) in [
            ("pod/memory.max", "1000\n"),
            ("pod/memory.stat", "anon_thp 7\nanon 300\nfile 600\nshmem 50\n"),
            ("pod/job/memory.max", "max\n"),
            ("memory/memory.limit_in_bytes", "500\n"),
            ("memory/memory.stat", "rss 1\ntotal_rss 100\n"),
        ] {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
            fs::write(path, text).expect("a file");
        }
        let left = |groups| left_in_groups(root.path(), groups);
        assert_eq!(left("0::/pod/job\n"), Some(650));
        // With the first version of control groups, a container sees its own group as the root.
        assert_eq!(left("5:cpu:/pod\n4:memory:/docker/1f\n0::/\n"), Some(400));
        assert_eq!(left("0::/\n"), None);
    }
}
