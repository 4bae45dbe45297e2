//! Wraps lines as agents do, and hands them to the decoders of their protocols.

use std::sync::Arc;

use serde_json::{Value, json};
use vigil_ingest::protocols::{bulk, datadog, forward, hec, loki, otlp};
use vigil_ingest::{Asked, Batch, Decoder, DecoderConfig, Writer};
use vigil_model::{Class, Timestamp};

use super::{NOW, Stored};

/// A line that an agent has read.
pub(super) struct Sent {
    pub(super) file: usize,
    pub(super) offset: usize,
    pub(super) line: String,
    /// The time that the agent gives it.
    pub(super) time: Option<Timestamp>,
}

pub(super) fn path(file: usize) -> String {
    format!("/var/log/app/{file}.log")
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Door {
    Filebeat,
    Vector,
    Splunk,
    FluentBitToSplunk,
    Datadog,
    Collector,
    Fluent,
    Loki,
    Victoria,
}

impl Door {
    pub(super) const ALL: [Door; 7] = [
        Door::Filebeat,
        Door::Vector,
        Door::Splunk,
        Door::FluentBitToSplunk,
        Door::Datadog,
        Door::Collector,
        Door::Fluent,
    ];
    /// The doors whose clients expect their lines back.
    pub(super) const OF_STREAMS: [Door; 2] = [Door::Loki, Door::Victoria];

    /// Returns the level that its agent gives to every line.
    pub(super) fn assumed_level(self) -> Option<&'static str> {
        matches!(self, Door::Datadog).then_some("info")
    }

    pub(super) fn send(self, requests: &[Vec<Sent>], source: &DecoderConfig) -> Vec<Stored> {
        let source = DecoderConfig { request_options: self.options(), ..source.clone() };
        let mut batch = Batch::new(Class::Logs);
        let mut writer = Writer::new(source.clone());
        for request in requests.iter().filter(|request| !request.is_empty()) {
            // Only Fluent's requests share a connection.
            if !matches!(self, Door::Fluent) {
                writer = Writer::new(source.clone());
            }
            self.decode(&self.body(request), &source, &mut writer, &mut batch);
        }
        Stored::all(&mut batch)
    }

    pub(super) fn options(self) -> Option<Arc<Asked>> {
        let (time, message) = match self {
            Door::Filebeat | Door::Vector => ("@timestamp", "message"),
            Door::Victoria => ("_time", "_msg"),
            _ => return None,
        };
        Some(Arc::new(Asked { times: vec![time.to_owned()], messages: vec![message.to_owned()], ..Asked::default() }))
    }

    fn decode(self, body: &[u8], source: &DecoderConfig, writer: &mut Writer, batch: &mut Batch) {
        match self {
            Door::Filebeat | Door::Vector => {
                drop(bulk::bulk(body, Some("logs"), writer, NOW, batch).expect("a valid body"))
            }
            Door::Splunk | Door::FluentBitToSplunk => {
                let mut events = hec::Events::new(body);
                while events.next(writer, NOW, batch).expect("a valid body").is_some() {}
            }
            Door::Datadog => _ = datadog::datadog(body, None, writer, NOW, batch).expect("a valid body"),
            Door::Collector => {
                let mut export = otlp::Export::open(otlp::Encoding::Json, body).expect("a valid body");
                while export.next(writer, NOW, batch).is_some() {}
            }
            Door::Fluent => {
                let mut message =
                    forward::Message::read(body, &|_, _| unreachable!()).expect("a valid body").expect("no heartbeat");
                while message.events(writer, NOW, batch) {}
            }
            Door::Loki => _ = loki::json(body, writer, NOW, batch).expect("a valid body"),
            Door::Victoria => {
                let mut decoder = Decoder::of_json_lines(source);
                decoder.feed(body, NOW, batch);
                decoder.finish(NOW, batch);
            }
        }
    }

    pub(super) fn body(self, request: &[Sent]) -> Vec<u8> {
        let items = Vec::from_iter(request.iter().map(|sent| without_nulls(self.item(sent))));
        let lines = |before: &str| items.iter().flat_map(|item| format!("{before}{item}\n").into_bytes()).collect();
        let document = match self {
            Door::Filebeat | Door::Vector => return lines("{\"create\":{}}\n"),
            Door::Splunk | Door::FluentBitToSplunk | Door::Victoria => return lines(""),
            Door::Fluent => return msgpack(&json!(["app", items])),
            Door::Datadog => json!(items),
            Door::Collector => json!({"resourceLogs": [{"scopeLogs": [{"logRecords": items}]}]}),
            Door::Loki => json!({ "streams": items }),
        };
        document.to_string().into_bytes()
    }

    fn item(self, sent: &Sent) -> Value {
        let Sent { offset, line, time, .. } = sent;
        let path = path(sent.file);
        let text = time.map(|time| time.to_string());
        let seconds = time.map(|time| time.millis() / 1_000);
        match self {
            Door::Filebeat => json!({
                "@timestamp": text, "message": line, "log": {"offset": offset, "file": {"path": path}},
                "input": {"type": "filestream"}, "agent": {"type": "filebeat"}, "host": {"name": "web-1"},
            }),
            Door::Vector => json!({"timestamp": text, "message": line, "file": path, "source_type": "file"}),
            Door::Splunk => json!({"time": seconds, "event": format!("{line}\n"), "source": path, "host": "web-1"}),
            Door::FluentBitToSplunk => json!({"time": seconds, "event": {"log": line, "file": path}}),
            Door::Datadog => json!({
                "timestamp": time.map(Timestamp::millis), "message": line, "status": "info", "ddsource": "app",
                "ddtags": format!("filename:{path}"),
            }),
            Door::Collector => json!({
                "timeUnixNano": time.map(|time| time.0.to_string()), "body": {"stringValue": line},
                "attributes": [{"key": "log.file.path", "value": {"stringValue": path}}],
            }),
            Door::Fluent => json!([seconds.unwrap_or(0), {"log": line, "path": path}]),
            Door::Loki => json!({"stream": {"filename": path}, "values": [[time.unwrap_or(NOW).0.to_string(), line]]}),
            Door::Victoria => json!({"_time": text, "_msg": line, "path": path}),
        }
    }
}

fn without_nulls(mut item: Value) -> Value {
    item.as_object_mut().into_iter().for_each(|members| members.retain(|_, value| !value.is_null()));
    item
}

fn msgpack(value: &Value) -> Vec<u8> {
    let head = |tag: u8, length: usize| [&[tag][..], &(length as u32).to_be_bytes()].concat();
    match value {
        Value::Number(number) => head(0xce, number.as_u64().expect("seconds") as usize),
        Value::String(text) => [head(0xdb, text.len()), text.as_bytes().to_vec()].concat(),
        Value::Array(items) => [head(0xdd, items.len()), items.iter().flat_map(msgpack).collect()].concat(),
        Value::Object(members) => {
            let pairs = members.iter().flat_map(|(name, value)| [msgpack(&json!(name)), msgpack(value)].concat());
            [head(0xdf, members.len()), pairs.collect()].concat()
        }
        Value::Null | Value::Bool(_) => unreachable!("no agent here sends it"),
    }
}
