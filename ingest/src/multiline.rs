//! Multiline settings: which lines continue the previous event.
//!
//! Without these settings, an event in `log` or a program format continues until the next one starts. In files detected
//! as `syslog` or `error-log`, only indented lines and stack traces are joined. What exceeds the limits of an event
//! becomes a separate event, with the arrival time and no level.

use regex::{Regex, RegexBuilder};
use vigil_model::tree::{Content, Node};
use vigil_query::limits::REGEX_BYTES_MAX;

use crate::limits::{MULTILINE_LINES_MAX, MULTILINE_LINES_USUAL};
use crate::regex_error::RegexError;
use crate::{DecoderConfig, Format, Layout};
use vigil_model::tree::Options;

/// How lines are joined. An event ends at the start of the next, at its line or byte limit, or at the end of the input.
#[derive(Clone, Debug)]
pub struct Multiline {
    /// The test for continuation lines.
    pub rule: Rule,
    /// Maximum number of lines per event.
    pub lines: usize,
}

/// The test for whether a line continues the previous one.
#[derive(Clone, Debug)]
pub enum Rule {
    /// It is indented, or looks like part of a stack trace (`Caused by:`, `at …`, `... 12 more`).
    Indent,
    /// It does not match this pattern, which marks the start of an event.
    Start(Regex),
    /// Like [`Rule::Start`], for a built-in format. A heading line with this prefix, if any, may precede the matching line.
    Headed(&'static str, Regex),
    /// It matches this pattern.
    Continue(Regex),
    /// It does not start like an event of this layout.
    Layout(Layout),
}

impl Multiline {
    /// Like [`Multiline::of`], for a detected format. Syslog files and error logs may contain stack traces too; a
    /// length-prefixed message is already complete.
    pub(crate) fn detected(decoder_config: &DecoderConfig) -> Option<Multiline> {
        let traced = matches!(decoder_config.format, Format::Syslog | Format::ErrorLog) && !decoder_config.octets;
        let usual = || traced.then(|| Multiline::usual(Rule::Indent, decoder_config.format));
        Multiline::of(decoder_config).or_else(usual)
    }

    /// Returns the source's multiline setting, or else the format's default.
    pub(crate) fn of(decoder_config: &DecoderConfig) -> Option<Multiline> {
        let usual = match decoder_config.format {
            Format::Log => Some(Rule::Layout(decoder_config.layout)),
            Format::Mixed => Some(Rule::Indent),
            Format::Own(n, _) => {
                let begins = decoder_config.formats.get(usize::from(n)).and_then(|format| format.begins.clone());
                Some(begins.map_or(Rule::Indent, Rule::Start))
            }
            Format::Defined(format) => Some(match (format.begins().cloned(), format.definition().heading) {
                (None, _) => Rule::Indent,
                (Some(begins), heading) => Rule::Headed(heading, begins),
            }),
            _ => None,
        };
        let usual = usual.map(|rule| Multiline::usual(rule, decoder_config.format));
        decoder_config.multiline.clone().or(usual)
    }

    pub(crate) fn usual(rule: Rule, format: Format) -> Multiline {
        // Other formats store a long event as plain text.
        let is_any_length = matches!(format, Format::Log | Format::Syslog);
        Multiline { rule, lines: if is_any_length { MULTILINE_LINES_MAX } else { MULTILINE_LINES_USUAL } }
    }

    /// Parses a source's `multiline:`: either `indent`, or a map with `lines` and at most one of the regular
    /// expressions `start` and `continue` (neither means `indent`). Reports errors and returns `None`.
    pub(crate) fn read(node: &Node, options: &mut Options<'_, '_>) -> Option<Multiline> {
        match &node.content {
            Content::Scalar(word) if word == "indent" => {
                Some(Multiline { rule: Rule::Indent, lines: MULTILINE_LINES_USUAL })
            }
            Content::Map(_) => Multiline::read_keys(node, options),
            _ => {
                options
                    .fault(node.at, "`multiline` must be `indent`, or have `start`, `continue` or `lines` beneath it");
                None
            }
        }
    }

    fn read_keys(node: &Node, options: &mut Options<'_, '_>) -> Option<Multiline> {
        let before = options.faults().len();
        let mut keys = Options::of(node, "multiline", options.faults());
        let start = keys.read("start", regex);
        let go_on = keys.read("continue", regex);
        let lines = keys.number("lines", 2, MULTILINE_LINES_MAX as u64);
        if start.is_some() && go_on.is_some() {
            keys.fault(node.at, "`start` and `continue` exclude each other");
        }
        keys.finish();
        let rule = start.map(Rule::Start).or(go_on.map(Rule::Continue)).unwrap_or(Rule::Indent);
        let lines = lines.map_or(MULTILINE_LINES_USUAL, |lines| lines as usize);
        (options.faults().len() == before).then_some(Multiline { rule, lines })
    }
}

/// Compiles a regular expression from the settings.
pub(crate) fn regex(text: &str) -> Result<Regex, RegexError> {
    Ok(RegexBuilder::new(text).size_limit(REGEX_BYTES_MAX).build()?)
}
