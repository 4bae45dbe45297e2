//! Tells whether two nodes mean the same machine by `localhost`.

use vigil_model::Hash;

const DOMAIN: &str = "vigil loopback v1";

/// Returns a value that is equal for the processes that share a loopback interface; `None` if the system does not tell.
pub(crate) fn identity() -> Option<Hash> {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    let namespace = std::fs::read_link("/proc/self/ns/net").ok()?;
    Some(Hash::of(DOMAIN, format!("{boot} {}", namespace.display()).as_bytes()))
}
