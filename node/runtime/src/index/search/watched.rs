//! Notices bodies that are dropped while a query reads. The query then starts again, and asks another member for them. A
//! holder does the same with damaged ones.

use std::sync::Arc;

use parking_lot::Mutex;
use vigil_columns::BodyData;
use vigil_index::{BodySource, SourceError};
use vigil_model::{BlockRef, BodyRef, LogId, LogNumber, Records};

use super::source::Source;
use crate::index::remote::{Inventory, Share};

/// How often a query is started in all.
pub(super) const READ_ATTEMPTS: usize = 3;

pub(super) struct Watched {
    source: Arc<Source>,
    /// The blocks whose bodies came back without records, as only dropped ones do. At most one per posting.
    empty: Mutex<Vec<BlockRef>>,
    /// The same for those that could not be read.
    unreadable: Mutex<Vec<BlockRef>>,
}

impl Watched {
    pub(super) fn new(source: Arc<Source>) -> Watched {
        Watched { source, empty: Mutex::default(), unreadable: Mutex::default() }
    }

    /// Whether a body that `inventory` holds was gone when it was read.
    pub(super) fn has_lost_any(&self, inventory: &Inventory) -> bool {
        let was_held = |block: &BlockRef| self.log_id(block.log).is_some_and(|log| inventory.holds(&log, block.seq));
        self.empty.lock().iter().any(was_held)
    }

    /// Returns the blocks that `inventory` holds and whose bodies could not be read.
    pub(super) fn unreadable(&self, inventory: &Inventory) -> Share {
        let blocks = self.unreadable.lock();
        let with_logs = blocks.iter().filter_map(|block| Some((self.log_id(block.log)?, block.seq)));
        with_logs.filter(|(log, seq)| inventory.holds(log, *seq)).collect()
    }

    fn watch(&self, at: BodyRef, records: &Records) {
        if records.is_empty() {
            self.empty.lock().push(at.block);
        }
    }
}

impl BodySource for Watched {
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        let records = self.source.records(at).inspect_err(|_| self.unreadable.lock().push(at.block))?;
        Ok(records.inspect(|records| self.watch(at, records)))
    }

    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, SourceError> {
        let data = self.source.data(at).inspect_err(|_| self.unreadable.lock().push(at.block))?;
        if let Some(BodyData::Rows(records)) = &data {
            self.watch(at, records);
        }
        Ok(data)
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.source.log_id(number)
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.source.log_number(log)
    }
}
