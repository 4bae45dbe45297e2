//! Tests stored secrets: who can send with them, that nothing shows them, and what erases them.

use std::io::Write;
use std::process::Stdio;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, Site, WebServer, clean_command, files_with, releases_are_available};

use super::get;

const DELEGATING: &str = "fleet: {delegate: [secrets]}";
/// Part of every value.
const MARK: &str = "tulip-of-the-valley";

fn activate(site: &Site, text: &str) -> Value {
    site.put("/v1/documents/receivers/chat", &json!({"text": text, "activate": true}))
}

/// Runs a command that must succeed, and returns all that it prints.
fn vigil(site: &Site, arguments: &str, input: &str) -> String {
    let mut command = clean_command();
    command.args(arguments.split(' ')).args(["--url", &site.node().url]);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
    child.stdin.take().expect("piped").write_all(input.as_bytes()).expect("it reads");
    let output = child.wait_with_output().expect("it ends");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && !printed.contains(MARK), "{printed}");
    printed
}

fn set_url(site: &Site, server: &WebServer, version: &str) -> String {
    vigil(site, "secrets set hook", &server.url(&format!("/{MARK}/{version}\n")))
}

/// Sends test notifications until the request that arrives, or else the site's complaint, has this text.
#[track_caller]
fn assert_test_shows(site: &Site, server: &WebServer, expected: &str) {
    let send = |site: &Site| {
        let before = server.got().len();
        let (_, answer) = site.post("/v1/receivers/test?receiver=chat", "");
        server.got().get(before).map_or(answer.to_string(), |request| request.head.clone())
    };
    site.wait_for(expected, send, |outcome| outcome.contains(expected));
}

/// Returns the state of the erasure that a change has started.
fn erasure_state(site: &Site, change: &Value) -> Value {
    assert!(change["erasure"].is_string(), "{change}");
    let erasures = get(site, "/v1/privacy/erasures")["erasures"].as_array().cloned().expect("a list");
    erasures.into_iter().find(|erasure| erasure["request"] == change["erasure"]).unwrap_or_default()["state"].take()
}

fn assert_shows_nothing(site: &Site) {
    let queries = ["logs", "audit", "control", "findings"].map(|class| format!("query?class={class}&q=*&limit=1000"));
    let others = ["secrets", "status", "receivers", "oncall/routing", "documents/receivers/chat/history"];
    for path in queries.iter().map(String::as_str).chain(others) {
        assert!(!get(site, &format!("/v1/{path}")).to_string().contains(MARK), "{path}");
    }
    assert!(!site.node().printed().contains(MARK));
    assert!(files_with(&site.dir, MARK).is_empty());
}

#[test]
fn a_node_sends_with_a_stored_secret_only_as_its_own_file_allows() {
    let server = WebServer::start("127.0.0.1");
    let cluster = Cluster::with_settings(&[("hub", DELEGATING), ("wary", "{}")]);
    let [hub, wary] = &cluster.sites[..] else { panic!("two sites") };
    vigil(hub, "log-level debug", "");
    activate(hub, "webhook: {secret: hook}");
    assert!(set_url(hub, &server, "first").contains(&server.url("/***")));
    assert_test_shows(hub, &server, "/first");
    assert_test_shows(wary, &server, "fleet.delegate");
    wary.write_settings(DELEGATING);
    assert_test_shows(wary, &server, "/first");

    let replaced = wary.put("/v1/secrets/hook", &json!({"value": server.url(&format!("/{MARK}/second"))}));
    assert_test_shows(hub, &server, "/second");
    hub.wait_equal("done", |hub| erasure_state(hub, &replaced));
    for body in [json!(MARK), json!({"value": MARK}), json!({MARK: 1})] {
        let refusal = hub.client().put("/v1/secrets/hook", body.to_string().as_bytes()).expect("reachable");
        assert!(refusal.status == 400 && !refusal.json().to_string().contains(MARK), "{body}");
    }
    cluster.sites.iter().for_each(assert_shows_nothing);

    let own = json!({"secrets": {"hook": {"value": server.url("/own"), "hosts": ["127.0.0.1"]}}});
    wary.write_settings(&format!("{DELEGATING}\nalerts: {own}"));
    assert_test_shows(wary, &server, "/own");
    assert!(vigil(hub, "secrets erase hook --yes", "").contains("`chat` cannot send"));
    assert_test_shows(hub, &server, "has no secret `hook`");
}

