//! Changes the state of a document without new content: activates, deactivates, rolls back or deletes it.

use vigil_backend::{
    ClusterFailure, Collection, DocumentDetails, DocumentEdit, DocumentState, DocumentStatus, DocumentSwitch,
    FailureKind, fail,
};
use vigil_crdt::control::Choice;
use vigil_crdt_automerge::Version;
use vigil_documents::{Kind, Storage};
use vigil_model::Hash;

use super::service::{by_prefix, check_base, history_hint, invalid, require_activation, unknown, unknown_version};
use super::{Documents, History, UNREADABLE};
use crate::base::clock;

impl Documents {
    pub(super) async fn change_state(
        &self,
        collection: Collection,
        id: String,
        switch: DocumentSwitch,
    ) -> Result<DocumentDetails, ClusterFailure> {
        match switch {
            DocumentSwitch::Activate(prefix) => self.activate(collection, &id, prefix.as_deref()).await?,
            DocumentSwitch::Deactivate => self.deactivate(collection, &id).await?,
            DocumentSwitch::RollBack(prefix) => self.roll_back(collection, &id, &prefix).await?,
            DocumentSwitch::Delete { base } => match collection.kind.storage {
                Storage::ControlLog => self.delete_in_log(collection, &id, base.as_deref()).await?,
                // Nothing is left to be shown.
                Storage::Erasable | Storage::Personal => return self.delete_erasable(collection, id, base).await,
            },
        }
        self.read(move |service| service.find(collection, &id)).await
    }

    /// Activates the latest versions of some documents and deactivates others, so that their runner reloads only once.
    pub(crate) async fn switch_all(
        &self,
        collection: Collection,
        activate: Vec<String>,
        deactivate: Vec<String>,
    ) -> Result<(), ClusterFailure> {
        let kind = collection.kind;
        let _editing = self.lock(kind).await;
        let plan = move |service: &Documents| {
            let listing = service.listing(collection);
            let latest = |id: &str| listing.get(id).ok_or_else(|| unknown(kind, id));
            let mut choices = Vec::new();
            for id in activate {
                let excerpt = latest(&id)?.excerpt();
                let version = to_restore(kind, &id, &excerpt, None)?;
                // Only a merge is worth reading the whole history for.
                if version.parents.len() > 1 {
                    refuse_unseen_merge(kind, &id, &service.load(collection, &id)?, version)?;
                }
                choices.push(Choice { document: id, version: Some(version.id) });
            }
            for id in deactivate {
                latest(&id)?;
                choices.push(Choice { document: id, version: None });
            }
            Ok(choices)
        };
        let choices = self.read(plan).await?;
        self.choose(kind, choices).await
    }

    async fn activate(&self, collection: Collection, id: &str, prefix: Option<&str>) -> Result<(), ClusterFailure> {
        let kind = collection.kind;
        let history = self.read_history(collection, id).await?;
        require_activation(kind)?;
        let version = to_restore(kind, id, &history, prefix)?;
        if prefix.is_none() {
            refuse_unseen_merge(kind, id, &history, version)?;
        }
        // Otherwise it would be in force, but without content in lists and exports.
        if history.document.current().is_some_and(|current| current.text.is_empty()) {
            let edit = DocumentEdit { id: id.to_owned(), content: kind.content(&version.text), base: None };
            self.store(collection, vec![edit], false).await?;
        }
        self.choose_one(kind, id, Some(version.id)).await
    }

    /// It needs no version, and so works even if none is readable.
    async fn deactivate(&self, collection: Collection, id: &str) -> Result<(), ClusterFailure> {
        if let Err(failure) = self.read_excerpt(collection, id).await
            && failure.code != UNREADABLE
        {
            return Err(failure);
        }
        require_activation(collection.kind)?;
        self.choose_one(collection.kind, id, None).await
    }

    async fn roll_back(&self, collection: Collection, id: &str, prefix: &str) -> Result<(), ClusterFailure> {
        let kind = collection.kind;
        let history = self.read_history(collection, id).await?;
        let content = kind.content(&to_restore(kind, id, &history, Some(prefix))?.text);
        let edit = DocumentEdit { id: id.to_owned(), content, base: None };
        self.store(collection, vec![edit], history.active.is_some()).await.map(drop)
    }

