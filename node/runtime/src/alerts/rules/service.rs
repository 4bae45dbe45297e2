//! Serves API requests for rules.

use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_backend::{
    Boxed, ClusterFailure, FailureKind, RuleBackend, RuleDetails, RuleList, RuleStatus, RuleSwitch, RuleText,
    RulesRequest, RulesStored, fail,
};
use vigil_crdt::control::{Choice, Op};
use vigil_crdt_automerge::edit;
use vigil_model::Hash;

use super::incoming::{Incoming, incoming};
use super::snapshot::{Entry, RulesSnapshot};
use super::{KIND, Rules, parts};
use crate::alerts::notifying::IncidentService;
use crate::backend::{LiveNode, blocking};
use crate::os::clock;

/// How long detection may take to apply a rule change, and the polling interval.
const IN_FORCE_WITHIN: Duration = Duration::from_secs(50);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

impl RuleBackend for LiveNode {
    fn rules(&self) -> Boxed<'static, Result<RuleList, ClusterFailure>> {
        let rules = self.rules.clone();
        Box::pin(run_blocking(move || {
            let snapshot = rules.snapshot();
            let status = |(id, entry): (&String, &Arc<Entry>)| rules.status(&snapshot, id, entry);
            Ok(RuleList { set: snapshot.active.set.to_hex(), rules: snapshot.entries.iter().map(status).collect() })
        }))
    }

    fn rule(&self, rule: String) -> Boxed<'static, Result<RuleDetails, ClusterFailure>> {
        let rules = self.rules.clone();
        Box::pin(run_blocking(move || {
            let snapshot = rules.snapshot();
            Ok(rules.details(&snapshot, &rule, find(&snapshot, &rule)?))
        }))
    }

    fn lint_rules(&self, texts: Vec<RuleText>, alone: bool) -> Boxed<'static, Result<RulesStored, ClusterFailure>> {
        let rules = self.rules.clone();
        Box::pin(run_blocking(move || {
            let snapshot = if alone { Arc::default() } else { rules.snapshot() };
            let mut response = incoming(&snapshot, &texts).response;
            response.stored.iter_mut().for_each(|stored| stored.outcome = "read".to_owned());
            Ok(response)
        }))
    }

    fn store_rules(&self, request: RulesRequest) -> Boxed<'static, Result<RulesStored, ClusterFailure>> {
        let (rules, incident_service) = (self.rules.clone(), self.incident_service.clone());
        Box::pin(async move {
            let (reader, activate) = (rules.clone(), request.activate);
            let Incoming { changes, parts, choices, response } =
                run_blocking(move || Ok(incoming(&reader.snapshot(), &request.rules))).await?;
            rules.write(Op::change(parts::KIND, parts)).await?;
            rules.write(Op::change(KIND, changes)).await?;
            if activate {
                rules.choose(choices).await?;
                in_force(&rules, &incident_service).await?;
            }
            Ok(response)
        })
    }

    fn switch_rule(&self, rule: String, switch: RuleSwitch) -> Boxed<'static, Result<RuleStatus, ClusterFailure>> {
        let (rules, incident_service) = (self.rules.clone(), self.incident_service.clone());
        Box::pin(async move {
            let (reader, id) = (rules.clone(), rule.clone());
            let entry = run_blocking(move || find(&reader.snapshot(), &id).cloned()).await?;
            let version = match switch {
                RuleSwitch::On(version) => Some(chosen(&rule, &entry, version.as_deref())?),
                RuleSwitch::Off => None,
                RuleSwitch::Delete => {
                    // If the rule is already deleted, this edit changes nothing.
                    let empty = edit(&rule, &entry.written, entry.document.heads(), "").ok();
                    rules.write(Op::change(KIND, empty.map(|made| made.change))).await?;
                    None
                }
            };
            rules.choose(vec![Choice { document: rule.clone(), version }]).await?;
            in_force(&rules, &incident_service).await?;
            run_blocking(move || {
                let snapshot = rules.snapshot();
                Ok(rules.status(&snapshot, &rule, find(&snapshot, &rule)?))
            })
            .await
        })
    }
}

