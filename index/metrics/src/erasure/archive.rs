//! Finds the records that an erasure must destroy in the numberings that lie in cold storage, wholly or in part.
//!
//! Objects do not end where numberings do. The definition of a series can be in an object and its exemplars on the
//! disk, or the other way round, so the disk fills the gaps between the archived bodies.

use std::collections::BTreeSet;

use vigil_model::{EventId, LogId, Records};
use vigil_query::Query;

use super::{OrphanSweep, SeriesSweep};
use crate::rows::numbering_of_body;

/// What a node's disk has of a block's metrics.
pub enum LocalBody {
    Stored(Records),
    /// The block has no body of metrics.
    NoMetrics,
    /// The body is not on the disk.
    Absent,
    /// The node does not know the block, so the log ends here as far as it can tell.
    UnknownBlock,
}

/// Reads the bodies of metrics on a node's disk.
pub trait LocalBodies {
    type Error;

    fn read(&self, log: LogId, seq: u64) -> Result<LocalBody, Self::Error>;
}

/// A batch whose series are all erased already.
#[derive(Debug, PartialEq, Eq)]
pub struct Orphan {
    pub id: EventId,
    /// The seq at which its numbering begins.
    pub numbering: u64,
}

/// What an [`ArchiveSweep`] has found.
#[derive(Debug)]
pub struct ArchiveMatches {
    /// The records of the matching series.
    pub ids: Vec<EventId>,
    pub orphans: Vec<Orphan>,
}

/// Reads the archived bodies of one log in ascending order.
pub struct ArchiveSweep<D> {
    disk: D,
    log: LogId,
    series: SeriesSweep,
    open: Option<OpenNumbering>,
    /// The archived bodies before this seq have been added.
    added_until: u64,
    /// The archived bodies whose records are all erased, and which therefore do not tell their numbering.
    emptied: BTreeSet<u64>,
    orphans: Vec<Orphan>,
}

struct OpenNumbering {
    first_seq: u64,
    next_seq: u64,
    /// `None` once a body was in neither place, because that one may define anything.
    orphans: Option<OrphanSweep<'static>>,
}

impl<D: LocalBodies> ArchiveSweep<D> {
    pub fn new(query: &Query, log: LogId, disk: D) -> ArchiveSweep<D> {
        let series = SeriesSweep::new(query);
        ArchiveSweep { disk, log, series, open: None, added_until: 0, emptied: BTreeSet::new(), orphans: Vec::new() }
    }

    /// Adds a body of the object that begins at the seq `object_start`.
    pub fn add(&mut self, object_start: u64, seq: u64, records: &Records) -> Result<(), D::Error> {
        // Objects may overlap, and going back would close the open numbering.
        if seq < self.added_until {
            return Ok(());
        }
        self.added_until = seq + 1;
        if records.live() == 0 {
            self.emptied.insert(seq);
            return Ok(());
        }
        if let Some(first_seq) = numbering_of_body(records)
            && self.open.as_ref().is_none_or(|open| open.first_seq != first_seq)
        {
            self.read_rest_from_disk(first_seq)?;
            self.open = Some(OpenNumbering { first_seq, next_seq: first_seq, orphans: Some(OrphanSweep::new(&[])) });
        }
        // An object has every body of its range, so only earlier ones can have been skipped.
        self.read_gap_from_disk(object_start)?;
        self.take(seq, records);
        Ok(())
    }

    pub fn finish(mut self) -> Result<ArchiveMatches, D::Error> {
        self.read_rest_from_disk(u64::MAX)?;
        Ok(ArchiveMatches { ids: self.series.finish().ids, orphans: self.orphans })
    }

    fn read_gap_from_disk(&mut self, until: u64) -> Result<(), D::Error> {
        let Some(open) = &self.open else { return Ok(()) };
        for seq in open.next_seq..until {
            match (self.read(seq)?, &mut self.open) {
                (LocalBody::Stored(records), _) => self.take(seq, &records),
                (LocalBody::Absent | LocalBody::UnknownBlock, Some(open)) => open.orphans = None,
                (LocalBody::NoMetrics | LocalBody::Absent | LocalBody::UnknownBlock, _) => {}
            }
        }
        Ok(())
    }

    /// Follows the open numbering on the disk until it ends, which is at `until` at the latest.
    fn read_rest_from_disk(&mut self, until: u64) -> Result<(), D::Error> {
        let Some(open) = &self.open else { return Ok(()) };
        for seq in open.next_seq..until {
            match (self.read(seq)?, &mut self.open) {
                (LocalBody::UnknownBlock, _) | (_, None) => break,
                (LocalBody::Stored(records), _) => self.take(seq, &records),
                (LocalBody::Absent, Some(open)) => open.orphans = None,
                (LocalBody::NoMetrics, _) => {}
            }
        }
        Ok(())
    }

    fn read(&self, seq: u64) -> Result<LocalBody, D::Error> {
        if self.emptied.contains(&seq) { Ok(LocalBody::NoMetrics) } else { self.disk.read(self.log, seq) }
    }

    /// Sweeps the next body of the open numbering. A body of another numbering closes it.
    fn take(&mut self, seq: u64, records: &Records) {
        let Some(open) = &mut self.open else { return };
        let numbering = open.first_seq;
        if numbering_of_body(records).is_some_and(|other| other != numbering) {
            self.open = None;
            return;
        }
        open.next_seq = seq + 1;
        self.series.add(self.log, seq, records);
        if let Some(sweep) = &mut open.orphans {
            let found = sweep.add(self.log, seq, records);
            self.orphans.extend(found.into_iter().map(|id| Orphan { id, numbering }));
        }
    }
}
