//! Saves the readable events of cut logs as NDJSON, before the damaged store is deleted.
//!
//! Without the lost header before them, their blocks can never join their log again. `vigil ingest` loads them as new
//! events.

use std::collections::btree_map::Entry as MapEntry;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{DirBuilder, File};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use vigil_backend::RebuildStatus;
use vigil_crdt::control::{self, Entry, LoadedBlock, Op};
use vigil_crdt::salvage::Remains;
use vigil_crdt::{CommitError, LogStore};
use vigil_crdt_rocksdb::{Options, Wreck};
use vigil_data_dir::{RESCUE_DRAFT_DIR, RESCUED_PREFIX};
use vigil_index::Row;
use vigil_model::{Class, EventId, LogId};
use vigil_query::Permission;

use super::copy::{open_remains, remove_dir, rename};
use super::journal::WantedEnd;
use crate::base::clock;
use crate::base::cluster::identity::Identity;
use crate::base::error::RunError;
use crate::crdt::interest::fold;

/// What became of the events of cut logs that the new store lacks.
#[derive(Default)]
pub(super) struct Rescued {
    saved: u64,
    /// The directory of the saved events.
    dir: Option<PathBuf>,
    /// Events that a readable header lists, in bodies that cannot be read.
    unreadable: u64,
}

impl Rescued {
    pub(super) fn add_to(self, status: &mut RebuildStatus) {
        status.unreadable += self.unreadable;
        status.missing += self.unreadable;
        if let Some(dir) = self.dir {
            status.saved = self.saved;
            status.saved_to = dir.display().to_string();
        }
    }
}

/// Writes the events that only the damaged store has into a new directory in `dir`; durable on return.
pub(super) fn save(
    dir: &Path,
    options: &Options,
    store: &dyn LogStore,
    ends: &[WantedEnd],
) -> Result<Rescued, RunError> {
    if ends.is_empty() {
        return Ok(Rescued::default());
    }
    let Some(remains) = open_remains(dir, options)? else { return Ok(Rescued::default()) };
    let draft = dir.join(RESCUE_DRAFT_DIR);
    let identity = Identity::load(dir, "")?;
    let written = Rescue { identity: &identity, remains, store, ends }.write(&draft);
    let mut rescued = written.or_else(|error| {
        remove_dir(&draft)?;
        Err(RunError::file("write", &draft, error))
    })?;
    if rescued.saved == 0 {
        return remove_dir(&draft).map(|()| rescued);
    }
    let path = dir.join(format!("{RESCUED_PREFIX}{}", clock::now().millis()));
    rename(&draft, &path)?;
    rescued.dir = Some(path);
    Ok(rescued)
}

struct Rescue<'a> {
    identity: &'a Identity,
    remains: Remains<Wreck>,
    store: &'a dyn LogStore,
    ends: &'a [WantedEnd],
}

impl Rescue<'_> {
    fn write(&self, dir: &Path) -> io::Result<Rescued> {
        let erased = self.erased().map_err(io::Error::other)?;
        let mut files = ClassFiles::create(dir)?;
        let mut rescued = Rescued::default();
        let permission = Permission::everything();
        for (end, log, seq) in self.blocks() {
            let block = end.read(seq, &self.remains, self.store).map_err(io::Error::other)?;
            let lost = block.lost_bodies.iter().filter(|body| self.lacks(&log, seq, body.class));
            rescued.unreadable += lost.map(|body| u64::from(body.records)).sum::<u64>();
            for (class, body) in block.bodies {
                if class == Class::Control || !self.lacks(&log, seq, class) {
                    continue;
                }
                let records = self.remains.records(class, &body).map_err(io::Error::other)?;
                for (offset, record) in (0..).zip(records.iter()) {
                    let id = EventId { log, seq, class, offset };
                    if erased.contains(&id) {
                        continue;
                    }
                    if let Some(row) = record.and_then(|record| Row::event(id, &record, &permission)) {
                        files.add(class, &row)?;
                        rescued.saved += 1;
                    }
                }
            }
        }
        files.finish()?;
        Ok(rescued)
    }

    /// Returns the blocks that were not copied.
    fn blocks(&self) -> impl Iterator<Item = (&WantedEnd, LogId, u64)> {
        let named = self.ends.iter().filter_map(|end| Some((end, end.log()?)));
        named.flat_map(|(end, log)| end.seqs.clone().map(move |seq| (end, log, seq)))
    }

    /// Whether the new store has not got a body back.
    fn lacks(&self, log: &LogId, seq: u64, class: Class) -> bool {
        self.store.log_head(log).is_none_or(|head| {
            seq > head.seq || head.missing[usize::from(class.number())].iter().any(|range| range.contains(&seq))
        })
    }

    /// Returns the events that erasures name, including erasures that only the damaged store has.
    fn erased(&self) -> Result<BTreeSet<EventId>, CommitError> {
        let (mut blocks, _) = control::load_sound(self.store).map_err(|error| CommitError::Io(error.to_string()))?;
        for (end, log, seq) in self.blocks() {
            let bodies = end.read(seq, &self.remains, self.store)?.bodies;
            if let Some((class, body)) = bodies.iter().find(|(class, _)| *class == Class::Control) {
                blocks.push(LoadedBlock::read(log, seq, &self.remains.records(*class, body)?));
            }
        }
        let control = fold(self.identity, &blocks);
        blocks.retain(|block| control.is_trusted(&block.log, block.seq));
        Ok(blocks.iter().flat_map(|block| named_events(&block.entries)).collect())
    }
}

/// Returns the events that the erasure requests among these records name.
fn named_events(entries: &[Entry]) -> Vec<EventId> {
    let mut events = Vec::new();
    for entry in entries {
        let Op::Erase { targets, .. } = &entry.record.op else { continue };
        for target in targets {
            let id = |offset: &u32| EventId { log: target.log, seq: target.seq, class: target.class, offset: *offset };
            events.extend(target.offsets.iter().map(id));
        }
    }
    events
}

/// A private directory with one NDJSON file for each class.
struct ClassFiles<'a> {
    dir: &'a Path,
    files: BTreeMap<Class, BufWriter<File>>,
}

impl<'a> ClassFiles<'a> {
    fn create(dir: &'a Path) -> io::Result<ClassFiles<'a>> {
        DirBuilder::new().mode(0o700).create(dir)?;
        Ok(ClassFiles { dir, files: BTreeMap::new() })
    }

    fn add(&mut self, class: Class, row: &Row) -> io::Result<()> {
        let file = match self.files.entry(class) {
            MapEntry::Occupied(open) => open.into_mut(),
            MapEntry::Vacant(place) => {
                let path = self.dir.join(format!("{class}.ndjson"));
                place.insert(BufWriter::new(File::options().write(true).create_new(true).mode(0o600).open(path)?))
            }
        };
        let mut line = Vec::new();
        row.write_json(&mut line);
        line.push(b'\n');
        file.write_all(&line)
    }

    fn finish(self) -> io::Result<()> {
        for file in self.files.into_values() {
            file.into_inner()?.sync_all()?;
        }
        vigil_os::sync_dir(self.dir)
    }
}
