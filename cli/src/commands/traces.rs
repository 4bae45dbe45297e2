//! `vigil traces`: finds traces with TraceQL, or computes metrics from their spans.

use clap::Args;
use serde_json::Value;
use vigil_backend::{FoundTrace, TraceDurations, TraceSearchResponse, latency};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::units::count_text;
use vigil_traceql::Query;

use super::promql::{moment, seconds};
use crate::Context;
use crate::args::template;
use crate::output::missing_data::report_gaps;
use crate::output::relative_time::now;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};

/// Arguments of `vigil traces`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil traces\n  vigil traces '{ status = error && duration > 1s }' --from -1h\n  vigil traces --sort duration --from -1h\n  vigil traces '{} | rate() by (resource.service.name)'\n",
    help_template = template()
)]
pub(crate) struct TracesArgs {
    /// TraceQL query
    #[arg(default_value = "{}", value_name = "QUERY")]
    query: String,
    /// Start of the time range; defaults to all time, or to one hour for metrics
    #[arg(long, visible_alias = "since", allow_hyphen_values = true, value_name = "TIME")]
    from: Option<String>,
    /// End of the time range
    #[arg(long, visible_alias = "until", allow_hyphen_values = true, value_name = "TIME")]
    to: Option<String>,
    /// List first the traces of the whole range that have the most of this, instead of the newest
    #[arg(long, value_parser = ["duration", "errors", "spans"], value_name = "MEASURE")]
    sort: Option<String>,
    /// Maximum number of traces
    #[arg(short = 'n', long, default_value_t = 20, value_name = "TRACES")]
    limit: usize,
    /// List up to this many matching spans of each trace, with the attributes that the query names
    #[arg(long, value_name = "SPANS")]
    spans: Option<usize>,
}

/// Runs `vigil traces`.
pub(crate) fn run(context: &Context, args: TracesArgs) -> Result<Exit, Failure> {
    let warnings = match vigil_traceql::parse(&args.query) {
        Ok(Query::Metrics(_)) => measure(context, args)?,
        // The node reports errors, since it may know a newer language.
        _ => search(context, args)?,
    };
    report_gaps(&context.style, &[], &warnings);
    Ok(if warnings.is_empty() { Exit::Ok } else { Exit::Partial })
}

/// Prints the matching traces, and returns the warnings.
fn search(context: &Context, args: TracesArgs) -> Result<Vec<String>, Failure> {
    let style = &context.style;
    let mut parameters = vec![
        ("q", args.query),
        ("from", args.from.unwrap_or_default()),
        ("to", args.to.unwrap_or_default()),
        ("limit", args.limit.to_string()),
        ("spans", args.spans.map(|spans| spans.to_string()).unwrap_or_default()),
    ];
    // Nodes of earlier releases refuse this parameter, even if it is empty.
    parameters.extend(args.sort.map(|sort| ("sort", sort)));
    let bytes = context.client()?.fetch("/v1/traces/search", &parameters)?;
    let found: TraceSearchResponse = read_json(&bytes)?;
    if style.json {
        print_json(&bytes)?;
    } else if found.traces.is_empty() {
        style.note("no trace matches");
    } else {
        let table = if args.spans.is_some() { span_table(&found.traces) } else { trace_table(&found.traces) };
        // A shortened id would be useless.
        table.print(&style.uncut())?;
        if let Some(durations) = &found.durations {
            style.note(&describe(durations));
        } else if found.more {
            style.note("older traces may match too; -n shows more");
        }
    }
    Ok(found.warnings)
}

fn describe(durations: &TraceDurations) -> String {
    let count = count_text(durations.traces as u64);
    let [p50, p95, p99, max] = [durations.p50_ns, durations.p95_ns, durations.p99_ns, durations.max_ns].map(latency);
    format!("matching traces: {count}, p50: {p50}, p95: {p95}, p99: {p99}, slowest: {max}")
}

fn trace_table(traces: &[FoundTrace]) -> Table {
    let mut table = Table::new(["trace", "start", "duration", "spans", "errors", "service", "name"]);
    for trace in traces {
        let start = trace.start.split_once('.').map_or(trace.start.clone(), |(seconds, _)| format!("{seconds}Z"));
        let error_paint = if trace.error_count > 0 { Paint::Red } else { Paint::Plain };
        table.push(vec![
            Cell::text(&trace.trace_id).paint(Paint::Cyan),
            Cell::text(&start),
            Cell::number(&latency(trace.duration_ns.unsigned_abs())),
            Cell::number(&trace.span_count.to_string()),
            Cell::number(&trace.error_count.to_string()).paint(error_paint),
            Cell::text(trace.root_service.as_deref().unwrap_or_default()),
            Cell::text(trace.root_name.as_deref().unwrap_or("(no root span)")),
        ]);
    }
    table
}

fn span_table(traces: &[FoundTrace]) -> Table {
    let mut table = Table::new(["trace", "duration", "service", "name", "attributes"]);
    for trace in traces {
        for span in &trace.spans {
            let attributes: Vec<String> =
                span.attributes.iter().map(|(name, value)| format!("{name}={value}")).collect();
            table.push(vec![
                Cell::text(&trace.trace_id).paint(Paint::Cyan),
                Cell::number(&latency(span.duration_ns.unsigned_abs())),
                Cell::text(&span.service),
                Cell::text(&span.name),
                Cell::text(&attributes.join(" ")),
            ]);
        }
    }
    table
}

/// Prints the value of each series over the whole range, and returns the warnings.
fn measure(context: &Context, args: TracesArgs) -> Result<Vec<String>, Failure> {
    let now = now();
    let mut parameters = vec![("q", args.query)];
    parameters.extend(moment("--from", args.from.as_deref(), now)?.map(|time| ("start", seconds(time))));
    parameters.extend(moment("--to", args.to.as_deref(), now)?.map(|time| ("end", seconds(time))));
    let bytes = context.client()?.fetch("/api/metrics/query", &parameters)?;
    let response: Value = read_json(&bytes)?;
    if context.style.json {
        print_json(&bytes)?;
    } else {
        let mut table = Table::new(["series", "value"]);
        for series in response["series"].as_array().into_iter().flatten() {
            let labels: Vec<String> = series["labels"].as_array().into_iter().flatten().filter_map(label).collect();
            let value = series["value"].as_f64().unwrap_or_default();
            table.push(vec![Cell::text(&labels.join(" ")).paint(Paint::Cyan), Cell::number(&value.to_string())]);
        }
        table.print(&context.style)?;
    }
    Ok(response["message"].as_str().map(str::to_owned).into_iter().collect())
}

/// Formats `{"key": "p", "value": {"doubleValue": 0.9}}` as `p=0.9`.
fn label(pair: &Value) -> Option<String> {
    let value = pair["value"].as_object()?.values().next()?;
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    Some(format!("{}={text}", pair["key"].as_str()?))
}
