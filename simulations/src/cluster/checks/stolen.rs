//! Checks that every member hides what a stolen key has signed beyond the positions of its removal.
//!
//! Not verified: a mark whose author was removed too, since its last records may be void.

use vigil_crdt::LogStore;
use vigil_crdt::control::MemberState;

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;

impl Cluster<'_> {
    pub(super) fn check_stolen(&mut self) -> CheckResult {
        let counted = self.counted();
        let is_lasting = |mark| {
            let receipt = self.answers.get(mark).and_then(|answer| answer.as_ref().ok());
            receipt.is_some_and(|receipt| counted.iter().any(|(site, _)| site.node == receipt.log.node))
        };
        let is_stolen = |node| self.combined.thefts.iter().any(|(mark, stolen)| *stolen == node && is_lasting(mark));
        let mut hidden = 0;
        for (site, process) in &counted {
            let control = process.node.control();
            for head in process.store.log_heads().iter().filter(|head| is_stolen(head.log.node)) {
                let state = control.member(&head.log.node).map(|member| &member.state);
                let Some(MemberState::Removed { positions, .. }) = state else { continue };
                let end = positions.iter().find(|(log, _)| *log == head.log).map_or(0, |(_, blocks)| *blocks);
                let cut = control.hidden_from(&site.node, &head.log);
                ensure(cut == Some(end), "the logs of a stolen key end at its removal on every member", || {
                    format!("{} hides {} from {cut:?}, not from {end}", site.name, self.log_name(&head.log))
                })?;
                hidden += (head.seq + 1).saturating_sub(end);
            }
        }
        self.stats.hidden += hidden;
        Ok(())
    }
}
