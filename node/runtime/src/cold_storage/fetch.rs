//! Reads cold storage for queries: fetches, verifies and caches objects.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{File, OpenOptions};
use std::io::{Read, Seek, SeekFrom, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use vigil_backend::Missing;
use vigil_crdt::LogStore;
use vigil_crdt::control::{ColdObject, Control};
use vigil_index::{Posting, SourceError};
use vigil_model::ranges;
use vigil_model::{BlockRef, BodyRef, Class, Hash, LogId, LogNumber, Records, Timestamp};
use vigil_query::TimeRange;

use super::ColdStorage;
use super::error::ColdStorageError;
use super::object::Opened;
use crate::retention::legal_holds::LegalHolds;

/// Hash domain for numbering logs that are not stored locally.
const UNHELD_DOMAIN: &str = "vigil log that is not held v1";
/// Maximum number of unreadable objects reported.
const NAMED_MAX: usize = 8;

/// The bodies of a verified object, in an unlinked file that disappears with its last reader.
struct Fetched {
    file: Mutex<File>,
    /// Locations of the bodies, by block seq.
    places: BTreeMap<u64, Place>,
    bytes: u64,
}

/// The location of a body in the file.
struct Place {
    at: u64,
    length: usize,
    /// The earliest and latest event time in the body.
    times: (Timestamp, Timestamp),
}

impl Fetched {
    fn keep(opened: &Opened, class: Class, mut file: File) -> std::io::Result<Fetched> {
        let mut places = BTreeMap::new();
        let mut bytes = 0;
        for (seq, digest, packed) in opened.bodies(class) {
            file.write_all(packed)?;
            places.insert(seq, Place { at: bytes, length: packed.len(), times: (digest.first, digest.last) });
            bytes += packed.len() as u64;
        }
        Ok(Fetched { file: Mutex::new(file), places, bytes })
    }

    /// Reads the body of a block, if it is in the object.
    fn read(&self, seq: u64) -> std::io::Result<Option<Vec<u8>>> {
        let Some(place) = self.places.get(&seq) else { return Ok(None) };
        let mut packed = vec![0; place.length];
        let mut file = self.file.lock();
        file.seek(SeekFrom::Start(place.at))?;
        file.read_exact(&mut packed)?;
        Ok(Some(packed))
    }
}

/// LRU cache of fetched objects, most recently used last.
#[derive(Default)]
pub(super) struct Cache(VecDeque<(Hash, Arc<Fetched>)>);

impl Cache {
    fn take(&mut self, hash: &Hash) -> Option<Arc<Fetched>> {
        let at = self.0.iter().position(|(known, _)| known == hash)?;
        let entry = self.0.remove(at)?;
        self.0.push_back(entry.clone());
        Some(entry.1)
    }

    fn put(&mut self, hash: Hash, fetched: Arc<Fetched>, most: u64) {
        self.0.push_back((hash, fetched));
        while self.0.iter().map(|(_, fetched)| fetched.bytes).sum::<u64>() > most {
            self.0.pop_front();
        }
    }

    /// Clears the cache after an erasure in cold storage.
    pub(super) fn clear(&mut self) {
        self.0.clear();
    }
}

/// The data that one query fetched from cold storage.
pub(crate) struct FetchedData {
    store: Arc<dyn LogStore>,
    control: Arc<Control>,
    legal_holds: LegalHolds,
    class: Class,
    /// Logs with no local blocks, by the numbers assigned to them for this query.
    unheld: BTreeMap<LogNumber, LogId>,
    bodies: BTreeMap<BlockRef, Arc<Fetched>>,
    postings: Vec<Posting>,
    objects: Vec<Hash>,
    /// The blocks that these objects span.
    seqs: BTreeMap<LogNumber, ranges::Ranges>,
    /// Errors for objects that could not be fetched.
    problems: Vec<String>,
}

impl FetchedData {
    /// Returns the log for an assigned number, if it has no local blocks.
    pub(crate) fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.unheld.get(&number).copied()
    }

    /// Returns the number assigned to such a log.
    pub(crate) fn log_number(&self, log: &LogId) -> Option<LogNumber> {
        self.unheld.iter().find(|(_, known)| *known == log).map(|(number, _)| *number)
    }

    /// Returns a log's number. A log without local blocks gets one derived from its id, so that it is the same for the
    /// next page.
    fn number(&mut self, log: &LogId) -> LogNumber {
        if let Some(number) = self.store.log_number(log).or_else(|| self.log_number(log)) {
            return number;
        }
        let hash = Hash::of(UNHELD_DOMAIN, log.to_string().as_bytes());
        let derived = u32::from_le_bytes(*hash.0.first_chunk().expect("a hash is longer than a number"));
        // Set the top bit: the store numbers its logs from 0.
        let mut number = LogNumber(derived | 1 << 31);
        while self.unheld.contains_key(&number) {
            number = LogNumber(number.0.wrapping_add(1) | 1 << 31);
        }
        self.unheld.insert(number, *log);
        number
    }

    /// Returns the seqs of a log that the fetched objects span.
    pub(crate) fn seqs(&self, log: LogNumber) -> ranges::Ranges {
        ranges::normalise(self.seqs.get(&log).cloned().unwrap_or_default())
    }

    /// Returns the postings of the fetched bodies.
    pub(crate) fn postings<'a>(&'a self, class: Class, time: &'a TimeRange) -> impl Iterator<Item = Posting> + 'a {
        let wanted = move |posting: &&Posting| self.class == class && time.overlaps(posting.first, posting.last);
        self.postings.iter().filter(wanted).copied()
    }

    /// Returns a body without the erased events that are still in the object; `None` if it was not fetched.
    pub(crate) fn records(&self, BodyRef { block, class }: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        if class != self.class {
            return Ok(None);
        }
        let Some(fetched) = self.bodies.get(&block) else { return Ok(None) };
        let packed = fetched.read(block.seq);
        let failed = |error: std::io::Error| SourceError::Failed(format!("cannot read a fetched object: {error}"));
        let Some(packed) = packed.map_err(failed)? else { return Ok(None) };
        let (_, records) =
            self.store.decode(class, &packed).map_err(|error| SourceError::Corrupt(error.to_string()))?;
        let log = self.store.log_id(block.log).or_else(|| self.log_id(block.log));
        let erased = log.map_or(&[][..], |log| self.control.erasures().offsets(&log, block.seq, class));
        Ok(Some(Arc::new(records.erase(&self.legal_holds.free(class, erased, &records)))))
    }
}

