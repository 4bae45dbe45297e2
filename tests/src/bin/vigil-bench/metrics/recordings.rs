//! Reads the real data from which the samples are made: one scrape of a node_exporter, and a day of ten pods.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use anyhow::Context;

const SCRAPE: &str = "node-exporter-linux.prom";
const PODS: &str = "online-boutique-pods.tar.zst";
/// The columns with the time and the name of a pod.
const LEADING_COLUMNS: usize = 3;

pub(super) struct Recordings {
    pub(super) scrape: Vec<Scraped>,
    /// For each pod, its columns.
    pub(super) pods: Vec<Vec<Curve>>,
}

/// One line of the scrape.
pub(super) struct Scraped {
    /// With the name of the metric.
    pub(super) labels: Vec<(String, String)>,
    pub(super) value: f64,
    pub(super) is_counter: bool,
}

/// One column of a pod.
pub(super) struct Curve {
    pub(super) name: String,
    pub(super) values: Vec<f64>,
}

impl Recordings {
    pub(super) fn read(dir: &Path) -> anyhow::Result<Recordings> {
        let scrape = read_scrape(&dir.join(SCRAPE)).context(SCRAPE)?;
        let pods = read_pods(&dir.join(PODS)).context(PODS)?;
        anyhow::ensure!(!scrape.is_empty() && !pods.is_empty(), "{} has no samples", dir.display());
        Ok(Recordings { scrape, pods })
    }
}

fn read_scrape(file: &Path) -> anyhow::Result<Vec<Scraped>> {
    let text = fs::read_to_string(file)?;
    let counters: BTreeSet<&str> =
        text.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.strip_suffix(" counter")).collect();
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| read_line(line, &counters).with_context(|| format!("cannot read `{line}`"))).collect()
}

/// The file has no escapes and no times.
fn read_line(line: &str, counters: &BTreeSet<&str>) -> Option<Scraped> {
    let (series, value) = line.rsplit_once(' ')?;
    let (name, pairs) = series.split_once('{').unwrap_or((series, ""));
    let mut labels = vec![("__name__".to_owned(), name.to_owned())];
    for pair in pairs.strip_suffix("\"}").into_iter().flat_map(|pairs| pairs.split("\",")) {
        let (label, value) = pair.split_once("=\"")?;
        if !value.is_empty() {
            labels.push((label.to_owned(), value.to_owned()));
        }
    }
    Some(Scraped { labels, value: value.parse().ok()?, is_counter: counters.contains(name) })
}

fn read_pods(archive: &Path) -> anyhow::Result<Vec<Vec<Curve>>> {
    let place = tempfile::tempdir()?;
    let tar = place.path().join("pods.tar");
    zstd::stream::copy_decode(File::open(archive)?, File::create(&tar)?)?;
    let status = Command::new("tar").arg("-xf").arg(&tar).current_dir(place.path()).status()?;
    anyhow::ensure!(status.success(), "tar ended with {status}");
    let mut files = fs::read_dir(place.path())?.map(|entry| Ok(entry?.path())).collect::<anyhow::Result<Vec<_>>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "csv"));
    files.sort();
    files.iter().map(|file| read_columns(&fs::read_to_string(file)?)).collect()
}

fn read_columns(csv: &str) -> anyhow::Result<Vec<Curve>> {
    let mut rows = csv.lines().map(|line| line.split(',').skip(LEADING_COLUMNS));
    let curve = |heading: &str| Curve { name: heading.replace(|c: char| !c.is_alphanumeric(), ""), values: Vec::new() };
    let mut curves: Vec<Curve> = rows.next().context("a file is empty")?.map(curve).collect();
    for row in rows {
        for (curve, cell) in curves.iter_mut().zip(row) {
            curve.values.push(cell.parse()?);
        }
    }
    Ok(curves)
}
