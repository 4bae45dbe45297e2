//! Tests of `vigil demo`.

use std::io::{BufRead, BufReader};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};

use serde_json::Value;
use tempfile::TempDir;
use vigil_tests::{Client, clean_command, eventually};

/// A running demo, in surroundings whose settings would break it if it read them.
struct Demo {
    process: Child,
    place: TempDir,
}

impl Demo {
    fn spawn(arguments: &[&str]) -> Demo {
        let place = tempfile::tempdir().expect("a place for tests");
        std::fs::create_dir(place.path().join("tmp")).expect("writable");
        std::fs::write(place.path().join("vigil.yaml"), "no_such_setting: 1\n").expect("writable");
        let mut command = clean_command();
        command.args(["demo", "--json"]).args(arguments).current_dir(place.path());
        command.env("TMPDIR", place.path().join("tmp")).env("VIGIL_DATA_DIR", place.path().join("own"));
        command.env("VIGIL_TOKEN_FILE", "missing").env("VIGIL_ENCRYPTION_KEY", "not a key");
        let process = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("vigil can be started");
        Demo { process, place }
    }

    /// Waits for the announcement, and returns the nodes' URLs.
    fn urls(&mut self) -> Vec<String> {
        let mut line = String::new();
        BufReader::new(self.process.stdout.as_mut().expect("piped")).read_line(&mut line).expect("readable");
        let announced: Value = serde_json::from_str(&line).unwrap_or_else(|_| panic!("{:?}", self.ended()));
        let nodes = announced["nodes"].as_array().expect("a list of nodes");
        nodes.iter().map(|node| node["url"].as_str().expect("a URL").to_owned()).collect()
    }

    fn signal(&self, name: &str) {
        assert!(Command::new("kill").args([name, &self.process.id().to_string()]).status().expect("kill").success());
    }

    /// Waits for the end, and returns the exit code and stderr.
    fn ended(&mut self) -> (Option<i32>, String) {
        let printed = std::io::read_to_string(self.process.stderr.as_mut().expect("piped")).expect("readable");
        (self.process.wait().expect("it ends").code(), printed)
    }

    fn has_files(&self) -> bool {
        std::fs::read_dir(self.place.path().join("tmp")).expect("readable").next().is_some()
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn is_gone(url: &str) -> bool {
    TcpStream::connect(url.trim_start_matches("http://")).is_err()
}

/// Waits until the documents are at work, and the node has nothing to warn of.
fn assert_organised(url: &str) {
    let printed = |line: &str| {
        let output = clean_command().args(["--url", url]).args(line.split(' ')).output().expect("it runs");
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    for (line, expected) in [
        ("uptime", "/3 up"),
        ("status-pages", "/status/shop"),
        ("workflows runs", "failed-payments"),
        ("assets", "fra-bastion"),
        ("metrics --find load", "node_load1"),
        ("retention", "1 d"),
    ] {
        eventually(line, || printed(line).contains(expected));
    }
    eventually("there is no warning", || !printed("status").contains("warning"));
}

#[test]
fn three_sites_live_and_alert_until_ctrl_c_removes_them() {
    let mut demo = Demo::spawn(&["--history", "10m"]);
    let urls = demo.urls();
    assert!(urls.len() == 3 && urls.iter().all(|url| url.starts_with("http://127.0.0.1:")), "{urls:?}");
    let last = Client::new(&urls[2]);
    let get = |path: &str| last.get(path, &[]).expect("the node is reachable");
    assert_eq!(last.rows("site:* | stats by (site) count()").len(), 3);
    assert_eq!(last.rows("event.dataset:=netflow.flow | stats by (observer.ip) count()").len(), 3);
    assert_eq!(last.count("parse_error:* OR _time_assumed:true"), 0);

    let dashboard = get("/v1/dashboards/shop").json();
    for panel in dashboard["dashboard"]["panels"].as_array().expect("panels") {
        let query = panel["query"].as_str().expect("a query").replace("$site", "*").replace("$interval", "1m");
        assert!(!last.rows(&query).is_empty(), "{query}");
    }
    for title in ["Payments are failing", "Somebody guesses SSH passwords"] {
        eventually(title, || get("/v1/incidents").text.contains(title));
    }
    eventually("somebody is on call", || get("/v1/oncall/schedules/shop").json()["on_call"][0].is_string());
    let promql = |query: &str| last.get("/api/v1/query", &[("query", query)]).expect("the node is reachable").json();
    let number = |query: &str| promql(&format!("scalar({query})"))["data"]["result"][1].clone();
    assert_eq!(number("count(node_boot_time_seconds)"), "3");
    assert_eq!(number("sum(resets(node_cpu_seconds_total[10m]))"), "0");
    eventually("the metric rules record", || number("count(instance:cpus:count)") == "3");
    let failed = last.rows("level:error service:payments | limit 1").remove(0);
    let trace = format!("/v1/traces/{}", failed["trace_id"].as_str().expect("an id"));
    eventually("an error leads to its span", || get(&trace).json()["spans"][2]["span_id"] == failed["span_id"]);
    assert!(last.service_edges().iter().any(|edge| edge.starts_with("checkout>payments")));
    for incident in get("/v1/incidents").json()["incidents"].as_array().expect("incidents") {
        let path = format!("/v1/explain?incident={}", incident["id"].as_str().expect("an id"));
        match incident["title"].as_str().expect("a title") {
            "Payments are failing" => {
                eventually("the provider is found", || get(&path).json()["suspects"][0]["service"] == "pay.example");
            }
            "Somebody guesses SSH passwords" => assert_eq!(get(&path).json()["verdict"], "activity"),
            _ => {}
        }
    }
    assert_organised(&urls[2]);
    let before = last.count("site:frankfurt");
    eventually("new events arrive", || last.count("site:frankfurt") > before);

    demo.signal("-INT");
    let (code, printed) = demo.ended();
    assert_eq!(code, Some(0), "{printed}");
    assert!(!demo.has_files() && urls.iter().all(|url| is_gone(url)));
    assert!(!demo.place.path().join("own").is_dir());
}

#[test]
fn the_nodes_of_a_killed_demo_remove_themselves() {
    let mut demo = Demo::spawn(&["--history", "1s"]);
    let urls = demo.urls();
    demo.signal("-KILL");
    eventually("all is removed", || !demo.has_files() && urls.iter().all(|url| is_gone(url)));
}

#[test]
fn a_signal_during_the_start_leaves_nothing() {
    for signal in ["-TERM", "-HUP"] {
        let mut demo = Demo::spawn(&[]);
        eventually("the directory is made", || demo.has_files());
        demo.signal(signal);
        assert_eq!(demo.ended().0, Some(0));
        assert!(!demo.has_files());
    }
}

#[test]
fn a_taken_port_is_reported_and_leaves_nothing() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("loopback has a free port");
    let port = taken.local_addr().expect("it is bound").port().to_string();
    let mut demo = Demo::spawn(&["--port", &port]);
    let (code, printed) = demo.ended();
    assert!(code == Some(1) && printed.contains(&format!("127.0.0.1:{port}")), "{printed}");
    assert!(printed.contains("--port") && !printed.contains("--http"), "{printed}");
    assert!(!demo.has_files());
}
