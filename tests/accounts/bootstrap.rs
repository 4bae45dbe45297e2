//! Tests the first administrator and tokens from files, and joining a cluster that has accounts.

use serde_json::{Value, json};
use vigil_tests::{Answer, Cluster, Site, files_with, run, unsettled};

const PASSWORD: &str = "plum tractor window";
const ADMIN: &str = "Kq3vZ8mT1xWb6RfN0cYs9LdH4gJe7PuA";
const SHIPPER: &str = "b7e41c0a9f3d4e2b8a6c5d1f0e9b7a3c";

/// Writes a file beside the site's directory, and names it in a variable.
fn give_file(site: &mut Site, variable: &str, text: &str) {
    let file = site.dir.with_extension(variable);
    std::fs::write(&file, text).expect("writable");
    site.set(variable, &file.to_string_lossy());
}

fn give_admin(site: &mut Site, password: &str) {
    site.set("VIGIL_BOOTSTRAP__ADMIN", "ada");
    give_file(site, "VIGIL_BOOTSTRAP__ADMIN_PASSWORD_FILE", &format!("{password}\n"));
}

fn give_tokens(site: &mut Site, lines: &str) {
    give_file(site, "VIGIL_BOOTSTRAP__TOKENS_FILE", lines);
}

fn get(site: &Site, path: &str, secret: &str) -> Answer {
    site.client().get_with(path, &[], &[("authorization", &format!("Bearer {secret}"))]).expect("reachable")
}

fn delete(site: &Site, path: &str) {
    let answer = site.client().delete_with(path, &[("authorization", &format!("Bearer {ADMIN}"))]).expect("reachable");
    assert_eq!(answer.status, 200, "{}", answer.text);
}

fn ingest_status(site: &Site, secret: &str) -> u16 {
    let bearer = format!("Bearer {secret}");
    site.client().post("/v1/ingest", &[("authorization", &bearer)], b"hello").expect("reachable").status
}

fn signs_in(site: &Site) -> bool {
    site.post("/v1/auth/login", &json!({"name": "ada", "password": PASSWORD}).to_string()).0 == 200
}

fn users(site: &Site) -> Vec<Value> {
    get(site, "/v1/users", ADMIN).json()["users"].as_array().expect("a list").clone()
}

#[test]
fn replicas_create_the_credentials_once_and_never_bring_them_back() {
    let _unsettled = unsettled("a node must know the credentials as soon as it is ready");
    let mut cluster = Cluster::apart(0, &[]);
    let urls = ["node-0", "node-1"].map(|name| cluster.add(name, &[]).http().to_owned()).join(",");
    for site in &mut cluster.sites {
        give_admin(site, PASSWORD);
        give_tokens(site, &format!("# for the deployment\nshipper writer {SHIPPER}\n\nops admin {ADMIN}\n"));
        give_file(site, "VIGIL_JOIN__SECRET_FILE", "c1f7a09be4d2385671aa90cd3e5f2b84");
        site.set("VIGIL_JOIN__URL", &urls);
        site.set("VIGIL_JOIN__FOUNDER", "node-0");
        site.spawn();
    }
    for site in &cluster.sites {
        site.wait_ready();
        assert_eq!(ingest_status(site, SHIPPER), 200, "a ready node knows the tokens");
        assert_eq!(get(site, "/v1/tokens", SHIPPER).status, 403);
        assert_eq!(site.post("/v1/ingest", "hello").0, 401);
        site.wait("the account is readable", |site| users(site).iter().any(|user| user["name"] == "ada"));
        assert!(signs_in(site));
        assert_eq!(users(site).len(), 1);
    }

    let [founder, other] = &mut cluster.sites[..] else { unreachable!("there are two") };
    delete(founder, "/v1/tokens/shipper");
    delete(founder, "/v1/users/ada");
    founder.stop();
    let [rotated, added] = ["1", "2"].map(|last| format!("{SHIPPER}{last}"));
    give_tokens(founder, &format!("renamed writer {SHIPPER}\nshipper writer {rotated}\nadded writer {added}\n"));
    founder.start();
    assert_eq!([SHIPPER, &rotated, &added].map(|secret| ingest_status(founder, secret)), [401, 401, 200]);
    assert!(!signs_in(founder));

    // Nor does a founder that has lost its volume bring them back.
    other.wait("the changes arrive", |site| ingest_status(site, &added) == 200 && ingest_status(site, SHIPPER) == 401);
    founder.kill();
    std::fs::remove_dir_all(&founder.dir).expect("it is there");
    founder.start();
    assert_eq!([SHIPPER, &rotated, &added].map(|secret| ingest_status(founder, secret)), [401, 401, 200]);
    assert!(!signs_in(founder));
    for secret in [PASSWORD, ADMIN, SHIPPER] {
        assert!(!cluster.printed().contains(secret));
        assert!(files_with(&cluster.sites[1].dir, secret).is_empty());
    }
}

