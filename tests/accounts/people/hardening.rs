//! Tests of `vigil doctor --security`, and of credentials after a join, a cut link, a removal and an upgrade.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, Site, eventually, releases_are_available, run, unsettled};

use super::restricted::keys_of;
use super::{Caller, PASSWORD, node};

const SEARCH: &str = "/v1/query?q=*";

/// Returns the exit code, and a line `VERDICT CHECK: DETAIL` for each finding.
fn doctor(caller: &Caller, flags: &[&str]) -> (Option<i32>, String) {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, &caller.secret).expect("writable");
    let path = file.path().display().to_string();
    let credentials = if caller.secret.is_empty() { vec![] } else { vec!["--token-file", &path] };
    let output = run(&[&["doctor", "--json", "--url", &caller.url], flags, &credentials].concat());
    let findings: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    let line = |finding: &Value| {
        let [verdict, check, detail] = ["verdict", "check", "detail"].map(|key| finding[key].as_str().expect("a text"));
        assert!(matches!(verdict, "ok" | "skipped") || finding["fix"].is_string(), "{finding}");
        format!("{verdict} {check}: {detail}\n")
    };
    (output.status.code(), findings.iter().map(line).collect())
}

fn token(admin: &Caller, request: &Value) -> Caller {
    let holder = admin.with(&admin.ok("POST", "/v1/tokens", request)["secret"]);
    eventually("the token is valid", || status_of(&holder, SEARCH) != 401);
    holder
}

fn first_token(site: &Site) -> Caller {
    token(&Caller::anonymous(site.node()), &json!({"name": "root", "role": "admin"}))
}

fn status_of(caller: &Caller, path: &str) -> u16 {
    caller.call("GET", path, &Value::Null).status
}

#[test]
fn doctor_judges_every_member_and_names_what_it_cannot_check() {
    let hardened = "accounts: {second_factor: required, max_offline: 1d}";
    let mut cluster =
        Cluster::with_settings(&[("hq", hardened), ("shop", "web: {public_url: 'http://shop.test/logs'}")]);
    let (code, report) = doctor(&Caller::anonymous(cluster.sites[0].node()), &["--security"]);
    assert!(code == Some(1) && report.contains("failed credentials"), "{report}");

    let admin = first_token(&cluster.sites[0]);
    let operator = token(&admin, &json!({"name": "pager", "role": "operator", "for_s": 86_400}));
    let expected = [
        "ok credentials: required on hq, shop\n",
        "failed https: plain HTTP is offered on shop\n",
        "other applications on shop\n",
        "warning second factor: a password alone can sign in on shop\n",
        "warning encryption: events are stored unencrypted on hq, shop\n",
        "the link is down on shop\n",
        "warning token expiry: these never expire: root\n",
        "warning token scope: these have no filter: pager\n",
        "unchecked firewall",
    ];
    let has_all = |report: &String| expected.iter().all(|line| report.contains(line));
    cluster.sites[0].wait_for("both are judged", |_| doctor(&admin, &["--security"]).1, has_all);

    cluster.sites[1].stop();
    let (code, report) = doctor(&operator, &["--security"]);
    assert_eq!(code, Some(0), "{report}");
    for line in ["ok second factor: required on hq\n", "unchecked member: shop", "unchecked tokens"] {
        assert!(report.contains(line), "{report}");
    }
}

#[test]
fn doctor_names_what_weakens_another_member() {
    let lax = "pipeline: [scrub: off]
plugins: {relay: {kind: transform, command: [cat]}}
alerts:
  secrets:
    wide: {value: tulip-tulip, hosts: [hooks.test]}
    narrow: {value: aster-aster, hosts: [hooks.test/ours]}";
    let cluster = Cluster::with_settings(&[("hq", "fleet: {enabled: false}"), ("shop", lax)]);
    let admin = first_token(&cluster.sites[0]);
    let expected = [
        "all events: relay on shop\n",
        "their hosts: wide on shop\n",
        "before scrubbing on shop\n",
        "warning scrubbing",
    ];
    let has_all = |report: &String| expected.iter().all(|line| report.contains(line));
    cluster.sites[0].wait_for("all are named", |_| doctor(&admin, &["--security"]).1, has_all);
}

#[test]
fn an_upgraded_cluster_keeps_its_rights_and_doctor_names_them() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("hq", &[]);
    site.use_program(Release::Format8.program());
    site.start();
    let admin = first_token(site);
    let writer = token(&admin, &json!({"name": "old", "role": "writer", "classes": ["metrics"]}));
    let without_audit =
        |name| json!({"name": name, "role": "reader", "classes": ["logs", "metrics", "traces", "findings"]});
    let narrowed = token(&admin, &without_audit("narrowed"));
    assert_eq!(status_of(&narrowed, "/v1/rules"), 403);
    site.stop();
    site.use_program(vigil_tests::vigil_bin());
    site.start();

    writer.ok("POST", "/v1/ingest", &json!({"message": "as before"}));
    assert_eq!(status_of(&narrowed, "/v1/rules"), 403);
    assert_eq!(status_of(&token(&admin, &without_audit("new")), "/v1/rules"), 200);
    assert!(!token(&admin, &json!({"name": "eyes", "role": "reader"})).rows("audit").is_empty());
    let (_, report) = doctor(&admin, &[]);
    assert!(report.contains("`old`: it was created by an earlier release, so it can also write logs"), "{report}");
    let (_, report) = doctor(&admin, &["--security"]);
    assert!(report.contains("warning audit log: these readers can query it: token eyes\n"), "{report}");
}

