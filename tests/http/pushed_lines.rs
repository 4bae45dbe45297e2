//! Tests that a new cluster reads the lines of agents as it reads a file, and that an upgraded one opts in.

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster, Release, releases_are_available};

const LINES: [&str; 4] = [
    "2026-01-31 12:00:00 ERROR could not pay",
    "java.io.IOException: the bank is closed",
    r#"{"level":"error","time":"2026-01-31T12:00:01Z","msg":"no stock","item":7}"#,
    "2026-01-31 12:00:02 INFO paid",
];

/// Sends the lines through three protocols, with the field `run`.
fn send(client: &Client, run: usize) {
    let each = |wrap: &dyn Fn(&str) -> String| LINES.map(wrap);
    let document = |line: &str| json!({"message": line, "run": run, "status": "info"}).to_string();
    let bodies = [
        ("/logs/_bulk", each(&|line| format!("{{\"create\":{{}}}}\n{}\n", document(line))).concat()),
        ("/api/v2/logs", format!("[{}]", each(&document).join(","))),
        (
            "/services/collector/event",
            each(&|line| json!({"event": line, "fields": {"run": run}}).to_string()).concat(),
        ),
    ];
    for (path, body) in bodies {
        let answer = client.post(path, &[], body.as_bytes()).expect("the node answers");
        assert!(answer.status < 300 && !answer.text.contains("\"errors\":true"), "{path}: {}", answer.text);
    }
}

/// Returns how many events, errors, joined exceptions and parsed objects a run has.
fn counts(client: &Client, run: usize) -> [u64; 4] {
    ["", "level:error", "pay bank", "item:7"].map(|filter| client.count(&format!("run:={run} {filter}")))
}

#[test]
fn every_member_of_a_new_cluster_reads_the_lines_of_agents() {
    let cluster = Cluster::start(2);
    for (run, site) in cluster.sites.iter().enumerate() {
        // A member that has just joined takes a moment to learn the founder's defaults.
        site.wait("it reads lines", |site| {
            send(&site.client(), 9);
            !site.client().get("/v1/status", &[]).expect("the node answers").text.contains("unparsed_lines")
        });
        send(&site.client(), run);
        assert_eq!(counts(&site.client(), run), [9, 6, 3, 3]);
    }
}

#[test]
fn loki_gets_its_lines_back_although_they_were_read() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let values = LINES.map(|line| ["1769860800000000000", line]);
    let push = json!({"streams": [{"stream": {"app": "shop"}, "values": values}]}).to_string();
    let answer = client.post("/loki/api/v1/push", &[("content-type", "application/json")], push.as_bytes());
    assert_eq!(answer.expect("the node answers").status, 204);
    assert_eq!(["*", "item:7"].map(|filter| client.count(filter)), [4, 1]);

    let query = [("query", r#"{app="shop"} |= "stock""#), ("start", "1769860000"), ("end", "1769861000")];
    let answer = client.get("/loki/api/v1/query_range", &query).expect("the node answers").json();
    let stream = json!({"app": "shop", "service_name": "shop", "detected_level": "error"});
    assert_eq!(answer["data"]["result"], json!([{"stream": stream, "values": [values[2]]}]));
}

#[test]
fn an_upgraded_cluster_keeps_its_lines_until_it_opts_in() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::apart(0, &[]);
    let folder = tempfile::tempdir().expect("a directory");
    let file = folder.path().join("vigil.yaml");
    std::fs::write(&file, "{}").expect("it is writable");
    let site = cluster.add("a", &["--config", &file.to_string_lossy()]);
    site.use_program(Release::LAST.program());
    site.start();
    site.stop();
    site.use_program(vigil_tests::vigil_bin());
    site.start();
    send(&site.client(), 0);
    assert_eq!(counts(&site.client(), 0), [12, 0, 0, 0]);
    let advice = site.doctor("lines").to_string();
    assert!(
        advice.contains("3 of its latest 4 events would gain fields") && advice.contains("format: auto"),
        "{advice}"
    );

    cluster.add("b", &[]).start();
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.sites[1].wait("the new member follows the founder", |site| {
        send(&site.client(), 1);
        site.client().get("/v1/status", &[]).expect("the node answers").text.contains("unparsed_lines")
    });

    let auto = json!({"format": "auto"});
    let settings: Value = json!({"sources": {"elastic": auto, "datadog": auto, "hec": auto}});
    std::fs::write(&file, settings.to_string()).expect("it is writable");
    cluster.sites[0].stop();
    cluster.sites[0].start();
    send(&cluster.sites[0].client(), 2);
    assert_eq!(counts(&cluster.sites[0].client(), 2), [9, 6, 3, 3]);
}
