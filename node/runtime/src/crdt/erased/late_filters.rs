//! The files of the filters with which erasures look for events that arrive late.

use std::fs;
use std::path::Path;

use vigil_crdt::control::Control;
use vigil_data_dir::LATE_FILTERS_DIR;
use vigil_encryption::Notes;
use vigil_model::{NodeId, RequestId, Timestamp};

use crate::base::clock;
use crate::base::error::RunError;

/// Deletes all filters of a node that joins another cluster, whose events they were not meant for. Returns their
/// number.
pub(crate) fn forget_late_filters(data_dir: &Path) -> Result<usize, RunError> {
    let mut files = Notes::new(data_dir.join(LATE_FILTERS_DIR), None).files();
    files.retain(|path| request_of(path).is_some());
    files.iter().try_for_each(|path| fs::remove_file(path).map_err(|error| RunError::file("delete", path, error)))?;
    Ok(files.len())
}

pub(crate) fn request_of(path: &Path) -> Option<RequestId> {
    RequestId::parse(path.file_stem()?.to_str()?)
}

/// Returns when the filter of a request was sent to all members, if it still erases late events.
pub(crate) fn shared_at(control: &Control, request: &RequestId) -> Option<Timestamp> {
    let origin = control.search_origin(request)?;
    let until = control.erasure_remains(request)?.late_filter_of(&origin.by)?;
    (clock::now() < until).then_some(origin.at)
}

/// Returns the requests whose filter no other full member was sent. Newer members keep it only while this one stays.
pub(crate) fn last_shared_by(control: &Control, member: &NodeId) -> Vec<RequestId> {
    let joined = |node: &NodeId| control.member(node).map_or(Timestamp(i64::MAX), |member| member.since);
    let is_last = |sent: Timestamp| {
        joined(member) <= sent && control.full_members().all(|other| other == member || joined(other) > sent)
    };
    let requests = control.erasures().requests().map(|(request, _)| *request);
    requests.filter(|request| shared_at(control, request).is_some_and(is_last)).collect()
}
