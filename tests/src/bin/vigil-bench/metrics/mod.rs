//! Compares Vigil with Prometheus and VictoriaMetrics on the same samples: remote write, disk, queries and memory.
//!
//! `VIGIL_BENCH_SAMPLES` is the folder that [`recordings`] reads. `VIGIL_BENCH_PROMETHEUS` and
//! `VIGIL_BENCH_VICTORIAMETRICS` are programs, and `VIGIL_BENCH_LOADS` may name some of the [loads](load_names).

mod fleet;
mod history;
mod measure;
mod queries;
mod recordings;
mod scraping;
mod systems;
mod table;

use std::path::Path;

use anyhow::Context;
use serde_json::{Value, json};

use self::fleet::Requests;
use self::history::HISTORIES;
use self::recordings::Recordings;
use self::systems::System;
pub(crate) use self::table::table;

/// An amount of samples.
struct Load {
    name: &'static str,
    hosts: usize,
    scrapes: usize,
    /// Whether the data is compacted and all queries are timed, which would take too long with a million series.
    is_measured_fully: bool,
}

const LOADS: [Load; 3] = [
    Load { name: "base", hosts: 4, scrapes: 120, is_measured_fully: true },
    Load { name: "tenfold", hosts: 40, scrapes: 120, is_measured_fully: true },
    Load { name: "million", hosts: 325, scrapes: 4, is_measured_fully: false },
];

/// Measures one system after the other, so that they do not compete for the cores.
pub(crate) fn all() -> anyhow::Result<Value> {
    let dir = std::env::var("VIGIL_BENCH_SAMPLES").context("--samples must name a folder; see --help")?;
    let recordings = Recordings::read(Path::new(&dir))?;
    let mut report = serde_json::Map::new();
    let chosen = chosen_loads()?;
    for load in LOADS.iter().filter(|load| chosen.contains(&load.name)) {
        let requests = Requests::new(&recordings, load);
        let mut figures = json!({ "series": requests.series, "samples": requests.samples });
        for system in System::from_environment() {
            crate::print_stderr(&format!("{}: {}", load.name, system.name()));
            figures[system.name()] = measure::measure(&system, load, &requests).context(system.name())?;
        }
        figures["error"] = json!(queries::difference(&figures[systems::VIGIL], &figures[systems::PROMETHEUS]));
        report.insert(load.name.to_owned(), figures);
    }
    let waves = fleet::waves(&recordings);
    if chosen.contains(&scraping::NAME) {
        report.insert(scraping::NAME.to_owned(), scraping::measure(&recordings, &waves)?);
    }
    for history in HISTORIES.iter().filter(|history| chosen.contains(&history.name)) {
        report.insert(history.name.to_owned(), history.measure(&recordings, &waves)?);
    }
    Ok(report.into())
}

fn load_names() -> impl Iterator<Item = &'static str> {
    LOADS.iter().map(|load| load.name).chain([scraping::NAME]).chain(HISTORIES.iter().map(|history| history.name))
}

fn chosen_loads() -> anyhow::Result<Vec<&'static str>> {
    let Ok(names) = std::env::var("VIGIL_BENCH_LOADS") else { return Ok(load_names().collect()) };
    let find = |name| load_names().find(|known| *known == name).with_context(|| format!("there is no load `{name}`"));
    names.split(',').map(find).collect()
}
