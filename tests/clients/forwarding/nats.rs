//! Forwarding to a real NATS server, and reading from it.

use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, TIME_LIMIT, eventually, free_port, unsettled};

use super::{expect_distinct, fails_with, first_row, forwarder, warns, write};
use crate::{Daemon, assert_fields, clients};

const TOKEN: &str = "tulip";

fn start(place: &Path, port: u16) -> Daemon {
    let mut command = Command::new(clients().join("nats/root/usr/sbin/nats-server"));
    command.args(["-js", "-a", "127.0.0.1", "-p", &port.to_string(), "--auth", TOKEN, "-sd"]).arg(place);
    Daemon(command.stderr(Stdio::null()).spawn().expect("nats-server can be run"))
}

/// Calls JetStream's API.
fn request(port: u16, subject: &str, body: &Value) -> io::Result<Value> {
    publish(port, &format!("$JS.API.{subject}"), body)
}

/// Returns the answer to a message.
fn publish(port: u16, subject: &str, body: &Value) -> io::Result<Value> {
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    stream.set_read_timeout(Some(TIME_LIMIT))?;
    let login = json!({"auth_token": TOKEN});
    let length = body.to_string().len();
    write!(stream, "CONNECT {login}\r\nSUB reply 1\r\nPUB {subject} reply {length}\r\n{body}\r\n")?;
    let reply = BufReader::new(stream).lines().map_while(Result::ok).find(|line| line.starts_with('{'));
    Ok(serde_json::from_str(&reply.unwrap_or_default())?)
}

#[test]
fn events_pass_through_jetstream_despite_kills_of_all_three() {
    let place = tempfile::tempdir().expect("a directory");
    let port = free_port();
    let server = start(place.path(), port);
    let url = format!("nats://127.0.0.1:{port}");
    let bus = json!({"to": "nats", "url": url, "token": TOKEN, "subject": "vigil.logs", "batch": 100});
    let mut senders = Cluster::with_settings(&[("sender", &json!({"forwarders": {"bus": bus}}).to_string())]);
    let sender = &mut senders.sites[0];
    let call = |site: &Site, subject: &str, body: Value| {
        site.wait_for(subject, |_| request(port, subject, &body).unwrap_or_default(), |it| it["config"].is_object())
    };

    write(sender, 0..1_000);
    sender.wait("it fails", |site| fails_with(site, "bus", "no stream"));
    let hour = Duration::from_secs(3_600).as_nanos() as u64;
    let stream = json!({"name": "LOGS", "subjects": ["vigil.>"], "max_msg_size": 2_000, "duplicate_window": hour});
    call(sender, "STREAM.CREATE.LOGS", stream);
    // By default, what a killed reader had received would come again only after 30 seconds.
    let consumer = json!({
        "durable_name": "vigil-nats", "ack_policy": "explicit", "ack_wait": 2_000_000_000,
        "max_batch": 400, "max_bytes": 100_000,
    });
    call(sender, "CONSUMER.DURABLE.CREATE.LOGS.vigil-nats", json!({"stream_name": "LOGS", "config": consumer}));
    sender.wait("it sends", |site| forwarder(site, "bus")["sent"] != 0);
    drop(server);
    write(sender, 1_000..2_000);
    sender.wait("it fails", |site| fails_with(site, "bus", "connect"));

    let sources = json!({"sources": {"nats": {"url": url, "token": TOKEN, "stream": "LOGS", "format": "ndjson"}}});
    let mut readers = Cluster::with_settings(&[("reader", &sources.to_string())]);
    let reader = &mut readers.sites[0];
    reader.wait("it warns", |site| warns(site, "source `nats`: cannot connect"));
    sender.kill();
    let _server = start(place.path(), port);
    {
        let _unsettled = unsettled("the kill must find the reader in the middle of the stream");
        sender.start();
        reader.wait("the first events arrive", |site| site.client().count("late") > 0);
        reader.kill();
    }
    reader.start();

    sender.client().ingest(&json!({"message": "large ".repeat(500)}).to_string());
    write(sender, 2_000..2_010);
    expect_distinct(reader, "", 2_010);
    let time = eventually("the event is stored", || first_row(sender, "n:=7"))["_time"].clone();
    assert_fields(&reader.client().rows("n:=7")[0], &[("_time", time), ("nats.subject", json!("vigil.logs"))]);

    // The large event is named at the target, in the audit log and among the node's problems.
    sender.wait_equal(1, |site| forwarder(site, "bus")["refused"].take());
    let id =
        eventually("the event is stored", || first_row(sender, "large"))["_id"].as_str().expect("an id").to_owned();
    reader.wait("the notice arrives", |site| {
        json!(site.client().rows("vigil.notice:=refused")).to_string().contains(&id)
    });
    let audit = [("q", "event.action:=forwarder.refused"), ("class", "audit")];
    sender.wait("it is audited", |site| site.whole_answer("/v1/query", &audit).to_string().contains(&id));
    sender.wait("it warns", |site| warns(site, "vigil.member.forwarding"));

    // Even a forwarder that has lost its position adds no event twice, only the notice.
    sender.kill();
    std::fs::remove_file(sender.dir.join("subscriptions/feed.forward.bus.logs.json")).expect("the position");
    sender.start();
    sender.wait_equal(2_010, |site| forwarder(site, "bus")["sent"].take());
    assert_eq!(call(sender, "STREAM.INFO.LOGS", json!({}))["state"]["messages"], 2_012);

    // A consumer that gives up on messages is not used, and one that has no room for a message is reported.
    let mut sources = json!({});
    for limit in ["max_deliver", "max_bytes"] {
        let config = json!({"durable_name": limit, "ack_policy": "explicit", limit: 1});
        call(
            sender,
            &format!("CONSUMER.DURABLE.CREATE.LOGS.{limit}"),
            json!({"stream_name": "LOGS", "config": config}),
        );
        sources[limit] = json!({"input": "nats", "url": url, "token": TOKEN, "stream": "LOGS", "consumer": limit});
    }
    reader.write_settings(&json!({"sources": sources}).to_string());
    reader.wait("it warns", |site| warns(site, "exists with `max_deliver`"));
    reader.wait("it warns", |site| warns(site, "the next message has more than"));
}

