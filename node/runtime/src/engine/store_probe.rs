//! Decides when an idle node tests its store after a failed write.
//!
//! Only a successful write shows that the store works again, and until then the node is not ready. A load balancer sends
//! nothing to such a node, so it has to write something itself.

use std::time::Duration;

use crate::base::clock::Instant;

/// How long the node waits for an ordinary write before each probe.
const PROBE_AFTER: Duration = Duration::from_secs(2);

/// The time of the next probe, while the store awaits proof.
#[derive(Default)]
pub(super) struct StoreProbe(Option<Instant>);

impl StoreProbe {
    pub(super) fn is_scheduled(&self) -> bool {
        self.0.is_some()
    }

    /// Whether to write a probe now. `awaits_proof` means that the store accepts writes, and that its last one failed.
    pub(super) fn is_due(&mut self, awaits_proof: bool, now: Instant) -> bool {
        if !awaits_proof {
            self.0 = None;
            return false;
        }
        let due_at = self.0.get_or_insert(now + PROBE_AFTER);
        let is_due = *due_at <= now;
        if is_due {
            *due_at = now + PROBE_AFTER;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_is_probed_at_intervals_until_a_write_succeeds() {
        let start = Instant::now();
        let mut probe = StoreProbe::default();
        let awaits_proof = |second: u64| (3..9).contains(&second);
        let due = (0..20).filter(|second| probe.is_due(awaits_proof(*second), start + Duration::from_secs(*second)));
        assert_eq!(due.collect::<Vec<_>>(), [5, 7]);
    }
}