impl Rules {
    async fn write(&self, records: Vec<Op>) -> Result<(), ClusterFailure> {
        for record in records {
            self.admin.change(record).await?;
        }
        Ok(())
    }

    /// Activates versions, ordered after every locally known choice for the same rules.
    async fn choose(&self, choices: Vec<Choice>) -> Result<(), ClusterFailure> {
        let (now, documents) = (clock::now(), self.members.snapshot().documents().of_kind(KIND));
        let known = choices.iter().filter_map(|choice| documents.get(&choice.document));
        let order = known.map(|written| written.next_order(now)).max().unwrap_or(now);
        // Skip choices that are already in effect.
        let is_in_effect = |choice: &Choice| {
            let last = documents.get(&choice.document).and_then(|written| written.choices().next_back());
            last.map_or(choice.version.is_none(), |(_, version)| version == choice.version)
        };
        let new: Vec<Choice> = choices.into_iter().filter(|choice| !is_in_effect(choice)).collect();
        let _together = self.hold();
        self.write(Op::activate(KIND, order, &new)).await
    }
}

/// Resolves once all new events are evaluated against the chosen rules.
async fn in_force(rules: &Arc<Rules>, incident_service: &IncidentService) -> Result<(), ClusterFailure> {
    let begun = Instant::now();
    while begun.elapsed() < IN_FORCE_WITHIN {
        let reader = rules.clone();
        let set = run_blocking(move || Ok(reader.now().set)).await?;
        if incident_service.rules_in_force().await == Some(set) {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let message = "the change is stored, but detection on this node has not applied it yet";
    Err(fail(
        FailureKind::Unavailable,
        "not_in_force",
        message,
        "it takes effect automatically; `vigil status` shows what delays the node",
    ))
}

/// Runs `work` off the async threads.
async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ClusterFailure> + Send + 'static,
) -> Result<T, ClusterFailure> {
    blocking(work).await.unwrap_or_else(|why| Err(fail(FailureKind::Internal, "internal", &why, "try again")))
}

fn find<'p>(snapshot: &'p RulesSnapshot, rule: &str) -> Result<&'p Arc<Entry>, ClusterFailure> {
    let missing =
        || fail(FailureKind::NotFound, "unknown_rule", &format!("there is no rule `{rule}`"), "see: vigil rules list");
    snapshot.entries.get(rule).ok_or_else(missing)
}

/// Returns the version to activate: the one identified by an unambiguous prefix, or else the latest.
fn chosen(rule: &str, entry: &Entry, version: Option<&str>) -> Result<Hash, ClusterFailure> {
    let hint = format!("see: vigil rules show {rule}");
    let Some(text) = version else {
        let several = format!("several people edited `{rule}` at once, and no version is the latest");
        let current =
            entry.document.current().ok_or_else(|| fail(FailureKind::Conflict, "conflict", &several, &hint))?;
        let deleted = || {
            fail(
                FailureKind::Conflict,
                "deleted",
                &format!("`{rule}` is deleted"),
                "name an earlier version, or import the rule",
            )
        };
        return if current.text.is_empty() { Err(deleted()) } else { Ok(current.id) };
    };
    let versions = entry.document.versions().iter().filter(|version| version.id.to_hex().starts_with(text));
    let mut found = versions.filter(|version| !version.text.is_empty());
    match (found.next(), found.next()) {
        (Some(version), None) => Ok(version.id),
        (Some(_), Some(_)) => {
            Err(fail(FailureKind::Conflict, "ambiguous", &format!("several versions begin with `{text}`"), &hint))
        }
        (None, _) => {
            Err(fail(FailureKind::NotFound, "unknown_version", &format!("`{rule}` has no version `{text}`"), &hint))
        }
    }
}
