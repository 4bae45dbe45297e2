//! Tests of calls between members.

use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use vigil_gossip_libp2p::limits::{CALL_PART_BYTES, CALL_REQUEST_BYTES_MAX, CALLS_PER_LINK_MAX};
use vigil_gossip_libp2p::{CallError, CallRefusal, IncomingCall, TransportEvent};

use crate::proxy::{Impairment, Proxy};
use crate::support::{Node, TIME_LIMIT, config, pair, start};

async fn next_call(node: &mut Node) -> Box<IncomingCall> {
    node.wait("call", |event| if let TransportEvent::Call(call) = event { Some(call) } else { None }).await
}

/// Bytes that do not compress, so that they take up the windows of the connection.
fn noise(count: usize) -> Vec<u8> {
    let mut state = 7u64;
    let mut next = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) as u8
    };
    (0..count).map(|_| next()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_and_replies_of_every_size_arrive_whole() {
    let (a, _, mut b, _) = pair().await;
    for size in [0, 1, CALL_PART_BYTES, CALL_PART_BYTES + 1, 2 * CALL_PART_BYTES, 3_000_000] {
        let request = noise(size);
        let mut replies = a.transport.call(b.id(), "echo/1", &request).await.expect("a stream");
        let call = next_call(&mut b).await;
        assert_eq!((call.caller(), call.kind()), (a.id(), "echo/1"));
        let answering = tokio::spawn(call.answer(|request, replies| async move {
            replies.send(request).await?;
            replies.send(b"more".to_vec()).await
        }));
        assert!(replies.next().await == Ok(Some(request)), "{size}");
        assert_eq!(replies.next().await, Ok(Some(b"more".to_vec())));
        assert_eq!(replies.next().await, Ok(None));
        assert_eq!(answering.await.expect("no panic"), Ok(()));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_call_that_did_not_succeed_never_looks_complete() {
    let (a, _, mut b, _) = pair().await;
    let cases = [
        (CallRefusal::UnknownKind, CallError::Unsupported),
        (CallRefusal::Busy, CallError::Busy),
        (CallRefusal::Failed("no disk".into()), CallError::Failed("no disk".into())),
    ];
    for (refusal, expected) in cases {
        let mut replies = a.transport.call(b.id(), "any/1", b"").await.expect("a stream");
        tokio::spawn(next_call(&mut b).await.answer(|_, replies| async move {
            replies.send(b"half".to_vec()).await?;
            Err(refusal)
        }));
        assert_eq!(replies.next().await, Ok(Some(b"half".to_vec())));
        assert_eq!(replies.next().await, Err(expected));
    }
    let mut replies = a.transport.call(b.id(), "any/1", b"").await.expect("a stream");
    drop(next_call(&mut b).await);
    assert!(matches!(replies.next().await, Err(CallError::Broken(_))));

    let too_large = vec![0; CALL_REQUEST_BYTES_MAX + 1];
    let refused = a.transport.call(b.id(), "any/1", &too_large).await.err();
    assert_eq!(refused, Some(CallError::RequestTooLarge(too_large.len())));
    let unlinked = start(config(3)).await;
    assert_eq!(a.transport.call(unlinked.id(), "any/1", b"").await.err(), Some(CallError::Unreachable));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dropping_the_reader_drops_the_handler() {
    let (a, _, mut b, _) = pair().await;
    let replies = a.transport.call(b.id(), "wait/1", b"").await.expect("a stream");
    let (alive, dropped) = oneshot::channel::<()>();
    let answering = tokio::spawn(next_call(&mut b).await.answer(|_, _replies| async move {
        let _alive = alive;
        std::future::pending().await
    }));
    drop(replies);
    assert!(timeout(TIME_LIMIT, dropped).await.expect("in time").is_err());
    assert_eq!(answering.await.expect("no panic"), Err(CallRefusal::Cancelled));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replies_that_nobody_reads_do_not_block_the_link() {
    let (mut a, _, mut b, from_b) = pair().await;
    let reply = noise(3_000_000);
    let (started, mut starts) = mpsc::channel(CALLS_PER_LINK_MAX);
    let mut unread = Vec::new();
    for _ in 0..CALLS_PER_LINK_MAX {
        unread.push(a.transport.call(b.id(), "flood/1", b"").await.expect("a stream"));
        let (reply, started) = (reply.clone(), started.clone());
        tokio::spawn(next_call(&mut b).await.answer(|_, replies| async move {
            replies.send(reply).await?;
            started.send(()).await.map_err(|_| CallRefusal::Cancelled)
        }));
        starts.recv().await;
    }
    // Streams take turns, so without their own limit the replies would fill the window long before these have passed.
    for _ in 0..8 {
        assert!(b.transport.send(from_b, 1, &reply[..1_000_000], 0));
        a.frame().await;
    }
    assert!(unread[0].next().await == Ok(Some(reply)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_later_call_sends_its_request_without_a_round_trip() {
    let mut a = start(config(1)).await;
    let mut b = start(config(2)).await;
    let proxy = Proxy::start(b.address, Impairment { delay: Duration::ZERO, lost_per_million: 0 });
    b.transport.set_members([(a.id(), Vec::new())].into());
    a.transport.set_members([(b.id(), vec![proxy.address.to_string()])].into());
    a.connected().await;
    for is_cut in [false, true] {
        // Without the network, no new stream can be negotiated.
        proxy.cut(is_cut);
        let mut replies = a.transport.call(b.id(), "echo/1", b"ping").await.expect("a stream");
        proxy.cut(false);
        tokio::spawn(next_call(&mut b).await.answer(|request, replies| async move { replies.send(request).await }));
        assert_eq!(replies.next().await, Ok(Some(b"ping".to_vec())));
        assert_eq!(replies.next().await, Ok(None));
    }
}
