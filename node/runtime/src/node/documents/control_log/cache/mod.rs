//! Keeps the current state of the documents of one kind in step with their control records.
//!
//! An edit of the latest version, which is the usual case, costs one read from the log. Only a merge, and the
//! activation of a superseded version, read a document's whole history.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_backend::ClusterFailure;
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, DocumentHistory, DocumentsOfKind};
use vigil_documents::Kind;

use super::loader::Loader;
use crate::node::documents::{Latest, Listing};

/// The documents of one kind.
#[derive(Default)]
pub(super) struct Cache {
    /// The records from which each document was computed.
    records: Arc<DocumentsOfKind>,
    listing: Listing,
    /// The documents that have further records, which cannot be applied until the log is readable.
    outdated: BTreeSet<String>,
}

impl Cache {
    pub(super) fn listing(&self) -> Listing {
        self.listing.clone()
    }

    pub(super) fn outdated(&self) -> &BTreeSet<String> {
        &self.outdated
    }

    /// Applies the records that have changed, and tries the outdated documents again.
    pub(super) fn update(&mut self, kind: &Kind, store: &dyn LogStore, control: &Control) {
        let current = control.documents().of_kind(kind.singular);
        let is_still_empty = current.is_empty() && self.records.is_empty() && self.outdated.is_empty();
        if Arc::ptr_eq(&current, &self.records) || is_still_empty {
            return;
        }
        let mut loader = Loader::new(store, control);
        let mut records = current.clone();
        let mut listing = BTreeMap::new();
        let mut outdated = BTreeSet::new();
        for (id, written) in current.iter() {
            let latest = self.latest(kind, id, written, &mut loader).unwrap_or_else(|failure| {
                if !self.outdated.contains(id) {
                    tracing::error!(kind = kind.name, id, why = failure.message, "a document is not up to date");
                }
                outdated.insert(id.clone());
                // The next update starts from the same records again.
                let records = Arc::make_mut(&mut records);
                records.remove(id);
                records.extend(self.records.get(id).map(|earlier| (id.clone(), earlier.clone())));
                // A damaged disk must neither switch off a rule nor keep it on.
                self.listing.get(id).map(|known| known.clone().with_choices(written))
            });
            listing.extend(latest.map(|latest| (id.clone(), latest)));
        }
        *self = Cache { records, listing: Arc::new(listing), outdated };
    }

    /// Returns the state of one document, or `None` if it has no valid version.
    fn latest(
        &self,
        kind: &Kind,
        id: &str,
        written: &Arc<DocumentHistory>,
        loader: &mut Loader<'_>,
    ) -> Result<Option<Arc<Latest>>, ClusterFailure> {
        let known = self.listing.get(id);
        let earlier = self.records.get(id);
        if earlier == Some(written) && !self.outdated.contains(id) {
            return Ok(known.cloned());
        }
        if let Some((known, earlier)) = known.zip(earlier)
            && let Some(excerpt) = loader.continuation(known, earlier, written)?
            && let Some(mut latest) = Latest::of_untrusted(kind, &excerpt)
        {
            // With wrong clocks, the newest edit may be a superseded one.
            latest.edited = latest.edited.max(known.edited);
            latest.count_choices(written.choices());
            return Ok(Some(Arc::new(latest)));
        }
        Ok(Latest::of_untrusted(kind, &loader.history(written)?).map(Arc::new))
    }
}

#[cfg(test)]
mod tests;
