//! Finds the cases that share a name, directly or through other cases.
//!
//! A long episode has a thousand aliases, so a search must not visit them. Instead, the cases that have a name are
//! linked in a chain, in the order of their ids. Cases that share many names mostly have the same links for each.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use vigil_model::IncidentId;

/// An index of the names of all cases: their ids and aliases.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct NameIndex {
    /// Pairs of a name and a case that has it.
    cases: BTreeSet<Pair>,
    /// For two cases, in both directions, the number of names in whose chains they are adjacent.
    links: BTreeMap<Pair, usize>,
}

type Pair = (IncidentId, IncidentId);

impl NameIndex {
    /// Replaces the names of a case. Both lists are in ascending order.
    pub(super) fn replace(&mut self, case: IncidentId, old: &[IncidentId], new: &[IncidentId]) {
        old.iter().filter(|name| new.binary_search(name).is_err()).for_each(|name| self.remove(case, *name));
        new.iter().filter(|name| old.binary_search(name).is_err()).for_each(|name| self.add(case, *name));
    }

    /// Returns the cases of the incident that has this name.
    pub(super) fn cases_of(&self, name: IncidentId) -> BTreeSet<IncidentId> {
        let mut to_visit = Vec::from_iter(self.cases.range(starting_with(name)).next().map(|(_, case)| *case));
        let mut cases = BTreeSet::new();
        while let Some(case) = to_visit.pop() {
            if cases.insert(case) {
                to_visit.extend(self.links.range(starting_with(case)).map(|((_, other), _)| *other));
            }
        }
        cases
    }

    fn add(&mut self, case: IncidentId, name: IncidentId) {
        let (before, after) = self.neighbours(case, name);
        before.zip(after).into_iter().for_each(|(before, after)| self.unlink(before, after));
        before.into_iter().chain(after).for_each(|other| self.link(case, other));
        self.cases.insert((name, case));
    }

    fn remove(&mut self, case: IncidentId, name: IncidentId) {
        self.cases.remove(&(name, case));
        let (before, after) = self.neighbours(case, name);
        before.into_iter().chain(after).for_each(|other| self.unlink(case, other));
        before.zip(after).into_iter().for_each(|(before, after)| self.link(before, after));
    }

    /// Returns the cases before and after the place of `case` in the chain of `name`, which must not contain it.
    fn neighbours(&self, case: IncidentId, name: IncidentId) -> (Option<IncidentId>, Option<IncidentId>) {
        let in_chain = |pair: Option<&Pair>| pair.filter(|(of, _)| *of == name).map(|(_, other)| *other);
        (in_chain(self.cases.range(..(name, case)).next_back()), in_chain(self.cases.range((name, case)..).next()))
    }

    fn link(&mut self, a: IncidentId, b: IncidentId) {
        for pair in [(a, b), (b, a)] {
            *self.links.entry(pair).or_default() += 1;
        }
    }

    fn unlink(&mut self, a: IncidentId, b: IncidentId) {
        for pair in [(a, b), (b, a)] {
            let Entry::Occupied(mut names) = self.links.entry(pair) else { unreachable!("adjacent cases are linked") };
            *names.get_mut() -= 1;
            if *names.get() == 0 {
                names.remove();
            }
        }
    }
}

fn starting_with(id: IncidentId) -> RangeInclusive<Pair> {
    (id, IncidentId([0; 16]))..=(id, IncidentId([0xff; 16]))
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;

    use super::*;

    fn id() -> impl Strategy<Value = IncidentId> {
        (0..12_u8).prop_map(|number| IncidentId([number * 23; 16]))
    }

    /// Adds cases that share a name with those found so far, until there are no more.
    fn by_search(model: &BTreeMap<IncidentId, Vec<IncidentId>>, name: IncidentId) -> BTreeSet<IncidentId> {
        let mut cases = BTreeSet::new();
        let mut names = BTreeSet::from([name]);
        while let Some((case, own)) =
            model.iter().find(|(case, own)| !cases.contains(*case) && own.iter().any(|name| names.contains(name)))
        {
            cases.insert(*case);
            names.extend(own);
        }
        cases
    }

    proptest! {
        #[test]
        fn the_index_depends_only_on_the_current_names(changes in vec((id(), btree_set(id(), 0..4)), 0..24), name in id()) {
            let (mut index, mut model) = (NameIndex::default(), BTreeMap::new());
            for (case, names) in changes {
                let names = Vec::from_iter(names);
                index.replace(case, &model.insert(case, names.clone()).unwrap_or_default(), &names);
                prop_assert_eq!(index.cases_of(name), by_search(&model, name));
            }
            let mut fresh = NameIndex::default();
            model.iter().for_each(|(case, names)| fresh.replace(*case, &[], names));
            prop_assert_eq!(index, fresh);
        }
    }
}
