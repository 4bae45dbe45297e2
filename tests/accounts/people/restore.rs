//! Tests of accounts on a node that is restored from a backup and given the erasures made since.

use serde_json::{Value, json};
use vigil_tests::{NodeProcess, eventually, run, unsettled};

use super::{Caller, PASSWORD, node};

const NEW_PASSWORD: &str = "harbour violin gravel";

/// Runs the command and returns its stderr.
fn vigil(arguments: &[&str]) -> String {
    let output = run(arguments);
    let output_text = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{arguments:?}: {output_text}");
    output_text
}

#[test]
fn accounts_that_changed_since_the_backup_are_restored_with_the_erasures() {
    let (old, place) = node("");
    let path = |name: &str| place.path().join(name).to_string_lossy().into_owned();
    let ada = Caller::first_admin(&old);
    ada.colleague(&json!({"name": "ben", "role": "reader"}));
    let token = ada.with(&ada.ok("POST", "/v1/tokens", &json!({"name": "backup", "role": "admin"}))["secret"]);
    std::fs::write(path("token"), &token.secret).expect("writable");
    let ask = |command: &[&str]| vigil(&[command, &["--url", &old.url, "--token-file", &path("token")]].concat());
    ask(&["backup", &path("backups"), "--with-identity"]);

    token.ok("DELETE", "/v1/users/ben", &Value::Null);
    ada.ok("POST", "/v1/account/password", &json!({"password": PASSWORD, "new_password": NEW_PASSWORD}));
    let values = token.stored_values();
    for (classes, file) in [("control,audit", "both"), ("control", "control")] {
        ask(&["export", "--format", "native", "--class", classes, "-o", &path(file)]);
    }
    old.stop();

    for source in ["data", "both", "control"] {
        let dir = format!("from-{source}");
        let output_text = vigil(&["restore", &path("backups"), "--data-dir", &path(&dir), "--erasures", &path(source)]);
        assert_eq!(output_text.contains("no audit events"), source == "control", "{output_text}");
        if source == "control" {
            continue;
        }
        let _unsettled = unsettled("the changes must hold as soon as the node is ready");
        let restored = NodeProcess::start(&place.path().join(dir));
        let anonymous = Caller::anonymous(&restored);
        anonymous.ok("POST", "/v1/auth/login", &json!({"name": "ada", "password": NEW_PASSWORD}));
        assert!(anonymous.sign_in("ada").is_none(), "the old password, from {source}");
        let token = token.at(&restored);
        assert_eq!(token.refusal("GET", "/v1/users/ben", &Value::Null), "unknown_user");
        eventually("what was erased stays so", || token.stored_values() <= values);
    }
}
