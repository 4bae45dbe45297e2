//! `vigil oncall report`: pages per person, and the time to acknowledge.

use std::time::Duration;

use clap::Args;
use vigil_backend::{PageCounts, PageReport};
use vigil_client::{Exit, Failure};
use vigil_model::units::span_round;

use crate::Context;
use crate::commands::documents::report;
use crate::output::table::{Cell, Table};
use crate::output::{one_line, print_stderr};

/// Arguments of `vigil oncall report`.
#[derive(Debug, Args)]
pub(super) struct ReportArgs {
    /// Start of the period, such as -30d or 2026-01-01 [default: 7 days before its end]
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    from: Option<String>,
    /// End of the period [default: now]
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    to: Option<String>,
}

pub(super) fn run(context: &Context, args: ReportArgs) -> Result<Exit, Failure> {
    let bounds = [("from", args.from), ("to", args.to)];
    let query: Vec<_> = bounds.into_iter().filter_map(|(name, time)| Some((name, time?))).collect();
    report(context, &context.client()?.fetch("/v1/oncall/report", &query)?, |pages: PageReport| {
        let mut table = Table::new(["WHO", "PAGES", "INCIDENTS", "ACKNOWLEDGED", "MEDIAN", "LONGEST"]);
        for counts in &pages.people {
            table.push(row(&counts.name, counts));
        }
        for counts in &pages.receivers {
            table.push(row(&format!("{} (receiver)", counts.name), counts));
        }
        table.push(row("in all", &pages.total));
        table.print(&context.style)?;
        for warning in &pages.warnings {
            print_stderr(&format!("warning: {}", one_line(warning)));
        }
        Ok(())
    })
}

fn row(name: &str, counts: &PageCounts) -> Vec<Cell> {
    let span =
        |ms: Option<i64>| ms.map_or_else(|| "-".to_owned(), |ms| span_round(Duration::from_millis(ms.unsigned_abs())));
    vec![
        Cell::text(name),
        Cell::text(&counts.pages.to_string()),
        Cell::text(&counts.incidents.to_string()),
        Cell::text(&counts.acknowledged.to_string()),
        Cell::text(&span(counts.median_ms)),
        Cell::text(&span(counts.longest_ms)),
    ]
}
