//! Finds out how much memory this process may use.

use std::path::{Path, PathBuf};

/// Returns the memory of the machine, or the lowest limit of the process's control groups if that is less.
pub(crate) fn available() -> Option<u64> {
    lowest_limit(&|path| std::fs::read_to_string(path).ok())
}

fn lowest_limit(read: &dyn Fn(&Path) -> Option<String>) -> Option<u64> {
    let machine = read(Path::new("/proc/meminfo")).and_then(|text| total(&text));
    let groups = read(Path::new("/proc/self/cgroup")).unwrap_or_default();
    // A group without a limit says `max`.
    let limits = groups.lines().flat_map(limit_files).filter_map(|file| read(&file)?.trim().parse::<u64>().ok());
    limits.chain(machine).min()
}

fn total(meminfo: &str) -> Option<u64> {
    let line = meminfo.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    kib.checked_mul(1_024)
}

/// Returns the files that may limit the group in a line of `/proc/self/cgroup`. The limits of its parents apply too,
/// and a container often sees only the root.
fn limit_files(line: &str) -> Vec<PathBuf> {
    let mut parts = line.splitn(3, ':').skip(1);
    let (Some(controllers), Some(group)) = (parts.next(), parts.next()) else { return Vec::new() };
    let (root, names): (&str, &[&str]) = match controllers {
        "" => ("/sys/fs/cgroup", &["memory.max", "memory.high"]),
        _ if controllers.split(',').any(|name| name == "memory") => {
            ("/sys/fs/cgroup/memory", &["memory.limit_in_bytes"])
        }
        _ => return Vec::new(),
    };
    let directories = Path::new(group.trim_start_matches('/')).ancestors().map(|group| Path::new(root).join(group));
    directories.flat_map(|directory| names.iter().map(move |name| directory.join(name))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(files: &[(&str, &str)]) -> Option<u64> {
        let machine = [("/proc/meminfo", "MemTotal:        4000 kB\nMemFree: 1 kB\n")];
        let all = || files.iter().chain(&machine);
        lowest_limit(&|path| all().find(|(name, _)| Path::new(name) == path).map(|(_, text)| (*text).to_owned()))
    }

    #[test]
    fn the_lowest_limit_of_machine_and_cgroups_applies() {
        assert_eq!(limit(&[]), Some(4_096_000));
        let service = ("/proc/self/cgroup", "0::/system.slice/vigil.service\n");
        let unlimited = ("/sys/fs/cgroup/system.slice/vigil.service/memory.max", "max\n");
        assert_eq!(limit(&[service, unlimited]), Some(4_096_000));
        assert_eq!(limit(&[service, unlimited, ("/sys/fs/cgroup/system.slice/memory.max", "2000\n")]), Some(2_000));
        assert_eq!(limit(&[("/proc/self/cgroup", "0::/\n"), ("/sys/fs/cgroup/memory.max", "3000\n")]), Some(3_000));
        let container = ("/proc/self/cgroup", "5:cpu:/docker/a\n4:memory:/docker/a\n");
        assert_eq!(limit(&[container, ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1000\n")]), Some(1_000));
    }
}
