//! Splits a stream into lines, at line breaks or by length prefixes.

use crate::octets::Frames;
use crate::split::{Line, Lines};
use crate::{DecoderConfig, Format};

pub(super) enum Cutter {
    Lines(Lines),
    Frames(Frames),
}

impl Cutter {
    /// Creates the splitter that the config specifies.
    pub(super) fn new(decoder_config: &DecoderConfig) -> Cutter {
        match decoder_config.format {
            _ if !decoder_config.octets => Cutter::Lines(Lines::default()),
            Format::Syslog => Cutter::Frames(Frames::of_syslog()),
            _ => Cutter::Frames(Frames::new(true)),
        }
    }

    /// Returns a placeholder for one that is in use.
    pub(super) fn none() -> Cutter {
        Cutter::Lines(Lines::default())
    }

    /// Creates a splitter for which NUL also ends a line.
    pub(super) fn with_nul(decoder_config: &DecoderConfig) -> Cutter {
        Cutter::Frames(Frames::new(decoder_config.octets))
    }

    /// Calls `each` with the number and content of every non-empty line that ends in `bytes`.
    pub(super) fn feed(&mut self, bytes: &[u8], each: impl FnMut(u64, Line<'_>)) {
        match self {
            Cutter::Lines(lines) => lines.feed(bytes, each),
            Cutter::Frames(frames) => frames.feed(bytes, each),
        }
    }

    /// Emits the last line if it is unterminated.
    pub(super) fn finish(&mut self, each: impl FnMut(u64, Line<'_>)) {
        match self {
            Cutter::Lines(lines) => lines.finish(each),
            Cutter::Frames(frames) => frames.finish(each),
        }
    }
}
