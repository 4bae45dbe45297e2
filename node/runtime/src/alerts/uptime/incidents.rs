//! Reports the checks that fail as alerts, as a metric rule does. Every node does, and all name the same incident.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vigil_lifecycle::{Condition, Lifecycle, Timing};
use vigil_model::{GroupKey, Timestamp};
use vigil_node::Refusal;
use vigil_respond::alerts::{
    ALERT_NAME, AlertChange, AlertDetails, AlertKey, AlertSource, MISSING_DATA, Observation, Standing,
};
use vigil_respond::{Case, EndReason, Labels};
use vigil_uptime::{Check, Outlook, SiteState, Verdict};

use super::Uptime;
use super::catalog::Catalog;
use crate::alerts::metric_rules::reporter::{Findings, SETTLING};
use crate::base::clock;

const DEGRADED: &str = "is degraded";

impl Uptime {
    /// Writes what no member has reported yet.
    pub(super) async fn report_incidents(&self, catalog: &Catalog) -> Result<(), Refusal> {
        let source = AlertSource::Rule(GroupKey::of([Case::CHECK_ORIGIN]));
        let known = self.reporter.standings(source).await?;
        if known.is_empty() && catalog.entries.is_empty() {
            return Ok(());
        }
        let at = clock::now();
        let mut findings = self.decide(catalog, source, &known, at);
        findings.changes.retain(|(key, _)| {
            let is_open = known.get(key).is_some_and(|standing| standing.occurrence.is_open());
            is_open || !tokio::task::block_in_place(|| self.uses.maintenance.covers(check_id(key), at))
        });
        self.reporter.write(findings).await
    }

    fn decide(
        &self,
        catalog: &Catalog,
        source: AlertSource,
        known: &BTreeMap<AlertKey, Standing>,
        at: Timestamp,
    ) -> Findings {
        let posted = self.uses.board.0.read();
        let open = || known.iter().filter(|(_, standing)| standing.occurrence.is_open());
        let with_incident: BTreeSet<&str> = open().map(|(key, _)| check_id(key)).collect();
        let mut findings = Findings { source, at, changes: Vec::new(), unknown: BTreeSet::new() };
        for (id, check) in catalog.active() {
            let is_open = with_incident.contains(id.as_str());
            let Some(outlook) = posted.outlooks.get(id).filter(|it| is_open || it.verdict != Verdict::Up) else {
                continue;
            };
            let key =
                AlertKey::new(source, &format!("{}{id}", Case::CHECK_ORIGIN), "down", GroupKey::of([id.as_str()]));
            let standing = known.get(&key);
            let observation = Observation {
                condition: outlook.condition(is_open),
                at,
                // The sites have waited already.
                timing: &Timing { pending: Duration::ZERO, ..check.timing },
                standing,
                settling: SETTLING,
                has_new_details: outlook.verdict == Verdict::Down && standing.is_some_and(is_called_degraded),
            };
            if observation.condition == Condition::Unknown {
                findings.unknown.insert(key.labels);
            }
            let mut lifecycle =
                Lifecycle { holding_since: outlook.down_since.map(|since| since.min(at)), ..Lifecycle::default() };
            let change = observation.apply(&mut lifecycle, || details(id, check, outlook));
            findings.changes.extend(change.map(|change| (key, change)));
        }
        for (key, standing) in open().filter(|(_, standing)| at > standing.last_at.plus(SETTLING)) {
            if catalog.is_complete && !catalog.is_active(check_id(key)) {
                let since = standing.occurrence.since;
                findings
                    .changes
                    .push((key.clone(), AlertChange::Resolved { since, reason: EndReason::NoLongerWatched }));
            }
        }
        findings
    }
}

fn check_id(key: &AlertKey) -> &str {
    key.rule.trim_start_matches(Case::CHECK_ORIGIN).split('/').next().unwrap_or_default()
}

fn is_called_degraded(standing: &Standing) -> bool {
    standing.details.as_ref().and_then(|it| it.labels.get(ALERT_NAME)).is_some_and(|title| title.ends_with(DEGRADED))
}

fn details(id: &str, check: &Check, outlook: &Outlook) -> AlertDetails {
    let name = if check.name.is_empty() { id } else { &check.name };
    let title = match check.type_name() {
        "heartbeat" => format!("{name} is late or has failed"),
        "certificate" => format!("{name} fails its certificate check"),
        _ if outlook.verdict == Verdict::Degraded => format!("{name} {DEGRADED}"),
        _ => format!("{name} is down"),
    };
    let mut labels = check.labels.clone();
    labels.insert(ALERT_NAME.to_owned(), title);
    labels.insert("check".to_owned(), id.to_owned());
    labels.insert("type".to_owned(), check.type_name().to_owned());
    labels.insert("severity".to_owned(), check.severity.name().to_owned());

    let mut sites_by_reason: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for site in outlook
        .sites
        .iter()
        .filter(|site| matches!(site.state, SiteState::Down | SiteState::Degraded | SiteState::Failing))
    {
        sites_by_reason.entry(&site.reason).or_default().push(&site.site);
    }
    let reasons: Vec<_> =
        sites_by_reason.iter().map(|(why, sites)| format!("{why} (from {})", sites.join(", "))).collect();
    let why =
        if reasons.is_empty() { "no site can confirm that it has recovered".to_owned() } else { reasons.join("; ") };
    let mut annotations = Labels::from([
        ("summary".to_owned(), format!("{}: {why}", check.target())),
        ("target".to_owned(), check.target()),
    ]);
    let silent = outlook.sites.iter().filter(|site| site.state == SiteState::Silent);
    let silent: Vec<&str> = silent.map(|site| site.site.as_str()).collect();
    if !silent.is_empty() {
        annotations
            .insert(MISSING_DATA.to_owned(), format!("missing data: nothing is heard from {}", silent.join(", ")));
    }
    AlertDetails { labels, annotations, expr: format!("probe_success{{check=\"{id}\"}}"), ..AlertDetails::default() }
}
