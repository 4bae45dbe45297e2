//! Tests of peer discovery, relays and gossiped announcements.

use std::collections::BTreeMap;

use vigil_gossip_libp2p::{Discovery, TransportConfig, TransportEvent};

use crate::support::{Node, config, start};

async fn node(seed: u8, discovery: Discovery) -> Node {
    start(TransportConfig { discovery, ..config(seed) }).await
}

/// a and c know each other's keys but not addresses. b knows no addresses, but both know b's.
async fn strung(discovery: Discovery) -> (Node, Node, Node) {
    let a = node(1, discovery).await;
    let b = node(2, discovery).await;
    let c = node(3, discovery).await;
    let there = vec![b.address.to_string()];
    b.transport.set_members(BTreeMap::from([(a.id(), vec![]), (c.id(), vec![])]));
    a.transport.set_members(BTreeMap::from([(b.id(), there.clone()), (c.id(), vec![])]));
    c.transport.set_members(BTreeMap::from([(b.id(), there), (a.id(), vec![])]));
    (a, b, c)
}

async fn linked_to(node: &mut Node, peer: vigil_model::NodeId) -> String {
    let wanted = |event| match event {
        TransportEvent::Connected(info) if info.peer == peer => Some(info.path),
        _ => None,
    };
    node.wait("link", wanted).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kademlia_finds_a_member_through_another() {
    let (mut a, _b, c) = strung(Discovery { kademlia: true, ..Discovery::default() }).await;
    let path = linked_to(&mut a, c.id()).await;
    assert!(!path.contains("relayed"), "{path}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_is_reached_through_a_relay() {
    let (mut a, _b, c) = strung(Discovery { relay: true, ..Discovery::default() }).await;
    let path = linked_to(&mut a, c.id()).await;
    // Through the relay, or directly if hole punching succeeded first.
    assert!(path.starts_with("/p2p/") || path.contains("relayed") || path.contains("127.0.0.1"), "{path}");
}

/// Only hole punching can give a the address of c. There is no NAT between them here.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hole_punching_replaces_a_relayed_link() {
    let (mut a, _b, c) = strung(Discovery { relay: true, ..Discovery::default() }).await;
    while linked_to(&mut a, c.id()).await != c.address.to_string() {}
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn valid_announcements_are_relayed() {
    let discovery = Discovery { gossipsub: true, ..Discovery::default() };
    let (mut a, mut b, mut c) = strung(discovery).await;
    linked_to(&mut a, b.id()).await;
    linked_to(&mut c, b.id()).await;
    // The mesh takes a moment to form. Announcements are best effort, so they are repeated.
    let hub = b.transport.clone();
    let judging = tokio::spawn(async move {
        while let Some(event) = b.events.recv().await {
            if let TransportEvent::Announcement { bytes, outcome, .. } = event {
                if bytes.starts_with(b"good") { outcome.good() } else { outcome.bad() }
            }
        }
    });
    let mut number = 0u32;
    let received = async {
        loop {
            number += 1;
            a.transport.publish(format!("bad {number}").into_bytes());
            a.transport.publish(format!("good {number}").into_bytes());
            let soon = tokio::time::sleep(std::time::Duration::from_millis(100));
            tokio::select! {
                () = soon => {}
                Some(event) = c.events.recv() => {
                    if let TransportEvent::Announcement { bytes, outcome, .. } = event {
                        outcome.good();
                        return bytes;
                    }
                }
            }
        }
    };
    let first = tokio::time::timeout(crate::support::TIME_LIMIT, received).await.expect("it spreads");
    assert!(first.starts_with(b"good"), "what the node between refused has not come through");
    assert!(!hub.publish(vec![0; 10_000]), "too long for a hint");
    judging.abort();
}

/// A burst is read at once, so the size limit must apply to each announcement rather than to the read buffer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_burst_of_announcements_does_not_silence_the_mesh() {
    let discovery = Discovery { gossipsub: true, ..Discovery::default() };
    let (mut a, mut b, _c) = strung(discovery).await;
    linked_to(&mut a, b.id()).await;
    let received = async {
        let mut seen = std::collections::BTreeSet::new();
        for round in 0u32.. {
            for number in 0..20u32 {
                let mut announcement = vec![b'x'; 1_500];
                announcement[..8].copy_from_slice(&[round.to_le_bytes(), number.to_le_bytes()].concat());
                a.transport.publish(announcement);
            }
            let until = tokio::time::Instant::now() + std::time::Duration::from_millis(200);
            while let Ok(Some(event)) = tokio::time::timeout_at(until, b.events.recv()).await {
                if let TransportEvent::Announcement { bytes, outcome, .. } = event {
                    outcome.good();
                    seen.insert(bytes[..8].to_vec());
                }
            }
            // Two whole bursts: if one had broken the connection, no other would follow.
            if seen.len() >= 40 {
                return;
            }
        }
    };
    tokio::time::timeout(crate::support::TIME_LIMIT, received).await.expect("bursts are received");
}
