//! Starts three nodes and an edge node with encryption, rules, retention and cold storage.
//!
//! Caches are small and retention is short, so that both reach their limits within minutes. A node moves only its own
//! events to cold storage, so that is left to the edge node: a full node would keep those of its peers for ever.

use std::fs;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, run};

/// The ten window rules: id, query, grouping field, window and condition.
const RULES: [[&str; 5]; 10] = [
    ["refused", "service:payments AND refused", "host", "1m", "count > 9"],
    ["failed-logins", "action:login AND level:error", "service", "1m", "rate > 1000/m"],
    ["downloads", "action:download", "service", "5m", "sum of bytes > 10GB"],
    ["slow", "service:shop", "action", "1m", "p95 of took_ms > 8900"],
    ["port-scan", "action:connect", "service", "1m", "different port > 100"],
    ["errors", "service:shop", "action", "1m", "share of 'level:error' > 30%"],
    ["silent", "service:gateway", "host", "1m", "count < 1"],
    ["traffic", "service:gateway", "action", "1m", "deviation of count < -4"],
    ["new-port", "action:login", "service", "5m", "new port"],
    ["disk", "disk AND failing", "host", "10s", "count > 0"],
];

/// Starts the nodes, with their settings and cold storage in `place`.
pub(super) fn start(place: &Path, receiver: &Receiver) -> anyhow::Result<Cluster> {
    let cold = place.join("cold");
    fs::DirBuilder::new().mode(0o700).create(&cold)?;
    let archive = format!("file://{}", cold.display());
    let by_age = json!({ "age": "3m" });
    let to_cold_storage =
        json!({ "to": archive, "after": "1m", "keep_local": "3m", "keep": "5m", "object_size": "1MiB" });
    // A class cannot have both cold storage and a retention rule.
    let nodes = [
        ("a", "full", ["retention", "logs"].as_slice(), by_age.clone()),
        ("b", "full", &["retention", "logs"], by_age),
        ("c", "full", &["retention", "logs"], json!({ "size": "16MiB" })),
        ("edge", "edge", &["archive"], to_cold_storage),
    ];
    let mut cluster = Cluster::apart(0, &[]);
    for (name, profile, path, value) in nodes {
        let mut settings = shared_settings(receiver);
        let file = place.join(format!("{name}.yaml"));
        *path.iter().fold(&mut settings, |section, key| &mut section[key]) = value;
        // JSON is YAML.
        fs::write(&file, settings.to_string())?;
        let site = cluster.add(name, &["--profile", profile, "--config", &file.to_string_lossy()]);
        site.set("VIGIL_ENCRYPTION_KEY", output(&["encryption", "key"])?.trim());
        site.start();
    }
    cluster.sites[1..].iter().for_each(|site| site.join_by(&cluster.sites[0].invite()));
    enable_rules(&cluster)?;
    Ok(cluster)
}

fn shared_settings(receiver: &Receiver) -> Value {
    json!({
        "storage": { "cache": "4MiB", "merge_interval": "1m" },
        "index": { "memory": "16MiB" },
        "rules": { "memory": "4MiB" },
        "retention": { "grace": "1s", "findings": { "age": "5m" } },
        "audit": { "checkpoint_every": "5m" },
        "alerts": { "receivers": { "ops": { "webhook": receiver.url } } },
    })
}

fn enable_rules(cluster: &Cluster) -> anyhow::Result<()> {
    let first = &cluster.sites[0];
    if let Ok(folder) = std::env::var("VIGIL_BENCH_RULES") {
        // The import fails if it refuses even one rule of thousands, so its summary is shown instead.
        let imported = run(&["rules", "import", &folder, "--enable", "--url", &first.node().url]);
        let summary = String::from_utf8_lossy(&imported.stderr);
        crate::print_stderr(summary.lines().last().unwrap_or_default());
    }
    let rules = RULES.map(|[id, query, group, window, when]| {
        let text =
            format!("title: {id}\nid: {id}\nquery: {query}\ngroup-by: {group}\nwindow: {window}\nwhen: {when}\n");
        json!({ "text": text })
    });
    let (status, answer) = first.post("/v1/rules", &json!({ "rules": rules, "activate": true }).to_string());
    anyhow::ensure!(status == 200, "the rules were refused: {answer}");
    let set = first.rule_set();
    cluster.sites.iter().for_each(|site| site.wait("the rules are in force", |site| site.rule_set() == set));
    Ok(())
}

/// Runs a command that must succeed, and returns what it printed.
pub(super) fn output(arguments: &[&str]) -> anyhow::Result<String> {
    let output = run(arguments);
    anyhow::ensure!(output.status.success(), "vigil {} failed", arguments.join(" "));
    Ok(String::from_utf8(output.stdout)?)
}
