//! Starts the node's threads, connects them, and stops them in order.

use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded};
use tokio::sync::{Semaphore, broadcast, mpsc};
use vigil_backend::Backend;
use vigil_crdt::LogStore;
use vigil_gossip::Interest;
use vigil_gossip_libp2p::{Transport, TransportEvent};
use vigil_model::Timestamp;
use vigil_model::limits::{PENDING_BLOCKS_MAX, RECEIVED_BLOCKS_MAX};
use vigil_node::Node;
use vigil_settings::{Settings, Sync};

use super::access::accounts::Accounts;
use super::alerts::detection::{self, Call, DetectionContext, IncidentService};
use super::alerts::rules::{self, Rules};
use super::backend::LiveNode;
use super::backup::schedule::Scheduler;
use super::cold_storage::{ColdStorage, ColdStorageWorker};
use super::engine::core::Core;
use super::engine::disk_space::{Space, SpaceJob};
use super::engine::hasher;
use super::engine::in_flight::Workers;
use super::engine::merger::Merger;
use super::engine::message::CoreMessage;
use super::engine::start_record::note_start;
use super::engine::writer::{Writer, WriterMessage};
use super::erasure::requests::{Privacy, serve_searches, watch_late_events};
use super::erasure::restore_marker::clear_when_synced;
use super::erasure::restored_erasures;
use super::erasure::startup_barrier;
use super::erasure::worker::{Destroyer, EraserMessage, ErasureContext, PurgeJob, PurgeQueue, Purger, Recheck};
use super::error::RunError;
use super::indexing::follower::{Follower, Published};
use super::indexing::memory_buffer::MemoryBuffer;
use super::integrity::audit::{Auditor, HeaderFetcher};
use super::integrity::evidence;
use super::membership::admin_service::AdminService;
use super::membership::identity::Identity;
use super::membership::members::Members;
use super::monitoring::health::Problem;
use super::open::Opened;
use super::os::clock;
use super::rebuild::{Refill, remember_contacts};
use super::replication::interest::interest;
use super::replication::last_contact;
use super::replication::links::Links;
use super::replication::network::Network;
use super::replication::peering::Peering;
use super::retention::{RetentionWorker, sealed};
use super::search::dropped::DroppedBodies;
use super::search::first_pages::FirstPages;
use super::search::pool::Pool;
use super::search::queries::Queries;
use super::search::query_metrics::Tally;
use super::search::unindexed::Unindexed;
use super::shared::Shared;
use super::shutdown_watchdog::start_watchdog;

/// Capacity of the core thread's queue. Submissions are refused when it is full.
const CORE_QUEUE: usize = 4_096;
/// Capacity of the hasher and writer queues: more than the state machine ever has in flight.
const WORK_QUEUE: usize = 2 * (PENDING_BLOCKS_MAX + RECEIVED_BLOCKS_MAX) + 64;
/// Capacity of the eraser queue, which holds one job and notices of new requests.
const ERASE_QUEUE: usize = 256;
/// Capacity of the detection queue, which holds API requests and notification outcomes.
const CALL_QUEUE: usize = 1_024;
/// Number of incident changes that a subscriber may lag behind before it skips some.
const CHANGES_QUEUE: usize = 1_024;
/// Number of batches that a live tail may lag behind before it skips some.
const LIVE_QUEUE: usize = 256;

/// A running node.
pub(super) struct Running {
    /// The backend of the HTTP API.
    pub(super) backend: Arc<dyn Backend>,
    pub(super) shared: Arc<Shared>,
    pub(super) admin_service: Arc<AdminService>,
    core: Sender<CoreMessage>,
    transport: Transport,
    runtime: tokio::runtime::Handle,
    threads: Vec<JoinHandle<()>>,
    detection_thread: (Sender<Call>, JoinHandle<()>),
}

