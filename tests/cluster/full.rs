//! Tests that a member with a full disk still applies revocations and erasures, or else stops serving data.

use serde_json::{Value, json};
use vigil_tests::{Answer, Cluster, Site};

use crate::events;

/// Starts two members, of which site-b has a disk limit and this much reserve.
fn pair(reserve: Option<&str>) -> Cluster {
    let mut cluster = Cluster::apart(1, &[]);
    let small = cluster.add("site-b", &[]);
    small.set("VIGIL_STORAGE__MAX_DISK", "64MiB");
    if let Some(reserve) = reserve {
        small.set("VIGIL_STORAGE__RESERVE", reserve);
    }
    small.start();
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.sites[0].client().ingest("{\"user\":\"anna\"}\n");
    cluster.wait_in_step();
    cluster
}

/// Sends requests with a token.
struct Caller(String);

impl Caller {
    fn of(token: &Value) -> Caller {
        Caller(format!("Bearer {}", token["secret"].as_str().expect("a new token has its secret")))
    }

    fn get(&self, site: &Site, path: &str, parameters: &[(&str, &str)]) -> Answer {
        site.client().get_with(path, parameters, &[("authorization", &self.0)]).expect("reachable")
    }

    fn query(&self, site: &Site, query: &str) -> Answer {
        self.get(site, "/v1/query", &[("q", query)])
    }

    fn post(&self, site: &Site, path: &str, body: &str) -> Answer {
        let headers = [("authorization", self.0.as_str()), ("content-type", "application/json")];
        site.client().post(path, &headers, body.as_bytes()).expect("reachable")
    }

    /// Creates a reader's token on `site`, and waits until it is valid on `other`.
    fn create_token(&self, site: &Site, name: &str, other: &Site) -> Caller {
        let token = self.post(site, "/v1/tokens", &json!({ "name": name, "role": "reader" }).to_string());
        let reader = Caller::of(&token.json());
        other.wait("the token arrives", |other| reader.query(other, "*").status == 200);
        reader
    }

    fn revoke(&self, site: &Site, name: &str) {
        let headers = [("authorization", self.0.as_str())];
        let answer = site.client().delete_with(&format!("/v1/tokens/{name}"), &headers).expect("reachable");
        assert_eq!(answer.status, 200, "{}", answer.text);
    }

    /// Takes all room of a site with a file that stands in for its events.
    fn fill(&self, site: &Site) {
        std::fs::write(site.dir.join("ballast"), vec![0; 65 << 20]).expect("writable");
        site.wait("it is full", |site| self.post(site, "/v1/ingest", "{}").status == 507);
    }
}

