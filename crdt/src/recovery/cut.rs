//! Removes the rows of a truncated block or backfill.
//!
//! Rows are deleted immediately so that later steps see the result; log heads and receipts are repaired afterwards.
//! After a crash in between, the rows in `gone` make the next start repeat the work.

use std::collections::BTreeMap;

use vigil_model::{BlockRef, BodyRef, ClassSet};

use super::{Recovery, io, readable, walk, write_failed};
use crate::engine::{Engine, EngineError, Op, Table};
use crate::store::{BlockEntry, StoreError};
use crate::{packs, rows};

/// For each block, the local sequence numbers and classes of its backfills.
pub(super) type Backfills = BTreeMap<BlockRef, Vec<(u64, ClassSet)>>;

impl<E: Engine> Recovery<'_, E> {
    pub(super) fn cut_local_seq(&mut self, local_seq: u64, why: String) -> Result<(), StoreError> {
        match self.entry(local_seq).map_err(io)? {
            Some(entry) if entry.backfill => self.cut_backfill(&entry, why)?,
            Some(entry) => self.cut_block(entry.block, why)?,
            None => {
                self.doubt = true;
                self.unidentified += 1;
            }
        }
        self.gone.push(Op::delete(Table::LocalSeq, rows::local_seq_key(local_seq)));
        Ok(())
    }

    pub(super) fn cut_block(&mut self, block: BlockRef, why: String) -> Result<(), StoreError> {
        let header = self.sound_header(block)?.ok().map(|row| row.signed.header);
        if let Some(header) = &header
            && let Some(before) = block.seq.checked_sub(1)
        {
            self.named.insert(BlockRef { seq: before, ..block }, header.previous);
        }
        let from_header = header.map(|header| header.log);
        let from_row = self.state.logs.get(&block.log).map(|row| row.chain.log());
        self.cut.push((from_header.or(from_row).unwrap_or_default(), block.seq, why));
        let mut ops = self.remove_bodies(block, ClassSet::ALL)?;
        ops.push(Op::delete(Table::Headers, rows::block_key(block)));
        self.apply(ops)
    }

    /// Keeps a body that was also stored by another entry: the backfill replaced a damaged or identical copy.
    fn cut_backfill(&mut self, entry: &BlockEntry, why: String) -> Result<(), StoreError> {
        let header = self.sound_header(entry.block)?.ok();
        let from_row = self.state.logs.get(&entry.block.log).map(|row| row.chain.log());
        let log = header.as_ref().map(|row| row.signed.header.log).or(from_row).unwrap_or_default();
        self.cut.push((log, entry.block.seq, why));
        self.doubted.insert(entry.block.log);
        let of_header = header.map_or(ClassSet::ALL, |row| row.brought);
        let backfills = self.backfills()?.entry(entry.block).or_default();
        backfills.retain(|(local_seq, _)| *local_seq != entry.local_seq);
        let others = backfills.iter().fold(of_header, |all, (_, classes)| all.union(*classes));
        let mut ops = self.remove_bodies(entry.block, entry.classes().without(others))?;
        ops.push(Op::delete(Table::Backfills, rows::local_seq_key(entry.local_seq)));
        self.apply(ops)
    }

    /// Returns the writes that remove bodies of a block, also from their packs.
    fn remove_bodies(&self, block: BlockRef, classes: ClassSet) -> Result<Vec<Op<'static>>, StoreError> {
        let mut ops = Vec::new();
        for class in classes.iter() {
            ops.extend(packs::split(self.engine, self.codec, BodyRef { block, class }, 1).map_err(io)?);
            ops.push(Op::delete(Table::Body(class), rows::block_key(block)));
        }
        Ok(ops)
    }

    /// Truncates the backfills of a commit that left no row in the local sequence.
    pub(super) fn cut_orphaned_backfills(&mut self) -> Result<(), StoreError> {
        while let Some((key, value)) = readable(self.engine.last(Table::Backfills, None))?.flatten() {
            if rows::parse_local_seq_key(&key).is_some_and(|local_seq| local_seq <= self.state.local_seq) {
                break;
            }
            match rows::get_entry(Table::Backfills, &key, &value) {
                Some(entry) => self.cut_backfill(&entry, "its commit was never finished".to_owned())?,
                None => {
                    self.doubt = true;
                    self.apply(vec![Op::delete(Table::Backfills, key)])?;
                }
            }
        }
        Ok(())
    }

    pub(super) fn backfills(&mut self) -> Result<&mut Backfills, StoreError> {
        if self.backfills.is_none() {
            self.backfills = Some(self.read_backfills().map_err(io)?);
        }
        Ok(self.backfills.as_mut().expect("it was read above"))
    }

    /// Reads all backfill rows. A damaged row is taken from its copy in the local sequence.
    fn read_backfills(&self) -> Result<Backfills, EngineError> {
        let mut backfills = Backfills::new();
        let mut damaged = Vec::new();
        let mut learn = |entry: BlockEntry| {
            backfills.entry(entry.block).or_default().push((entry.local_seq, entry.classes()));
        };
        walk(self.engine, Table::Backfills, &[], |key, value| {
            match rows::get_entry(Table::Backfills, key, value) {
                Some(entry) => learn(entry),
                None => damaged.extend(rows::parse_local_seq_key(key)),
            }
            true
        })?;
        for local_seq in damaged {
            self.entry(local_seq)?.filter(|entry| entry.backfill).into_iter().for_each(&mut learn);
        }
        Ok(backfills)
    }

    pub(super) fn apply(&mut self, ops: Vec<Op<'static>>) -> Result<(), StoreError> {
        self.engine.write(&ops, false).map_err(write_failed)
    }
}
