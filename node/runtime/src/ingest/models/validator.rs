//! Checks a model's document before it is saved, also when it comes from `vigil apply` or an editor.

use std::sync::Arc;

use vigil_backend::{Boxed, ClusterFailure, DocumentValidation, RuleFault};
use vigil_models::{Model, ModelError, Version};

use super::trial::Verdict;
use super::{Models, catalog};
use crate::node::documents::Runner;

#[derive(Debug, thiserror::Error)]
enum Refusal {
    #[error(transparent)]
    Invalid(#[from] ModelError),
    #[error(transparent)]
    Unreadable(#[from] ClusterFailure),
    #[error("`name` must be the id of the document")]
    OtherName,
    #[error("events name version {0}, so it cannot change; give the new one another number")]
    Changed(u32),
    #[error("version {0} cannot be loaded: {1}")]
    Unloadable(u32, String),
}

impl Runner for Models {
    fn check(&self, texts: &[(Option<&str>, &str)]) -> DocumentValidation {
        let mut validation = DocumentValidation::default();
        for (id, text) in texts {
            let name = id.unwrap_or_default();
            let fault =
                |message| RuleFault { name: name.to_owned(), line: 1, column: 1, message, field: String::new() };
            match self.check_document(*id, text) {
                Ok(warnings) => validation.warnings.extend(warnings.into_iter().map(fault)),
                Err(refusal) => validation.errors.push(fault(refusal.to_string())),
            }
        }
        validation
    }

    /// These documents have no activations.
    fn apply(
        self: Arc<Self>,
        activation: Boxed<'static, Result<(), ClusterFailure>>,
    ) -> Boxed<'static, Result<(), ClusterFailure>> {
        activation
    }
}

impl Models {
    /// Returns the warnings.
    fn check_document(&self, id: Option<&str>, text: &str) -> Result<Vec<String>, Refusal> {
        let Model { name, versions, .. } = catalog::parse(text)?;
        if id.is_some_and(|id| id != name) {
            return Err(Refusal::OtherName);
        }
        let earlier = catalog::all_versions(&self.log, &name)?;
        let mut warnings = Vec::new();
        for version in &versions {
            let Version { number, recipe } = version;
            let is_new = !earlier.contains(version);
            if is_new && earlier.iter().any(|other| other.number == *number) {
                return Err(Refusal::Changed(*number));
            }
            if !self.files.has(&recipe.sha256) {
                warnings.push(format!("this node lacks the file of version {number}; `vigil models add` supplies it"));
            }
            // All members have just tried an upload.
            if !is_new || self.files.uploaded(&recipe.sha256).is_some() {
                continue;
            }
            match self.files.read(&recipe.sha256).map(|file| self.try_file(recipe, &file)) {
                Some(Verdict::Fails(reason)) => return Err(Refusal::Unloadable(*number, reason)),
                Some(Verdict::NoRunner) => warnings.push(format!("this node has no runner to try version {number}")),
                Some(Verdict::Loads) | None => {}
            }
        }
        Ok(warnings)
    }
}
