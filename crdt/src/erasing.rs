//! Erases records from a store: rewrites the body without them, then purges its old bytes from all files.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_model::{BlockRef, BodyRef, Class, LogId, LogNumber, Records};

use crate::body;
use crate::engine::{Engine, Op, Table};
use crate::limits::LOGS_PACK_BYTES_MAX;
use crate::packs;
use crate::plan::Stored;
use crate::rows;
use crate::store::{CommitError, LogStore, STORE_FORMAT, StoreError};
use crate::table_store::KeyedStore;

impl<E: Engine> KeyedStore<E> {
    pub(crate) fn erase_records(&self, block: BlockRef, class: Class, offsets: &[u32]) -> Result<u32, CommitError> {
        let has_any = |(_, records): (_, Records)| offsets.iter().any(|offset| (*offset as usize) < records.len());
        if self.body(block, class).is_ok_and(|body| body.is_some_and(has_any)) {
            self.split_pack_early(BodyRef { block, class }, 1)?;
        }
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
        for class in Class::ALL {
            let mut of_logs: BTreeMap<&LogId, Vec<Range<u64>>> = BTreeMap::new();
            for (log, _, seqs) in bodies.iter().filter(|(_, of, _)| *of == class) {
                of_logs.entry(log).or_default().push(seqs.clone());
            }
            let keys: Vec<_> =
                of_logs.into_iter().flat_map(|(log, seqs)| self.keys_of_packs(log, class, seqs)).collect();
            if !keys.is_empty() {
                self.touch()?;
                self.engine.purge(Table::Body(class), keys)?;
            }
        }
        Ok(())
    }

    /// Returns the keys of these bodies, and of the neighbours over which their packs can have been spread.
    fn keys_of_packs(&self, log: &LogId, class: Class, mut ranges: Vec<Range<u64>>) -> Vec<Range<Vec<u8>>> {
        let Some(log) = self.log_number(log) else { return Vec::new() };
        let key = |seq| rows::block_key(BlockRef { log, seq }).to_vec();
        ranges.sort_unstable_by_key(|seqs| seqs.start);
        ranges.dedup();
        let mut keys = Vec::new();
        let mut covered = 0;
        for (n, seqs) in ranges.iter().enumerate() {
            // A pack that reaches into a neighbouring range is also found from there, so no header is read twice.
            let next = ranges.get(n + 1).filter(|next| next.start >= seqs.end).map_or(u64::MAX, |next| next.start);
            let start = seqs.start - self.pack_reach(log, class, (covered..seqs.start).rev());
            let end = seqs.end + self.pack_reach(log, class, seqs.end..next);
            keys.push(key(start)..key(end));
            covered = covered.max(end);
        }
        keys
    }

    /// Returns how many of these consecutive blocks can have shared a pack with the one next to the first.
    fn pack_reach(&self, log: LogNumber, class: Class, seqs: impl Iterator<Item = u64>) -> u64 {
        let bytes_of = |seq| Some(self.readable_header(BlockRef { log, seq })?.header.body(class)?.raw_len as usize);
        let mut bytes = 0;
        let fits = |seq: &u64| {
            bytes += bytes_of(*seq).unwrap_or(0);
            bytes <= LOGS_PACK_BYTES_MAX
        };
        seqs.take(packs::blocks_max(class) as usize - 1).take_while(fits).count() as u64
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
