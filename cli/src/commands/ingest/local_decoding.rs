//! Decodes formats that are not passed to the node into NDJSON, on the client.

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_index::OwnedValue;
use vigil_ingest::{Batch, Decision, Decoder, DecoderConfig, Event, Format, Pipeline, Shown};
use vigil_model::{Class, Record, Records};

use super::ReadOptions;

/// Decodes one input. Pipeline stages run on the node.
pub(super) struct Decoding {
    decoder: Decoder,
    batch: Batch,
    /// Line numbers of the events decoded since the last `take`. Bounded by the size of a piece of input.
    lines: Arc<Mutex<Vec<u64>>>,
    /// Tracks whether the first events have the requested time field.
    timing: Arc<Mutex<Option<TimeFieldCheck>>>,
    /// Number of rejected lines already returned.
    rejected: u64,
    /// Whether the input paused before its format was clear.
    paused_early: bool,
    /// The first bytes of the input, and the decoder config.
    head: Vec<u8>,
    decoder_config: DecoderConfig,
}

/// Checks events for the requested time field.
#[derive(Default)]
struct TimeFieldCheck {
    field: String,
    events: usize,
    missing: usize,
    /// Field names of the first event.
    others: Vec<String>,
}

impl TimeFieldCheck {
    fn observe(&mut self, event: &Event<'_>) {
        let missing = event.time_assumed && !event.fields.contains(&self.field);
        if self.events == 0 {
            let own = |name: &&str| !matches!(*name, "parse_error" | "source");
            self.others = event.fields.iter().map(|(name, _)| name).filter(own).map(str::to_owned).collect();
        }
        self.events += 1;
        self.missing += usize::from(missing);
    }
}

/// Number of leading bytes examined for assumptions.
const HEAD_BYTES: usize = 64 * 1024;
/// Maximum number of fields listed when the time field is missing.
const FIELDS_NAMED: usize = 20;

/// Result of decoding some bytes.
#[derive(Debug, Default)]
pub(super) struct Decoded {
    /// Each event as a JSON object, with its line number in the input.
    pub(super) events: Vec<(u64, Vec<u8>)>,
    /// Line number and reason of each rejected line.
    pub(super) rejects: Vec<(u64, String)>,
}

/// Returns whether this format is decoded locally. JSON and plain lines are sent unchanged.
pub(super) fn is_decoded(format: Format) -> bool {
    use Format::{Detect, Json, JsonArray, JsonObjects, Lines, Ndjson};
    !matches!(format, Detect | Json | JsonArray | JsonObjects | Lines | Ndjson)
}

impl Decoding {
    pub(super) fn new(reading: &ReadOptions) -> Decoding {
        let decoder_config = DecoderConfig {
            format: reading.format,
            time_field: reading.time_field.clone(),
            time_form: reading.time_format.as_deref().map(Arc::from),
            message_field: reading.message_field.clone(),
            formats: Arc::clone(&reading.settings.formats),
            zone: reading.settings.zone.clone(),
            dates: reading.settings.dates.clone(),
            encoding: reading.settings.encoding,
            original: reading.settings.original,
            // Lines of other formats between objects are events, too.
            lenient: true,
            pipeline: Pipeline::none(),
            ..DecoderConfig::default()
        };
        let mut decoder = Decoder::new(decoder_config.clone());
        let lines = Arc::new(Mutex::new(Vec::new()));
        let read = Arc::clone(&lines);
        let timing = Arc::new(Mutex::new(
            reading.time_field.clone().map(|field| TimeFieldCheck { field, ..TimeFieldCheck::default() }),
        ));
        let timed = Arc::clone(&timing);
        decoder.explain(Box::new(move |shown, event| {
            if let Shown::Parsed { line, .. } = shown {
                read.lock().push(line);
                timed.lock().iter_mut().for_each(|timing| timing.observe(event));
            }
        }));
        Decoding {
            decoder,
            batch: Batch::new(Class::Logs),
            lines,
            timing,
            rejected: 0,
            paused_early: false,
            head: Vec::new(),
            decoder_config,
        }
    }

    /// Returns the result of format detection.
    pub(super) fn decision(&self) -> Option<&Decision> {
        self.decoder.decision()
    }

    /// Returns whether the input is plain text so far, but may be only the banner of a program that logs later.
    pub(super) fn may_be_banner(&self) -> bool {
        self.paused_early && self.decoder.format() == Format::Lines
    }

    /// Returns whether the input is in an encoding other than UTF-8, which the node could not read.
    pub(super) fn recodes(&self) -> bool {
        self.decoder.recodes()
    }

    /// Fails if the requested time field does not exist. Only the first events are checked.
    pub(super) fn check_time_field(&mut self) -> io::Result<()> {
        let mut timing = self.timing.lock();
        let Some(TimeFieldCheck { field, events, missing, others }) = timing.take_if(|timing| timing.events > 0) else {
            return Ok(());
        };
        if missing < events {
            return Ok(());
        }
        let near = vigil_model::nearest(&field, others.iter().map(String::as_str));
        let all = || format!("there are: {}", others.iter().take(FIELDS_NAMED).cloned().collect::<Vec<_>>().join(", "));
        let hint = near.map_or_else(all, |near| format!("did you mean `{near}`?"));
        Err(io::Error::new(io::ErrorKind::InvalidData, format!("no event has the time field `{field}`; {hint}")))
    }

    /// Returns the assumptions made to parse the first bytes.
    pub(super) fn assumptions(&self) -> Vec<String> {
        vigil_ingest::assumptions(&self.head, &self.decoder_config, vigil_runtime::now())
    }