#[test]
fn messages_that_a_stream_discards_unread_are_reported_and_others_are_not() {
    let place = tempfile::tempdir().expect("a directory");
    let port = free_port();
    let server = start(place.path(), port);
    let source = |subject: &str| {
        let url = format!("nats://127.0.0.1:{port}");
        json!({"input": "nats", "url": url, "token": TOKEN, "stream": "SHOP", "subject": subject, "format": "ndjson"})
    };
    let settings = json!({"sources": {"all": source("shop.>"), "paid": source("shop.paid")}}).to_string();
    let mut cluster = Cluster::with_settings(&[("a", &settings), ("b", &settings)]);
    let stream = json!({"name": "SHOP", "subjects": ["shop.>"], "max_msgs": 20});
    let create = |_: &Site| request(port, "STREAM.CREATE.SHOP", &stream).unwrap_or_default();
    cluster.sites[0].wait_for("the stream", create, |answer| answer["config"].is_object());
    let send = |numbers: std::ops::Range<u64>| {
        for n in numbers {
            let subject = if n % 2 == 0 { "shop.paid" } else { "shop.seen" };
            publish(port, subject, &json!({"n": n, "message": format!("{n} is late")})).expect("it is stored");
        }
    };
    let is_acknowledged = |consumer: &str| {
        let info = request(port, &format!("CONSUMER.INFO.SHOP.{consumer}"), &json!({})).unwrap_or_default();
        info["num_pending"] == 0 && info["num_ack_pending"] == 0
    };

    // Both members share both consumers, and one of those skips every other message.
    send(0..20);
    expect_distinct(&cluster.sites[0], "source:=all", 20);
    expect_distinct(&cluster.sites[0], "source:=paid", 10);
    eventually("all is acknowledged", || is_acknowledged("vigil-all") && is_acknowledged("vigil-paid"));
    cluster.wait_in_step();
    assert_eq!(cluster.sites[0].client().count("event.dataset:=nats.problem"), 0);

    for site in &mut cluster.sites {
        site.stop();
    }
    send(20..80);
    let site = &mut cluster.sites[0];
    site.start();
    for (query, lost) in
        [("source:=all event.action:=sequence_gap", 40), ("source:=paid event.action:=possible_gap", 0)]
    {
        assert_eq!(eventually("the gap is reported", || first_row(site, query))["nats.lost"], lost);
    }
    assert!(site.doctor("state").to_string().contains("source `all`: the stream discarded 40 unread messages"));
    let status = site.client().get("/v1/status", &[]).expect("the node answers").json();
    let sources = status["ingest"]["sources"].as_array().expect("a list");
    let lost = |name: &str| sources.iter().find(|source| source["name"] == name).map(|it| it["turned_away"].clone());
    assert_eq!(["all", "paid"].map(lost), [Some(json!(40)), Some(json!(0))]);

    // A purge moves the consumer's position on the server.
    eventually("all is acknowledged", || is_acknowledged("vigil-all"));
    site.stop();
    send(80..87);
    assert_eq!(request(port, "STREAM.PURGE.SHOP", &json!({})).expect("it answers")["success"], true);
    send(87..90);
    site.start();
    eventually("the gap is reported", || first_row(site, "source:=all event.action:=sequence_gap nats.lost:=7"));

    // A deleted consumer takes its position with it.
    eventually("all is acknowledged", || is_acknowledged("vigil-all"));
    site.stop();
    assert_eq!(request(port, "CONSUMER.DELETE.SHOP.vigil-all", &json!({})).expect("it answers")["success"], true);
    send(90..140);
    site.start();
    let gap = eventually("the gap is reported", || first_row(site, "source:=all event.action:=possible_gap"));
    assert!(gap["message"].to_string().contains("up to 30 unread messages"), "{gap}");

    // A server that restarts forgets that it has skipped expired messages.
    eventually("all is acknowledged", || is_acknowledged("vigil-all"));
    site.stop();
    send(140..145);
    let limit_age = |nanos: u64| {
        let config = json!({"name": "SHOP", "subjects": ["shop.>"], "max_age": nanos});
        assert_eq!(request(port, "STREAM.UPDATE.SHOP", &config).expect("it answers")["config"]["max_age"], nanos);
    };
    let info = |_: &Site| request(port, "STREAM.INFO.SHOP", &json!({})).unwrap_or_default();
    limit_age(1_000_000_000);
    site.wait_for("all have expired", info, |info| info["state"]["messages"] == 0);
    limit_age(0);
    site.start();
    eventually("the gap is reported", || first_row(site, "source:=all nats.lost:=5"));
    drop(server);
    let _server = start(place.path(), port);
    site.wait_for("the server is back", info, |info| info["state"]["last_seq"] == 145);
    send(145..146);
    eventually("the event is stored", || first_row(site, "source:=all n:=145"));
    assert_eq!(site.client().count("source:=all event.dataset:=nats.problem"), 4);
}
