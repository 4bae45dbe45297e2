//! Cold storage: old bodies of this node's logs are uploaded as objects to an external store and listed in the log for
//! all nodes. They are then dropped from disk, and fetched when a query asks for them.
//!
//! A node drops only what it has seen in its own cold storage, so members can use different stores, or none. A fetched
//! object is trusted if it matches its listing byte for byte and its blocks match the local headers. Unless
//! `archive.query` says otherwise, queries fetch only on request, because a fetch can be slow and cost money.

mod cache;
mod damaged_objects;
mod departure;
mod encryption;
mod erase;
mod erased_series;
mod error;
mod frozen;
mod index;
mod layout;
mod left_behind;
mod legal_holds;
mod lost;
mod orphans;
mod query;
mod removed_members;
mod repair;
mod search;
mod status;
pub(crate) mod subsystem;
mod sweep;
mod unlisted;
mod voided;
mod worker;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use crossbeam_channel::Sender;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use vigil_client::ColdStorageTransport;
use vigil_cold::index::{IndexCache, name_for, object_of};
pub(crate) use vigil_cold::object::name;
use vigil_cold::object::{self, Opened};
use vigil_cold::pack::Packer;
use vigil_crdt::control::{ColdObject, Op};
use vigil_crdt::{Layout, LogStore};
use vigil_crdt_object_store::{MARK, Objects, ObjectsError};
use vigil_encryption::envelope::stored_bytes;
use vigil_model::{Class, Hash, LogId};
use vigil_settings::ColdStorageSettings;

use self::cache::Cache;
use self::encryption::Encryption;
pub(crate) use self::error::ColdStorageError;
use self::index::IndexForm;
use self::layout::ColumnReaders;
pub(crate) use self::query::FetchedData;
pub(crate) use self::repair::Repairs;
pub(crate) use self::search::ColdMatches;
pub(crate) use self::status::ColdStorageService;
use self::status::ColdStorageTracker;
pub(crate) use self::worker::ColdStorageWorker;
use crate::base::calls::Calls;
use crate::base::clock;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::limits::{COLD_INDEX_FORMS_MAX, COLD_TRANSFER_PERMITS};
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;
use crate::base::wait;
use crate::base::writing::admin::Admin;
use crate::base::writing::message::CoreMessage;
use crate::crdt::retention::RetentionTracker;

/// How long a request may take before the store is probed, and how long the probe may take.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// What the store has under the name of a listed object.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Condition {
    /// Exactly the listed bytes.
    Sound,
    /// As many bytes as are listed, which cannot be read until they are restored.
    Frozen,
    DamagedOrGone,
}

/// This node's access to cold storage.
pub(crate) struct ColdStorage {
    settings: ColdStorageSettings,
    outbound: vigil_client::Outbound,
    identity: Arc<Identity>,
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    admin: Admin,
    calls: Calls,
    rows: Arc<PeerRows>,
    shared: Arc<Shared>,
    retention: Arc<RetentionTracker>,
    core: Sender<CoreMessage>,
    runtime: Handle,
    dir: PathBuf,
    objects: Mutex<Option<Objects>>,
    /// Serializes writing, listing and removing objects, so that erased events cannot end up in one unnoticed.
    busy: Mutex<Packer>,
    /// Whether the search for unlisted objects has run. Until then, a member may list an object that looks unlisted
    /// here.
    knows_list: AtomicBool,
    /// See [`ColdStorage::keep_on_disk_after`].
    searched_up_to: AtomicU64,
    column_readers: Mutex<ColumnReaders>,
    cache: Mutex<Cache>,
    indexes: IndexCache,
    /// By the hash of the object.
    index_forms: quick_cache::sync::Cache<Hash, IndexForm>,
    encryption: Encryption,
    /// Limits the transfers of all queries together.
    transfers: Arc<Semaphore>,
    tracker: ColdStorageTracker,
}

