//! Status and metrics of cold storage.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::Mutex;
use vigil_backend::{Boxed, ClusterFailure, EncryptArchive, FailureKind, Metrics, ObjectStatus, TierStatus, fail};
use vigil_cold::object::{ObjectName, name};
use vigil_crdt::control::ColdObject;
use vigil_model::ranges::{self, Ranges};
use vigil_model::units::events_text;
use vigil_model::{Class, LogId, NodeId};
use vigil_respond::MemberProblem;

use super::ColdStorage;
use super::damaged_objects::Broken;
use super::frozen::Awaited;
use super::left_behind::Strays;
use crate::base::health::Problem;
use crate::base::task::{blocking, flat};

/// Maximum number of objects that the status asks to restore.
const TO_RESTORE_MAX: usize = 10_000;
/// The warning about a versioned bucket.
const KEEPS_VERSIONS: &str = "the bucket keeps old versions of objects, so erased and expired events stay in it; let \
    old versions expire by a rule of the bucket (on Azure and Google Cloud, check soft delete too), and then set \
    archive.old_versions_expire";

/// Cold storage counters and problems of this process.
#[derive(Default)]
pub(super) struct ColdStorageTracker {
    /// Bytes uploaded.
    pub(super) uploaded: AtomicU64,
    /// Bytes downloaded.
    pub(super) fetched: AtomicU64,
    /// Number of objects downloaded.
    pub(super) objects_fetched: AtomicU64,
    /// Number of requests for a part of an index.
    pub(super) index_reads: AtomicU64,
    /// Number of times that an index spared a query an object.
    pub(super) ruled_out: AtomicU64,
    /// Number of objects that did not match their listing.
    pub(super) damaged: AtomicU64,
    /// Number of failed operations.
    pub(super) failures: AtomicU64,
    /// Why uploads are failing; empty while they work.
    pub(super) problem: Mutex<String>,
    /// Whether a request is waiting for a store that answers nothing.
    pub(super) is_silent: AtomicBool,
    /// Objects found damaged or missing.
    pub(super) broken: Mutex<Broken>,
    pub(super) awaited: Mutex<Awaited>,
    /// The objects of each removed member that were not in this node's store at the last pass, sorted as they are
    /// listed.
    pub(super) not_in_store: Mutex<BTreeMap<NodeId, Vec<ColdObject>>>,
    pub(super) strays: Mutex<Strays>,
    /// This node's expired objects that the last sweep has spared.
    pub(super) put_back: Mutex<Vec<String>>,
    /// Whether the bucket was found to keep old versions.
    pub(super) keeps_versions: AtomicBool,
}

impl ColdStorageTracker {
    /// Says why the store cannot be used; empty if it can.
    fn failure(&self) -> String {
        let problem = self.problem.lock().clone();
        let is_only_silent = problem.is_empty() && self.is_silent.load(Ordering::Relaxed);
        if is_only_silent { "the store does not answer".to_owned() } else { problem }
    }

    /// Describes the current problem; empty if there is none.
    fn describe(&self) -> String {
        let problem = self.failure();
        let awaited = self.awaited.lock().describe();
        let broken = self.broken.lock();
        let broken = broken.names();
        match broken.first() {
            Some(first) if problem.is_empty() => {
                let more = if broken.len() > 1 { format!(" and {} more", broken.len() - 1) } else { String::new() };
                format!("damaged or gone: object {first}{more}; put sound copies there, or see: vigil archive verify")
            }
            None if problem.is_empty() => awaited.unwrap_or_default(),
            _ => problem,
        }
    }
}

impl ColdStorage {
    pub(super) fn note_silence(&self, is_silent: bool) {
        if self.tracker.is_silent.swap(is_silent, Ordering::Relaxed) != is_silent {
            self.report_health();
        }
    }

    /// Reports a failure as a problem of the node, which opens an incident if it lasts.
    pub(super) fn report_health(&self) {
        let failure = Some(self.tracker.failure()).filter(|failure| !failure.is_empty());
        let problem =
            failure.map(|failure| Problem::warning(format!("archive: {failure}"), "see: vigil archive status"));
        self.shared.health.report(MemberProblem::ColdStorage, problem);
    }

    /// Returns the warnings for the operator, apart from that of [`ColdStorage::report_health`].
    pub(crate) fn warnings(&self) -> Vec<String> {
        let is_reported = !self.tracker.failure().is_empty();
        let problem = Some(self.tracker.describe()).filter(|problem| !problem.is_empty() && !is_reported);
        let versions = self.keeps_erased_events().then(|| KEEPS_VERSIONS.to_owned());
        let warnings = problem.into_iter().chain(versions).chain(self.stray_texts()).chain(self.encryption_warnings());
        warnings.map(|warning| format!("archive: {warning}")).collect()
    }

