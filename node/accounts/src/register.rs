//! A multi-value register. Each write lists the writes it replaces, so concurrent writes coexist without a clock.

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One write, as a change of a document.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Write {
    id: u64,
    replaces: Vec<u64>,
    value: Value,
}

/// All writes of one fact.
#[derive(Clone, Debug, Default)]
pub(crate) struct Register(Vec<Write>);

impl Register {
    /// Adds a write. An unparsable one counts as a write of `null`, which grants nothing.
    pub(crate) fn add(&mut self, bytes: &[u8]) {
        let unread = Write { id: 0, replaces: Vec::new(), value: Value::Null };
        self.0.push(serde_json::from_slice(bytes).unwrap_or(unread));
    }

    /// Returns the number of writes.
    pub(crate) fn writes(&self) -> u64 {
        self.0.len() as u64
    }

    fn heads(&self) -> impl Iterator<Item = &Write> {
        let replaced: BTreeSet<u64> = self.0.iter().flat_map(|write| &write.replaces).copied().collect();
        self.0.iter().filter(move |write| !replaced.contains(&write.id))
    }

    /// Returns the values that no write has replaced; `None` for `null` or a value that is not a `T`.
    pub(crate) fn values<T: DeserializeOwned>(&self) -> impl Iterator<Item = Option<T>> {
        self.heads().map(|write| T::deserialize(&write.value).ok())
    }

    /// Returns the writes that `left` lacks, rewritten to replace nothing: concurrent with its values, they can only
    /// restrict. With `all`, includes replaced writes.
    pub(crate) fn beside(&self, left: &Register, all: bool) -> Vec<Vec<u8>> {
        let heads: BTreeSet<u64> = self.heads().map(|write| write.id).collect();
        let is_lost = |write: &&Write| !left.0.iter().any(|other| other.id == write.id);
        let lost = self.0.iter().filter(|write| all || heads.contains(&write.id)).filter(is_lost);
        lost.map(|write| Register::default().next(write.id, write.value.clone())).collect()
    }

    /// Returns a write that replaces all known writes.
    pub(crate) fn next(&self, id: u64, value: Value) -> Vec<u8> {
        let write = Write { id, replaces: self.heads().map(|write| write.id).collect(), value };
        serde_json::to_vec(&write).expect("numbers and JSON are JSON")
    }
}
