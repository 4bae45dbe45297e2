//! Tests that replicas with the same settings form one cluster from a shared secret.

use serde_json::Value;
use vigil_tests::{Cluster, Site};

use crate::events;
use crate::states::is_waiting_to_join;

const SECRET: &str = "c1f7a09be4d2385671aa90cd3e5f2b84";

/// Returns sites with the same settings, which do not run yet. `node-0` is the founder.
fn replicas(count: usize, scheme: &str, arguments: &[&str]) -> Cluster {
    let mut cluster = Cluster::apart(0, &[]);
    for n in 0..count {
        cluster.add(&format!("node-{n}"), arguments);
    }
    let urls: Vec<String> = cluster.sites.iter().map(|site| format!("{scheme}://{}", site.http())).collect();
    for site in &mut cluster.sites {
        give_secret(site, SECRET);
        site.set("VIGIL_JOIN__URL", &urls.join(","));
        site.set("VIGIL_JOIN__FOUNDER", "node-0");
    }
    cluster
}

fn give_secret(site: &mut Site, secret: &str) {
    let file = site.dir.with_extension("secret");
    std::fs::write(&file, format!("{secret}\n")).expect("writable");
    site.set("VIGIL_JOIN__SECRET_FILE", &file.to_string_lossy());
}

fn start_all(cluster: &mut Cluster) {
    cluster.sites.iter_mut().for_each(Site::spawn);
    cluster.sites.iter().for_each(Site::wait_ready);
}

fn lose_volume(site: &mut Site) {
    site.kill();
    std::fs::remove_dir_all(&site.dir).expect("it is there");
}

fn cluster_id(site: &Site) -> Option<Value> {
    site.cluster().map(|cluster| cluster["cluster"].clone())
}

#[test]
fn only_the_founder_founds_and_it_rejoins_after_losing_its_volume() {
    // Each has a certificate of its own making, which no other node trusts.
    let mut cluster = replicas(3, "https", &["--tls"]);
    cluster.sites[2].set("VIGIL_PROFILE", "edge");
    for site in &mut cluster.sites[1..] {
        site.spawn();
        site.wait("it waits for a member", |site| is_waiting_to_join(site, "no member has admitted it"));
    }
    cluster.sites[0].spawn();
    cluster.sites.iter().for_each(Site::wait_ready);
    let id = cluster_id(&cluster.sites[0]).expect("it answers");
    assert!(cluster.sites.iter().all(|site| cluster_id(site).as_ref() == Some(&id)));
    cluster.sites[0]
        .wait("the edge node is known", |site| site.peer("node-2").is_some_and(|it| it["profile"] == "edge"));
    let status = cluster.sites[0].client().get("/v1/status", &[]).expect("reachable").text;
    assert!(status.contains("edge nodes are full members (1 in all, such as node-2)"), "{status}");
    cluster.sites[0].client().ingest(&events(0..10, "first"));
    cluster.sites[1].wait("the events arrive", |site| site.client().count("host:first") == 10);

    lose_volume(&mut cluster.sites[0]);
    cluster.sites[0].start();
    assert_eq!(cluster_id(&cluster.sites[0]), Some(id));
    cluster.sites[0].wait("its events return", |site| site.client().count("host:first") == 10);
    cluster.sites[0].wait("its status tells it from the lost member", |site| {
        site.client().get("/v1/status", &[]).is_ok_and(|answer| answer.json()["name"] == "node-0-2")
    });
    let printed = cluster.printed();
    assert!(printed.contains("admitted a node with the name of the member node-0"), "{printed}");
    assert!(!printed.contains(SECRET));
}

#[test]
fn a_founder_that_founded_again_rejoins_with_its_events() {
    let mut cluster = replicas(2, "http", &[]);
    start_all(&mut cluster);
    let id = cluster_id(&cluster.sites[1]).expect("it answers");
    cluster.sites[1].stop();
    lose_volume(&mut cluster.sites[0]);
    cluster.sites[0].start();
    assert_ne!(cluster_id(&cluster.sites[0]).as_ref(), Some(&id));
    cluster.sites[0].client().ingest(&events(0..10, "apart"));

    cluster.sites[1].start();
    cluster.sites[1].wait("the events arrive", |site| site.client().count("host:apart") == 10);
    assert_eq!(cluster_id(&cluster.sites[0]), Some(id));
}

#[test]
fn two_clusters_that_cannot_merge_are_reported() {
    let mut cluster = replicas(3, "http", &[]);
    cluster.sites[..2].iter_mut().for_each(Site::start);
    cluster.sites[1].stop();
    lose_volume(&mut cluster.sites[0]);
    for n in [0, 2, 1] {
        cluster.sites[n].start();
    }
    cluster.sites[1].wait("it warns", |site| {
        site.client().get("/v1/status", &[]).is_ok_and(|status| status.text.contains("form two clusters"))
    });
    assert_eq!(cluster_id(&cluster.sites[0]), cluster_id(&cluster.sites[2]));
}

