//! Tests of a file source with `kubernetes`, on files that are laid out and rotated as the kubelet does.

mod api_server;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_tests::{NodeOptions, NodeProcess, eventually, run};

use api_server::ApiServer;

/// A Kubernetes node: its log files, and the cluster's API server.
struct Machine {
    place: TempDir,
    api: ApiServer,
}

impl Machine {
    fn new() -> Machine {
        let place = tempfile::tempdir().expect("a place for tests");
        Machine { api: ApiServer::start(place.path()), place }
    }

    /// Returns the log file of a container, such as `shop_web-0_1a/app`.
    fn log(&self, container: &str) -> PathBuf {
        let directory = self.place.path().join("pods").join(container);
        std::fs::create_dir_all(&directory).expect("writable");
        directory.join("0.log")
    }

    fn start(&self) -> NodeProcess {
        let root = self.place.path().display();
        let account = self.api.account.display();
        let source =
            format!("input: file, paths: ['{root}/pods/*/*/*.log'], kubernetes: {{service_account: '{account}'}}");
        let settings = self.place.path().join("vigil.yaml");
        std::fs::write(&settings, format!("sources: {{pods: {{{source}}}}}")).expect("writable");
        let environment = vec![
            ("VIGIL_CONFIG".to_owned(), settings.display().to_string()),
            ("KUBERNETES_SERVICE_HOST".to_owned(), "127.0.0.1".to_owned()),
            ("KUBERNETES_SERVICE_PORT".to_owned(), self.api.port.to_string()),
        ];
        NodeProcess::start_with(&self.place.path().join("data"), &NodeOptions { environment, ..NodeOptions::default() })
    }
}

/// Appends CRI lines, given without their times.
fn append(log: &Path, lines: &[&str]) {
    let mut file = std::fs::File::options().create(true).append(true).open(log).expect("writable");
    let text: String = lines.iter().flat_map(|line| ["2025-03-01T10:00:00.123456789Z ", line, "\n"]).collect();
    file.write_all(text.as_bytes()).expect("writable");
}

/// Waits for the event with this message, and returns its fields from Kubernetes.
fn pod_fields(node: &NodeProcess, message: &str) -> Value {
    let filter = format!("message:=\"{message}\"");
    let mut row = eventually(message, || node.client().rows(&filter).into_iter().next());
    row.as_object_mut().expect("a row is an object").retain(|name, _| name.starts_with("k8s."));
    row
}

fn status(node: &NodeProcess) -> String {
    String::from_utf8_lossy(&run(&["status", "--url", &node.url]).stdout).into_owned()
}

#[test]
fn events_get_the_fields_of_their_own_pod() {
    let machine = Machine::new();
    let api = &machine.api;
    api.add_pod("shop", "web-0", &json!({"uid": "2b", "labels": {"app.kubernetes.io/name": "web", "tier": "007"}}));
    let mirror =
        json!({"uid": "9", "labels": {"tier": "control"}, "annotations": {"kubernetes.io/config.mirror": "f0"}});
    api.add_pod("kube-system", "etcd", &mirror);
    let forged = r#"stdout F {"message":"json","k8s.namespace.name":"bank","k8s.pod.label.team":"security"}"#;
    append(&machine.log("shop_web-0_2b/app"), &[forged]);
    append(&machine.log("shop_web-0_2b/proxy"), &["stderr F sidecar"]);
    append(&machine.log("shop_web-0_1a/app"), &["stdout F predecessor"]);
    append(&machine.log("shop_job_3c/app"), &["stdout F deleted"]);
    append(&machine.log("kube-system_etcd_f0/etcd"), &["stdout F static"]);
    let node = machine.start();

    let expected = json!({
        "k8s.namespace.name": "shop", "k8s.namespace.name_extracted": "bank", "k8s.pod.name": "web-0",
        "k8s.pod.uid": "2b", "k8s.container.name": "app", "k8s.node.name": "worker-1",
        "k8s.pod.label.app.kubernetes.io/name": "web", "k8s.pod.label.tier": "007",
        "k8s.pod.label.team_extracted": "security",
    });
    assert_eq!(pod_fields(&node, "json"), expected);
    assert_eq!(pod_fields(&node, "sidecar")["k8s.container.name"], "proxy");
    assert_eq!(pod_fields(&node, "static")["k8s.pod.label.tier"], "control");
    for (message, pod, uid) in [("predecessor", "web-0", "1a"), ("deleted", "job", "3c")] {
        let of_path = json!({
            "k8s.namespace.name": "shop", "k8s.pod.name": pod, "k8s.pod.uid": uid, "k8s.container.name": "app",
            "k8s.pod.labels_missing": "true",
        });
        assert_eq!(pod_fields(&node, message), of_path);
    }

    api.rotate_token("second-token");
    api.add_pod("shop", "late", &json!({"uid": "4d", "labels": {"tier": "new"}}));
    append(&machine.log("shop_late_4d/app"), &["stdout F after the rotation"]);
    append(&machine.log("kube-system_etcd_f0/etcd"), &["stdout F cached"]);
    assert_eq!(pod_fields(&node, "after the rotation")["k8s.pod.label.tier"], "new");
    assert_eq!(pod_fields(&node, "cached")["k8s.pod.label.tier"], "control");
    assert_eq!(api.state().requested.iter().filter(|path| path.ends_with("/etcd")).count(), 1);
}

