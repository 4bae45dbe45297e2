//! The retention subsystem: starts its worker, and serves API requests for legal holds and retention.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use vigil_backend::{
    Access, Boxed, ClusterFailure, FailureKind, HoldRequest, HoldStatus, Metrics, RetentionBackend, RetentionStatus,
    Status, fail,
};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Hold, Op, StoragePolicy};
use vigil_encryption::random;
use vigil_fate::Survey;
use vigil_fate::rules::Rules;
use vigil_model::{HoldId, Timestamp};
use vigil_respond::MemberProblem;

use super::hold_filter;
use super::{RetentionTracker, RetentionWorker, cluster_view};
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::blocking;
use crate::base::writing::admin::Admin;

#[derive(Clone)]
pub(crate) struct Retention {
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    admin: Admin,
    shared: Arc<Shared>,
    tracker: Arc<RetentionTracker>,
    data_dir: PathBuf,
    /// The newest seal time in the headers when the store was opened.
    last_sealed: Option<Timestamp>,
    fixed_policy: StoragePolicy,
}

impl Retention {
    pub(crate) fn new(
        foundation: &Foundation,
        tracker: Arc<RetentionTracker>,
        last_sealed: Option<Timestamp>,
    ) -> Retention {
        let settings = &foundation.settings;
        tracker.set_rules(settings.retention.clone());
        Retention {
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            admin: foundation.admin.clone(),
            shared: foundation.shared.clone(),
            tracker,
            data_dir: settings.data_dir.clone(),
            last_sealed,
            fixed_policy: super::policy::fixed(settings, &foundation.rows.interest),
        }
    }

    pub(crate) fn set_rules(&self, rules: Rules) {
        self.tracker.set_rules(rules);
    }

    /// Reports what other rules would delete; `None` if the node is stopping. It may block.
    pub(crate) fn dry_run(&self, rules: &Rules) -> Option<RetentionStatus> {
        let view = cluster_view(&self.admin.core, &self.shared, rules)?;
        // The worker's survey is valid only for the rules in force.
        Some(self.tracker.report_of(rules, &mut Survey::default(), &*self.store, &view, clock::now()))
    }
}

impl Subsystem for Retention {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let worker = RetentionWorker {
            store: self.store.clone(),
            shared: self.shared.clone(),
            tracker: self.tracker.clone(),
            core: self.admin.core.clone(),
            dir: self.data_dir.clone(),
            members: self.members.clone(),
            last_sealed: self.last_sealed,
            fixed_policy: self.fixed_policy.clone(),
        };
        worker.start(tasks);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        let tracker = &self.tracker;
        status.warnings.extend(Some(tracker.problem.lock().clone()).filter(|text| !text.is_empty()));
        let has_peers = self.members.snapshot().active_members().count() > 1;
        if has_peers && tracker.has_former_events.load(Ordering::Relaxed) {
            status.warnings.push(FORMER_EVENTS.to_owned());
        }
        status.warnings.extend(tracker.recent_early_deletion(clock::now()));
        status.warnings.extend(tracker.kept_too_long.lock().clone());
        status.warnings.extend(tracker.rules().ambiguous.iter().map(|age| age.warning()));
    }

    fn metrics(&self, metrics: &mut Metrics) {
        self.tracker.collect_metrics(metrics);
    }
}

