//! Carries out this node's part in the rollouts of fleet settings, and reports the results.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::task::block_in_place;
use vigil_backend::ClusterFailure;
use vigil_fleet::{Agent, Fact, Fleet, Member, Outcome, Rollout, Step, Target};
use vigil_model::NodeId;
use vigil_settings::fleet::check_paths;

use super::{InputError, Inputs, Watched};
use crate::base::clock::Instant;
use crate::ingest::fleet::{self, LocalState, RetentionPhase};

/// Pause after a setback, and between attempts at the parts that are left out.
const RETRY: Duration = Duration::from_secs(10);
/// A longer gap between two rounds, as in a frozen process, is no time in which the node has listened.
const ROUND_MAX: Duration = Duration::from_secs(2);

/// What is remembered between rounds.
pub(super) struct Progress {
    agent: Agent,
    retention_phase: RetentionPhase,
    started: Instant,
    last_round: Instant,
    next_retry: Instant,
    setback: Option<Setback>,
}

/// Why a round ended early.
#[derive(Debug, thiserror::Error)]
enum Setback {
    #[error("this node cannot write its report: {}", .0.message)]
    Report(ClusterFailure),
    #[error("{}", .0.public())]
    Inputs(#[from] InputError),
}

impl Progress {
    pub(super) fn new(me: NodeId) -> Progress {
        let now = Instant::now();
        Progress {
            agent: Agent::new(me),
            retention_phase: RetentionPhase::CatchingUp,
            started: now,
            last_round: now,
            next_retry: now,
            setback: None,
        }
    }
}

impl Inputs {
    /// Does what is due. Call it about once a second.
    pub(super) async fn follow_fleet(&mut self) {
        if !self.fleet.ledger.is_in_use() {
            return;
        }
        let is_retry_due = Instant::now() >= self.progress.next_retry;
        if self.progress.setback.is_none() || is_retry_due {
            self.progress.setback = self.round(is_retry_due).await.err();
            if let Some(setback) = &self.progress.setback {
                tracing::warn!(settings_problem = %setback, "cannot follow the fleet settings; retrying");
            }
        }
        if is_retry_due {
            self.progress.next_retry = Instant::now() + RETRY;
        }
        self.publish();
    }

    pub(super) fn known_fleet(&self) -> Arc<Fleet> {
        block_in_place(|| self.fleet.ledger.fleet())
    }

    async fn round(&mut self, is_retry_due: bool) -> Result<(), Setback> {
        let id = self.fleet.ledger.me();
        // The links come first, so that the fleet has all records that they vouch for.
        let links = self.fleet.links(&self.known_fleet());
        let fleet = self.known_fleet();
        let delay = self.own.fleet.retention_delay;
        if self.progress.started.elapsed() >= delay {
            self.progress.retention_phase = RetentionPhase::Running;
        }
        let Some(me) = fleet.members.get(&id).filter(|me| me.is_active) else { return Ok(()) };
        let description = fleet::describe(&self.own, &fleet);
        if me.reports.description.as_ref() != Some(&description) {
            return self.report(Fact::Description(description)).await;
        }
        self.run_as_reported(&fleet).await?;

        if let Some(document) = fleet::longer_retention(&fleet, me) {
            return self.take(document.clone(), Step::Settle(me.reports.running.get(document).cloned()), me).await;
        }

        let elapsed = std::mem::replace(&mut self.progress.last_round, Instant::now()).elapsed().min(ROUND_MAX);
        for (document, step) in self.progress.agent.advance(&fleet, &links, elapsed, delay) {
            self.take(document, step, me).await?;
        }
        if fleet.is_informed(id, &links) {
            self.progress.retention_phase = RetentionPhase::Running;
        }
        if is_retry_due {
            self.retry_omitted().await?;
        }
        Ok(())
    }

    /// The log says what this node runs. It differs after a report has failed, or after peers have returned reports
    /// that a restored backup lacks.
    async fn run_as_reported(&mut self, fleet: &Fleet) -> Result<(), InputError> {
        let reported = fleet.running(self.fleet.ledger.me());
        if !reported.values().map(|it| it.id).eq(self.selection.versions.values().map(|it| it.id)) {
            let prepared = self.prepare_what_works(&self.own, reported).await?;
            self.switch_to(prepared).await;
        }
        Ok(())
    }

    async fn retry_omitted(&mut self) -> Result<(), InputError> {
        let selection = self.readmit(&self.own, self.selection.clone()).await;
        if selection.omitted.len() < self.selection.omitted.len() {
            let prepared = self.prepare(&self.own, selection).await?;
            self.switch_to(prepared).await;
        } else {
            self.selection = selection;
        }
        Ok(())
    }