impl ColdStorage {
    /// Creates the handle without contacting the object store.
    pub(crate) fn new(foundation: &Foundation, retention: Arc<RetentionTracker>) -> Arc<ColdStorage> {
        let dir = foundation.settings.data_dir.clone();
        let broken = Mutex::new(damaged_objects::Broken::load(
            &dir,
            foundation.members.snapshot().cold_objects().map(object::name),
        ));
        let identity = &foundation.identity;
        let cluster = identity.home.cluster;
        let packer = Packer { cluster, node: identity.log.node, layout: Layout::Frames, trees: BTreeMap::new() };
        let cold_storage = Arc::new(ColdStorage {
            settings: foundation.settings.cold_storage.clone(),
            outbound: foundation.settings.outbound.clone(),
            identity: identity.clone(),
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            admin: foundation.admin.clone(),
            calls: foundation.calls.clone(),
            rows: foundation.rows.clone(),
            shared: foundation.shared.clone(),
            retention,
            core: foundation.admin.core.clone(),
            runtime: foundation.runtime.clone(),
            column_readers: Mutex::new(ColumnReaders::load(&dir)),
            dir,
            objects: Mutex::default(),
            busy: Mutex::new(packer),
            knows_list: AtomicBool::new(false),
            searched_up_to: AtomicU64::new(u64::MAX),
            cache: Mutex::default(),
            indexes: IndexCache::default(),
            index_forms: quick_cache::sync::Cache::new(COLD_INDEX_FORMS_MAX),
            encryption: Encryption::default(),
            transfers: Arc::new(Semaphore::new(COLD_TRANSFER_PERMITS as usize)),
            tracker: ColdStorageTracker { broken, ..ColdStorageTracker::default() },
        });
        cold_storage.serve_departures(&foundation.calls);
        cold_storage
    }

    /// Returns whether cold storage is configured.
    pub(crate) fn is_on(&self) -> bool {
        !self.settings.location.to.is_empty()
    }

    /// Keeps the blocks that arrived after a local sequence number on the disk, because the filters for late events have
    /// yet to search them, and do not search cold storage.
    pub(crate) fn keep_on_disk_after(&self, local_seq: u64) {
        self.searched_up_to.store(local_seq, Ordering::Release);
    }

    /// Returns whether queries read cold storage without asking for it (`archive.query: always`).
    pub(crate) fn is_in_every_query(&self) -> bool {
        self.is_on() && self.settings.in_every_query
    }

    /// Returns the object store if it has the marker or may be initialized: an unmounted directory would look as if
    /// every object were lost.
    fn objects(&self) -> Result<Objects, ColdStorageError> {
        let objects = self.opened()?;
        let control = self.members.snapshot();
        let me = self.members.me();
        let is_new = !control.cold_objects().any(|object| object.log.node == me);
        if self.wait(objects.is_marked(is_new))? {
            return Ok(objects);
        }
        Err(ColdStorageError::NotMounted { to: self.settings.location.to.clone() })
    }

    /// Returns the object store without checking its contents, opening it if needed.
    fn opened(&self) -> Result<Objects, ColdStorageError> {
        if !self.is_on() {
            return Err(ColdStorageError::NotConfigured);
        }
        let mut objects = self.objects.lock();
        if let Some(objects) = &*objects {
            return Ok(objects.clone());
        }
        let carrier = Arc::new(ColdStorageTransport::new(self.outbound.clone()).map_err(ColdStorageError::Transport)?);
        let opened = Objects::open(&self.settings.location, carrier)?;
        Ok(objects.insert(opened).clone())
    }

    /// Blocks on an object store operation, unless the node stops.
    fn wait<T>(&self, operation: impl Future<Output = Result<T, ObjectsError>>) -> Result<T, ColdStorageError> {
        self.runtime.block_on(async {
            tokio::select! {
                answer = operation => {
                    if answer.is_ok() {
                        self.note_silence(false);
                    }
                    Ok(answer?)
                }
                never = self.watch_for_silence() => match never {},
                () = self.shared.stopping.wait() => Err(ColdStorageError::Stopping),
            }
        })
    }

