//! A persistent ordered map with cheap clones: clones share their nodes, and a change copies only the nodes on its
//! path.
//!
//! It is a B+ tree. A clone does not see later changes, and a change does not copy the whole map. The existing
//! libraries (`im`, `imbl`, `rpds`) have a licence that `deny.toml` does not allow.

use std::fmt;
use std::ops::{Bound, RangeBounds};
use std::slice;
use std::sync::Arc;

/// Maximum number of entries in a leaf, and of children of an inner node.
const WIDTH: usize = 32;

/// A copy-on-write B+ tree.
pub(crate) struct SharedMap<K, V> {
    root: Arc<Node<K, V>>,
    len: usize,
}

#[derive(Clone)]
enum Node<K, V> {
    Leaf(Vec<(K, V)>),
    /// Children with their lowest keys, except that the first child holds everything below the second.
    Inner(Vec<(K, Arc<Node<K, V>>)>),
}

impl<K: Ord + Clone, V: Clone> SharedMap<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        let mut node = &*self.root;
        loop {
            match node {
                Node::Leaf(entries) => {
                    let at = entries.binary_search_by(|(known, _)| known.cmp(key)).ok()?;
                    return Some(&entries[at].1);
                }
                Node::Inner(children) => node = &children[child(children, key)].1,
            }
        }
    }

    pub(crate) fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// Inserts a value, replacing any existing one.
    pub(crate) fn insert(&mut self, key: K, value: V) {
        let mut value = Some(value);
        let place = self.get_or_insert_with(key, || value.take().expect("a value is made once"));
        if let Some(value) = value {
            *place = value;
        }
    }

    /// Whether both are clones of one map, and neither was changed since.
    pub(crate) fn is_same(&self, other: &SharedMap<K, V>) -> bool {
        Arc::ptr_eq(&self.root, &other.root)
    }

    /// Returns the entries that `other` lacks or has another value for, in ascending order. It skips the nodes that both
    /// share, so comparing a map with a recent clone of it takes little time.
    pub(crate) fn difference(&self, other: &SharedMap<K, V>) -> Vec<(&K, &V)>
    where
        V: PartialEq,
    {
        let mut found = Vec::new();
        let mut waiting = vec![&self.root];
        while let Some(node) = waiting.pop() {
            if other.has_node(node) {
                continue;
            }
            match &**node {
                Node::Leaf(entries) => {
                    let differing = entries.iter().filter(|(key, value)| other.get(key) != Some(value));
                    found.extend(differing.map(|(key, value)| (key, value)));
                }
                Node::Inner(children) => waiting.extend(children.iter().rev().map(|(_, child)| child)),
            }
        }
        found
    }

    /// Whether this very node is part of the map. If so, it lies on the path to each of its keys.
    fn has_node(&self, wanted: &Arc<Node<K, V>>) -> bool {
        // The last key, because that of a first child is no lower bound.
        let key = match &**wanted {
            Node::Leaf(entries) => entries.last().map(|(key, _)| key),
            Node::Inner(children) => children.last().map(|(key, _)| key),
        };
        let mut node = &self.root;
        while !Arc::ptr_eq(node, wanted) {
            let (Node::Inner(children), Some(key)) = (&**node, key) else { return false };
            node = &children[child(children, key)].1;
        }
        true
    }

    /// Returns the value for the key, inserting one if there is none.
    pub(crate) fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        if !self.contains_key(&key) {
            self.len += 1;
            if let Some(right) = add(Arc::make_mut(&mut self.root), key.clone(), make()) {
                let left = std::mem::take(&mut self.root);
                self.root = Arc::new(Node::Inner(vec![(first(&left).clone(), left), right]));
            }
        }
        let mut node = Arc::make_mut(&mut self.root);
        loop {
            match node {
                Node::Leaf(entries) => {
                    let at = entries.binary_search_by(|(known, _)| known.cmp(&key)).expect("it is there by now");
                    return &mut entries[at].1;
                }
                Node::Inner(children) => {
                    let at = child(children, &key);
                    node = Arc::make_mut(&mut children[at].1);
                }
            }
        }
    }

    /// Iterates over all entries in ascending order.
    pub(crate) fn iter(&self) -> Iter<'_, K, V> {
        self.starting_at(Bound::Unbounded)
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// Iterates over a range in ascending order.
    pub(crate) fn range<'m, R: RangeBounds<K> + 'm>(&'m self, range: R) -> impl Iterator<Item = (&'m K, &'m V)> {
        let entries = self.starting_at(range.start_bound());
        entries.take_while(move |(key, _)| match range.end_bound() {
            Bound::Unbounded => true,
            Bound::Included(end) => *key <= end,
            Bound::Excluded(end) => *key < end,
        })
    }

    /// The last entry below a key.
    pub(crate) fn last_below(&self, key: &K) -> Option<(&K, &V)> {
        let mut node = &*self.root;
        loop {
            match node {
                Node::Leaf(entries) => {
                    let at = entries.partition_point(|(known, _)| known < key).checked_sub(1)?;
                    return Some((&entries[at].0, &entries[at].1));
                }
                Node::Inner(children) => {
                    let at = children.partition_point(|(first, _)| first < key).saturating_sub(1);
                    node = &children[at].1;
                }
            }
        }
    }

    fn starting_at(&self, start: Bound<&K>) -> Iter<'_, K, V> {
        let is_before = |key: &K| match start {
            Bound::Unbounded => false,
            Bound::Included(start) => key < start,
            Bound::Excluded(start) => key <= start,
        };
        let mut above = Vec::new();
        let mut node = &*self.root;
        loop {
            match node {
                Node::Leaf(entries) => {
                    let at = entries.partition_point(|(key, _)| is_before(key));
                    return Iter { above, leaf: entries[at..].iter() };
                }
                Node::Inner(children) => {
                    let at = children.partition_point(|(first, _)| is_before(first)).saturating_sub(1);
                    above.push(children[at + 1..].iter());
                    node = &children[at].1;
                }
            }
        }
    }
}

