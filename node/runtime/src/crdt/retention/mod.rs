//! Finds expired events by the rules of `retention` and has the state machine drop them.
//!
//! It runs at startup, periodically, and when rules, holds or marks change. [`vigil_fate`] makes the decisions.

mod clock_guard;
mod downsampling;
mod gaps;
mod grace_period;
pub(crate) mod hold_filter;
mod policy;
mod report;
pub(crate) mod service;
mod stalls;
mod status;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{RecvTimeoutError, Sender};
use vigil_crdt::control::{Control, Holds, Op, StoragePolicy};
use vigil_crdt::{LogHead, LogStore};
use vigil_data_dir::{RETENTION_CLOCK_FILE, RETENTION_RULES_FILE};
use vigil_fate::former::FormerLogs;
use vigil_fate::rules::{FreeDisk, Rules};
use vigil_fate::{ClusterView, Decision, Floors, Guards, RetentionPass, Retirement};
use vigil_gossip::Event;
use vigil_model::{LogId, Timestamp};
use vigil_node::{BodyRanges, Node, RetireWhy};
use vigil_respond::MemberProblem;

pub(crate) use self::clock_guard::{ClockGuard, ClockJump};
pub(crate) use self::grace_period::end_holds;
use self::grace_period::{GracePeriod, Pause};
use self::stalls::{Stall, Stalls};
pub(crate) use self::status::RetentionTracker;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::headers::sealed;
use crate::base::shared::Shared;
use crate::base::subsystem::Tasks;
use crate::base::wait::Attempts;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};
use crate::base::writing::message::CoreMessage;
use crate::crdt::erased::search_filter;
use crate::crdt::personal;

/// Maximum interval between two passes.
const INTERVAL_MAX: Duration = Duration::from_secs(15 * 60);
/// Minimum interval between two passes. Within these limits, the interval is a tenth of the shortest retention age.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
/// How often free disk space is checked, which is also the time allowed for a cleanup to take effect.
const FREE_DISK_INTERVAL: Duration = Duration::from_secs(5);
/// Interval while waiting for peers to confirm the time or their copies.
const STALLED_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum time by which waiting for the core thread delays shutdown.
const SLICE: Duration = Duration::from_millis(250);
/// How often the first pass looks whether a member has sent its control records.
const STARTUP_POLL: Duration = Duration::from_millis(20);
/// How often to look up what peers have reported dropping.
const PEER_FLOORS_INTERVAL: Duration = Duration::from_secs(2);

/// What the workers of retention work with.
pub(crate) struct RetentionWorker {
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) tracker: Arc<RetentionTracker>,
    pub(crate) members: Arc<Members>,
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) dir: PathBuf,
    /// The newest seal time in the headers when this process started.
    pub(crate) last_sealed: Option<Timestamp>,
    /// See [`policy::fixed`].
    pub(crate) fixed_policy: StoragePolicy,
}

/// What is remembered between passes.
struct Memory {
    clock_guard: ClockGuard,
    grace_period: GracePeriod,
    /// As of the last pass.
    pause: Option<Pause>,
    stalls: Stalls,
    /// See [`vigil_fate::Memory::note_guards`].
    has_unnoted_guards: bool,
}

/// The disk's free bytes, and how many `retention.free_disk` requires.
pub(crate) struct FreeSpace {
    pub(crate) free: u64,
    pub(crate) required: u64,
}

impl FreeSpace {
    /// Measures the disk that has the directory.
    pub(crate) fn of(dir: &Path, rule: Option<FreeDisk>) -> Option<FreeSpace> {
        let stat = rustix::fs::statvfs(dir).ok()?;
        let bytes = |blocks: u64| blocks.saturating_mul(stat.f_frsize);
        let required = rule.map_or(0, |rule| rule.bytes_of(bytes(stat.f_blocks)));
        Some(FreeSpace { free: bytes(stat.f_bavail), required })
    }

    fn shortfall(&self) -> u64 {
        self.required.saturating_sub(self.free)
    }
}

struct Passes {
    retention: Arc<RetentionWorker>,
    memory: Memory,
}

impl BlockingWorker for Passes {
    fn round(&mut self) -> Outcome {
        Ok(Next::OnChangeOrAfter(self.retention.run_and_report(&mut self.memory)))
    }

    fn after_panic(&mut self) {
        self.retention.report(vec![Stall::Panicked], &mut self.memory);
    }
}

/// Finds out which of the bodies that are deleted here no other member has either.
struct PeerFloors(Arc<RetentionWorker>);

impl BlockingWorker for PeerFloors {
    fn round(&mut self) -> Outcome {
        self.0.look_up_peer_floors();
        Ok(if self.0.store.dropped().is_empty() { Next::OnChange } else { Next::After(PEER_FLOORS_INTERVAL) })
    }
}

