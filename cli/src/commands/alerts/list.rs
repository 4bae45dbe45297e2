//! `vigil alerts list`: prints one line per incident.

use clap::Args;
use serde::Deserialize;
use vigil_backend::IncidentStatus;
use vigil_client::{Client, Exit, Failure, read_json, read_list};
use vigil_model::{Severity, Timestamp};

use super::{about, front, phase_note, severity_paint, state_paint};
use crate::Context;
use crate::commands::assets;
use crate::output::table::{Cell, Table};
use crate::output::{print_json, relative_time};

/// Filters for the list of incidents.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct ListArgs {
    /// Only these states: open, acknowledged, silenced, historical, resolved [default: open, acknowledged]
    #[arg(long, value_delimiter = ',', value_name = "STATE,…")]
    state: Vec<String>,
    /// Include all states
    #[arg(short, long, conflicts_with = "state")]
    all: bool,
    /// Minimum severity: informational, low, medium, high, critical
    #[arg(long, value_name = "SEVERITY")]
    severity: Option<Severity>,
    /// Only incidents of the rule with this id
    #[arg(long, value_name = "ID")]
    rule: Option<String>,
    /// Only incidents whose labels match: host=web1, host=~"web.*"; may be given several times
    #[arg(short, long = "label", value_name = "TEST")]
    labels: Vec<String>,
    /// Only incidents changed since this time, in any state: 1d, 2026-01-31T12:00:00Z
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    since: Option<String>,
    /// Maximum number of incidents
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
}

/// The part of the response that says whether there are more incidents.
#[derive(Deserialize)]
struct More {
    more: bool,
}

impl ListArgs {
    /// Returns whether no filter was given.
    pub(super) fn is_empty(&self) -> bool {
        self.query() == ListArgs::default().query() && !self.all
    }

    fn query(&self) -> Vec<(&'static str, String)> {
        let usual = ["open", "acknowledged"].map(str::to_owned);
        let every = self.all || self.since.is_some();
        let states = if self.state.is_empty() && !every { &usual[..] } else { &self.state };
        let mut query: Vec<_> = states.iter().map(|state| ("state", state.clone())).collect();
        query.extend(self.labels.iter().map(|test| ("label", test.clone())));
        let severity = self.severity.map(|severity| severity.to_string());
        let limit = self.limit.map(|limit| limit.to_string());
        let others =
            [("severity", severity), ("rule", self.rule.clone()), ("since", self.since.clone()), ("limit", limit)];
        query.extend(others.into_iter().filter_map(|(name, value)| Some((name, value?))));
        query
    }
}

/// Fetches and prints the incidents.
pub(super) fn run(context: &Context, args: &ListArgs) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch("/v1/incidents", &args.query())?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let incidents: Vec<IncidentStatus> = read_list(&bytes, "incidents")?;
    if incidents.is_empty() {
        context.style.note(if args.is_empty() { "nothing is open" } else { "no such incidents" });
        return Ok(Exit::Ok);
    }
    print(context, &incidents)?;
    if read_json::<More>(&bytes)?.more {
        context.style.note("there are more; raise --limit to see them");
    }
    Ok(Exit::Ok)
}

fn print(context: &Context, incidents: &[IncidentStatus]) -> Result<(), Failure> {
    table(incidents, relative_time::now()).print(&context.style)
}

/// Prints which open incidents a silence with these label tests covers.
pub(crate) fn covered(context: &Context, client: &Client, tests: &[String]) -> Result<(), Failure> {
    let args = ListArgs { labels: tests.to_vec(), ..ListArgs::default() };
    let incidents: Vec<IncidentStatus> = read_list(&client.fetch("/v1/incidents", &args.query())?, "incidents")?;
    match incidents.len() {
        0 => context.style.note("it covers nothing that is open now"),
        1 => context.style.note(&format!("it covers `{}`, which is open now", incidents[0].title)),
        count => {
            let titles: Vec<String> =
                incidents.iter().take(5).map(|incident| format!("`{}`", incident.title)).collect();
            let rest = if count > titles.len() { ", …" } else { "" };
            context.style.note(&format!("it covers {count} that are open now: {}{rest}", titles.join(", ")));
        }
    }
    Ok(())
}

/// Builds a table with one row per incident.
pub(super) fn table(incidents: &[IncidentStatus], now: Timestamp) -> Table {
    let has_assets = incidents.iter().any(|incident| !incident.assets.is_empty());
    let columns = ["ID", "SEVERITY", "STATE", "LAST", "WHO", "TITLE", "ABOUT"];
    let mut table = Table::new(columns.into_iter().chain(has_assets.then_some("ASSETS")));
    for incident in incidents {
        let who = incident.assigned.as_ref().or_else(|| incident.taken_by.last());
        let mut cells = vec![
            Cell::text(front(&incident.id)),
            Cell::text(short(incident.severity.as_str())).paint(severity_paint(&incident.severity)),
            Cell::text(&format!("{}{}", short(incident.state.as_str()), phase_note(incident)))
                .paint(state_paint(&incident.state)),
            Cell::text(&relative_time::age(&incident.to, now).unwrap_or_else(|| "-".to_owned())),
            Cell::text(who.map_or("-", String::as_str)),
            Cell::text(&incident.title),
            Cell::text(&about(incident)),
        ];
        if has_assets {
            cells.push(Cell::text(&incident.assets.iter().map(assets::summary).collect::<Vec<_>>().join(", ")));
        }
        table.push(cells);
    }
    table
}

/// Abbreviates the two words that are too long for a column.
pub(super) fn short(word: &str) -> &str {
    match word {
        "informational" => "info",
        "acknowledged" => "acked",
        word => word,
    }
}
