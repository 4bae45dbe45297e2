//! The protocols of agents, exporters and the kernel. Whatever they store must be a valid record.

use std::collections::BTreeSet;

use vigil_flows::Collector;
use vigil_host::metrics::{Readings, TABLES, mounts};
use vigil_host::{connector, logins, processes, sockets};
use vigil_ingest::protocols::otlp::{Encoding, Export};
use vigil_ingest::protocols::wef::Forwarded;
use vigil_ingest::protocols::{alertmanager, bulk, datadog, forward, gelf, hec, loki, relp};
use vigil_ingest::{Batch, DecoderConfig, Writer};
use vigil_metrics::exposition::{Entry, Format, ParseError, Parser};
use vigil_metrics::remote_write::{self, Version};
use vigil_model::{Class, Record};
use vigil_wef::{Bookmark, Item, Message, Request};

use crate::{NOW, parts};

const ENCODINGS: [Encoding; 2] = [Encoding::Protobuf, Encoding::Json];
const SENDER: [u8; 4] = [192, 0, 2, 1];

fn store<T>(class: Class, decode: impl FnOnce(&mut Writer, &mut Batch) -> T) {
    let mut batch = Batch::new(class);
    decode(&mut Writer::new(DecoderConfig::default()), &mut batch);
    for record in batch.take_rest().iter().flat_map(|records| records.iter_raw()) {
        Record::validate(record).expect("what is kept is a record");
    }
}

pub(crate) fn loki(body: &[u8]) {
    store(Class::Logs, |writer, batch| loki::protobuf(body, writer, NOW, batch));
    store(Class::Logs, |writer, batch| loki::json(body, writer, NOW, batch));
}

pub(crate) fn bulk(body: &[u8]) {
    store(Class::Logs, |writer, batch| bulk::bulk(body, None, writer, NOW, batch));
}

/// Both protocols send a list in JSON, and share its parser.
pub(crate) fn datadog_and_alertmanager(body: &[u8]) {
    store(Class::Logs, |writer, batch| datadog::datadog(body, None, writer, NOW, batch));
    store(Class::Logs, |writer, batch| alertmanager::alertmanager(body, writer, NOW, batch));
}

pub(crate) fn hec(body: &[u8]) {
    let mut events = hec::Events::new(body).finding_time(true);
    store(Class::Logs, |writer, batch| while let Ok(Some(_)) = events.next(writer, NOW, batch) {});
}

pub(crate) fn forward(bytes: &[u8]) {
    let _ = forward::Ping::read(bytes);
    let Ok(Some(length)) = forward::Messages::default().next(bytes) else { return };
    let Ok(Some(mut message)) = forward::Message::read(&bytes[..length], &|_, packed| Ok(packed.to_vec())) else {
        return;
    };
    store(Class::Logs, |writer, batch| while message.events(writer, NOW, batch) {});
    let _ = message.ack();
}

/// The frames of RELP, and the chunks of GELF.
pub(crate) fn framing(bytes: &[u8]) {
    let mut unread = bytes;
    while let Ok((frame, rest)) = relp::Frame::split(unread) {
        let _ = frame.response();
        unread = rest;
    }
    let mut chunks = gelf::Chunks::default();
    for datagram in parts(bytes) {
        let _ = chunks.feed(SENDER.into(), datagram, NOW);
    }
}

/// Logs and spans.
pub(crate) fn otlp(body: &[u8]) {
    for encoding in ENCODINGS {
        let exports =
            [(Class::Logs, Export::open(encoding, body)), (Class::Traces, Export::open_traces(encoding, body))];
        for (class, export) in exports {
            let Ok(mut export) = export else { continue };
            store(class, |writer, batch| while export.next(writer, NOW, batch).is_some() {});
        }
    }
}

pub(crate) fn otlp_metrics(body: &[u8]) {
    for encoding in ENCODINGS {
        let _ = vigil_metrics::otlp::decode(encoding, body, &[], &mut |_| true);
    }
}

pub(crate) fn remote_write(body: &[u8]) {
    for version in [Version::V1, Version::V2] {
        let _ = remote_write::decode(version, body, &mut |_| true);
    }
}

/// Every sample has a name and distinct labels, and every error names a line.
pub(crate) fn exposition(body: &[u8]) {
    let lines = body.split(|byte| *byte == b'\n').count();
    for format in [Format::Text, Format::OpenMetrics] {
        if let Err(error) = check_samples(body, format) {
            assert!((1..=lines).contains(&error.line), "{error}");
        }
    }
}

fn check_samples(body: &[u8], format: Format) -> Result<(), ParseError> {
    let mut parser = Parser::new(body, format)?;
    while let Some(entry) = parser.next_entry()? {
        let Entry::Sample(sample) = entry else { continue };
        let names: BTreeSet<&str> = sample.labels.iter().map(|(name, _)| &**name).collect();
        assert!(!sample.name.is_empty() && !names.contains(""));
        assert_eq!(names.len(), sample.labels.len());
    }
    Ok(())
}

/// Takes several datagrams, since templates outlast theirs. Each follows a byte that says how much time has passed.
pub(crate) fn flows(input: &[u8]) {
    let mut collector = Collector::default();
    let mut now = NOW;
    for (pause, datagram) in parts(input).filter_map(<[u8]>::split_first) {
        now = now.plus_millis(i64::from(*pause) * 10_000);
        let _ = collector.receive((SENDER, 2055).into(), datagram, now);
        while collector.decode_set(|flow| {
            flow.time();
            flow.fields(&mut |_, _| ());
        }) {}
        collector.problems(now).iter().for_each(|problem| problem.fields(&mut |_, _| ()));
    }
    collector.close();
}

/// A request of Windows Event Forwarding. The input is also tried as what follows the first symbol of SLDC.
pub(crate) fn wef(body: &[u8]) {
    let _ = vigil_wef::decode(&[&[0xff, 0xa8], body].concat());
    let Ok(text) = vigil_wef::decode(body) else { return };
    let Ok(request) = Request::parse(&text) else { return };
    request.acknowledgement();
    if let Some(Ok(positions)) = request.bookmark.as_ref().map(Bookmark::positions) {
        assert_eq!(positions.skips_since(&positions), []);
    }
    let Message::Events(items) = &request.message else { return };
    let mut forwarded = Forwarded::new(DecoderConfig::default(), "machine", "subscription");
    store(Class::Logs, |_, batch| {
        for item in items {
            if let Item::Event(xml) = item {
                forwarded.event(xml, NOW, batch);
            }
        }
    });
}

/// What the kernel says about processes, sockets, logins and its counters.
pub(crate) fn host(bytes: &[u8]) {
    let _ = connector::Notices::default().parse(bytes);
    let _ = logins::Sessions::default().take(bytes);
    let _ = logins::failure(bytes);
    let text = String::from_utf8_lossy(bytes);
    let _ = processes::parse_status(&text);
    let _ = processes::Stat::parse(&text);
    let _ = vigil_host::Users::parse(&text);
    let _ = mounts::parse(&text, mounts::View::Sandbox, "/host");
    sockets::parse(sockets::Protocol::Tcp, &text).for_each(drop);
    for table in TABLES {
        (table.parse)(&text, &mut Readings::new(4_096));
    }
}