#[test]
fn unusable_credentials_end_the_start_and_are_not_quoted() {
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("node-0", &[]);
    for (lines, reason) in [
        (format!("shipper writer {SHIPPER}"), "no one could manage the cluster"),
        (format!("ops admin {ADMIN}\n{SHIPPER} writer shipper"), "line 2: a secret has 32 to 256"),
        (format!("ops {SHIPPER} {ADMIN}"), "line 1: expected reader, writer"),
        (format!("ops admin {ADMIN}\nops writer {SHIPPER}"), "line 2: an earlier line"),
    ] {
        give_tokens(site, &lines);
        let printed = site.refused();
        assert!(printed.contains(reason), "{printed}");
        assert!(!printed.contains(ADMIN) && !printed.contains(SHIPPER), "{printed}");
    }
    give_tokens(site, "");
    give_admin(site, "short");
    assert!(site.refused().contains("at least 12 characters"));
}

#[test]
fn join_waits_without_credentials_of_the_new_cluster() {
    let mut cluster = Cluster::apart(0, &[]);
    let founder = cluster.add("site-a", &[]);
    give_admin(founder, PASSWORD);
    give_tokens(founder, &format!("ops admin {ADMIN}"));
    founder.start();
    assert_eq!(ingest_status(founder, ADMIN), 200);
    let bearer = format!("Bearer {ADMIN}");
    let invited = founder.client().post("/v1/invites", &[("authorization", &bearer)], br#"{"uses":2}"#);
    let invited = invited.expect("reachable").json();
    let ticket = invited["ticket"].as_str().expect("a ticket");

    let joiner = cluster.add("site-b", &[]);
    joiner.start();
    let output = run(&["join", ticket, "--wait", "--json", "--url", joiner.http()]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(!String::from_utf8_lossy(&output.stdout).contains("pass"));
    assert_eq!(get(joiner, "/v1/query?q=hello", ADMIN).json()["rows"].as_array().map(Vec::len), Some(1));

    // The pass with which it waited opens nothing else, and no other node.
    let third = cluster.add("site-c", &[]);
    third.start();
    let (_, joined) = third.join(ticket);
    let pass = joined["pass"].as_str().expect("a pass");
    third.wait("it is back", |site| {
        let answer = site.client().get_with("/v1/cluster", &[], &[("authorization", &format!("Bearer {pass}"))]);
        answer.is_ok_and(|answer| answer.status == 200)
    });
    for path in ["/v1/query?q=hello", "/v1/status", "/v1/peers", "/v1/tokens"] {
        assert_eq!(get(third, path, pass).status, 401, "{path}");
    }
    assert_eq!(get(third, "/v1/cluster", &pass.replacen("_0", "_1", 1)).status, 401, "with a later expiry");
    assert_eq!(get(&cluster.sites[1], "/v1/cluster", pass).status, 401);
}

#[test]
fn a_node_that_has_left_neither_revives_a_revoked_token_nor_opens_to_everyone() {
    let mut cluster = Cluster::start(2);
    let [founder, leaver] = &mut cluster.sites[..] else { unreachable!("there are two") };
    for site in [&mut *founder, &mut *leaver] {
        site.stop();
        give_tokens(site, &format!("shipper writer {SHIPPER}\nops admin {ADMIN}\n"));
        site.set("VIGIL_INSECURE_HTTP", "true");
        site.start();
    }
    leaver.wait("the tokens arrive", |site| ingest_status(site, SHIPPER) == 200);
    leaver.wait("it has reconnected", |site| get(site, "/v1/cluster", ADMIN).json()["connected"] == 1);
    delete(leaver, "/v1/tokens/shipper");
    let bearer = format!("Bearer {ADMIN}");
    let left = leaver.client().post("/v1/leave", &[("authorization", &bearer)], b"").expect("reachable");
    assert_eq!(left.status, 200, "{}", left.text);

    leaver.wait("it is alone and has no tokens", |site| site.cluster().is_some_and(|it| it["members"] == 1));
    assert_eq!(ingest_status(leaver, SHIPPER), 401);
    let from_afar = leaver.client().get_with("/v1/status", &[], &[("x-forwarded-for", "192.0.2.7")]);
    assert_eq!(from_afar.expect("reachable").status, 401);
}

#[test]
fn a_new_node_of_the_image_is_closed_and_an_existing_one_is_warned() {
    let use_image = |site: &mut Site| {
        let variables =
            include_str!("../../Containerfile").lines().filter_map(|line| line.strip_prefix("ENV ")?.split_once('='));
        variables.filter(|(_, value)| *value == "true").for_each(|(name, value)| site.set(name, value));
    };
    let from_afar = |site: &Site| {
        site.client().get_with("/v1/status", &[], &[("x-forwarded-for", "192.0.2.7")]).expect("reachable").status
    };
    let mut cluster = Cluster::apart(0, &[]);
    let new = cluster.add("new", &[]);
    use_image(new);
    for _ in 0..2 {
        let _unsettled = unsettled("it must be closed as soon as it is ready");
        new.start();
        new.client().ingest(r#"{"message":"local programs need no token"}"#);
        assert_eq!(from_afar(new), 401);
        new.stop();
    }

    let old = cluster.add("old", &[]);
    old.start();
    old.client().ingest(r#"{"message":"before the upgrade"}"#);
    old.stop();
    use_image(old);
    old.start();
    assert_eq!(from_afar(old), 200);
    assert!(old.stop().printed.contains("everyone who reaches this node is an administrator"));
}
