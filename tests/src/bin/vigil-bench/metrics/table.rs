//! Prints the figures of the metrics benchmark as a Markdown table.

use serde_json::Value;

use super::load_names;
use super::systems::{PROMETHEUS, VICTORIA_METRICS, VIGIL};
use crate::search::number;

const SYSTEMS: [&str; 3] = [VIGIL, PROMETHEUS, VICTORIA_METRICS];

/// A row's label, the place of its figure in a system's report, and its decimal places.
type Figure = (&'static str, &'static str, usize);

const STORING: [Figure; 6] = [
    ("a scrape, ms of CPU", "/scrape_cpu_ms", 2),
    ("a scrape, bytes written to disk", "/scrape_written_bytes", 0),
    ("remote write, samples per CPU-second", "/samples_per_cpu_s", 0),
    ("remote write and compaction, samples per CPU-second", "/compacted_samples_per_cpu_s", 0),
    ("disk after compaction, bytes per sample", "/bytes_per_sample", 2),
    ("peak memory, MiB", "/rss_peak_mib", 0),
];

const GROWTH: [Figure; 4] = [
    ("CPU time of remote write and compaction", "/storing_cpu_s", 1),
    ("disk", "/disk_bytes", 1),
    ("peak memory", "/rss_peak_mib", 1),
    ("CPU time of `sum by (rate)`", "/queries/sum by (rate)/cpu_ms", 1),
];

/// Renders what [`super::all`] returns.
pub(crate) fn table(report: &Value) -> String {
    let mut lines = vec![format!("| | {} |", SYSTEMS.join(" | ")), "|---|---:|---:|---:|".to_owned()];
    for load in load_names() {
        lines.extend(report.get(load).into_iter().flat_map(|figures| load_rows(load, figures)));
    }
    if let (Some(base), Some(tenfold)) = (report.get("base"), report.get("tenfold")) {
        lines.push(row("**tenfold divided by base**", |_| String::new()));
        for (label, place, decimals) in GROWTH {
            let ratio = |system: &str| Some(at(&tenfold[system], place).as_f64()? / at(&base[system], place).as_f64()?);
            lines.push(row(label, |system| number(&ratio(system).into(), decimals)));
        }
    }
    let errors = load_names().filter_map(|load| report[load]["error"].as_str());
    lines.extend(errors.map(|error| format!("\n{error}")));
    lines.join("\n")
}

fn load_rows(name: &str, figures: &Value) -> Vec<String> {
    let series = number(&figures["series"], 0);
    let samples = number(&figures["samples"], 0);
    let mut rows = vec![row(&format!("**{name}: {series} series, {samples} samples**"), |_| String::new())];
    for (label, place, decimals) in STORING {
        if !at(&figures[VIGIL], place).is_null() {
            rows.push(row(label, |system| number(at(&figures[system], place), decimals)));
        }
    }
    for query in figures[VIGIL]["queries"].as_object().into_iter().flat_map(|queries| queries.keys()) {
        rows.push(row(&format!("{query}, ms (of CPU)"), |system| {
            let timed = &figures[system]["queries"][query];
            format!("{} ({})", number(&timed["wall_ms"], 1), number(&timed["cpu_ms"], 1))
        }));
    }
    rows
}

fn at<'a>(figures: &'a Value, place: &str) -> &'a Value {
    figures.pointer(place).unwrap_or(&Value::Null)
}

fn row(label: &str, cell: impl Fn(&str) -> String) -> String {
    format!("| {label} | {} |", SYSTEMS.map(cell).join(" | "))
}
