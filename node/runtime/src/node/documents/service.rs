//! Serves API requests for documents.

use std::collections::{BTreeMap, BTreeSet};

use vigil_backend::{
    Boxed, ClusterFailure, Collection, DocumentBackend, DocumentDetails, DocumentDiff, DocumentEdit, DocumentSaved,
    DocumentState, DocumentSwitch, DocumentValidation, DocumentVersions, FailureKind, RuleFault, fail,
};
use vigil_crdt::control::{Choice, is_document};
use vigil_crdt_automerge::Version;
use vigil_documents::{Kind, Problem, Storage};
use vigil_model::Hash;
use vigil_query::RegexBudget;

use super::{Documents, History, Revision, responses};
use crate::base::task::{flat, spawned};

const REVISION_DOMAIN: &str = "vigil documents revision v1";
/// How much of an invalid id an error repeats.
const ID_CHARS_SHOWN: usize = 64;

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

impl DocumentBackend for Documents {
    fn list(&self, collection: Collection) -> Answer<Vec<DocumentDetails>> {
        self.answer(collection, move |service| {
            let listing = service.listing(collection);
            let details = listing.iter().map(|(id, latest)| service.details(collection, id, latest));
            Ok(details.filter(|details| details.status.state != DocumentState::Deleted).collect())
        })
    }

    fn revision(&self, collection: Collection) -> String {
        let parts = match collection.kind.storage {
            Storage::Erasable | Storage::Personal => self.erasable.topics(collection),
            Storage::ControlLog => {
                let records = self.log.members.snapshot().documents().of_kind(collection.kind.singular);
                records.iter().map(|(id, written)| format!("{id}:{}", written.record_count())).collect()
            }
        };
        Hash::of(REVISION_DOMAIN, parts.join(" ").as_bytes()).to_hex()
    }

    fn get(&self, collection: Collection, id: String) -> Answer<DocumentDetails> {
        self.answer(collection, move |service| service.find(collection, &id))
    }

    fn history(&self, collection: Collection, id: String) -> Answer<DocumentVersions> {
        self.answer(collection, move |service| Ok(service.versions(collection.kind, &service.load(collection, &id)?)))
    }

    fn diff(
        &self,
        collection: Collection,
        id: String,
        from: Option<String>,
        to: Option<String>,
    ) -> Answer<DocumentDiff> {
        self.answer(collection, move |service| {
            let kind = collection.kind;
            let history = service.load(collection, &id)?;
            let to = match to {
                Some(prefix) => by_prefix(kind, &id, &history, &prefix)?,
                None => history.document.versions().last().ok_or_else(|| unknown(kind, &id))?,
            };
            let from = match from {
                Some(prefix) => Some(by_prefix(kind, &id, &history, &prefix)?),
                // Comparing a merge with one of its parents would hide that parent's edit.
                None => history.document.fork_point(&to.parents),
            };
            Ok(responses::diff(kind, from, to))
        })
    }

    fn validate(&self, collection: Collection, id: Option<String>, text: String) -> Answer<DocumentValidation> {
        let kind = collection.kind;
        self.answer(collection, move |service| {
            let stored = || kind.parse(&text).and_then(|content| kind.text_to_store(&content));
            let check = |stored: String| {
                kind.check_usable(&stored).map(|()| service.check(collection, &[(id.as_deref(), &stored)]))
            };
            match RegexBudget::of_request().cover(|| stored().and_then(check)) {
                Ok(validation) => Ok(validation),
                Err(problem) => {
                    let at = problem.place(&text);
                    let message = problem.to_string();
                    let error = RuleFault { line: at.line, column: at.column, message, ..RuleFault::default() };
                    Ok(DocumentValidation { errors: vec![error], warnings: Vec::new() })
                }
            }
        })
    }

    fn save(&self, collection: Collection, edits: Vec<DocumentEdit>, activate: bool) -> Answer<Vec<DocumentSaved>> {
        let service = self.clone();
        complete(async move {
            let _editing = service.lock(collection.kind).await;
            service.store(collection, edits, activate).await
        })
    }

    fn switch(&self, collection: Collection, id: String, switch: DocumentSwitch) -> Answer<DocumentDetails> {
        let service = self.clone();
        complete(async move {
            let _editing = service.lock(collection.kind).await;
            service.change_state(collection, id, switch).await
        })
    }
}

/// Runs a change to its end even if its client disconnects.
fn complete<T: Send + 'static>(change: impl Future<Output = Result<T, ClusterFailure>> + Send + 'static) -> Answer<T> {
    Box::pin(async move { flat(spawned(change).await) })
}

