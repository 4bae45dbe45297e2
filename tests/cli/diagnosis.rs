//! Tests log levels on a running node, and that neither debug events nor a support bundle reveal planted secrets.

use std::io::Write;
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, free_port, run};

/// Every planted text contains this.
const PLANTED: &str = "planted";

const RULE: &str = "title: Probe\nid: probe\nlevel: high\nquery: alarm\n";

/// Runs a command against the site, and returns what it prints.
fn vigil(site: &Site, arguments: &[&str]) -> String {
    let output = run(&[arguments, &["--url", &site.node().url]].concat());
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn overrides(site: &Site) -> Value {
    serde_json::from_str::<Value>(&vigil(site, &["log-level", "--json"])).expect("JSON")["overrides"].clone()
}

/// Returns the content of one file of the archive, or of all.
fn unpack(archive: &Path, name: Option<&str>) -> String {
    let name = name.map(|name| format!("vigil-support/{name}"));
    let output = Command::new("tar").arg("-xzOf").arg(archive).args(name).output().expect("there is tar");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn assert_nothing_planted(text: &str) {
    let revealing: Vec<&str> = text.lines().filter(|line| line.contains(PLANTED)).collect();
    assert!(revealing.is_empty(), "{revealing:#?}");
}

#[test]
fn a_level_applies_to_its_module_is_audited_and_ends() {
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("site-a", &[]);
    site.set("VIGIL_LOG_FORMAT", "json");
    site.start();
    let site = &*site;
    let answered_queries = || site.node().printed().matches("answered a query").count();
    site.client().rows("x");
    assert_eq!(answered_queries(), 0);

    vigil(site, &["log-level", "debug", "--module", "queries"]);
    assert!(overrides(site)[0]["until"].is_string(), "a level ends by default");
    site.client().ingest("{\"message\":\"x\"}");
    site.client().rows("x");
    let printed = site.node().printed();
    assert!(!printed.contains("stored events"), "{printed}");
    let line = printed.lines().find(|line| line.contains("answered a query")).expect("the query is logged");
    let line: Value = serde_json::from_str(line).expect("JSON");
    assert_eq!(line["fields"]["rows_returned"], 1, "{line}");
    assert_eq!(line["spans"][0]["route"], "/v1/query", "{line}");
    assert_eq!(line["spans"][1]["class"], "logs", "{line}");

    vigil(site, &["log-level", "info", "--module", "ingest", "--until-restart"]);
    vigil(site, &["log-level", "debug", "--module", "queries", "--for", "1s"]);
    site.wait("only that level has ended", |site| overrides(site) == json!([{"module": "ingest", "level": "info"}]));
    site.client().rows("x");
    assert_eq!(answered_queries(), 1);

    vigil(site, &["log-level", "--reset"]);
    assert_eq!(overrides(site), json!([]));
    let audited = vigil(site, &["query", "--class", "audit", "*", "--json"]);
    assert_eq!(audited.matches("logging.set").count(), 3, "{audited}");
    assert_eq!(audited.matches("logging.reset").count(), 1, "{audited}");

    for wrong in
        [&["loud"][..], &["debug", "--module", "gossip"], &["debug", "--for", "0s"], &["debug", "--for", "99d"]]
    {
        let output = run(&[&["log-level"], wrong, &["--url", &site.node().url]].concat());
        assert!(!output.status.success(), "{wrong:?}");
    }
    assert_eq!(overrides(site), json!([]));
}

#[test]
fn debug_events_and_bundles_hold_no_events_queries_or_secrets() {
    let receiver = Receiver::start();
    let syslog = format!("127.0.0.1:{}", free_port());
    let settings = json!({
        "query": {"slow": "1ms"},
        "sources": {"network": {"input": "syslog", "listen": [format!("tcp://{syslog}")]}},
        "pipeline": [{"set": {"format": "planted-value"}}],
        "alerts": {
            "receivers": {"ops": {"webhook": format!("{}/planted-path", receiver.url)}},
            "route": {"receiver": "ops", "group_by": "incident", "group_wait": "0s"},
        },
    });
    let mut cluster = Cluster::with_settings(&[("site-a", &settings.to_string()), ("site-b", "{}")]);
    let site = &cluster.sites[0];
    let (status, answer) = site.post("/v1/rules", &json!({"rules": [{"text": RULE}], "activate": true}).to_string());
    assert_eq!(status, 200, "{answer}");
    cluster.sites[1].stop();

    let site = &cluster.sites[0];
    vigil(site, &["log-level", "trace"]);
    site.client().ingest(&json!({"host": "planted-host", "message": "alarm planted-event"}).to_string());
    site.client().post("/v1/ingest?format=json", &[], b"{planted-garbage").expect("reachable");
    site.client().post("/insert/jsonline?debug=1", &[], b"{\"_msg\":\"planted-dry-run\"}").expect("reachable");
    TcpStream::connect(&syslog).expect("it listens").write_all(b"<13>planted-syslog\n").expect("writable");
    site.client().rows("planted-literal OR message:~\"planted.*\" | stats count() by host");
    site.client().get("/v1/values/planted-field", &[("q", "planted ((")]).expect("reachable");
    for line in ["stored events", "accepted a connection", "answered a query", "delivered a notification"] {
        site.wait(line, |site| site.node().printed().contains(line));
    }
    cluster.sites[1].start();
    cluster.sites[1].client().ingest("{\"message\":\"planted-replicated\"}");
    cluster.wait_in_step();
    let site = &cluster.sites[0];
    for line in ["received a block", "served a pull"] {
        site.wait(line, |site| site.node().printed().contains(line));
    }

    // The warning about a slow query shows its text, as `query.slow` promises.
    let printed = site.node().printed();
    let other_lines: Vec<&str> = printed.lines().filter(|line| !line.contains("vigil::slow_query")).collect();
    assert_nothing_planted(&other_lines.join("\n"));

    let place = tempfile::tempdir().expect("a place for tests");
    let archive = place.path().join("support.tar.gz");
    let listing = vigil(site, &["doctor", "--bundle", &archive.to_string_lossy()]);
    assert!(!listing.contains("missing"), "{listing}");
    assert_eq!(std::fs::metadata(&archive).expect("written").permissions().mode() & 0o777, 0o600);
    assert_nothing_planted(&unpack(&archive, None));
    assert!(unpack(&archive, Some("recent.log")).contains("delivered a notification"));
    assert!(unpack(&archive, Some("metrics.txt")).contains("\nvigil_peer_connected{peer=\"site-b\"} 1\n"));
    let settings: Value = serde_json::from_str(&unpack(&archive, Some("settings.json"))).expect("JSON");
    assert_eq!(settings["sections"]["alerts"]["receivers"]["ops"]["webhook"], "***");
    assert_eq!(settings["sections"]["sources"]["network"]["input"], "syslog");
}

#[test]
fn a_bundle_of_a_node_that_is_down_says_what_is_missing() {
    let place = tempfile::tempdir().expect("a place for tests");
    let path = |name: &str| place.path().join(name).to_string_lossy().into_owned();
    let settings = format!(
        "data_dir: {}\nstorage: {{sync: planted-misplaced}}\nsources: {{fluent: {{input: forward, secret: planted-key}}}}\n",
        path("data")
    );
    std::fs::write(path("vigil.yaml"), settings).expect("writable");
    let log = "ERROR the store does not open\n\
        WARN vigil::slow_query: slow query query=\"planted-literal\"\n\
        WARN a client sent planted-key and vigil_token_plantedplantedplanted to https://me:planted@example.com\n\
        WARN password=planted-password\n";
    std::fs::write(path("vigil.log"), log).expect("writable");
    let url = format!("http://127.0.0.1:{}", free_port());
    let archive = path("support.tar.gz");
    let arguments =
        ["doctor", "--bundle", &archive, "--log", &path("vigil.log"), "--config", &path("vigil.yaml"), "--url", &url];

    let output = run(&arguments);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let archive = Path::new(&archive);
    assert_nothing_planted(&unpack(archive, None));
    let readme = unpack(archive, Some("README.txt"));
    for (state, name) in [("missing", "status.json"), ("missing", "metrics.txt"), ("included", "doctor.json")] {
        assert!(readme.lines().any(|line| line.starts_with(state) && line.contains(name)), "{readme}");
    }
    assert!(unpack(archive, Some("given.log")).contains("the store does not open"));

    let again = run(&arguments);
    assert!(String::from_utf8_lossy(&again.stderr).contains("exists already") && !again.status.success());
}