impl Running {
    /// Makes all accepted events durable, commits the index, and joins the threads.
    pub(super) fn stop(self) {
        start_watchdog();
        // Not yet set if the start has failed. Detection would then begin again instead of ending.
        self.shared.stopping.store(true, Ordering::Release);
        // Detection stops first because it has final records to write to the log.
        let (calls, detection_thread) = self.detection_thread;
        let _ = calls.send(Call::Stop);
        if detection_thread.join().is_err() {
            tracing::error!("detection panicked during shutdown");
        }
        // The core thread may have stopped already.
        let _ = self.core.send(CoreMessage::Stop);
        self.runtime.block_on(self.transport.stop());
        self.shared.last_contacts.save(&self.shared.peers.snapshot());
        drop(self.backend);
        drop(self.admin_service);
        drop(self.core);
        for thread in self.threads {
            let name = thread.thread().name().unwrap_or("?").to_owned();
            if thread.join().is_err() {
                tracing::error!(name, "a thread panicked");
            }
        }
    }
}

/// Starts all threads of the node, and the tasks that talk to peers.
pub(super) fn start(opened: Opened, settings: Settings, network: Network) -> Result<Running, RunError> {
    let Opened {
        identity,
        store,
        rocks,
        encryptor,
        cipher,
        damage_reports,
        control,
        membership,
        partitions,
        recovered,
        lost_end,
        ..
    } = opened;
    let identity = Arc::new(identity);
    let buffer = Arc::new(MemoryBuffer::new(recovered.local_seq));
    let index = Arc::new(Published::new(partitions.reader()));
    let (live, _) = broadcast::channel(LIVE_QUEUE);
    let (core_in, core_out) = bounded(CORE_QUEUE);
    let erasing = ErasureContext::new(&settings.data_dir, &store, &buffer);
    let (workers, queues) = channels(erasing.stale.clone());
    let destroyer = Destroyer { erasing: erasing.clone(), core: core_in.clone() };

    let machine = machine_identity(&identity);
    let interest = interest(&settings.peers, &identity, &membership);
    let node = Node::recover(config(&settings, interest.clone()), &recovered, control, machine, clock::now());
    let shared =
        Arc::new(Shared::new(node.status(), recovered.local_seq, partitions.resume() - 1, partitions.len() as u64));
    shared.restored.open(&settings.data_dir);
    shared.last_contacts.open(&settings.data_dir);
    shared.rebuild_gaps.look_for_remains(&settings.data_dir);
    if cipher.is_some() {
        shared.encryption.set(if encryptor.is_some() { "on, 0 % of what was there before" } else { "on" });
    }
    let peering = Peering::new(&identity, &store, &core_in, &network);
    peering.members.update(node.control());
    network.transport.set_removed(node.control().authors().into_iter().filter(|author| !node.control().active(author)));
    network.transport.set_members(peering.members.contacts());
    destroyer.begin(&node);
    let recheck = Recheck::new(&settings.data_dir, &node, &erasing);
    let Network { transport, events, listen, runtime } = network;
    let replicator = peering.replicator(&transport, &runtime);
    let core = Core::new(node, store.clone(), buffer.clone(), live.clone(), shared.clone(), workers, replicator);
    let follower = Follower {
        added: partitions.resume() - 1,
        partitions: Some(partitions),
        published: index.clone(),
        retired: DroppedBodies::default(),
        retiring: Vec::new(),
        rewrite_failed: std::collections::BTreeMap::new(),
        has_retired: false,
        is_rebuilding: false,
        dir: settings.data_dir.join("index"),
        writer_bytes: settings.index.memory as usize,
        cipher: cipher.clone(),
        store: store.clone(),
        buffer: buffer.clone(),
        shared: shared.clone(),
        core: core_in.clone(),
        commit_every: Duration::from_millis(settings.index.commit_ms),
        retry_at: None,
        stale: erasing.stale.clone(),
        marks: erasing.marks.clone(),
        purges: Vec::new(),
    };
    let admin_service = peering.admin_service(&settings, &shared, &transport, listen, interest)?;
    let accounts = Accounts::start(admin_service.clone(), &runtime);
    follow_links(&runtime, peering.links(&admin_service), events);
    let cold_storage =
        ColdStorage::new(&settings.cold_storage, settings.data_dir.clone(), &admin_service, &core_in, &runtime);
    let queries = Arc::new(Queries {
        pool: Pool::start(settings.query.threads)?,
        store: store.clone(),
        buffer: buffer.clone(),
        index,
        unindexed: Unindexed::default(),
        first_pages: FirstPages::default(),
        erasure_mask: erasing.erasure_mask.clone(),
        admin_service: admin_service.clone(),
        shared: shared.clone(),
        cold_storage: cold_storage.clone(),
        node: identity.log.node,
        limits: settings.query.clone(),
        memory: super::search::queries::memory_budget(&settings.query),
        permits: Arc::new(Semaphore::new(settings.query.concurrency)),
        waiting: AtomicUsize::new(0),
        tally: Tally::default(),
    });
    shared.retention.set_rules(settings.retention.clone());
    let last_sealed = recovered.heads.iter().map(sealed).max();
    let privacy = Privacy::new(&settings, &admin_service, &queries, &erasing, cipher);
    runtime.spawn(watch_late_events(Arc::downgrade(&privacy)));
    runtime.spawn(serve_searches(Arc::downgrade(&privacy)));
    let common = Common {
        store: &store,
        identity: &identity,
        settings: &settings,
        core: &core_in,
        shared: &shared,
        erasing,
        last_sealed,
        cold_storage: &cold_storage,
        members: &admin_service.members,
    };
    let mut threads = spawn_all(core, core_out, (follower, destroyer), queues, &common)?;
    let headers = HeaderFetcher { transport: transport.clone(), runtime: runtime.clone() };
    let auditor = Auditor::new(&settings, rocks.clone(), headers, shared.clone(), core_in.clone(), damage_reports);
    let audit = auditor.tracker.clone();
    if !lost_end.is_empty() {
        *audit.lost_end.lock() = Some(Problem::warning(&lost_end, "check the disk; a restart ends this warning"));
    }
    Refill { admin_service: admin_service.clone(), audit: audit.clone(), options: rocks.options().clone() }
        .start(&runtime)?;
    runtime.spawn(remember_contacts(admin_service.clone()));
    let scrub = auditor.load_scrub();
    let checker = Arc::new(auditor);
    let repairer = checker.clone();
    threads.push(spawn("vigil-audit", move || checker.check(scrub))?);
    threads.push(spawn("vigil-repair", move || repairer.repair())?);
    let (stopping, core) = (shared.clone(), core_in.clone());
    threads.push(spawn("vigil-recheck", move || recheck.work(&stopping, &core))?);
    let rules = Rules::new(admin_service.members.clone(), admin_service.admin.clone());
    runtime.spawn(rules::follow(Arc::downgrade(&rules)));
    let ((calls, called), (changes, _)) = (bounded(CALL_QUEUE), broadcast::channel(CHANGES_QUEUE));
    let context = DetectionContext {
        admin_service: admin_service.clone(),
        queries: queries.clone(),
        rules: rules.clone(),
        calls: calls.clone(),
        changes: changes.clone(),
        begins_after: recovered.local_seq,
        data_dir: settings.data_dir.clone(),
        window_bytes: settings.rules_memory as usize,
    };
    let incident_service =
        Arc::new(IncidentService { admin_service: admin_service.clone(), calls: calls.clone(), changes });
    let detection_thread = (calls, spawn("vigil-detect", move || detection::work(&context, &called))?);
    if let Some(encryptor) = encryptor {
        let shared = shared.clone();
        threads.push(spawn("vigil-encrypt", move || encryptor.work(&shared))?);
    }
    let backend = LiveNode {
        web: super::web::Web::new(admin_service.clone(), queries.clone()),
        accounts,
        core: core_in.clone(),
        store,
        buffer,
        live,
        shared: shared.clone(),
        identity,
        queries,
        settings,
        recovered,
        lost_end,
        started: (clock::now(), Instant::now()),
        privacy,
        admin_service,
        audit,
        rules,
        incident_service,
    };
    runtime.block_on(restored_erasures::apply(&backend))?;
    note_start(&backend);
    introduce(&backend, &runtime);
    if let Some(schedule) = backend.settings.backup.clone() {
        runtime.spawn(Scheduler::new(backend.backup_service(), schedule).run());
    }
    let admin_service = backend.admin_service.clone();
    Ok(Running {
        backend: Arc::new(backend),
        shared,
        admin_service,
        core: core_in,
        transport,
        runtime,
        threads,
        detection_thread,
    })
}

