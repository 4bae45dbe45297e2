//! Tests of a partition between two nodes: users sign in on both, and revocations win when it heals.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Proxy, eventually};

use super::{Caller, TEAMS};

#[test]
fn revocation_wins_when_a_partition_heals() {
    let mut cluster = Cluster::apart(2, &[]);
    let mut proxies = Vec::new();
    for site in &mut cluster.sites {
        let proxy = Proxy::start(site.listen().parse().expect("an address"));
        site.stop();
        site.advertise(&proxy.address.to_string());
        site.start();
        proxies.push(proxy);
    }
    let a = cluster.sites[0].node();
    let b = cluster.sites[1].node();
    a.client().ingest(TEAMS);
    let ticket = cluster.sites[0].invite();
    // The accounts predate the second member, so it has to be given their key.
    let ada = Caller::first_admin(a);
    let [ben, cy, dee] = ["ben", "cy", "dee"].map(|name| ada.colleague(&json!({"name": name, "role": "reader"})));
    Caller::anonymous(b).ok("POST", "/v1/join", &json!({"target": ticket}));
    let ada_b = ada.at(b);
    let bearer = format!("Bearer {}", ada.secret);
    eventually("the second node has it all", || {
        let count = b.client().get_with("/v1/query", &[("q", "team:*")], &[("authorization", &bearer)]);
        count.is_ok_and(|answer| answer.text.contains("green")) && dee.at(b).is_signed_in()
    });
    assert_eq!(ada_b.get("/v1/status")["sessions"]["exposure_s"], 0);

    proxies.iter().for_each(|proxy| proxy.cut(true));
    eventually("the cut is noticed", || ada_b.get("/v1/status")["sessions"]["unheard"] == json!(["site-a"]));
    assert_eq!(ada_b.get("/v1/status")["sessions"]["exposure_s"], 12 * 3600);
    let ben_a = ada.sign_in("ben").expect("on a");
    let ben_b = ada_b.sign_in("ben").expect("on b");
    assert!(ben_a.at(b).is_signed_in() && ben_b.at(a).is_signed_in(), "each accepts what the other signed");
    ada.post("/v1/users/ben/disable");
    ada.ok("POST", "/v1/users/cy/role", &json!({"role": "reader", "filter": "team:=blue"}));
    dee.post("/v1/auth/logout");
    assert!(ben_b.is_signed_in() && dee.at(b).is_signed_in() && !ben_b.at(a).is_signed_in());
    // These changes are later by the clock, and made without knowledge of the other side.
    ada_b.post("/v1/users/ben/enable");
    ada_b.ok("POST", "/v1/users/cy/role", &json!({"role": "admin"}));
    ada_b.ok("PUT", "/v1/groups/last", &json!({}));

    proxies.iter().for_each(|proxy| proxy.cut(false));
    eventually("both have the records", || !dee.at(b).is_signed_in() && ada.get("/v1/groups")["groups"] != json!([]));
    for node in [a, b] {
        assert!([&ben, &ben_a, &ben_b, &dee].iter().all(|person| !person.at(node).is_signed_in()));
        assert!(ada.at(node).sign_in("ben").is_none());
        assert_eq!(cy.at(node).teams(), ["blue"]);
    }

    let request = ada_b.ok("DELETE", "/v1/users/cy", &Value::Null)["requests"][0].clone();
    eventually("both have destroyed it", || {
        let erasures = ada.get("/v1/privacy/erasures");
        erasures["erasures"]
            .as_array()
            .expect("a list")
            .iter()
            .any(|it| it["request"] == request && it["state"] == "done")
    });
    assert_eq!(ada.refusal("GET", "/v1/users/cy", &Value::Null), "unknown_user");
    ada.ok("DELETE", "/v1/peers/site-b", &Value::Null);
    assert!(!ada_b.sign_in("ada").is_some_and(|session| session.at(a).is_signed_in()), "a former member signs nothing");
}

