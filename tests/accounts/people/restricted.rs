//! Tests which accounts reach a restricted member, and where its sessions count.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, eventually};

use super::Caller;

/// Returns what a site keeps of the erasable store, as anybody with access to its disk could read it.
fn on_disk(site: &Site) -> String {
    let file = std::fs::read(site.dir.join("briefing/held")).unwrap_or_default();
    String::from_utf8_lossy(&data_encoding::BASE64.decode(&file).expect("Base64")).into_owned()
}

/// Returns the ids of the store's keys that the control log gives to a member.
pub(super) fn keys_of(admin: &Caller, name: &str) -> BTreeSet<String> {
    let peers = admin.get("/v1/peers");
    let peer = peers["peers"].as_array().expect("peers").iter().find(|peer| peer["name"] == name).expect("a member");
    let suffix = format!(".{}", peer["node"].as_str().expect("a key"));
    let token = admin.ok("POST", "/v1/tokens", &json!({"name": name, "role": "operator", "classes": ["control"]}));
    let control = json!(admin.with(&token["secret"]).rows("control")).to_string();
    control.match_indices(&suffix).map(|(at, _)| control[at - 64..at].to_owned()).collect()
}

#[test]
fn a_restricted_member_has_only_the_users_that_it_needs_and_its_sessions_count_nowhere_else() {
    let receiver = Receiver::start();
    let mut cluster = Cluster::with_settings(&[("hub", "{}")]);
    cluster.join_restricted("shop", "{}");
    let [hub, shop] = &mut cluster.sites[..] else { panic!("two sites") };
    let ada = Caller::first_admin(hub.node());
    let activate = |path: &str, text: &str| {
        ada.ok("PUT", &format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}))
    };
    activate("receivers/gateway", &format!("webhook: {}", receiver.url));
    for name in ["clerk", "zebra", "bystander"] {
        let contacts = json!({"methods": [{"via": "gateway", "address": format!("pager-of-{name}")}]});
        ada.colleague(&json!({"name": name, "role": "operator"})).ok("PUT", "/v1/oncall/contacts/me", &contacts);
    }
    activate("policies/night", "steps: [{person: zebra, escalate_after: 1h}]\nlast_resort: {receiver: gateway}\n");
    activate("routes/all", "match: rule=disk\npolicy: night\ngroup_wait: 0s\n");
    activate("rules/disk", "title: Disk full\nid: disk\nlevel: high\nquery: disk\nwindow: 1d\nwhen: count > 0\n");
    let grant = |users: &[&str]| {
        ada.ok("PUT", "/v1/peers/shop/role", &json!({"role": "restricted", "grants": {"users": users}}))
    };
    grant(&["clerk"]);
    shop.wait_for("it is briefed", on_disk, |held| held.contains("pager-of-zebra") && held.contains("$argon2"));
    let held = on_disk(shop);
    assert!(held.matches("$argon2").count() == 1 && !held.contains("bystander"), "{held}");
    assert_eq!((keys_of(&ada, "hub").len(), keys_of(&ada, "shop").len()), (1, 0));

    let visitor = Caller::anonymous(shop.node());
    eventually("the clerk can sign in", || visitor.sign_in("clerk").is_some());
    let signed_out = visitor.sign_in("clerk").expect("granted");
    assert!(signed_out.is_signed_in() && !signed_out.at(hub.node()).is_signed_in());
    assert!(visitor.sign_in("zebra").is_none() && visitor.sign_in("ada").is_none());
    assert!(!ada.at(shop.node()).is_signed_in());
    assert_eq!(signed_out.refusal("POST", "/v1/account/password", &json!({})), "restricted_member");
    signed_out.post("/v1/auth/logout");

    hub.stop();
    shop.stop();
    shop.start();
    let clerk = visitor.sign_in("clerk").expect("it needs no other member");
    assert!(!signed_out.is_signed_in());
    clerk.ok("POST", "/v1/ingest", &json!({"message": "disk full"}));
    shop.wait("it pages", |_| receiver.got().iter().any(|page| page["data"]["address"] == "pager-of-zebra"));

    hub.start();
    ada.ok("DELETE", "/v1/users/zebra", &Value::Null);
    grant(&[]);
    shop.wait_for("both are gone", on_disk, |held| !held.contains("pager-of") && !held.contains("$argon2"));
    eventually("the session ends", || !clerk.is_signed_in());
}

#[test]
fn a_demotion_ends_the_sessions_of_a_member_and_replaces_the_key() {
    let cluster = Cluster::with_settings(&[("hub", "{}"), ("shop", "{}")]);
    let [hub, shop] = &cluster.sites[..] else { panic!("two sites") };
    let from_shop = Caller::first_admin(shop.node()).at(hub.node());
    eventually("its session counts", || from_shop.is_signed_in());
    eventually("the hub can read the account", || from_shop.sign_in("ada").is_some());
    let ada = from_shop.sign_in("ada").expect("readable");
    ada.ok("PUT", "/v1/peers/shop/role", &json!({"role": "restricted"}));
    eventually("its session has ended", || !from_shop.is_signed_in());
    ada.colleague(&json!({"name": "ben", "role": "reader"}));
    assert_eq!((keys_of(&ada, "hub").len(), keys_of(&ada, "shop").len()), (2, 1));
    assert_eq!(ada.get("/v1/account/sessions")["sessions"].as_array().map(Vec::len), Some(2), "those from the hub");
    assert!(ada.sign_in("ada").is_some(), "what it wrote as a full member stays");
}
