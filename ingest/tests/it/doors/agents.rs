//! Wraps lines as agents do, and hands them to the decoders of their protocols.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::{Value, json};
use vigil_ingest::protocols::{bulk, datadog, forward, hec, loki, otlp};
use vigil_ingest::{Asked, Batch, Decoder, DecoderConfig, Format, Writer};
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
    /// `/v1/ingest`, with a body for each file.
    Ingest,
    Pod,
    Syslog,
    Loki,
    Victoria,
}

impl Door {
    pub(super) const OF_AGENTS: [Door; 7] = [
        Door::Filebeat,
        Door::Vector,
        Door::Splunk,
        Door::FluentBitToSplunk,
        Door::Datadog,
        Door::Collector,
        Door::Fluent,
    ];
    /// The doors that store what a file source would.
    pub(super) fn all() -> impl Iterator<Item = Door> {
        Door::OF_AGENTS.into_iter().chain([Door::Ingest, Door::Pod])
    }

    /// The doors whose clients expect their lines back.
    pub(super) const OF_STREAMS: [Door; 2] = [Door::Loki, Door::Victoria];

    /// Returns the level that its agent gives to every line.
    pub(super) fn assumed_level(self) -> Option<&'static str> {
        matches!(self, Door::Datadog | Door::Syslog).then_some("info")
    }

    pub(super) fn send(self, requests: &[Vec<Sent>], source: &DecoderConfig) -> Vec<Stored> {
        if matches!(self, Door::Ingest | Door::Pod) {
            let files = BTreeSet::from_iter(requests.iter().flatten().map(|sent| sent.file));
            return files.into_iter().flat_map(|file| self.send_file(file, requests, source)).collect();
        }
        let format = if matches!(self, Door::Syslog) { Format::Syslog } else { source.format };
        let source = DecoderConfig { request_options: self.options(), format, ..source.clone() };
        let mut batch = Batch::new(Class::Logs);
        let mut writer = Writer::new(source.clone());
        for request in requests.iter().filter(|request| !request.is_empty()) {
            // The requests of the others share no connection.
            if !matches!(self, Door::Fluent | Door::Syslog) {
                writer = Writer::new(source.clone());
            }
            self.decode(&self.body(request), &source, &mut writer, &mut batch);
        }
        Stored::all(&mut batch)
    }

    /// Feeds one file in pieces that end wherever a request does.
    fn send_file(self, file: usize, requests: &[Vec<Sent>], source: &DecoderConfig) -> Vec<Stored> {
        let format = if matches!(self, Door::Pod) { Format::Cri } else { source.format };
        let labels = vec![("log.file.path".to_owned(), path(file))];
        let mut decoder = Decoder::new(DecoderConfig { format, labels, ..source.clone() });
        let mut batch = Batch::new(Class::Logs);
        for request in requests {
            let lines = request.iter().filter(|sent| sent.file == file).map(|sent| match self {
                Door::Pod => as_cri(&sent.line),
                _ => format!("{}\n", sent.line),
            });
            decoder.feed(lines.collect::<String>().as_bytes(), NOW, &mut batch);
        }
        decoder.finish(NOW, &mut batch);
        Stored::all(&mut batch)
    }

    pub(super) fn options(self) -> Option<Arc<Asked>> {
        let (time, message) = match self {
            Door::Filebeat | Door::Vector => ("@timestamp", "message"),
            Door::Victoria => ("_time", "_msg"),
            _ => return None,
        };
        let stream = Vec::from_iter(matches!(self, Door::Victoria).then(|| "path".to_owned()));
        Some(Arc::new(Asked {
            times: vec![time.to_owned()],
            messages: vec![message.to_owned()],
            stream,
            ..Asked::default()
        }))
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
            Door::Syslog => {
                for message in body.split(|byte| *byte == b'\n').filter(|message| !message.is_empty()) {
                    writer.line(message, NOW, batch).expect("a valid message");
                }
            }
            Door::Ingest | Door::Pod => unreachable!("it takes files"),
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
            Door::Syslog | Door::Ingest | Door::Pod => {
                return items.iter().flat_map(|line| [line.as_str().expect("a line"), "\n"]).collect::<String>().into();
            }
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
            Door::Syslog => json!(format!("<14>1 {NOW} web-1 app{} - - [file@1 path=\"{path}\"] {line}", sent.file)),
            Door::Ingest | Door::Pod => json!(line),
            Door::Loki => json!({"stream": {"filename": path}, "values": [[time.unwrap_or(NOW).0.to_string(), line]]}),
            Door::Victoria => json!({"_time": text, "_msg": line, "path": path, "run": "7"}),
        }
    }
}

/// Writes a line as a container runtime does, which splits a long one.
fn as_cri(line: &str) -> String {
    match line.split_at_checked(70) {
        Some((start, rest)) => format!("{NOW} stdout P {start}\n{NOW} stdout F {rest}\n"),
        None => format!("{NOW} stdout F {line}\n"),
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
