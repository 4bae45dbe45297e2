//! Tests that edge nodes and catching up take few bytes, and deliver the same events to every release.

use vigil_tests::{Cluster, Release, Site, test_each_release, unsettled};

use crate::damaged_files::erase;

const EDGE: &str = "profile: edge";
const EVENTS_PER_BLOCK: u64 = 100;
const EVENTS: u64 = 100 * EVENTS_PER_BLOCK;
const ALL_EVENTS: &str = "n:* | sort by n | fields n, _id, _time, pod, message | limit 500";

/// Sends small blocks that all name the same pods, and returns the bytes of their JSON.
fn send_small_blocks(site: &Site, after_each: impl Fn(u64)) -> u64 {
    let line = |n: u64| {
        let pod = vigil_model::Hash::of("pod", &(n % EVENTS_PER_BLOCK).to_le_bytes());
        format!(
            "{{\"n\":{n},\"pod\":\"{pod}\",\"message\":\"the request for the list of orders has been answered\"}}\n"
        )
    };
    let mut bytes = 0;
    for first in (0..EVENTS).step_by(EVENTS_PER_BLOCK as usize) {
        let lines: String = (first..first + EVENTS_PER_BLOCK).map(line).collect();
        site.client().ingest(&lines);
        bytes += lines.len() as u64;
        after_each(first + EVENTS_PER_BLOCK);
    }
    bytes
}

fn stored_events(site: &Site) -> u64 {
    site.client().get("/v1/status", &[]).expect("reachable").json()["storage"]["events"].as_u64().expect("a number")
}

fn received_bytes(site: &Site, from: &str) -> u64 {
    site.peer(from).expect("a peer")["received_bytes"].as_u64().expect("a number")
}

fn assert_received_a_tenth(site: &Site, from: &str, json_bytes: u64) {
    let received = received_bytes(site, from);
    assert!((1..json_bytes / 10).contains(&received), "{received} bytes for {json_bytes}");
}

#[test]
fn an_edge_node_sends_less_than_a_tenth_of_small_blocks() {
    let _unsettled = unsettled("the barrier's messages would count as received bytes");
    let cluster = Cluster::with_settings(&[("hub", ""), ("edge", EDGE)]);
    cluster.wait_same_headers();
    let [hub, edge] = &cluster.sites[..] else { unreachable!() };
    // A hub that fell behind would pull the blocks instead.
    let json_bytes = send_small_blocks(edge, |sent| hub.wait("the block arrives", |hub| stored_events(hub) >= sent));
    assert_received_a_tenth(hub, "edge", json_bytes);
    cluster.same_rows(ALL_EVENTS);
}

#[test]
fn catching_up_takes_less_than_a_tenth_and_keeps_an_erasure() {
    let mut cluster = Cluster::with_settings(&[("hub", "")]);
    let json_bytes = send_small_blocks(&cluster.sites[0], |_| ());
    erase(&cluster.sites[0], 250);
    let _unsettled = unsettled("the barrier's messages would count as received bytes");
    cluster.join_with_settings("late", "");
    cluster.wait_in_step();
    assert_eq!(cluster.sites[1].client().count("n:*"), EVENTS - 1);
    assert_received_a_tenth(&cluster.sites[1], "hub", json_bytes);
    cluster.same_rows(ALL_EVENTS);
}

/// The link is busy for longer than a peer may be silent, and no block arrives within the 15 seconds after which an
/// idle pull is requested again.
#[test]
fn catching_up_at_the_lowest_bandwidth_sends_everything_once() {
    const BLOCKS: u64 = 128;
    const HASHES_PER_BLOCK: u64 = 160;
    const RANDOM_BYTES: u64 = BLOCKS * HASHES_PER_BLOCK * 32;
    let mut cluster = Cluster::with_settings(&[("hub", "peers: {bandwidth: 16KiB}")]);
    for block in 0..BLOCKS {
        let line = |n| format!("{{\"digest\":\"{}\"}}\n", vigil_model::Hash::of("digest", &[block as u8, n as u8]));
        cluster.sites[0].client().ingest(&(0..HASHES_PER_BLOCK).map(line).collect::<String>());
    }
    let _unsettled = unsettled("the test watches it catch up");
    cluster.join_with_settings("late", "");
    let late = &cluster.sites[1];
    late.wait("the transfer begins", |site| received_bytes(site, "hub") > 0);
    for quarters in 1..=4 {
        late.wait("another quarter arrives", |site| {
            let hub = site.peer("hub").expect("a peer");
            assert_ne!(hub["state"], "offline", "{hub}");
            received_bytes(site, "hub") > RANDOM_BYTES / 4 * quarters
        });
    }
    late.wait("it catches up", |site| site.client().count("digest:*") == BLOCKS * HASHES_PER_BLOCK);
    // A new link would have counted from zero.
    let received = received_bytes(late, "hub");
    assert!((RANDOM_BYTES..RANDOM_BYTES * 6 / 5).contains(&received), "{received} bytes for {RANDOM_BYTES}");
}

#[test]
fn large_events_on_a_slow_link_do_not_make_their_sender_look_offline() {
    const EVENTS: u8 = 6;
    let _unsettled = unsettled("the barrier's messages would queue up on the slow link");
    let cluster = Cluster::with_settings(&[("hub", ""), ("edge", "profile: edge\npeers: {bandwidth: 16KiB}")]);
    cluster.wait_same_headers();
    let [hub, edge] = &cluster.sites[..] else { unreachable!() };
    let line = |event: u8| {
        let hashes = (0..1_000_u16).map(|n| vigil_model::Hash::of("blob", &[&[event], &n.to_le_bytes()[..]].concat()));
        format!("{{\"blob\":\"{}\"}}\n", hashes.map(|hash| hash.to_string()).collect::<String>())
    };
    for events in [0..EVENTS / 2, EVENTS / 2..EVENTS] {
        edge.client().ingest(&events.map(line).collect::<String>());
    }
    hub.wait("they arrive", |hub| {
        let edge = hub.peer("edge").expect("a peer");
        assert_ne!(edge["state"], "offline", "{edge}");
        stored_events(hub) >= u64::from(EVENTS)
    });
}

test_each_release!(an_earlier_release_catches_up_with_an_edge_node_and_follows_it);
fn an_earlier_release_catches_up_with_an_edge_node_and_follows_it(release: Release) {
    let mut cluster = Cluster::with_settings(&[("edge", EDGE)]);
    send_small_blocks(&cluster.sites[0], |_| ());
    cluster.join_released(release);
    let [edge, released] = &cluster.sites[..] else { unreachable!() };
    released.wait("it catches up", |site| site.client().count("n:*") == EVENTS);
    send_small_blocks(edge, |_| ());
    released.wait("it follows", |site| site.client().count("n:*") == 2 * EVENTS);
    assert_eq!(released.peer("edge").expect("a peer")["faults"], serde_json::json!({}));
}
