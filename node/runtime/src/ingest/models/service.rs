//! Serves API requests about models.

use std::sync::Arc;

use serde_json::json;
use vigil_backend::{
    Boxed, ClusterFailure, Collection, DocumentBackend, DocumentEdit, DocumentSwitch, FailureKind, ModelChange,
    ModelList, ModelStatus, ModelUpload, ModelVersion, ScoringBackend, fail,
};
use vigil_documents::kinds::models::KIND;
use vigil_model::Hash;
use vigil_models::{Model, ModelError, Recipe, Version};

use super::catalog::{self, Catalog};
use super::files::ModelFile;
use super::survey::Answer;
use super::trial::Verdict;
use super::{Models, Report};
use crate::base::task::{blocking, flat, spawned};
use crate::node::documents::Documents;

static COLLECTION: Collection = Collection { kind: &KIND, owner: None };

type Outcome<T> = Result<T, ClusterFailure>;

/// A clone is cheap.
#[derive(Clone)]
pub(crate) struct ModelService {
    models: Arc<Models>,
    documents: Arc<Documents>,
    /// Held while a file is being added, since there is room for one upload.
    adding: Arc<tokio::sync::Mutex<()>>,
}

impl ScoringBackend for ModelService {
    fn list(&self) -> Boxed<'static, Outcome<ModelList>> {
        let service = self.clone();
        Box::pin(async move {
            let catalog = service.catalog().await?;
            if catalog.names().count() == 0 {
                return Ok(ModelList { models: Vec::new() });
            }
            let reports = service.models.reports(&catalog.revision()).await;
            Ok(ModelList { models: catalog.names().map(|name| describe(&catalog, name, &reports)).collect() })
        })
    }

    fn get(&self, name: String) -> Boxed<'static, Outcome<ModelStatus>> {
        let service = self.clone();
        Box::pin(async move { service.status(&name).await })
    }

    fn versions_to_compare(&self, name: String) -> Boxed<'static, Outcome<(u32, u32)>> {
        let service = self.clone();
        Box::pin(async move {
            let model = existing(&service.catalog().await?, &name)?;
            let active = model.active.ok_or(ModelError::NotActive).map_err(refused)?;
            Ok((active, model.candidate.ok_or(ModelError::NoCandidate).map_err(refused)?))
        })
    }

    fn change(&self, name: String, change: ModelChange) -> Boxed<'static, Outcome<ModelStatus>> {
        let service = self.clone();
        let changing = async move {
            service.apply(&name, change).await?;
            service.status(&name).await
        };
        Box::pin(async move { flat(spawned(changing).await) })
    }
}

impl ModelService {
    pub(crate) fn new(models: Arc<Models>, documents: Arc<Documents>) -> ModelService {
        ModelService { models, documents, adding: Arc::default() }
    }

    /// A deleted model has a status too, which shows the members that may still have its files.
    async fn status(&self, name: &str) -> Outcome<ModelStatus> {
        let catalog = self.catalog().await?;
        if !catalog.listing.contains_key(name) {
            return Err(unknown(name));
        }
        let reports = self.models.reports(&catalog.revision()).await;
        Ok(describe(&catalog, name, &reports))
    }

    async fn apply(&self, name: &str, change: ModelChange) -> Outcome<()> {
        match change {
            ModelChange::Add(upload) => self.add(name, upload).await,
            ModelChange::Activate(request) => self.activate(name, request.version, request.force).await,
            // It has run before, and a member in trouble must not stand in the way.
            ModelChange::RollBack => self.edit(name, Model::roll_back).await,
            ModelChange::DeleteVersion(number) => self.edit(name, move |model| model.remove(number)).await,
            ModelChange::Delete => self
                .documents
                .switch(COLLECTION, name.to_owned(), DocumentSwitch::Delete { base: None })
                .await
                .map(drop),
        }
    }

    async fn add(&self, name: &str, upload: ModelUpload) -> Outcome<()> {
        if self.models.is_disk_full() {
            return Err(fail(FailureKind::NoSpace, "no_space", "the disk is full", "add the file on another member"));
        }
        let ModelUpload { file, features, output, column } = upload;
        let file = self.off_thread(move |_| Ok(ModelFile::new(file))).await?;
        let recipe = Recipe { sha256: file.sha256.clone(), features, output, column };
        let _adding = self.adding.lock().await;
        *self.models.files.upload.lock() = Some(file.clone());
        let outcome = self.add_uploaded(name, recipe, file).await;
        *self.models.files.upload.lock() = None;
        outcome
    }

