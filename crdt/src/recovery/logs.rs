//! Checks each log's stored head against its headers and backfills, and rebuilds it if needed.

use std::collections::BTreeSet;

use vigil_model::{BlockRef, Class, ClassSet, Hash, LogId, LogNumber};

use super::{Recovery, io, readable, walk};
use crate::engine::{Engine, EngineError, Op, Table};
use crate::error::HeaderRowError;
use crate::rows::{self, HeaderRow, LogRow};
use crate::store::StoreError;
use crate::stored;

/// Tolerates a damaged body: it is only counted here, and is reported when it is read.
fn passable(error: EngineError) -> Result<Option<u32>, StoreError> {
    if error.damaged { Ok(None) } else { Err(io(error)) }
}

/// The last row of one log in a table.
pub(super) enum Newest {
    /// At this block.
    At(BlockRef),
    /// The table has no rows of the log.
    Nowhere,
    /// The engine cannot read the last row.
    Unreadable,
}

impl<E: Engine> Recovery<'_, E> {
    /// Ensures that every log number in any table has a row that matches its headers, and no data beyond it.
    pub(super) fn check_logs(&mut self) -> Result<(), StoreError> {
        let (numbers, bodies) = self.numbers()?;
        for number in numbers {
            let newest = self.cut_orphans(number, &bodies)?;
            let fits = match (self.state.logs.get(&number), &newest) {
                (Some(row), Some((seq, hash))) => row.chain.next_seq() == seq + 1 && row.chain.last() == *hash,
                _ => false,
            };
            if !fits || self.doubt || self.doubted.contains(&number) {
                self.rebuild(number, newest)?;
            } else if self.partial.contains(&number) {
                self.complete(number, newest)?;
            }
        }
        Ok(())
    }

    /// Returns every log number up to the highest in use, and the body tables that are in use.
    fn numbers(&self) -> Result<(BTreeSet<LogNumber>, Vec<Table>), StoreError> {
        let mut numbers = BTreeSet::new();
        let mut used = Vec::new();
        for table in Class::ALL.into_iter().map(Table::Body).chain([Table::Headers, Table::Frontier]) {
            let highest = match readable(self.engine.last(table, None))? {
                Some(None) => continue,
                Some(Some((key, _))) => key.first_chunk::<4>().map_or(0, |number| u32::from_be_bytes(*number)),
                // The numbers can also be found in the other tables.
                None => 0,
            };
            numbers.extend((0..=highest).map(LogNumber));
            used.push(table);
        }
        used.retain(|table| matches!(table, Table::Body(_)));
        Ok((numbers, used))
    }

    /// Truncates the headers and bodies of a commit that left no row in the local sequence. Returns the seq and hash of
    /// the newest remaining header.
    fn cut_orphans(&mut self, number: LogNumber, bodies: &[Table]) -> Result<Option<(u64, Hash)>, StoreError> {
        let newest = loop {
            let block = match self.newest(Table::Headers, number)? {
                Newest::At(block) => block,
                Newest::Nowhere => break None,
                Newest::Unreadable => break Some(self.newest_of_row(number)?),
            };
            match self.sound_header(block)? {
                Ok(row) if row.local_seq > self.state.local_seq => {
                    self.cut_block(block, "its commit was never finished".to_owned())?;
                }
                Ok(row) => break Some((block.seq, row.signed.hash)),
                // No readable row names this block, so it is taken for that of a truncated row.
                Err(why) if self.unidentified > 0 && !self.has_arrived(block)? => {
                    self.unidentified -= 1;
                    self.cut_block(block, format!("header: {why}"))?;
                }
                Err(why) => match self.hash_of_damaged(block) {
                    Some(hash) => break Some((block.seq, hash)),
                    None if self.has_arrived(block)? => return Err(self.corrupt(block, why)),
                    None => self.cut_block(block, format!("header: {why}"))?,
                },
            }
        };
        for table in bodies {
            while let Newest::At(block) = self.newest(*table, number)? {
                if newest.is_some_and(|(seq, _)| block.seq <= seq) {
                    break;
                }
                self.cut_block(block, "its header was never written".to_owned())?;
            }
        }
        Ok(newest)
    }

    /// A header corrupted in place is not truncated: its hash is taken from the log's row or from the following header.
    fn hash_of_damaged(&self, block: BlockRef) -> Option<Hash> {
        let row = self.state.logs.get(&block.log).filter(|row| row.chain.next_seq() == block.seq + 1);
        row.map(|row| row.chain.last()).or_else(|| self.named.get(&block).copied())
    }

    fn has_arrived(&self, block: BlockRef) -> Result<bool, StoreError> {
        let mut found = false;
        walk(self.engine, Table::LocalSeq, &[], |key, value| {
            let entry = rows::get_entry(Table::LocalSeq, key, value);
            found = entry.is_some_and(|entry| !entry.backfill && entry.block == block);
            !found
        })
        .map_err(io)?;
        Ok(found)
    }

    fn corrupt(&self, block: BlockRef, why: impl ToString) -> StoreError {
        let log = self.state.logs.get(&block.log).map(|row| row.chain.log().to_string());
        let log = log.unwrap_or_else(|| format!("number {}", block.log.0));
        StoreError::Corrupt { what: "header".to_owned(), log, seq: block.seq, why: why.to_string() }
    }

    pub(super) fn newest(&self, table: Table, number: LogNumber) -> Result<Newest, StoreError> {
        let bound = number.0.checked_add(1).map(u32::to_be_bytes);
        let last = readable(self.engine.last(table, bound.as_ref().map(|bound| &bound[..])))?;
        let Some(last) = last else { return Ok(Newest::Unreadable) };
        let block = last.and_then(|(key, _)| rows::parse_block_key(&key)).filter(|block| block.log == number);
        Ok(block.map_or(Newest::Nowhere, Newest::At))
    }

    /// Falls back to the log's row when the engine cannot read the newest header.
    fn newest_of_row(&self, number: LogNumber) -> Result<(u64, Hash), StoreError> {
        let row = self.state.logs.get(&number);
        let newest = row.and_then(|row| Some((row.chain.next_seq().checked_sub(1)?, row.chain.last())));
        let at = BlockRef { log: number, seq: 0 };
        newest.ok_or_else(|| self.corrupt(at, "neither the newest header nor the row of the log is readable"))
    }

    /// Reads a header. One that the engine cannot read counts as damaged, like one with a wrong checksum.
    pub(super) fn sound_header(&self, block: BlockRef) -> Result<Result<HeaderRow, HeaderRowError>, StoreError> {
        match self.header(block) {
            Ok(header) => Ok(header),
            Err(error) if error.damaged => Ok(Err(HeaderRowError::Engine(error))),
            Err(error) => Err(io(error)),
        }
    }

    /// Rebuilds the row of a log from its headers up to `newest`.
    fn rebuild(&mut self, number: LogNumber, newest: Option<(u64, Hash)>) -> Result<(), StoreError> {
        let Some((newest, hash)) = newest else {
            if let Some(old) = self.state.logs.remove(&number) {
                self.state.numbers.remove(&old.chain.log());
            }
            self.ops.push(Op::delete(Table::Frontier, rows::log_key(number)));
            return Ok(());
        };
        self.named.insert(BlockRef { log: number, seq: newest }, hash);
        let row = self.replay(number, newest)?;
        self.ops.push(Op::put(Table::Frontier, rows::log_key(number), rows::put_log(number, &row)));
        self.state.insert(number, row);
        Ok(())
    }

    /// Adds the fields that a format 1 row lacks.
    fn complete(&mut self, number: LogNumber, newest: Option<(u64, Hash)>) -> Result<(), StoreError> {
        let newest = newest.map_or(0, |(seq, _)| seq);
        let headers = [newest, 0].map(|seq| self.sound_header(BlockRef { log: number, seq }));
        let row = self.state.logs.get_mut(&number).expect("the row fits its headers");
        for header in headers {
            header?.iter().for_each(|header| row.name(&header.signed));
        }
        self.ops.push(Op::put(Table::Frontier, rows::log_key(number), rows::put_log(number, row)));
        Ok(())
    }

    /// Replays the headers of a log. For a damaged header, the hash comes from the next header and the log id from any
    /// other. The bodies that it lists are unknown, so none counts as missing.
    fn replay(&mut self, number: LogNumber, newest: u64) -> Result<LogRow, StoreError> {
        let mut row = LogRow { dropped: self.dropped_of(number), ..LogRow::genesis(self.log_of(number, newest)?) };
        let erased = self.erased_of(number)?;
        while row.chain.next_seq() <= newest {
            let seq = row.chain.next_seq();
            let at = BlockRef { log: number, seq };
            if let Some(summary) = self.state.summary_of(at).filter(|summary| summary.seqs.end <= newest) {
                row.note_pruned(&summary.seqs);
                row.chain.push_summary(summary);
                continue;
            }
            match self.sound_header(at)? {
                Ok(header) => {
                    row.chain.push(header.signed.hash, header.signed.header.sealed);
                    let mut held = self.not_dropped(at, header.local_seq, header.brought);
                    for (local_seq, classes) in self.backfills()?.get(&at).cloned().unwrap_or_default() {
                        held = held.union(self.not_dropped(at, local_seq, classes));
                    }
                    let held = held.common(rows::listed(&header.signed));
                    row.note(&header.signed, held);
                    for class in held.common(erased).iter() {
                        let key = rows::block_key(at);
                        let body = self.engine.read(Table::Body(class), &key, stored::erased).or_else(passable)?;
                        row.uncount(class, seq, body.unwrap_or(0));
                    }
                }
                Err(why) => {
                    let hash = self.hash_named(at, newest)?.ok_or_else(|| self.corrupt(at, why))?;
                    row.chain.push(hash, row.chain.sealed());
                    row.missing.append(seq, ClassSet::NONE, ClassSet::ALL);
                }
            }
        }
        Ok(row)
    }

    /// Returns the classes in which bodies of a log may have erased records.
    fn erased_of(&self, number: LogNumber) -> Result<ClassSet, StoreError> {
        let mut erased = ClassSet::NONE;
        for class in Class::ALL {
            // If the marker is unreadable, assume that it exists.
            let mark = readable(self.engine.read(Table::Meta, &rows::erased_key(number, class), |_| ()))?;
            erased = if mark.is_none_or(|mark| mark.is_some()) { erased.union(ClassSet::one(class)) } else { erased };
        }
        Ok(erased)
    }

    fn hash_named(&self, block: BlockRef, newest: u64) -> Result<Option<Hash>, StoreError> {
        let next = BlockRef { seq: block.seq + 1, ..block };
        let next = if next.seq <= newest { self.sound_header(next)?.ok() } else { None };
        let named = next.map(|next| next.signed.header.previous);
        Ok(named.or_else(|| self.named.get(&block).copied()))
    }

    fn log_of(&self, number: LogNumber, newest: u64) -> Result<LogId, StoreError> {
        for seq in (0..=newest).rev() {
            if let Ok(header) = self.sound_header(BlockRef { log: number, seq })? {
                return Ok(header.signed.header.log);
            }
        }
        Err(self.corrupt(BlockRef { log: number, seq: newest }, "no header of this log is readable".to_owned()))
    }
}
