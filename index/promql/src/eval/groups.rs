//! Sorts streaming series into the groups of an aggregation.

use std::collections::BTreeMap;

use vigil_query::series::Grouping;

use super::budget::{Budget, Reservation};
use super::row::label_bytes;
use super::{Result, Row};
use crate::labels::{self, DROPS_NAME};
use crate::{LabelSet, METRIC_NAME};

/// Separates names and values in the key of a group. No text contains this byte.
const SEPARATOR: u8 = 0xff;

/// Returns the grouping that an aggregation means: one group by default, and `without` also ignores the name.
pub(super) fn effective(grouping: Option<&Grouping>) -> Grouping {
    let mut grouping = grouping.cloned().unwrap_or(Grouping { without: false, labels: Vec::new() });
    if grouping.without {
        grouping.labels.extend([METRIC_NAME, DROPS_NAME].map(str::to_owned));
    }
    grouping
}

/// The groups seen so far, each with a state `S`. Finding the group of a series allocates only if it is new.
pub(super) struct Groups<'a, S> {
    grouping: Grouping,
    /// The index of each group, by the bytes of its labels.
    indexes: BTreeMap<Vec<u8>, usize>,
    groups: Vec<Group<S>>,
    key: Vec<u8>,
    reservation: Reservation<'a>,
}

pub(super) struct Group<S> {
    pub(super) labels: LabelSet,
    pub(super) state: S,
}

impl<'a, S> Groups<'a, S> {
    pub(super) fn new(grouping: Grouping, budget: &'a Budget<'a>) -> Groups<'a, S> {
        let reservation = budget.empty_reservation();
        Groups { grouping, indexes: BTreeMap::new(), groups: Vec::new(), key: Vec::new(), reservation }
    }

    /// Returns the state of the group of `row`. `create` makes that of a new group.
    pub(super) fn state_of(&mut self, row: &Row<'_>, create: impl FnOnce() -> Result<S>) -> Result<&mut S> {
        let kept = row.labels.iter().filter(|(name, _)| self.grouping.keeps(name));
        self.key.clear();
        for text in kept.clone().flat_map(|(name, value)| [name, value]) {
            self.key.extend_from_slice(text.as_bytes());
            self.key.push(SEPARATOR);
        }
        let index = self.indexes.get(&self.key).copied().unwrap_or(self.groups.len());
        if index == self.groups.len() {
            let labels = labels::to_set(kept);
            self.reservation.grow(self.key.len() + label_bytes(&labels))?;
            self.groups.push(Group { labels, state: create()? });
            self.indexes.insert(self.key.clone(), index);
        }
        let group = &mut self.groups[index];
        if row.drops_name && !labels::is_name_dropped(&group.labels) {
            labels::mark_name_dropped(&mut group.labels);
        }
        Ok(&mut group.state)
    }

    /// Returns the groups, sorted by labels.
    pub(super) fn into_sorted(mut self) -> Vec<Group<S>> {
        self.groups.sort_by(|a, b| a.labels.cmp(&b.labels));
        self.groups
    }
}
