//! Tests of RELP, of senders behind a proxy, and of what senders have under way when a source stops.

use std::io::Write;
use std::path::Path;
use std::sync::Arc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use vigil_ingest::{Format, InputKind, Spec, Transport};

use crate::{TestSource, lines, source, spec, until};

async fn start(input_kind: InputKind, proxy_protocol: bool) -> TestSource {
    let spec = Spec { proxy_protocol, ..spec(input_kind, Some(Transport::Tcp)) };
    TestSource::start(source(spec, Format::Lines), Path::new("/none")).await
}

async fn send(at: &TestSource, bytes: &[u8]) -> TcpStream {
    let mut client = TcpStream::connect(at.address()).await.expect("it listens");
    client.write_all(bytes).await.expect("it reads");
    client
}

async fn responses(mut client: TcpStream) -> String {
    let mut text = String::new();
    client.read_to_string(&mut text).await.expect("it closes in order");
    text
}

// On one thread, the source cannot read between the blocking writes and the stop.
#[tokio::test]
async fn what_was_sent_before_a_stop_is_stored() {
    let at = start(InputKind::Syslog, false).await;
    let kept = Arc::clone(&at.kept);
    let mut accepted = std::net::TcpStream::connect(at.address()).expect("it listens");
    accepted.write_all(lines(0..1).as_bytes()).expect("it reads");
    kept.until(1).await;
    accepted.write_all(lines(1..6).as_bytes()).expect("there is room");
    let mut waiting = std::net::TcpStream::connect(at.address()).expect("it listens");
    waiting.write_all(lines(6..9).as_bytes()).expect("there is room");
    at.stop().await;
    kept.assert_all(9);
}

#[tokio::test]
async fn relp_acknowledges_only_what_is_stored() {
    let at = start(InputKind::Relp, false).await;
    let session = b"1 open 14 relp_version=0\n2 syslog 7 one\ntwo\n3 close 0\n";
    at.kept.refuse(true);
    assert!(!responses(send(&at, session).await).await.contains("2 rsp"));

    at.kept.refuse(false);
    let responses = responses(send(&at, session).await).await;
    assert!(responses.ends_with("commands=syslog\n2 rsp 6 200 OK\n3 rsp 6 200 OK\n0 serverclose 0\n"), "{responses}");
    assert_eq!(at.kept.texts("message"), [("one\ntwo".to_owned(), 1)].into());
    at.stop().await;
}

#[tokio::test]
async fn a_proxy_names_the_sender_and_others_are_turned_away() {
    let at = start(InputKind::Syslog, true).await;
    let headers: [&[u8]; 3] = [
        b"PROXY TCP4 192.0.2.1 192.0.2.9 4000 514\r\n",
        b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\x02\x02\xc0\0\x02\x09\x0f\xa0\x02\x02",
        b"PROXY UNKNOWN\r\n",
    ];
    for (n, header) in headers.into_iter().enumerate() {
        let (first, rest) = header.split_at(9);
        let mut client = send(&at, first).await;
        tokio::task::yield_now().await;
        client.write_all(&[rest, lines(n..n + 1).as_bytes()].concat()).await.expect("it reads");
    }
    send(&at, b"<13>no header\n").await;
    at.kept.until(3).await;
    until(|| at.counted().turned_away == 1, || format!("{:?}", at.counted())).await;
    at.kept.assert_all(3);
    let senders: Vec<String> = at.kept.texts("log.source.address").into_keys().collect();
    assert_eq!(senders, ["127.0.0.1", "192.0.2.1", "192.0.2.2"]);
    at.stop().await;
}
