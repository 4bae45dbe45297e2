//! The metrics of the input `host` agree with those of Debian's node_exporter on the same machine.

use std::collections::BTreeMap;
use std::process::Stdio;

use vigil_tests::remote_write::now_millis;
use vigil_tests::{Client, eventually, free_port};

use crate::{Daemon, Node, program};

const COLLECTORS: &str =
    "cpu diskstats filefd filesystem loadavg meminfo netdev netstat pressure sockstat stat time uname vmstat";
/// What these collectors have and Vigil leaves out: descriptions of hardware, and counters that `/proc` lacks.
const LEFT_OUT: &str = "node_exporter_ node_scrape_ node_time_zone node_time_clocksource node_disk_info node_disk_filesystem \
    node_disk_ata node_disk_device_mapper node_cpu_core node_cpu_package node_cpu_isolated node_network_receive_nohandler";

/// The values by series, each written as `name{label="value",…}` with sorted labels.
type Values = BTreeMap<String, f64>;

fn exported(exporter: &Client) -> Values {
    let text = exporter.get("/metrics", &[]).map(|answer| answer.text).unwrap_or_default();
    let is_compared =
        |line: &&str| line.starts_with("node_") && !LEFT_OUT.split(' ').any(|name| line.starts_with(name));
    let samples = text.lines().filter(is_compared).filter_map(|line| line.rsplit_once(' '));
    // Newer versions have this label, and an empty one means none.
    samples
        .map(|(series, value)| (series.replace("device_error=\"\",", ""), value.parse().expect("a number")))
        .collect()
}

fn stored(node: &Client) -> Values {
    let answer = node.prometheus("query", &[("query", r#"{job="node"}"#)]);
    let entry = |series: &serde_json::Value| {
        let labels: BTreeMap<_, _> = series["metric"].as_object().expect("labels").iter().collect();
        let own = labels.iter().filter(|(name, _)| !["__name__", "job", "instance"].contains(&name.as_str()));
        let own: Vec<String> = own.map(|(name, value)| format!("{name}={value}")).collect();
        let braces = if own.is_empty() { String::new() } else { format!("{{{}}}", own.join(",")) };
        let name = series["metric"]["__name__"].as_str().expect("a name");
        (format!("{name}{braces}"), series["value"][1].as_str().expect("a value").parse().expect("a number"))
    };
    answer["data"]["result"].as_array().expect("a list").iter().map(entry).collect()
}

/// A counter must lie between the exporter's readings. A gauge may wander, but not as far as a wrong unit would take it.
fn agrees(series: &str, before: f64, ours: f64, after: f64) -> bool {
    let (low, high) = (before.min(after), before.max(after));
    let is_counter = ["_total", "node_vmstat", "node_time", "node_boot"].iter().any(|part| series.contains(part));
    let is_flag = ["_readonly", "_device_error", "_info"].iter().any(|part| series.contains(part));
    let slack = if is_counter || is_flag { high * 1e-9 } else { high * 0.1 + 2.0 };
    (low - slack..=high + slack).contains(&ours)
}

#[test]
fn every_series_of_node_exporter_has_the_same_value() {
    let address = format!("127.0.0.1:{}", free_port());
    let mut command = program("usr/bin/prometheus-node-exporter");
    command.args(["--collector.disable-defaults", "--web.disable-exporter-metrics", "--web.listen-address", &address]);
    // The exporter's own defaults on mounts and disks differ between its versions and distributions.
    command.arg(r"--collector.diskstats.device-exclude=^(z?ram|loop|fd|(h|s|v|xv)d[a-z]|nvme\d+n\d+p)\d+$");
    command.arg("--collector.filesystem.mount-points-exclude=^/.+");
    command.args(COLLECTORS.split(' ').map(|name| format!("--collector.{name}")));
    let _exporter = Daemon(command.stderr(Stdio::null()).spawn().expect("the exporter runs"));
    let exporter = Client::new(&format!("http://{address}"));
    let node = Node::with_sources("  host: {collect: metrics, interval: 200ms}\n");
    let client = node.process.client();

    // On a busy machine, some gauge jumps in every round. Each series must agree in one of them.
    let mut open: Option<BTreeMap<String, String>> = None;
    eventually("each series has agreed once", || {
        let before = exported(&exporter);
        let later_sample = format!("timestamp(node_time_seconds) * 1000 > {}", now_millis());
        eventually("the node has read the values after the exporter", || !client.promql(&later_sample).is_empty());
        let ours = stored(&client);
        let after = exported(&exporter);
        if before.len() < 100 || after.len() < 100 {
            return Err("the exporter has too few series".to_owned());
        }
        let open = open.get_or_insert_with(|| before.keys().map(|series| (series.clone(), String::new())).collect());
        open.retain(|series, seen| {
            // A device may have left meanwhile.
            let (Some(before), Some(after)) = (before.get(series), after.get(series)) else { return false };
            *seen = format!("{before} then {after}, but {:?}", ours.get(series));
            !ours.get(series).is_some_and(|ours| agrees(series, *before, *ours, *after))
        });
        if open.is_empty() { Ok(()) } else { Err(format!("{open:#?}")) }
    });
}
