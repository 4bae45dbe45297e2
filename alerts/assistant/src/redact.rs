//! Redacts every text that leaves for a model or an assistant, whatever the node's `scrub` stage let into the log.
//!
//! Secrets are masked for good. Personal data can become placeholders, which only this node can reverse.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;
use std::ops::Range;
use std::sync::{Arc, LazyLock};

use regex::{Captures, Regex};
use vigil_ingest::Pipeline;
use vigil_ingest::scrub::{Finding, Kind, REDACTED, Scrubber};
use vigil_model::{RecordBuilder, Value};
use vigil_patterns::PLACEHOLDER as VARIABLE;

use crate::limits::SECRETS_MAX;

/// A replacement can uncover another finding, so a text is searched until it is clean, but only this often.
const PASSES_MAX: usize = 4;
/// A shorter secret could be part of any word, so other texts are searched for it only between quotation marks.
const REPEATED_BYTES_MIN: usize = 6;
/// A finding may quote only the beginning of a secret. This many characters identify it.
const BEGINNING_CHARS: usize = 10;
/// Ends a quotation that a finding has shortened.
const CUT: &str = "…”";
/// Stands for the variable of a pattern while the rules run, so that they recognise the URL or address around it.
const VARIABLE_AS_NAME: &str = "qz7.qz";

/// The word or spaced number in which a quotation breaks off. No rule would recognise half of a secret.
static FRAGMENT: LazyLock<Regex> = LazyLock::new(|| regex(&format!(r"[0-9 ()+-]*[^\s“]*{CUT}")));
static STRICT: LazyLock<Scrubber> = LazyLock::new(Scrubber::strict);
pub(crate) static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| regex(r"<?\b((?:EMAIL|PHONE|ID|IP)_[0-9]+)\b>?"));
/// Candidates for IPv4 and IPv6 addresses.
static ADDRESSES: LazyLock<[Regex; 2]> =
    LazyLock::new(|| [regex(r"[0-9]+(?:\.[0-9]+){3}"), regex(r"\b[0-9a-fA-F]{4}(?:::?[0-9a-fA-F]{1,4}){1,7}\b")]);

pub(crate) fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a constant pattern is valid")
}

/// What becomes of personal data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PersonalData {
    /// It is masked as by `scrub: strict`. For a reader whose answer does not come back to the node.
    Masked,
    /// It becomes placeholders such as `<EMAIL_1>`, and so do IP addresses.
    Placeholders,
}

/// Why a text cannot be shown to be free of secrets.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum RedactionError {
    #[error("the scrubbing rules still match a text after {PASSES_MAX} passes")]
    Unsettled,
    #[error("the events hold more than {SECRETS_MAX} different secrets")]
    TooManySecrets,
}

/// A text that has passed [`Redactor::redact`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redacted(String);

impl Redacted {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Shortens it. This must follow redaction, because the beginning of a secret may not be recognised.
    pub fn cut(mut self, chars: usize) -> Redacted {
        if let Some((end, _)) = self.0.char_indices().nth(chars) {
            self.0.truncate(end);
            self.0.push('…');
        }
        self
    }

    /// Joins texts into a single line.
    pub(crate) fn line(parts: &[Redacted]) -> Redacted {
        let parts: Vec<&str> = parts.iter().map(Redacted::as_str).filter(|part| !part.is_empty()).collect();
        Redacted(parts.join("; ").replace(|letter: char| letter.is_control() || letter.is_whitespace(), " "))
    }
}

impl fmt::Display for Redacted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The redaction of one request.
pub struct Redactor {
    pipelines: Vec<Arc<Pipeline>>,
    mask_credentials: Box<dyn Fn(&str) -> String + Send + Sync>,
    personal_data: PersonalData,
    /// The secrets found so far. Another text may quote one without the name that gave it away.
    secrets: BTreeSet<String>,
    /// The names of placeholders, by the text that they stand for.
    placeholders: BTreeMap<String, String>,
}

impl Redactor {
    /// Uses all built-in rules, those of the node's `pipelines`, and a function that masks the node's own credentials.
    pub fn new(
        personal_data: PersonalData,
        pipelines: impl IntoIterator<Item = Arc<Pipeline>>,
        mask_credentials: impl Fn(&str) -> String + Send + Sync + 'static,
    ) -> Redactor {
        let mut distinct = vec![Pipeline::usual()];
        for pipeline in pipelines {
            if !distinct.iter().any(|known| Arc::ptr_eq(known, &pipeline)) {
                distinct.push(pipeline);
            }
        }
        Redactor {
            pipelines: distinct,
            mask_credentials: Box::new(mask_credentials),
            personal_data,
            secrets: BTreeSet::new(),
            placeholders: BTreeMap::new(),
        }
    }