fn administrator(site: &Site) -> Caller {
    Caller::of(&site.post("/v1/tokens", r#"{"name":"boss","role":"admin"}"#).1)
}

fn readiness(site: &Site) -> [u16; 3] {
    let status = |path| site.client().get(path, &[]).expect("reachable").status;
    ["/readyz", "/readyz?for=ingest", "/readyz?for=query"].map(status)
}

#[test]
fn revocations_and_erasures_reach_a_full_member() {
    let cluster = pair(None);
    let big = &cluster.sites[0];
    let full = &cluster.sites[1];
    let admin = administrator(big);
    let revoked_there = admin.create_token(big, "there", full);
    let revoked_here = admin.create_token(big, "here", full);
    admin.fill(full);

    // These events come before the control records in the same log, and do not fit.
    assert_eq!(admin.post(big, "/v1/ingest", &events(0..3_000, "web")).status, 200);
    admin.revoke(big, "there");
    full.wait("the revocation applies", |site| revoked_there.query(site, "*").status == 401);

    admin.revoke(full, "here");
    assert_eq!(revoked_here.query(full, "*").status, 401);
    big.wait("the full member's revocation applies", |site| revoked_here.query(site, "*").status == 401);
    let audited = [("q", "event.action:=token.revoke | stats count() as n"), ("class", "audit")];
    full.wait("both are audited", |site| admin.get(site, "/v1/query", &audited).json()["rows"][0]["n"] == 2);

    let erased = admin.post(big, "/v1/privacy/erase", r#"{"where":"user:=anna","reason":"asked"}"#);
    assert_eq!(erased.status, 200, "{}", erased.text);
    full.wait("the erasure applies", |site| admin.query(site, "user:=anna").json()["rows"] == json!([]));

    assert_eq!(readiness(full), [503, 503, 200]);
    let count = |site: &Site| admin.query(site, "request | stats count() as n").json();
    full.wait("it says what it lacks", |site| count(site)["complete"] == false);
    std::fs::remove_file(full.dir.join("ballast")).expect("it is there");
    full.wait("it catches up", |site| count(site)["rows"][0]["n"] == 3_000);
}

#[test]
fn a_restricted_member_cannot_use_up_the_reserve() {
    const BLOCKS: u64 = 300;
    let mut cluster = pair(Some("128KiB"));
    cluster.join_restricted("shop", "{}");
    let [big, full, shop] = &cluster.sites[..] else { panic!("three sites") };
    let admin = administrator(big);
    let revoked = admin.create_token(big, "leaked", full);
    shop.wait("the tokens arrive", |site| revoked.query(site, "*").status == 200);
    admin.fill(full);

    for _ in 0..BLOCKS {
        assert_eq!(admin.post(shop, "/v1/ingest", r#"{"message":"flood"}"#).status, 200);
    }
    let has_flood = |site: &Site| admin.query(site, "flood | stats count() as n").json()["rows"][0]["n"] == BLOCKS;
    big.wait("a full member offers the flood too", has_flood);
    admin.revoke(big, "leaked");
    full.wait("the revocation applies", |site| revoked.query(site, "*").status == 401);
    full.wait("it says what it lacks", |site| admin.query(site, "*").json()["complete"] == false);

    std::fs::remove_file(full.dir.join("ballast")).expect("it is there");
    full.wait("it catches up", |site| has_flood(site) && admin.query(site, "*").json()["complete"] == true);
}

#[test]
fn a_member_without_reserve_stops_serving_until_it_has_caught_up() {
    let cluster = pair(Some("0B"));
    let big = &cluster.sites[0];
    let full = &cluster.sites[1];
    let admin = administrator(big);
    let revoked = admin.create_token(big, "leaked", full);
    admin.fill(full);

    admin.revoke(big, "leaked");
    full.wait("it stops serving", |site| revoked.query(site, "*").status == 503);
    assert!(admin.query(full, "*").text.contains("not_serving"));
    assert_eq!(admin.post(full, "/v1/tokens", r#"{"name":"more","role":"admin"}"#).status, 503);
    assert_eq!(readiness(full), [503, 503, 503]);
    assert!(admin.get(full, "/v1/status", &[]).text.contains("no data is served"));

    std::fs::remove_file(full.dir.join("ballast")).expect("it is there");
    full.wait("it serves again", |site| {
        let status = revoked.query(site, "*").status;
        assert_ne!(status, 200, "the revoked token works at no time");
        status == 401
    });
    assert_eq!(admin.query(full, "*").status, 200);
}

#[test]
fn a_peer_reports_a_member_that_is_too_full_to_report_itself() {
    let cluster = pair(Some("0B"));
    let big = &cluster.sites[0];
    let full = &cluster.sites[1];
    let admin = administrator(big);
    admin.create_token(big, "reader", full);
    admin.fill(full);
    admin.revoke(big, "reader");
    let incidents = |site: &Site| admin.get(site, "/v1/incidents", &[("rule", "vigil.member.full")]).json();
    big.wait("the incident opens", |site| incidents(site)["incidents"][0]["state"] == "open");
    assert_eq!(incidents(big)["incidents"][0]["title"], "site-b is full and refuses events");

    std::fs::remove_file(full.dir.join("ballast")).expect("it is there");
    big.wait("it ends", |site| incidents(site)["incidents"][0]["state"] == "resolved");
}

#[test]
fn a_member_that_is_not_serving_signs_nobody_in_and_keeps_other_admin_tokens() {
    let cluster = pair(Some("0B"));
    let big = &cluster.sites[0];
    let full = &cluster.sites[1];
    let admin = administrator(big);
    let leaked = Caller::of(&admin.post(big, "/v1/tokens", r#"{"name":"leaked","role":"admin"}"#).json());
    full.wait("the token arrives", |site| leaked.get(site, "/v1/tokens", &[]).text.contains("leaked"));
    admin.fill(full);
    admin.revoke(big, "leaked");
    full.wait("it stops serving", |site| leaked.query(site, "*").status == 503);

    for path in ["/v1/sso/oidc/start", "/v1/sso/oidc/callback"] {
        let answer = full.client().get(path, &[]).expect("reachable");
        assert!(answer.status == 503 && answer.text.contains("not_serving"), "{path}: {}", answer.text);
    }
    let revoke = |token: &str| {
        let headers = [("authorization", leaked.0.as_str())];
        full.client().delete_with(&format!("/v1/tokens/{token}"), &headers).expect("reachable").text
    };
    for other in ["boss", admin.0.trim_start_matches("Bearer ")] {
        let answer = revoke(other);
        assert!(answer.contains("not_serving"), "{answer}");
    }
    let own = revoke("leaked");
    assert!(!own.contains("not_serving"), "{own}");
}
