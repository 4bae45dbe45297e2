//! Simulates clusters of 50, 300 and 1,000 replication state machines to measure their traffic and propagation delay.
//!
//! The state machines are the real ones. Their stores hold no bytes and nothing is signed, so a cluster of a thousand
//! fits into one process. `docs/reference/benchmarks.md` discusses the figures.
//!
//! The baseline is `simulations/baseline.json`. The 1,000-node scenarios take minutes and are run manually. In
//! a full mesh of n members, a block goes directly to about √n of them, which relay it within 250 ms. With twelve links
//! it needs four or five hops, each with that delay. No header is sent twice. Catching up on 100, 200 and 200 missed
//! blocks takes 0.1, 0.2 and 0.5 s in the three scenarios, with 1.3, 5.0 and 16.2 KB of overhead per link.
//!
//! The scenarios named `-placed` keep two copies of each body. A block has then reached a node once its header has, and
//! its body too if that node is a holder.
//!
//! # Extrapolation to 10,000 nodes
//!
//! Assume n nodes with k = 16 links and one open log each, and r headers of partly filled blocks per second in the
//! cluster. Nodes keep r near 100 by lengthening the seal interval, up to one second. Above about 100 busy members, r =
//! n. Each node then has these costs:
//!
//! - State per log and link, in the simulated layout: 48 B · n · k = 7.7 MB.
//! - Table of logs: 150 B · n = 1.5 MB.
//! - Idle traffic: 2 B/s · k = 32 B/s.
//! - Initial sync of one link: up to 45 B · n = 450 KB.
//! - Headers received: 300 B · r = 3 MB/s.
//! - Signature checks: 50 µs · r = half a core.
//! - Relaying headers: 25 B · r · k = 4 MB/s.
//!
//! A longer seal interval (10 s gives a tenth) or following only groups of nodes would help. Bodies must be replicated
//! selectively: 100,000 events/s of 80 B each are 690 GB a day. The formulas omit QUIC's handshake and about 60 B per
//! packet. Old epochs stay in the table of logs but cost no traffic, because a node's closed epochs share one frontier
//! entry.

mod field;
mod measure;
mod model;
mod scenario;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use measure::{Figures, measure};
use scenario::Scenario;

use crate::error::SimError;
use crate::print_line;

/// Percentage by which a figure may be worse than the baseline.
const SLACK_PERCENT: u64 = 10;

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios")
}

fn baseline_path() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("baseline.json")
}

/// Runs the named scenarios, or all, and compares them with the baseline. With `bless`, the measurements become the new
/// baseline.
pub fn run_all(names: &[String], bless: bool) -> Result<bool, SimError> {
    let mut baseline = baseline()?;
    let mut passed = true;
    for (name, scenario) in scenarios()? {
        if !names.is_empty() && !names.contains(&name) {
            continue;
        }
        let figures = measure(&scenario)?;
        print_line(&format!("{name}: {} nodes, {} links each", scenario.nodes, scenario.links));
        figures.iter().for_each(|(what, value)| print_line(&format!("  {what:<34} {value:>12}")));
        if bless {
            baseline.insert(name, figures);
            continue;
        }
        for worse in compare(baseline.get(&name), &figures) {
            print_line(&format!("  worse than the baseline: {worse}"));
            passed = false;
        }
    }
    if bless {
        let text = serde_json::to_string_pretty(&baseline)?;
        std::fs::write(baseline_path(), text + "\n").map_err(|error| SimError::file(&baseline_path(), error))?;
    }
    Ok(passed)
}

fn scenarios() -> Result<Vec<(String, Scenario)>, SimError> {
    let entries = std::fs::read_dir(folder()).map_err(|error| SimError::file(&folder(), error))?;
    let mut paths: Vec<PathBuf> = entries.filter_map(|entry| entry.ok().map(|entry| entry.path())).collect();
    paths.sort();
    let read = |path: &PathBuf| {
        let name = path.file_stem().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let text = std::fs::read_to_string(path).map_err(|error| SimError::file(path, error))?;
        let scenario = Scenario::read(&text).map_err(|error| error.at(&name))?;
        Ok((name, scenario))
    };
    paths.iter().map(read).collect()
}

fn baseline() -> Result<BTreeMap<String, Figures>, SimError> {
    match std::fs::read_to_string(baseline_path()) {
        Ok(text) => Ok(serde_json::from_str(&text)?),
        Err(_) => Ok(BTreeMap::new()),
    }
}

/// Returns the figures that regressed. Lower is better for all of them.
fn compare(before: Option<&Figures>, now: &Figures) -> Vec<String> {
    let Some(before) = before else { return vec!["there is none; `--bless` writes it".to_owned()] };
    let worse = |(what, value): (&String, &u64)| {
        let bar = before.get(what).copied()?;
        let limit = bar + (bar * SLACK_PERCENT / 100).max(1);
        (*value > limit).then(|| format!("{what}: {value}, it was {bar}"))
    };
    now.iter().filter_map(worse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fifty_nodes_are_as_good_as_the_baseline() {
        let scenarios: BTreeMap<String, Scenario> = scenarios().expect("readable").into_iter().collect();
        for name in ["0050", "0050-placed"] {
            let figures = measure(&scenarios[name]).expect("they come into step");
            assert_eq!(compare(baseline().expect("readable").get(name), &figures), Vec::<String>::new(), "{name}");
        }
    }

    #[test]
    fn a_worse_figure_is_named() {
        let figures = |value| Figures::from([("bytes".to_owned(), value)]);
        assert!(compare(Some(&figures(100)), &figures(110)).is_empty());
        assert_eq!(compare(Some(&figures(100)), &figures(111)), ["bytes: 111, it was 100"]);
        assert_eq!(compare(None, &figures(1)).len(), 1);
    }
}
