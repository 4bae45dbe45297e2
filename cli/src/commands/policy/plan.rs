//! Compares the files of one kind with the cluster's documents. It does no IO.

use serde_json::Value;
use vigil_documents::Kind;
use vigil_documents::kinds::schedules;

use super::document::{ById, Stored, Wanted, comparable};

/// What happens to a document. An update may also enable or disable it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    Create,
    Update,
    Enable,
    Disable,
    Delete,
}

impl Action {
    pub(super) fn verb(self) -> &'static str {
        match self {
            Action::Enable => "activate",
            Action::Disable => "deactivate",
            Action::Create | Action::Update | Action::Delete => self.json_name(),
        }
    }

    /// Returns its released name, which scripts read.
    pub(super) fn json_name(self) -> &'static str {
        match self {
            Action::Create => "create",
            Action::Update => "update",
            Action::Enable => "enable",
            Action::Disable => "disable",
            Action::Delete => "delete",
        }
    }
}

/// What becomes of the documents that have no file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extras {
    Keep,
    Delete,
}

/// A document that differs.
pub(super) struct Change {
    pub(super) id: String,
    pub(super) action: Action,
    pub(super) stored: Option<Stored>,
    pub(super) wanted: Option<Wanted>,
}

impl Change {
    /// Returns the file to save. Disabling needs none, and so works for a document that is no longer valid, unless a
    /// draft would then take the place of the file's content.
    pub(super) fn file_to_save(&self) -> Option<&Wanted> {
        let has_hidden_edits = self.stored.as_ref().is_some_and(|stored| stored.hidden_edits().is_some());
        self.wanted.as_ref().filter(|_| self.action != Action::Disable || has_hidden_edits)
    }

    /// Returns whether a document that is in force stays, but is no longer in force.
    pub(super) fn disables(&self) -> bool {
        matches!((&self.stored, &self.wanted), (Some(stored), Some(wanted)) if !stored.is_disabled() && wanted.is_disabled)
    }

    /// Returns whether the document is deleted or disabled.
    pub(super) fn withdraws(&self) -> bool {
        self.action == Action::Delete || self.disables()
    }

    /// Returns the versions that the diff was made from.
    pub(super) fn base(&self) -> Vec<String> {
        self.stored.as_ref().map(|stored| stored.status.base.clone()).unwrap_or_default()
    }
}

/// The differences in one kind.
pub(super) struct Plan {
    pub(super) kind: &'static Kind,
    pub(super) changes: Vec<Change>,
    /// All files, including those that change nothing.
    pub(super) files: ById<Wanted>,
    /// How many documents the cluster has now.
    pub(super) stored_count: usize,
    /// What the diff does not show.
    pub(super) warnings: Vec<String>,
}

impl Plan {
    pub(super) fn new(kind: &'static Kind, files: ById<Wanted>, mut stored: ById<Stored>, extras: Extras) -> Plan {
        let mut plan =
            Plan { kind, changes: Vec::new(), files: files.clone(), stored_count: stored.len(), warnings: Vec::new() };
        for (id, wanted) in files {
            match stored.remove(&id) {
                Some(stored) => plan.compare(id, stored, wanted),
                None => plan.changes.push(Change { id, action: Action::Create, stored: None, wanted: Some(wanted) }),
            }
        }
        if extras == Extras::Delete {
            let deletion = |(id, stored)| Change { id, action: Action::Delete, stored: Some(stored), wanted: None };
            plan.changes.extend(stored.into_iter().map(deletion));
        } else if !stored.is_empty() {
            let count = stored.len();
            plan.warnings.push(format!("{}: keeping {count} without a file; --check shows them", kind.name));
        }
        plan
    }

    fn compare(&mut self, id: String, stored: Stored, mut wanted: Wanted) {
        if self.kind.name == schedules::KIND.name {
            self.keep_overrides(&id, &stored, &mut wanted);
        }
        let action = match (stored.is_disabled(), wanted.is_disabled) {
            _ if comparable(&stored.content) != comparable(&wanted.content) => Some(Action::Update),
            (true, false) => Some(Action::Enable),
            (false, true) => Some(Action::Disable),
            _ => None,
        };
        if let Some(edits) = stored.hidden_edits() {
            let fate = if action.is_some() { "the file supersedes" } else { "this leaves alone" };
            self.warnings.push(format!("{} has {edits}, which {fate}", self.name_of(&id)));
        }
        if let Some(action) = action {
            self.changes.push(Change { id, action, stored: Some(stored), wanted: Some(wanted) });
        }
    }

    /// People swap shifts and cancel swaps without a commit, and undoing that would page somebody who is away. Once a
    /// schedule exists, the overrides that have an id therefore belong to the cluster, and only the others to the file.
    fn keep_overrides(&mut self, id: &str, stored: &Stored, wanted: &mut Wanted) {
        let split = |content: &Value| -> (Vec<Value>, Vec<Value>) {
            content["overrides"].as_array().into_iter().flatten().cloned().partition(|item| item["id"].is_string())
        };
        let (added, _) = split(&stored.content);
        let (exported, own) = split(&wanted.content);
        let Some(fields) = wanted.content.as_object_mut() else { return };
        if added != exported {
            fields.insert("overrides".to_owned(), [own, added].concat().into());
            let name = self.name_of(id);
            self.warnings.push(format!("{name} keeps the cluster's overrides that have an id, not those of its file"));
        }
        // Cancelling the last override leaves an empty list, which means the same as none.
        let empty = Value::Array(Vec::new());
        if stored.content["overrides"] == empty {
            fields.entry("overrides").or_insert(empty);
        } else if fields.get("overrides") == Some(&empty) {
            fields.remove("overrides");
        }
    }

    /// Returns how a document is named in the output: `rules/tries`.
    pub(super) fn name_of(&self, id: &str) -> String {
        format!("{}/{id}", self.kind.name)
    }

    pub(super) fn with_action(&self, action: Action) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(move |change| change.action == action)
    }

    /// Returns the files to save, with their ids.
    pub(super) fn saves(&self) -> impl Iterator<Item = (&str, &Wanted)> {
        self.changes.iter().filter_map(|change| Some((change.id.as_str(), change.file_to_save()?)))
    }
}
