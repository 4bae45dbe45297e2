//! Tests reusable tickets, their list and revocation, and nodes that join with a ticket at their start.

use std::os::unix::fs::PermissionsExt;

use serde_json::Value;
use vigil_tests::{Cluster, Site, run};

use crate::events;
use crate::states::is_waiting_to_join;

/// Runs `vigil invite` at a site, expects success, and returns what it printed to stdout.
fn invite(site: &Site, arguments: &[&str]) -> String {
    let output = run(&[&["invite"], arguments, &["--url", site.http()]].concat());
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

fn listed(site: &Site) -> Vec<Value> {
    let list: Value = serde_json::from_str(&invite(site, &["list", "--json"])).expect("JSON");
    list["invites"].as_array().expect("a list").clone()
}

fn cluster_id(site: &Site) -> Value {
    site.cluster().expect("it answers")["cluster"].clone()
}

#[test]
fn a_ticket_file_admits_as_many_nodes_as_it_has_uses() {
    let mut cluster = Cluster::apart(2, &[]);
    let file = cluster.sites[0].dir.with_extension("ticket");
    let path = file.to_string_lossy().into_owned();
    assert_eq!(invite(&cluster.sites[0], &["--uses", "2", "--output", &path]), "");
    assert_eq!(std::fs::metadata(&file).expect("written").permissions().mode() & 0o777, 0o600);
    let ticket = std::fs::read_to_string(&file).expect("written");

    // A node that has run alone brings its events.
    cluster.sites[1].client().ingest(&events(0..10, "before"));
    cluster.sites[1].stop();
    cluster.sites[1].set("VIGIL_JOIN__TICKET_FILE", &path);
    cluster.sites[1].start();
    assert_eq!(cluster_id(&cluster.sites[1]), cluster_id(&cluster.sites[0]));
    cluster.sites[0].wait("the events arrive", |site| site.client().count("host:before") == 10);

    cluster.sites[0].stop();
    cluster.sites[0].start();
    let third = cluster.add("site-c", &[]);
    third.set("VIGIL_JOIN_TICKET", &ticket);
    third.start();
    assert_eq!(cluster_id(&cluster.sites[2]), cluster_id(&cluster.sites[0]));

    let fourth = cluster.add("site-d", &[]);
    fourth.set("VIGIL_JOIN_TICKET", &ticket);
    let printed = fourth.refused();
    assert!(printed.contains("already used 2 times, last by site-c"), "{printed}");
    let table = invite(&cluster.sites[0], &["list"]);
    assert!(table.contains("used") && table.contains("2 of 2"), "{table}");
    assert!(![printed, table, cluster.printed()].concat().contains(ticket.trim()));

    // A member does not even read the file.
    std::fs::remove_file(&file).expect("it is there");
    cluster.sites[1].stop();
    cluster.sites[1].start();
    assert_eq!(cluster_id(&cluster.sites[1]), cluster_id(&cluster.sites[0]));
}

#[test]
fn a_revoked_expired_or_damaged_ticket_ends_the_start() {
    let mut cluster = Cluster::apart(1, &[]);
    let issuer = &mut cluster.sites[0];
    let expired = invite(issuer, &["--uses", "unlimited", "--for", "1s"]);
    let [by_id, by_text, kept] = [(); 3].map(|()| invite(issuer, &["--uses", "unlimited"]));
    invite(issuer, &["revoke", listed(issuer)[1]["id"].as_str().expect("an id")]);
    invite(issuer, &["revoke", &by_text]);
    assert_eq!(issuer.delete("/v1/invites/0000000000000000").1["error"]["code"], "ticket_unknown");
    issuer.stop();
    issuer.start();
    issuer.wait("the first ticket expires", |site| listed(site)[0]["state"] == "expired");
    let states: Vec<Value> = listed(issuer).iter().map(|ticket| ticket["state"].clone()).collect();
    assert_eq!(states, ["expired", "revoked", "revoked", "good"]);

    let joiner = cluster.add("site-b", &[]);
    for (ticket, reason) in [(&by_id[..], "ticket_revoked"), (&expired, "ticket_expired"), (&kept[..60], "cut off")] {
        joiner.set("VIGIL_JOIN_TICKET", ticket);
        let printed = joiner.refused();
        assert!(printed.contains(reason), "{printed}");
    }
    joiner.set("VIGIL_JOIN_TICKET", &kept);
    joiner.start();
    let admissions = || {
        let query = [("q", "event.action:=cluster.admit"), ("class", "audit")];
        cluster.sites[0].client().get("/v1/query", &query).expect("reachable").json()["rows"].clone()
    };
    assert_eq!(admissions().as_array().map(Vec::len), Some(1), "{}", admissions());
    assert_eq!(admissions()[0]["invite.id"], listed(&cluster.sites[0])[3]["id"]);
}

#[test]
fn a_node_waits_for_the_issuer_and_stays_out_after_leaving() {
    let mut cluster = Cluster::apart(1, &[]);
    let ticket = invite(&cluster.sites[0], &["--uses", "unlimited"]);
    cluster.sites[0].stop();
    let joiner = cluster.add("site-b", &[]);
    joiner.set("VIGIL_JOIN_TICKET", &ticket);
    joiner.spawn();
    joiner.wait("it waits for the issuer", |site| is_waiting_to_join(site, ""));
    assert_eq!(joiner.client().get("/healthz", &[]).expect("reachable").status, 200);
    for path in ["/v1/ingest", "/v1/auth/setup", "/v1/tokens"] {
        assert_eq!(joiner.post(path, "{}").0, 503, "{path}");
    }
    assert_eq!(joiner.stop().code, Some(0));
    joiner.spawn();
    joiner.wait("it waits for the issuer", |site| is_waiting_to_join(site, ""));

    cluster.sites[0].start();
    let issuer = &cluster.sites[0];
    let joiner = &cluster.sites[1];
    joiner.wait_ready();
    assert_eq!(cluster_id(joiner), cluster_id(issuer));

    cluster.wait_in_step();
    assert_eq!(joiner.post("/v1/leave", "").0, 200);
    joiner.wait("it runs alone and says why", |site| {
        site.client().get("/v1/status", &[]).is_ok_and(|status| status.text.contains("ignores its `join` settings"))
    });
    assert_ne!(cluster_id(joiner), cluster_id(issuer));
    assert_eq!(listed(issuer)[0]["used"], 1);
}
