//! Finds erased records that no erasure request names.
//!
//! An erased record keeps its hash, so the signature of its block stays valid. Whoever can write a store's files could
//! therefore remove a record without a key, and only the lack of a signed request shows it.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{BlockRef, Class, EventId, LogId};

use crate::control::{Op, load_sound};
use crate::store::{LogStore, StoreError};

/// Erased records without a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnrequestedHoles {
    /// Their number.
    pub count: u64,
    /// The first that was found.
    pub first: Option<EventId>,
}

type OffsetsByBody = BTreeMap<(LogId, u64, Class), BTreeSet<u32>>;

impl UnrequestedHoles {
    /// Searches all logs, or `only` one, of an undamaged store that nothing writes meanwhile.
    pub fn find(store: &dyn LogStore, only: Option<&LogId>) -> Result<UnrequestedHoles, StoreError> {
        let requested = requested(store)?;
        let mut found = UnrequestedHoles::default();
        for head in store.log_heads().iter().filter(|head| only.is_none_or(|only| head.log == *only)) {
            let pruned = store.pruned(head.number);
            let mut seq = pruned.next_kept(0);
            while seq <= head.seq {
                found.add_block(store, head.log, BlockRef { log: head.number, seq }, &requested)?;
                seq = pruned.next_kept(seq + 1);
            }
        }
        Ok(found)
    }

    fn add_block(
        &mut self,
        store: &dyn LogStore,
        log: LogId,
        block: BlockRef,
        requested: &OffsetsByBody,
    ) -> Result<(), StoreError> {
        let Some(signed) = store.header(block)? else { return Ok(()) };
        for class in signed.header.bodies.iter().map(|body| body.class) {
            let named = requested.get(&(log, block.seq, class));
            for offset in store.erased(block, class)?.unwrap_or_default() {
                if named.is_none_or(|named| !named.contains(&offset)) {
                    self.count += 1;
                    self.first.get_or_insert(EventId { log, seq: block.seq, class, offset });
                }
            }
        }
        Ok(())
    }
}

/// Requests count even if their author was removed or belongs to an earlier cluster: they may have been carried out
/// before that.
fn requested(store: &dyn LogStore) -> Result<OffsetsByBody, StoreError> {
    let (blocks, _) = load_sound(store)?;
    let mut requested = OffsetsByBody::new();
    for entry in blocks.iter().flat_map(|block| &block.entries) {
        let Op::Erase { targets, .. } = &entry.record.op else { continue };
        for target in targets {
            requested.entry((target.log, target.seq, target.class)).or_default().extend(&target.offsets);
        }
    }
    Ok(requested)
}

#[cfg(test)]
mod tests {
    use vigil_model::LogNumber;

    use super::*;
    use crate::Commit;
    use crate::memory::{MemoryDisk, MemoryStore};
    use crate::testing::{Author, records};

    #[test]
    fn records_that_were_erased_without_a_request_are_found() {
        let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        let blocks = (1..=3).map(|n| author.seal(Class::Logs, &records(0..5)).pack(&store, n)).collect();
        store.commit(&Commit { blocks, ..Commit::default() }, true).expect("healthy");
        assert_eq!(UnrequestedHoles::find(&store, None).expect("readable").count, 0);

        store.erase(BlockRef { log: LogNumber(0), seq: 2 }, Class::Logs, &[1, 4]).expect("healthy");
        let first = Some(EventId { log: author.log(), seq: 2, class: Class::Logs, offset: 1 });
        assert_eq!(UnrequestedHoles::find(&store, None).expect("readable"), UnrequestedHoles { count: 2, first });
    }
}
