//! `vigil rules backtest`: shows what a rule would have found in the stored events.

use std::cell::RefCell;

use clap::Args;
use serde::Deserialize;
use serde_json::json;
use vigil_backend::Missing;
use vigil_client::row::Row;
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_detect::Rule;
use vigil_detect::window::TrialOutcome;
use vigil_model::Record;
use vigil_model::units::count_text;
use vigil_query::Filter;
use vigil_runtime::backtest::{self, Events, Found};

use super::{incidents, load, stored_events};
use crate::Context;
use crate::commands::query::Printer;
use crate::output::missing_data::MissingData;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, stdout};

#[derive(Debug, Args)]
pub(super) struct BacktestArgs {
    /// A file, or the id of a stored rule
    rule: String,
    /// Start of the time range: -7d, 2026-01-31
    #[arg(long, default_value = "-7d", allow_hyphen_values = true, value_name = "TIME")]
    from: String,
    /// Number of events to show, or of incidents for a window rule
    #[arg(short = 'n', long, default_value_t = 5, value_name = "EVENTS")]
    limit: usize,
}

#[derive(Deserialize)]
struct Counted {
    rows: Vec<Count>,
    complete: bool,
    #[serde(default)]
    missing: Vec<Missing>,
}

#[derive(Deserialize)]
struct Count {
    n: u64,
}

/// Runs `vigil rules backtest`.
pub(super) fn run(context: &Context, args: &BacktestArgs) -> Result<Exit, Failure> {
    let rules = load::read(&load::of_one(context, &args.rule)?)?;
    let client = context.client()?;
    if rules.iter().all(|rule| rule.source_and_filter().is_none()) {
        return Err(Failure::new(Exit::No, "a correlation does not match events, but the findings of other rules")
            .hint("backtest the rules that it names: vigil rules explain lists them"));
    }
    let mut whole = true;
    for rule in &rules {
        whole &= one(context, &client, args, rule)?;
    }
    Ok(if whole { Exit::Ok } else { Exit::Partial })
}

/// The events of a node, from a time on.
struct Remote<'a> {
    client: &'a Client,
    from: &'a str,
    missing: RefCell<MissingData>,
}

impl Events for Remote<'_> {
    type Error = Failure;

    fn count(&self, filter: &Filter) -> Result<(u64, bool), Failure> {
        let counted: Counted = stored_events::ask_any_release(filter, |filter| {
            let body = json!({ "q": backtest::count_query(filter), "from": self.from, "limit": 1, "format": "json" });
            read_json(&self.client.post_json("/v1/query", &[], &body)?)
        })?;
        self.missing.borrow_mut().add(&counted.missing);
        Ok((counted.rows.first().map_or(0, |row| row.n), counted.complete))
    }

    fn each(&self, filter: &Filter, limit: usize, take: &mut dyn FnMut(Record<'_>, Row)) -> Result<bool, Failure> {
        let mut missing = self.missing.borrow_mut();
        stored_events::ask_any_release(filter, |filter| {
            stored_events::read_pages(self.client, filter, Some(self.from), limit, &mut missing, take)
        })
    }
}

fn one(context: &Context, client: &Client, args: &BacktestArgs, rule: &Rule) -> Result<bool, Failure> {
    let remote = Remote { client, from: &args.from, missing: RefCell::default() };
    let Some(found) = backtest::run(&remote, rule, args.limit)? else { return Ok(true) };
    remote.missing.into_inner().report(&context.style);
    if context.style.json {
        print_json(json!(found.result(rule, &args.from)).to_string().as_bytes())?;
        return Ok(found.complete);
    }
    let Found { events, rows, complete, outcome } = found;
    if let Some(outcome) = &outcome {
        incidents::summarise(&context.style, rule, outcome, events);
        if !outcome.episodes.is_empty() && args.limit > 0 {
            table(outcome, args.limit).print(&context.style)?;
        }
    } else {
        context.style.note(&format!(
            "`{}` would have matched {} events since {}",
            rule.id,
            count_text(events),
            args.from
        ));
        if !rows.is_empty() {
            let mut printer = Printer { style: context.style, format: None, ids: false, csv: None, no_formulas: false };
            printer.page(&rows, &mut stdout())?;
        }
    }
    if !complete {
        context
            .style
            .note(&context.style.paint_error(Paint::Yellow, "incomplete: there may be more than is shown here"));
    }
    Ok(complete)
}

/// Builds a table of the latest incidents, newest first.
fn table(outcome: &TrialOutcome, limit: usize) -> Table {
    let mut table = Table::new(["FROM", "TO", "EVENTS", "GROUP"]);
    for (episode, group) in outcome.episodes.iter().rev().take(limit) {
        let group = if group.iter().all(String::is_empty) { "-".to_owned() } else { group.join(", ") };
        table.push(vec![
            Cell::text(&episode.from.to_string()),
            Cell::text(&episode.to.to_string()),
            Cell::number(&count_text(episode.count)),
            Cell::text(&group),
        ]);
    }
    table
}
