//! Starts the engine's threads and then the subsystems, and stops them in the opposite order.

use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use tokio::sync::{broadcast, mpsc};
use vigil_crdt::LogStore;
use vigil_data_dir::INDEX_DIR;
use vigil_data_dir::incarnations::Incarnations;
use vigil_fate::DroppedBodies;
use vigil_gossip::Interest;
use vigil_gossip::limits::RECEIVED_BLOCKS_MAX;
use vigil_gossip_libp2p::{Transport, TransportEvent};
use vigil_node::Node;
use vigil_node::limits::PENDING_BLOCKS_MAX;
use vigil_settings::{Settings, Sync};

use crate::alerts::state::AlertState;
use crate::api::backend::LiveNode;
use crate::base::calls::Calls;
use crate::base::clock;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::last_contact::LastContacts;
use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Tasks};
use crate::base::task::spawn;
use crate::base::worker::{Plan, Signal};
use crate::base::writing::admin::Admin;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::base::writing::message::CoreMessage;
use crate::crdt::cold_storage::ColdStorage;
use crate::crdt::erased::purge_queue::PurgeQueue;
use crate::crdt::interest::interest;
use crate::crdt::open::Opened;
use crate::crdt::retention::RetentionTracker;
use crate::engine::core::Core;
use crate::engine::disk_space::{Space, SpaceJob};
use crate::engine::hasher;
use crate::engine::in_flight::Workers;
use crate::engine::merger::Merger;
use crate::engine::writer::{Writer, WriterMessage};
use crate::erasure::worker::{Destroyer, EraserMessage, ErasureContext, PurgeJob, Purger, Recheck};
use crate::export::lake::Lake;
use crate::gossip::replication::links::Links;
use crate::gossip::replication::network::Network;
use crate::gossip::replication::peering::Peering;
use crate::index::indexing::follower::{Follower, Published};
use crate::index::indexing::progress::IndexProgress;
use crate::index::series::IndexFollower;
use crate::ingest::inputs::InputState;
use crate::node::briefing::Briefing;
use crate::startup::shutdown_watchdog::start_watchdog;
use crate::startup::subsystems::{Assembled, Parts, assemble};

/// Capacity of the core thread's queue. Submissions are refused when it is full.
const CORE_QUEUE: usize = 4_096;
/// Capacity of the hasher and writer queues: more than the state machine ever has in flight.
const WORK_QUEUE: usize = 2 * (PENDING_BLOCKS_MAX + RECEIVED_BLOCKS_MAX) + 64;
/// Capacity of the eraser queue, which holds one job and notices of new requests.
const ERASE_QUEUE: usize = 256;
/// Number of batches that a live tail may lag behind before it skips some.
const LIVE_QUEUE: usize = 256;

/// A running node.
pub(crate) struct Running {
    pub(crate) live: Arc<LiveNode>,
    pub(crate) foundation: Foundation,
    pub(crate) input_state: Arc<InputState>,
    pub(crate) alert_state: Arc<AlertState>,
    pub(crate) retention: Arc<RetentionTracker>,
    pub(crate) tasks: Tasks,
    transport: Transport,
}

impl Running {
    /// Makes all accepted events durable, commits the index, and joins the threads.
    pub(crate) fn stop(self) {
        let Running { live, foundation, transport, tasks, .. } = self;
        start_watchdog();
        // Not yet set if the start has failed.
        foundation.shared.stopping.open();
        // Subsystems stop before the engine, because they may have final records to write to the log.
        live.subsystems.iter().rev().for_each(|subsystem| subsystem.stop());
        // The core thread may have stopped already.
        let _ = foundation.admin.core.send(CoreMessage::Stop);
        foundation.runtime.block_on(transport.stop());
        // Only now, when no peer can be heard any more.
        foundation.rows.last_contacts.save(&foundation.rows.snapshots.snapshot());
        drop(live);
        drop(foundation);
        tasks.join();
    }
}

