//! Converts documents to their API form.

use std::time::Duration;

use serde_json::Value;
use similar::TextDiff;
use vigil_backend::{
    Collection, DocumentDetails, DocumentDiff, DocumentState, DocumentStatus, DocumentVersion, DocumentVersions,
    RuleActivation,
};
use vigil_crdt::control::Authorship;
use vigil_crdt_automerge::Version;
use vigil_documents::Kind;
use vigil_model::Hash;

use super::{Documents, History, Latest};

/// After this time, a comparison settles for a longer difference than necessary.
const DIFF_TIME_LIMIT: Duration = Duration::from_secs(1);

impl Documents {
    pub(super) fn details(&self, collection: Collection, id: &str, latest: &Latest) -> DocumentDetails {
        let kind = collection.kind;
        let mut conflicts = latest.conflicts.clone();
        let mut candidates = latest.candidates.clone();
        if self.can_merge(collection, id, latest) {
            candidates.truncate(1);
        } else if latest.is_mergeable() {
            // The merged text is invalid, so the choice is between the texts as they were written.
            conflicts.push("the whole document".to_owned());
            let written = |candidate: &Version| latest.heads.iter().find(|head| head.id == candidate.id).cloned();
            candidates = candidates.iter().filter_map(written).collect();
        }
        let shown = candidates.remove(0);
        let status = DocumentStatus {
            id: id.to_owned(),
            title: latest.title.clone(),
            state: state(kind, latest),
            base: latest.base().iter().map(Hash::to_hex).collect(),
            active_version: latest.active.as_ref().map(|version| version.id.to_hex()),
            conflicts,
            edited: shown.authorship.at.to_string(),
            by: self.log.members.name(&shown.authorship.by),
        };
        DocumentDetails {
            status,
            content: kind.content(&shown.text),
            text: kind.yaml(&shown.text),
            alternatives: candidates.iter().map(|version| self.version(kind, version, true)).collect(),
            warnings: Vec::new(),
        }
    }

    pub(super) fn versions(&self, kind: &Kind, history: &History) -> DocumentVersions {
        let document = &history.document;
        let version = |version: &Version| self.version(kind, version, document.heads().contains(&version.id));
        let activation = |(authorship, version): &(Authorship, Option<Hash>)| RuleActivation {
            version: version.map(|id| id.to_hex()),
            at: authorship.at.to_string(),
            by: self.log.members.name(&authorship.by),
        };
        DocumentVersions {
            versions: document.versions().iter().map(version).collect(),
            activations: history.activations.iter().map(activation).collect(),
        }
    }

    fn version(&self, kind: &Kind, version: &Version, latest: bool) -> DocumentVersion {
        DocumentVersion {
            version: version.id.to_hex(),
            base: version.parents.iter().map(Hash::to_hex).collect(),
            latest,
            at: version.authorship.at.to_string(),
            by: self.log.members.name(&version.authorship.by),
            text: kind.yaml(&version.text),
            content: Some(kind.content(&version.text)).filter(Value::is_object).unwrap_or_default(),
        }
    }
}

fn state(kind: &Kind, latest: &Latest) -> DocumentState {
    match &latest.active {
        Some(active) if latest.current().is_some_and(|current| current.text == active.text) => DocumentState::Active,
        Some(_) => DocumentState::Pending,
        None if latest.is_deleted() => DocumentState::Deleted,
        None if kind.needs_activation => DocumentState::Off,
        None => DocumentState::Saved,
    }
}

pub(super) fn diff(kind: &Kind, from: Option<&Version>, to: &Version) -> DocumentDiff {
    let before = from.map(|version| kind.yaml(&version.text)).unwrap_or_default();
    let after = kind.yaml(&to.text);
    let lines = TextDiff::configure().timeout(DIFF_TIME_LIMIT).diff_lines(&before, &after);
    DocumentDiff {
        from: from.map(|version| version.id.to_hex()),
        to: to.id.to_hex(),
        diff: lines.unified_diff().to_string(),
    }
}
