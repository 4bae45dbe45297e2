//! Limits on open files and connections.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// At or above this limit the store keeps every file open, which is fastest.
const PLENTY: u64 = 65_536;
/// Below this limit a node may fail to open files or accept connections.
const FEW: u64 = 4_096;

/// Raises the soft limit to the hard limit and returns it. Shells and service managers default to 1,024 for programs
/// that cannot handle more.
pub(crate) fn raise() -> u64 {
    let maximum = getrlimit(Resource::Nofile).maximum;
    // If this fails, the limit is unchanged and the warning below applies.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
    if let Some(warning) = warning() {
        tracing::warn!("{warning}");
    }
    limit()
}

/// Returns the current limit.
pub(crate) fn limit() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

/// Returns a warning for the log, status and `vigil doctor` if the limit is low.
pub(crate) fn warning() -> Option<String> {
    let limit = limit();
    (limit < FEW).then(|| {
        format!(
            "only {limit} files may be open, which allows {} connections per port; raise it with `ulimit -n`, or \
             LimitNOFILE of systemd",
            connections(usize::MAX)
        )
    })
}

/// Returns how many of the wanted connections of a port fit alongside the store, the index and peers.
pub(crate) fn connections(wanted: usize) -> usize {
    usize::try_from(limit() / 4).map_or(wanted, |most| wanted.min(most))
}

/// Returns how many files all file sources together may have open.
pub(crate) fn followed_files() -> usize {
    usize::try_from(limit() / 8).unwrap_or(usize::MAX)
}

/// Returns how many files the store may keep open; `None` means all. The rest is for the index, sockets and peers.
pub(crate) fn of_store(limit: u64) -> Option<u32> {
    (limit < PLENTY).then(|| u32::try_from(limit / 2).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_store_leaves_file_descriptors_for_others() {
        assert_eq!([256, 65_535, 65_536, u64::MAX].map(of_store), [Some(128), Some(32_767), None, None]);
        assert!(raise() >= 256);
    }
}