    fn keeps_erased_events(&self) -> bool {
        self.tracker.keeps_versions.load(Ordering::Relaxed) && !self.settings.old_versions_expire
    }

    /// Returns what the operator should know although cold storage works.
    fn notes(&self) -> Vec<String> {
        let mut notes: Vec<String> =
            self.keeps_erased_events().then(|| KEEPS_VERSIONS.to_owned()).into_iter().collect();
        let row_readers = if self.is_on() { self.row_readers() } else { Vec::new() };
        if let Some(member) = row_readers.first() {
            let member = self.members.name(member);
            notes.push(format!("new objects hold rows, which take more space, until {member} is upgraded or connects"));
        }
        for (author, objects) in self.tracker.not_in_store.lock().iter() {
            notes.push(format!(
                "the objects with {} of the removed member {} are not in this store; unless another member's store has \
                 them, copy the directory {author} here from the store that it used",
                events_text(objects.iter().map(|object| object.records).sum()),
                self.members.name(author),
            ));
        }
        notes.extend(self.stray_texts());
        notes.extend(self.encryption_warnings());
        notes.extend(self.other_recovery_keys());
        notes
    }

    /// Contacts the object store, and returns the error if it cannot be read.
    pub(crate) fn unreachable(&self) -> Option<String> {
        if !self.is_on() {
            return None;
        }
        self.objects().err().map(|error| error.to_string())
    }

    /// `archive.to`
    pub(crate) fn location(&self) -> &str {
        &self.settings.location.to
    }

    /// Returns the listed objects, except those found damaged or missing.
    pub(crate) fn sound_objects(&self) -> Vec<ColdObject> {
        let control = self.members.snapshot();
        let broken = self.tracker.broken.lock();
        control.cold_objects().filter(|object| !broken.names().contains(&name(object))).copied().collect()
    }

    /// Returns the listed objects found damaged or missing.
    pub(super) fn broken_objects(&self) -> Vec<ColdObject> {
        let control = self.members.snapshot();
        let broken = self.tracker.broken.lock();
        let listed = control.cold_objects().take_while(|_| !broken.names().is_empty());
        listed.filter(|object| broken.names().contains(&name(object))).copied().collect()
    }

    /// Returns the listed objects that some member can read, split into intact ones and those found damaged or missing.
    pub(crate) fn reachable_objects(&self) -> (Vec<ColdObject>, Vec<ColdObject>) {
        let control = self.members.snapshot();
        let broken = self.tracker.broken.lock();
        let not_in_store = self.tracker.not_in_store.lock();
        let is_elsewhere = |object: &ColdObject| {
            not_in_store
                .get(&object.log.node)
                .is_some_and(|all| all.binary_search_by_key(&ObjectName::of(object), ObjectName::of).is_ok())
        };
        let is_reachable =
            |object: &&ColdObject| control.active(&object.log.node) || (self.is_on() && !is_elsewhere(object));
        control.cold_objects().filter(is_reachable).copied().partition(|object| !broken.names().contains(&name(object)))
    }

    /// Returns the seqs of each log whose bodies of a class are in intact objects that some member can read.
    pub(crate) fn archived_within_reach(&self, class: Class) -> BTreeMap<LogId, Ranges> {
        let mut archived: BTreeMap<LogId, Ranges> = BTreeMap::new();
        let (intact, _) = self.reachable_objects();
        for object in intact.iter().filter(|object| object.class == class) {
            archived.entry(object.log).or_default().push(object.from..object.until);
        }
        archived.into_iter().map(|(log, seqs)| (log, ranges::normalise(seqs))).collect()
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let status = self.summary();
        let is_unused = !self.is_on() && status.objects == 0;
        if is_unused {
            return;
        }
        metrics.gauge("vigil_archive_objects", "Objects in cold storage, from all nodes.", status.objects);
        metrics.gauge("vigil_archive_bytes", "Total size of the objects in cold storage.", status.bytes);
        metrics.gauge("vigil_archive_events", "Events in cold storage.", status.events);
        metrics.counter("vigil_archive_uploaded_bytes_total", "Bytes uploaded to cold storage.", status.uploaded);
        metrics.counter("vigil_archive_fetched_bytes_total", "Bytes downloaded from cold storage.", status.fetched);
        let tracker = &self.tracker;
        for (name, help, counter) in [
            ("vigil_archive_fetched_objects_total", "Objects downloaded from cold storage.", &tracker.objects_fetched),
            ("vigil_archive_index_reads_total", "Requests for parts of indexes in cold storage.", &tracker.index_reads),
            ("vigil_archive_ruled_out_total", "Objects that their index spared a query.", &tracker.ruled_out),
        ] {
            metrics.counter(name, help, counter.load(Ordering::Relaxed));
        }
        let help = "Objects in an offline storage class for which an erasure or a recovery waits.";
        metrics.gauge("vigil_archive_objects_to_restore", help, tracker.awaited.lock().names().count() as u64);
        metrics.counter("vigil_archive_damaged_total", "Objects that did not match their listing.", status.damaged);
        metrics.counter("vigil_archive_failures_total", "Failed cold storage operations.", status.failures);
    }

