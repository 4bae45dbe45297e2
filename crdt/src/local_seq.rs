//! Checks the rows of the local sequence against headers and backfills, and repairs them.

use crate::engine::{Engine, EngineError, Op, Table};
use crate::recovery;
use crate::rows;
use crate::store::{BlockEntry, CommitError, StoreError};
use crate::table_store::KeyedStore;

impl<E: Engine> KeyedStore<E> {
    pub(crate) fn check_local_seq_row(&self, local_seq: u64) -> Result<(), StoreError> {
        match self.local_seq_fault(local_seq) {
            Ok(None) => Ok(()),
            Ok(Some(why)) => Err(self.corrupt_local_seq(local_seq, why)),
            Err(error) if error.damaged => Err(self.corrupt_local_seq(local_seq, &error.why)),
            Err(error) => Err(StoreError::Io(error.why)),
        }
    }

    /// Returns the fault of the row itself, if any.
    fn local_seq_fault(&self, local_seq: u64) -> Result<Option<&'static str>, EngineError> {
        let key = rows::local_seq_key(local_seq);
        let entry = |table| self.engine.read(table, &key, |value| rows::get_entry(table, &key, value));
        let Some(row) = entry(Table::LocalSeq)? else { return Ok(Some("it is missing")) };
        let Some(row) = row else { return Ok(Some("the checksum does not match")) };
        if row.backfill {
            let kept = entry(Table::Backfills)?.flatten();
            return Ok((kept != Some(row)).then_some("it differs from its backfill row"));
        }
        let at = rows::block_key(row.block);
        let header = match self.engine.read(Table::Headers, &at, |value| rows::get_header(&at, value).ok()) {
            Ok(Some(Some(header))) => header,
            Err(error) if !error.damaged => return Err(error),
            // An unreadable header is reported separately.
            _ => return Ok(None),
        };
        let expected = rows::entry_of(header.local_seq, row.block.log, header.brought, &header.signed);
        Ok((expected != row).then_some("it does not match the header"))
    }

    pub(crate) fn corrupt_local_seq(&self, local_seq: u64, why: &str) -> StoreError {
        StoreError::Corrupt {
            what: "order of arrival".to_owned(),
            log: "unknown".to_owned(),
            seq: local_seq,
            why: why.to_owned(),
        }
    }

    pub(crate) fn repair_local_seq_rows(&self, local_seqs: &[u64]) -> Result<u64, CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        let mut ops = Vec::new();
        for local_seq in local_seqs {
            if let Some(entry) = self.reconstruct_entry(*local_seq) {
                let key = rows::local_seq_key(*local_seq);
                let tables = [Table::LocalSeq, Table::Backfills].into_iter().take(if entry.backfill { 2 } else { 1 });
                ops.extend(tables.map(|table| Op::put(table, key, rows::put_entry(table, &key, &entry))));
            }
        }
        if !ops.is_empty() {
            self.engine.write(&ops, true)?;
        }
        Ok(ops.iter().filter(|op| op.table == Table::LocalSeq).count() as u64)
    }

    /// Reconstructs the entry with this local sequence number from other rows.
    fn reconstruct_entry(&self, local_seq: u64) -> Option<BlockEntry> {
        let key = rows::local_seq_key(local_seq);
        let own = self.engine.read(Table::LocalSeq, &key, |value| rows::get_entry(Table::LocalSeq, &key, value));
        let own = own.ok().flatten().flatten().filter(|entry| entry.backfill);
        own.or_else(|| recovery::find_local_seq(self.engine(), local_seq).ok().flatten())
    }
}
