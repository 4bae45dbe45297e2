//! Measures what it costs to read the lines that agents send. Two nodes take the same requests in turn: one with the
//! default settings, and one that stores lines as they are.

use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Site, dir_size};

use crate::ingest::round;
use crate::load::{Random, START_MS, rfc3339, short_message};

const REQUESTS: usize = 150;
const EVENTS_PER_REQUEST: usize = 1_000;
const RUNS: usize = 5;
const UNREAD: &str = "sources: {elastic: {format: text}, loki: {format: text}}";

#[derive(Clone, Copy)]
enum Case {
    /// A logging library has sent the level, so that the message needs no parsing.
    WithLevel,
    Text,
    Json,
    /// A field differs in every document, so that the format of each line is detected on its own.
    TextApart,
    TextToLoki,
    JsonToLoki,
}

pub(crate) fn all() -> anyhow::Result<Value> {
    let lines = match std::env::var_os("VIGIL_BENCH_LINES") {
        Some(file) => std::fs::read_to_string(file)?.lines().map(str::to_owned).collect(),
        None => made_lines(),
    };
    let cases = [
        ("with_level", Case::WithLevel),
        ("text", Case::Text),
        ("json", Case::Json),
        ("text_apart", Case::TextApart),
        ("text_to_loki", Case::TextToLoki),
        ("json_to_loki", Case::JsonToLoki),
    ];
    let measured = cases.into_iter().map(|(name, case)| Ok((name.to_owned(), measure(case, &lines)?)));
    measured.collect::<anyhow::Result<_>>().map(Value::Object)
}

fn made_lines() -> Vec<String> {
    let mut random = Random::new(7);
    let line = |n| {
        let mut line =
            format!("{} {} [main] shop.Pay: ", rfc3339(START_MS + n), random.pick(&["INFO", "INFO", "WARN"]));
        short_message(&mut random, &mut line);
        line
    };
    (0..10_000).map(line).collect()
}

impl Case {
    fn path(self) -> &'static str {
        if matches!(self, Case::TextToLoki | Case::JsonToLoki) {
            "/loki/api/v1/push"
        } else {
            "/_bulk?filter_path=errors"
        }
    }

    fn body(self, request: usize, lines: &[String]) -> String {
        let numbers = request * EVENTS_PER_REQUEST..(request + 1) * EVENTS_PER_REQUEST;
        let texts = numbers.map(|n| (n, self.text(n, &lines[n % lines.len()])));
        if matches!(self, Case::TextToLoki | Case::JsonToLoki) {
            let values = Vec::from_iter(texts.map(|(n, text)| [format!("{}000000", START_MS + n as u64), text]));
            return json!({"streams": [{"stream": {"filename": "/var/log/app.log"}, "values": values}]}).to_string();
        }
        texts.map(|(n, text)| format!("{{\"create\":{{}}}}\n{}\n", self.document(n, &text))).collect()
    }

    fn text(self, n: usize, line: &str) -> String {
        let message = line.split_once(": ").map_or(line, |(_, message)| message);
        match self {
            Case::WithLevel => message.to_owned(),
            Case::Json | Case::JsonToLoki => json!({"level": "info", "msg": message, "n": n}).to_string(),
            Case::Text | Case::TextApart | Case::TextToLoki => line.to_owned(),
        }
    }

    /// Wraps a text as Filebeat does.
    fn document(self, n: usize, text: &str) -> Value {
        let mut document = json!({
            "@timestamp": rfc3339(START_MS + n as u64), "message": text, "host": {"name": "web-1"},
            "log": {"offset": 100 * n, "file": {"path": "/var/log/app.log"}}, "agent": {"type": "filebeat"},
        });
        match self {
            Case::WithLevel => document["level"] = json!("info"),
            Case::TextApart => document["sequence"] = json!(n),
            _ => {}
        }
        document
    }
}

/// Returns the run with the median ratio of CPU time.
fn measure(case: Case, lines: &[String]) -> anyhow::Result<Value> {
    let bodies = Vec::from_iter((0..REQUESTS).map(|request| case.body(request, lines)));
    let mut runs = (0..RUNS).map(|_| run(case, &bodies)).collect::<anyhow::Result<Vec<_>>>()?;
    let ratio = |[unread, read]: &[Cost; 2]| read.cpu_us / unread.cpu_us;
    runs.sort_by(|a, b| ratio(a).total_cmp(&ratio(b)));
    let [unread, read] = &runs[RUNS / 2];
    Ok(json!({
        "cpu_us_unread": round(unread.cpu_us),
        "cpu_us_read": round(read.cpu_us),
        "cpu_ratios": Vec::from_iter(runs.iter().map(|run| round(ratio(run)))),
        "disk_ratio": round(read.disk_bytes as f64 / unread.disk_bytes as f64),
    }))
}

struct Cost {
    /// For each line.
    cpu_us: f64,
    disk_bytes: u64,
}

fn run(case: Case, bodies: &[String]) -> anyhow::Result<[Cost; 2]> {
    let place = tempfile::tempdir()?;
    let dirs = ["unread", "read"].map(|name| place.path().join(name));
    let mut sites = [start(&dirs[0], UNREAD), start(&dirs[1], "{}")];
    let before = sites.each_ref().map(|site| site.node().usage().cpu_s);
    let clients = sites.each_ref().map(Site::client);
    for (request, body) in bodies.iter().enumerate() {
        // Neither node is always the first.
        for client in [&clients[request % 2], &clients[1 - request % 2]] {
            let answer = client.post(case.path(), &[("content-type", "application/json")], body.as_bytes())?;
            anyhow::ensure!(answer.status < 300 && !answer.text.contains("true"), "refused: {}", answer.text);
        }
    }
    sites.iter().for_each(|site| site.node().wait_indexed());
    let cpu_s = [0, 1].map(|n| sites[n].node().usage().cpu_s - before[n]);
    for site in &mut sites {
        site.stop();
    }
    Ok([0, 1].map(|n| Cost {
        cpu_us: 1e6 * cpu_s[n] / (REQUESTS * EVENTS_PER_REQUEST) as f64,
        disk_bytes: dir_size(&dirs[n].join("log")) + dir_size(&dirs[n].join("index")),
    }))
}

fn start(dir: &Path, settings: &str) -> Site {
    let file = dir.with_extension("yaml").display().to_string();
    let mut site = Site::new(dir.to_owned(), "bench", &["--config", &file]);
    site.write_settings(settings);
    site.start();
    site
}
