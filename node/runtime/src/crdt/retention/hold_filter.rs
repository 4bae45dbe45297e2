//! Keeps the filter of a legal hold out of the control log, which can never be erased.
//!
//! It is an [encrypted filter](crate::crdt::erased::encrypted_filter). Its reference is invalid VQL, so a node that does not
//! know this form protects everything. The hold protects the audit event too. After the release, an `event.erase` with
//! the hold's id as its request names that event.

use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, Hold, Holds, Op};
use vigil_crdt::limits::HOLD_FILTER_BYTES_MAX;
use vigil_fate::LegalHolds;
use vigil_model::{Class, ClassSet, HoldId, NodeId, RequestId, Timestamp};
use vigil_query::common::{Effect, SEARCH_MARK, guarded, portable_text};
use vigil_query::limits::QUERY_BYTES_MAX;
use vigil_query::parse_stored;

use crate::base::writing::admin::Admin;
use crate::crdt::erased::encrypted_filter::{self, Fields, Owner, Reference};

static FIELDS: Fields = Fields { action: "hold.filter", owner: "hold.filter_of", ciphertext: "hold.encrypted_filter" };

/// Starts the comment that keeps a filter as it was written, as a JSON string.
const WRITTEN: &str = "# written as ";

/// Returns the text to store for a new hold, so that every member keeps what a search for `written` shows.
pub(crate) fn to_store(written: &str, clear_text: bool, now: Timestamp) -> Result<String, ClusterFailure> {
    let invalid = |why: &str, hint: &str| fail(FailureKind::Invalid, "filter", why, hint);
    let query = parse_stored(written, now).map_err(|error| invalid(&error.render(written), "correct it"))?;
    let has_qualified_names = written.contains("literal(") || written.contains("common(");
    let bound = query.clone().with_common_fields();
    let bytes_max = if clear_text { HOLD_FILTER_BYTES_MAX } else { QUERY_BYTES_MAX };
    let text = if written.trim().is_empty() {
        written.to_owned()
    } else if bound == query && !has_qualified_names && !written.starts_with(WRITTEN) {
        format!("{written}{SEARCH_MARK}")
    } else {
        let comment = format!("{WRITTEN}{}\n", serde_json::Value::from(written));
        let filter = portable_text(&bound, bytes_max.saturating_sub(comment.len()));
        comment + &filter
    };
    let text = guarded(text, &bound, Effect::Keeps);
    if text.len() > bytes_max {
        return Err(invalid(
            "the filter is too long in its stored form",
            "shorten it, or do not store it in clear text",
        ));
    }
    Ok(text)
}

/// Returns a stored filter as its author wrote it.
pub(crate) fn as_written(stored: String) -> String {
    let comment = stored.strip_prefix(WRITTEN).and_then(|rest| rest.lines().next());
    let written = comment.and_then(|json| serde_json::from_str(json).ok());
    written.unwrap_or_else(|| vigil_query::common::as_written(&stored))
}

fn owner(hold: &HoldId) -> Owner {
    Owner { fields: &FIELDS, id: hold.0, name: hold.to_string() }
}

/// Returns whether the control log holds this hold's filter in plain text.
pub(crate) fn is_clear_text(hold: &Hold) -> bool {
    !hold.filter.is_empty() && Reference::parse(&hold.filter).is_none()
}

/// Returns the stored filter; `None` if its event is erased, damaged or missing locally.
pub(crate) fn read(hold: &Hold, store: &dyn LogStore) -> Option<String> {
    let Some(reference) = Reference::parse(&hold.filter) else { return Some(hold.filter.clone()) };
    reference.read(&owner(&hold.id), store)
}

/// Returns the active holds with their filters decrypted, plus a hold on the event of each encrypted filter. A filter
/// that cannot be decrypted stays invalid VQL and so protects everything.
pub(crate) fn in_force(holds: &Holds, store: &dyn LogStore) -> Vec<Hold> {
    let mut all = Vec::new();
    for hold in holds.active() {
        all.push(Hold { filter: read(hold, store).unwrap_or_else(|| hold.filter.clone()), ..hold.clone() });
        if Reference::parse(&hold.filter).is_some() {
            let filter = format!("{}:=\"{}\"", FIELDS.owner, hold.id);
            let classes = ClassSet::one(Class::Audit);
            all.push(Hold { filter, classes, from: None, to: None, ..hold.clone() });
        }
    }
    all
}

/// Compiles the holds [in force](in_force) for matching records.
pub(crate) fn legal_holds(holds: &Holds, store: &dyn LogStore) -> LegalHolds {
    LegalHolds::new(&in_force(holds, store))
}

/// Writes the encrypted filter and returns the reference for the control record.
pub(crate) async fn write(admin: &Admin, hold: &HoldId, filter: &str) -> Result<String, ClusterFailure> {
    encrypted_filter::write(admin, &owner(hold), filter).await
}

/// Returns the request to erase a released hold's filter, unless one exists or the filter is gone. It uses the hold's
/// id, so concurrent requests from several nodes are one request.
pub(crate) fn erasure(hold: &Hold, control: &Control, store: &dyn LogStore) -> Option<Op> {
    let reference =
        Reference::parse(&hold.filter).filter(|reference| !control.erasures().contains(&reference.event))?;
    reference.ciphertext(&owner(&hold.id), store)?;
    let reason = format!("filter of the released legal hold {}", hold.name);
    Op::erase(RequestId(hold.id.0), [reference.event], &reason).pop()
}

/// Returns the erasure requests missing for released holds, because the releasing node ran an older version or crashed.
/// The node that placed the hold makes them, or every full member once that one no longer is one.
pub(crate) fn erasures_due(me: &NodeId, control: &Control, store: &dyn LogStore) -> Vec<Op> {
    if control.is_restricted(me) {
        return Vec::new();
    }
    let released =
        control.holds().all().filter(|(hold, active)| !active && (hold.by == *me || !control.is_full(&hold.by)));
    released.filter_map(|(hold, _)| erasure(hold, control, store)).collect()
}