    /// Returns a text in which no rule finds anything, or fails.
    pub fn redact(&mut self, text: &str) -> Result<Redacted, RedactionError> {
        let mut text = (self.mask_credentials)(text).replace(VARIABLE, VARIABLE_AS_NAME);
        let pipelines = self.pipelines.clone();
        for _ in 0..PASSES_MAX {
            let mut is_clean = true;
            for scrubber in [&*STRICT].into_iter().chain(scrubbers(&pipelines)) {
                let findings = scrubber.explain(&text);
                is_clean &= findings.is_empty();
                text = self.replace(&text, findings);
            }
            if is_clean {
                // Last, since masking a known beginning could hide a different secret from the rules.
                let masked = self.mask_known(&text.replace(VARIABLE_AS_NAME, VARIABLE));
                let whole_words = FRAGMENT.replace_all(&masked, CUT).into_owned();
                return Ok(Redacted(self.replace_addresses(whole_words)));
            }
        }
        Err(RedactionError::Unsettled)
    }

    /// Puts personal data back in place of its placeholders, with or without their angle brackets.
    pub fn restore(&self, text: &str) -> String {
        let original = |found: &Captures<'_>| {
            let known = self.placeholders.iter().find(|(_, name)| **name == found[1]);
            known.map_or(&found[0], |(original, _)| original).to_owned()
        };
        PLACEHOLDER.replace_all(text, original).into_owned()
    }

    /// Whether every value of a field with this name is a secret.
    pub fn is_secret_field(&self, name: &str) -> bool {
        scrubbers(&self.pipelines).any(|scrubber| scrubber.explain_field(name, "tulip-garden").is_some())
    }

    /// Masks the secrets that only a whole event reveals, by the names and neighbours of its fields, and remembers them.
    pub(crate) fn scrub_fields(&mut self, fields: &mut Vec<(String, String)>) -> Result<(), RedactionError> {
        let mut record = RecordBuilder::new();
        for (name, value) in fields.iter() {
            record.push(name, Value::Str(value));
        }
        for scrubber in scrubbers(&self.pipelines) {
            let findings = scrubber.explain_event(&mut record);
            if findings.is_empty() {
                continue;
            }
            let before: BTreeMap<String, String> = fields.drain(..).collect();
            let secrets = findings.into_iter().filter_map(|found| before.get(&found.field)?.get(found.finding.span));
            for secret in secrets {
                if secret.len() >= REPEATED_BYTES_MIN {
                    self.secrets.insert(secret.to_owned());
                } else {
                    self.secrets.extend([format!("“{secret}”"), format!("\"{secret}\"")]);
                }
            }
            fields.extend(record.iter().map(|(name, value)| (name.into(), value.as_str().unwrap_or(REDACTED).into())));
        }
        if self.secrets.len() > SECRETS_MAX { Err(RedactionError::TooManySecrets) } else { Ok(()) }
    }

    fn mask_known(&self, text: &str) -> String {
        let mut spans: Vec<Range<usize>> = self.secrets.iter().flat_map(|secret| quotations(text, secret)).collect();
        spans.sort_by_key(|span| span.start);
        let mut masked = String::new();
        let mut copied = 0;
        for span in spans {
            if span.start >= copied {
                masked += &text[copied..span.start];
                masked += REDACTED;
            }
            copied = copied.max(span.end);
        }
        masked + &text[copied..]
    }

    fn replace(&mut self, text: &str, findings: Vec<Finding>) -> String {
        let mut replaced = String::new();
        let mut copied = 0;
        for Finding { kind, span, with, .. } in findings {
            replaced.push_str(&text[copied..span.start]);
            copied = span.end;
            replaced.push_str(&match (self.personal_data, kind) {
                (PersonalData::Placeholders, Kind::Email) => self.placeholder("EMAIL", &text[span]),
                (PersonalData::Placeholders, Kind::Phone) => self.placeholder("PHONE", &text[span]),
                (PersonalData::Placeholders, Kind::NationalId) => self.placeholder("ID", &text[span]),
                _ => with,
            });
        }
        replaced + &text[copied..]
    }

    fn replace_addresses(&mut self, mut text: String) -> String {
        if self.personal_data == PersonalData::Masked {
            return text;
        }
        for candidates in ADDRESSES.iter() {
            let replacement = |found: &Captures<'_>| match found[0].parse::<IpAddr>() {
                Ok(address) if !address.is_loopback() && !address.is_unspecified() => self.placeholder("IP", &found[0]),
                _ => found[0].to_owned(),
            };
            text = candidates.replace_all(&text, replacement).into_owned();
        }
        text
    }

    fn placeholder(&mut self, kind: &str, original: &str) -> String {
        let number = self.placeholders.len() + 1;
        let original = original.replace(VARIABLE_AS_NAME, VARIABLE);
        let name = self.placeholders.entry(original).or_insert_with(|| format!("{kind}_{number}"));
        format!("<{name}>")
    }
}

