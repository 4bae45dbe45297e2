//! Keeps an erasure from being done while the quarantine file of a plugin holds events.
//!
//! They have no ids that a request could name, and may lack the fields that its filter tests, since the plugin has not
//! transformed them. So the member's search names the file as an obstacle until an operator has dealt with it.

use std::path::PathBuf;
use std::sync::atomic::Ordering;

use vigil_model::{Class, ClassSet};

use super::Privacy;

impl Privacy {
    /// Whether any member may have events of these classes in quarantine. Other members tell only by their incident.
    pub(super) fn may_be_quarantined(&self, classes: ClassSet) -> bool {
        let is_reported = self.queries.rows.has_plugin_incident.load(Ordering::Relaxed);
        classes.has(Class::Logs) && (is_reported || !self.queries.shared.plugins.quarantines().is_empty())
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
