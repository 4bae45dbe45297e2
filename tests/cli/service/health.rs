//! Tests of `vigil health`.

use vigil_tests::{NodeOptions, NodeProcess, clean_command, eventually, free_port, run};

use super::outcome;
use crate::fake::Fake;

#[test]
fn it_waits_for_the_node_of_the_local_settings_and_needs_neither_token_nor_certificate() {
    let place = tempfile::tempdir().expect("a place for tests");
    let address = format!("127.0.0.1:{}", free_port());
    let settings = place.path().join("vigil.yaml");
    std::fs::write(&settings, format!("http: {address}\n")).expect("writable");
    let health = |arguments: &[&str]| {
        let mut command = clean_command();
        command.arg("health").args(arguments).env("VIGIL_CONFIG", &settings).env("VIGIL_TOKEN_FILE", "missing");
        outcome(&command.output().expect("vigil can be run"))
    };
    let (code, printed) = health(&["--wait", "300ms"]);
    assert!(code == Some(4) && printed.contains(&address), "{printed}");

    let options = NodeOptions { http: Some(address), arguments: vec!["--tls".into()], ..NodeOptions::default() };
    let node = NodeProcess::spawn(&place.path().join("data"), &options);
    assert_eq!(health(&["--wait", "2m"]), (Some(0), "ready\n".to_owned()));
    assert!(run(&["token", "create", "first", "--role", "admin", "--url", &node.url]).status.success());
    assert_eq!(health(&[]), (Some(0), "ready\n".to_owned()));
}

#[test]
fn a_full_node_is_ready_only_for_queries() {
    let place = tempfile::tempdir().expect("a place for tests");
    let environment = vec![("VIGIL_STORAGE__MIN_FREE".to_owned(), "1048576TiB".to_owned())];
    let node = NodeProcess::spawn(&place.path().join("data"), &NodeOptions { environment, ..NodeOptions::default() });
    let health = |arguments: &[&str]| outcome(&run(&[&["health", "--url", &node.url], arguments].concat()));
    assert_eq!(health(&["--for", "query", "--wait", "2m"]).0, Some(0));
    eventually("it is full", || node.client().post("/v1/ingest", &[], b"{}").expect("it serves").status != 200);
    assert_eq!(health(&["--for", "query"]).0, Some(0));
    let (code, printed) = health(&["--json"]);
    assert!(code == Some(1) && printed.contains(r#""ready":false"#) && printed.contains("cannot ingest"), "{printed}");
}

#[test]
fn another_server_on_the_port_is_not_a_ready_node() {
    let other = Fake::constant(200, "{}");
    let (code, printed) = outcome(&run(&["health", "--url", &other.url]));
    assert!(code == Some(4) && printed.contains("not a node"), "{printed}");
}
