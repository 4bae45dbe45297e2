//! The part of a receipt that names what an erasure leaves.

use std::path::Path;

use vigil_backend::ClusterFailure;
use vigil_crdt::control::{Control, RemainsReport};
use vigil_crdt::limits::ERASURE_PLACES_MAX;
use vigil_data_dir::RESCUED_PREFIX;
use vigil_model::{NodeId, RequestId};

use super::Privacy;
use super::late::LateFilter;
use crate::base::clock;
use crate::crdt::erased::late_filters;

impl Privacy {
    /// Records the kinds of places that still mention the subject of a request.
    pub(crate) async fn note_mentions(&self, request: RequestId, mentions: &[String]) -> Result<(), ClusterFailure> {
        if mentions.is_empty() {
            return Ok(());
        }
        self.admin.change(RemainsReport::Mentions(RemainsReport::fit(mentions)).about(request)).await.map(drop)
    }

    /// Describes the places that may have the data of a request even when it is done.
    pub(super) fn remains(&self, control: &Control, request: &RequestId) -> Vec<String> {
        let Some(remains) = control.erasure_remains(request) else { return Vec::new() };
        let mut lines: Vec<String> = remains.mentions().cloned().collect();
        // Removed members count too, since their backups outlast them.
        for node in control.members().values().map(|member| &member.node) {
            lines.extend(remains.files_of(node).iter().map(|path| describe_file(&self.members.name(node), path)));
            if remains.files_of(node).len() == ERASURE_PLACES_MAX {
                lines.push(format!("any further backups in the file backup.places of {}", self.members.name(node)));
            }
            if remains.late_filter_of(node) > Some(clock::now()) && self.has_lost_filter(control, request, node) {
                let name = self.members.name(node);
                lines.push(format!("events that arrive late, since {name} no longer erases them; repeat the request"));
            }
        }
        if self.has_missed_filter(control, request) {
            lines.push(
                "late events that only this node stores, until it has fetched the filter from a member".to_owned(),
            );
        }
        let newcomers = restricted_without_filter(control, request).join(", ");
        if !newcomers.is_empty() {
            lines.push(format!(
                "late events that only a restricted member stores which joined afterwards ({newcomers}); repeat the request"
            ));
        }
        lines
    }

    fn has_missed_filter(&self, control: &Control, request: &RequestId) -> bool {
        let was_sent = late_filters::shared_at(control, request).is_some() && control.open_search(request).is_none();
        was_sent && !self.members.is_restricted() && LateFilter::until(&self.notes, request).is_none()
    }

    /// A requester loses its filter by a restore, which only it can see, and the right to use it by a removal or demotion.
    fn has_lost_filter(&self, control: &Control, request: &RequestId, requester: &NodeId) -> bool {
        let is_in_doubt = *requester == self.members.me() || !control.is_full(requester);
        is_in_doubt && LateFilter::until(&self.notes, request).is_none()
    }

    /// Describes what the members of earlier releases neither erase nor report.
    pub(super) fn remains_on_earlier_releases(&self) -> Vec<String> {
        let rows = &self.queries.rows;
        let outdated = rows.outdated_members();
        let describe = |node: NodeId| {
            let name = self.members.name(&node);
            let mut line = format!("any backups of {name}, which runs an earlier release and does not report them");
            if outdated.contains(&node) {
                line.push_str("; the requests made there also miss attributes of spans and quarantine files");
            }
            line
        };
        let doubt = |node: NodeId| {
            let name = self.members.name(&node);
            format!("any backups of {name} if it runs an earlier release; it has not connected since this node started")
        };
        let known = rows.members_without_backup_reports().into_iter().map(describe);
        known.chain(rows.members_of_unknown_release().into_iter().map(doubt)).collect()
    }
}

/// Returns the names of the restricted members that joined after a search whose late events are still erased.
fn restricted_without_filter<'a>(control: &'a Control, request: &RequestId) -> Vec<&'a str> {
    let Some(sent) = late_filters::shared_at(control, request) else { return Vec::new() };
    let restricted = control.active_members().filter(|node| control.is_restricted(node));
    let newcomers = restricted.filter_map(|node| control.member(node)).filter(|member| member.since > sent);
    newcomers.map(|member| member.name.as_str()).collect()
}

fn describe_file(member: &str, path: &str) -> String {
    if Path::new(path).file_name().is_some_and(|name| name.to_string_lossy().starts_with(RESCUED_PREFIX)) {
        format!("the events that a rebuild of {member} has saved in {path}")
    } else {
        format!("the backup {path} of {member}, and earlier ones in that directory")
    }
}
