//! Tests that a member hands over its events before it is removed or leaves, or that the loss is stated.

use std::sync::atomic::{AtomicU64, Ordering};

use vigil_tests::{Cluster, Site, run};

use crate::events;
use crate::remote::failures::{freeze, signal};
use crate::states::is_paused;

const EVENTS: u64 = 2_000;

/// Starts two members. Site-a is full, so it lacks the events that site-b then accepts.
fn with_unsent_events() -> Cluster {
    let mut cluster = Cluster::apart(0, &[]);
    cluster.add("site-a", &[]).set("VIGIL_STORAGE__MAX_DISK", "64MiB");
    cluster.add("site-b", &[]);
    cluster.sites.iter_mut().for_each(Site::start);
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.wait_in_step();
    let a = &cluster.sites[0];
    std::fs::write(a.dir.join("ballast"), vec![0; 65 << 20]).expect("writable");
    a.wait("it is full", |site| site.post("/v1/ingest", "{}").0 == 507);
    cluster.sites[1].client().ingest(&events(0..EVENTS, "b"));
    cluster
}

fn make_room(site: &Site) {
    std::fs::remove_file(site.dir.join("ballast")).expect("it is there");
}

#[test]
fn removal_drains_events_and_the_member_refuses_changes_meanwhile() {
    let cluster = with_unsent_events();
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    let (status, removed) = std::thread::scope(|scope| {
        let client = a.client();
        let removal = scope.spawn(move || client.delete("/v1/peers/site-b").expect("reachable"));
        b.wait("it stops accepting events", is_paused);
        let refusals = [
            b.post("/v1/peers/site-a/rename", r#"{"name":"mine"}"#),
            b.post("/v1/privacy/holds", r#"{"name":"case-7","reason":"asked"}"#),
            b.post("/v1/privacy/erase", r#"{"where":"request","reason":"asked"}"#),
        ];
        make_room(a);
        let answer = removal.join().expect("the request ends");
        for (status, refusal) in refusals {
            assert!(status == 503 && refusal.to_string().contains("use another member"), "{status} {refusal}");
        }
        (answer.status, answer.json())
    });
    assert_eq!((status, &removed["state"], &removed["drained"]), (200, &"removed".into(), &true.into()), "{removed}");
    assert_eq!(a.client().count("request"), EVENTS);
    assert_eq!(removed["warning"], "");
}

#[test]
fn removal_names_the_changes_that_it_voids() {
    let cluster = with_unsent_events();
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    let removed = std::thread::scope(|scope| {
        let client = a.client();
        let removal = scope.spawn(move || client.delete("/v1/peers/site-b").expect("reachable"));
        b.wait("it stops accepting events", is_paused);
        // The pause ends when the removing node stops repeating its request.
        signal(a, "-STOP");
        let hold = r#"{"name":"case-7","reason":"asked"}"#;
        b.wait("it accepts changes again", |site| site.post("/v1/privacy/holds", hold).0 == 200);
        make_room(a);
        signal(a, "-CONT");
        removal.join().expect("the request ends").json()
    });
    let warning = removed["warning"].as_str().unwrap_or_default();
    assert!(warning.contains("are void") && warning.contains("legal hold case-7"), "{removed}");
}

#[test]
fn no_acknowledged_event_is_lost_when_a_busy_member_is_removed() {
    let cluster = Cluster::start(2);
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    cluster.wait_in_step();
    let acknowledged = AtomicU64::new(0);
    std::thread::scope(|scope| {
        for _ in 0..4 {
            let client = b.client();
            let acknowledged = &acknowledged;
            scope.spawn(move || {
                let batch = events(0..50, "b");
                while client.post("/v1/ingest", &[], batch.as_bytes()).expect("reachable").status == 200 {
                    acknowledged.fetch_add(50, Ordering::Relaxed);
                }
            });
        }
        b.wait("events flow", |_| acknowledged.load(Ordering::Relaxed) > 1_000);
        let removed = run(&["peers", "remove", "site-b", "-y", "--url", &a.node().url]);
        assert!(removed.status.success(), "{}", String::from_utf8_lossy(&removed.stderr));
    });
    assert_eq!(a.client().count("request"), acknowledged.into_inner());
}

#[test]
fn a_removal_that_cannot_drain_needs_now_and_states_the_loss() {
    let cluster = with_unsent_events();
    let a = &cluster.sites[0];
    let (status, refused) = a.delete("/v1/peers/site-b");
    assert_eq!(status, 409, "{refused}");
    assert!(refused.to_string().contains("not_drained"), "{refused}");
    assert_ne!(a.peer("site-b").expect("a member")["state"], "removed");
    let (status, removed) = a.delete("/v1/peers/site-b?now=true");
    assert_eq!((status, &removed["lost_events"]), (200, &EVENTS.into()), "{removed}");
}

#[test]
fn removing_an_offline_member_says_what_may_be_lost() {
    let mut cluster = Cluster::start(2);
    cluster.wait_in_step();
    cluster.sites[1].stop();
    let a = &cluster.sites[0];
    let removed = run(&["peers", "remove", "site-b", "-y", "--url", &a.node().url]);
    let said = String::from_utf8_lossy(&removed.stderr);
    assert!(removed.status.success() && said.contains("loses whatever it accepted after"), "{said}");
}

#[test]
fn a_member_that_has_only_just_stopped_is_removed_like_an_offline_one() {
    let cluster = Cluster::start(2);
    cluster.wait_in_step();
    freeze(&cluster.sites[1]);
    let removed = run(&["peers", "remove", "site-b", "-y", "--url", &cluster.sites[0].node().url]);
    signal(&cluster.sites[1], "-CONT");
    let said = String::from_utf8_lossy(&removed.stderr);
    assert!(removed.status.success() && said.contains("loses whatever it accepted after"), "{said}");
}

#[test]
fn a_member_that_leaves_hands_over_its_events_first() {
    let cluster = with_unsent_events();
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    let left = std::thread::scope(|scope| {
        let client = b.client();
        let leaving = scope.spawn(move || client.post("/v1/leave", &[], b"").expect("reachable"));
        b.wait("it stops accepting events", is_paused);
        make_room(a);
        leaving.join().expect("the request ends")
    });
    assert_eq!((left.status, &left.json()["drained"]), (200, &true.into()), "{}", left.text);
    assert_eq!(a.client().count("request"), EVENTS);
}

#[test]
fn a_lossless_removal_leaves_a_member_that_cannot_confirm_its_handover() {
    let mut cluster = Cluster::start(2);
    cluster.sites[1].stop();
    let [a, b] = &mut cluster.sites[..] else { unreachable!() };
    let (status, refused) = a.delete("/v1/peers/site-b?lossless=true");
    assert!(status == 409 && refused.to_string().contains("not_drained"), "{status} {refused}");

    b.start();
    a.wait("b is back", |a| a.peer("site-b").is_some_and(|peer| peer["state"] == "in step"));
    assert_eq!(a.delete("/v1/peers/site-b?lossless=true").1["drained"], true);
}