/// A panic of this task aborts the process: without it, the node would silently receive nothing from peers.
fn follow_links(runtime: &tokio::runtime::Handle, links: Links, events: mpsc::Receiver<TransportEvent>) {
    let following = runtime.spawn(links.follow(events));
    runtime.spawn(async move {
        if following.await.is_err_and(|error| error.is_panic()) {
            tracing::error!("the task that receives from peers panicked; start the node again");
            std::process::abort();
        }
    });
}

/// Spawns the tasks that publish this node's name and addresses, write checkpoints, and wait for the first sync.
fn introduce(backend: &LiveNode, runtime: &tokio::runtime::Handle) {
    let admin_service = backend.admin_service.clone();
    runtime.spawn(evidence::maintain(admin_service.clone(), backend.settings.audit.checkpoint_ms));
    runtime.spawn(last_contact::keep_saved(Arc::downgrade(&backend.shared)));
    runtime.spawn(clear_when_synced(admin_service.clone()));
    runtime.spawn(startup_barrier::release_when_synced(admin_service.clone(), backend.queries.erasure_mask.clone()));
    runtime.spawn(async move { admin_service.introduce().await });
}

/// The receiving ends of [`Workers`].
struct Queues {
    hashers: Receiver<hasher::Job>,
    writer: Receiver<WriterMessage>,
    follower: Receiver<()>,
    space: Receiver<SpaceJob>,
    eraser: Receiver<EraserMessage>,
    purger: Receiver<PurgeJob>,
}

