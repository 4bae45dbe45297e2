//! `vigil cardinality`: shows which metrics and labels have the most series.

use std::io::Write;

use clap::Args;
use serde::Deserialize;
use vigil_backend::SeriesLimits;
use vigil_client::{Exit, Failure, read_json};

use super::promql::response::{self, Response};
use super::promql::{moment, seconds};
use crate::Context;
use crate::args::template;
use crate::output::relative_time::now;
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, one_line, print_json, stdout};

/// Arguments of `vigil cardinality`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil cardinality\n  vigil cardinality --from -1d -n 30\n  vigil cardinality --json\n",
    help_template = template()
)]
pub(crate) struct CardinalityArgs {
    /// Count the series that have samples from this time on; defaults to two hours before --to
    #[arg(long, visible_alias = "since", allow_hyphen_values = true, value_name = "TIME")]
    from: Option<String>,
    /// End of the time range; defaults to now
    #[arg(long, visible_alias = "until", allow_hyphen_values = true, value_name = "TIME")]
    to: Option<String>,
    /// Number of rows in each table
    #[arg(short = 'n', long, default_value_t = 10, value_name = "ROWS")]
    limit: usize,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Report {
    head_stats: Totals,
    series_count_by_metric_name: Vec<Entry>,
    label_value_count_by_label_name: Vec<Entry>,
    series_count_by_label_value_pair: Vec<Entry>,
    limits: Option<SeriesLimits>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Totals {
    num_series: u64,
    num_label_pairs: u64,
}

#[derive(Deserialize)]
struct Entry {
    name: String,
    value: u64,
}

/// Runs `vigil cardinality`.
pub(crate) fn run(context: &Context, args: &CardinalityArgs) -> Result<Exit, Failure> {
    let now = now();
    let mut parameters = vec![("limit", args.limit.to_string())];
    parameters.extend(moment("--from", args.from.as_deref(), now)?.map(|time| ("start", seconds(time))));
    parameters.extend(moment("--to", args.to.as_deref(), now)?.map(|time| ("end", seconds(time))));
    let bytes = response::fetch(context, "/api/v1/status/tsdb", &parameters)?;
    let response: Response<Report> = read_json(&bytes)?;
    if context.style.json {
        print_json(&bytes)?;
    } else {
        response.data.print(&context.style)?;
    }
    Ok(response.report_notes(&context.style))
}

impl Report {
    fn print(&self, style: &OutputStyle) -> Result<(), Failure> {
        let mut out = stdout();
        writeln!(out, "{} series, {} label pairs", self.head_stats.num_series, self.head_stats.num_label_pairs)?;
        if let Some(limits) = &self.limits {
            let SeriesLimits { active_series, max_series, refused_samples, .. } = limits;
            writeln!(out, "written through this node: {active_series} of at most {max_series} series")?;
            if let Some(last) = &limits.last_refusal {
                let text = format!("refused samples: {refused_samples}, the last at {}: {}", last.time, last.message);
                writeln!(out, "{}", style.paint(Paint::Yellow, &one_line(&text)))?;
            }
        }
        for (headings, entries) in [
            (["metric", "series"], &self.series_count_by_metric_name),
            (["label", "values"], &self.label_value_count_by_label_name),
            (["label pair", "series"], &self.series_count_by_label_value_pair),
        ] {
            if !entries.is_empty() {
                write!(out, "\n{}", table(headings, entries).render(style).0)?;
            }
        }
        Ok(out.flush()?)
    }
}

fn table(headings: [&str; 2], entries: &[Entry]) -> Table {
    let mut table = Table::new(headings);
    for entry in entries {
        table.push(vec![Cell::text(&entry.name).paint(Paint::Cyan), Cell::number(&entry.value.to_string())]);
    }
    table
}
