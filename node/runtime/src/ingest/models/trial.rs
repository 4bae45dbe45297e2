//! Tries a version in a process of its own, so that a file which crashes or stalls the runner never holds up events.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::json;
use vigil_models::{Assignment, PLUGIN, Recipe};
use vigil_plugins::PluginError;

use super::files::ModelFile;
use super::{Models, transfer};
use crate::base::task::blocking;

/// The outcome of a trial on one member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Verdict {
    Loads,
    NoRunner,
    Fails(String),
}

impl Models {
    /// Blocks until the runner has answered.
    pub(super) fn try_file(&self, recipe: &Recipe, file: &ModelFile) -> Verdict {
        if !self.has_runner() {
            return Verdict::NoRunner;
        }
        let assignment = Assignment::Try { recipe: recipe.clone(), onnx: file.base64() };
        match self.plugins.try_provided(PLUGIN, &json!(assignment)) {
            Ok(()) => Verdict::Loads,
            Err(PluginError::Reported(reason)) => Verdict::Fails(reason),
            Err(error) => Verdict::Fails(error.to_string()),
        }
    }

    /// Like [`Models::try_file`], for a file that may have to be fetched first.
    pub(super) async fn try_recipe(self: Arc<Self>, recipe: Recipe) -> Verdict {
        if !self.has_runner() {
            return Verdict::NoRunner;
        }
        match transfer::obtain(&self, &recipe.sha256).await {
            Ok(file) => {
                let verdict = blocking(move || self.try_file(&recipe, &file)).await;
                verdict.unwrap_or_else(|error| Verdict::Fails(error.to_string()))
            }
            Err(error) => Verdict::Fails(format!("the file is missing: {error}")),
        }
    }
}
