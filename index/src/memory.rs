//! An in-memory body source for tests, simulations and benchmarks.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_columns::{
    BlockSource, BodyColumns, BodyData, ColumnError, Columns, Division, Member, Outline, PackSummary, PieceSource, Size,
};
use vigil_model::limits::{PACK_BYTES_MAX, PACK_RECORDS_MAX};
use vigil_model::{BlockRef, BodyRef, Cause, Class, LogId, LogNumber, Records};

use crate::{BodySource, Posting, SourceError};

/// Blocks and the logs they belong to.
#[derive(Clone, Debug, Default)]
pub struct MemoryLog {
    logs: BTreeMap<LogNumber, LogId>,
    /// `None` for a damaged body.
    bodies: BTreeMap<BodyRef, Option<Arc<Records>>>,
    packs: BTreeMap<BodyRef, Pack>,
}

#[derive(Clone, Debug)]
struct Pack {
    members: Vec<Member>,
    outlines: Vec<Outline>,
    map: Vec<u8>,
    pieces: Vec<Blocks>,
    summary: Option<Vec<u8>>,
}

/// The blocks of a piece.
#[derive(Clone, Debug)]
struct Blocks {
    all: Arc<[Vec<u8>]>,
    damaged: Option<usize>,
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

    /// Returns a copy that provides columns, each for up to `members` bodies of a log and class. Packs of
    /// several bodies have several pieces.
    #[must_use]
    pub fn with_columns(&self, members: usize) -> MemoryLog {
        let mut intact: Vec<_> = self.bodies.iter().filter_map(|(at, body)| Some((*at, body.as_deref()?))).collect();
        intact.sort_by_key(|(at, _)| (at.class, at.block));
        let runs = intact.chunk_by(|(a, _), (b, _)| (a.class, a.block.log) == (b.class, b.block.log));
        // As in a log store, only packs have a summary.
        let encode = if members > 1 { vigil_columns::encode_summarized } else { vigil_columns::encode };
        let mut packs = BTreeMap::new();
        for bodies in runs.flat_map(|run| run.chunks(members)) {
            if let Some(pack) = Pack::of(bodies, encode) {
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

    /// Makes one block unreadable in every `nth` piece of each pack, and its summary. Returns whether any has such a block.
    pub fn damage_columns(&mut self, block: usize, nth: usize) -> bool {
        self.packs.values_mut().flat_map(|pack| &mut pack.summary).for_each(Vec::clear);
        let mut exists = false;
        for piece in self.packs.values_mut().flat_map(|pack| pack.pieces.iter_mut().step_by(nth)) {
            piece.damaged = Some(block);
            exists |= block < piece.all.len();
        }
        exists
    }
}

impl Pack {
    fn of(bodies: &[(BodyRef, &Records)], encode: fn(&Records) -> Option<Vec<Vec<u8>>>) -> Option<Pack> {
        let mut members = Vec::new();
        let mut end = 0;
        for (number, (at, records)) in bodies.iter().enumerate() {
            let start = end;
            end += records.live();
            let holes = records.holes().iter().map(|hole| hole.offset).collect();
            members.push(Member { number, seq: at.block.seq, positions: start..end, holes });
        }
        let rows = if bodies.len() == 1 { end } else { (2 * end).div_ceil(3).min(PACK_RECORDS_MAX) };
        let records: Vec<&Records> = bodies.iter().map(|(_, records)| *records).collect();
        let division = Division::of(&records, Size { rows, bytes: PACK_BYTES_MAX })?;
        let mut pack =
            Pack { members, outlines: Vec::new(), map: division.map().to_vec(), pieces: Vec::new(), summary: None };
        for (outline, records) in division.pieces() {
            pack.outlines.push(outline);
            pack.pieces.push(Blocks { all: encode(&records)?.into(), damaged: None });
        }
        if bodies.len() > 1 {
            let pieces: Vec<_> = (0..pack.pieces.len()).map(|piece| pack.open(piece).ok()).collect::<Option<_>>()?;
            pack.summary = division.summarize(&pieces).ok();
        }
        Some(pack)
    }
}

impl PieceSource for Pack {
    fn open(&self, piece: usize) -> Result<Columns, ColumnError> {
        Columns::open(Box::new(self.pieces[piece].clone()), PACK_BYTES_MAX)
    }

    fn map(&self) -> Result<Vec<u8>, ColumnError> {
        Ok(self.map.clone())
    }

    fn summary(&self) -> Result<Option<PackSummary>, ColumnError> {
        self.summary.as_deref().map(PackSummary::open).transpose()
    }
}

impl BlockSource for Blocks {
    fn count(&self) -> usize {
        self.all.len()
    }

    fn load(&self, n: usize) -> Result<Vec<u8>, Cause> {
        if self.damaged == Some(n) { Err(Cause::new("a checksum differs")) } else { Ok(self.all[n].clone()) }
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
        let columns = BodyColumns::new(pack.members.clone(), pack.outlines.clone(), Box::new(pack.clone()));
        Ok(Some(BodyData::Columns(Box::new(columns))))
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.logs.get(&number).copied()
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.logs.iter().find(|(_, known)| **known == log).map(|(number, _)| *number)
    }
}
