//! Erases records from a store: rewrites the body without them, then purges its old bytes from all files.

use std::ops::Range;

use vigil_model::limits::PACK_BLOCKS_MAX;
use vigil_model::{BlockRef, BodyRef, Class, LogId};

use crate::body;
use crate::engine::{Engine, Op, Table};
use crate::plan::Stored;
use crate::rows;
use crate::store::{CommitError, LogStore, STORE_FORMAT, StoreError};
use crate::table_store::KeyedStore;

impl<E: Engine> KeyedStore<E> {
    pub(crate) fn erase_records(&self, block: BlockRef, class: Class, offsets: &[u32]) -> Result<u32, CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        let Some((salts, records)) = self.body(block, class).map_err(unreadable)? else { return Ok(0) };
        let (left, salts) = body::erase(&records, &salts, offsets);
        let destroyed = (records.live() - left.live()) as u32;
        if destroyed == 0 {
            return Ok(0);
        }
        // A pack has no place for holes, and would keep a second copy of the records.
        self.split_pack(BodyRef { block, class }, 1)?;
        let row = self.state.read().logs.get(&block.log).cloned();
        let mut row = row.expect("a body that is held is of a log that is known");
        row.uncount(class, block.seq, destroyed);
        let encoded = self.encode(class, &left, &salts);
        let mark = rows::erased_key(block.log, class);
        // One write, so that the log's record count and the body agree after a crash.
        let ops = [
            Op::put(Table::Meta, mark.clone(), rows::put_erased(&mark)),
            Op::put(Table::Frontier, rows::log_key(block.log), rows::put_log(block.log, &row)),
            Op::rewrite(Table::Body(class), rows::block_key(block), encoded.0),
        ];
        self.engine.write(&ops, true)?;
        self.state.write().insert(block.log, row);
        Ok(destroyed)
    }

    pub(crate) fn purge_bodies(&self, bodies: &[(LogId, Class, Range<u64>)]) -> Result<(), CommitError> {
        let keys = |(log, _, seqs): &(LogId, Class, Range<u64>)| {
            let log = self.log_number(log)?;
            let at = |seq| rows::block_key(BlockRef { log, seq }).to_vec();
            // A pack that held the body was spread over the keys of its neighbours.
            Some(at(seqs.start.saturating_sub(PACK_BLOCKS_MAX - 1))..at(seqs.end.saturating_add(PACK_BLOCKS_MAX - 1)))
        };
        for class in Class::ALL {
            let keys: Vec<_> = bodies.iter().filter(|(_, of, _)| *of == class).filter_map(keys).collect();
            if !keys.is_empty() {
                self.touch()?;
                self.engine.purge(Table::Body(class), keys)?;
            }
        }
        Ok(())
    }

    /// Like [`LogStore::purge`], for all logs.
    pub fn purge_class(&self, class: Class) -> Result<(), CommitError> {
        self.touch()?;
        // Longer than any key.
        self.engine.purge(Table::Body(class), vec![Vec::new()..vec![u8::MAX; 13]])
    }
}

impl<E: Engine> KeyedStore<E> {
    /// Rewrites a row unchanged, so that the engine has something to flush from its write-ahead log.
    fn touch(&self) -> Result<(), CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        self.engine.write(&[Op::put(Table::Meta, rows::FORMAT, rows::put_format(STORE_FORMAT))], true)
    }

    /// Returns the number of erased records of a body, as counted for its log. Skips reading the body if this log and
    /// class never had an erasure.
    pub(crate) fn erased_of(&self, block: BlockRef, class: Class) -> u32 {
        let mark = self.engine.read(Table::Meta, &rows::erased_key(block.log, class), |_| ());
        if matches!(mark, Ok(None)) { 0 } else { self.stored_erased(block, class) }
    }
}

fn unreadable(error: StoreError) -> CommitError {
    match error {
        StoreError::Corrupt { .. } | StoreError::Damaged(_) => CommitError::Damaged(error.to_string()),
        StoreError::Newer { .. } | StoreError::InUse(_) | StoreError::Full(_) | StoreError::Io(_) => {
            CommitError::Io(error.to_string())
        }
    }
}

#[cfg(test)]
mod tests;
