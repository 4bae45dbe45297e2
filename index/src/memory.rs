//! An in-memory body source for tests, simulations and benchmarks.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_columns::{BodyColumns, BodyData, Columns, Member};
use vigil_model::limits::PACK_BYTES_MAX;
use vigil_model::{BlockRef, BodyRef, Class, LogId, LogNumber, Records};

use crate::{BodySource, Posting, SourceError};

/// Blocks and the logs they belong to.
#[derive(Clone, Debug, Default)]
pub struct MemoryLog {
    logs: BTreeMap<LogNumber, LogId>,
    /// `None` for a damaged body.
    bodies: BTreeMap<BodyRef, Option<Arc<Records>>>,
    packs: BTreeMap<BodyRef, Arc<Pack>>,
}

#[derive(Debug)]
struct Pack {
    blocks: Vec<Vec<u8>>,
    members: Vec<Member>,
}

impl MemoryLog {
    /// Registers the local number of a log.
    pub fn name(&mut self, number: LogNumber, log: LogId) {
        self.logs.insert(number, log);
    }

    /// Adds a body as rows, and returns its posting unless it has no readable record.
    pub fn add(&mut self, block: BlockRef, class: Class, local_seq: u64, records: &Records) -> Option<Posting> {
        let at = BodyRef { block, class };
        self.bodies.insert(at, Some(Arc::new(records.clone())));
        self.packs.remove(&at);
        Posting::of_records(at, local_seq, records)
    }

    /// Returns a copy that provides columns, each for up to `members` bodies of a log and class.
    #[must_use]
    pub fn with_columns(&self, members: usize) -> MemoryLog {
        let mut intact: Vec<_> = self.bodies.iter().filter_map(|(at, body)| Some((*at, body.as_deref()?))).collect();
        intact.sort_by_key(|(at, _)| (at.class, at.block));
        let runs = intact.chunk_by(|(a, _), (b, _)| (a.class, a.block.log) == (b.class, b.block.log));
        // As in a log store, only packs have a summary.
        let encode = if members > 1 { vigil_columns::encode_summarized } else { vigil_columns::encode };
        let mut packs = BTreeMap::new();
        for bodies in runs.flat_map(|run| run.chunks(members)) {
            if let Some(pack) = Pack::of(bodies, encode).map(Arc::new) {
                packs.extend(bodies.iter().map(|(at, _)| (*at, pack.clone())));
            }
        }
        MemoryLog { packs, ..self.clone() }
    }

    /// Makes a body unreadable, to simulate disk damage.
    pub fn lose(&mut self, at: BodyRef) {
        self.bodies.insert(at, None);
        self.packs.clear();
    }
}

impl Pack {
    fn of(bodies: &[(BodyRef, &Records)], encode: fn(&Records) -> Option<Vec<Vec<u8>>>) -> Option<Pack> {
        let mut all = Records::new();
        let mut members = Vec::new();
        for (at, records) in bodies {
            let start = all.live();
            all.append(records);
            let holes = records.holes().iter().map(|hole| hole.offset).collect();
            members.push(Member { seq: at.block.seq, rows: start..all.live(), holes });
        }
        Some(Pack { blocks: encode(&all)?, members })
    }
}

impl BodySource for MemoryLog {
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        let BodyRef { block, class } = at;
        let damaged =
            || SourceError::Corrupt(format!("log number {} block {} {class} is damaged", block.log.0, block.seq));
        self.bodies.get(&at).map(|body| body.clone().ok_or_else(damaged)).transpose()
    }

    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, SourceError> {
        let Some(pack) = self.packs.get(&at) else { return Ok(self.records(at)?.map(BodyData::Rows)) };
        let columns = Columns::open(Box::new(pack.blocks.clone()), PACK_BYTES_MAX);
        let columns = columns.map_err(|error| SourceError::Corrupt(error.to_string()))?;
        Ok(Some(BodyData::Columns(Box::new(BodyColumns { columns, members: pack.members.clone() }))))
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.logs.get(&number).copied()
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.logs.iter().find(|(_, known)| **known == log).map(|(number, _)| *number)
    }
}