/// Starts all threads of the node, and the tasks that talk to peers.
pub(crate) fn start(opened: Opened, settings: Settings, network: Network) -> Result<Running, RunError> {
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
    let index_progress = Arc::new(IndexProgress::new(partitions.resume() - 1, partitions.len() as u64));
    let retention = Arc::new(RetentionTracker::new(&settings));
    let (live, _) = broadcast::channel(LIVE_QUEUE);
    let (core_in, core_out) = bounded(CORE_QUEUE);
    let erasing = ErasureContext::new(&settings.data_dir, &store, &buffer);
    let (workers, queues) = channels(erasing.stale.clone(), retention.clone());
    let index_purges = workers.index_purges.clone();

    let machine = machine_identity(&identity);
    let interest = interest(&settings.peers, &identity, &membership);
    let node = Node::recover(config(&settings, interest.clone()), &recovered, control, machine, clock::now());
    let mut shared = Shared::new(node.status(), recovered.local_seq);
    shared.incarnations = Incarnations::begin(&settings.data_dir, recovered.local_seq, clock::now());
    let shared = Arc::new(shared);
    shared.restored.open(&settings.data_dir);
    shared.rebuild_gaps.set_has_remains(crate::crdt::rebuild::has_remains(&settings.data_dir));
    let peering = Peering::new(&identity, &store, &core_in, &network);
    peering.members.update(node.control());
    network.transport.set_removed(node.control().authors().into_iter().filter(|author| !node.control().active(author)));
    network.transport.set_members(peering.members.contacts());
    let destroyer = Destroyer { erasing: erasing.clone(), members: peering.members.clone(), core: core_in.clone() };
    destroyer.begin(&node);
    let recheck = Recheck::new(&settings.data_dir, &node, &erasing, shared.clone(), core_in.clone());
    let Network { transport, events, listen, runtime } = network;
    let replicator = peering.replicator(&transport, &runtime, settings.peers.compression);
    let core = Core::new(node, store.clone(), buffer.clone(), live.clone(), shared.clone(), workers, replicator);
    let follower = Follower {
        added: partitions.resume() - 1,
        partitions: Some(partitions),
        published: index.clone(),
        progress: index_progress.clone(),
        retired: DroppedBodies::default(),
        retiring: Vec::new(),
        rewrite_failed: std::collections::BTreeMap::new(),
        has_retired: false,
        is_rebuilding: false,
        dir: settings.data_dir.join(INDEX_DIR),
        writer_bytes: settings.index.memory as usize,
        cipher: cipher.clone(),
        store: store.clone(),
        buffer: buffer.clone(),
        shared: shared.clone(),
        core: core_in.clone(),
        commit_every: Duration::from_millis(settings.index.commit_ms),
        dirty: None,
        has_panicked: false,
        stale: erasing.stale.clone(),
        marks: erasing.marks.clone(),
        purges: Vec::new(),
    };
    let rows = peering.rows(&shared, &transport, listen, interest, LastContacts::open(&settings.data_dir));
    let foundation = Foundation {
        settings,
        identity,
        store,
        admin: Admin { core: core_in.clone() },
        members: peering.members.clone(),
        rows: Arc::new(rows),
        calls: Calls::new(transport.clone(), peering.members.clone()),
        shared,
        runtime,
    };
    let cold_storage = ColdStorage::new(&foundation, retention.clone());
    let lake = Lake::new(&foundation, retention.clone(), erasing.erasure_mask.clone());
    let briefing = Briefing::open(&foundation, cipher.clone());
    let parts = Parts {
        recovered,
        lost_end,
        rocks,
        damage_reports,
        cipher,
        encryptor,
        buffer,
        index,
        index_progress,
        retention: retention.clone(),
        live,
        erasing: erasing.clone(),
        copies: peering.copies.clone(),
        cold_storage: cold_storage.clone(),
        lake: lake.clone(),
        briefing: briefing.clone(),
    };
    let Assembled { mut node, input_state, alert_state } = assemble(&foundation, parts)?;
    follow_links(&foundation.runtime, peering.links(node.membership.endpoint(), foundation.calls.clone()), events);

    // The engine comes first, because subsystems write to the log as they start.
    let common = Common {
        store: &foundation.store,
        identity: &foundation.identity,
        settings: &foundation.settings,
        core: &core_in,
        shared: &foundation.shared,
        erasing,
        cold_storage: &cold_storage,
        lake: &lake,
        briefing: &briefing,
        members: &foundation.members,
        retention: &retention,
        series_index: node.series.follower(),
    };
    let threads = spawn_all(core, core_out, destroyer, queues, &common)?;
    let mut tasks = Tasks::new(&foundation, threads);
    Merger::start(&foundation, &mut tasks);
    follower.start(&index_purges, &mut tasks);
    tasks.blocking_worker(Plan::new("receipts").long_rounds(), recheck);
    for subsystem in &mut node.subsystems {
        // The process waits for the rounds of the workers that have started.
        subsystem.start(&mut tasks).inspect_err(|_| foundation.shared.stopping.open())?;
    }
    Ok(Running { live: Arc::new(node), foundation, input_state, alert_state, retention, transport, tasks })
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

/// The receiving ends of [`Workers`].
struct Queues {
    hashers: Receiver<hasher::Job>,
    writer: Receiver<WriterMessage>,
    space: Receiver<SpaceJob>,
    eraser: Receiver<EraserMessage>,
    purger: Receiver<PurgeJob>,
}

fn channels(stale: Arc<PurgeQueue>, retention: Arc<RetentionTracker>) -> (Workers, Queues) {
    let (hash_in, hash_out) = bounded(WORK_QUEUE);
    let (write_in, write_out) = bounded(WORK_QUEUE);
    // The state machine has at most one space check, one drop and one retirement or reopening pending.
    let (space_in, space_out) = bounded(3);
    let (erase_in, erase_out) = bounded(ERASE_QUEUE);
    let (purge_in, purge_out) = bounded(1);
    (
        Workers {
            hashers: hash_in,
            writer: write_in,
            index_purges: Signal::default(),
            space: space_in,
            eraser: erase_in,
            purger: purge_in,
            stale,
            retention,
        },
        Queues { hashers: hash_out, writer: write_out, space: space_out, eraser: erase_out, purger: purge_out },
    )
}

fn config(settings: &Settings, interest: Interest) -> vigil_node::Config {
    let version = crate::base::cluster::software::VERSION.to_owned();
    let gossipsub = settings.peers.discovery.gossipsub;
    let mut base = vigil_node::Config::default().gossip;
    if clock::jumps::are_possible() {
        // A jump would look like silence. The transport still ends a silent link, in real time.
        base.silence_ms = u64::MAX;
    }
    if settings.peers.compression == vigil_settings::Compression::Best {
        // A pulled block has a stream of its own, and so no history to be compressed against.
        base.eager_bytes = vigil_gossip::limits::LINK_EAGER_BYTES_MAX;
    }
    if let Some(bytes_per_second) = settings.peers.bandwidth {
        // A peer hears nothing else while an announcement is under way, and soon takes this node for offline.
        base.eager_bytes = base.eager_bytes.min(usize::try_from(bytes_per_second).unwrap_or(usize::MAX));
    }
    let gossip = vigil_gossip::Config { interest, version, gossipsub, ..base };
    let sync = match settings.storage.sync {
        Sync::Always => vigil_node::Sync::Always,
        Sync::Interval => vigil_node::Sync::Interval,
    };
    let drop_replicated = settings.storage.drop_replicated_limit();
    let reserve_bytes = settings.storage.reserve;
    let drop_peers = settings.storage.drop_peers_limit();
    let has_peer_age = settings.storage.peer_age.is_some();
    vigil_node::Config {
        sync,
        gossip,
        drop_replicated,
        drop_peers,
        has_peer_age,
        reserve_bytes,
        restricted_quota: settings.storage.restricted_quota,
        ..vigil_node::Config::default()
    }
}

fn machine_identity(identity: &Identity) -> vigil_node::Identity {
    let home = &identity.home;
    let cluster = home.cluster;
    let founder = Some(home.founder);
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
    cold_storage: &'a Arc<ColdStorage>,
    lake: &'a Arc<Lake>,
    briefing: &'a Arc<Briefing>,
    members: &'a Arc<Members>,
    retention: &'a Arc<RetentionTracker>,
    series_index: Arc<IndexFollower>,
}

fn spawn_all(
    core: Core,
    messages: Receiver<CoreMessage>,
    destroyer: Destroyer,
    queues: Queues,
    common: &Common<'_>,
) -> Result<Vec<JoinHandle<()>>, RunError> {
    let mut threads = vec![spawn_vital("vigil-core", move || core.run(&messages))?];
    for _ in 0..hasher_count() {
        let jobs = queues.hashers.clone();
        let store = common.store.clone();
        let core = common.core.clone();
        threads.push(spawn_vital("vigil-hash", move || hasher::work(&jobs, &*store, &core))?);
    }
    let writer = writer(common);
    threads.push(spawn_vital("vigil-write", move || writer.work(&queues.writer))?);
    let space = space(common);
    let core = common.core.clone();
    threads.push(spawn("vigil-space", move || space.work(&queues.space, &core))?);
    let erasing = common.erasing.clone();
    let shared = common.shared.clone();
    threads.push(spawn("vigil-erase", move || destroyer.work(&queues.eraser))?);
    let purger = Purger {
        erasing,
        data_dir: common.settings.data_dir.clone(),
        shared,
        members: common.members.clone(),
        cold_storage: common.cold_storage.clone(),
        lake: common.lake.clone(),
        briefing: common.briefing.clone(),
        series_index: common.series_index.clone(),
        core: common.core.clone(),
    };
    threads.push(spawn("vigil-scour", move || purger.work(&queues.purger))?);
    Ok(threads)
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
        retention: common.retention.clone(),
        lake: Some(common.lake.clone()),
        is_archived: {
            let cold_storage = common.cold_storage.clone();
            Box::new(move |log, class, until| cold_storage.has_below(log, class, until))
        },
    }
}