impl RetentionWorker {
    pub(crate) fn start(self, tasks: &mut Tasks) {
        let memory = Memory {
            clock_guard: ClockGuard::open(self.dir.join(RETENTION_CLOCK_FILE)),
            grace_period: GracePeriod::open(self.dir.join(RETENTION_RULES_FILE)),
            pause: None,
            stalls: Stalls::default(),
            has_unnoted_guards: false,
        };
        let retention = Arc::new(self);
        let plan = Plan::new("retention").wake_on(retention.tracker.changes()).long_rounds();
        tasks.blocking_worker(plan, Passes { retention: retention.clone(), memory });
        let plan = Plan::new("peer-floors").wake_on(tasks.log_changes()).debounce(PEER_FLOORS_INTERVAL);
        tasks.blocking_worker(plan, PeerFloors(retention));
    }

    /// Runs a pass and returns the time until the next.
    fn run_and_report(&self, memory: &mut Memory) -> Duration {
        let _span = tracing::debug_span!("retention_pass").entered();
        let begun = Instant::now();
        let rules = self.tracker.rules();
        let stalls = self.run_pass(&rules, memory);
        let mut pause = pause(&rules);
        if let Some(Pause::Until(end)) = memory.pause {
            let left = Duration::from_millis(u64::try_from(end.millis() - clock::now().millis()).unwrap_or(0));
            pause = pause.min(left.max(INTERVAL_MIN));
        }
        // Events may be waiting for the declaration, so one that was not written is repeated soon.
        if stalls.iter().any(Stall::may_end_soon) || self.owes_quarantine_declaration() || memory.has_unnoted_guards {
            pause = pause.min(STALLED_INTERVAL);
        }
        tracing::debug!(took = ?begun.elapsed(), next_in = ?pause, "finished a retention pass");
        self.report(stalls, memory);
        pause
    }

    fn report(&self, stalls: Vec<Stall>, memory: &mut Memory) {
        let problem = memory.stalls.update(stalls, Instant::now());
        self.shared.health.report(MemberProblem::RetentionStalled, problem);
    }

    /// Returns what may keep the rules from being met.
    fn run_pass(&self, configured: &Rules, memory: &mut Memory) -> Vec<Stall> {
        let has_heard_members = self.shared.startup_barrier.is_open();
        let Some(view) = cluster_view(&self.core, &self.shared, configured) else { return Vec::new() };
        for op in hold_filter::erasures_due(&view.me, &view.control, &*self.store) {
            self.write(op);
        }

        // New rules delete nothing during their grace period. The marks of other authors apply regardless.
        let now = clock::now();
        memory.pause = memory.grace_period.pause(configured, self.tracker.archive_keep, now);
        self.tracker.is_in_force.store(memory.pause.is_none(), Ordering::Release);
        let rules = if memory.pause.is_some() { &configured.paused() } else { configured };
        let former = FormerLogs { store: &*self.store, control: &view.control, me: view.me };
        self.tracker.has_former_events.store(former.have_events(), Ordering::Relaxed);
        self.declare_policy(&view, configured, rules);
        memory.has_unnoted_guards = !self.tracker.gaps.remember(|known| known.note_guards(&*self.store, &view));
        // A new guard makes more members possible holders, and their reports may settle that at once.
        self.look_up_peer_floors();

        let heads = self.store.log_heads();
        let has_work = view.has_work(rules);
        tracing::debug!(logs = heads.len(), has_work, paused = memory.pause.is_some(), "began a retention pass");
        if has_work && !has_heard_members {
            // A hold may have been placed while this node was off.
            let is_over = || self.shared.startup_barrier.is_open() || self.shared.is_stopping();
            Attempts::every(STARTUP_POLL).until_blocking(is_over);
            return if self.shared.is_stopping() { Vec::new() } else { self.run_pass(configured, memory) };
        }
        if has_work {
            let peer_time = heads.iter().filter(|head| head.log.node != view.me).map(sealed).max();
            if let Err(jump) = memory.clock_guard.check(now, self.last_sealed, peer_time) {
                self.show_clock_jump(jump);
                return vec![Stall::Clock(jump)];
            }
        }
        *self.tracker.problem.lock() = memory.pause.map(|pause| pause.to_string()).unwrap_or_default();
        self.tracker.downsampling.begin_pass(rules.downsample, now);
        let replaced = self.tracker.downsampling.replaced.lock().clone();

        let guards = guards(rules, &view.control, &*self.store, now);
        let is_stopping = &|| self.shared.is_stopping();
        self.apply(&RetentionPass {
            store: &*self.store,
            rules,
            heads: &heads,
            view: &view,
            guards: &guards,
            archived: self.tracker.archived,
            replaced,
            is_stopping,
        })
    }