/// What a save is going to write.
#[derive(Default)]
struct Plan {
    revisions: Vec<Revision>,
    choices: Vec<Choice>,
    saved: Vec<DocumentSaved>,
}

impl Documents {
    /// Answers a request that only reads.
    fn answer<T: Send + 'static>(
        &self,
        collection: Collection,
        work: impl FnOnce(&Documents) -> Result<T, ClusterFailure> + Send + 'static,
    ) -> Answer<T> {
        let service = self.clone();
        Box::pin(async move {
            // Personal documents are decrypted only for their owner, so they are merged now. If that cannot be written,
            // the merged content is still shown.
            if collection.owner.is_some()
                && let Err(failure) = service.merge(collection).await
            {
                tracing::debug!(why = failure.message, "cannot merge personal documents");
            }
            service.read(work).await
        })
    }

    pub(super) fn find(&self, collection: Collection, id: &str) -> Result<DocumentDetails, ClusterFailure> {
        let listing = self.listing(collection);
        let latest = listing.get(id).ok_or_else(|| unknown(collection.kind, id))?;
        Ok(self.details(collection, id, latest))
    }

    /// Reads the history of a document that must exist.
    pub(super) fn load(&self, collection: Collection, id: &str) -> Result<History, ClusterFailure> {
        let history = self.whole_history(collection, id)?;
        if history.document.versions().is_empty() { Err(unknown(collection.kind, id)) } else { Ok(history) }
    }

    /// Has stored texts checked by the subsystem that runs them, if there is one, and against the members' releases.
    pub(super) fn check(&self, collection: Collection, texts: &[(Option<&str>, &str)]) -> DocumentValidation {
        let runner = self.runners.get(collection.kind.name);
        let mut validation = runner.map(|runner| runner.check(texts)).unwrap_or_default();
        super::renamed_keys::check(&self.rows, collection.kind, texts, &mut validation);
        validation
    }

    pub(super) async fn store(
        &self,
        collection: Collection,
        edits: Vec<DocumentEdit>,
        activate: bool,
    ) -> Result<Vec<DocumentSaved>, ClusterFailure> {
        if activate {
            require_activation(collection.kind)?;
        }
        let plan = self.read(move |service| service.plan(collection, &edits, activate)).await?;
        self.write(collection, plan.revisions).await?;
        if activate {
            self.choose(collection.kind, plan.choices).await?;
        }
        Ok(plan.saved)
    }

    /// Validates all edits and turns them into versions.
    fn plan(&self, collection: Collection, edits: &[DocumentEdit], activate: bool) -> Result<Plan, ClusterFailure> {
        let kind = collection.kind;
        let ids: Vec<&str> = edits.iter().map(|edit| edit.id.as_str()).collect();
        let texts = Self::texts_to_store(kind, edits)?;
        let named: Vec<_> = edits.iter().zip(&texts).map(|(edit, text)| (Some(&*edit.id), &**text)).collect();
        let validation = self.check(collection, &named);
        if let Some(it) = validation.errors.first() {
            return Err(invalid(kind, &format!("{}:{}:{}: {}", it.name, it.line, it.column, it.message)));
        }
        let mut warnings_by_id: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for warning in validation.warnings {
            warnings_by_id.entry(warning.name).or_default().push(warning.message);
        }

        let listing = self.listing(collection);
        let existing: BTreeSet<&str> = listing.iter().filter(|(_, it)| !it.is_deleted()).map(|(id, _)| &**id).collect();
        let added = ids.iter().filter(|id| !existing.contains(**id)).count();
        if added > 0 && existing.len() + added > kind.documents_max {
            let message = format!("there may be at most {} {}", kind.documents_max, kind.name);
            return Err(fail(FailureKind::Conflict, "too_many", &message, "delete one first"));
        }

        let mut plan = Plan::default();
        for ((edit, text), history) in edits.iter().zip(&texts).zip(self.excerpts(collection, &ids)?) {
            check_base(kind, &history, edit.base.as_deref())?;
            let revised = history.revise(&edit.id, history.document.heads(), text);
            let (version, revision) = revised.map_err(|error| invalid(kind, &error.to_string()))?;
            let changed = revision.is_some();
            let mut warnings = warnings_by_id.remove(&edit.id).unwrap_or_default();
            if kind.needs_activation && !activate && history.active != Some(version) {
                warnings.push("this version has no effect until it is activated".to_owned());
            }
            plan.saved.push(DocumentSaved { id: edit.id.clone(), version: version.to_hex(), changed, warnings });
            plan.choices.push(Choice { document: edit.id.clone(), version: Some(version) });
            plan.revisions.extend(revision);
        }
        Ok(plan)
    }

    /// Returns the texts to store, or the first error in any of them.
    fn texts_to_store(kind: &Kind, edits: &[DocumentEdit]) -> Result<Vec<String>, ClusterFailure> {
        let mut ids = BTreeSet::new();
        let mut texts = Vec::new();
        for DocumentEdit { id, content, .. } in edits {
            if !is_document(id) {
                let shown: String = id.chars().take(ID_CHARS_SHOWN).collect();
                let rule = "1 to 128 ASCII letters, digits, `-`, `_` or `.`";
                return Err(invalid(kind, &format!("the id of a {} has {rule}, unlike `{shown}`", kind.singular)));
            }
            if !ids.insert(id) {
                return Err(invalid(kind, &format!("two documents have the id `{id}`")));
            }
            texts.push(kind.text_to_store(content).map_err(|problem| match problem {
                Problem::TooLarge { .. } => {
                    fail(FailureKind::TooLarge, "too_large", &format!("{id}: {problem}"), "split it into several")
                }
                _ => invalid(kind, &format!("{id}: {problem}")),
            })?);
        }
        Ok(texts)
    }

    /// Activates or deactivates versions, and waits until the subsystem that runs them has applied that.
    pub(crate) async fn choose(&self, kind: &'static Kind, choices: Vec<Choice>) -> Result<(), ClusterFailure> {
        if kind.storage != Storage::ControlLog {
            let entries = self.read(move |service| service.erasable.to_choose(kind, &choices)).await?;
            return self.write_erasable(Collection { kind, owner: None }, entries).await;
        }
        let log = self.log.clone();
        self.put_in_force(kind, Box::pin(async move { log.choose(kind, choices).await })).await
    }
}