#[test]
fn another_secret_neither_joins_nor_founds_and_a_return_is_reported() {
    let mut cluster = replicas(2, "http", &[]);
    start_all(&mut cluster);
    lose_volume(&mut cluster.sites[0]);
    assert_eq!(cluster.sites[1].delete("/v1/peers/node-0?now=true").0, 200);

    let founder = &mut cluster.sites[0];
    give_secret(founder, "too short");
    assert!(founder.refused().contains("fewer than 32 characters"));
    give_secret(founder, &SECRET.replace('c', "d"));
    founder.spawn();
    founder
        .wait("it founds no cluster", |site| is_waiting_to_join(site, "it founds none while a member may be running"));
    founder.wait("it names the secret", |site| is_waiting_to_join(site, "the shared secrets differ"));
    founder.stop();

    give_secret(founder, SECRET);
    founder.start();
    let query = [("q", "event.action:=cluster.admit join.namesake:=removed"), ("class", "audit")];
    let found = cluster.sites[1].client().get("/v1/query", &query).expect("reachable").json();
    assert_eq!(found["rows"][0]["peer.name"], "node-0", "{found}");
}

#[test]
fn an_offer_without_proof_is_not_followed() {
    let mut cluster = replicas(1, "http", &[]);
    cluster.sites[0].start();
    let member = &cluster.sites[0];
    let id = cluster.sites[0].cluster().expect("it answers");
    let (status, refusal) = member.post("/v1/join/offer", r#"{"nonce":"00","proof":"00"}"#);
    assert_eq!((status, &refusal["error"]["code"]), (403, &"secret_refused".into()));

    // Everything in this offer is true, but its author does not know the secret.
    let offer = serde_json::json!({
        "cluster": id["cluster"], "node": id["node"], "addresses": [member.listen()], "members": 1, "proof": "00".repeat(32),
    });
    let url = answer_always(offer.to_string());
    let joiner = cluster.add("node-1", &[]);
    give_secret(joiner, SECRET);
    joiner.set("VIGIL_JOIN__URL", &url);
    joiner.spawn();
    joiner.wait("it distrusts the offer", |site| is_waiting_to_join(site, "does not prove that it knows the secret"));
}

/// Starts a server that gives this response to every request, and returns its address.
fn answer_always(body: String) -> String {
    use std::io::{Read, Write};
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("bound").to_string();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            // The request ends with its JSON object. A client that has gone needs no response.
            let mut request = Vec::new();
            let mut piece = [0; 1_024];
            while let Some(count) = stream.read(&mut piece).ok().filter(|count| *count > 0) {
                request.extend_from_slice(&piece[..count]);
                if request.ends_with(b"}") {
                    break;
                }
            }
            let _ =
                write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        }
    });
    address
}

#[test]
fn incomplete_settings_end_the_start() {
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("node-0", &[]);
    site.set("VIGIL_JOIN__FOUNDER", "node-0");
    assert!(site.refused().contains("`join.founder` also needs `join.url`"));
    site.set("VIGIL_JOIN__URL", "ftp://127.0.0.1:1");
    assert!(site.refused().contains("is not an address"));
    let own = site.http().to_owned();
    site.set("VIGIL_JOIN__URL", &own);
    assert!(site.refused().contains("`join.url` also needs `join.secret_file`"));
    give_secret(site, SECRET);
    site.set("VIGIL_JOIN_TICKET", "vigil1aeaq");
    assert!(site.refused().contains("set only one of"));
}

#[test]
fn the_restricted_secret_admits_only_restricted_members() {
    const RESTRICTED: &str = "5be0d3a7c9184f26b1e7a40c8d92f365";
    let give_restricted = |site: &mut Site, secret: &str| {
        let file = site.dir.with_extension("restricted");
        std::fs::write(&file, secret).expect("writable");
        site.set("VIGIL_JOIN__RESTRICTED_SECRET_FILE", &file.to_string_lossy());
    };
    let mut cluster = replicas(1, "http", &[]);
    cluster.add("shop", &[]);
    let [hub, shop] = &mut cluster.sites[..] else { unreachable!("there are two") };
    give_restricted(hub, SECRET);
    assert!(hub.refused().contains("have the same secret"));
    give_restricted(hub, RESTRICTED);
    hub.start();

    shop.set("VIGIL_JOIN__URL", hub.http());
    give_secret(shop, RESTRICTED);
    shop.spawn();
    shop.wait("it names the secret", |site| is_waiting_to_join(site, "the shared secrets differ"));
    shop.kill();

    shop.set("VIGIL_JOIN__SECRET_FILE", "none");
    give_restricted(shop, RESTRICTED);
    shop.start();
    shop.client().ingest(&events(0..10, "shop"));
    hub.wait("the events arrive", |site| site.client().count("host:shop") == 10);
    assert_eq!(hub.peer("shop").expect("a member")["role"], "restricted");
}
