//! The stored form of an asset, which can be merged.
//!
//! The owner, the criticality and each alias and tag have the stamp of their last change, and the later change wins.
//! What was removed leaves only a digest, so that it does not come back with an older copy.

use serde::{Deserialize, Serialize};
use vigil_model::{Hash, Timestamp};

use crate::asset::comparable;
use crate::limits::REMOVALS_MAX;
use crate::{Asset, Criticality, Edit, Kind};

/// Unix milliseconds, or just after the stamp of what the author has changed.
pub(crate) type Stamp = u64;

/// Returns a stamp that wins over `latest`, even if that came from a clock that was ahead.
pub(crate) fn stamp_after(latest: Stamp, now: Timestamp) -> Stamp {
    Stamp::try_from(now.millis()).unwrap_or(0).max(latest.saturating_add(1))
}

/// Stands for a text that must not be kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Digest([u8; 12]);

impl Digest {
    pub(crate) fn of(text: &str) -> Digest {
        let hash = Hash::of("vigil asset v1", text.as_bytes());
        Digest(std::array::from_fn(|at| hash.0[at]))
    }

    /// Returns the id of an asset.
    pub(crate) fn of_asset(kind: Kind, name: &str) -> Digest {
        Digest::of(&format!("{kind} {}", comparable(name)))
    }
}

/// A value with the time of its change. Of two, the greater one counts.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Stamped<T> {
    pub(crate) at: Stamp,
    pub(crate) value: T,
}

impl<T: Clone + Default + Ord> Stamped<T> {
    /// An unchanged value keeps its stamp, so that it does not undo a concurrent change.
    fn set(&mut self, value: Option<&T>, at: Stamp) {
        if let Some(value) = value.filter(|value| **value != self.value) {
            *self = Stamped { at, value: value.clone() };
        }
    }

    fn merged(&self, other: &Stamped<T>, deleted_at: Stamp) -> Stamped<T> {
        let later = self.max(other);
        if later.at > deleted_at { later.clone() } else { Stamped::default() }
    }
}

/// Aliases or tags.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Set {
    /// Sorted by value.
    pub(crate) present: Vec<Stamped<String>>,
    /// Sorted by value.
    removed: Vec<Stamped<Digest>>,
}

impl Set {
    pub(crate) fn values(&self) -> impl Iterator<Item = &str> {
        self.present.iter().map(|item| item.value.as_str())
    }

    /// `wanted` is sorted.
    fn set(&mut self, wanted: Option<&Vec<String>>, at: Stamp) {
        let Some(wanted) = wanted.filter(|wanted| !self.values().eq(wanted.iter().map(String::as_str))) else { return };
        let added = wanted.iter().filter(|value| self.values().all(|known| known != value.as_str()));
        let removed = self.values().filter(|known| wanted.iter().all(|value| value != known));
        let change = Set {
            present: added.map(|value| Stamped { at, value: value.clone() }).collect(),
            removed: removed.map(|value| Stamped { at, value: Digest::of(value) }).collect(),
        };
        *self = self.merged(&change, 0);
    }

    fn merged(&self, other: &Set, deleted_at: Stamp) -> Set {
        let mut present = latest_of_each(&self.present, &other.present, deleted_at);
        let mut removed = latest_of_each(&self.removed, &other.removed, deleted_at);
        if !removed.is_empty() {
            present.retain(|item| {
                let digest = Digest::of(&item.value);
                !removed.iter().any(|removal| removal.value == digest && removal.at > item.at)
            });
        }
        if removed.len() > REMOVALS_MAX {
            removed.sort_unstable();
            removed.drain(..removed.len() - REMOVALS_MAX);
            removed.sort_unstable_by_key(|removal| removal.value);
        }
        Set { present, removed }
    }

    fn latest(&self) -> Stamp {
        let added = self.present.iter().map(|item| item.at);
        added.chain(self.removed.iter().map(|removal| removal.at)).max().unwrap_or(0)
    }
}

/// Returns each value once, with its latest stamp, sorted by value.
fn latest_of_each<T: Clone + Ord>(one: &[Stamped<T>], other: &[Stamped<T>], deleted_at: Stamp) -> Vec<Stamped<T>> {
    let mut all: Vec<_> = one.iter().chain(other).filter(|item| item.at > deleted_at).cloned().collect();
    all.sort_unstable_by(|a, b| a.value.cmp(&b.value).then(b.at.cmp(&a.at)));
    all.dedup_by(|a, b| a.value == b.value);
    all
}

/// An asset, or the fact that it was deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) id: Digest,
    pub(crate) kind: Kind,
    /// When it was last deleted, or 0. No earlier value counts.
    deleted_at: Stamp,
    /// Empty while it is deleted. Only its creation sets this, so a deletion wins over a concurrent edit.
    pub(crate) name: Stamped<String>,
    pub(crate) owner: Stamped<String>,
    pub(crate) criticality: Stamped<Option<Criticality>>,
    pub(crate) aliases: Set,
    pub(crate) tags: Set,
}

impl Entry {
    /// Returns an entry without values.
    pub(crate) fn deleted(id: Digest, kind: Kind, deleted_at: Stamp) -> Entry {
        Entry {
            id,
            kind,
            deleted_at,
            name: Stamped::default(),
            owner: Stamped::default(),
            criticality: Stamped::default(),
            aliases: Set::default(),
            tags: Set::default(),
        }
    }

    pub(crate) fn exists(&self) -> bool {
        !self.name.value.is_empty()
    }

    /// Returns its name and its aliases.
    pub(crate) fn names(&self) -> impl Iterator<Item = &Stamped<String>> {
        std::iter::once(&self.name).chain(&self.aliases.present)
    }

    /// `at` is later than all of its stamps.
    pub(crate) fn apply(&mut self, edit: &Edit, at: Stamp) {
        if !self.exists() {
            self.name.set(Some(&edit.name), at);
        }
        self.owner.set(edit.owner.as_ref(), at);
        self.criticality.set(edit.criticality.as_ref(), at);
        self.aliases.set(edit.aliases.as_ref(), at);
        self.tags.set(edit.tags.as_ref(), at);
    }

    /// Merges two copies of one asset.
    pub(crate) fn merged(&self, other: &Entry) -> Entry {
        let deleted_at = self.deleted_at.max(other.deleted_at);
        let mut merged = Entry::deleted(self.id, self.kind, deleted_at);
        merged.name = self.name.merged(&other.name, deleted_at);
        if merged.exists() {
            merged.owner = self.owner.merged(&other.owner, deleted_at);
            merged.criticality = self.criticality.merged(&other.criticality, deleted_at);
            merged.aliases = self.aliases.merged(&other.aliases, deleted_at);
            merged.tags = self.tags.merged(&other.tags, deleted_at);
        }
        merged
    }

    pub(crate) fn latest(&self) -> Stamp {
        let of_lists = self.aliases.latest().max(self.tags.latest());
        of_lists.max(self.deleted_at).max(self.name.at).max(self.owner.at).max(self.criticality.at)
    }

    pub(crate) fn asset(&self) -> Asset {
        Asset {
            kind: self.kind,
            name: self.name.value.clone(),
            aliases: self.aliases.values().map(str::to_owned).collect(),
            owner: self.owner.value.clone(),
            criticality: self.criticality.value,
            tags: self.tags.values().map(str::to_owned).collect(),
        }
    }
}
