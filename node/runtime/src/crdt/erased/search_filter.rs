//! Carries the filter of an erasure to the other members, as an [encrypted filter](crate::crdt::erased::encrypted_filter).

use std::collections::BTreeSet;

use data_encoding::BASE64;
use serde::{Deserialize, Serialize};
use vigil_backend::ClusterFailure;
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, Op, Search, closing_request};
use vigil_model::{EventId, RequestId};

use crate::base::writing::admin::Admin;
use crate::crdt::erased::encrypted_filter::{self, Fields, Owner, Reference};

/// The names in the audit event.
pub(crate) static FIELDS: Fields =
    Fields { action: "erasure.filter", owner: "erasure.filter_of", ciphertext: "erasure.encrypted_filter" };

/// What the members are asked to find. It is stored as JSON.
#[derive(Serialize, Deserialize)]
pub(crate) struct SearchFilter {
    /// VQL, including the time range and the requester's scope.
    pub(crate) filter: String,
    /// Unix nanoseconds. Events that were sealed later are not meant, however late a member searches.
    pub(crate) sealed_until_ns: i64,
    /// Whether matching events that arrive until then are erased too.
    pub(crate) erases_late: bool,
    /// The reason of the request.
    pub(crate) reason: String,
}

/// A filter as it arrived. A member keeps it in this form for late events, so that its files never spell out a name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct EncryptedFilter {
    reference: String,
    /// Base64.
    ciphertext: String,
}

fn owner(request: &RequestId) -> Owner {
    Owner { fields: &FIELDS, id: request.0, name: request.to_string() }
}

impl SearchFilter {
    /// Writes the filter and returns the reference for the control record.
    pub(crate) async fn write(&self, admin: &Admin, request: &RequestId) -> Result<String, ClusterFailure> {
        let json = serde_json::to_string(self).expect("texts and numbers have a JSON form");
        encrypted_filter::write(admin, &owner(request), &json).await
    }
}

impl EncryptedFilter {
    /// Returns `None` if the filter's event is damaged or has not arrived.
    pub(crate) fn read(request: &RequestId, search: &Search, store: &dyn LogStore) -> Option<EncryptedFilter> {
        Some(EncryptedFilter::new(search, &ciphertext(request, search, store)?))
    }

    pub(crate) fn new(search: &Search, ciphertext: &[u8]) -> EncryptedFilter {
        EncryptedFilter { reference: search.filter.clone(), ciphertext: BASE64.encode(ciphertext) }
    }

    pub(crate) fn decrypt(&self, request: &RequestId) -> Option<SearchFilter> {
        let ciphertext = BASE64.decode(self.ciphertext.as_bytes()).ok()?;
        serde_json::from_str(&Reference::parse(&self.reference)?.decrypt(&owner(request), &ciphertext)?).ok()
    }
}

/// Returns the event that holds the filter of a search.
pub(crate) fn event(search: &Search) -> Option<EventId> {
    Some(Reference::parse(&search.filter)?.event)
}

pub(crate) fn ciphertext(request: &RequestId, search: &Search, store: &dyn LogStore) -> Option<Vec<u8>> {
    Reference::parse(&search.filter)?.ciphertext(&owner(request), store)
}

/// Returns the request that erases the filter of a search, and thereby closes it.
pub(crate) fn erasure(request: &RequestId, search: &Search) -> Option<Op> {
    Op::erase(closing_request(request), [event(search)?], &format!("filter of request {request}")).pop()
}

/// Returns the events that hold the filters of open searches. Those must outlast other erasures.
pub(crate) fn events_in_use(control: &Control) -> BTreeSet<EventId> {
    control.open_searches().filter_map(|(_, search)| event(search)).collect()
}

/// Whether any member may still need a filter.
pub(crate) fn is_any_open(control: &Control) -> bool {
    control.open_searches().next().is_some()
}