    fn summary(&self) -> TierStatus {
        let control = self.members.snapshot();
        let to_restore = self.tracker.awaited.lock().names().take(TO_RESTORE_MAX).cloned().collect();
        let mut status = TierStatus {
            notes: self.notes(),
            encryption: self.encryption_status(&control),
            to_restore,
            to: self.settings.location.to.clone(),
            problem: self.tracker.describe(),
            uploaded: self.tracker.uploaded.load(Ordering::Relaxed),
            fetched: self.tracker.fetched.load(Ordering::Relaxed),
            damaged: self.tracker.damaged.load(Ordering::Relaxed),
            failures: self.tracker.failures.load(Ordering::Relaxed),
            ..TierStatus::default()
        };
        for object in control.cold_objects() {
            status.objects += 1;
            status.bytes += object.bytes;
            status.events += object.records;
        }
        status
    }

    fn row(&self, object: &ColdObject) -> ObjectStatus {
        ObjectStatus {
            name: name(object),
            node: self.members.name(&object.log.node),
            class: object.class.to_string(),
            from: object.first.to_string(),
            to: object.last.to_string(),
            events: object.records,
            erased: object.erased,
            bytes: object.bytes,
        }
    }

    fn find(&self, wanted: &str) -> Option<ColdObject> {
        let control = self.members.snapshot();
        control.cold_objects().find(|object| name(object) == wanted).copied()
    }
}

/// Serves API requests for cold storage.
pub(crate) struct ColdStorageService(pub(crate) Arc<ColdStorage>);

impl vigil_backend::ColdStorage for ColdStorageService {
    fn status(&self) -> TierStatus {
        self.0.summary()
    }

    fn objects(&self) -> Vec<ObjectStatus> {
        let control = self.0.members.snapshot();
        control.cold_objects().map(|object| self.0.row(object)).collect()
    }

    fn verify(&self, object: String) -> Boxed<'static, Result<ObjectStatus, ClusterFailure>> {
        let cold_storage = self.0.clone();
        Box::pin(async move { flat(blocking(move || verify(&cold_storage, &object)).await) })
    }

    fn encrypt(&self, order: EncryptArchive) -> Boxed<'static, Result<(), ClusterFailure>> {
        let cold_storage = self.0.clone();
        Box::pin(async move { cold_storage.switch_encryption_on(&order).await })
    }
}

fn verify(cold_storage: &ColdStorage, wanted: &str) -> Result<ObjectStatus, ClusterFailure> {
    let unknown = || {
        fail(
            FailureKind::NotFound,
            "unknown_object",
            &format!("no object `{wanted}` is listed"),
            "see: vigil archive list",
        )
    };
    let object = cold_storage.find(wanted).ok_or_else(unknown)?;
    let hint = "the events may be on another node; `vigil archive status` says whether the store answers";
    let opened = cold_storage.fetch(&object).map_err(|error| match error.is_frozen() {
        true => {
            fail(FailureKind::Conflict, "must_be_restored", &error.to_string(), "restore it with the cloud's tools")
        }
        false => fail(FailureKind::Upstream, "not_verified", &error.to_string(), hint),
    })?;
    // Its header may have held the last copy of its key.
    if object.log.node == cold_storage.members.me()
        && let Err(error) = cold_storage.share_keys()
    {
        tracing::warn!(%error, "cannot give the archive keys to the other members");
    }
    // The object is sound, and queries find its events without an index too.
    if let Err(error) = cold_storage.mend_index(&object, &opened) {
        tracing::warn!(name = wanted, %error, "cannot write the index of an object in cold storage");
    }
    Ok(cold_storage.row(&object))
}