    /// Writes an empty version. It must name the latest versions, but needs none of the older ones.
    async fn delete_in_log(
        &self,
        collection: Collection,
        id: &str,
        base: Option<&[String]>,
    ) -> Result<(), ClusterFailure> {
        let kind = collection.kind;
        let excerpt = match self.read_excerpt(collection, id).await {
            Ok(excerpt) => excerpt,
            // A deletion beside a change that is unknown here would only be a conflict. The document can be stopped.
            Err(failure) if failure.code == UNREADABLE && kind.needs_activation => {
                self.choose_one(kind, id, None).await?;
                let message = format!("`{id}` is deactivated, but not deleted; {}", failure.message);
                return Err(ClusterFailure { message, ..failure });
            }
            Err(failure) => return Err(failure),
        };
        check_base(kind, &excerpt, base)?;
        let revised = excerpt.revise(id, excerpt.document.heads(), "");
        let (_, deletion) = revised.map_err(|error| invalid(kind, &error.to_string()))?;
        self.write(collection, deletion.into_iter().collect()).await?;
        self.choose_one(kind, id, None).await
    }

    /// Removes all versions, so that they are erased. A document that another site has created with the same id, and
    /// that this node has never read, survives like any concurrent edit.
    async fn delete_erasable(
        &self,
        collection: Collection,
        id: String,
        base: Option<Vec<String>>,
    ) -> Result<DocumentDetails, ClusterFailure> {
        let kind = collection.kind;
        let mut status = DocumentStatus {
            id: id.clone(),
            title: String::new(),
            state: DocumentState::Deleted,
            base: Vec::new(),
            active_version: None,
            conflicts: Vec::new(),
            edited: clock::now().to_string(),
            by: self.log.members.name(&self.log.members.me()),
        };
        let find = move |service: &Documents| {
            let topics = service.erasable.to_delete(collection, &id).ok_or_else(|| unknown(kind, &id))?;
            let latest = service.listing(collection).get(&id).cloned();
            check_base(kind, &latest.as_ref().map(|latest| latest.excerpt()).unwrap_or_default(), base.as_deref())?;
            Ok((topics, latest))
        };
        let (topics, latest) = self.read(find).await?;
        self.write_erasable(collection, topics.into_iter().map(|topic| (topic, None)).collect()).await?;
        status.title = latest.map(|latest| latest.title.clone()).unwrap_or_default();
        Ok(DocumentDetails {
            status,
            content: serde_json::Value::Null,
            text: String::new(),
            warnings: Vec::new(),
            alternatives: Vec::new(),
        })
    }

    async fn choose_one(&self, kind: &'static Kind, id: &str, version: Option<Hash>) -> Result<(), ClusterFailure> {
        self.choose(kind, vec![Choice { document: id.to_owned(), version }]).await
    }

    async fn read_history(&self, collection: Collection, id: &str) -> Result<History, ClusterFailure> {
        let id = id.to_owned();
        self.read(move |service| service.load(collection, &id)).await
    }

    /// Returns the latest versions of a document that must exist.
    async fn read_excerpt(&self, collection: Collection, id: &str) -> Result<History, ClusterFailure> {
        let owned_id = id.to_owned();
        let excerpt = self.read(move |service| service.excerpts(collection, &[&owned_id])).await?.pop();
        excerpt.filter(|excerpt| !excerpt.document.heads().is_empty()).ok_or_else(|| unknown(collection.kind, id))
    }
}

/// Returns the version to activate or roll back to: the one with this prefix, or else the latest. It is no deletion.
fn to_restore<'h>(
    kind: &Kind,
    id: &str,
    history: &'h History,
    prefix: Option<&str>,
) -> Result<&'h Version, ClusterFailure> {
    let version = match prefix {
        Some(prefix) => by_prefix(kind, id, history, prefix)?,
        None => history.document.current().ok_or_else(|| {
            let message = format!("several people edited `{id}` at once, and no version is the latest");
            fail(FailureKind::Conflict, "conflict", &message, &history_hint(kind, id))
        })?,
    };
    match prefix {
        _ if !version.text.is_empty() => Ok(version),
        Some(prefix) => Err(unknown_version(kind, id, prefix)),
        None => {
            let hint = format!("name an earlier version, or import the {}", kind.singular);
            Err(fail(FailureKind::Conflict, "deleted", &format!("`{id}` is deleted"), &hint))
        }
    }
}

/// Refuses to activate the `latest` version unnamed if a node wrote it, because then nobody may have seen it.
fn refuse_unseen_merge(kind: &Kind, id: &str, history: &History, latest: &Version) -> Result<(), ClusterFailure> {
    let active = history.active.and_then(|active| history.document.version(&active));
    let is_active = active.is_some_and(|active| active.text == latest.text);
    if is_active || !history.is_automatic_merge(kind, latest) {
        return Ok(());
    }
    let message = format!("several people edited `{id}` at once, and the latest version is an automatic merge");
    let hint = format!("review it, then: vigil documents {} activate {id} {}", kind.name, latest.id.to_hex());
    Err(fail(FailureKind::Conflict, "conflict", &message, &hint))
}