#[test]
fn a_node_that_is_cut_off_for_too_long_serves_no_data_until_it_knows_the_revocations() {
    let mut cluster = Cluster::with_settings(&[("hq", "{}"), ("shop", "accounts: {max_offline: 10s}")]);
    let [hq, shop] = &mut cluster.sites[..] else { panic!("two sites") };
    let admin = first_token(hq);
    let at_shop = admin.at(shop.node());
    let reader = token(&admin, &json!({"name": "eyes", "role": "reader"})).at(shop.node());
    eventually("the token arrives", || status_of(&reader, SEARCH) == 200);
    hq.stop();
    eventually("the time runs out", || reader.refusal("GET", SEARCH, &Value::Null) == "not_serving");
    at_shop.ok("POST", "/v1/ingest", &json!({"message": "still accepted"}));
    assert_eq!(at_shop.refusal("POST", "/v1/tokens", &json!({"name": "spare", "role": "admin"})), "not_serving");
    assert_eq!(at_shop.call("POST", "/v1/heartbeats/none/secret", &json!({})).status, 404, "jobs can still report");
    assert!(at_shop.get("/v1/status")["warnings"].to_string().contains("accounts.max_offline"));

    shop.stop();
    hq.start();
    admin.ok("DELETE", "/v1/tokens/eyes", &Value::Null);
    hq.stop();
    shop.spawn();
    shop.wait("it listens", |site| site.client().get("/healthz", &[]).is_ok());
    assert_eq!(status_of(&reader, SEARCH), 503, "a restart gains no time");
    let _unsettled = unsettled("the revoked token must not work while the node catches up");
    hq.start();
    eventually("it serves again", || {
        assert_ne!(status_of(&reader, SEARCH), 200);
        status_of(&at_shop, SEARCH) == 200
    });
}

#[test]
fn a_node_that_has_just_joined_is_closed_while_the_tokens_are_on_their_way() {
    let mut cluster = Cluster::with_settings(&[("hq", "{}")]);
    cluster.add("shop", &[]).start();
    let [hq, shop] = &mut cluster.sites[..] else { panic!("two sites") };
    // The token ends a long log. After the restart, the admission begins a short one.
    for n in 0..400 {
        hq.client().ingest(&format!("{{\"n\":{n}}}\n"));
    }
    let admin = first_token(hq);
    hq.use_token(&admin.secret);
    hq.restart_with_settings("peers: {bandwidth: 32KiB}");
    let joined = hq.cluster().expect("reachable")["cluster"].clone();
    let ticket = hq.invite();
    shop.wait("it is admitted", |site| site.join(&ticket).0 == 200);

    let with_token = vigil_tests::Client::with_token(&shop.node().url, &admin.secret);
    eventually("the token arrives", || {
        assert!(shop.cluster().is_none_or(|shown| shown["cluster"] != joined), "it answers without a token");
        with_token.get("/v1/cluster", &[]).is_ok_and(|answer| answer.status == 200)
    });
}

#[test]
fn a_removal_revives_no_password_and_replaces_the_key() {
    let mut cluster = Cluster::start(3);
    let [a, b, c] = &mut cluster.sites[..] else { panic!("three sites") };
    let ada = Caller::first_admin(a.node());
    let ben = ada.colleague(&json!({"name": "ben", "role": "reader"}));
    for site in [&b, &c] {
        eventually("it knows the account", || {
            ben.at(site.node()).is_signed_in() && ben.at(site.node()).sign_in("ben").is_some()
        });
    }
    a.stop();
    let change = json!({"password": PASSWORD, "new_password": "quince harbour lantern"});
    let renewed = ben.with(&ben.at(b.node()).ok("POST", "/v1/account/password", &change)["session"]);
    eventually("the third node has the change", || renewed.at(c.node()).is_signed_in());
    ada.at(c.node()).post("/v1/sync");
    b.stop();
    c.stop();

    // The first node removes the second without knowing the new password.
    a.start();
    ada.ok("DELETE", "/v1/peers/site-b", &Value::Null);
    c.start();
    eventually("the old password is removed", || ada.get("/v1/users/ben")["data"].get("secret-password").is_none());
    assert!(ben.sign_in("ben").is_none());

    let invitation = &ada.post("/v1/users/ben/invitation")["invitation"];
    ada.with(&json!("")).ok("POST", "/v1/auth/accept", &json!({"invitation": invitation, "password": PASSWORD}));
    assert!(ben.sign_in("ben").is_some(), "a reset mends the account");
    assert!(keys_of(&ada, "site-a").len() > keys_of(&ada, "site-b").len());
}

#[test]
fn the_scope_of_one_role_does_not_widen_another() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    ada.ok("PUT", "/v1/groups/auditors", &json!({"role": "reader", "classes": ["logs", "findings", "audit"]}));
    let ben =
        ada.colleague(&json!({"name": "ben", "role": "operator", "filter": "team:=blue", "groups": ["auditors"]}));
    ben.get("/v1/documents/dashboards");
    assert_eq!(ben.refusal("PUT", "/v1/documents/dashboards/mine", &json!({"text": "title: Mine"})), "scope_limited");
    assert_eq!(ben.refusal("GET", "/v1/oncall/contacts/ada", &Value::Null), "role_needed");
}
