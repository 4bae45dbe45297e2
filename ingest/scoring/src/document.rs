//! The document of a model, and the changes to it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::Role;
use crate::limits::{FEATURES_MAX, NAME_BYTES_MAX, VERSIONS_MAX};

const SHA256_DIGITS: usize = 64;

/// A model. Members keep the files of exactly the versions that it lists.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Model {
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub active: Option<u32>,
    /// The version that scores events beside the active one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub candidate: Option<u32>,
    /// The version that a rollback activates.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub previous: Option<u32>,
    pub versions: Vec<Version>,
}

/// A numbered version. Events name it by that number, so it never changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Version {
    #[serde(rename = "version")]
    pub number: u32,
    #[serde(flatten)]
    pub recipe: Recipe,
}

/// Everything that determines the score of an event.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Recipe {
    /// The hash of the ONNX file.
    pub sha256: String,
    /// The fields that are the columns of the input, in order.
    pub features: Vec<String>,
    /// The output that has the score, if several have floating-point numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<String>,
    /// The column of that output, from 0. Of one or two columns, the default is the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column: Option<u32>,
}

/// Why a document or a change is refused.
#[derive(Debug, thiserror::Error)]
pub enum ModelError {
    #[error(transparent)]
    Shape(#[from] serde_json::Error),
    #[error("the name of a model has 1 to {NAME_BYTES_MAX} lower-case letters, digits or `_`")]
    Name,
    #[error("`sha256` must have {SHA256_DIGITS} lower-case hexadecimal digits")]
    Hash,
    #[error("a version needs 1 to {FEATURES_MAX} features, each the name of a different field")]
    Features,
    #[error("a model keeps at most {VERSIONS_MAX} versions; delete one first")]
    TooManyVersions,
    #[error("version {0} is listed twice")]
    Duplicate(u32),
    #[error("the model has no version {0}")]
    UnknownVersion(u32),
    #[error("version {0} is active, and cannot also be the candidate or the previous version")]
    TwoRoles(u32),
    #[error("version {0} is active; activate another first, or delete the whole model")]
    Active(u32),
    #[error("the model has no candidate")]
    NoCandidate,
    #[error("the model has no active version")]
    NotActive,
    #[error("the model has no previous version; activate one by its number, or delete the model")]
    NoPrevious,
}

/// Checks that a name can be part of a field's name, in a query without quotes.
pub fn check_name(name: &str) -> Result<(), ModelError> {
    let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
    if is_plain && (1..=NAME_BYTES_MAX).contains(&name.len()) { Ok(()) } else { Err(ModelError::Name) }
}

impl Recipe {
    /// Among other things, this makes the hash safe as the name of a file.
    pub fn check(&self) -> Result<(), ModelError> {
        if self.sha256.len() != SHA256_DIGITS || !self.sha256.bytes().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'))
        {
            return Err(ModelError::Hash);
        }
        let distinct: BTreeSet<&String> = self.features.iter().filter(|name| !name.is_empty()).collect();
        if distinct.len() != self.features.len() || !(1..=FEATURES_MAX).contains(&distinct.len()) {
            return Err(ModelError::Features);
        }
        Ok(())
    }
}

impl Model {
    /// Reads and checks the content of a document.
    pub fn from_json(content: &Value) -> Result<Model, ModelError> {
        let model = Model::deserialize(content)?;
        model.check()?;
        Ok(model)
    }

    fn check(&self) -> Result<(), ModelError> {
        check_name(&self.name)?;
        if self.versions.len() > VERSIONS_MAX {
            return Err(ModelError::TooManyVersions);
        }
        let mut numbers = BTreeSet::new();
        for version in &self.versions {
            version.recipe.check()?;
            if !numbers.insert(version.number) {
                return Err(ModelError::Duplicate(version.number));
            }
        }
        for number in [self.active, self.candidate, self.previous].into_iter().flatten() {
            self.version(number)?;
        }
        match self.active {
            Some(active) if [self.candidate, self.previous].contains(&self.active) => Err(ModelError::TwoRoles(active)),
            _ => Ok(()),
        }
    }

    pub fn version(&self, number: u32) -> Result<&Version, ModelError> {
        self.versions.iter().find(|version| version.number == number).ok_or(ModelError::UnknownVersion(number))
    }