    /// A large transfer may take long, so a small request beside it shows whether the store still answers.
    async fn watch_for_silence(&self) -> Infallible {
        loop {
            wait::before_retry(SILENCE_MAX).await;
            let Ok(objects) = self.opened() else { continue };
            let answer = tokio::time::timeout(SILENCE_MAX, objects.size(MARK)).await;
            self.note_silence(answer.is_err());
        }
    }

    fn is_stopping(&self) -> bool {
        self.shared.is_stopping()
    }

    /// Returns whether all unretired bodies of a class of a log below `until` are in cold storage.
    pub(crate) fn has_below(&self, log: &LogId, class: Class, until: u64) -> bool {
        let control = self.members.snapshot();
        self.store
            .log_head(log)
            .is_some_and(|head| self.view(&control, clock::now()).has_all_below(&head, class, until))
    }

    /// Fetches an object and verifies it against local data. An object that fails is not used, and is reported in the
    /// status.
    fn fetch(&self, listed: &ColdObject) -> Result<Opened, ColdStorageError> {
        let objects = self.opened()?;
        let name = name(listed);
        let opened = match self.wait(objects.size(&name))? {
            None => Err(self.objects().err().unwrap_or_else(|| self.not_found(listed))),
            Some(size) => {
                let bytes = if has_size(listed, size) { self.download(&name, listed.bytes)? } else { None };
                let bytes = bytes.unwrap_or_default();
                object::open(&*self.store, listed, &bytes).map_err(|source| {
                    self.tracker.damaged.fetch_add(1, Ordering::Relaxed);
                    ColdStorageError::Damaged { name: name.clone(), source }
                })
            }
        };
        match &opened {
            Ok(_) => {
                self.tracker.broken.lock().remove(&name);
                self.tracker.awaited.lock().remove(&name);
            }
            // Report the original error.
            Err(_) => drop(self.check(listed)),
        }
        opened
    }

    /// Returns the error for an object that this node's store does not have.
    fn not_found(&self, listed: &ColdObject) -> ColdStorageError {
        let name = name(listed);
        let author = listed.log.node;
        if author == self.members.me() {
            return ColdStorageError::Gone { name };
        }
        match self.members.snapshot().active(&author) {
            true => ColdStorageError::InOtherStore { name, author: self.members.name(&author) },
            false => ColdStorageError::LeftWithAuthor { name, author: self.members.name(&author) },
        }
    }

    /// Reads and decrypts an object with at most `most` bytes of content; `None` if it does not exist.
    fn download(&self, name: &str, most: u64) -> Result<Option<Vec<u8>>, ColdStorageError> {
        let bytes = match self.wait(self.opened()?.get(name, stored_bytes(most))) {
            Err(error) if error.is_frozen() => return Err(ColdStorageError::Frozen { name: name.to_owned() }),
            bytes => bytes?,
        };
        if let Some(bytes) = &bytes {
            self.tracker.fetched.fetch_add(bytes.len() as u64, Ordering::Relaxed);
            self.tracker.objects_fetched.fetch_add(1, Ordering::Relaxed);
        }
        bytes.map(|stored| self.decode(name, stored)).transpose()
    }

    /// Compares an object in this node's store with its listing.
    fn condition(&self, listed: &ColdObject) -> Result<Condition, ColdStorageError> {
        let name = name(listed);
        if !self.wait(self.opened()?.size(&name))?.is_some_and(|size| has_size(listed, size)) {
            return Ok(Condition::DamagedOrGone);
        }
        match self.download(&name, listed.bytes) {
            Ok(Some(bytes)) if object::hash(&bytes) == listed.hash => Ok(Condition::Sound),
            Ok(_) => Ok(Condition::DamagedOrGone),
            Err(error) if error.is_frozen() => Ok(Condition::Frozen),
            Err(error) => Err(error),
        }
    }

