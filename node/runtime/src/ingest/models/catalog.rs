//! Reads the documents of models. Everything here may block.

use std::cmp::Reverse;

use vigil_backend::ClusterFailure;
use vigil_documents::kinds::models::KIND;
use vigil_model::Hash;
use vigil_models::{Model, ModelError, Version};

use crate::node::documents::control_log::ControlLog;
use crate::node::documents::{Latest, Listing};

const REVISION_DOMAIN: &str = "vigil models revision v1";

/// The documents at one moment.
pub(super) struct Catalog {
    pub(super) listing: Listing,
}

impl Catalog {
    pub(super) fn read(log: &ControlLog) -> Catalog {
        Catalog { listing: log.listing(&KIND) }
    }

    /// Returns a hash that is the same on the members that have the same versions of the documents.
    pub(super) fn revision(&self) -> String {
        let heads: Vec<u8> = self.listing.values().flat_map(|latest| latest.base()).flat_map(|head| head.0).collect();
        Hash::of(REVISION_DOMAIN, &heads).to_hex()
    }

    /// Returns the names of the models that are not deleted.
    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.listing.iter().filter(|(_, latest)| !latest.is_deleted()).map(|(name, _)| name)
    }

    /// Returns `None` for an unknown or deleted model.
    pub(super) fn model(&self, name: &str) -> Result<Option<Model>, ModelError> {
        vigil_models::check_name(name)?;
        self.listing.get(name).filter(|latest| !latest.is_deleted()).map(|latest| in_force(latest)).transpose()
    }

    /// Whether any side of any document names a file. It searches the text, which may be that of a newer release.
    pub(super) fn names_file(&self, sha256: &str) -> bool {
        self.listing.values().flat_map(|latest| &latest.heads).any(|head| head.text.contains(sha256))
    }
}

/// Returns every version that a model has ever listed.
pub(super) fn all_versions(log: &ControlLog, name: &str) -> Result<Vec<Version>, ClusterFailure> {
    let history = log.history(&KIND, name)?;
    let models = history.document.versions().iter().filter_map(|edit| parse(&edit.text).ok());
    Ok(models.flat_map(|model| model.versions).collect())
}

pub(super) fn parse(text: &str) -> Result<Model, ModelError> {
    Model::from_json(&KIND.content(text))
}

/// In a conflict the newest edit counts as a whole, since a mixture could pair one file with the features of another.
fn in_force(latest: &Latest) -> Result<Model, ModelError> {
    let newest = latest.heads.iter().min_by_key(|head| (head.text.is_empty(), Reverse(head.authorship)));
    match newest {
        Some(newest) if !latest.conflicts.is_empty() => parse(&newest.text),
        _ => parse(&latest.shown().text),
    }
}