#[test]
fn a_secret_is_discarded_with_its_destination_unless_it_is_entered_again() {
    let server = WebServer::start("127.0.0.1");
    let cluster = Cluster::with_settings(&[("hub", DELEGATING)]);
    let hub = &cluster.sites[0];
    let to = |path| json!({"webhook": {"url": server.url(path), "headers": {"x-key": {"secret": "key"}}}}).to_string();
    for path in ["/a", "/b"] {
        hub.put("/v1/secrets/key", &json!({"value": MARK, "receiver": "chat", "text": to(path)}));
        activate(hub, &to(path));
        assert_test_shows(hub, &server, MARK);
    }
    assert!(activate(hub, &to("/c")).to_string().contains("was entered for another destination"));
    assert_eq!(get(hub, "/v1/secrets")["secrets"], json!([]));
    activate(hub, &to("/b"));
    assert_test_shows(hub, &server, "has no secret `key`");
}

#[test]
fn restricted_members_get_no_secret_and_former_full_ones_leave_it_to_be_rotated() {
    let server = WebServer::start("127.0.0.1");
    let mut cluster = Cluster::with_settings(&[("hub", DELEGATING), ("branch", DELEGATING), ("lab", DELEGATING)]);
    cluster.join_restricted("shop", DELEGATING);
    let [hub, branch, lab, shop] = &cluster.sites[..] else { panic!("four sites") };
    let exposed_to = |site: &Site| get(site, "/v1/secrets")["secrets"][0]["exposed_to"].clone();
    let text = "webhook: {secret: hook}";
    branch.put(
        "/v1/secrets/hook",
        &json!({"value": server.url(&format!("/{MARK}/first")), "receiver": "chat", "text": text}),
    );
    activate(branch, text);
    assert_test_shows(hub, &server, "/first");
    assert!(!vigil(hub, "peers role shop restricted --classes audit", "").contains("hook"));
    assert_eq!(exposed_to(hub), json!([]));

    assert!(vigil(hub, "peers role branch restricted --classes audit --yes", "").contains("these secrets: hook"));
    for site in [shop, branch] {
        assert_test_shows(site, &server, "has no secret `hook`");
        let briefing =
            site.wait_for("it is briefed", |site| std::fs::read(site.dir.join("briefing/held")), Result::is_ok);
        let briefing = data_encoding::BASE64.decode(&briefing.expect("it was read")).expect("Base64");
        assert!(!String::from_utf8_lossy(&briefing).contains(MARK));
        assert_shows_nothing(site);
    }
    assert!(vigil(hub, "secrets list", "").contains("rotate: known to branch"));
    set_url(hub, &server, "first");
    assert_eq!(exposed_to(hub), json!(["branch"]), "entering the same value again is no rotation");
    set_url(hub, &server, "second");
    assert_eq!(exposed_to(hub), json!([]));

    assert_test_shows(lab, &server, "/second");
    assert_eq!(hub.delete("/v1/peers/lab?now=true").1["secrets_to_rotate"], json!(["hook"]));
    assert_eq!(exposed_to(hub), json!(["lab"]));
}

#[test]
fn an_earlier_release_neither_uses_nor_shows_a_secret_and_erases_it() {
    assert_secret_is_withheld_and_erased(Release::Format8, "does not declare the secret `hook`");
}

#[test]
fn the_last_release_neither_uses_nor_shows_a_secret_that_it_does_not_delegate_and_erases_it() {
    assert_secret_is_withheld_and_erased(Release::LAST, "fleet.delegate");
}

fn assert_secret_is_withheld_and_erased(release: Release, complaint: &str) {
    if !releases_are_available() {
        return;
    }
    let server = WebServer::start("127.0.0.1");
    let mut cluster = Cluster::with_settings(&[("hub", DELEGATING)]);
    cluster.join_released(release);
    let [hub, released] = &cluster.sites[..] else { panic!("two sites") };
    activate(hub, "webhook: {secret: hook}");
    set_url(hub, &server, "first");
    cluster.wait_in_step();
    assert_test_shows(released, &server, complaint);
    assert_shows_nothing(released);
    let (_, deleted) = hub.delete("/v1/secrets/hook");
    hub.wait_equal("done", |hub| erasure_state(hub, &deleted));
}