/// Returns the index of the child that may contain the key.
fn child<K: Ord, T>(children: &[(K, T)], key: &K) -> usize {
    children.partition_point(|(first, _)| first <= key).saturating_sub(1)
}

fn first<K, V>(node: &Node<K, V>) -> &K {
    match node {
        Node::Leaf(entries) => &entries[0].0,
        Node::Inner(children) => &children[0].0,
    }
}

/// Adds a new key. If the node splits, returns its new right sibling.
fn add<K: Ord + Clone, V: Clone>(node: &mut Node<K, V>, key: K, value: V) -> Option<(K, Arc<Node<K, V>>)> {
    match node {
        Node::Leaf(entries) => {
            let at = entries.partition_point(|(known, _)| *known < key);
            let more = put(entries, at, (key, value))?;
            Some((more[0].0.clone(), Arc::new(Node::Leaf(more))))
        }
        Node::Inner(children) => {
            let at = child(children, &key);
            let below = add(Arc::make_mut(&mut children[at].1), key, value)?;
            let more = put(children, at + 1, below)?;
            Some((more[0].0.clone(), Arc::new(Node::Inner(more))))
        }
    }
}

/// Inserts an item and returns the overflow, if any. A full list is split in half, unless the item is appended: then it
/// starts a new list, so that nodes stay full with mostly ascending keys.
fn put<T>(items: &mut Vec<T>, at: usize, item: T) -> Option<Vec<T>> {
    if items.len() < WIDTH {
        items.insert(at, item);
        return None;
    }
    if at == WIDTH {
        return Some(vec![item]);
    }
    let mut more = items.split_off(WIDTH / 2);
    match at.checked_sub(WIDTH / 2) {
        Some(at) if at > 0 => more.insert(at, item),
        _ => items.insert(at, item),
    }
    Some(more)
}

/// A node and the first key below it.
type Child<K, V> = (K, Arc<Node<K, V>>);

/// Iterator over the entries in key order.
pub(crate) struct Iter<'m, K, V> {
    above: Vec<slice::Iter<'m, Child<K, V>>>,
    leaf: slice::Iter<'m, (K, V)>,
}

impl<'m, K, V> Iterator for Iter<'m, K, V> {
    type Item = (&'m K, &'m V);

    fn next(&mut self) -> Option<(&'m K, &'m V)> {
        loop {
            if let Some((key, value)) = self.leaf.next() {
                return Some((key, value));
            }
            match self.above.last_mut()?.next() {
                None => drop(self.above.pop()),
                Some((_, node)) => match &**node {
                    Node::Leaf(entries) => self.leaf = entries.iter(),
                    Node::Inner(children) => self.above.push(children.iter()),
                },
            }
        }
    }
}

impl<K, V> Default for Node<K, V> {
    fn default() -> Node<K, V> {
        Node::Leaf(Vec::new())
    }
}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> SharedMap<K, V> {
        SharedMap { root: Arc::default(), len: 0 }
    }
}

impl<K, V> Clone for SharedMap<K, V> {
    fn clone(&self) -> SharedMap<K, V> {
        SharedMap { root: self.root.clone(), len: self.len }
    }
}

impl<K: Ord + Clone, V: Clone + PartialEq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &SharedMap<K, V>) -> bool {
        self.is_same(other) || (self.len == other.len && self.iter().eq(other.iter()))
    }
}

impl<K: Ord + Clone, V: Clone + Eq> Eq for SharedMap<K, V> {}

impl<K: Ord + Clone + fmt::Debug, V: Clone + fmt::Debug> fmt::Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn fill(keys: &[u16]) -> (SharedMap<u16, usize>, BTreeMap<u16, usize>) {
        let mut map = SharedMap::default();
        let mut model = BTreeMap::new();
        for (n, key) in keys.iter().enumerate() {
            map.insert(*key, n);
            model.insert(*key, n);
        }
        (map, model)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn the_map_behaves_like_a_btree_map(
            keys in prop::collection::vec(0..3_000u16, 0..3_000),
            later in prop::collection::vec(0..3_000u16, 0..100),
            (from, until) in (0..3_100u16, 0..3_100u16),
        ) {
            let (mut map, model) = fill(&keys);
            let before = map.clone();
            later.iter().for_each(|key| *map.get_or_insert_with(*key, || 0) += 1);
            prop_assert!(before.iter().eq(model.iter()), "a clone does not see what comes later");
            prop_assert_eq!(before.len(), model.len());
            prop_assert_eq!(before.get(&from), model.get(&from));
            prop_assert!(before.range(from..=until.max(from)).eq(model.range(from..=until.max(from))));
            let after = (Bound::Excluded(from), Bound::Unbounded);
            prop_assert!(before.range(after).eq(model.range(after)));
            prop_assert_eq!(before.last_below(&from), model.range(..from).next_back());
            let mut model = model;
            later.iter().for_each(|key| *model.entry(*key).or_insert(0) += 1);
            let changed = Vec::from_iter(model.iter().filter(|(key, _)| later.contains(key)));
            prop_assert_eq!(map.difference(&before), changed);
            prop_assert!(map.iter().eq(model.iter()));
        }
    }

    #[test]
    fn rising_keys_backfill_the_nodes() {
        let (map, _) = fill(&(0..WIDTH as u16 * WIDTH as u16).collect::<Vec<_>>());
        let Node::Inner(children) = &*map.root else { panic!("more than a leaf holds") };
        assert_eq!(children.len(), WIDTH);
    }
}
