//! Tests of the first administrator, invitations, changing and resetting passwords, and the limits on guessing them.

use serde_json::json;
use vigil_model::Timestamp;
use vigil_tests::remote_write::now_millis;
use vigil_tests::{Cluster, eventually};

use super::{Node, OTHER_PASSWORD, PASSWORD, get, ok, post, refused, text};

#[test]
fn the_first_administrator_is_made_once_and_only_on_the_machine_itself() {
    let node = Node::empty(&[]);
    let setup = |password| json!({"name": "ada", "password": password});
    let body = setup(PASSWORD).to_string();
    for header in [("x-forwarded-for", "192.0.2.1"), ("origin", "https://other.example")] {
        let answer = node.process.client().post("/v1/auth/setup", &[header], body.as_bytes()).expect("reachable");
        assert!([401, 403].contains(&answer.status), "{}", answer.text);
    }
    refused(&node.post("/v1/auth/setup", "", &setup("Password1234")), "weak_password");
    ok(&node.post("/v1/auth/setup", "", &setup(PASSWORD)));
    assert_eq!(node.post("/v1/auth/setup", "", &setup(OTHER_PASSWORD)).status, 401);
    refused(&node.post("/v1/auth/setup", &node.admin(), &setup(OTHER_PASSWORD)), "already_set_up");
}

#[test]
fn common_passwords_are_refused_wherever_one_is_set() {
    let node = Node::empty(&[]);
    refused(&node.post("/v1/auth/setup", "", &json!({"name": "ada", "password": "manchesterunited"})), "weak_password");
    ok(&node.post("/v1/auth/setup", "", &json!({"name": "ada", "password": PASSWORD})));
    let admin = node.admin();
    refused(&node.accept(&node.invite(&admin, "bob"), "Sunshine1987!"), "weak_password");
    let change = json!({"password": PASSWORD, "new_password": "Ch0c0l@te#2031"});
    refused(&node.post("/v1/account/password", &admin, &change), "weak_password");
}

#[test]
fn failures_look_alike_and_are_audited_without_names_or_secrets() {
    let node = Node::start(&[]);
    let admin = node.admin();
    let invitation = node.invite(&admin, "grace.hopper");
    let invited = node.login("grace.hopper", PASSWORD, "");
    ok(&node.accept(&invitation, PASSWORD));
    ok(&node.post("/v1/users/grace.hopper/disable", &admin, &json!({})));
    let disabled = node.login("grace.hopper", PASSWORD, "");
    let wrong = node.login("ada", OTHER_PASSWORD, "");
    refused(&wrong, "sign_in_failed");
    for answer in [invited, disabled, node.login("nobody.here", PASSWORD, ""), node.login("ada", "", "")] {
        assert_eq!((answer.status, &answer.text), (wrong.status, &wrong.text));
    }
    let unreadable = node.post("/v1/auth/login", "", &json!({"name": "ada", "password": 918_273_645}));
    refused(&unreadable, "bad_request");
    // Sent to the wrong route, whose path is audited.
    node.post(&format!("/v1/peers/{invitation}/approve"), "", &json!({}));

    let mut audit = node.audit(&admin);
    for row in audit.iter_mut().filter_map(|row| row.as_object_mut()) {
        // These names are resolved from the ids when an event is shown.
        row.retain(|field, value| {
            !["user.name", "user.target.name"].contains(&field.as_str()) || value != "grace.hopper"
        });
    }
    let failures = audit.iter().filter(|row| row["event.action"] == "user.login" && row["event.outcome"] == "failure");
    assert_eq!(failures.count(), 5, "{audit:#?}");
    let recorded = format!("{audit:?} {} {}", node.process.printed(), unreadable.text);
    for secret in [PASSWORD, OTHER_PASSWORD, &invitation, &admin, "grace.hopper", "nobody.here", "argon2", "918273645"]
    {
        assert!(!recorded.contains(secret), "{secret} in {recorded}");
    }
}

