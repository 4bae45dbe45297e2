//! Checks incidents, pages and workflow runs.
//!
//! Not verified: the labels, routes and silences of an incident whose events no member can read; how often something is
//! repeated during the faults.

use std::collections::BTreeSet;

use vigil_model::{Class, EventId, IncidentId};
use vigil_respond::{Incident, Notice, State};
use vigil_workflows::runs::{Ending, Run};

use super::body;
use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::event::ProcessId;
use crate::cluster::process::Process;
use crate::cluster::workers::Workers;
use crate::cluster::workers::setup::{HOOKS, receiver_of};
use crate::cluster::workers::workload::CALM_HOST;

const AGREEMENT: &str = "members agree on incidents, labels, routes, silences and runs";

impl Cluster<'_> {
    /// Checks a page about one incident at the moment when it is sent.
    pub(crate) fn check_page(
        &self,
        who: ProcessId,
        receiver: &str,
        incident: &Notice,
        silenced: &BTreeSet<String>,
    ) -> CheckResult {
        let mut at_hand = self.reachable_from(who).chain(&self.sites[who.site].process);
        // Without the labels, a wrong page is better than none.
        if !incident.labels.contains_key("host") && !at_hand.any(|process| holds_any(process, &incident.evidence)) {
            return Ok(());
        }
        let host = self.host_of(&incident.evidence);
        let what = || format!("{} pages {receiver} about {host} with {:?}", self.name(who), incident.labels);
        ensure(receiver == receiver_of(host), "a page goes where the labels of its events route it", what)?;
        ensure(!silenced.contains(host), "no member pages against a silence that it knows", what)
    }

    /// Checks what the workers must achieve some time after the members are in sync.
    pub(crate) fn check_work_done(&self) -> CheckResult {
        let view = |site: usize| self.combined.workers.get(&site).map(|workers| self.view(workers));
        let expected = view(0);
        for (site, process) in self.counted() {
            let found = view(process.who.site);
            ensure(found.is_some() && found == expected, AGREEMENT, || {
                format!("a has {expected:#?}\n{} has {found:#?}", site.name)
            })?;
        }
        self.check_responses()?;
        self.check_forwarded()
    }

    /// Describes what a member would show, a line for each incident, silence and run.
    fn view(&self, workers: &Workers) -> BTreeSet<String> {
        let now = self.wall(0);
        let notifier = &workers.alerting.notifier;
        let incidents = notifier.incidents(now).into_iter().map(|Incident { id, case, state, .. }| {
            let evidence = &case.episode.evidence;
            let routes = notifier.settings().destinations_of(&case, now);
            let from_labels = self.is_readable(evidence).then_some((&case.labels, routes, state));
            format!("incident {id} of {evidence:?}: {from_labels:?}")
        });
        let silences =
            notifier.memory().silences().iter().map(|(id, state)| format!("silence {id}: {:?}", state.span()));
        let runs = workers.driver.runs.all().map(|run| format!("run {}: {:?}", run.id, run.end()));
        incidents.chain(silences).chain(runs).collect()
    }

    fn check_responses(&self) -> CheckResult {
        for incident in self.incidents().iter().filter(|incident| incident.state == State::Open) {
            let evidence = &incident.case.episode.evidence;
            let host = self.host_of(evidence);
            let is_paged = self.combined.outside.pages.contains_key(host);
            ensure(is_paged, "every open incident is notified", || host.to_owned())?;
            let has_run = self.runs_for(&incident.names).next().is_some();
            ensure(has_run || !self.is_readable(evidence), "every open incident starts its workflow", || {
                host.to_owned()
            })?;
        }
        for run in self.listed_runs() {
            let has_succeeded = run.end().is_some_and(|(ending, _)| ending == Ending::Succeeded);
            ensure(has_succeeded && !self.calls_of(run).contains(&0), "every run takes its steps and ends", || {
                let changes: Vec<String> = run.entries().map(|(entry, _)| entry.change.to_string()).collect();
                format!("{}: {changes:?}", run.id)
            })?;
        }
        Ok(())
    }

    pub(crate) fn check_calm_incident(&self) -> CheckResult {
        ensure(self.calm_incident().is_some(), "two alarms open an incident", || CALM_HOST.to_owned())
    }

    /// Runs the final checks of the workers. The cluster has been idle for long enough to repeat something.
    pub(super) fn check_workers_end(&mut self) -> CheckResult {
        let incident = self.calm_incident().expect("the calm waits for it");
        let pages = self.combined.outside.pages[CALM_HOST];
        let calls: Vec<u32> = self.runs_for(&incident.names).flat_map(|run| self.calls_of(run)).collect();
        ensure(pages == 1 && calls == [1; HOOKS.len()], "a connected cluster pages and takes each step once", || {
            format!("{pages} pages, and the steps were taken {calls:?} times")
        })?;
        self.check_forwarded_once(&incident.case.episode.evidence)?;
        self.check_stolen()?;

        let incidents = self.incidents();
        self.stats.incidents += incidents.len() as u64;
        self.stats.silenced += incidents.iter().filter(|it| matches!(it.state, State::Silenced { .. })).count() as u64;
        self.stats.runs += self.listed_runs().len() as u64;
        Ok(())
    }

    /// Returns the founder's incidents.
    fn incidents(&self) -> Vec<Incident> {
        self.combined.workers[&0].alerting.notifier.incidents(self.wall(0))
    }

    fn calm_incident(&self) -> Option<Incident> {
        self.incidents().into_iter().find(|incident| self.host_of(&incident.case.episode.evidence) == CALM_HOST)
    }

    /// Returns the runs that the founder lists.
    fn listed_runs(&self) -> Vec<&Run> {
        self.combined.workers[&0].driver.runs.newest_first()
    }

    fn runs_for(&self, names: &[IncidentId]) -> impl Iterator<Item = &Run> {
        self.listed_runs().into_iter().filter(|run| run.incident.is_some_and(|id| names.contains(&id)))
    }

    /// Returns how often each step of a run has had its effect.
    fn calls_of(&self, run: &Run) -> [u32; HOOKS.len()] {
        HOOKS.map(|url| self.combined.outside.calls.get(&(run.id.clone(), url.to_owned())).copied().unwrap_or(0))
    }

    fn is_readable(&self, evidence: &[EventId]) -> bool {
        evidence.iter().any(|id| self.is_held(&id.log, id.seq))
    }
}

fn holds_any(process: &Process, events: &[EventId]) -> bool {
    events.iter().any(|id| body(process, &id.log, id.seq, Class::Logs).is_some())
}
