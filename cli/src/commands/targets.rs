//! `vigil targets`: lists the targets that the node scrapes.

use std::io::Write;

use clap::Args;
use vigil_backend::{ActiveTarget, DroppedTarget, TargetHealth, TargetList};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::Timestamp;

use super::promql::response::{self, Response};
use crate::Context;
use crate::args::template;
use crate::output::relative_time::{age, now};
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, one_line, print_json, stdout};

/// Arguments of `vigil targets`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil targets\n  vigil targets --job node\n  vigil targets --dropped\n  \
        vigil targets --json\n",
    help_template = template()
)]
pub(crate) struct TargetsArgs {
    /// List only the targets of this job
    #[arg(long, value_name = "NAME")]
    job: Option<String>,
    /// List the targets that relabelling has dropped, with the labels that the rules saw
    #[arg(long)]
    dropped: bool,
}

/// Runs `vigil targets`.
pub(crate) fn run(context: &Context, args: &TargetsArgs) -> Result<Exit, Failure> {
    let state = if args.dropped { "dropped" } else { "active" };
    let mut parameters = vec![("state", state.to_owned())];
    parameters.extend(args.job.clone().map(|job| ("scrapePool", job)));
    let bytes = response::fetch(context, "/api/v1/targets", &parameters)?;
    let response: Response<TargetList> = read_json(&bytes)?;
    if context.style.json {
        print_json(&bytes)?;
    } else if args.dropped {
        print_dropped(&response.data, &context.style)?;
    } else {
        print_active(&response.data, &context.style)?;
    }
    Ok(response.report_notes(&context.style))
}

fn print_active(list: &TargetList, style: &OutputStyle) -> Result<(), Failure> {
    if list.active_targets.is_empty() {
        style.note(match list.dropped_target_counts.values().sum() {
            0_usize => "no targets; each node lists those of its own setting `scrape`",
            _ => "no targets; `vigil targets --dropped` lists those that relabelling has dropped",
        });
        return Ok(());
    }
    let now = now();
    let mut table = Table::new(["job", "url", "state", "scraped by", "every", "last", "took"]);
    list.active_targets.iter().for_each(|target| table.push(active_row(target, now)));
    let mut out = stdout();
    write!(out, "{}", table.render(style).0)?;
    let mut failing = list.active_targets.iter().filter(|target| !target.last_error.is_empty()).peekable();
    if failing.peek().is_some() {
        writeln!(out)?;
    }
    for target in failing {
        let text = format!("{} {}: {}", target.scrape_pool, target.scrape_url, target.last_error);
        writeln!(out, "{}", style.paint(Paint::Yellow, &one_line(&text)))?;
    }
    Ok(out.flush()?)
}

fn active_row(target: &ActiveTarget, now: Timestamp) -> Vec<Cell> {
    let paint = match target.health {
        TargetHealth::Up => Paint::Green,
        TargetHealth::Down => Paint::Red,
        _ => Paint::Dim,
    };
    let mut row = vec![
        Cell::text(&target.scrape_pool).paint(Paint::Cyan),
        Cell::text(&target.scrape_url),
        Cell::text(&target.health.to_string()).paint(paint),
        Cell::text(if target.scraped_by.is_empty() { "-" } else { &target.scraped_by }),
        Cell::text(&target.scrape_interval),
    ];
    let was_scraped_here = !target.standby && !target.scraped_by.is_empty();
    if was_scraped_here && let Some(age) = age(&target.last_scrape, now) {
        row.push(Cell::text(&format!("{age} ago")));
        row.push(Cell::number(&format!("{:.0} ms", target.last_scrape_duration * 1000.0)));
    } else {
        row.extend([Cell::text("-"), Cell::number("-")]);
    }
    row
}

fn print_dropped(list: &TargetList, style: &OutputStyle) -> Result<(), Failure> {
    let mut table = Table::new(["job", "labels"]);
    for DroppedTarget { discovered_labels, scrape_pool } in &list.dropped_targets {
        let labels: Vec<String> = discovered_labels.iter().map(|(name, value)| format!("{name}={value:?}")).collect();
        table.push(vec![Cell::text(scrape_pool).paint(Paint::Cyan), Cell::text(&labels.join(" "))]);
    }
    let listed = list.dropped_targets.len();
    if listed > 0 {
        table.print(&style.uncut())?;
    }
    let total: usize = list.dropped_target_counts.values().sum();
    if total == 0 {
        style.note("relabelling has dropped no targets");
    } else if listed < total {
        style.note(&format!("these are {listed} of {total} dropped targets"));
    }
    Ok(())
}