/// Finds a secret in a text, whole or cut short.
fn quotations(text: &str, secret: &str) -> Vec<Range<usize>> {
    let beginning: String = secret.chars().take(BEGINNING_CHARS).collect();
    let mut spans = Vec::new();
    let mut end = 0;
    while let Some(offset) = text[end..].find(&beginning) {
        let start = end + offset;
        let pairs = text[start..].chars().zip(secret.chars());
        // A quotation has spaces in place of line breaks.
        let shared = pairs.take_while(|(quoted, original)| quoted == original || original.is_control());
        end = start + shared.map(|(quoted, _)| quoted.len_utf8()).sum::<usize>();
        spans.push(start..end);
    }
    for (cut, _) in text.match_indices(CUT) {
        let lengths = beginning.char_indices().skip(1).map(|(length, _)| length);
        let kept = lengths.filter(|length| text[..cut].ends_with(&beginning[..*length])).max();
        spans.extend(kept.map(|length| cut - length..cut));
    }
    spans
}

fn scrubbers(pipelines: &[Arc<Pipeline>]) -> impl Iterator<Item = &Scrubber> {
    pipelines.iter().flat_map(|pipeline| pipeline.scrubbers())
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn redactor() -> Redactor {
        Redactor::new(PersonalData::Placeholders, [], str::to_owned)
    }

    #[test]
    fn personal_data_comes_back_and_secrets_do_not() {
        let mut redactor = redactor();
        let text = "ann@example.com from 192.0.2.7:443, [2001:db8::7], 192.0.2.7, +49 30 9018 2044 password=tulip99";
        let redacted = redactor.redact(text).expect("clean");
        assert_eq!(redacted.as_str(), "<EMAIL_1> from <IP_3>:443, [<IP_4>], <IP_3>, <PHONE_2> password=***REDACTED***");
        assert_eq!(redactor.restore(redacted.as_str()), text.replace("tulip99", REDACTED));
        assert_eq!(redactor.restore("IP_3 and <IP_30>"), "192.0.2.7 and <IP_30>");
    }

    #[test]
    fn times_and_identifiers_stay() {
        let text = "2026-01-31T12:00:00.123456789Z std::fs v1.2.3 4bf92f3577b34da6a3ce929d0e0e4736 took 1200345 ns";
        assert_eq!(redactor().redact(text).expect("clean").as_str(), text);
    }

    #[test]
    fn a_secret_of_one_event_is_masked_in_every_text() {
        let mut redactor = redactor();
        redactor.scrub_fields(&mut vec![("db.password".into(), "tulip garden".into())]).expect("few");
        redactor.scrub_fields(&mut vec![("password".into(), "oak".into())]).expect("few");
        let redacted = redactor.redact("tulip garden, tulip garde…, “oak”, soak").expect("clean");
        assert_eq!(redacted.as_str().replace(REDACTED, "*"), "*, *…, *, soak");
    }

    #[test]
    fn a_shortened_quotation_keeps_no_part_of_a_secret() {
        let mut redactor = redactor();
        redactor.scrub_fields(&mut vec![("password".into(), "tulip garden".into())]).expect("few");
        for fragment in ["redis://app:hunter", "ann.smith@exam", "4111 1111 1111 1", "+49 30 90", "tulip ga"] {
            let redacted = redactor.redact(&format!("“sent {fragment}…” twice")).expect("clean");
            assert_eq!(redacted.as_str(), "“sent…” twice");
        }
    }

    #[test]
    fn the_variables_of_a_pattern_hide_no_secret() {
        let mut redactor = redactor();
        let redacted = redactor.redact("to ann@<_> by redis://<_>:hunterseven@<_>:<_> in <_>").expect("clean");
        assert_eq!(redacted.as_str(), "to <EMAIL_1> by redis://<_>:***REDACTED***@<_>:<_> in <_>");
        assert_eq!(redactor.restore("<EMAIL_1>"), "ann@<_>");
    }

    #[test]
    fn too_many_secrets_are_an_error() {
        let mut redactor = redactor();
        let scrub = |n| redactor.scrub_fields(&mut vec![("password".into(), format!("tulip-{n}"))]);
        assert_eq!((0..=SECRETS_MAX).try_for_each(scrub), Err(RedactionError::TooManySecrets));
    }
}