/// Refuses an edit whose author has not seen the latest versions. A deleted document may be treated as a new one.
pub(super) fn check_base(kind: &Kind, history: &History, base: Option<&[String]>) -> Result<(), ClusterFailure> {
    let Some(base) = base else { return Ok(()) };
    let heads: BTreeSet<String> = history.document.heads().iter().map(Hash::to_hex).collect();
    let is_deleted = history.document.current().is_some_and(|version| version.text.is_empty());
    if heads == base.iter().cloned().collect() || (is_deleted && base.is_empty()) {
        return Ok(());
    }
    let message = format!("another user has saved or deleted this {} in the meantime", kind.singular);
    Err(fail(FailureKind::Conflict, "edit_conflict", &message, "nothing was changed; load it again"))
}

pub(super) fn require_activation(kind: &Kind) -> Result<(), ClusterFailure> {
    if kind.needs_activation {
        return Ok(());
    }
    let message = format!("{} need no activation", kind.name);
    Err(fail(FailureKind::Invalid, "no_activation", &message, "the latest version always counts"))
}

pub(super) fn by_prefix<'h>(
    kind: &Kind,
    id: &str,
    history: &'h History,
    prefix: &str,
) -> Result<&'h Version, ClusterFailure> {
    let mut found = history.document.versions().iter().filter(|version| version.id.to_hex().starts_with(prefix));
    match (found.next(), found.next()) {
        (Some(version), None) => Ok(version),
        (Some(_), Some(_)) => {
            let message = format!("several versions begin with `{prefix}`");
            Err(fail(FailureKind::Conflict, "ambiguous", &message, &history_hint(kind, id)))
        }
        (None, _) => Err(unknown_version(kind, id, prefix)),
    }
}

pub(super) fn history_hint(kind: &Kind, id: &str) -> String {
    format!("see: vigil documents {} history {id}", kind.name)
}

pub(super) fn unknown_version(kind: &Kind, id: &str, prefix: &str) -> ClusterFailure {
    let message = format!("`{id}` has no version `{prefix}`");
    fail(FailureKind::NotFound, "unknown_version", &message, &history_hint(kind, id))
}

pub(super) fn unknown(kind: &Kind, id: &str) -> ClusterFailure {
    let message = format!("there is no {} `{id}`", kind.singular);
    fail(FailureKind::NotFound, &kind.code("unknown"), &message, &format!("see: vigil documents {} list", kind.name))
}

pub(super) fn invalid(kind: &Kind, message: &str) -> ClusterFailure {
    fail(FailureKind::Invalid, &kind.code("bad"), message, "nothing was saved")
}
