//! Tests plugins in a real node: transforms on every input, their failures, and the examples of each kind.

use std::collections::BTreeSet;
use std::fs;
use std::io::Write;
use std::net::TcpStream;
use std::process::Command;

use serde_json::{Value, json};
use vigil_tests::{eventually, free_port, input, run, unsettled, vigil_bin};

use crate::inputs::through_every_input;
use crate::settings_file::Configured;

const PLUGINS: &str = "../ingest/plugins";

fn unruly(more: &str) -> String {
    let script = input(PLUGINS).join("tests/unruly.py").display().to_string();
    format!(
        "plugins:
  unruly: {{kind: transform, command: [python3, '{script}'], timeout: 5m, env: {{API_TOKEN: tulip}}}}
{more}"
    )
}

fn append(node: &Configured, file: &str, text: &str) {
    let mut file = fs::OpenOptions::new().create(true).append(true).open(node.path(file)).expect("writable");
    file.write_all(text.as_bytes()).expect("writable");
}

#[test]
fn a_transform_applies_to_every_input_and_holds_events_back_while_it_fails() {
    let mut node = Configured::new();
    let port = free_port();
    let sources = format!("sources: {{file: {{paths: PLACE/app.log}}, socket: {{listen: 'tcp://127.0.0.1:{port}'}}}}");
    node.configure(&unruly(&format!("pipeline: [plugin: unruly]\n{sources}")));
    append(&node, "broken", "");
    append(&node, "app.log", "from a file\n");
    node.site.start();
    let client = node.site.client();
    let post = |path: &str, body: &str| client.post(path, &[("content-type", "application/json")], body.as_bytes());
    TcpStream::connect(("127.0.0.1", port)).unwrap().write_all(b"from a socket\n").unwrap();

    let refused = post("/v1/ingest", r#"{"message":"early"}"#).unwrap();
    assert_eq!((refused.status, refused.header("retry-after")), (429, Some("1")), "{}", refused.text);
    node.site.wait_equal("failed", |_| node.verdict("plugins"));
    assert!(node.metrics().contains("vigil_plugin_up{plugin=\"unruly\"} 0"));
    assert_eq!(client.count("*"), 0);
    let log = node.site.wait_for("stderr is logged", |site| site.node().printed(), |log| log.contains("crashed with"));
    assert!(!log.contains("hunter2") && !log.contains("tulip"), "{log}");
    assert!(!node.get("/v1/logging/lines").to_string().contains("crashed with"));

    fs::remove_file(node.path("broken")).unwrap();
    node.site.wait_equal(2, |site| site.client().count("seen:yes"));
    let requests = through_every_input("a", "b");
    for sent in &requests {
        let media_type = if sent.input == "journald" { "application/vnd.fdo.journal" } else { "application/json" };
        let answer = client.post(sent.path, &[("content-type", media_type)], sent.body.as_bytes()).unwrap();
        assert!(answer.status < 300, "{}: {}", sent.path, answer.text);
    }
    node.site.wait_equal(2 + requests.len() as u64, |site| site.client().count("seen:yes"));
    assert_eq!(client.count("NOT seen:yes"), 0);

    let body = "{\"do\":\"keyed\"}\n{\"do\":\"drop\"}\n".repeat(1_500);
    let send_keyed = || client.post("/v1/ingest", &[("idempotency-key", "k")], body.as_bytes()).unwrap().json();
    assert_eq!(send_keyed()["accepted"], 1_500);
    append(&node, "broken", "");
    assert_eq!(send_keyed()["replayed"], true, "a stored request does not need the plugin");
    assert_eq!(client.count("do:keyed seen:yes"), 1_500);

    // Taking the plugin out of the settings releases what waits for it.
    append(&node, "app.log", "released\n");
    node.site.wait_equal("failing", |_| node.get("/v1/plugins")["plugins"][0]["state"].clone());
    node.configure(&sources);
    node.site.wait_equal(1, |site| site.client().count("released"));
}

#[test]
fn a_poison_event_is_reported_and_a_hanging_plugin_dies_with_its_node() {
    let mut node = Configured::new();
    node.configure(&unruly("sources: {file: {paths: PLACE/app.log, format: ndjson, pipeline: [plugin: unruly]}}"));
    append(&node, "app.log", "{\"do\":\"crash\"}\n{\"do\":\"nothing\"}\n");
    node.site.start();
    node.site.wait_equal(2, |site| site.client().count("seen:yes OR plugin.name:unruly"));
    assert_eq!(node.site.client().count("do:crash"), 0);
    eventually("it warns", || node.has_warning("quarantine"));

    let status = node.get("/v1/plugins");
    let quarantine = status["plugins"][0]["quarantine"].as_str().unwrap();
    let settings = node.path("vigil.yaml").display().to_string();
    let tested = run(&["plugin", "test", "unruly", "--config", &settings, "--events", quarantine]);
    let printed = String::from_utf8_lossy(&tested.stderr);
    assert!(tested.status.code() == Some(1) && printed.contains("stderr: crashed with"), "{printed}");

    append(&node, "app.log", "{\"do\":\"hang\"}\n");
    let read_pids = |_: &_| fs::read_to_string(node.path("pids")).unwrap_or_default();
    let pids = node.site.wait_for("it hangs", read_pids, |pids| !pids.is_empty());
    node.site.kill();
    node.configure("sources: {file: {paths: PLACE/app.log, format: ndjson}}");
    node.site.start();
    // A zombie has no command line.
    let has_ended = |pid| fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default().is_empty();
    node.site.wait("the plugin and its child have ended", |_| pids.split(' ').all(has_ended));
    node.site.wait_equal(1, |site| site.client().count("do:hang"));

    // The file has outlasted its plugin, and counts even if no stored event matches.
    eventually("it warns", || node.has_warning("quarantine"));
    let url = &node.site.node().url;
    run(&["privacy", "erase", "--where", "user:ann", "--reason", "test", "--yes", "--url", url]);
    let erasure = || node.get("/v1/privacy/erasures")["erasures"][0].clone();
    node.site.wait("the erasure names the file", |_| erasure().to_string().contains("unruly.quarantine.ndjson"));
    assert_eq!(erasure()["members"][0]["state"], "waiting");
    fs::remove_file(quarantine).unwrap();
    node.site.wait_equal("done", |_| erasure()["state"].clone());
}

#[test]
fn a_node_that_stops_while_a_transform_is_down_reports_the_loss() {
    let mut node = Configured::new();
    let port = free_port();
    node.configure(&unruly(&format!(
        "sources: {{socket: {{listen: 'tcp://127.0.0.1:{port}', pipeline: [plugin: unruly]}}}}"
    )));
    append(&node, "broken", "");
    node.site.start();
    TcpStream::connect(("127.0.0.1", port)).unwrap().write_all(b"from a socket\n").unwrap();
    node.site.wait_equal("failing", |_| node.get("/v1/plugins")["plugins"][0]["state"].clone());
    let printed = node.site.stop().printed;
    assert!(printed.contains("unacknowledged streams lose"), "{printed}");
}

#[test]
fn the_examples_carry_events_from_inputs_to_outputs_across_a_crash() {
    let mut node = Configured::new();
    let rust = json!([fs::canonicalize(vigil_bin().with_file_name("vigil-plugin-example")).unwrap()]);
    let python = |name: &str| json!(["python3", input(PLUGINS).join(format!("examples/python/{name}.py"))]);
    let rows = json!({"database": "shop.db", "query": "select * from notes where id > ? order by id limit 1000"});
    let plugins = json!({
        "rows": {"kind": "input", "command": python("sqlite_rows"), "config": rows},
        "lines": {"kind": "input", "command": rust, "config": {"path": "lines.txt"}},
        "redact": {"kind": "transform", "command": python("redact")},
        "length": {"kind": "transform", "command": rust},
        "python": {"kind": "output", "command": python("append"), "config": {"path": "python.out"}},
        "rust": {"kind": "output", "command": rust, "config": {"path": "rust.out"}},
    });
    node.configure(&format!(
        "plugins: {plugins}
pipeline: [plugin: redact, plugin: length]
sources: {{rows: {{input: plugin, plugin: rows}}, lines: {{input: plugin, plugin: lines}}}}
forwarders: {{python: {{to: plugin, plugin: python, from_start: true}}, rust: {{to: plugin, plugin: rust, from_start: true}}}}"
    ));
    let produce = |node: &Configured, word: &str| {
        append(node, "lines.txt", &format!("{word} line EMP-123\n"));
        let sql = format!(
            "create table if not exists notes (id integer primary key, message, password, photo);
             insert into notes values (null, '{word} row EMP-456', 'hunter2', x'ff')"
        );
        let script = "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])";
        let status = Command::new("python3").args(["-c", script]).arg(node.path("shop.db")).arg(sql).status();
        assert!(status.unwrap().success());
    };
    produce(&node, "old");
    node.site.start();
    for name in ["rows", "lines"] {
        node.site.wait("the cursor is saved", |_| node.path(&format!("data/plugins/{name}.cursor")).is_file());
    }
    node.site.kill();
    produce(&node, "new");
    node.site.start();
    node.site.wait_equal(2, |site| site.client().count("new"));
    node.site.wait_equal(2, |site| site.client().count("old"));
    assert_eq!(node.site.client().count("password:hunter2"), 0);

    let expected = ["new line EMP-? 14", "new row EMP-? 13", "old line EMP-? 14", "old row EMP-? 13"];
    for file in ["python.out", "rust.out"] {
        node.site.wait_equal(BTreeSet::from(expected.map(str::to_owned)), |_| {
            let text = fs::read_to_string(node.path(file)).unwrap_or_default();
            let events = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
            let summary = |event: Value| format!("{} {}", event["message"].as_str().unwrap(), event["message_length"]);
            events.map(summary).collect::<BTreeSet<_>>()
        });
    }
}

#[test]
fn wrong_uses_of_plugins_are_errors_in_the_settings() {
    let node = Configured::new();
    for (settings, message) in [
        ("pipeline: [plugin: other]", "no `other` with `kind: transform`"),
        ("sources: {a: {input: plugin, plugin: unruly}}", "no `unruly` with `kind: input`"),
        ("pipeline: [plugin: unruly, decolorize]", "plugins run last"),
        ("  ../up: {kind: input, command: x}", "a name has"),
        ("  quiet: {kind: output}", "`command` is missing"),
        ("  hasty: {kind: input, command: x, interval: 0s}", "longer than 0"),
    ] {
        node.configure(&unruly(settings));
        let checked = node.check();
        let printed = String::from_utf8_lossy(&checked.stdout);
        assert!(!checked.status.success() && printed.contains(message), "{settings}: {printed}");
    }
}

#[test]
fn an_error_for_a_single_event_costs_no_restart() {
    let mut node = Configured::new();
    node.configure(&unruly("pipeline: [plugin: unruly]"));
    node.site.start();
    node.site.client().ingest(&"{\"do\":\"reject\"}\n{\"do\":\"nothing\"}\n".repeat(3));
    let status = node.get("/v1/plugins")["plugins"][0].clone();
    assert_eq!((&status["starts"], &status["quarantined"]), (&json!(1), &json!(3)));
    assert_eq!(node.site.client().count("seen:yes"), 3);
    assert!(!json!(node.site.client().rows("*")).to_string().contains("EMP-4711"), "the error may quote the event");

    let settings = node.path("vigil.yaml").display().to_string();
    let tested =
        run(&["plugin", "test", "unruly", "--config", &settings, "--events", status["quarantine"].as_str().unwrap()]);
    let printed = String::from_utf8_lossy(&tested.stderr);
    assert_eq!(tested.status.code(), Some(1));
    assert!(printed.contains("event 3: the plugin reports for an event: cannot read"), "{printed}");
}

#[test]
fn a_good_event_overtakes_those_of_another_sender_that_crash_the_plugin() {
    let mut node = Configured::new();
    node.configure(&unruly("pipeline: [plugin: unruly]\nsources: {file: {paths: PLACE/app.log, format: ndjson}}"));
    let poison: Vec<String> = (0..300).map(|n| json!({"do": "crash", "n": n}).to_string() + "\n").collect();
    append(&node, "app.log", &poison.concat());
    let _unsettled = unsettled("the good event must come while the search goes on");
    node.site.start();
    let starts = || node.get("/v1/plugins")["plugins"][0]["starts"].as_u64().unwrap_or_default();
    node.site.wait("the search has begun", |_| starts() > 2);
    node.site.client().ingest(r#"{"do":"nothing"}"#);
    assert!(starts() < 300, "the event has waited for the search");
    assert_eq!(node.site.client().count("seen:yes"), 1);
    node.site.kill();
}

#[test]
fn a_full_quarantine_holds_back_only_the_connection_with_the_failing_event() {
    let mut node = Configured::new();
    let port = free_port();
    let sources = format!("sources: {{socket: {{listen: 'tcp://127.0.0.1:{port}', format: ndjson}}}}");
    let settings = unruly(&format!("pipeline: [plugin: unruly]\n{sources}"));
    node.configure(&settings.replace("timeout:", "quarantine: PLACE/aside, timeout:"));
    fs::File::create(node.path("aside")).unwrap().set_len(64 << 20).unwrap();
    node.site.start();
    let send = |line: &[u8]| TcpStream::connect(("127.0.0.1", port)).unwrap().write_all(line).unwrap();
    send(b"{\"do\":\"reject\"}\n");
    node.site.wait("the event is held", |_| node.get("/v1/plugins")["plugins"][0]["problem"].is_string());

    send(b"{\"do\":\"nothing\"}\n");
    node.site.client().ingest(r#"{"do":"nothing"}"#);
    node.site.wait_equal(2, |site| site.client().count("seen:yes"));
    assert_eq!(node.site.client().count("plugin.name:unruly"), 0);
    fs::remove_file(node.path("aside")).unwrap();
    node.site.wait_equal(1, |site| site.client().count("plugin.name:unruly"));
}