    async fn take(&mut self, document: String, step: Step, me: &Member) -> Result<(), Setback> {
        let fact = match step {
            Step::Try(rollout) => {
                self.report(Fact::Trying { rollout: rollout.id.clone() }).await?;
                let result = self.apply(&document, &rollout).await;
                let outcome = self.record("fleet.try", &document, &rollout, result).await;
                Fact::Tried { document, rollout: rollout.id, outcome }
            }
            Step::Abandon(rollout) => {
                let outcome = self.record("fleet.try", &document, &rollout, Err(InputError::Interrupted)).await;
                Fact::Tried { document, rollout: rollout.id, outcome }
            }
            Step::Follow(rollout) => {
                let result = self.apply(&document, &rollout).await;
                // Reports are kept forever, so only the first failure gets one.
                if result.is_err() && me.reports.failures.contains_key(&rollout.id) {
                    return Ok(());
                }
                let outcome = self.record("fleet.apply", &document, &rollout, result).await;
                Fact::Followed { document, rollout: rollout.id, outcome }
            }
            Step::Leave => {
                let mut versions = self.selection.versions.clone();
                versions.remove(&document);
                let prepared = self.prepare_what_works(&self.own, versions).await?;
                self.switch_to(prepared).await;
                tracing::info!(document, "stopped running fleet settings");
                self.fleet.ledger.admin.audit("fleet.leave", &[("fleet.id", &document)]).await;
                Fact::Left { document }
            }
            Step::Settle(rollout) => {
                tracing::info!(document, "the retention of fleet settings takes effect");
                self.fleet.ledger.admin.audit("fleet.retention", &[("fleet.id", &document)]).await;
                Fact::Settled { document, rollout }
            }
        };
        self.report(fact).await
    }

    /// Applies a version whole, or changes nothing.
    async fn apply(&mut self, document: &str, rollout: &Rollout) -> Result<(), InputError> {
        let mut selection = self.selection.clone();
        selection.versions.extend(rollout.version.clone().map(|version| (document.to_owned(), version)));
        selection.omitted.retain(|part, _| part.document != document);
        self.own.check_retention(selection.versions.values().map(|version| &version.document))?;
        let prepared = self.prepare(&self.own, selection).await?;
        self.switch_to(prepared).await;
        Ok(())
    }

    /// Logs, counts and audits an attempt.
    async fn record(&self, action: &str, document: &str, rollout: &Rollout, result: Result<(), InputError>) -> Outcome {
        let version = rollout.version.as_ref().map(|version| version.id.to_hex()).unwrap_or_default();
        match &result {
            Ok(()) => {
                tracing::info!(document, version, "applied fleet settings");
                self.fleet.local.applied.fetch_add(1, Ordering::Relaxed);
            }
            Err(why) => {
                tracing::warn!(document, version, settings_problem = %why, "cannot apply fleet settings");
                self.fleet.local.failed.fetch_add(1, Ordering::Relaxed);
            }
        }
        let outcome = result.map_or_else(|error| Outcome::failed(&error.public()), |()| Outcome::Applied);
        let mut details = vec![("fleet.id", document), ("fleet.version", version.as_str())];
        if let Outcome::Failed(reason) = &outcome {
            details.extend([("event.outcome", "failure"), ("error.message", reason.as_str())]);
        }
        self.fleet.ledger.admin.audit(action, &details).await;
        outcome
    }

    async fn report(&self, fact: Fact) -> Result<(), Setback> {
        self.fleet.ledger.report(fact).await.map_err(Setback::Report)
    }

    /// Reads changed lookup tables and the like again, and closes a source whose certificate has become a link to a
    /// forbidden file.
    pub(super) async fn poll_fleet_files(&mut self) {
        let has_escaped = self.sources().all().any(|source| check_paths(&source.spec).is_err());
        let prepared = if has_escaped {
            self.prepare_what_works(&self.own, self.selection.versions.clone()).await
        } else if self.fleet_files.iter().any(Watched::has_changed) {
            self.fleet_files = self.fleet_files.drain(..).map(|watched| Watched::now(watched.path)).collect();
            self.prepare(&self.own, self.selection.clone()).await
        } else {
            return;
        };
        match prepared {
            Ok(prepared) => self.switch_to(prepared).await,
            Err(error) => {
                tracing::warn!(settings_problem = %error, "cannot reload the files of fleet settings");
                self.stale_files = Some(error.public());
            }
        }
    }

    /// Hands the present rules to retention, and the present state to status and metrics.
    pub(super) fn publish(&self) {
        let fleet = self.known_fleet();
        let me = self.fleet.ledger.me();
        let phase = self.progress.retention_phase;
        self.retention.set_rules(fleet::rules(&self.own.retention, &self.own.fleet, &fleet, me, phase));
        *self.fleet.local.own_file.lock() = Some(Arc::clone(&self.own));
        if let Some(me) = fleet.members.get(&me) {
            *self.fleet.local.state.lock() = self.local_state(&fleet, me);
        }
    }

    fn local_state(&self, fleet: &Fleet, me: &Member) -> LocalState {
        let links = self.fleet.links(fleet);
        let mut state = LocalState {
            documents: self.selection.versions.len(),
            retention_pending: fleet.rollouts.keys().filter(|id| fleet.is_retention_pending(id, me)).count(),
            omissions: self.selection.omissions(),
            ..LocalState::default()
        };
        for id in fleet.rollouts.keys() {
            if let Target::Run(wanted) = fleet.target(id, me, &links, Duration::MAX)
                && let Some(why) = me.reports.failures.get(&wanted.id)
            {
                state.failures.insert(id.clone(), format!("cannot apply the latest change: {why}"));
            }
        }
        let troubles = &mut state.troubles;
        troubles.extend(self.progress.setback.iter().map(|why| format!("fleet settings are held up: {why}")));
        troubles.extend(self.stale_files.iter().map(|why| format!("fleet settings use their previous files: {why}")));
        for id in &fleet.unreadable {
            troubles.push(format!("fleet settings `{id}` cannot be read from the log; see `vigil audit verify`"));
        }
        if state.retention_pending > 0 && fleet.is_cut_off(me.id, &links) {
            troubles.push("the changed retention of fleet settings waits until a full member is reachable".to_owned());
        }
        state
    }
}