    async fn add_uploaded(&self, name: &str, recipe: Recipe, file: ModelFile) -> Outcome<()> {
        let catalog = self.catalog().await?;
        let model = catalog.model(name).map_err(refused)?;
        let mut model = model.unwrap_or_else(|| Model { name: name.to_owned(), ..Model::default() });
        // Events may name a deleted version, so its number is not used again.
        let id = name.to_owned();
        let earlier = self.off_thread(move |models| catalog::all_versions(&models.log, &id)).await?;
        let highest = earlier.iter().map(|version| version.number).max().unwrap_or(0);
        model.add(recipe.clone(), highest.saturating_add(1)).map_err(refused)?;

        // If any member loads it, the fault is not the file's.
        let verdicts = self.models.verdicts(&recipe).await;
        if let Some(objection) = verdicts.iter().find_map(objection)
            && !verdicts.iter().any(loads)
        {
            return Err(fail(FailureKind::Invalid, "unusable_model", &objection, "nothing was saved"));
        }
        self.save(&catalog, model).await?;
        self.off_thread(move |models| {
            models.files.write(&file).map_err(|error| {
                let message = format!("the version is recorded, but its file is not stored: {error}");
                fail(FailureKind::Internal, "model_not_stored", &message, "remove the cause, and add the file again")
            })
        })
        .await
    }

    async fn activate(&self, name: &str, number: Option<u32>, force: bool) -> Outcome<()> {
        let catalog = self.catalog().await?;
        let mut model = existing(&catalog, name)?;
        let version = model.activate(number).map_err(refused)?;
        if !force {
            require_loadable(&self.models.verdicts(&version.recipe).await)?;
        }
        self.save(&catalog, model).await
    }

    async fn edit(&self, name: &str, change: impl FnOnce(&mut Model) -> Result<(), ModelError>) -> Outcome<()> {
        let catalog = self.catalog().await?;
        let mut model = existing(&catalog, name)?;
        change(&mut model).map_err(refused)?;
        self.save(&catalog, model).await
    }

    /// Fails if the document has changed since the catalog was read.
    async fn save(&self, catalog: &Catalog, model: Model) -> Outcome<()> {
        let heads = catalog.listing.get(&model.name).map(|latest| latest.base()).unwrap_or_default();
        let base = Some(heads.iter().map(Hash::to_hex).collect());
        let edit = DocumentEdit { content: json!(model), id: model.name, base };
        self.documents.save(COLLECTION, vec![edit], false).await.map(drop)
    }

    async fn catalog(&self) -> Outcome<Catalog> {
        self.off_thread(|models| Ok(Catalog::read(&models.log))).await
    }

    async fn off_thread<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Models) -> Outcome<T> + Send + 'static,
    ) -> Outcome<T> {
        let models = self.models.clone();
        flat(blocking(move || work(&models)).await)
    }
}

/// Some member must have loaded the version, and no full one may have failed. A restricted one has no veto.
fn require_loadable(verdicts: &[Answer<Verdict>]) -> Outcome<()> {
    let is_loaded = verdicts.iter().any(loads);
    let message = match verdicts.iter().filter(|answer| answer.is_full || !is_loaded).find_map(objection) {
        Some(objection) => objection,
        None if is_loaded => return Ok(()),
        None => "no connected member has a plugin named `models` to try the version".to_owned(),
    };
    Err(fail(FailureKind::Conflict, "unusable_model", &message, "nothing was changed; `--force` activates it anyway"))
}

fn loads(answer: &Answer<Verdict>) -> bool {
    matches!(answer.reply, Ok(Verdict::Loads))
}

fn objection(answer: &Answer<Verdict>) -> Option<String> {
    let Ok(Verdict::Fails(reason)) = &answer.reply else { return None };
    Some(format!("{} cannot load the model: {reason}", answer.name))
}

/// A document that cannot be used is shown without versions, and the reports say why.
fn describe(catalog: &Catalog, name: &str, reports: &[Answer<Report>]) -> ModelStatus {
    let Model { active, candidate, previous, versions, .. } = catalog.model(name).ok().flatten().unwrap_or_default();
    let versions = versions.into_iter().map(|Version { number, recipe }| {
        let Recipe { sha256, features, output, column } = recipe;
        ModelVersion { version: number, sha256, features, output, column }
    });
    let revision = catalog.revision();
    let nodes = reports.iter().map(|answer| answer.about(name, &revision)).collect();
    ModelStatus { name: name.to_owned(), active, candidate, previous, versions: versions.collect(), nodes }
}

fn existing(catalog: &Catalog, name: &str) -> Outcome<Model> {
    catalog.model(name).map_err(refused)?.ok_or_else(|| unknown(name))
}

fn unknown(name: &str) -> ClusterFailure {
    fail(FailureKind::NotFound, &KIND.code("unknown"), &format!("there is no model `{name}`"), "see: vigil models")
}

fn refused(error: ModelError) -> ClusterFailure {
    let (kind, code) = match error {
        ModelError::UnknownVersion(_) => (FailureKind::NotFound, "unknown_version"),
        ModelError::TooManyVersions => (FailureKind::Conflict, "too_many"),
        ModelError::Active(_) | ModelError::NoCandidate | ModelError::NotActive | ModelError::NoPrevious => {
            (FailureKind::Conflict, "model_state")
        }
        _ => (FailureKind::Invalid, "bad_model"),
    };
    fail(kind, code, &error.to_string(), "see: vigil models")
}
