//! Finds values that are within their bounds, but that a node could not use as given.

use std::path::Component;

use vigil_crdt_object_store::BUCKET_SCHEMES;
use vigil_model::units::size_text;

use super::check::Values;
use super::kind::Value;
use super::problem::{Origin, Problem};
use crate::typed::Index;

/// Returns the problems of such values.
pub(super) fn check(values: &Values) -> Vec<Problem> {
    [index_memory(values), backup_directory(values), idle_backup(values)].into_iter().flatten().collect()
}

/// Only a warning, because earlier releases accepted such a value.
fn index_memory(values: &Values) -> Option<Problem> {
    let found = values.get("index.memory")?;
    let is_too_large = matches!(found.value, Value::Size(bytes) if bytes > Index::MEMORY_MAX);
    let message = format!("`index.memory`: the index uses at most {}", size_text(Index::MEMORY_MAX));
    is_too_large.then(|| Problem::warning(found.origin.clone(), message))
}

fn backup_directory(values: &Values) -> Option<Problem> {
    let found = values.get("backup.to")?;
    let (Value::Path(to), Value::Path(data_dir)) = (&found.value, &values.get("data_dir")?.value) else { return None };
    let scheme = to.to_str().and_then(|text| text.split_once("://"));
    if scheme.is_some_and(|(scheme, bucket)| BUCKET_SCHEMES.contains(&scheme) && !bucket.is_empty()) {
        return None;
    }
    if !to.is_absolute() || to.components().any(|part| part == Component::ParentDir) {
        let message = "`backup.to` must be an absolute path without `..`, such as /mnt/backup, or a bucket, such as s3://backups/vigil";
        return Some(Problem::error(found.origin.clone(), message));
    }
    if to.starts_with(std::path::absolute(data_dir).ok()?) {
        return Some(Problem::error(found.origin.clone(), "`backup.to` lies inside the data directory"));
    }
    None
}

/// An error, because whoever sets these expects backups.
fn idle_backup(values: &Values) -> Option<Problem> {
    let to = values.get("backup.to")?;
    if to.origin != Origin::Default {
        return None;
    }
    let is_set = |path: &&str| values.get(path).is_some_and(|found| found.origin != Origin::Default);
    let path = ["backup.every", "backup.keep"].into_iter().find(is_set)?;
    Some(Problem::error(values.get(path)?.origin.clone(), format!("`{path}` also needs `backup.to`")))
}