#[test]
fn revocations_outlast_the_removal_of_the_member_that_wrote_them() {
    let mut cluster = Cluster::start(3);
    let ada = Caller::first_admin(cluster.sites[0].node());
    let [ben, cy] = ["ben", "cy"].map(|name| ada.colleague(&json!({"name": name, "role": "reader"})));
    let dee = ada.colleague(&json!({"name": "dee", "role": "reader"}));
    eventually("all know them", || cluster.sites.iter().all(|site| dee.at(site.node()).is_signed_in()));
    cluster.sites[0].stop();
    let on_b = ada.at(cluster.sites[1].node());
    on_b.post("/v1/users/ben/disable");
    on_b.ok("POST", "/v1/users/dee/role", &json!({"role": "admin"}));
    cy.at(cluster.sites[1].node()).post("/v1/auth/logout");
    eventually("the third node has the record", || !cy.at(cluster.sites[2].node()).is_signed_in());
    cluster.sites[1].stop();
    cluster.sites[2].stop();

    // The first node removes the second without having received any of this.
    cluster.sites[0].start();
    let a = cluster.sites[0].node();
    ada.at(a).ok("DELETE", "/v1/peers/site-b", &Value::Null);
    assert!(ben.at(a).is_signed_in());
    cluster.sites[2].start();
    for node in [cluster.sites[0].node(), cluster.sites[2].node()] {
        eventually("they are restated", || !ben.at(node).is_signed_in() && !cy.at(node).is_signed_in());
        assert_eq!(ada.at(node).get("/v1/users/ben")["state"], "disabled");
        assert_eq!(ada.at(node).get("/v1/users/dee")["grant"]["role"], "reader", "what it granted falls");
    }
}

#[test]
fn the_values_that_a_removed_member_wrote_are_copied() {
    let mut cluster = Cluster::start(2);
    let ada = Caller::first_admin(cluster.sites[1].node());
    eventually("the first node can read the account", || ada.at(cluster.sites[0].node()).sign_in("ada").is_some());
    cluster.sites[1].stop();
    let ada = ada.at(cluster.sites[0].node()).sign_in("ada").expect("it could before");
    let values = ada.stored_values();
    ada.ok("DELETE", "/v1/peers/site-b", &Value::Null);
    eventually("there are copies", || ada.stored_values() > values);
    assert!(ada.sign_in("ada").is_some());
}

#[test]
fn erasing_a_user_takes_the_values_that_a_removal_has_orphaned() {
    let mut cluster = Cluster::start(3);
    let ada = Caller::first_admin(cluster.sites[0].node());
    let ben = ada.colleague(&json!({"name": "ben", "role": "reader"}));
    eventually("all know him", || cluster.sites.iter().all(|site| ben.at(site.node()).is_signed_in()));
    cluster.sites[0].stop();
    ada.at(cluster.sites[1].node()).ok("POST", "/v1/users/ben/profile", &json!({"full_name": "Ben Quirl"}));
    let on_c = ada.at(cluster.sites[2].node());
    eventually("the third node has the value", || on_c.get("/v1/users/ben")["full_name"] == "Ben Quirl");
    let newest = on_c.get("/v1/query?q=personal.ciphertext:*&class=audit&limit=1")["rows"][0]["_id"].clone();
    cluster.sites[1].stop();
    cluster.sites[2].stop();

    // The first node has never seen that value.
    cluster.sites[0].start();
    let on_a = ada.at(cluster.sites[0].node());
    on_a.ok("DELETE", "/v1/peers/site-b", &Value::Null);
    on_a.ok("DELETE", "/v1/users/ben", &Value::Null);
    cluster.sites[2].start();
    let on_c = ada.at(cluster.sites[2].node());
    eventually("the third node has destroyed it", || {
        let erasures = on_c.get("/v1/privacy/erasures");
        let mut all = erasures["erasures"].as_array().expect("a list").iter();
        all.any(|it| it["by"] == "site-c" && it["events"] == 1 && it["state"] == "done")
    });
    assert!(on_c.rows("audit").iter().all(|row| row["_id"] != newest));
    assert!(on_c.sign_in("ada").is_some());
}
