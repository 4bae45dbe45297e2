//! The placement subsystem: chooses the bodies to hand over, watches the copies, and serves API requests.
//!
//! The state machine decides who holds what, and drops nothing unconfirmed (`node/src/placement/`). [`vigil_fate`] chooses
//! the bodies. This module asks the members about their disks, and about the bodies that this node lacks.

mod balancing;
mod doubts;
mod expired;
mod losses;
mod recovered;
mod report;
mod shortfalls;
mod unheld;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{
    Boxed, ClusterFailure, FailureKind, LossReport, LossRequest, Metrics, PlacementBackend, PlacementStatus, fail,
};
use vigil_crdt::LogStore;
use vigil_crdt::control::PlacementRule;
use vigil_fate::reopening::{OldBodies, Reopening, available};
use vigil_fate::{HandoverChoice, Replica};
use vigil_gossip::Event;
use vigil_model::{Class, ClassSet};
use vigil_node::{BodyRanges, Node};
use vigil_respond::MemberProblem;

use self::balancing::{Balancing, Disk};
use self::doubts::Doubts;
use self::expired::ExpiredBodies;
use self::recovered::RecoveredBodies;
use self::report::{AuthorCopies, Reporter, Scope};
use self::shortfalls::Shortfalls;
use crate::base::calls::Calls;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::blocking;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};
use crate::base::writing::admin::Admin;
use crate::base::writing::message::CoreMessage;
use crate::crdt::retention::{RetentionTracker, inspect};

/// Interval between passes while the disk is nearly full.
const URGENT_PASS_EVERY: Duration = Duration::from_millis(250);
/// Interval between passes otherwise.
const PASS_EVERY: Duration = Duration::from_secs(1);
/// Interval between checks of the copies.
const CHECK_EVERY: Duration = Duration::from_secs(3);

/// The classes that can be placed.
const DATA: ClassSet = ClassSet::ALL.without(ClassSet::ALWAYS);

#[derive(Clone)]
pub(crate) struct PlacementService {
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    admin: Admin,
    shared: Arc<Shared>,
    calls: Calls,
    retention: Arc<RetentionTracker>,
    disk: Arc<Disk>,
    limits_peers: bool,
    /// `storage.peer_age`
    peer_age: Option<Duration>,
    shortfalls: Arc<Mutex<Shortfalls>>,
}

impl PlacementService {
    pub(crate) fn new(foundation: &Foundation, retention: Arc<RetentionTracker>) -> PlacementService {
        let service = PlacementService {
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            admin: foundation.admin.clone(),
            shared: foundation.shared.clone(),
            calls: foundation.calls.clone(),
            retention,
            disk: Arc::new(Disk::new(&foundation.settings)),
            limits_peers: foundation.settings.storage.limits_peers(),
            peer_age: foundation.settings.storage.peer_age,
            shortfalls: Arc::default(),
        };
        service.serve_disk_use();
        service.serve_holdings();
        service
    }

    /// Proposes what should come back and what should go. Returns when to do so again.
    fn run_pass(&self, old: &mut OldBodies) -> Next {
        let has_rules = self.members.snapshot().placement_rules().next().is_some();
        if self.store.dropped().is_empty() && !has_rules && !self.limits_peers {
            return Next::OnChange;
        }
        if !self.is_close_to_free_disk() {
            self.reopen(old);
        }

        let Some((surplus, excess)) = self.inspect(|node| (node.surplus(), node.excess_bytes())) else {
            return Next::After(PASS_EVERY);
        };
        let choice = HandoverChoice::new(&*self.store, surplus, clock::now());
        let chosen = if self.limits_peers { choice.oldest(self.peer_age, excess) } else { choice.all() };
        for BodyRanges { log, class, seqs } in &chosen {
            tracing::debug!(%log, %class, ?seqs, "asking the keepers before dropping bodies");
        }
        self.send(CoreMessage::HandOver(chosen));
        Next::After(if excess > 0 { URGENT_PASS_EVERY } else { PASS_EVERY })
    }

    fn reopen(&self, old: &mut OldBodies) {
        let control = self.members.snapshot();
        let rules = self.retention.rules();
        let reopening = Reopening { store: &*self.store, control: &control, rules: &rules, now: clock::now() };
        let mut bodies = reopening.candidates();
        if !bodies.is_empty() {
            bodies = self.inspect(|node| available(node, bodies)).unwrap_or_default();
        }
        for bodies in &bodies {
            self.send(CoreMessage::Gossip(Box::new(Event::Confirm { log: bodies.log })));
        }
        self.send(CoreMessage::Reopen(reopening.choose(&bodies, old)));
    }

    /// Reports a problem while events that this node wrote or keeps have too few copies.
    fn check_copies(&self) {
        let Some(copies) = self.copies(Scope::Own) else { return };
        let problems = self.shortfalls.lock().update(&copies, self.retention.rules().grace(), Instant::now());
        self.shared.health.report(MemberProblem::TooFewCopies, problems);
    }

