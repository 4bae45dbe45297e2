//! `cargo xtask bench`: runs the benchmarks.

use std::process::Command;

use crate::args::Args;
use crate::error::Error;
use crate::{cargo, snapshot};

pub(crate) const HELP: &str = "\
Benchmarks a release build of a node.

Usage: cargo xtask bench NAME [--json FILE] [--data FILE | --lines DIR] [--events N] [--rules DIR]
                              [--victorialogs PROGRAM|URL] [--minutes N] [--nodes N]
       cargo xtask bench metrics --samples DIR [--prometheus PROGRAM] [--victoriametrics PROGRAM] [--loads LIST]
       cargo xtask bench all [--json FILE]
       cargo xtask bench --list

  NAME         one benchmark from the list
  all          all benchmarks except `steady` and `metrics`, in sequence
  --json FILE  writes the figures to FILE as JSON
  --list       lists the benchmarks
  --data FILE  `search`, `detect`: NDJSON events to use instead of generated ones; `steady`: events to mix in
  --lines DIR  `search`: takes the messages from the *.log files in DIR, such as the Loghub samples; each is a service
  --events N   `search`: number of events; by default 1000000, or all of --data
  --rules DIR  `detect`: a folder of Sigma rules instead of generated ones; `steady`: Sigma rules to enable
  --minutes N  `steady`: how long it measures after a warm-up of 400 seconds [default: 120]
  --nodes N    `placement`: number of nodes [default: 20]
  --victorialogs PROGRAM|URL
               `search`: a victoria-logs program to start, or an empty server, for the same events and questions;
               its CPU time, memory and disk are only measured with a program
  --samples DIR
               `metrics`: a folder with node-exporter-linux.prom and online-boutique-pods.tar.zst
  --prometheus PROGRAM, --victoriametrics PROGRAM
               `metrics`: programs to start for the same samples and queries
  --loads LIST `metrics`: some of base, tenfold, million, scraping, months, year and graph, separated by commas

`search` takes a few minutes and prints a table. It loads log lines of 250 bytes from eight programs and 200 hosts,
restarts to merge them, and restarts to query them; then it does the same with VictoriaLogs. A query's time is the
median of seven runs; the JSON also has the first run. Where the two systems find different counts, both are shown.
That is expected for distinct values, which Vigil estimates, and with --data, since the questions are about log lines.

`metrics` takes about half an hour and prints a table. It sends the same requests of
remote write 1.0 to each system: half an hour of scrapes of 4 hosts (base) and of 40 (tenfold), and four scrapes of a
million series. The series are those of collector/fixtures/e2e-output.txt in prometheus/node_exporter. A quarter of them
change at every scrape, following the curves of rca_data/2022-08-22/metric/*_metric.csv in IntelligentDDS/Nezha, which
the archive must contain. The benchmark fails if Vigil's answer to a query differs from that of Prometheus.
`scraping` lets the systems scrape 200 targets of 100 series for five minutes. `months` sends 60 days of 200 series hour
by hour. `year` imports a year of 100 series, and `graph` one of 1,000, with a rule for downsampling.

`traces` sends ten million spans, or --events, as OTLP in protobuf. It repeats the traces of --data, a file with one OTLP
request in JSON on each line, or generated ones. After a restart it looks up 200 traces, and maps a million spans.

`host` takes a minute and a half, and needs root and an idle machine. It prints what the input costs with and without
the sensor, beyond a node without it, and how many of 1,000 runs of `true` the sensor reads before they end.

`auth` creates 1,000 users, or --events, and 50 groups. It times whole requests over loopback: a sign-in with a password,
and a trivial request with a session, with a token and without credentials.

`remote` takes about two minutes. It asks a node with a million events, or --events, directly and through an edge node,
and prints the CPU time of both nodes together, and the bytes and round trips between them.

`replicate` takes about three minutes on two cores and measures real nodes on loopback:

  join      an empty peer joins a node of 1 M events of 300 bytes: seconds until the first is found,
            until all are stored, and indexed; CPU time of both nodes
  cost      the receiver's CPU time per million events, when it receives 10 k, 100 k and 1 M
  wire      UDP bytes in both directions per byte of raw JSON, and per second on an idle link
  live      three nodes, 10,000 events/s in total: acknowledged on one until found on another
  lossy     pull throughput at 50 ms and 0.1 % loss, using the transport's `lossy` example

`placement` sends 200,000 events, or --events, in equal parts to nodes that keep two copies. It prints their shares, the
time until the copies are in place and what an idle node costs. Then it kills and removes one, and measures again.

`steady` sends 300 events/s to three nodes and an edge node with encryption, ten window rules, retention by age and
size, cold storage and an erasure every 200 seconds. For every ten minutes it prints each node's CPU time and bytes
written per event, memory and open files. At the end it counts the warnings that the nodes logged.

On a busy machine only the CPU times are meaningful, not the wall-clock times.
";

/// The benchmark program, a binary of the crate vigil-tests.
const PROGRAM: &str = "vigil-bench";

/// The benchmarks that need the transport's example program.
const WITH_LOSSY: [&str; 2] = ["replicate", "all"];

/// Runs one benchmark or all, or lists them.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let list = args.flag("--list");
    let json = args.value("--json")?;
    let settings = [
        ("VIGIL_BENCH_DATA", args.value("--data")?),
        ("VIGIL_BENCH_LINES", args.value("--lines")?),
        ("VIGIL_BENCH_RULES", args.value("--rules")?),
        ("VIGIL_BENCH_EVENTS", args.value("--events")?),
        ("VIGIL_BENCH_VICTORIALOGS", args.value("--victorialogs")?),
        ("VIGIL_BENCH_NODES", args.value("--nodes")?),
        ("VIGIL_BENCH_MINUTES", args.value("--minutes")?),
        ("VIGIL_BENCH_SAMPLES", args.value("--samples")?),
        ("VIGIL_BENCH_PROMETHEUS", args.value("--prometheus")?),
        ("VIGIL_BENCH_VICTORIAMETRICS", args.value("--victoriametrics")?),
        ("VIGIL_BENCH_LOADS", args.value("--loads")?),
    ];
    let names = args.words()?;
    match (list, names.as_slice()) {
        (true, []) => {
            let _snapshot = snapshot::enter()?;
            cargo::succeeds(Command::new(cargo::build_binary(PROGRAM)?).arg("--list"))
        }
        (false, [name]) => measure(name, json, settings),
        _ => Err(args.usage("give one name, `all` or `--list`".to_owned())),
    }
}

/// Environment variables, each with its value if it is set.
type Settings = [(&'static str, Option<String>); 11];

fn measure(name: &str, json: Option<String>, settings: Settings) -> Result<bool, Error> {
    let checkout = std::env::current_dir().map_err(Error::file("."))?;
    let _snapshot = snapshot::enter()?;
    let bench = cargo::build_binary(PROGRAM)?;
    let vigil = cargo::build_binary("vigil")?;
    cargo::build_binary("vigil-executor")?;
    cargo::build_binary("vigil-sensor")?;
    cargo::build_binary("vigil-plugin-example")?;
    let mut command = Command::new(bench);
    command.arg(name).current_dir(checkout).env("VIGIL_BIN", vigil);
    command.envs(settings.into_iter().filter_map(|(name, value)| Some((name, value?))));
    if WITH_LOSSY.contains(&name) {
        command.env("VIGIL_BENCH_LOSSY", cargo::build_example("lossy")?);
    }
    command.args(json.into_iter().flat_map(|file| ["--json".to_owned(), file]));
    cargo::succeeds(&mut command)
}
