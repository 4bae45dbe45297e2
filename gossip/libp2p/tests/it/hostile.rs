//! Tests with misbehaving peers (garbage, floods, silence) and with a slow shell.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_gossip::Goodbye;
use vigil_gossip::limits::LINK_QUEUE_BYTES_MAX;
use vigil_gossip_libp2p::limits::{STRANGERS_MAX, STRANGERS_PER_ADDRESS_MAX, TRANSPORT_EVENTS_MAX};
use vigil_gossip_libp2p::{DialFailure, TransportEvent};

use crate::proxy::{Impairment, Proxy};
use crate::support::{TIME_LIMIT, config, pair, pair_of, start};

const FRAME_BYTES: usize = 512 * 1024;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_shell_pauses_reading_and_loses_nothing() {
    let (a, from_a, mut b, _) = pair().await;
    let total = 120u32;
    let mut sent = 0;
    let mut stuck = 0;
    // b's shell reads nothing, so a's link eventually stops accepting frames too.
    while sent < total && stuck < 20 {
        let waiting = a.transport.stats(from_a).map_or(0, |stats| stats.waiting) as usize;
        if waiting + FRAME_BYTES < LINK_QUEUE_BYTES_MAX / 2 {
            assert!(a.transport.send(from_a, 1, &frame(sent), 0));
            sent += 1;
            stuck = 0;
        } else {
            tokio::time::sleep(Duration::from_millis(10)).await;
            stuck += 1;
        }
    }
    assert!((sent as usize) < total as usize, "somewhere it stops: {sent} frames of half a megabyte were taken");
    assert!(b.events.len() <= TRANSPORT_EVENTS_MAX);
    for number in 0..sent {
        assert_eq!(b.frame().await.2, frame(number), "frame {number}");
    }
}

