//! Background maintenance of the personal data store: shares keys with new members, erases old versions, and copies
//! current ones forward so that they neither block retention nor stay in the logs of former members.
//!
//! With audit retention, even an idle cluster rewrites each value once per `age` and erases the old copy. A removed
//! member's account values can become unreadable: if no member can read and copy them, or if a voided value reverts to
//! one that another member has already erased. An administrator must then reset the account.

use std::sync::Arc;
use std::time::Duration;

use vigil_accounts::personal::{self, Pointer, Topic};
use vigil_backend::ClusterFailure;
use vigil_crdt::control::Control;
use vigil_model::{Backoff, Class, NodeId};

use super::store::Store;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::crdt::personal::KEYS;

/// How long changes of the control records gather before a round.
const GATHER: Duration = Duration::from_millis(250);
/// How long the node that admitted a member has to share the keys with it before other nodes do.
const BACKOFF: Duration = Duration::from_secs(3);
/// How long to wait after a failure.
const RETRY: Duration = Duration::from_secs(10);
/// Interval between sweeps, which move values and erase old versions. Every erasure request makes every member rewrite
/// files.
const SWEEP_EVERY: Duration = Duration::from_secs(24 * 60 * 60);
/// Delay of the first sweep after startup.
const FIRST_SWEEP: Duration = Duration::from_secs(10 * 60);
/// Minimum interval between sweeps, when audit events are retained for less than a day.
const SWEEP_INTERVAL_MIN: Duration = Duration::from_secs(5);
/// Age at which a value is moved when audit retention is by size only.
const MOVE_AFTER: Duration = Duration::from_secs(30 * 24 * 60 * 60);

pub(super) fn start(store: Arc<Store>, tasks: &Tasks) {
    let plan = Plan::new("personal-data")
        .start_after(GATHER)
        .wake_on(tasks.control_changes())
        // The rule for audit events decides when to sweep.
        .wake_on(store.retention.changes())
        .debounce(GATHER)
        .retry(Backoff::constant(RETRY));
    tasks.worker(plan, Maintenance { store, swept: Instant::now(), sweep_interval_max: FIRST_SWEEP, orphan_causes: 0 });
}

struct Maintenance {
    store: Arc<Store>,
    swept: Instant,
    sweep_interval_max: Duration,
    /// The number of erased topics and removed members at the last search for orphaned values.
    orphan_causes: usize,
}

impl Maintenance {
    /// Erases the orphaned values that the member which erased their user did not hold. That reads all control
    /// records, so it is done only after an erasure or a removal, and in a sweep.
    async fn erase_orphans(&mut self, sweeps: bool) -> Result<(), ClusterFailure> {
        let control = self.store.members.snapshot();
        let documents = control.documents().of_kind(personal::KIND);
        let erased = personal::topics(&documents).filter(|topic| topic.is_erased).count();
        let removed = control.members().len() - control.active_members().count();
        let is_due = sweeps || erased + removed != self.orphan_causes;
        if is_due && erased > 0 && control.is_full(&self.store.members.me()) {
            self.store.destroy(self.store.orphans_of_erased_users(&control), "old versions of personal data").await?;
            self.orphan_causes = erased + removed;
        }
        Ok(())
    }

    fn time_to_sweep(&self) -> Duration {
        let age = self.store.retention_age().unwrap_or(Duration::MAX);
        age.clamp(SWEEP_INTERVAL_MIN, self.sweep_interval_max).saturating_sub(self.swept.elapsed())
    }
}

impl Worker for Maintenance {
    async fn round(&mut self) -> Outcome {
        let sweeps = self.time_to_sweep().is_zero();
        self.store.maintain(&self.store.members.snapshot(), sweeps).await?;
        self.erase_orphans(sweeps).await?;
        if sweeps {
            self.swept = Instant::now();
            self.sweep_interval_max = SWEEP_EVERY;
        }
        Ok(Next::OnChangeOrAfter(self.time_to_sweep()))
    }
}