    /// Tells the other members, and this node's queries, what this node keeps.
    fn declare_policy(&self, view: &ClusterView, configured: &Rules, in_force: &Rules) {
        let mut policy = vigil_fate::policy::of(configured, in_force, &self.fixed_policy, view.control.ever_placed());
        policy.may_quarantine = self.may_quarantine();
        // Other members end the objects of removed ones by it, so a shorter one waits for the grace period too.
        if !self.tracker.is_in_force.load(Ordering::Acquire) {
            let declared = view.control.storage_policy(&view.me).and_then(|policy| policy.archive_age_ms);
            policy.archive_age_ms = declared.zip(policy.archive_age_ms).map(|(old, new)| old.max(new));
        }
        if let Some(op) = view.control.declaration_due(&view.me, &policy) {
            tracing::debug!("declaring a new storage policy");
            self.write(op);
        }
        self.tracker.gaps.remember(|known| known.policy = policy);
    }

    /// A starting node does not know its plugins yet, and must not withdraw what it has declared.
    fn may_quarantine(&self) -> bool {
        let plugins = &self.shared.plugins;
        let by_plugins =
            if plugins.is_configured() { plugins.may_quarantine() } else { self.has_declared_quarantine() };
        // No other member has those either, so none may search in this one's place.
        by_plugins || self.tracker.has_former_events.load(Ordering::Relaxed)
    }

    fn owes_quarantine_declaration(&self) -> bool {
        self.members.snapshot().active(&self.members.me()) && self.may_quarantine() != self.has_declared_quarantine()
    }

    fn has_declared_quarantine(&self) -> bool {
        self.members.snapshot().may_quarantine(&self.members.me())
    }

    /// Shows the jump in the status, and logs it unless the status has a problem already.
    fn show_clock_jump(&self, jump: ClockJump) {
        let mut problem = self.tracker.problem.lock();
        if problem.is_empty() {
            tracing::warn!("{jump}");
        }
        *problem = jump.to_string();
    }

    /// Chooses the bodies to delete and hands them to the state machine.
    fn apply(&self, retention_pass: &RetentionPass<'_>) -> Vec<Stall> {
        let control = &retention_pass.view.control;
        let space = retention_pass.rules.free_disk.and_then(|rule| FreeSpace::of(&self.dir, Some(rule)));
        let shortage = space.filter(|space| space.shortfall() > 0);
        let shortfall = shortage.as_ref().map_or(0, FreeSpace::shortfall);
        let decision = retention_pass.decide(&mut self.tracker.survey.lock(), shortfall);
        self.tracker.gaps.remember(|known| {
            decision.given_up.iter().for_each(|bodies| known.note_unread(&*self.store, control, bodies));
        });

        let too_large = decision.too_large.iter().map(|&(class, excess)| Stall::TooLarge { class, excess });
        let mut stalls: Vec<Stall> = too_large.collect();
        stalls.extend(shortage.and_then(|space| self.report_shortage(&space, &decision)));
        if !stalls.is_empty() {
            self.ask_for_copies(retention_pass.view);
        }
        if self.tracker.take_retry() {
            retention_pass.heads.iter().for_each(|head| self.propose_again(head));
        }
        *self.tracker.kept_too_long.lock() = report::kept_too_long(decision.kept_with_others);
        let overdue = |&(log, class, first_seq)| Stall::NotDeleted { log, class, first_seq };
        stalls.extend(decision.first_due.iter().map(overdue));
        decision.retirements.into_iter().for_each(|retirement| self.propose(retirement, control.holds()));
        stalls
    }

    fn propose(&self, retirement: Retirement, holds: &Holds) {
        let Retirement { why, bodies: BodyRanges { log, class, seqs }, amount } = retirement;
        tracing::debug!(
            %log,
            %class,
            ?why,
            ranges = seqs.len(),
            events = amount.records,
            bytes = amount.bytes,
            "chose bodies for deletion"
        );
        let counter = if why == RetireWhy::FreeDisk { &self.tracker.cleanups } else { &self.tracker.retired };
        counter.fetch_add(1, Ordering::Relaxed);
        // The holds go along, so that the choice is discarded if they have changed since.
        self.send(CoreMessage::Retire { why, log, class, seqs, holds: Some(holds.clone()) });
    }

    /// Repeats earlier deletions, because the state machine may not have learned of one that seemed to fail.
    fn propose_again(&self, head: &LogHead) {
        for (class, dropped) in &head.dropped {
            let why = if dropped.is_retired() { RetireWhy::Size } else { RetireWhy::FreeDisk };
            self.send(CoreMessage::Retire { why, log: head.log, class: *class, seqs: dropped.ranges(), holds: None });
        }
    }

