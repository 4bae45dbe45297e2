//! Decodes the chunks of a body into records.

use encoding_rs::Encoding;
use vigil_model::{Class, Timestamp};

use crate::assumptions::Guesses;
use crate::detect::{Decision, Detector};
use crate::event::{EventWriter, Explain};
use crate::formats::adaptive::Adaptive;
use crate::formats::table::whole_rows;
use crate::formats::{self, Framing, Sink};
use crate::pushed::{Input, Sender};
use crate::recode::{Recoder, Utf16};
use crate::split::without_leading_nuls;
use crate::{Batch, DecoderConfig, Format, Multiline, Pipeline, Refusal};

/// Decodes one body. The result does not depend on how it is split into chunks.
pub struct Decoder {
    body: Body,
    writer: EventWriter,
    /// The configured format and octet counting, before detection.
    configured: (Format, bool),
    /// The result of format detection.
    decision: Option<Decision>,
    /// Whether a byte other than NUL has arrived.
    begun: bool,
    recoder: Recoder,
    encoding: Option<&'static Encoding>,
    /// Whether detection goes on after the first lines.
    keeps_detecting: bool,
}

enum Body {
    Undecided(Detector),
    Framed(Box<dyn Framing>),
    /// The input is not text and is discarded.
    Refused,
}

/// Takes the encoding, unless lines have lengths in front. Those count the original bytes, so the writer decodes each line.
fn take_stream_encoding(decoder_config: &mut DecoderConfig) -> Option<&'static Encoding> {
    if decoder_config.octets { None } else { decoder_config.encoding.take() }
}

impl Decoder {
    /// Creates a decoder for one body.
    pub fn new(mut decoder_config: DecoderConfig) -> Decoder {
        let body = match decoder_config.format {
            // The date order of a log still has to be detected.
            Format::Detect | Format::Json | Format::Log => Body::Undecided(Detector::new(&decoder_config)),
            _ => Body::Framed(formats::open(&decoder_config)),
        };
        let configured = (decoder_config.format, decoder_config.octets);
        let encoding = take_stream_encoding(&mut decoder_config);
        let recoder = if decoder_config.format == Format::Evtx { Recoder::Same } else { Recoder::new(encoding) };
        let mut writer = EventWriter::new(decoder_config);
        writer.read_enclosed_lines(Sender::Runtime);
        writer.read_enclosed_lines(Sender::Syslog);
        Decoder { body, writer, configured, decision: None, begun: false, recoder, encoding, keeps_detecting: false }
    }

    /// Creates a decoder for the JSON lines of VictoriaLogs' clients. If the source detects the format of pushed lines,
    /// an event gains the fields of its message.
    pub fn of_json_lines(source: &DecoderConfig) -> Decoder {
        let format = if source.format == Format::Detect { Format::Ndjson } else { source.format };
        // Unparsable lines are stored as text, because after an error agents drop or resend the whole request.
        let mut decoder = Decoder::new(DecoderConfig { format, lenient: true, ..source.clone() });
        if source.format == Format::Detect && source.detects_pushed_lines {
            decoder
                .writer
                .read_pushed_lines(Some(&DecoderConfig { multiline: None, ..source.clone() }), Sender::OfStream);
        }
        decoder
    }

    /// Lets a detected line format change later, for an input that is still being written. The result then depends on
    /// when bytes arrive. Call this before the format is detected.
    pub fn keep_detecting(&mut self) {
        self.keeps_detecting = self.configured == (Format::Detect, false);
    }

    /// Creates a decoder for the later rows of a table, which knows the columns from `head`, the start of the input.
    /// Returns `None` if that is not a table. The rows in `head` do not become events.
    pub fn for_rest_of_table(decoder_config: DecoderConfig, head: &[u8], now: Timestamp) -> Option<Decoder> {
        if head.is_empty() || !matches!(decoder_config.format, Format::Csv | Format::Detect) {
            return None;
        }
        let mut decoder =
            Decoder::new(DecoderConfig { counts: None, pipeline: Pipeline::none(), ..decoder_config.clone() });
        let mut discarded = Batch::new(Class::Logs);
        match Utf16::of(head) {
            Some(utf16) => {
                // Byte order marks set the encoding, and produce no text.
                decoder.feed(&utf16.bytes(0xfeff).repeat(2), now, &mut discarded);
                decoder.take_text(whole_rows(utf16.decode(head).as_bytes()), now, &mut discarded);
            }
            None => decoder.feed(whole_rows(head), now, &mut discarded),
        }
        decoder.settle(now, &mut discarded);
        decoder.idle(now, &mut discarded);
        (decoder.format() == Format::Csv && decoder.follow(decoder_config)).then_some(decoder)
    }

    /// Applies changed settings: events that end from now on use `recipe`, while framing and multiline joining continue
    /// as before. Returns `false` and changes nothing if the framing would differ; finish the decoder in that case.
    #[must_use]
    pub fn follow(&mut self, mut decoder_config: DecoderConfig) -> bool {
        let encoding = take_stream_encoding(&mut decoder_config);
        let same = self.configured == (decoder_config.format, decoder_config.octets) && self.encoding == encoding;
        if same {
            self.writer.follow(decoder_config);
            let sender = if self.configured.0 == Format::Syslog { Sender::Syslog } else { Sender::Runtime };
            self.writer.read_enclosed_lines(sender);
        }
        same
    }

    /// Returns the format; the detected one once detection has finished.
    pub fn format(&self) -> Format {
        self.writer.decoder_config().format
    }

    /// Returns the detection result. `None` before detection, or if the format was configured.
    pub fn decision(&self) -> Option<&Decision> {
        self.decision.as_ref()
    }