impl RetentionBackend for Retention {
    fn place_hold(&self, request: HoldRequest, _by: Access) -> Boxed<'static, Result<HoldStatus, ClusterFailure>> {
        let service = self.clone();
        Box::pin(async move {
            let order = request.read(clock::now())?;
            let taken = service.members.snapshot().holds().active().any(|hold| hold.name == order.name);
            if taken {
                let message = format!("there is a hold called `{}` in force", order.name);
                return Err(fail(FailureKind::Conflict, "name_taken", &message, "choose another name"));
            }
            let id: [u8; 16] =
                random().map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?;
            let id = HoldId(id);
            let filter = hold_filter::to_store(&order.filter, request.clear_text, clock::now())?;
            let filter = match request.clear_text || filter.is_empty() {
                true => filter,
                false => hold_filter::write(&service.admin, &id, &filter).await?,
            };
            let hold = Hold {
                id,
                name: order.name,
                from: order.from,
                to: order.to,
                classes: order.classes,
                filter,
                reason: order.reason,
                by: service.members.me(),
                at: clock::now(),
            };
            service.admin.change(place(&hold)).await?;
            Ok(status(&service, &hold, true))
        })
    }

    fn release_hold(&self, hold: String, _by: Access) -> Boxed<'static, Result<HoldStatus, ClusterFailure>> {
        let service = self.clone();
        Box::pin(async move {
            let found = find(&service.members, &hold)?;
            service.admin.change(Op::Release { id: found.id }).await?;
            if let Some(op) = hold_filter::erasure(&found, &service.members.snapshot(), &*service.store)
                && let Err(failure) = service.admin.change(op).await
            {
                tracing::warn!(hold = %found.id, why = failure.message, "the filter is erased later");
            }
            Ok(status(&service, &found, false))
        })
    }

    fn holds(&self) -> Vec<HoldStatus> {
        let snapshot = self.members.snapshot();
        let mut holds: Vec<(&Hold, bool)> = snapshot.holds().all().collect();
        holds.sort_by_key(|(hold, _)| (hold.at, hold.id));
        holds.into_iter().map(|(hold, active)| status(self, hold, active)).collect()
    }

    fn report(&self) -> Boxed<'static, Result<RetentionStatus, ClusterFailure>> {
        let store = self.store.clone();
        let shared = self.shared.clone();
        let tracker = self.tracker.clone();
        let core = self.admin.core.clone();
        Box::pin(async move {
            let report = blocking(move || {
                let view = cluster_view(&core, &shared, &tracker.rules())?;
                let mut report = tracker.report(&*store, &view, clock::now());
                if let Some(stall) = shared.health.detail(MemberProblem::RetentionStalled) {
                    report.problem = stall;
                }
                Some(report)
            });
            let report =
                report.await.map_err(|why| fail(FailureKind::Internal, "internal", &why.to_string(), "try again"))?;
            report.ok_or_else(|| {
                fail(FailureKind::Unavailable, "stopping", "the node is stopping", "try again after its restart")
            })
        })
    }
}

fn place(hold: &Hold) -> Op {
    Op::Hold {
        id: hold.id,
        name: hold.name.clone(),
        from: hold.from,
        to: hold.to,
        classes: hold.classes,
        filter: hold.filter.clone(),
        reason: hold.reason.clone(),
    }
}

const FORMER_EVENTS: &str = "this node has events from before it left a cluster or was restored without its key; they do \
    not replicate, so the answers and backups of other members lack them";

/// Finds an active hold by id or name.
fn find(members: &Members, text: &str) -> Result<Hold, ClusterFailure> {
    let snapshot = members.snapshot();
    let fits = |hold: &&Hold| hold.id.to_string() == text || hold.name == text;
    let mut found = snapshot.holds().active().filter(fits);
    match (found.next(), found.next()) {
        (Some(hold), None) => Ok(hold.clone()),
        (Some(_), Some(_)) => {
            let message = format!("several holds are called `{text}`");
            Err(fail(FailureKind::Conflict, "ambiguous", &message, "name one by its id: vigil privacy hold list"))
        }
        (None, _) => {
            let message = format!("no hold `{text}` is in force");
            Err(fail(FailureKind::NotFound, "unknown_hold", &message, "see: vigil privacy hold list"))
        }
    }
}

fn status(service: &Retention, hold: &Hold, active: bool) -> HoldStatus {
    let clear_text = hold_filter::is_clear_text(hold);
    let filter = match active || clear_text || hold.filter.is_empty() {
        true => hold_filter::read(hold, &*service.store)
            .map_or_else(|| "(unreadable here: keeps everything)".to_owned(), hold_filter::as_written),
        false if hold_filter::read(hold, &*service.store).is_some() => "(to be erased)".to_owned(),
        false => "(erased)".to_owned(),
    };
    HoldStatus {
        id: hold.id.to_string(),
        name: hold.name.clone(),
        from: hold.from.map(|at| at.to_string()),
        to: hold.to.map(|at| at.to_string()),
        classes: hold.classes.iter().map(|class| class.to_string()).collect(),
        filter,
        clear_text,
        reason: hold.reason.clone(),
        placed: hold.at.to_string(),
        by: service.members.name(&hold.by),
        active,
    }
}
