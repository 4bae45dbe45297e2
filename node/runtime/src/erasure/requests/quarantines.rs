//! Keeps an erasure from being done while the quarantine file of a plugin holds events.
//!
//! They have no ids that a request could name, and may lack the fields that its filter tests, since the plugin has not
//! transformed them. So the member's search names the file as an obstacle until an operator has dealt with it.
//!
//! A member declares in its storage policy that it may have such files, before it writes one. No other member then
//! searches in its place. The placeholder of an event would not do as a sign: it can be dropped, erased or expire.

use std::path::PathBuf;

use vigil_crdt::control::{Control, Extent};
use vigil_model::{Class, ClassSet, NodeId, RequestId};

use super::Privacy;

impl Privacy {
    /// Returns the members that may have events of these classes in quarantine.
    pub(super) fn quarantining_members(&self, control: &Control, classes: ClassSet) -> Vec<NodeId> {
        if !classes.has(Class::Logs) {
            return Vec::new();
        }
        let has_files = !self.queries.shared.plugins.quarantines().is_empty();
        let may_have =
            |member: &NodeId| if *member == self.members.me() { has_files } else { control.may_quarantine(member) };
        control.active_members().copied().filter(may_have).collect()
    }

    /// Whether such a member has yet to report a search, which it does only while its quarantine is empty.
    pub(super) fn awaits_quarantine(&self, control: &Control, request: &RequestId, classes: ClassSet) -> bool {
        let members = self.quarantining_members(control, classes);
        members.iter().any(|member| control.search_due(request, member) == Some(Extent::First))
    }

    /// Names this node's quarantine files, if they can have events of these classes.
    pub(super) fn quarantine_obstacles(&self, classes: ClassSet) -> Vec<String> {
        if !classes.has(Class::Logs) {
            return Vec::new();
        }
        let advice = "move it away, delete the lines to be erased, and ingest the rest";
        let describe = |file: PathBuf| format!("the quarantine file {} may have events; {advice}", file.display());
        self.queries.shared.plugins.quarantines().into_keys().map(describe).collect()
    }
}