    /// Sets a callback that sees every event after parsing and after each stage.
    pub fn explain(&mut self, explain: Explain) {
        self.writer.explain(explain);
    }

    /// Call when the input has been idle for a while. Flushes lines that wait for a continuation, and detects the
    /// format from the lines or object received so far. A partial line waits up to [`PART_SECONDS`]: call this again
    /// while [`Decoder::awaits_part`].
    ///
    /// [`PART_SECONDS`]: crate::limits::PART_SECONDS
    pub fn idle(&mut self, now: Timestamp, out: &mut Batch) {
        self.flush(now, out);
        if let Body::Undecided(detector) = &mut self.body
            && let Some(decision) = detector.idle(self.writer.decoder_config(), now)
        {
            self.decide(decision, now, out);
        }
        if let Body::Framed(framing) = &mut self.body {
            framing.idle(&mut Sink { writer: &mut self.writer, batch: out, now });
        }
        self.writer.finish_request(Input::Ended, now, out);
    }

    /// Whether a line marked as partial is waiting for its end.
    pub fn awaits_part(&self) -> bool {
        matches!(&self.body, Body::Framed(framing) if framing.awaits_part())
    }

    /// Returns the sorted line numbers, from 1, of events that wait for more lines. `None` means all lines so far,
    /// because the format is not detected yet. An unterminated line does not count.
    pub fn held(&self) -> Option<Vec<u64>> {
        let Body::Framed(framing) = &self.body else { return None };
        let mut lines = Vec::from_iter(self.writer.held());
        framing.held(&mut lines);
        lines.sort_unstable();
        Some(lines)
    }

    /// Feeds the next bytes, which may end within an event. `now` is the time for events that end here and have none.
    pub fn feed(&mut self, bytes: &[u8], now: Timestamp, out: &mut Batch) {
        self.writer.count_bytes(bytes.len());
        let bytes = &*self.recoder.feed(bytes);
        self.take_text(bytes, now, out);
        self.writer.finish_request(Input::GoesOn, now, out);
    }

    fn take_text(&mut self, bytes: &[u8], now: Timestamp, out: &mut Batch) {
        let bytes = if self.begun { bytes } else { without_leading_nuls(bytes) };
        self.begun |= !bytes.is_empty();
        self.take(bytes, now, out);
    }

    fn take(&mut self, bytes: &[u8], now: Timestamp, out: &mut Batch) {
        match &mut self.body {
            Body::Refused => {}
            Body::Framed(framing) => framing.feed(bytes, &mut Sink { writer: &mut self.writer, batch: out, now }),
            Body::Undecided(detector) => {
                if let Some(decision) = detector.feed(bytes, self.writer.decoder_config(), now) {
                    self.decide(decision, now, out);
                }
            }
        }
    }

    /// Whether the body is in an encoding other than UTF-8.
    pub fn recodes(&self) -> bool {
        self.recoder.recodes()
    }

    /// Returns the byte order if the body is UTF-16.
    pub fn utf16(&self) -> Option<Utf16> {
        self.recoder.utf16()
    }

    /// Processes the first bytes if they were too few to detect the encoding.
    fn flush(&mut self, now: Timestamp, out: &mut Batch) {
        let waiting = self.recoder.flush();
        self.take_text(&waiting, now, out);
    }

    /// Forces format detection, as if the input ended here.
    pub fn settle(&mut self, now: Timestamp, out: &mut Batch) {
        self.flush(now, out);
        if let Body::Undecided(detector) = &mut self.body {
            let decision = detector.at_end(self.writer.decoder_config(), now);
            self.decide(decision, now, out);
        }
    }

    /// Ends the body. Anything unfinished becomes an event or a reject.
    pub fn finish(mut self, now: Timestamp, out: &mut Batch) {
        self.end(now, out);
    }

    /// Returns the ambiguities found so far.
    pub(crate) fn guesses(&self) -> Guesses {
        self.writer.guesses
    }

    /// Like [`Decoder::finish`], but keeps the decoder for inspection.
    pub(crate) fn end(&mut self, now: Timestamp, out: &mut Batch) {
        self.settle(now, out);
        if let Body::Framed(framing) = &mut self.body {
            framing.finish(&mut Sink { writer: &mut self.writer, batch: out, now });
        }
        self.writer.finish_request(Input::Ended, now, out);
    }

    fn detected_framing(&self) -> Box<dyn Framing> {
        let decoder_config = self.writer.decoder_config();
        if self.keeps_detecting && Adaptive::reads(decoder_config.format) {
            return Box::new(Adaptive::new(decoder_config));
        }
        formats::open(&DecoderConfig { multiline: Multiline::detected(decoder_config), ..decoder_config.clone() })
    }

    fn decide(&mut self, decision: Decision, now: Timestamp, out: &mut Batch) {
        let refused = decision.refused;
        if self.configured.0 == Format::Log {
            self.writer.lay_out(decision.layout);
        } else {
            self.writer.decide(decision.format, decision.layout);
            self.writer.read_enclosed_lines(Sender::Runtime);
            self.decision = Some(decision);
        }
        if let Some(what) = refused {
            let refusal = Refusal::Item(format!("the input is {what}, not text; nothing of it was stored"));
            Sink { writer: &mut self.writer, batch: out, now }.reject(1, &refusal);
            self.body = Body::Refused;
            return;
        }
        let framed = Body::Framed(self.detected_framing());
        if let Body::Undecided(detector) = std::mem::replace(&mut self.body, framed) {
            self.take(&detector.into_head(), now, out);
        }
    }
}
