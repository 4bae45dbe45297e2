//! Scrubbing findings, and the replacement of secrets with masks.

use std::borrow::Cow;
use std::ops::Range;

/// The default replacement for a secret.
pub const REDACTED: &str = "***REDACTED***";

/// What kind of secret was found.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A value that follows a secret name.
    Named,
    /// The password in a URL such as `https://user:password@host`.
    Url,
    /// A password on a command line.
    Command,
    /// The token in the path of a webhook, reset or invitation link.
    Link,
    /// A JSON web token.
    Jwt,
    /// A private key.
    PrivateKey,
    /// A token of a known shape.
    Token,
    /// A payment card number.
    Card,
    /// A US social security number.
    Ssn,
    /// An international bank account number.
    Iban,
    /// An e-mail address.
    Email,
    /// A phone number.
    Phone,
    /// A national identification number.
    NationalId,
    /// A value that was masked elsewhere in the event.
    Repeat,
    /// A match of the configured pattern or token shape with this name.
    Custom(String),
}

impl Kind {
    /// Returns the name used in output and in settings.
    pub fn name(&self) -> &str {
        match self {
            Kind::Named => "names",
            Kind::Url => "urls",
            Kind::Jwt => "jwt",
            Kind::PrivateKey => "private_keys",
            Kind::Token => "tokens",
            Kind::Card => "cards",
            Kind::Ssn => "ssn",
            Kind::Iban => "iban",
            Kind::Email => "email",
            Kind::Command => "commands",
            Kind::Link => "links",
            Kind::Phone => "phone",
            Kind::NationalId => "national_ids",
            Kind::Repeat => "repeats",
            Kind::Custom(name) => name,
        }
    }
}

/// A secret in a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The kind of secret.
    pub kind: Kind,
    /// The rule within that kind, such as a vendor or a program; empty if the kind has only one.
    pub rule: &'static str,
    /// Byte range in the original text.
    pub span: Range<usize>,
    /// The replacement text.
    pub with: String,
}

/// A pending replacement of the bytes from `start` to `end` with `with`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cut {
    pub(crate) start: usize,
    pub(crate) end: usize,
    pub(crate) kind: Kind,
    pub(crate) rule: &'static str,
    pub(crate) with: Cow<'static, str>,
}

impl Cut {
    pub(crate) fn new(span: Range<usize>, kind: Kind, rule: &'static str) -> Cut {
        Cut { start: span.start, end: span.end, kind, rule, with: Cow::Borrowed(REDACTED) }
    }

    /// Creates a cut whose mask keeps part of the value.
    pub(crate) fn partial(span: Range<usize>, kind: Kind, with: String) -> Cut {
        Cut { with: with.into(), ..Cut::new(span, kind, "") }
    }

    pub(crate) fn span(&self) -> Range<usize> {
        self.start..self.end
    }

    /// Returns whether the cut covers anything other than an existing mask.
    pub(crate) fn changes(&self, text: &[u8]) -> bool {
        self.start < self.end && text[self.span()] != *self.with.as_bytes() && text[self.span()] != *REDACTED.as_bytes()
    }
}

impl From<Cut> for Finding {
    fn from(cut: Cut) -> Finding {
        Finding { span: cut.span(), kind: cut.kind, rule: cut.rule, with: cut.with.into_owned() }
    }
}

/// Returns the cuts that change the text, sorted, aligned to character boundaries and with overlaps merged.
pub(crate) fn merged(text: &[u8], mut cuts: Vec<Cut>) -> Vec<Cut> {
    let inside_character = |at: &usize| text.get(*at).is_some_and(|byte| byte & 0xc0 == 0x80);
    cuts.retain(|cut| cut.changes(text));
    for cut in &mut cuts {
        cut.start -= (1..cut.start + 1).rev().take(3).take_while(inside_character).count();
        cut.end += (cut.end..cut.end + 3).take_while(inside_character).count();
    }
    cuts.sort_by_key(|cut| (cut.start, std::cmp::Reverse(cut.end)));
    cuts.dedup_by(|cut, last| {
        let overlaps = cut.start < last.end;
        if overlaps && cut.end > last.end {
            last.end = cut.end;
            last.with = REDACTED.into();
        }
        overlaps
    });
    cuts
}

/// Applies merged cuts.
pub(crate) fn replaced(text: &str, cuts: &[Cut]) -> String {
    String::from_utf8(replaced_bytes(text.as_bytes(), cuts))
        .unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned())
}

pub(crate) fn replaced_bytes(text: &[u8], cuts: &[Cut]) -> Vec<u8> {
    let mut out = Vec::with_capacity(text.len() + REDACTED.len() * cuts.len());
    let mut at = 0;
    for cut in cuts {
        out.extend_from_slice(&text[at..cut.start]);
        out.extend_from_slice(cut.with.as_bytes());
        at = cut.end;
    }
    out.extend_from_slice(&text[at..]);
    out
}

/// Returns whether the range is adjacent to a mask. The masked text may have made these bytes part of a longer word, so
/// they are treated as if it did. This keeps scrubbing idempotent.
pub(crate) fn beside_taken_out(text: &[u8], start: usize, end: usize) -> bool {
    text[..start].ends_with(b"***") || text[end..].starts_with(b"***")
}