    /// Returns whether an object can be relied on, and remembers the result for status and doctor.
    pub(crate) fn check(&self, listed: &ColdObject) -> Result<bool, ColdStorageError> {
        let name = name(listed);
        match self.condition(listed)? {
            Condition::Sound => {
                self.tracker.broken.lock().remove(&name);
                return Ok(true);
            }
            // It was read back after its upload. A bucket may freeze every object, so waiting would fill the disk.
            Condition::Frozen => return Ok(!self.tracker.broken.lock().names().contains(&name)),
            Condition::DamagedOrGone => {}
        }
        // An unmounted directory says nothing about its objects.
        self.objects()?;
        // Other nodes may use their own object stores, and an erasure may have replaced the object in the meantime.
        if self.is_listed(listed) && listed.log.node == self.members.me() {
            self.tracker.broken.lock().insert(name);
        }
        Ok(false)
    }

    fn is_listed(&self, listed: &ColdObject) -> bool {
        self.members.snapshot().cold_objects_of(&listed.log, listed.class).any(|object| object == listed)
    }

    /// Verifies an object, uploads it, reads it back, indexes it, and lists it. Nothing relies on it until it is listed.
    fn upload(&self, listed: ColdObject, bytes: Vec<u8>) -> Result<(), ColdStorageError> {
        if self.admin.is_departing() {
            return Err(ColdStorageError::Departing);
        }
        let objects = self.objects()?;
        let name = name(&listed);
        // Later checks compare hashes only, so nothing may be listed that a query would refuse.
        let opened = object::open(&*self.store, &listed, &bytes)
            .map_err(|source| ColdStorageError::NotWritten { name: name.clone(), source })?;
        let writing = self.writing()?;
        self.wait(objects.put(&name, writing.encode(bytes)?))?;
        let back = self.wait(objects.get(&name, stored_bytes(listed.bytes)))?.unwrap_or_default();
        if object::hash(&self.decode(&name, back)?) != listed.hash {
            return Err(ColdStorageError::ReadsBackDifferently { name });
        }
        self.write_index(&listed, &opened, &writing)?;
        self.list(vec![listed])?;
        self.tracker.broken.lock().remove(&name);
        self.tracker.uploaded.fetch_add(listed.bytes, Ordering::Relaxed);
        tracing::info!(name, records = listed.records, bytes = listed.bytes, "uploaded bodies to cold storage");
        Ok(())
    }

    /// Lists sorted objects of this node or of one removed member.
    fn list(&self, objects: Vec<ColdObject>) -> Result<(), ColdStorageError> {
        let is_own = objects.iter().all(|object| object.log.node == self.members.me());
        self.change(if is_own { Op::ColdObjects { objects } } else { Op::ReplaceObjects { objects } })
    }

    /// Removes an object that is no longer needed and its index, or an index alone.
    fn remove(&self, name: &str) -> Result<(), ColdStorageError> {
        if object_of(name).is_none() {
            self.wait(self.opened()?.remove(&name_for(name)))?;
        }
        self.wait(self.opened()?.remove(name))?;
        self.tracker.broken.lock().remove(name);
        self.tracker.awaited.lock().remove(name);
        Ok(())
    }

    /// Writes a control record, which is in effect on return.
    fn change(&self, op: Op) -> Result<(), ColdStorageError> {
        self.runtime.block_on(async {
            tokio::select! {
                changed = self.admin.change(op) => changed.map(drop).map_err(ColdStorageError::NotListed),
                () = self.shared.stopping.wait() => Err(ColdStorageError::Stopping),
            }
        })
    }
}

/// Whether a file of this size can be a listed object, encrypted or not.
fn has_size(listed: &ColdObject, size: u64) -> bool {
    size == listed.bytes || size == stored_bytes(listed.bytes)
}
