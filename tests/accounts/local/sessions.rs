//! Tests of listing sessions and ending single ones.

use serde_json::{Value, json};
use vigil_tests::{Answer, Client, Cluster, Release, eventually, releases_are_available};

use super::commands::User;
use super::{Node, PASSWORD, get, ok, post, refused, text};

const OWN: &str = "/v1/account/sessions";

fn sign_in(client: &Client, name: &str, headers: &[(&str, &str)]) -> String {
    let body = json!({"name": name, "password": PASSWORD}).to_string();
    text(&client.post("/v1/auth/login", headers, body.as_bytes()).expect("reachable"), "session")
}

fn end(client: &Client, path: &str, listed: &Value, session: &str) -> Answer {
    let path = format!("{path}/{}", listed["id"].as_str().expect("an id"));
    client.delete_with(&path, &[("authorization", &format!("Bearer {session}"))]).expect("reachable")
}

#[track_caller]
fn sessions(answer: &Answer) -> Vec<Value> {
    ok(answer)["sessions"].as_array().expect("sessions").clone()
}

#[test]
fn users_list_and_end_their_own_sessions_and_administrators_those_of_others() {
    let node = Node::start(&[]);
    let client = node.process.client();
    let admin = node.admin();
    ok(&node.accept(&node.invite(&admin, "bob"), PASSWORD));
    // He needs no access to the audit log.
    ok(&node.post("/v1/users/bob/role", &admin, &json!({"role": "none"})));
    let [phone, laptop, desk] = ["phone", "laptop", "desk"].map(|it| sign_in(&client, "bob", &[("user-agent", it)]));

    let answer = node.get(OWN, &laptop);
    let listed = sessions(&answer);
    let shown: Vec<Value> = listed.iter().map(|it| json!([it["user_agent"], it["current"], it["address"]])).collect();
    let expected = [("desk", false), ("laptop", true), ("phone", false)].map(|(it, own)| json!([it, own, "127.0.0.1"]));
    assert_eq!((shown, &ok(&answer)["warnings"]), (expected.to_vec(), &json!([])));

    let of_admin = &sessions(&node.get(OWN, &admin))[0];
    refused(&end(&client, OWN, of_admin, &laptop), "unknown_session");
    assert_eq!(sessions(&end(&client, OWN, &listed[2], &laptop)).len(), 2);
    assert_eq!(sessions(&end(&client, "/v1/users/bob/sessions", &listed[0], &admin)).len(), 1);
    assert_eq!([&phone, &laptop, &desk, &admin].map(|it| node.get("/v1/me", it).status), [401, 200, 401, 200]);
    assert_eq!(sessions(&node.get("/v1/users/bob/sessions", &admin))[0]["user_agent"], "laptop");
    assert_eq!(node.audit(&admin).iter().filter(|row| row["event.action"] == "user.end_session").count(), 2);

    ok(&node.post("/v1/users/bob/logout", &admin, &json!({})));
    assert!(sessions(&node.get("/v1/users/bob/sessions", &admin)).is_empty());
}

#[test]
fn a_sign_in_ends_the_session_that_it_replaces() {
    let node = Node::start(&[]);
    let other = node.admin();
    let in_browser = node.admin();
    sign_in(&node.process.client(), "ada", &[("cookie", &format!("vigil-session={in_browser}"))]);

    let ada = User(&node, "ada");
    ada.run("login ada", &[PASSWORD], 0);
    let saved = ada.saved()["session"].as_str().expect("a session").to_owned();
    ada.run("login ada", &["a wrong guess"], 5);
    ok(&node.get("/v1/me", &saved));
    ada.run("login ada", &[PASSWORD], 0);
    assert_eq!([&in_browser, &saved, &other].map(|it| node.get("/v1/me", it).status), [401, 401, 200]);
}

#[test]
fn no_session_begins_that_could_not_be_listed() {
    let node = Node::start(&[("VIGIL_STORAGE__MAX_DISK", "64MiB"), ("VIGIL_STORAGE__RESERVE", "0")]);
    let admin = node.admin();
    std::fs::write(node.place.path().join("data/ballast"), vec![0; 65 << 20]).expect("writable");
    eventually("the disk is full", || node.post("/v1/ingest", &admin, &json!({})).status == 507);
    let answer = node.post("/v1/auth/login", &admin, &json!({"name": "ada", "password": PASSWORD}));
    ok(&node.get("/v1/me", &admin));
    assert!(answer.status == 507 && answer.json()["session"].is_null(), "{}", answer.text);
}

#[test]
fn the_commands_list_and_end_sessions() {
    let node = Node::start(&[]);
    let other = node.admin();
    let ada = User(&node, "ada");
    ada.run("login ada", &[PASSWORD], 0);
    let table = ada.run("account sessions", &[], 0);
    assert!(table.contains("this session"), "{table}");
    let id = table.lines().last().and_then(|line| line.split_whitespace().next()).expect("a row");
    assert!(!ada.run(&format!("user sessions ada --end {id}"), &[], 0).contains(id));
    assert_eq!(node.get("/v1/me", &other).status, 401);
}

#[test]
fn a_session_of_another_member_is_listed_and_ends_there() {
    list_and_end_a_session_of_the_second_site(Cluster::start(2));
}

#[test]
fn a_session_of_the_last_release_is_listed_and_ends_there() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::start(1);
    cluster.join_released(Release::LAST);
    list_and_end_a_session_of_the_second_site(cluster);
}

fn list_and_end_a_session_of_the_second_site(mut cluster: Cluster) {
    cluster.wait_in_step();
    let [here, there] = [0, 1].map(|index| cluster.sites[index].client());
    ok(&post(&here, "/v1/auth/setup", "", &json!({"name": "ada", "password": PASSWORD})));
    let own = sign_in(&here, "ada", &[]);
    cluster.sites[1].wait("it has the account", |_| get(&there, "/v1/account/factors", &own).status == 200);
    let frontier = |client: &Client| get(client, "/v1/cluster", &own).json()["frontier"].take();
    cluster.sites[1].wait("it has the password", |_| frontier(&there) == frontier(&here));
    let other = sign_in(&there, "ada", &[]);

    cluster.sites[0].wait("it lists both", |_| sessions(&get(&here, OWN, &own)).len() == 2);
    let listed = sessions(&get(&here, OWN, &own)).into_iter().find(|it| it["current"] == false).expect("the other");
    ok(&end(&here, OWN, &listed, &own));
    cluster.sites[1].wait("the session ends", |_| get(&there, "/v1/me", &other).status == 401);

    cluster.sites[1].kill();
    cluster.sites[0].wait("it admits a gap", |_| get(&here, OWN, &own).text.contains("sessions may be missing"));
}