#[test]
fn an_invitation_works_once_and_a_reset_voids_all_before_it() {
    let node = Node::start(&[]);
    let admin = node.admin();
    let invite = |order| node.post("/v1/users/bob/invitation", &admin, &order);
    let replaced = node.invite(&admin, "bob");
    let invitation = text(&invite(json!({})), "invitation");
    for wrong in [&replaced, &invitation[..invitation.len() - 1], "vigil_invite_ü"] {
        refused(&node.accept(wrong, PASSWORD), "wrong_invitation");
    }
    refused(&node.post("/v1/tokens", &admin, &json!({"name": invitation, "role": "reader"})), "secret_in_request");
    refused(&node.accept(&invitation, "short"), "weak_password");
    assert_eq!(text(&node.accept(&invitation, PASSWORD), "name"), "bob");
    refused(&node.accept(&invitation, OTHER_PASSWORD), "wrong_invitation");
    let session = text(&node.login("Bob", PASSWORD, ""), "session");

    let brief = invite(json!({"for_s": 1}));
    assert_eq!(node.get("/v1/me", &session).status, 401);
    refused(&node.login("bob", PASSWORD, ""), "sign_in_failed");
    let expires: Timestamp = text(&brief, "expires").parse().expect("a time");
    assert!(expires.millis() <= now_millis() + 1_000, "{}", brief.text);
    eventually("the invitation has expired", || now_millis() > expires.millis());
    refused(&node.accept(&text(&brief, "invitation"), OTHER_PASSWORD), "wrong_invitation");
    refused(&node.post("/v1/users/ada/invitation", &admin, &json!({})), "own_account");
}

#[test]
fn a_new_password_needs_the_old_one_and_ends_all_sessions() {
    let node = Node::start(&[]);
    let session = node.admin();
    let other = node.admin();
    let change = |old, new| node.post("/v1/account/password", &session, &json!({"password": old, "new_password": new}));
    refused(&change("a wrong guess", OTHER_PASSWORD), "sign_in_failed");
    refused(&change(PASSWORD, "123456789012"), "weak_password");
    let new = text(&change(PASSWORD, OTHER_PASSWORD), "session");
    assert_eq!([session, other, new].map(|session| node.get("/v1/me", &session).status), [401, 401, 200]);
    refused(&node.login("ada", PASSWORD, ""), "sign_in_failed");
    ok(&node.login("ada", OTHER_PASSWORD, ""));
}

#[test]
fn a_guesser_is_stopped_and_the_owner_is_not() {
    let node = Node::start(&[("VIGIL_WEB__TRUSTED_PROXIES", "127.0.0.1")]);
    let login = |address, password, device: &str| {
        let body = json!({"name": "ada", "password": password, "device": device}).to_string();
        let headers = [("x-forwarded-for", address)];
        node.process.client().post("/v1/auth/login", &headers, body.as_bytes()).expect("reachable")
    };
    let device = text(&login("192.0.2.1", PASSWORD, ""), "device");
    let limited = (0..20).map(|_| login("192.0.2.1", "a guess", "")).find(|answer| answer.status == 429);
    assert!(limited.expect("guessing is limited").header("retry-after").is_some());
    refused(&login("192.0.2.1", PASSWORD, "made.up"), "too_many_attempts");
    ok(&login("192.0.2.1", PASSWORD, &device));
    let admin = text(&login("192.0.2.2", PASSWORD, ""), "session");
    assert!(node.audit(&admin).iter().any(|row| row["source.ip"] == "192.0.2.2"));
}

#[test]
fn a_reset_wins_over_a_later_change_on_a_node_that_was_cut_off() {
    let mut cluster = Cluster::start(2);
    let a = cluster.sites[0].client();
    let b = cluster.sites[1].client();
    let login = |client, password| post(client, "/v1/auth/login", "", &json!({"name": "ada", "password": password}));
    ok(&post(&a, "/v1/auth/setup", "", &json!({"name": "ada", "password": PASSWORD})));
    let session = text(&login(&a, PASSWORD), "session");
    let token = text(&post(&a, "/v1/tokens", &session, &json!({"name": "rescue", "role": "admin"})), "secret");
    cluster.sites[1].wait("the account", |_| get(&b, "/v1/account/factors", &session).status == 200);

    cluster.sites[1].stop();
    let invitation = text(&post(&a, "/v1/users/ada/invitation", &token, &json!({})), "invitation");
    cluster.sites[0].stop();
    cluster.sites[1].start();
    let b = cluster.sites[1].client();
    let change = json!({"password": PASSWORD, "new_password": OTHER_PASSWORD});
    let later = text(&post(&b, "/v1/account/password", &session, &change), "session");
    cluster.sites[0].start();

    let accept = json!({"invitation": invitation, "password": "short"});
    cluster.sites[1].wait("the reset", |_| post(&b, "/v1/auth/accept", "", &accept).status == 400);
    for password in [PASSWORD, OTHER_PASSWORD] {
        refused(&login(&b, password), "sign_in_failed");
    }
    assert_eq!(get(&b, "/v1/me", &later).status, 401);
    ok(&post(&b, "/v1/auth/accept", "", &json!({"invitation": invitation, "password": "a third good phrase"})));
    ok(&login(&b, "a third good phrase"));
}