impl ColdStorage {
    /// Fetches the objects that a query of `class` and `time` needs and that are not local, newest first, up to the
    /// cache size. Fetches nothing unless `wanted`.
    pub(crate) fn fetch_for_query(
        &self,
        wanted: bool,
        class: Class,
        time: &TimeRange,
        stop: &AtomicBool,
    ) -> FetchedData {
        let control = self.members.snapshot();
        let legal_holds = if wanted { LegalHolds::read(control.holds(), &*self.store) } else { LegalHolds::default() };
        let mut data = FetchedData {
            store: self.store.clone(),
            control: control.clone(),
            legal_holds,
            class,
            unheld: BTreeMap::new(),
            bodies: BTreeMap::new(),
            postings: Vec::new(),
            objects: Vec::new(),
            seqs: BTreeMap::new(),
            problems: Vec::new(),
        };
        if !wanted {
            return data;
        }
        let mut budget = self.settings.cache;
        for object in self.lacking(&control, class, time) {
            if stop.load(Ordering::Relaxed) || object.bytes > budget {
                break;
            }
            budget -= object.bytes;
            match self.fetch_cached(&object) {
                Ok(fetched) => self.add(&mut data, &object, &fetched),
                Err(error) => {
                    self.tracker.failures.fetch_add(1, Ordering::Relaxed);
                    data.problems.push(error.to_string());
                }
            }
            if data.problems.len() >= NAMED_MAX {
                break;
            }
        }
        data
    }