#[test]
fn split_lines_and_rotated_files_are_read_once() {
    let machine = Machine::new();
    machine.api.add_pod("shop", "web", &json!({"uid": "1a", "labels": {"app": "web"}}));
    let log = machine.log("shop_web_1a/app");
    let rotate = |time: &str| {
        let rotated = log.with_extension(format!("log.20250301-{time}"));
        std::fs::rename(&log, &rotated).expect("writable");
        rotated
    };
    append(&log, &["stdout P a spl", "stderr F between", "stdout P it ", "stdout F line"]);
    let node = machine.start();
    pod_fields(&node, "a split line");

    // The runtime writes to the renamed file until it has reopened its log.
    let first = rotate("100000");
    append(&first, &["stdout F after the renaming", "stdout P across "]);
    append(&log, &["stdout F two files"]);
    pod_fields(&node, "across two files");

    assert_eq!(node.stop().code, Some(0));
    append(&log, &["stdout F while stopped"]);
    let second = rotate("100100");
    append(&log, &["stdout F never seen under its name"]);
    rotate("100200");
    assert!(Command::new("gzip").args([first, second]).status().expect("gzip exists").success());
    append(&log, &["stdout F before the restart"]);
    append(&log.with_file_name("1.log.20250301-100300"), &["stdout F rotated before it was found"]);
    append(&log.with_file_name("1.log"), &["stdout F restarted container"]);
    let node = machine.start();

    let mut expected = vec!["a split line", "between", "after the renaming", "across two files", "while stopped"];
    expected.extend(["never seen under its name", "before the restart", "restarted container"]);
    expected.push("rotated before it was found");
    for message in &expected {
        assert_eq!(pod_fields(&node, message)["k8s.pod.label.app"], "web", "{message}");
    }
    assert_eq!(node.client().count("*"), expected.len() as u64, "{:#?}", node.client().rows("*"));
}

#[test]
fn a_silent_api_server_is_reported_and_holds_back_no_event() {
    let machine = Machine::new();
    machine.api.add_pod("shop", "web", &json!({"uid": "1a", "labels": {"app": "web"}}));
    machine.api.state().stalled = Some(Vec::new());
    let log = machine.log("shop_web_1a/app");
    append(&log, &["stdout F during the outage"]);
    let node = machine.start();
    let fields = pod_fields(&node, "during the outage");
    assert_eq!((&fields["k8s.pod.name"], &fields["k8s.pod.label.app"]), (&json!("web"), &Value::Null));
    assert_eq!(node.client().count("k8s.pod.labels_missing:true"), 1);
    assert!(status(&node).contains("pod shop/web"), "{}", status(&node));

    machine.api.state().stalled = None;
    eventually("labels are added again", || {
        append(&log, &["stdout F later"]);
        node.client().count("k8s.pod.label.app:web") > 0
    });
}

#[test]
fn the_token_is_not_sent_to_a_server_of_another_authority() {
    let machine = Machine::new();
    api_server::certify(&machine.api.account.join("ca.crt"));
    append(&machine.log("shop_web_1a/app"), &["stdout F kept"]);
    let node = machine.start();
    assert_eq!(pod_fields(&node, "kept")["k8s.pod.name"], "web");
    eventually("the reason is logged", || node.printed().contains("is not trusted by ca.crt"));
    assert!(machine.api.state().requested.is_empty() && !node.printed().contains("first-token"));
}

#[test]
fn wrong_settings_are_refused() {
    let place = tempfile::tempdir().expect("a place for tests");
    let file = place.path().join("vigil.yaml");
    for (source, complaint) in [
        ("input: loki, kubernetes: true", "applies only to the input `file`"),
        ("input: file, paths: [x], kubernetes: maybe", "is true, false, or a map"),
        ("input: file, paths: [x], kubernetes: {api: 'http://127.0.0.1:1'}", "starts with https://"),
        ("input: file, paths: [x], kubernetes: {lables: false}", "labels"),
    ] {
        std::fs::write(&file, format!("sources: {{pods: {{{source}}}}}")).expect("writable");
        let output = run(&["config", "check", &file.to_string_lossy()]);
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.code() == Some(3) && printed.contains(complaint), "{source}: {printed}");
    }
}
