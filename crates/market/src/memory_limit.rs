//! Finds out how much memory this process may use.

use std::fs;
use std::path::Path;

/// The lowest of the limits in bytes: those of the process, those of its cgroups, and the machine's memory. Only Linux tells
/// the last two.
pub(crate) fn memory_limit() -> Option<u64> {
    let root = Path::new("/");
    [process_limit(), cgroup_limit(root), physical_memory(root)].into_iter().flatten().min()
}

/// The limits of `ulimit -d` and `ulimit -v`.
fn process_limit() -> Option<u64> {
    #[cfg(unix)]
    let limits = {
        use rustix::process::{Resource, getrlimit};

        [Resource::Data, Resource::As].map(|resource| getrlimit(resource).current)
    };
    #[cfg(not(unix))]
    let limits = [None];
    limits.into_iter().flatten().min()
}

/// The limit of a container or a systemd unit, with cgroups of version 1 or 2.
fn cgroup_limit(root: &Path) -> Option<u64> {
    let memberships = fs::read_to_string(root.join("proc/self/cgroup")).ok()?;
    let limits = memberships.lines().filter_map(|membership| {
        let (controllers, group) = membership.split_once(':')?.1.split_once(":/")?;
        let (mount, file) = match controllers {
            "" => ("sys/fs/cgroup", "memory.max"),
            "memory" => ("sys/fs/cgroup/memory", "memory.limit_in_bytes"),
            _ => return None,
        };

        // The limits of all ancestors apply. A container may see its own group only as the root of the mount. A group without
        // a limit has no number in its file.
        let limit =
            |group| fs::read_to_string(root.join(mount).join(group).join(file)).ok()?.trim().parse().ok();
        Path::new(group).ancestors().filter_map(limit).min()
    });
    limits.min()
}

fn physical_memory(root: &Path) -> Option<u64> {
    let figures = fs::read_to_string(root.join("proc/meminfo")).ok()?;
    let total = figures.lines().find_map(|line| line.strip_prefix("MemTotal:")?.strip_suffix("kB"))?;
    total.trim().parse::<u64>().ok()?.checked_mul(1 << 10)
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    fn root_with(files: &[(&str, &str)]) -> TempDir {
        let root = TempDir::new().expect("there is room");
        for (name, content) in files {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().expect("it is below the root")).expect("there is room");
            fs::write(path, format!("{content}\n")).expect("there is room");
        }
        root
    }

    #[test]
    fn the_lowest_limit_of_the_own_cgroup_and_its_ancestors_counts() {
        let root = root_with(&[
            ("proc/self/cgroup", "0::/slice/unit/task"),
            ("sys/fs/cgroup/slice/memory.max", "512"),
            ("sys/fs/cgroup/slice/unit/memory.max", "1024"),
            ("sys/fs/cgroup/slice/unit/task/memory.max", "max"),
            ("sys/fs/cgroup/slice/other/memory.max", "1"),
        ]);
        assert_eq!(cgroup_limit(root.path()), Some(512));
    }

    #[test]
    fn a_container_finds_its_limit_at_the_root_of_the_mount() {
        for (memberships, file) in [
            ("0::/", "sys/fs/cgroup/memory.max"),
            ("5:cpu:/other\n4:memory:/docker/1\n0::/", "sys/fs/cgroup/memory/memory.limit_in_bytes"),
        ] {
            let root = root_with(&[("proc/self/cgroup", memberships), (file, "512")]);
            assert_eq!(cgroup_limit(root.path()), Some(512), "{memberships}");
        }
    }

    #[test]
    fn without_a_limit_only_the_machines_memory_is_known() {
        let root = root_with(&[
            ("proc/self/cgroup", "0::/unit"),
            ("sys/fs/cgroup/unit/memory.max", "max"),
            ("proc/meminfo", "MemTotal:        2048 kB\nMemFree:         1024 kB"),
        ]);
        assert_eq!(cgroup_limit(root.path()), None);
        assert_eq!(physical_memory(root.path()), Some(2 << 20));
    }
}