    /// Returns what a result is missing because it is only in cold storage.
    pub(crate) fn missing(&self, data: &FetchedData, time: &TimeRange) -> Vec<Missing> {
        let control = self.members.snapshot();
        let mut left = self.lacking(&control, data.class, time);
        left.retain(|object| !data.objects.contains(&object.hash));
        let Some(oldest) = left.iter().map(|object| object.first).min() else { return Vec::new() };
        let row = |reason: String, events: Option<u64>, oldest: Option<Timestamp>| Missing {
            node: self.members.name(&self.members.me()),
            behind_events: events,
            oldest_missing: oldest.map(|at| at.to_string()),
            last_heard: None,
            reason,
            kind: vigil_backend::MissingKind::Archived,
        };
        let hint = match (data.problems.is_empty(), data.objects.is_empty()) {
            (false, _) => "some of it could not be fetched",
            (true, false) => "not all of it could be fetched: narrow the time, or raise archive.cache",
            (true, true) => "query with archive=true (vigil query --archive)",
        };
        let events = left.iter().map(|object| object.records).sum();
        let all = row(format!("archived: these events lie in the archive; {hint}"), Some(events), Some(oldest));
        let problems = data.problems.iter().map(|why| row(format!("archived: {why}"), None, None));
        std::iter::once(all).chain(problems).collect()
    }

    /// Returns the objects that have bodies missing locally, newest first.
    pub(super) fn lacking(&self, control: &Control, class: Class, time: &TimeRange) -> Vec<ColdObject> {
        let mut heads = BTreeMap::new();
        let mut lacks = |object: &&ColdObject| {
            let head = heads.entry(object.log).or_insert_with(|| self.store.log_head(&object.log));
            if object.until > head.as_ref().map_or(0, |head| head.seq + 1) {
                // No node has these blocks any more. Blocks beyond the end of a log do not count.
                let end = control.bound(&object.log).unwrap_or(u64::MAX);
                return object.until <= end && !control.is_forked(&object.log, object.until - 1);
            }
            head.as_ref().is_some_and(|head| ranges::touches(&head.absent_seqs(class), &(object.from..object.until)))
        };
        let about = |object: &&ColdObject| object.class == class && time.overlaps(object.first, object.last);
        let mut objects: Vec<ColdObject> = control.cold_objects().filter(about).filter(&mut lacks).copied().collect();
        objects.sort_by_key(|object| std::cmp::Reverse((object.last, object.until)));
        objects
    }

    fn fetch_cached(&self, object: &ColdObject) -> Result<Arc<Fetched>, ColdStorageError> {
        if let Some(fetched) = self.cache.lock().take(&object.hash) {
            return Ok(fetched);
        }
        let opened = self.fetch(object)?;
        let file = self.temporary_file().map_err(ColdStorageError::Cache)?;
        let kept = Fetched::keep(&opened, object.class, file);
        let fetched = kept.map_err(ColdStorageError::Cache)?;
        let fetched = Arc::new(fetched);
        self.cache.lock().put(object.hash, fetched.clone(), self.settings.cache);
        Ok(fetched)
    }

    /// Creates an unlinked temporary file, which a crash does not leave behind.
    fn temporary_file(&self) -> std::io::Result<File> {
        let path = self.dir.join(format!("archive.{:?}.fetched", std::thread::current().id()));
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(&path)?;
        std::fs::remove_file(&path)?;
        Ok(file)
    }

    /// Adds an object's bodies, except those that are stored locally.
    fn add(&self, data: &mut FetchedData, object: &ColdObject, fetched: &Arc<Fetched>) {
        data.objects.push(object.hash);
        let log = data.number(&object.log);
        data.seqs.entry(log).or_default().push(object.from..object.until);
        for (seq, place) in &fetched.places {
            let block = BlockRef { log, seq: *seq };
            if let Ok(None) = self.store.erased(block, object.class) {
                // 0 precedes every local sequence number that a cursor can name.
                data.postings.push(Posting::unindexed(
                    BodyRef { block, class: object.class },
                    0,
                    TimeRange::ALL,
                    place.times,
                ));
                data.bodies.insert(block, fetched.clone());
            }
        }
    }
}