    /// Says what a pass has done about too little free disk space.
    fn report_shortage(&self, space: &FreeSpace, decision: &Decision) -> Option<Stall> {
        let FreeSpace { free, required } = space;
        let has_freed = decision.unfreed < space.shortfall();
        let done = match has_freed {
            true => "the oldest data was deleted early",
            false => {
                "nothing more can be deleted: it is under a hold, an edge node relies on it, it is not in cold storage \
                 yet, or no data is left"
            }
        };
        let now = clock::now();
        let message =
            format!("{now}: {free} bytes of the disk were free, retention.free_disk keeps {required}; {done}");
        // The other case recurs in every pass, and is reported once, as a stall.
        if has_freed {
            tracing::warn!("{message}");
            *self.tracker.last_early_deletion.lock() = Some((now, message.clone()));
        }
        *self.tracker.last_cleanup.lock() = message;
        (!has_freed).then_some(Stall::DiskLow)
    }

    /// Asks peers to confirm their copies of the logs that must otherwise stay. Peers do not report what they think is
    /// known.
    fn ask_for_copies(&self, view: &ClusterView) {
        for log in view.relied_on().collect::<BTreeSet<LogId>>() {
            tracing::debug!(%log, "asking peers to confirm their copies");
            self.send(CoreMessage::Gossip(Box::new(Event::Confirm { log })));
        }
    }

    fn look_up_peer_floors(&self) {
        let gaps = &self.tracker.gaps;
        let holders = gaps.ask(&*self.store, &self.members, |replica| replica.possible_holders());
        let floors = match holders.is_empty() {
            true => None,
            false => inspect(&self.core, &self.shared, move |node| Floors::look_up(node, &holders)),
        };
        gaps.remember(|known| known.floors = floors.unwrap_or_default());
    }

    /// Writes a control record. One that fails is due again in the next pass.
    fn write(&self, op: Op) {
        self.send(CoreMessage::Administer { op: Box::new(op), reply: tokio::sync::oneshot::channel().0 });
    }

    fn send(&self, message: CoreMessage) {
        // If the core thread is gone, the process is exiting.
        let _ = self.core.send(message);
    }
}

/// Returns the guards of the holds and keep rules, and of the audit events that are still in use.
fn guards(rules: &Rules, control: &Control, store: &dyn LogStore, now: Timestamp) -> Guards {
    let mut guards = Guards::new(rules, &hold_filter::in_force(control.holds(), store), now);
    if personal::is_in_use(control) {
        guards.protect_audit_field("user accounts", personal::CIPHERTEXT);
    }
    if search_filter::is_any_open(control) {
        guards.protect_audit_field("unfinished erasures", search_filter::FIELDS.ciphertext);
    }
    guards
}

/// Returns what a pass under these rules needs from the state machine; `None` if the node is stopping.
fn cluster_view(core: &Sender<CoreMessage>, shared: &Shared, rules: &Rules) -> Option<ClusterView> {
    let classes = rules.classes.keys().copied().collect();
    inspect(core, shared, move |node| ClusterView::of(node, classes))
}

/// Runs `read` on the core thread and waits for its result.
pub(crate) fn inspect<T: Send + 'static>(
    core: &Sender<CoreMessage>,
    shared: &Shared,
    read: impl FnOnce(&Node) -> T + Send + 'static,
) -> Option<T> {
    let (reply, answer) = crossbeam_channel::bounded(1);
    core.send(CoreMessage::Inspect(Box::new(move |node: &Node| drop(reply.send(read(node)))))).ok()?;
    // The core thread of a stopping node may never reply.
    loop {
        match answer.recv_timeout(SLICE) {
            Ok(result) => return Some(result),
            Err(RecvTimeoutError::Timeout) if !shared.is_stopping() => {}
            Err(_) => return None,
        }
    }
}

fn pause(rules: &Rules) -> Duration {
    let ages = rules.classes.values().filter_map(|rule| rule.age).chain(rules.keep.iter().map(|rule| rule.age));
    let by_age = ages
        .chain(rules.downsample.map(|rule| rule.after))
        .min()
        .map_or(INTERVAL_MAX, |age| (age / 10).clamp(INTERVAL_MIN, INTERVAL_MAX));
    let sized = rules.classes.values().any(|rule| rule.size.is_some());
    let by_size = if sized { Duration::from_secs(60) } else { INTERVAL_MAX };
    let by_room = if rules.free_disk.is_some() { FREE_DISK_INTERVAL } else { INTERVAL_MAX };
    by_age.min(by_size).min(by_room)
}