fn channels(stale: Arc<PurgeQueue>) -> (Workers, Queues) {
    let (hash_in, hash_out) = bounded(WORK_QUEUE);
    let (write_in, write_out) = bounded(WORK_QUEUE);
    let (follow_in, follow_out) = bounded(1);
    // The state machine has at most one space check, one drop and one retirement pending.
    let (space_in, space_out) = bounded(3);
    let ((erase_in, erase_out), (purge_in, purge_out)) = (bounded(ERASE_QUEUE), bounded(1));
    (
        Workers {
            hashers: hash_in,
            writer: write_in,
            follower: follow_in,
            space: space_in,
            eraser: erase_in,
            purger: purge_in,
            stale,
        },
        Queues {
            hashers: hash_out,
            writer: write_out,
            follower: follow_out,
            space: space_out,
            eraser: erase_out,
            purger: purge_out,
        },
    )
}

fn config(settings: &Settings, interest: Interest) -> vigil_node::Config {
    let version = env!("CARGO_PKG_VERSION").to_owned();
    let gossipsub = settings.peers.discovery.gossipsub;
    let base = vigil_node::Config::default().gossip;
    let gossip = vigil_gossip::Config { interest, version, gossipsub, ..base };
    let sync = match settings.storage.sync {
        Sync::Always => vigil_node::Sync::Always,
        Sync::Interval => vigil_node::Sync::Interval,
    };
    let drop_replicated = settings.storage.drop_replicated_limit();
    let reserve_bytes = settings.storage.reserve;
    vigil_node::Config { sync, gossip, drop_replicated, reserve_bytes, ..vigil_node::Config::default() }
}

fn machine_identity(identity: &Identity) -> vigil_node::Identity {
    let home = &identity.home;
    let (cluster, founder) = (home.cluster, Some(home.founder));
    vigil_node::Identity { cluster, log: identity.log, founder, instance: identity.instance }
}

/// The parts of the node that all threads get.
struct Common<'a> {
    store: &'a Arc<dyn LogStore>,
    identity: &'a Arc<Identity>,
    settings: &'a Settings,
    core: &'a Sender<CoreMessage>,
    shared: &'a Arc<Shared>,
    erasing: ErasureContext,
    /// The newest seal time in the headers when the store was opened.
    last_sealed: Option<Timestamp>,
    cold_storage: &'a Arc<ColdStorage>,
    members: &'a Arc<Members>,
}

