//! The file that records the stage of a rebuild, and what it still waits for.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use vigil_backend::RebuildStatus;
use vigil_crdt::salvage::{CutBlock, CutLog, LostBody, Remains, Salvaged};
use vigil_crdt::{CommitError, LogStore};
use vigil_crdt_rocksdb::Wreck;
use vigil_data_dir::{REBUILD_FILE, write_private};
use vigil_model::{BlockRef, Class, LogId, LogNumber};

use crate::base::error::RunError;

/// Requests and the refill both change the file.
static CHANGING: Mutex<()> = Mutex::new(());

/// The content of the file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Journal {
    pub(super) status: RebuildStatus,
    pub(super) bodies: Vec<WantedBody>,
    pub(super) headers: Vec<WantedHeader>,
    pub(super) ends: Vec<WantedEnd>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct WantedBody {
    log: String,
    seq: u64,
    class: String,
    records: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct WantedHeader {
    log: String,
    seq: u64,
}

/// A log that was cut. It is wanted until its later blocks are imported from the damaged store: that a peer has returned
/// their headers does not mean that it has their bodies.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct WantedEnd {
    log: String,
    /// Its number in the damaged store.
    number: u32,
    /// The blocks that were not copied.
    pub(super) seqs: Range<u64>,
    /// The readable events in them.
    records: u64,
}

impl WantedEnd {
    fn of(cut: &CutLog) -> WantedEnd {
        WantedEnd { log: cut.log.to_string(), number: cut.number.0, seqs: cut.from..cut.blocks, records: cut.records }
    }

    pub(super) fn log(&self) -> Option<LogId> {
        LogId::parse(&self.log)
    }

    /// Returns the number of its blocks that the store has now.
    pub(super) fn held(&self, store: &dyn LogStore) -> u64 {
        self.log().and_then(|log| store.log_head(&log)).map_or(0, |head| head.seq + 1)
    }

    /// Reads one of its blocks from the damaged store. A header that is lost there is taken from the new one.
    pub(super) fn read(
        &self,
        seq: u64,
        remains: &Remains<Wreck>,
        store: &dyn LogStore,
    ) -> Result<CutBlock, CommitError> {
        let number = self.log().and_then(|log| store.log_number(&log));
        let copy = number.and_then(|log| store.header(BlockRef { log, seq }).ok()?);
        remains.cut_block(BlockRef { log: LogNumber(self.number), seq }, copy)
    }
}

impl Journal {
    /// Returns, by class, the number of events that are not back; `None` if it is unknown.
    pub(super) fn gaps(&self) -> BTreeMap<Class, Option<u64>> {
        let gap = |class| match self.missing_events(class) {
            _ if !self.ends.is_empty() => Some((class, None)),
            0 => None,
            events => Some((class, Some(events))),
        };
        Class::ALL.into_iter().filter_map(gap).collect()
    }

    /// Reads the file; without one, nothing was rebuilt.
    pub(super) fn load(dir: &Path) -> Result<Journal, RunError> {
        let path = dir.join(REBUILD_FILE);
        let read = match std::fs::read(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Journal::default()),
            read => read.and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)),
        };
        read.map_err(|error| RunError::file("read", &path, error))
    }

    /// Changes the file durably, and returns the new status.
    pub(super) fn change(dir: &Path, change: impl FnOnce(&mut Journal)) -> Result<RebuildStatus, RunError> {
        let _alone = CHANGING.lock();
        let mut journal = Journal::load(dir)?;
        change(&mut journal);
        write_private(&dir.join(REBUILD_FILE), &serde_json::to_string(&journal).expect("plain data"))?;
        Ok(journal.status)
    }

    /// Adds what a copy has left out to what an earlier one still waits for.
    pub(super) fn add(&mut self, salvaged: &Salvaged) {
        self.add_bodies(&salvaged.lost_bodies);
        let header = |(log, seq): &(LogId, u64)| WantedHeader { log: log.to_string(), seq: *seq };
        self.headers = salvaged.lost_headers.iter().map(header).collect();
        self.ends = salvaged.cut_logs.iter().map(WantedEnd::of).collect();
    }

    /// Records that the readable blocks of a cut log are in the store, and waits for its other bodies instead.
    pub(super) fn close_end(&mut self, end: &WantedEnd, lost_bodies: &[LostBody]) {
        self.ends.retain(|other| other != end);
        self.add_bodies(lost_bodies);
        self.status.unreadable += lost_bodies.iter().map(|body| u64::from(body.records)).sum::<u64>();
        self.status.kept += end.records;
    }

    fn add_bodies(&mut self, lost_bodies: &[LostBody]) {
        for body in lost_bodies {
            let log = body.log.to_string();
            let class = body.class.to_string();
            self.bodies.push(WantedBody { log, seq: body.seq, class, records: body.records });
        }
        self.bodies.sort_by(|a, b| (&a.log, a.seq, &a.class).cmp(&(&b.log, b.seq, &b.class)));
        self.bodies.dedup();
    }

    /// Forgets what the store has got back or no longer wants, and counts the rest.
    pub(super) fn compare(&mut self, store: &dyn LogStore) {
        let heads = store.log_heads();
        let heads: std::collections::BTreeMap<String, _> = heads.iter().map(|it| (it.log.to_string(), it)).collect();
        self.bodies.retain(|body| {
            let Some(head) = heads.get(&body.log) else { return false };
            let Ok(class) = body.class.parse::<Class>() else { return false };
            head.missing[usize::from(class.number())].iter().any(|range| range.contains(&body.seq))
        });
        // Reading a damaged header also starts its repair.
        self.headers.retain(|header| {
            heads
                .get(&header.log)
                .is_some_and(|head| store.header(BlockRef { log: head.number, seq: header.seq }).is_err())
        });
        self.status.set_aside = self.ends.iter().map(|end| end.records).sum();
        self.status.missing = self.bodies.iter().map(|body| u64::from(body.records)).sum();
        let cut_off: u64 = self.ends.iter().map(|end| end.seqs.end.saturating_sub(end.held(store))).sum();
        self.status.missing_blocks = self.headers.len() as u64 + cut_off;
    }

    /// Counts the events of a class in the bodies that are not back.
    pub(super) fn missing_events(&self, class: Class) -> u64 {
        self.bodies.iter().filter(|body| body.class == class.name()).map(|body| u64::from(body.records)).sum()
    }

    /// Whether a control record is known to be missing, or may be among the blocks that were cut.
    pub(super) fn lacks_control(&self) -> bool {
        !self.ends.is_empty() || self.bodies.iter().any(|body| body.class == Class::Control.name())
    }

    pub(super) fn is_complete(&self) -> bool {
        self.bodies.is_empty() && self.headers.is_empty() && self.ends.is_empty()
    }
}
