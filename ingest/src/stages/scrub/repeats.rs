//! Finds other occurrences in an event of a value that was already masked.

use std::net::IpAddr;
use std::ops::Range;

use data_encoding::HEXUPPER;
use memchr::memmem::Finder;

use super::bytes::{byte_at, byte_before, run_end, run_start};
use super::event::HEX_RULE;
use super::finding::{Cut, Kind, REDACTED, merged};
use super::heuristics::{is_opaque, is_plain_word};
use super::names::{NameClass, built_in};
use super::words::is_common;

/// Each value costs one search of the event, so their number is limited.
const VALUES_MAX: usize = 64;
/// Shorter values appear by chance.
const LENGTHS: std::ops::RangeInclusive<usize> = 6..=4096;
/// Values at least this long are also masked inside other words.
const DISTINCTIVE: usize = 10;
/// A longer word is more likely a password than the name of a program.
const PROGRAM_BYTES_MAX: usize = 10;

#[derive(Default)]
pub(crate) struct Repeats(Vec<(Finder<'static>, Reach)>);

/// Where the repeats of a value are masked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach {
    /// Only in the names of fields, which a parser may have made of the value itself.
    Names,
    Everywhere,
}

impl Reach {
    /// Anyone who writes part of a text can put `password=` before a program or a path, to hide it from rules.
    fn of(text: &[u8], cut: &Cut) -> Reach {
        let value = &text[cut.span()];
        let is_wording = value.iter().all(|byte| byte.is_ascii_alphabetic() || b" ./\\-_:".contains(byte));
        let is_path = value.starts_with(b"/") || value.ends_with(b".exe") || value[1..].starts_with(b":\\");
        let is_program =
            cut.kind == Kind::Named && value.len() <= PROGRAM_BYTES_MAX && value.iter().all(u8::is_ascii_lowercase);
        let is_whole_field = value.len() == text.len();
        let may_be_evidence = is_program || (is_wording && is_path && !is_opaque(value));
        if may_be_evidence && !is_whole_field { Reach::Names } else { Reach::Everywhere }
    }
}

impl Repeats {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Remembers what the cuts remove from a text.
    pub(crate) fn remember(&mut self, text: &[u8], cuts: &[Cut]) {
        // A pattern from the settings says exactly where it applies.
        for cut in cuts.iter().filter(|cut| cut.rule != super::custom::RULE) {
            let value = &text[cut.span()];
            if !LENGTHS.contains(&value.len()) {
                continue;
            }
            if cut.rule == HEX_RULE {
                // The decoded command line has no quotes, so only its first word was recognised there.
                if let Some(decoded) = HEXUPPER
                    .decode(value)
                    .ok()
                    .filter(|decoded| !decoded.trim_ascii().iter().all(u8::is_ascii_alphanumeric))
                {
                    self.add(&decoded, Reach::Everywhere);
                }
            } else if self.add(value, Reach::of(text, cut)) && cut.kind == Kind::Named {
                // Headers are masked whole, but only the token in them is repeated.
                for part in value.split(|byte| matches!(byte, b' ' | b';' | b'=' | b'"')) {
                    if part.len() < value.len() && is_opaque(part) {
                        self.add(part, Reach::Everywhere);
                    }
                }
            }
        }
    }

    fn add(&mut self, value: &[u8], reach: Reach) -> bool {
        if let Some((_, known)) = self.0.iter_mut().find(|(finder, _)| finder.needle() == value) {
            *known = reach.max(*known);
            return false;
        }
        let new = self.0.len() < VALUES_MAX && !is_ordinary(value);
        if new {
            self.0.push((Finder::new(value).into_owned(), reach));
        }
        new
    }

    /// Whether the text is one of the remembered values.
    pub(crate) fn contains(&self, text: &[u8]) -> bool {
        self.0.iter().any(|(known, _)| known.needle() == text)
    }

    /// Adds the remembered values of at least this reach to the ordered cuts of a text.
    pub(crate) fn find(&self, text: &[u8], least: Reach, cuts: &mut Vec<Cut>) {
        for (finder, _) in self.0.iter().filter(|(_, reach)| *reach >= least) {
            let known = cuts.len();
            let value = finder.needle();
            let mut next = 0;
            let word = is_plain_word(value);
            // A field that equals a plain word is a user, service or environment of the same name.
            if word && text == value {
                continue;
            }
            let distinctive = value.len() >= DISTINCTIVE && !word && !value.iter().all(u8::is_ascii_digit);
            for start in finder.find_iter(text) {
                let end = start + value.len();
                next += cuts[next..known].iter().take_while(|cut| cut.end < end).count();
                let masked = next < known && cuts[next].start <= start;
                if !masked
                    && (distinctive || (starts_word(text, start) && !byte_at(text, end).is_ascii_alphanumeric()))
                    && !is_in_address(text, start..end)
                {
                    cuts.push(Cut::new(start..end, Kind::Repeat, ""));
                }
            }
            if cuts.len() > known {
                *cuts = merged(text, std::mem::take(cuts));
            }
        }
    }
}

/// Whether a word starts at `at`. An escape, a colour code or a short option may directly precede it.
fn starts_word(text: &[u8], at: usize) -> bool {
    let attached = run_start(text, at, 3, |byte| byte.is_ascii_alphanumeric());
    attached == at || b"%\\[;-".contains(&byte_before(text, attached))
}

/// Whether the span is part of an IP address, which a client could otherwise hide by sending that part as a password.
fn is_in_address(text: &[u8], span: Range<usize>) -> bool {
    const ADDRESS_MAX: usize = 45;
    let alphabets: [fn(u8) -> bool; 2] =
        [|byte| byte.is_ascii_digit() || byte == b'.', |byte| byte.is_ascii_hexdigit() || byte == b':'];
    alphabets.into_iter().any(|inside| {
        let around = run_start(text, span.start, ADDRESS_MAX, inside)..run_end(text, span.end, ADDRESS_MAX, inside);
        std::str::from_utf8(&text[around]).is_ok_and(|word| word.trim_matches('.').parse::<IpAddr>().is_ok())
    })
}

/// Masking these elsewhere would destroy evidence: a client could hide its address by sending it as a password.
fn is_ordinary(value: &[u8]) -> bool {
    let text = std::str::from_utf8(value).unwrap_or_default();
    let word = is_plain_word(value) && (is_common(value) || built_in(value) != NameClass::Nothing);
    word || text.contains("***") || REDACTED.contains(text) || text.parse::<IpAddr>().is_ok()
}
