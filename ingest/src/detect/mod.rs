//! Detects the format of a body from its first bytes or, failing that, its first lines.
//!
//! JSON is recognized by its brackets. For everything else, including NDJSON, the sample is the first
//! [`DETECT_LINES_MAX`] lines that end within [`DETECT_BYTES_MAX`], or those received before the body ended or paused.
//! The most specific format that parses four fifths of them wins. If none does, more lines are sampled, and then the
//! fallback is plain lines. The result does not depend on chunk boundaries.
//!
//! [`DETECT_LINES_MAX`]: crate::limits::DETECT_LINES_MAX
//! [`DETECT_BYTES_MAX`]: crate::limits::DETECT_BYTES_MAX

mod dates;
mod heuristics;
mod kind;
mod sample;

use vigil_model::Timestamp;

use self::dates::Lookahead;
pub(crate) use self::heuristics::has_format;
use self::kind::Kind;
use self::sample::Sample;
use crate::formats::mixed::is_object;
use crate::limits::LINE_BYTES_MAX;
use crate::{DecoderConfig, Format, Layout, list_start};

/// The result of format detection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// The detected format; never one that needs further detection.
    pub format: Format,
    /// A short reason: `20 of 20 lines`.
    pub why: String,
    /// The layout, for [`Format::Log`].
    pub layout: Layout,
    /// Whether the input looks binary.
    pub binary: bool,
    /// The file type, if the input is certainly not text, not even text with stray NULs. Nothing of it is stored.
    pub refused: Option<&'static str>,
}

impl Decision {
    fn new(format: Format, why: String) -> Decision {
        Decision { format, why, layout: Layout::default(), binary: false, refused: None }
    }

    /// Returns the next best format for these first bytes, excluding `than`. `None` if no other format parses them.
    pub fn other(head: &[u8], than: Format, decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
        let decoder_config = DecoderConfig { except: Some(than), ..decoder_config.clone() };
        let decoder_config = DecoderConfig { format: Format::Detect, ..decoder_config };
        let other = Decision::of(head, &decoder_config, now);
        (other.format != than && other.format != Format::Lines).then_some(other)
    }

    /// Detects the format of lines from the middle of an input.
    pub(crate) fn of_lines(lines: &[String], decoder_config: &DecoderConfig, now: Timestamp) -> Decision {
        let are_objects = lines.iter().all(|line| is_object(line.trim()));
        let otherwise = if are_objects { Format::Ndjson } else { Format::Lines };
        heuristics::judge(&[], lines, otherwise, decoder_config, now)
    }

    /// Detects the format of a whole body.
    pub(crate) fn of(body: &[u8], decoder_config: &DecoderConfig, now: Timestamp) -> Decision {
        let mut detector = Detector::new(decoder_config);
        let early = detector.feed(body, decoder_config, now);
        early.unwrap_or_else(|| detector.at_end(decoder_config, now))
    }
}

/// Detects a format, buffering the input for the decoder of that format.
pub(crate) struct Detector {
    stage: Stage,
    head: Vec<u8>,
}

enum Stage {
    /// Inspecting the first bytes.
    Kind(Kind),
    /// Sampling the first lines.
    Lines(Sample),
    /// The format is known, but not the order of day and month.
    Dates(Lookahead),
}

impl Detector {
    /// Creates a detector for a config that leaves the format open.
    pub(crate) fn new(decoder_config: &DecoderConfig) -> Detector {
        let stage = match decoder_config.format {
            Format::Log => Stage::Lines(Sample::new(Format::Log, decoder_config.octets)),
            format => Stage::Kind(Kind::new(format == Format::Json)),
        };
        Detector { stage, head: Vec::new() }
    }

    /// Feeds more bytes and returns the decision, if there is one. The caller then continues with
    /// [`Detector::into_head`], which has all bytes so far.
    pub(crate) fn feed(&mut self, bytes: &[u8], decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
        self.head.extend_from_slice(bytes);
        let decision = match &mut self.stage {
            Stage::Dates(lookahead) => return lookahead.feed(bytes, now),
            Stage::Kind(kind) => {
                let undecided_too_long = self.head.len() > LINE_BYTES_MAX;
                let format = kind.feed(bytes).or_else(|| undecided_too_long.then(|| kind.at_end()))?;
                self.settle(format, decoder_config)
            }
            Stage::Lines(sample) => {
                sample.feed(bytes);
                None
            }
        }
        .or_else(|| self.judge_full(decoder_config, now))?;
        let mut lookahead = Lookahead::new(decision, decoder_config, now);
        let decision = lookahead.feed(&self.head, now);
        self.stage = Stage::Dates(lookahead);
        decision
    }

    /// Returns the decision at the end of the input.
    pub(crate) fn at_end(&mut self, decoder_config: &DecoderConfig, now: Timestamp) -> Decision {
        if let Stage::Dates(lookahead) = &mut self.stage {
            // The last line needs no terminator.
            return lookahead.feed(b"\n", now).unwrap_or_else(|| lookahead.decision());
        }
        if let Stage::Kind(kind) = &self.stage
            && let Some(decision) = self.settle(kind.at_end(), decoder_config)
        {
            return decision;
        }
        let Stage::Lines(sample) = &mut self.stage else { unreachable!("what is not settled is detected from lines") };
        sample.finish();
        let decision = sample.judge(&self.head, decoder_config, now);
        let mut lookahead = Lookahead::new(decision, decoder_config, now);
        lookahead.feed(&self.head, now).unwrap_or_else(|| lookahead.decision())
    }

    /// Returns the decision when the input is idle, if there is at least a whole line or object.
    pub(crate) fn idle(&mut self, decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
        match &self.stage {
            Stage::Dates(lookahead) => Some(lookahead.decision()),
            Stage::Kind(kind) => kind.has_object().then(|| self.at_end(decoder_config, now)),
            Stage::Lines(sample) => sample.can_be_judged().then(|| sample.judge(&self.head, decoder_config, now)),
        }
    }

    /// Returns all bytes fed so far.
    pub(crate) fn into_head(self) -> Vec<u8> {
        self.head
    }

    /// Decides from the kind of JSON if that suffices; otherwise starts sampling lines.
    fn settle(&mut self, format: Format, decoder_config: &DecoderConfig) -> Option<Decision> {
        let is_overlong = self.head.len() > LINE_BYTES_MAX && !self.head[..LINE_BYTES_MAX].contains(&b'\n');
        if format == Format::Ndjson && is_overlong && list_start(&self.head).is_some() {
            return Some(Decision::new(Format::JsonObjects, "a document with a list of events".to_owned()));
        }
        let why = match format {
            Format::JsonArray => "an array",
            Format::JsonObjects => "objects over several lines",
            _ if decoder_config.format == Format::Json => "one object a line",
            _ => {
                let mut sample = Sample::new(format, decoder_config.octets);
                sample.feed(&self.head);
                self.stage = Stage::Lines(sample);
                return None;
            }
        };
        Some(Decision::new(format, why.to_owned()))
    }

    fn judge_full(&mut self, decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
        match &mut self.stage {
            Stage::Lines(sample) => sample.settled(&self.head, decoder_config, now),
            Stage::Kind(_) | Stage::Dates(_) => None,
        }
    }
}

#[cfg(test)]
mod tests;