    /// Decodes the next bytes.
    pub(super) fn feed(&mut self, bytes: &[u8]) {
        let room = HEAD_BYTES.saturating_sub(self.head.len()).min(bytes.len());
        self.head.extend_from_slice(&bytes[..room]);
        self.decoder.feed(bytes, vigil_runtime::now(), &mut self.batch);
    }

    /// Signals that no input has arrived for a while.
    pub(super) fn idle(&mut self) {
        if self.decoder.decision().is_none() {
            self.decoder.keep_detecting();
            self.paused_early = true;
        }
        self.decoder.idle(vigil_runtime::now(), &mut self.batch);
    }

    /// Forces format detection, because no more input will arrive.
    pub(super) fn settle(&mut self) {
        self.decoder.settle(vigil_runtime::now(), &mut self.batch);
    }

    /// Returns the events and rejects decoded since the last call.
    pub(super) fn take(&mut self) -> Decoded {
        let records = self.batch.take_rest();
        let rejects = self.take_rejects();
        let mut lines = std::mem::take(&mut *self.lines.lock());
        let count = records.iter().map(Records::len).sum::<usize>();
        // An event that does not fit in a record was parsed before it was rejected.
        for (line, _) in &rejects {
            if lines.len() > count
                && let Some(at) = lines.iter().position(|read| read == line)
            {
                lines.remove(at);
            }
        }
        lines.resize(count, 0);
        let written = records.iter().flat_map(Records::iter).map(|record| written(&record.expect("made just now")));
        Decoded { events: lines.into_iter().zip(written).collect(), rejects }
    }

    /// Ends the input and returns the remaining events.
    pub(super) fn finish(mut self) -> io::Result<Decoded> {
        let Decoding { decoder, batch, .. } = &mut self;
        let spare = Decoder::new(DecoderConfig {
            format: Format::Lines,
            pipeline: Pipeline::none(),
            ..DecoderConfig::default()
        });
        std::mem::replace(decoder, spare).finish(vigil_runtime::now(), batch);
        self.check_time_field()?;
        Ok(self.take())
    }

    /// Returns the new rejects, including those that the decoder only counts.
    fn take_rejects(&mut self) -> Vec<(u64, String)> {
        let all = self.batch.rejects();
        let named = all.named().iter().map(|reject| (reject.line, reject.reason.clone()));
        let unnamed = std::iter::repeat((0, "as the lines before".to_owned()));
        let from = self.rejected as usize;
        let to = all.count() as usize;
        self.rejected = all.count();
        named.chain(unnamed).take(to).skip(from).collect()
    }
}

/// Serializes a record as a JSON object: its time, unless that is the arrival time, and its fields.
fn written(record: &Record<'_>) -> Vec<u8> {
    let mut out = vec![b'{'];
    if !record.time_assumed() {
        member("_time", &OwnedValue::Str(record.time().to_string()), &mut out);
    }
    for (name, value) in record.fields() {
        member(name, &OwnedValue::from(value), &mut out);
    }
    out.push(b'}');
    out
}

/// Adds a member to an object that is being written.
pub(super) fn member(name: &str, value: &OwnedValue, out: &mut Vec<u8>) {
    if out.len() > 1 {
        out.push(b',');
    }
    OwnedValue::Str(name.to_owned()).write_json(out);
    out.push(b':');
    value.write_json(out);
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    fn decoded(format: Format, body: &[u8]) -> String {
        let mut decoding = Decoding::new(&ReadOptions { format, ..ReadOptions::default() });
        decoding.feed(body);
        let mut shown = String::new();
        for part in [decoding.take(), decoding.finish().expect("its time is found")] {
            for (line, event) in part.events {
                shown.push_str(&format!("{line} {}\n", String::from_utf8(event).expect("text")));
            }
            part.rejects.iter().for_each(|(line, why)| shown.push_str(&format!("{line} rejected: {why}\n")));
        }
        shown
    }

    #[test]
    fn decoded_events_keep_their_line_numbers() {
        let body = "203.0.113.9 - ana [01/Aug/2026:12:00:00 +0000] \"GET /a HTTP/1.1\" 200 512\n\nsomething \"else\"\n";
        expect![[r#"
            1 {"_time":"2026-08-01T12:00:00Z","http.request.method":"GET","http.response.body.bytes":512,"http.response.status_code":200,"http.version":"1.1","message":"GET /a 200","source.ip":"203.0.113.9","url.original":"/a","url.path":"/a","user.name":"ana"}
            3 {"message":"something \"else\"","parse_error":"access: no time such as [10/Oct/2000:13:55:36 -0700]"}
        "#]].assert_eq(&decoded(Format::Access, body.as_bytes()));
    }

    #[test]
    fn an_overlong_line_is_cut_and_a_foreign_file_is_named() {
        let long = "x".repeat(vigil_ingest::limits::LINE_BYTES_MAX + 1);
        let shown = decoded(Format::Logfmt, format!("a=1 b=2\n{long}\na=3\n").as_bytes());
        let lines: Vec<&str> = shown.lines().collect();
        assert_eq!((lines.len(), lines[0], lines[2]), (3, r#"1 {"a":"1","b":"2"}"#, r#"3 {"a":"3"}"#));
        assert!(lines[1].starts_with(r#"2 {"message":"xxx"#) && lines[1].ends_with(r#""truncated":true}"#));
        expect![[r#"
            1 rejected: expected a file of the Windows event log at byte 0 of the body; nothing after it was read
        "#]]
        .assert_eq(&decoded(Format::Evtx, b"text"));
    }
}
