//! Benchmarks real nodes and prints the figures as JSON, or for `search` and `metrics` as a table:
//! `vigil-bench NAME [--json FILE]`.

mod actions;
mod alerts;
mod anomalies;
mod auth;
mod checks;
mod escalation;
mod executor;
mod explain;
mod flows;
mod forwarding;
mod host;
mod ingest;
mod latency;
mod lines;
mod load;
mod machine;
mod metrics;
mod peer;
mod placement;
mod plugins;
mod program;
mod remote;
mod replicate;
mod search;
mod steady;
mod subscriptions;
mod traces;

use std::process::ExitCode;

use serde_json::{Value, json};

/// A benchmark: its name, description and function.
struct Bench {
    name: &'static str,
    about: &'static str,
    run: fn() -> anyhow::Result<Value>,
}

/// `all` leaves it out, because it takes hours.
const STEADY: &str = "steady";
/// `all` leaves it out, because it needs files of samples.
const METRICS: &str = "metrics";

const BENCHES: &[Bench] = &[
    Bench { name: "append", about: "durable signed append of 300-byte records, no index", run: program::append },
    Bench { name: "index", about: "terms and partitions alone, no log", run: program::index },
    Bench { name: "ingest", about: "formats, scrubbing and stages alone, on one thread", run: program::parse },
    Bench { name: "detect", about: "Sigma rules alone, on one thread", run: program::detect },
    Bench { name: "workflows", about: "the conditions of workflows alone, on one thread", run: program::workflows },
    Bench { name: "correlate", about: "correlations and risk scores alone, on one thread", run: program::correlate },
    Bench { name: "ingest-short", about: "1 M NDJSON events of 270 bytes over HTTP, to indexed", run: ingest::short },
    Bench { name: "ingest-wide", about: "wide security events of 2.4 KB over HTTP, to indexed", run: ingest::wide },
    Bench { name: "lines", about: "reading the lines that agents send, next to storing them unread", run: lines::all },
    Bench {
        name: "search",
        about: "ingest, disk and queries of 1 M log lines, next to VictoriaLogs",
        run: search::all,
    },
    Bench {
        name: METRICS,
        about: "remote write, disk and PromQL, next to Prometheus and VictoriaMetrics",
        run: metrics::all,
    },
    Bench { name: "subscriptions", about: "500,000 events through `vigil subscribe`", run: subscriptions::all },
    Bench { name: "forwarding", about: "500,000 events to a Splunk that acknowledges after 3 s", run: forwarding::all },
    Bench { name: "flows", about: "1 M flows of IPFIX over UDP, to indexed", run: flows::all },
    Bench { name: "plugins", about: "300,000 events over HTTP through a transform, to indexed", run: plugins::all },
    Bench { name: "checks", about: "1,000 HTTP checks every 30 s", run: checks::all },
    Bench { name: "traces", about: "input, disk, lookup and service map of 10 M spans", run: traces::all },
    Bench { name: "remote", about: "queries through a node that holds nothing, next to local ones", run: remote::all },
    Bench { name: "patterns", about: "the templates of 1 M log lines", run: search::patterns::measure },
    Bench { name: "actions", about: "queueing 50,000 response actions over HTTP", run: actions::queued },
    Bench { name: "explain", about: "finding one planted line among 1 M events", run: explain::all },
    Bench { name: "auth", about: "signing in, and checking a request, among 1,000 users", run: auth::all },
    Bench { name: "visible", about: "acknowledged to visible in a query at 5,000 events/s", run: latency::visible },
    Bench { name: "single", about: "one event in a request, on an idle node", run: latency::single },
    Bench {
        name: "alerts",
        about: "accepted to notified at 5,000 events/s, and an edited rule elsewhere",
        run: alerts::all,
    },
    Bench {
        name: "escalation",
        about: "10,000 incidents: opening them, and how late their pages are",
        run: escalation::all,
    },
    Bench { name: "anomalies", about: "a node with an anomaly rule and an outlier rule", run: anomalies::all },
    Bench { name: executor::NAME, about: "deciding on actions, and blocking with real nftables", run: executor::all },
    Bench { name: "host", about: "the idle cost of the input `host` and its sensor", run: host::all },
    Bench { name: "replicate", about: "join, live, idle and lossy between real nodes", run: replicate::all },
    Bench {
        name: "placement",
        about: "shares, convergence and idle cost of 20 nodes with two copies",
        run: placement::all,
    },
    Bench { name: STEADY, about: "the cost of an event over two hours on four nodes", run: steady::all },
];

fn main() -> ExitCode {
    let _unsettled = vigil_tests::unsettled("benchmarks measure how long nodes take to start and to catch up");
    match run(&std::env::args().skip(1).collect::<Vec<_>>()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_stderr(&format!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[String]) -> anyhow::Result<()> {
    let (names, file) = match arguments {
        [list] if list == "--list" => return list_benches(),
        [name] => (name, None),
        [name, flag, file] if flag == "--json" => (name, Some(file)),
        _ => anyhow::bail!("usage: vigil-bench NAME|all [--json FILE], or --list"),
    };
    let is_chosen =
        |bench: &&Bench| bench.name == names || (names == "all" && ![STEADY, METRICS].contains(&bench.name));
    let chosen: Vec<_> = BENCHES.iter().filter(is_chosen).collect();
    anyhow::ensure!(!chosen.is_empty(), "there is no bench `{names}`; --list names them");
    let mut results = serde_json::Map::new();
    for bench in chosen {
        print_stderr(&format!("{}: {}", bench.name, bench.about));
        results.insert(bench.name.to_owned(), (bench.run)()?);
    }
    let report = json!({ "machine": machine::describe(), "benches": results });
    let text = serde_json::to_string_pretty(&report)?;
    if names == "search" {
        print(&search::table(&report["benches"]["search"]));
    } else if names == METRICS {
        print(&metrics::table(&report["benches"][METRICS]));
    } else if file.is_none() {
        print(&text);
    }
    if let Some(file) = file {
        std::fs::write(file, text)?;
    }
    let failed = report["benches"].as_object().is_some_and(|benches| benches.values().any(has_error));
    anyhow::ensure!(!failed, "a part failed; the report says which");
    Ok(())
}

/// Whether some part of a benchmark could not be measured.
fn has_error(bench: &Value) -> bool {
    bench.as_object().is_some_and(|parts| parts.values().any(|part| !part["error"].is_null()))
}

fn list_benches() -> anyhow::Result<()> {
    BENCHES.iter().for_each(|bench| print(&format!("{:14} {}", bench.name, bench.about)));
    Ok(())
}

#[allow(clippy::print_stdout, reason = "the figures are what this program is for")]
fn print(text: &str) {
    println!("{text}");
}

#[allow(clippy::print_stderr, reason = "progress goes where it does not mix with figures")]
fn print_stderr(text: &str) {
    eprintln!("{text}");
}