impl Store {
    async fn maintain(&self, control: &Control, sweeps: bool) -> Result<(), ClusterFailure> {
        let me = self.members.me();
        if !control.is_full(&me) {
            return Ok(());
        }
        let lacking = KEYS.lacking(control, &self.keys(control));
        if !lacking.is_empty() {
            if !lacking.iter().any(|(_, node)| control.member(node).is_some_and(|member| member.by == me)) {
                clock::timer(BACKOFF).await;
            }
            self.share().await?;
        }
        for kind in personal::KINDS {
            self.copy_forward(kind, control, &me, sweeps).await?;
        }
        // Versions of an erased person or of a secret are erased immediately: a partitioned node may have written more.
        let control = self.members.snapshot();
        let documents = personal::KINDS.map(|kind| control.documents().of_kind(kind));
        let topics = documents.iter().flat_map(|pointers| personal::topics(pointers));
        let topics =
            topics.filter(|topic| sweeps || topic.is_erased || topic.name.starts_with(personal::CREDENTIAL_PREFIX));
        let old = topics.flat_map(|topic| outdated(&topic)).filter(|version| is_ours(version, &control, &me));
        let events: Vec<_> = old.filter_map(|version| version.location).map(|location| location.event).collect();
        if events.iter().any(|event| !control.erasures().contains(event)) {
            // A node that is erasing a person may be about to request erasure of these events itself.
            clock::timer(BACKOFF).await;
        }
        self.destroy(events, "old versions of personal data").await.map(drop)
    }

    /// Returns how long audit events are retained; `None` means forever.
    fn retention_age(&self) -> Option<Duration> {
        self.retention.rules().classes.get(&Class::Audit).map(|rule| rule.age.unwrap_or(MOVE_AFTER))
    }

    /// Copies current values to the end of this node's log.
    ///
    /// This node's own values are copied when they are due for retention: a log is only truncated at the front, so each
    /// would retain all later audit events. A former member's values are copied immediately: the removal may have
    /// voided a later version, because of which other nodes have already destroyed this one. The copy becomes current
    /// and has an active author, so each node makes at most one.
    async fn copy_forward(
        &self,
        kind: &str,
        control: &Control,
        me: &NodeId,
        sweeps: bool,
    ) -> Result<(), ClusterFailure> {
        let now = clock::now();
        let retention_age = if sweeps { self.retention_age() } else { None };
        let before = retention_age.map(|age| now.0.saturating_sub(i64::try_from(age.as_nanos()).unwrap_or(i64::MAX)));
        let is_due = |version: &Pointer| match control.is_full(&version.authorship.by) {
            true => version.authorship.by == *me && before.is_some_and(|before| version.authorship.at.0 < before),
            // A copy would not supersede a version from a clock that was ahead, and would be repeated endlessly.
            false => version.authorship.at < now,
        };
        let documents = control.documents().of_kind(kind);
        let mut changes = Vec::new();
        for topic in personal::topics(&documents).collect::<Vec<_>>() {
            if let Some(current) = topic.current().filter(is_due)
                && let Some(value) = current.location.and_then(|at| self.decrypt(control, &topic, &at))
            {
                let location = self.put(topic.owner, topic.name, &value).await?;
                changes.push(personal::point(topic.owner, topic.name, current.order, Some(location)));
            }
        }
        self.change(kind, changes).await
    }
}

pub(super) fn outdated(topic: &Topic<'_>) -> Vec<Pointer> {
    let current = topic.current();
    topic.versions().filter(|version| Some(*version) != current).collect()
}

/// Each node maintains the versions that it wrote; all nodes maintain those of former and of demoted members.
fn is_ours(version: &Pointer, control: &Control, me: &NodeId) -> bool {
    version.authorship.by == *me || !control.is_full(&version.authorship.by)
}
