//! Forwarding to a second node, to rsyslog, and to servers that fail or refuse.

use std::collections::BTreeSet;
use std::io::Write;
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use serde_json::{Value, json};
use vigil_tests::spans::Span;
use vigil_tests::{Cluster, ReceivedRequest, Site, eventually, free_port, run, unsettled};

use super::{certificate, expect_distinct, fails_with, first_row, forwarder, warns, write};
use crate::{assert_fields, rsyslog};

fn node(settings: &Value) -> Cluster {
    Cluster::with_settings(&[("site", &settings.to_string())])
}

#[test]
fn a_second_node_gets_everything_through_each_protocol_despite_kills() {
    let place = tempfile::tempdir().expect("a directory");
    let [cert, key] = certificate(place.path());
    let [hec, syslog, relp] = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
    let input = |address| json!({"listen": format!("tls://{address}"), "tls_cert": cert, "tls_key": key});
    let mut targets = node(&json!({"sources": {"hec": input(&hec), "syslog": input(&syslog), "relp": input(&relp)}}));
    let target = &mut targets.sites[0];
    let url = target.node().url.clone();
    let mut senders = node(&json!({"forwarders": {
        "hec": {"to": "hec", "url": format!("https://{hec}"), "ca_file": cert, "batch": 100},
        "elastic": {"to": "elastic", "url": url, "index": "logs", "batch": 100},
        "otlp": {"to": "otlp", "url": url, "batch": 100},
        "syslog": {"to": "syslog", "url": format!("tls://{syslog}"), "ca_file": cert, "format": "message"},
        "relp": {"to": "relp", "url": format!("tls://{relp}"), "ca_file": cert, "format": "message", "batch": 100},
        "spans": {"to": "otlp", "url": url, "class": "traces"},
        "untrusted": {"to": "hec", "url": format!("https://{hec}")},
    }}));
    let sender = &mut senders.sites[0];
    let protocols = ["hec", "elastic", "otlp", "syslog", "relp"];

    // Plain syslog cannot know what a killed server had read but not stored, so the kill waits for its first events.
    write(sender, 0..500);
    expect_distinct(target, "source:=syslog", 500);
    target.kill();
    write(sender, 500..1_500);
    sender.client().export_spans(&[Span::root(7, "shop", 1).with("cart", "full")]);
    protocols.iter().for_each(|name| sender.wait("it fails", |site| fails_with(site, name, "")));
    sender.kill();
    target.start();
    {
        let _unsettled = unsettled("the kill must find it in the middle of its backlog");
        sender.start();
        sender.wait("it sends", |site| forwarder(site, "otlp")["sent"] != 0);
        sender.kill();
    }
    sender.start();

    let original = eventually("the event is stored", || first_row(sender, "n:=777"));
    for name in protocols {
        expect_distinct(target, &format!("source:={name}"), 1_500);
        let copy = &target.client().rows(&format!("source:={name} \"777 is\""))[0];
        assert_fields(copy, &[("message", original["message"].clone()), ("level", json!("warn"))]);
        if !["syslog", "relp"].contains(&name) {
            assert_fields(
                copy,
                &[("n", json!(777)), ("_time", original["_time"].clone()), ("vigil.id", original["_id"].clone())],
            );
        }
    }
    let trace = |site: &Site| site.client().get(&format!("/v1/traces/{:032x}", 7), &[]).expect("an answer").text;
    target.wait_for("the span arrives", trace, |trace| trace.contains("cart"));
    sender.wait("it fails", |site| fails_with(site, "untrusted", "certificate"));
    let test = |name| run(&["forwarders", "test", name, "--url", &sender.node().url]).status.code();
    assert_eq!(["hec", "spans", "untrusted"].map(test), [Some(0), Some(0), Some(1)]);
    let notices = [("q", "name:=vigil.notice"), ("class", "traces")];
    target.wait("the test event is a span", |site| site.whole_answer("/v1/query", &notices)["rows"][0].is_object());
}