    /// Returns why a version scores events, if it does.
    pub fn role_of(&self, number: u32) -> Option<Role> {
        match Some(number) {
            number if number == self.active => Some(Role::Active),
            number if number == self.candidate => Some(Role::Candidate),
            _ => None,
        }
    }

    /// Makes a recipe the candidate, unless it is active. It gets `unused_number` if it is not listed yet.
    pub fn add(&mut self, recipe: Recipe, unused_number: u32) -> Result<(), ModelError> {
        let listed = self.versions.iter().find(|version| version.recipe == recipe).map(|version| version.number);
        let number = listed.unwrap_or(unused_number);
        if listed.is_none() {
            self.versions.push(Version { number, recipe });
        }
        if self.active != Some(number) {
            self.candidate = Some(number);
        }
        self.check()
    }

    /// Activates a version, or else the candidate, and returns it.
    pub fn activate(&mut self, number: Option<u32>) -> Result<Version, ModelError> {
        let number = number.or(self.candidate).ok_or(ModelError::NoCandidate)?;
        let version = self.version(number)?.clone();
        if self.active != Some(number) {
            self.previous = self.active.replace(number);
        }
        self.candidate.take_if(|candidate| *candidate == number);
        Ok(version)
    }

    /// Activates the previous version. None is left, so that a repeated rollback cannot bring the bad one back.
    pub fn roll_back(&mut self) -> Result<(), ModelError> {
        let previous = self.previous.ok_or(ModelError::NoPrevious)?;
        self.activate(Some(previous))?;
        self.previous = None;
        Ok(())
    }

    /// Removes a version that is not active.
    pub fn remove(&mut self, number: u32) -> Result<(), ModelError> {
        self.version(number)?;
        if self.active == Some(number) {
            return Err(ModelError::Active(number));
        }
        self.versions.retain(|version| version.number != number);
        self.candidate.take_if(|candidate| *candidate == number);
        self.previous.take_if(|previous| *previous == number);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn recipe(digit: u32) -> Recipe {
        Recipe { sha256: digit.to_string().repeat(64), features: vec!["a".into()], output: None, column: None }
    }

    fn with_first_version() -> Model {
        let mut model = Model { name: "m".into(), ..Model::default() };
        model.add(recipe(1), 1).unwrap();
        model.activate(None).unwrap();
        model
    }

    #[test]
    fn repeated_commands_do_not_undo_each_other() {
        let mut model = with_first_version();
        model.add(recipe(2), 2).unwrap();
        model.add(recipe(2), 3).unwrap();
        assert_eq!(model.candidate, Some(2));
        model.activate(Some(2)).unwrap();
        model.activate(Some(2)).unwrap();
        model.roll_back().unwrap();
        assert!(matches!(model.roll_back(), Err(ModelError::NoPrevious)));
        assert_eq!((model.active, model.candidate), (Some(1), None));
    }

    #[test]
    fn every_sequence_of_changes_leaves_a_valid_document() {
        for sequence in 0..10_000_u32 {
            let mut model = with_first_version();
            for step in 0..4 {
                let before = model.clone();
                let outcome = match sequence / 10_u32.pow(step) % 10 {
                    0 => model.roll_back(),
                    digit @ 1..=3 => model.add(recipe(digit), step + 2),
                    digit @ 4..=6 => model.activate(Some(digit - 3)).map(drop),
                    digit => model.remove(digit - 6),
                };
                assert!(outcome.is_ok() || model == before, "{sequence}");
                assert_eq!(Model::from_json(&json!(model)).unwrap(), model, "{sequence}");
            }
        }
    }

    #[test]
    fn invalid_versions_are_refused() {
        for (key, value, message) in [
            ("sha256", json!(format!("../{}", "a".repeat(61))), "hexadecimal"),
            ("features", json!(["a", "a"]), "different field"),
            ("features", json!([]), "different field"),
            ("version", json!(2), "no version 1"),
            ("colum", json!(2), "unknown field `colum`"),
        ] {
            let mut content = json!(with_first_version());
            content["versions"][0][key] = value;
            let error = Model::from_json(&content).unwrap_err().to_string();
            assert!(error.contains(message), "{error}");
        }
    }
}