    /// Returns `None` if the node is stopping.
    fn copies(&self, scope: Scope) -> Option<Vec<AuthorCopies>> {
        if self.members.snapshot().placement_rules().next().is_none() {
            return Some(Vec::new());
        }
        let view = self.inspect(move |node| report::View::of(node, scope))?;
        Some(self.reporter().copies(view))
    }

    /// Asks a question about this node's absent bodies. It may block.
    fn ask<T>(&self, question: impl FnOnce(&Replica<'_>) -> T) -> T {
        self.retention.gaps.ask(&*self.store, &self.members, question)
    }

    fn reporter(&self) -> Reporter<'_> {
        Reporter { store: &*self.store, members: &self.members, rows: &self.rows }
    }

    fn inspect<T: Send + 'static>(&self, read: impl FnOnce(&Node) -> T + Send + 'static) -> Option<T> {
        inspect(&self.admin.core, &self.shared, read)
    }

    fn send(&self, message: CoreMessage) {
        // If the core thread is gone, the process is exiting.
        let _ = self.admin.core.send(message);
    }
}

struct Passes {
    service: PlacementService,
    next_check: Instant,
    old_bodies: OldBodies,
}

impl BlockingWorker for Passes {
    fn round(&mut self) -> Outcome {
        let next = self.service.run_pass(&mut self.old_bodies);
        // The problems of a rule that was removed must end before the passes do.
        if next == Next::OnChange || Instant::now() >= self.next_check {
            self.service.check_copies();
            self.next_check = Instant::now() + CHECK_EVERY;
        }
        Ok(next)
    }
}

impl Subsystem for PlacementService {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let plan = Plan::new("placement").wake_on(tasks.log_changes()).wake_on(tasks.control_changes());
        let passes = Passes { service: self.clone(), next_check: Instant::now(), old_bodies: OldBodies::default() };
        tasks.blocking_worker(plan.debounce(PASS_EVERY), passes);
        tasks.worker(Plan::new("balancing").wake_on(tasks.control_changes()).long_rounds(), Balancing(self.clone()));
        let plan = Plan::new("expired-bodies").wake_on(tasks.log_changes()).wake_on(tasks.control_changes());
        tasks.worker(plan.debounce(expired::CHECK_EVERY), ExpiredBodies::new(self.clone()));
        let plan = Plan::new("deleted-bodies").wake_on(tasks.log_changes()).wake_on(tasks.control_changes());
        tasks.worker(plan.debounce(doubts::CHECK_EVERY).long_rounds(), Doubts::new(self.clone()));
        let plan = Plan::new("recovered-bodies").wake_on(tasks.log_changes()).wake_on(tasks.control_changes());
        tasks.worker(plan.debounce(CHECK_EVERY), RecoveredBodies(self.clone()));
        Ok(())
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let rules: Vec<(Class, PlacementRule)> = self.members.snapshot().placement_rules().collect();
        let placement = self.rows.snapshots.snapshot().placement.clone();
        let me = self.members.me();
        for (class, rule) in &rules {
            let help = "The number of members that should keep each event.";
            metrics.labelled_gauge("vigil_placement_copies", help, &[("class", class.name())], u64::from(rule.copies));
        }
        for (class, holders) in &placement.0 {
            let help = "The members whose events this node is assigned, itself included.";
            let assigned = holders.of.values().filter(|of_author| of_author.contains(&me)).count();
            metrics.labelled_gauge("vigil_placement_assigned_authors", help, &[("class", class.name())], assigned);
        }
        for (class, _) in &rules {
            let help = "The members among those whose events have too few copies.";
            let short = self.shortfalls.lock().reported(*class);
            metrics.labelled_gauge("vigil_placement_short_authors", help, &[("class", class.name())], short);
        }
    }
}

impl PlacementBackend for PlacementService {
    fn show(&self) -> Boxed<'static, Result<PlacementStatus, ClusterFailure>> {
        let service = self.clone();
        Box::pin(async move {
            let status = blocking(move || Some(service.reporter().status(&service.copies(Scope::All)?))).await;
            let status =
                status.map_err(|why| fail(FailureKind::Internal, "internal", &why.to_string(), "try again"))?;
            let stopping = || fail(FailureKind::Unavailable, "stopping", "the node is stopping", "ask another member");
            status.ok_or_else(stopping)
        })
    }

    fn set(&self, class: Class, rule: Option<PlacementRule>) -> Boxed<'static, Result<(), ClusterFailure>> {
        let admin = self.admin.clone();
        let op = self.members.snapshot().place(class, rule);
        Box::pin(async move { admin.change(op).await.map(drop) })
    }

    fn accept_loss(&self, request: LossRequest) -> Boxed<'static, Result<LossReport, ClusterFailure>> {
        Box::pin(self.clone().settle_losses(request))
    }
}