#[test]
fn rsyslog_gets_everything_despite_kills() {
    let place = tempfile::tempdir().expect("a directory");
    let [tcp, relp] = [free_port(), free_port()];
    // A ruleset with a direct queue writes each message before it reads or acknowledges further.
    let input = |module: &str, port: u16| {
        format!(
            "module(load=\"{module}\")\n\
             input(type=\"{module}\" address=\"127.0.0.1\" port=\"{port}\" ruleset=\"{module}\")\n\
             ruleset(name=\"{module}\" queue.type=\"direct\") {{ action(type=\"omfile\" file=\"{}\" template=\"line\") }}\n",
            place.path().join(module).display()
        )
    };
    let template = r#"template(name="line" type="string" string="\n%app-name% %syslogseverity-text% %msg%")"#;
    let settings =
        format!("{template}\nmain_queue(queue.type=\"direct\")\n{}{}", input("imtcp", tcp), input("imrelp", relp));
    let received = |module: &str| {
        let text = std::fs::read_to_string(place.path().join(module)).unwrap_or_default();
        let number =
            |line: &str| serde_json::from_str::<Value>(line.strip_prefix("shop warning ")?).ok()?["n"].as_u64();
        text.lines().filter_map(number).collect::<BTreeSet<u64>>().len()
    };
    let daemon = rsyslog::start(place.path(), &settings);
    let mut senders = node(&json!({"forwarders": {
        "tcp": {"to": "syslog", "url": format!("tcp://127.0.0.1:{tcp}"), "batch": 500},
        "relp": {"to": "relp", "url": format!("tcp://127.0.0.1:{relp}"), "batch": 50},
    }}));
    let sender = &mut senders.sites[0];

    write(sender, 0..2_000);
    sender.wait("the first events arrive", |_| received("imtcp") > 0 && received("imrelp") > 0);
    drop(daemon);
    write(sender, 2_000..3_000);
    sender.wait("it fails", |site| fails_with(site, "tcp", ""));
    sender.wait("it fails", |site| fails_with(site, "relp", ""));
    sender.kill();
    let _daemon = rsyslog::start(place.path(), &settings);
    sender.start();
    sender.wait_equal([3_000, 3_000], |_| ["imtcp", "imrelp"].map(received));
}

#[test]
fn a_syslog_server_that_restarts_between_batches_gets_the_last_one_again() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("tcp://{}", listener.local_addr().expect("an address"));
    let server = std::thread::spawn(move || {
        let mut connections = listener.incoming().flatten();
        let mut next = || connections.next().expect("a connection");
        let first = next();
        // A restart breaks the idle connection. Doing that first keeps it ahead of the node's check, however slow this is.
        drop(next());
        std::io::read_to_string(first).expect("the batch that is never stored");
        std::io::read_to_string(next()).expect("a batch")
    });
    let senders = node(&json!({"forwarders": {"out": {"to": "syslog", "url": url, "format": "message"}}}));
    let sender = &senders.sites[0];

    write(sender, 0..1);
    sender.wait("the server gets another batch", |_| server.is_finished());
    assert!(server.join().expect("no panic").contains("order\n0 is"));
    sender.wait("it warns", |site| warns(site, "cannot tell whether its syslog server stored"));
}

#[test]
fn an_otlp_request_with_status_400_is_not_repeated_unless_every_request_gets_it() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    let is_misconfigured = Arc::new(AtomicBool::new(true));
    let kept = Arc::new(AtomicUsize::new(0));
    let (refuses_all, counter) = (is_misconfigured.clone(), kept.clone());
    std::thread::spawn(move || {
        // It changes only after a notice, since a 400 before a notice that is accepted blames the events.
        let mut is_refusing = true;
        for mut stream in listener.incoming().flatten() {
            let Some(request) = ReceivedRequest::read(&stream) else { continue };
            // Like Loki, it keeps the valid events of a request that has an invalid one.
            let is_invalid = is_refusing || request.body.contains("order\n7 is");
            if !is_refusing {
                counter.fetch_add(request.body.matches("late").count(), Ordering::Relaxed);
            } else if request.body.contains("vigil.notice") {
                is_refusing = refuses_all.load(Ordering::Relaxed);
            }
            let status = if is_invalid { 400 } else { 200 };
            // The node may have given up on this request.
            let _ = write!(stream, "HTTP/1.1 {status} Status\r\nConnection: close\r\n\r\n");
        }
    });
    let senders = node(&json!({"forwarders": {"out": {"to": "otlp", "url": url, "compression": "none"}}}));
    let sender = &senders.sites[0];

    write(sender, 0..100);
    sender.wait("it fails", |site| fails_with(site, "out", "refuses every event"));
    is_misconfigured.store(false, Ordering::Relaxed);
    let status = sender.wait_for("it gives up", |site| forwarder(site, "out"), |status| status["refused"] != 0);
    assert_eq!(kept.load(Ordering::Relaxed), 100);
    assert_fields(
        &status,
        &[("refused", json!(100)), ("last_refusal", json!("status 400 (it may have kept some of them)"))],
    );
    sender.wait("it warns", |site| warns(site, "has left out events that its target refuses"));
}
