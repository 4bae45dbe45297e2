//! Follows the documents of checks, and tells the document service what is doubtful about them.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use vigil_backend::{Boxed, ClusterFailure, DocumentValidation, RuleFault};
use vigil_crdt::control::Control;
use vigil_documents::kinds::checks::KIND;
use vigil_model::Timestamp;
use vigil_uptime::{Check, CheckError, Task};

use super::Uptime;
use crate::node::documents::{Latest, Runner, crash_guard};

/// The checks that are not deleted.
#[derive(Default)]
pub(super) struct Catalog {
    pub(super) entries: BTreeMap<String, Entry>,
    /// Whether all documents were readable.
    pub(super) is_complete: bool,
}

#[derive(Clone)]
pub(super) struct Entry {
    /// The version in force, or else the latest. It may need a later release.
    pub(super) check: Result<Arc<Check>, CheckError>,
    pub(super) is_active: bool,
    /// Since when it has been active. An edit does not change that.
    pub(super) since: Timestamp,
    read_from: Arc<Latest>,
}

impl Catalog {
    /// Returns the checks that run.
    pub(super) fn active(&self) -> impl Iterator<Item = (&String, &Arc<Check>)> {
        let active = self.entries.iter().filter(|(_, entry)| entry.is_active);
        active.filter_map(|(id, entry)| Some((id, entry.check.as_ref().ok()?)))
    }

    pub(super) fn is_active(&self, id: &str) -> bool {
        self.entries.get(id).is_some_and(|entry| entry.is_active)
    }

    pub(super) fn is_heartbeat(&self, id: &str) -> bool {
        let check = self.entries.get(id).and_then(|entry| entry.check.as_ref().ok());
        check.is_some_and(|check| matches!(check.task, Task::Heartbeat(_)))
    }
}

/// Whether every member but the edge nodes runs it. Those are often away, and would withhold the majority.
pub(super) fn spares_edge_nodes(check: &Check) -> bool {
    matches!(check.task, Task::Heartbeat(_)) && check.sites.is_empty()
}

impl Entry {
    fn read(latest: &Arc<Latest>) -> Option<Entry> {
        let version = latest.active.as_ref().or(latest.candidates.first()).filter(|it| !it.text.is_empty())?;
        let check = crash_guard::read("check", &version.text, || Check::from_json(&KIND.content(&version.text)))
            .unwrap_or_else(|why| Err(CheckError { key: String::new(), message: why.to_string() }));
        Some(Entry {
            check: check.map(Arc::new),
            is_active: latest.active.is_some(),
            since: latest.activated.unwrap_or(version.authorship.at),
            read_from: latest.clone(),
        })
    }
}

/// The catalog, with the control state that it was read at. Every change of a document changes that state.
#[derive(Default)]
pub(super) struct CatalogCache(Mutex<(Weak<Control>, Arc<Catalog>)>);

impl CatalogCache {
    pub(super) fn last(&self) -> Arc<Catalog> {
        self.0.lock().1.clone()
    }
}

impl Uptime {
    pub(super) fn catalog(&self) -> Arc<Catalog> {
        let control = Arc::downgrade(&self.members.snapshot());
        let (read_at, known) = self.catalog.0.lock().clone();
        if known.is_complete && read_at.ptr_eq(&control) {
            return known;
        }
        let catalog = Arc::new(tokio::task::block_in_place(|| self.read_catalog(&known)));
        *self.catalog.0.lock() = (control, catalog.clone());
        catalog
    }

    fn read_catalog(&self, known: &Catalog) -> Catalog {
        let (listing, is_complete) = self.uses.documents.shared_listing(&KIND);
        let entries = listing.iter().filter_map(|(id, latest)| {
            let unchanged = known.entries.get(id).filter(|entry| entry.read_from == *latest);
            Some((id.clone(), unchanged.cloned().or_else(|| Entry::read(latest))?))
        });
        Catalog { entries: entries.collect(), is_complete }
    }
}

impl Runner for Uptime {
    fn check(&self, texts: &[(Option<&str>, &str)]) -> DocumentValidation {
        let site = self.site_name();
        let posted = self.uses.board.0.read();
        let control = self.members.snapshot();
        let sessions = control.full_members().filter_map(|node| posted.ledger.last_session(node));
        let mut sites: Vec<_> = sessions.map(|(session, _)| (session.site.clone(), session.probes)).collect();
        drop(posted);
        sites.push((site, self.prober.is_enabled()));

        let mut validation = DocumentValidation::default();
        for (id, text) in texts {
            let Ok(check) = Check::from_json(&KIND.content(text)) else { continue };
            if matches!(check.task, Task::Probe { .. })
                && !sites.iter().any(|(site, probes)| check.runs_at(site, *probes))
            {
                let name = id.unwrap_or(KIND.singular).to_owned();
                let message = super::listing::NO_SITE.to_owned();
                validation.warnings.push(RuleFault { name, message, line: 1, column: 1, ..RuleFault::default() });
            }
        }
        validation
    }

    /// Also destroys the secrets of deleted heartbeats, which must not work for a new one with the same id.
    fn apply(
        self: Arc<Self>,
        change: Boxed<'static, Result<(), ClusterFailure>>,
    ) -> Boxed<'static, Result<(), ClusterFailure>> {
        Box::pin(async move {
            let before = self.catalog();
            change.await?;
            let after = self.catalog();
            // An unreadable document is missing from it too.
            if !after.is_complete {
                return Ok(());
            }
            self.destroy_secrets(before.entries.keys().filter(|id| !after.entries.contains_key(*id)).collect()).await
        })
    }
}
