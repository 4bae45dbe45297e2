//! Tests what a restricted member can read and change, and that erasures reach it.

use serde_json::{Value, json};
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Site, run, unsettled};

use crate::states::{first_erasure_state, has_warning};

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("the node is reachable").json()
}

/// Returns the sorted messages of all log events that a site finds.
fn messages(site: &Site) -> Vec<String> {
    let answer = get(site, "/v1/query?q=*");
    let rows = answer["rows"].as_array().into_iter().flatten();
    let mut messages: Vec<String> = rows.filter_map(|row| row["message"].as_str().map(Into::into)).collect();
    messages.sort();
    messages
}

fn set_role(hub: &Site, arguments: &str) {
    let command = format!("peers role {arguments} --yes --url {}", hub.node().url);
    let change = |_: &Site| run(&command.split(' ').collect::<Vec<_>>());
    hub.wait_for(&command, change, |output| output.status.success());
}

#[test]
fn a_restricted_member_reads_what_it_is_granted_whatever_its_own_files_say() {
    let mut cluster = Cluster::asking_members(&[("hub", "{}")]);
    cluster.join_restricted("shop", "{}");
    cluster.join_restricted("kiosk", "{}");
    for (site, message) in cluster.sites.iter().zip(["at hub", "at shop", "at kiosk"]) {
        site.client().ingest(&json!({"message": message}).to_string());
    }
    cluster.sites[0].client().remote_write(&[Series::new("revenue", &[]).sample(now_millis(), 7.0)]);
    let [hub, shop, _] = &mut cluster.sites[..] else { panic!("three sites") };
    hub.wait_equal(["at hub", "at kiosk", "at shop"], messages);
    assert_eq!(hub.peer("shop").expect("a member")["role"], "restricted");

    shop.stop();
    let tokens = shop.dir.with_extension("tokens");
    std::fs::write(&tokens, format!("mine admin {}\n", "a1".repeat(26))).expect("writable");
    shop.write_settings(&json!({"profile": "full", "bootstrap": {"tokens_file": tokens}}).to_string());
    std::fs::create_dir_all(shop.dir.join("briefing")).expect("writable");
    std::fs::write(shop.dir.join("briefing/held"), "everything").expect("writable");
    shop.start();
    shop.wait("it is briefed again", |site| get(site, "/v1/status")["restricted"]["briefed_by"] == "hub");
    cluster.wait_same_headers();

    let [hub, shop, _] = &mut cluster.sites[..] else { panic!("three sites") };
    let revenue = |site: &Site| get(site, "/api/v1/query?query=revenue")["data"]["result"].as_array().map(Vec::len);
    let invitations = |site: &Site| get(site, "/v1/query?class=audit&q=invite.role:restricted")["rows"] != json!([]);
    assert_eq!(messages(shop), ["at shop"]);
    assert_eq!((revenue(shop), revenue(hub)), (Some(0), Some(1)));
    assert_eq!((invitations(shop), invitations(hub)), (false, true));
    let answer = get(shop, "/v1/query?q=*");
    assert!(answer["complete"] == false && answer["missing"].to_string().contains("restricted"), "{answer}");
    assert_eq!(get(hub, "/v1/tokens")["tokens"], json!([]));
    let promotion = shop.client().put("/v1/peers/shop/role", br#"{"role": "full"}"#).expect("reachable").json();
    let mut refusals = vec![promotion, shop.delete("/v1/peers/hub").1, shop.delete("/v1/documents/routes/all").1];
    refusals.extend(["/v1/invites", "/v1/tokens", "/v1/privacy/erase", "/v1/silences"].map(|it| shop.post(it, "{}").1));
    refusals.extend(["/v1/checks", "/v1/documents/workflows"].map(|path| get(shop, path)));
    for refusal in refusals {
        assert_eq!(refusal["error"]["code"], "restricted_member", "{refusal}");
    }

    // As an edge node it stores nothing of the others, so the holders answer.
    shop.restart_with_settings("profile: edge");
    let bad_grant = br#"{"role": "restricted", "grants": {"classes": ["secrets"]}}"#;
    assert_eq!(hub.client().put("/v1/peers/shop/role", bad_grant).expect("reachable").status, 400);
    set_role(hub, "shop restricted --classes logs --sites kiosk");
    shop.wait_equal(["at kiosk", "at shop"], messages);
    set_role(hub, "shop restricted --classes metrics");
    shop.wait_equal(["at shop"], messages);
    shop.wait_equal(Some(1), revenue);
    set_role(hub, "shop full");
    shop.wait_equal(["at hub", "at kiosk", "at shop"], messages);
    assert_eq!(get(hub, "/v1/query?class=audit&q=grant.sites:kiosk")["rows"][0]["event.action"], "peer.role");
}

#[test]
fn an_erasure_destroys_events_that_only_a_restricted_member_holds() {
    let mut cluster = Cluster::with_settings(&[("hub", "profile: edge")]);
    cluster.join_restricted("shop", "{}");
    let [hub, shop] = &cluster.sites[..] else { panic!("two sites") };
    for message in ["zebra has paid", "yak has paid"] {
        shop.client().ingest(&json!({"message": message}).to_string());
    }
    cluster.wait_same_headers();
    assert!(messages(hub).is_empty());
    let (status, answer) = hub.post("/v1/privacy/erase", r#"{"where": "zebra", "reason": "asked"}"#);
    assert_eq!(status, 200, "{answer}");
    hub.wait_equal("done", first_erasure_state);
    assert_eq!(messages(shop), ["yak has paid"]);

    let warns = |site: &Site| has_warning(site, "late events match");
    shop.client().ingest(r#"{"message": "zebra has paid again"}"#);
    shop.wait("it warns of the late event", warns);
    cluster.wait_same_headers();
    assert_eq!(hub.post("/v1/privacy/erase", r#"{"where": "zebra", "reason": "again"}"#).0, 200);
    shop.wait("the event and the warning go", |site| messages(site) == ["yak has paid"] && !warns(site));
}

#[test]
fn a_member_at_its_quota_is_named_and_refused_until_the_quota_is_raised() {
    const LOW_QUOTA: &str = "storage: {restricted_quota: 1KiB}";
    let mut cluster = Cluster::asking_members(&[("hub", "{}")]);
    cluster.join_restricted("shop", "audit: {checkpoint_every: 1s}");
    let [hub, shop] = &mut cluster.sites[..] else { panic!("two sites") };
    assert_eq!(hub.doctor("quota"), Value::Null);
    let _unsettled = unsettled("the hub cannot catch up with a member that it refuses");
    hub.restart_with_settings(LOW_QUOTA);
    hub.wait("the quota is used up", |hub| hub.doctor("quota")["verdict"] == "failed");
    assert!(hub.doctor("quota")["fix"].to_string().contains("vigil peers remove shop --now"));
    shop.client().ingest(r#"{"message": "held back"}"#);
    hub.wait("answers say what they lack", |hub| get(hub, "/v1/query?q=*")["missing"].to_string().contains("quota"));
    assert!(messages(hub).is_empty());

    hub.restart_with_settings("{}");
    hub.wait_equal(["held back"], messages);

    hub.restart_with_settings(LOW_QUOTA);
    hub.wait("the quota is used up again", |hub| hub.doctor("quota")["verdict"] == "failed");
    let removal = run(&["peers", "remove", "shop", "--now", "--yes", "--url", &hub.node().url]);
    assert!(removal.status.success(), "{removal:?}");
    hub.wait("all is well", |hub| hub.doctor("quota").is_null() && get(hub, "/v1/query?q=*")["complete"] == true);
}
