//! Checks that removed members stay removed, that fenced nodes do not write, and that no buffer exceeds its limit.
//!
//! Not verified: memory of the stores; what a removed node does with its own disk.

use std::collections::BTreeSet;

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::event::ProcessId;
use crate::cluster::site::Trust;

impl Cluster<'_> {
    /// Checks that no removed member is back after the control state of a process changed.
    pub(crate) fn check_control(&mut self, who: ProcessId) -> CheckResult {
        let name = self.name(who);
        let process = self.alive(who);
        let control = process.node.control();
        let returns = process.removed.iter().find(|node| control.active(node)).copied();
        ensure(returns.is_none(), "who was removed stays removed", || format!("{name}: {returns:?}"))?;
        let removed: BTreeSet<_> = control.authors().into_iter().filter(|node| !control.active(node)).collect();
        process.removed.clone_from(&removed);
        self.sites[who.site].removed = removed;
        Ok(())
    }

    /// Checks that only a cloned node, its original or a removed member is fenced.
    pub(crate) fn check_fence(&mut self, who: ProcessId, why: &str) -> CheckResult {
        let it = &self.sites[who.site];
        let alike = self.sites.iter().filter(|site| site.node == it.node).count();
        let removed = it.trust == Trust::Removed;
        let name = it.name.clone();
        let reason = why.to_owned();
        ensure(alike > 1 || removed, "an honest node alone with its key is never fenced", || {
            format!("{name}: {reason}")
        })
    }

    /// Checks after every input that the state machine's buffers are within their limits.
    pub(crate) fn check_machine(&mut self, who: ProcessId) -> CheckResult {
        let limits = self.rates.config.limits.clone();
        let Some(process) = self.process(who) else { return Ok(()) };
        let status = process.node.status();
        let within = [
            ("pending bytes", status.pending_bytes, limits.pending_bytes as u64),
            ("blocks in flight", status.blocks_in_flight as u64, limits.pending_blocks as u64),
            ("received bytes", status.received_pending_bytes, limits.received_bytes as u64),
            ("received blocks", status.received_in_flight as u64, limits.received_blocks as u64),
        ];
        for (what, count, max) in within {
            ensure(count <= max, "every buffer stays within its limit", || format!("{what}: {count} of {max}"))?;
        }
        Ok(())
    }
}
