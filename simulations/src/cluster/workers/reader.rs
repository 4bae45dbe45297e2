//! Stands in for the runtime's reader of the log. A call to another member takes no time, but needs a working link.

use vigil_crdt::LogStore;
use vigil_model::{BlockRef, Class, LogId, Records, ranges};

use crate::cluster::Cluster;
use crate::cluster::checks::body;
use crate::cluster::event::ProcessId;
use crate::cluster::process::Process;

/// The log events of one block.
pub(super) enum Body {
    /// They are on this disk, or the block has none.
    Here(Records),
    Fetched(Records),
    Unreachable,
    /// They are lost, or no longer count.
    Gone,
}

impl Cluster<'_> {
    pub(super) fn read(&self, who: ProcessId, log: &LogId, seq: u64) -> Body {
        let process = self.running(who);
        let control = process.node.control();
        let Some(head) = process.store.log_head(log) else { return Body::Unreachable };
        let Ok(Some(signed)) = process.store.header(BlockRef { log: head.number, seq }) else {
            return Body::Unreachable;
        };
        if signed.header.body(Class::Logs).is_none() {
            return Body::Here(Records::new());
        }
        if control.hidden_from(&process.log.node, log).is_some_and(|cut| seq >= cut) {
            return Body::Gone;
        }
        if let Some(records) = body(process, log, seq, Class::Logs) {
            return Body::Here(records);
        }
        let is_deleted = ranges::containing(&head.dropped_seqs(Class::Logs), seq).is_some();
        if is_deleted && self.holders_of_deleted(process, &head, Class::Logs).is_none_or(|holders| holders.is_empty()) {
            return Body::Gone;
        }
        match self.reachable_from(who).find_map(|holder| body(holder, log, seq, Class::Logs)) {
            Some(records) => Body::Fetched(records),
            None if ranges::containing(control.lost(log, Class::Logs), seq).is_some() => Body::Gone,
            None => Body::Unreachable,
        }
    }

    /// Returns the other processes that would answer a call now.
    pub(crate) fn reachable_from(&self, who: ProcessId) -> impl Iterator<Item = &Process> {
        let processes = self.sites.iter().filter_map(|site| site.process.as_ref());
        processes.filter(move |other| {
            let passes = self.net.passes(who.site, other.who.site) && self.net.passes(other.who.site, who.site);
            passes && self.net.linked(who, other.who)
        })
    }
}
