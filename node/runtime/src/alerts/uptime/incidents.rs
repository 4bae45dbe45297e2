//! Reports the checks that are down as alerts, as a metric rule does. Every node does, and all name the same incident.

use std::collections::BTreeMap;

use vigil_metrics::rules::REPEAT_EVERY_MS;
use vigil_model::{GroupKey, Timestamp};
use vigil_node::Refusal;
use vigil_respond::Labels;
use vigil_respond::alerts::{ALERT_NAME, AlertDetails, AlertKey, AlertReport, AlertSource, ReportedState, Standing};
use vigil_uptime::{Check, ORIGIN, Outlook, SiteState, Verdict};

use super::Uptime;
use super::catalog::Catalog;
use crate::base::clock;

/// Milliseconds for which a report is not contradicted, since it may rest on views that are still on their way here.
const REPORT_STANDS: i64 = 3_000;

impl Uptime {
    /// Writes what no member has reported yet.
    pub(super) async fn report_incidents(&self, catalog: &Catalog) -> Result<(), Refusal> {
        let source = AlertSource::Rule(GroupKey::of([ORIGIN]));
        let known = self.reporter.with_book(move |book| {
            book.of_source(source).map(|(key, standing)| (key.clone(), standing)).collect::<BTreeMap<_, _>>()
        });
        let known = known.await?;
        let at = clock::now();
        let (mut firing, mut reports) = self.decide(catalog, source, &known, at);
        if let Some(maintenance) = &self.uses.maintenance {
            firing.retain(|it| it.is_open || !tokio::task::block_in_place(|| maintenance.covers(&it.id, at)));
        }
        let details: Vec<&AlertDetails> = firing.iter().map(|it| &it.details).collect();
        let events = self.reporter.write_events(&details, at).await?;
        for (Firing { key, since, details, .. }, event) in firing.into_iter().zip(events) {
            let state = ReportedState::Firing { event, severity: details.severity(), expires: None };
            reports.push(AlertReport { key, since, at, state });
        }
        self.reporter.write_reports(reports).await
    }

    /// Returns the alerts to report as firing, and the reports of those that have ended.
    fn decide(
        &self,
        catalog: &Catalog,
        source: AlertSource,
        known: &BTreeMap<AlertKey, Standing>,
        at: Timestamp,
    ) -> (Vec<Firing>, Vec<AlertReport>) {
        let posted = self.uses.board.0.read();
        let has_stood = |since: Option<Timestamp>, age| since.is_none_or(|since| at >= since.plus_millis(age));
        let mut firing = Vec::new();
        for (id, check) in catalog.active() {
            let Some(outlook) = posted.outlooks.get(id).filter(|outlook| outlook.verdict != Verdict::Up) else {
                continue;
            };
            let key = AlertKey::new(source, &format!("{ORIGIN}{id}"), "down", GroupKey::of([id.as_str()]));
            let standing = known.get(&key);
            // An incident stays open while nothing is known.
            let open = standing.filter(|standing| standing.ended.is_none());
            let since = match open {
                Some(open) if has_stood(open.last_firing.map(|last| last.at), REPEAT_EVERY_MS) => Some(open.since),
                None if has_stood(standing.and_then(|standing| standing.ended), REPORT_STANDS) => outlook.down_since,
                _ => None,
            };
            if let Some(since) = since {
                let details = details(id, check, outlook);
                firing.push(Firing { id: id.clone(), key, since: since.min(at), details, is_open: open.is_some() });
            }
        }

        let mut ended = Vec::new();
        for (key, standing) in known.iter().filter(|(_, standing)| standing.ended.is_none()) {
            let id = key.rule.trim_start_matches(ORIGIN).split('/').next().unwrap_or_default();
            let is_up = posted.outlooks.get(id).is_some_and(|outlook| outlook.verdict == Verdict::Up);
            let is_gone = catalog.is_complete && !catalog.is_active(id);
            if (is_up || is_gone) && has_stood(standing.last_firing.map(|last| last.at), REPORT_STANDS) {
                let state = ReportedState::Resolved { ended: at };
                ended.push(AlertReport { key: key.clone(), since: standing.since, at, state });
            }
        }
        (firing, ended)
    }
}

struct Firing {
    /// The id of the check.
    id: String,
    key: AlertKey,
    since: Timestamp,
    details: AlertDetails,
    is_open: bool,
}

fn details(id: &str, check: &Check, outlook: &Outlook) -> AlertDetails {
    let name = if check.name.is_empty() { id } else { &check.name };
    let title = match check.type_name() {
        "heartbeat" => format!("{name} is late or has failed"),
        "certificate" => format!("{name} fails its certificate check"),
        _ => format!("{name} is down"),
    };
    let mut labels = check.labels.clone();
    labels.insert(ALERT_NAME.to_owned(), title);
    labels.insert("check".to_owned(), id.to_owned());
    labels.insert("type".to_owned(), check.type_name().to_owned());
    labels.insert("severity".to_owned(), check.severity.name().to_owned());

    let mut sites_by_reason: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for site in outlook.sites.iter().filter(|site| site.state == SiteState::Down) {
        sites_by_reason.entry(&site.reason).or_default().push(&site.site);
    }
    let reasons: Vec<_> =
        sites_by_reason.iter().map(|(why, sites)| format!("{why} (from {})", sites.join(", "))).collect();
    let why =
        if reasons.is_empty() { "no site can confirm that it has recovered".to_owned() } else { reasons.join("; ") };
    let annotations = Labels::from([
        ("summary".to_owned(), format!("{}: {why}", check.target())),
        ("target".to_owned(), check.target()),
    ]);
    AlertDetails { labels, annotations, expr: format!("probe_success{{check=\"{id}\"}}"), ..AlertDetails::default() }
}
