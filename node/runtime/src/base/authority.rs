//! Decides whose audit events and findings a node acts on.
//!
//! A restricted member can write any record into its own log. Whatever computes state from such records asks here first,
//! and ignores a record that is not trusted unless it has a rule for what a member may say about its own site.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_crdt::control::{Control, Member};
use vigil_model::{EventId, LogId};

use crate::base::cluster::members::Members;

/// The verdicts on the records that one state was computed from.
pub(crate) struct Authority {
    members: Arc<Members>,
    /// The state against which `last_judged` was last checked.
    checked: Arc<Control>,
    /// The last block of each log that was trusted, and the last that was not.
    last_judged: BTreeMap<(LogId, bool), u64>,
}

impl Authority {
    pub(crate) fn new(members: Arc<Members>) -> Authority {
        Authority { checked: members.snapshot(), members, last_judged: BTreeMap::new() }
    }

    /// Whether a record is this node's own, or its author was a full member when it wrote it. What a stolen key signed
    /// beyond its removal is not trusted.
    pub(crate) fn trusts(&mut self, record: &EventId) -> bool {
        if record.log.node == self.members.me() {
            return true;
        }
        let is_trusted = self.is_trusted(&self.members.snapshot(), &record.log, record.seq);
        let last = self.last_judged.entry((record.log, is_trusted)).or_default();
        *last = record.seq.max(*last);
        is_trusted
    }

    /// Whether a change of role or a removal has arrived after records that it concerns. The caller must then compute its
    /// state anew.
    pub(crate) fn has_misjudged(&mut self) -> bool {
        let control = self.members.snapshot();
        let before = std::mem::replace(&mut self.checked, control.clone());
        if Arc::ptr_eq(&before, &control) || control.has_rights_of(&before) {
            return false;
        }
        // If a promotion has followed a demotion, the last block is trusted, but some before it are not.
        let has_new_demotion = control.demotions().count() > before.demotions().count();
        let has_been_promoted = has_new_demotion && control.demotions().any(|demotion| control.is_full(&demotion.node));
        // Detection leaves out the late blocks of a stolen key without asking here, and starts again with the notifier.
        let has_other_thefts = !stolen_members(&control).eq(stolen_members(&before));
        let has_misjudged = has_been_promoted
            || has_other_thefts
            || self.last_judged.iter().any(|((log, was), seq)| self.is_trusted(&control, log, *seq) != *was);
        if has_misjudged {
            self.last_judged.clear();
        }
        has_misjudged
    }

    fn is_trusted(&self, control: &Control, log: &LogId, seq: u64) -> bool {
        let is_hidden = control.hidden_from(&self.members.me(), log).is_some_and(|from| seq >= from);
        control.is_trusted(log, seq) && !is_hidden
    }
}

/// Returns the members whose keys are stolen. Each has the positions of its removal.
fn stolen_members(control: &Control) -> impl Iterator<Item = &Member> {
    control.members().values().filter(|member| control.is_stolen(&member.node))
}