fn spawn_all(
    core: Core,
    messages: Receiver<CoreMessage>,
    (follower, destroyer): (Follower, Destroyer),
    queues: Queues,
    common: &Common<'_>,
) -> Result<Vec<JoinHandle<()>>, RunError> {
    let mut threads = vec![spawn_vital("vigil-core", move || core.run(&messages))?];
    for _ in 0..hasher_count() {
        let (jobs, store, core) = (queues.hashers.clone(), common.store.clone(), common.core.clone());
        threads.push(spawn_vital("vigil-hash", move || hasher::work(&jobs, &*store, &core))?);
    }
    let writer = writer(common);
    threads.push(spawn_vital("vigil-write", move || writer.work(&queues.writer))?);
    threads.push(spawn("vigil-index", move || follower.work(&queues.follower))?);
    let (space, core) = (space(common), common.core.clone());
    threads.push(spawn("vigil-space", move || space.work(&queues.space, &core))?);
    let interval = Duration::from_millis(common.settings.storage.merge_ms);
    let merger = Merger { store: common.store.clone(), shared: common.shared.clone(), interval };
    threads.push(spawn("vigil-merge", move || merger.work())?);
    let (erasing, shared) = (common.erasing.clone(), common.shared.clone());
    threads.push(spawn("vigil-erase", move || destroyer.work(&queues.eraser))?);
    let purger = Purger {
        erasing,
        shared,
        members: common.members.clone(),
        cold_storage: common.cold_storage.clone(),
        core: common.core.clone(),
    };
    threads.push(spawn("vigil-scour", move || purger.work(&queues.purger))?);
    let worker = RetentionWorker {
        store: common.store.clone(),
        shared: common.shared.clone(),
        core: common.core.clone(),
        dir: common.settings.data_dir.clone(),
        members: common.members.clone(),
        last_sealed: common.last_sealed,
        relies_on_copies: common.settings.storage.drop_replicated_limit().is_some(),
    };
    threads.push(spawn("vigil-retention", move || worker.work())?);
    let worker = ColdStorageWorker::new(common.cold_storage.clone(), common.last_sealed);
    threads.push(spawn("vigil-archive", move || worker.work())?);
    Ok(threads)
}

pub(super) fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> Result<JoinHandle<()>, RunError> {
    Builder::new().name(name.to_owned()).spawn(work).map_err(|error| RunError::Threads(error.to_string()))
}

/// Spawns a thread on which every acknowledgement depends. Its panic aborts the process like a crash, so that nothing
/// waits for it forever; a restart recovers the durable data.
fn spawn_vital(name: &str, work: impl FnOnce() + Send + 'static) -> Result<JoinHandle<()>, RunError> {
    let vital = name.to_owned();
    spawn(name, move || {
        if catch_unwind(AssertUnwindSafe(work)).is_err() {
            tracing::error!(thread = vital, "a thread that the log depends on panicked; start the node again");
            std::process::abort();
        }
    })
}

fn hasher_count() -> usize {
    std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(2)).min(8)
}

fn writer(common: &Common<'_>) -> Writer {
    let storage = &common.settings.storage;
    let interval = (storage.sync == Sync::Interval).then(|| Duration::from_millis(storage.interval_ms));
    Writer {
        store: common.store.clone(),
        key: common.identity.key.clone(),
        core: common.core.clone(),
        shared: common.shared.clone(),
        backfilled: RefCell::default(),
        interval: Cell::new(interval),
    }
}

fn space(common: &Common<'_>) -> Space {
    let storage = &common.settings.storage;
    Space {
        dir: common.settings.data_dir.clone(),
        max_disk: storage.max_disk,
        min_free: storage.min_free,
        usage: common.shared.disk_usage.clone(),
        store: common.store.clone(),
        configuration_records: {
            let members = common.members.clone();
            Box::new(move || members.snapshot().configuration_records())
        },
        retention: common.shared.retention.clone(),
        is_archived: {
            let cold_storage = common.cold_storage.clone();
            Box::new(move |log, class, until| cold_storage.has_below(log, class, until))
        },
    }
}
