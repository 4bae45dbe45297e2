//! Tests of `vigil user recover`, for an administrator who has neither a password nor a token.

use std::path::PathBuf;
use std::process::Output;

use serde_json::json;
use vigil_tests::{eventually, run};

use super::{Node, OTHER_PASSWORD, PASSWORD, ok, refused, step, text, totp};

fn data_dir(node: &Node) -> PathBuf {
    node.place.path().join("data")
}

fn recover(node: &Node, arguments: &[&str]) -> Output {
    run(&[&["user", "recover", "--data-dir", &data_dir(node).display().to_string()], arguments].concat())
}

#[track_caller]
fn invitation(output: &Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

fn leftovers(node: &Node) -> Vec<String> {
    let entries = std::fs::read_dir(data_dir(node)).expect("readable");
    let names = entries.map(|entry| entry.expect("readable").file_name().to_string_lossy().into_owned());
    names.filter(|name| name.starts_with("recovery.")).collect()
}

#[test]
fn a_sole_administrator_is_recovered_through_the_data_directory_and_audited() {
    let node = Node::start(&[]);
    let old_session = node.admin();
    let secret = text(&node.post("/v1/account/totp", &old_session, &json!({"password": PASSWORD})), "secret");
    ok(&node.post("/v1/account/totp/confirm", &old_session, &json!({"code": totp(&secret, step())})));

    ok(&node.accept(&invitation(&recover(&node, &["ada"])), OTHER_PASSWORD));
    assert_eq!(node.get("/v1/me", &old_session).status, 401);
    refused(&node.login("ada", OTHER_PASSWORD, ""), "second_factor_needed");

    let second = invitation(&recover(&node, &["ada", "--second-factors"]));
    ok(&node.accept(&second, PASSWORD));
    let audit = node.audit(&node.admin());
    let is_recovery = |row: &&serde_json::Value| row["event.action"] == "user.recover";
    let done: Vec<_> = audit.iter().filter(is_recovery).filter(|row| row["event.outcome"] == "success").collect();
    assert_eq!(done.len(), 2, "{audit:#?}");
    assert!(done.iter().all(|row| row["user.target.name"] == "ada" && !row["process.user.id"].is_null()), "{done:#?}");
    assert!(!format!("{audit:?}{}", node.process.printed()).contains(&second));
    assert_eq!(leftovers(&node), [""; 0]);
}

#[test]
fn an_administrator_is_made_only_on_request() {
    let node = Node::start(&[]);
    let admin = node.admin();
    node.invite(&admin, "bob");
    ok(&node.post("/v1/users/bob/disable", &admin, &json!({})));
    for name in ["bob", "newcomer"] {
        let output = recover(&node, &[name]);
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        let hint = String::from_utf8_lossy(&output.stderr);
        assert!(hint.split_once("there are: ").is_some_and(|(_, names)| names.contains("ada")), "{hint}");
        ok(&node.accept(&invitation(&recover(&node, &[name, "--make-admin"])), PASSWORD));
        ok(&node.get("/v1/users", &text(&node.login(name, PASSWORD, ""), "session")));
    }
}

#[test]
fn only_a_command_that_waits_in_the_data_directory_recovers() {
    let node = Node::start(&[]);
    // The node's address is of no use, so neither is a proxy in front of it.
    let elsewhere = tempfile::tempdir().expect("a directory");
    let dir = elsewhere.path().display().to_string();
    let output = run(&["user", "recover", "ada", "--data-dir", &dir, "--url", &node.process.url, "--timeout", "1s"]);
    assert!(String::from_utf8_lossy(&output.stderr).contains("nothing was changed"), "{output:?}");
    assert_eq!(std::fs::read_dir(elsewhere.path()).expect("readable").count(), 0);

    // An interrupted command leaves such a file.
    let request = json!({"id": 1, "order": {"name": "ada", "remove_second_factors": true, "make_admin": false}});
    let draft = node.place.path().join("draft");
    std::fs::write(&draft, request.to_string()).expect("writable");
    std::fs::rename(draft, data_dir(&node).join("recovery.request")).expect("movable");
    eventually("the request is discarded", || {
        node.process.printed().contains("no command waits for it") && leftovers(&node).is_empty()
    });
    ok(&node.login("ada", PASSWORD, ""));
}