fn frame(number: u32) -> Vec<u8> {
    // These bytes are incompressible.
    (0..FRAME_BYTES as u32 / 4).flat_map(|place| (place ^ number).wrapping_mul(0x9e37_79b1).to_be_bytes()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_that_takes_nothing_loses_the_link_at_the_limit() {
    let (mut a, from_a, _b, _) = pair().await;
    let mut sent = 0;
    while a.transport.send(from_a, 1, &vec![1; 1_000_000], 0) {
        sent += 1;
        assert!(sent < 1_000, "the queue has an end");
    }
    let (link, goodbye, why) = a.disconnected().await;
    assert_eq!((link, goodbye), (from_a, None));
    assert!(why.contains("not reading fast enough"), "{why}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_non_member_is_refused_with_the_reason() {
    let a = start(config(1)).await;
    let mut b = start(config(2)).await;
    b.knows(&[&a]);
    let failed = |event| if let TransportEvent::DialFailed { failures, .. } = event { Some(failures) } else { None };
    let failures = b.wait("refusal", failed).await;
    assert!(matches!(&failures[..], [DialFailure::Refused { goodbye: Goodbye::NotMember, .. }]), "{failures:?}");
    // It keeps dialling, so an admission on the other side is enough.
    a.knows(&[&b]);
    b.connected().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_of_another_cluster_cannot_connect() {
    let a = start(config(1)).await;
    let mut b =
        start(vigil_gossip_libp2p::TransportConfig { cluster: vigil_model::ClusterId([9; 32]), ..config(2) }).await;
    b.knows(&[&a]);
    let failed = |event| if let TransportEvent::DialFailed { failures, .. } = event { Some(failures) } else { None };
    let failures = b.wait("refusal", failed).await;
    assert!(
        matches!(&failures[..], [DialFailure::Protocol { protocol, .. }] if protocol.contains("/sync/1")),
        "{failures:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_member_is_notified_and_disconnected() {
    let (mut a, _, mut b, _) = pair().await;
    a.knows(&[]);
    assert_eq!(b.disconnected().await.1, Some(Goodbye::Removed));
    a.disconnected().await;
    assert!(a.transport.links().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_that_dial_at_once_have_one_link() {
    for round in 0..4 {
        let mut a = start(config(10 + round)).await;
        let mut b = start(config(20 + round)).await;
        a.knows(&[&b]);
        b.knows(&[&a]);
        let mut ours = a.connected().await.link;
        let mut theirs = b.connected().await.link;
        // A link that is replaced immediately is reported as closed and then as open; frames show which one remains.
        let both = async {
            loop {
                a.transport.send(ours, 1, b"are you there", 0);
                b.transport.send(theirs, 1, b"are you there", 0);
                let mut received_a = false;
                let mut received_b = false;
                while !(received_a && received_b) {
                    tokio::select! {
                        Some(event) = a.events.recv() => match event {
                            TransportEvent::Frame { link, .. } => received_a |= link == ours,
                            TransportEvent::Connected(info) => { ours = info.link; break }
                            _ => {}
                        },
                        Some(event) = b.events.recv() => match event {
                            TransportEvent::Frame { link, .. } => received_b |= link == theirs,
                            TransportEvent::Connected(info) => { theirs = info.link; break }
                            _ => {}
                        },
                    }
                }
                if received_a && received_b {
                    return;
                }
            }
        };
        tokio::time::timeout(TIME_LIMIT, both).await.expect("they agree");
        assert_eq!((a.transport.links().len(), b.transport.links().len()), (1, 1));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flood_of_strangers_leaves_members_alone() {
    let (a, from_a, mut b, _) = pair().await;
    let there = a.address.to_string();
    let mut flood = Vec::new();
    for seed in 0..STRANGERS_PER_ADDRESS_MAX as u8 + 8 {
        let stranger = start(config(100 + seed)).await;
        let there = there.clone();
        flood.push(tokio::spawn(async move { stranger.transport.join(&[there], None, b"x").await }));
    }
    // a's shell responds to no join request. Beyond the quota, non-members are refused immediately.
    let mut refused = 0;
    for attempt in flood {
        refused += usize::from(attempt.await.expect("no panic").is_err());
    }
    assert!(refused >= 8, "{refused} of {STRANGERS_MAX}");
    assert!(a.transport.send(from_a, 1, b"still here", 0));
    assert_eq!(b.frame().await.2, b"still here");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_that_is_cut_ends_by_silence_and_comes_back() {
    let silence = Duration::from_millis(1_500);
    let quick = |seed| vigil_gossip_libp2p::TransportConfig { silence, ..config(seed) };
    let mut a = start(quick(1)).await;
    let mut b = start(quick(2)).await;
    let proxy = Proxy::start(a.address, Impairment { delay: Duration::from_millis(5), lost_per_million: 20_000 });
    a.transport.set_members(BTreeMap::from([(b.id(), vec![])]));
    b.transport.set_members(BTreeMap::from([(a.id(), vec![proxy.address.to_string()])]));
    let link = b.connected().await.link;
    a.connected().await;
    proxy.cut(true);
    assert_eq!(b.disconnected().await.0, link);
    a.disconnected().await;
    proxy.cut(false);
    let link = b.connected().await.link;
    a.connected().await;
    assert!(b.transport.send(link, 1, b"back again", 0));
    assert_eq!(a.frame().await.2, b"back again");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_bandwidth_limit_is_respected() {
    let limited = vigil_gossip_libp2p::TransportConfig { bandwidth: Some(2_000_000), ..config(1) };
    let (a, from_a, mut b, _) = pair_of(limited, config(2)).await;
    let start = std::time::Instant::now();
    for number in 0..4 {
        assert!(a.transport.send(from_a, 1, &frame(number), 0));
    }
    for _ in 0..4 {
        b.frame().await;
    }
    // Two megabytes at 2 MB/s, minus the burst. There is no upper bound, as that depends on the host.
    assert!(start.elapsed() > Duration::from_millis(400), "{:?}", start.elapsed());
}
