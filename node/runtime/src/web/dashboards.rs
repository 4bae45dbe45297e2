//! Dashboards as documents of the control log. They have no effect on a node, so the latest version counts without
//! activation.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::Value;
use vigil_backend::{ClusterFailure, Dashboard, DashboardVersion, FailureKind, fail};
use vigil_crdt::control::{Change, DocumentHistory, Op};
use vigil_crdt_automerge::{Document, EditError, Version, edit};
use vigil_model::Hash;

use crate::backend::{blocking, flat};
use crate::membership::changes::Admin;
use crate::membership::members::Members;

/// The kind of their documents. Earlier releases replicate it and do not read it.
pub(super) const KIND: &str = "dashboard";
/// Dashboards that are not deleted.
const DASHBOARDS_MAX: usize = 500;
/// How long a durable record may take to show in the control records.
const SHOW_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) struct Dashboards {
    members: Arc<Members>,
    admin: Admin,
    /// By id. Reading a document replays its whole history.
    cache: Mutex<BTreeMap<String, Cached>>,
    /// Held from the check of an edit until it shows.
    editing: tokio::sync::Mutex<()>,
}

/// A history and its result; `None` when that is a deletion.
type Cached = (Arc<DocumentHistory>, Option<Arc<Dashboard>>);

impl Dashboards {
    pub(super) fn new(members: Arc<Members>, admin: Admin) -> Dashboards {
        Dashboards { members, admin, cache: Mutex::default(), editing: tokio::sync::Mutex::default() }
    }

    /// Those that are not deleted. It may block.
    pub(super) fn all(&self) -> Vec<Arc<Dashboard>> {
        let mut cache = self.cache.lock();
        let documents = self.members.snapshot().documents().of_kind(KIND);
        let entry = |(id, written): (&String, &Arc<DocumentHistory>)| {
            let known = cache.get(id).filter(|(known, _)| Arc::ptr_eq(known, written)).cloned();
            (id.clone(), known.unwrap_or_else(|| (written.clone(), self.read(id, written).map(Arc::new))))
        };
        *cache = documents.iter().map(entry).collect();
        cache.values().filter_map(|(_, dashboard)| dashboard.clone()).collect()
    }

    fn read(&self, id: &str, written: &DocumentHistory) -> Option<Dashboard> {
        // Any member may have written these bytes, and one bad document must not hide the others.
        let document = catch_unwind(AssertUnwindSafe(|| Document::of(written))).ok()?;
        let mut latest: Vec<&Version> = document.heads().iter().filter_map(|head| document.version(head)).collect();
        latest.sort_by_key(|version| Reverse(version.authorship));
        let mut texts = BTreeSet::new();
        latest.retain(|version| texts.insert(&version.text));
        let version = |version: &Version| DashboardVersion {
            edited: version.authorship.at.to_string(),
            by: self.members.name(&version.authorship.by),
            dashboard: serde_json::from_str(&version.text).ok().filter(Value::is_object).unwrap_or_default(),
        };
        let mut conflicts: Vec<DashboardVersion> = latest.into_iter().map(version).collect();
        let shown = conflicts.remove(conflicts.iter().position(|version| !version.dashboard.is_null())?);
        Some(Dashboard {
            id: id.to_owned(),
            base: document.heads().iter().map(Hash::to_hex).collect(),
            shown,
            conflicts,
        })
    }

    /// See [`vigil_backend::WebBackend::edit_dashboard`].
    pub(super) async fn edit(
        self: Arc<Self>,
        id: String,
        content: Option<Value>,
        base: Option<Vec<String>>,
    ) -> Result<(), ClusterFailure> {
        let (_editing, this) = (self.editing.lock().await, self.clone());
        let Some(change) = flat(blocking(move || this.change(&id, content, base)).await)? else { return Ok(()) };
        let mut updates = self.members.changes();
        for record in Op::change(KIND, [change.clone()]) {
            self.admin.change(record).await?;
        }
        let shows = || {
            let documents = self.members.snapshot().documents().of_kind(KIND);
            documents.get(&change.document).is_some_and(|it| it.changes().any(|(_, bytes)| *bytes == *change.bytes))
        };
        let waiting = async { while !shows() && updates.changed().await.is_ok() {} };
        let slow = |_| {
            fail(FailureKind::Timeout, "slow", "the change is written but not yet in effect", "check again in a moment")
        };
        tokio::time::timeout(SHOW_TIMEOUT, waiting).await.map_err(slow)
    }

    /// The change that makes this edit; `None` when there is nothing new in it.
    fn change(
        &self,
        id: &str,
        content: Option<Value>,
        base: Option<Vec<String>>,
    ) -> Result<Option<Change>, ClusterFailure> {
        let written = self.members.snapshot().documents().of_kind(KIND).get(id).cloned().unwrap_or_default();
        let current = self.read(id, &written);
        let latest: BTreeSet<&String> = current.iter().flat_map(|dashboard| &dashboard.base).collect();
        if base.is_some_and(|base| base.iter().collect::<BTreeSet<_>>() != latest) {
            let message = "another user has saved or deleted this dashboard in the meantime";
            return Err(fail(FailureKind::Conflict, "edit_conflict", message, "nothing was changed; load it again"));
        }
        if current.is_none() && self.all().len() >= DASHBOARDS_MAX {
            let message = format!("there are {DASHBOARDS_MAX} dashboards already");
            return Err(fail(FailureKind::Conflict, "too_many", &message, "delete one first"));
        }
        let text = content.map(|content| content.to_string()).unwrap_or_default();
        match edit(id, &written, Document::of(&written).heads(), &text) {
            Ok(edit) => Ok(Some(edit.change)),
            Err(EditError::Unchanged) => Ok(None),
            Err(error) => Err(fail(FailureKind::Invalid, "bad_dashboard", &error.to_string(), "nothing was changed")),
        }
    }
}
