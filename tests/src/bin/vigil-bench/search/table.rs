//! Prints the figures of the search benchmark as an aligned table.

use serde_json::Value;

/// A row's label, the place of its figure in a system's report, and its decimal places.
type Figure = (&'static str, &'static str, usize);

const BEFORE_QUESTIONS: [Figure; 4] = [
    ("ingest with merging, events per CPU-second", "/storing/events_per_cpu_s", 0),
    ("ingest without merging, events per CPU-second", "/storing/unmerged_events_per_cpu_s", 0),
    ("disk before merging, % of raw", "/storing/unmerged_disk_percent_of_raw", 1),
    ("disk after merging, % of raw", "/storing/disk_percent_of_raw", 1),
];

const AFTER_QUESTIONS: [Figure; 6] = [
    ("peak memory of ingest and merging, MiB", "/storing/rss_peak_mib", 0),
    ("peak memory of queries, MiB", "/query_rss_peak_mib", 0),
    ("latest 100, p99 when idle, ms", "/during_ingest/idle/p99_ms", 1),
    ("latest 100, p99 during full ingest, ms", "/during_ingest/busy/p99_ms", 1),
    ("ingest without queries, events/s", "/during_ingest/events_per_s_alone", 0),
    ("ingest with these queries, events/s", "/during_ingest/events_per_s_with_queries", 0),
];

/// Renders what [`super::all`] returns.
pub(crate) fn table(report: &Value) -> String {
    let ours = &report["vigil"];
    let theirs = &report["victorialogs"];
    let figure = |(label, place, decimals): Figure| {
        let cell = |system: &Value| number(system.pointer(place).unwrap_or(&Value::Null), decimals);
        [label.to_owned(), cell(ours), cell(theirs), String::new()]
    };
    let question = |ours: &Value| {
        let theirs = questions(theirs).find(|other| other["question"] == ours["question"]).unwrap_or(&Value::Null);
        let note = if theirs.is_null() || found(ours) == found(theirs) {
            found(ours)
        } else {
            format!("DIFFERENT: Vigil {}, VictoriaLogs {}", found(ours), found(theirs))
        };
        let label = format!("{}, ms", ours["question"].as_str().unwrap_or_default());
        [label, number(&ours["warm_ms"], 1), number(&theirs["warm_ms"], 1), note]
    };
    let size = format!("{} events, {} bytes", number(&report["events"], 0), number(&report["raw_bytes"], 0));
    let mut rows = vec![[size.as_str(), "Vigil", "VictoriaLogs", "found"].map(str::to_owned)];
    rows.extend(BEFORE_QUESTIONS.map(figure));
    rows.extend(questions(ours).map(question));
    rows.extend(AFTER_QUESTIONS.map(figure));

    let [first, second, third] = [0, 1, 2].map(|n| rows.iter().map(|row| row[n].len()).max().unwrap_or(0));
    let line = |[label, ours, theirs, note]: &[String; 4]| {
        format!("{label:first$}  {ours:>second$}  {theirs:>third$}  {note}").trim_end().to_owned()
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}

fn questions(system: &Value) -> impl Iterator<Item = &Value> {
    system["questions"].as_array().into_iter().flatten()
}

/// Describes the answer to a question.
fn found(question: &Value) -> String {
    let count = &question["count"];
    let rows = &question["rows"];
    match (count.as_u64(), rows.as_u64()) {
        (None, _) => number(rows, 0),
        (_, Some(0 | 1)) => number(count, 0),
        _ => format!("{} in {} groups", number(count, 0), number(rows, 0)),
    }
}

/// Formats a number with thousands separators, or a dash if it was not measured.
pub(crate) fn number(value: &Value, decimals: usize) -> String {
    let Some(value) = value.as_f64() else { return "-".to_owned() };
    let mut text = format!("{value:.decimals$}");
    let whole_digits = text.find('.').unwrap_or(text.len());
    (1..whole_digits).rev().skip(2).step_by(3).for_each(|at| text.insert(at, ','));
    text
}
