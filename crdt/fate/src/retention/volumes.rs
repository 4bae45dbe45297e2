//! Adds up the stored bodies of each author, from summaries of their headers.

use std::collections::BTreeMap;

use crate::rules::Rules;
use vigil_crdt::LogStore;
use vigil_model::{Class, ClassSet, NodeId, Timestamp};

use super::guards::Guards;
use super::survey::Survey;

/// Has a survey of its own, so that it neither waits for a retention pass nor holds one up.
#[derive(Default)]
pub struct Volumes(Survey);

impl Volumes {
    /// Returns the uncompressed bytes on this disk, by class and author. The first call reads all their headers.
    pub fn measure(&mut self, store: &dyn LogStore, classes: ClassSet) -> BTreeMap<(Class, NodeId), u64> {
        let guards = Guards::new(&Rules::default(), &[], Timestamp::MIN);
        let mut volumes = BTreeMap::new();
        for head in &store.log_heads() {
            for class in classes.iter() {
                let mut log = self.0.open(store, &guards, head, class, None);
                let (stored, _) = log.total();
                self.0.close(log);
                if stored.bytes > 0 {
                    *volumes.entry((class, head.log.node)).or_default() += stored.bytes;
                }
            }
        }
        volumes
    }
}
