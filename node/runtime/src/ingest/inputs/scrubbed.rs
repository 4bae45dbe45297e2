//! Scrubs a text or an event and says which rule masked what, for `vigil scrub test` and `POST /v1/scrub/test`.

use serde_json::{Map, Value};
use vigil_backend::{ScrubFinding, ScrubbedText};
use vigil_client::row::json_of;
use vigil_ingest::Refusal;
use vigil_ingest::scrub::{Finding, Scrubber, fields_of_json};
use vigil_model::tree::{Content, Entry, Node, Place};

pub struct Scrubbed {
    pub text: String,
    /// With the field, in an event.
    pub findings: Vec<(Option<String>, Finding)>,
}

impl Scrubbed {
    pub fn text<'s>(scrubbers: impl Iterator<Item = &'s Scrubber>, input: &str) -> Scrubbed {
        let mut text = input.to_owned();
        let mut findings = Vec::new();
        for scrubber in scrubbers {
            findings.extend(scrubber.explain(&text).into_iter().map(|finding| (None, finding)));
            text = scrubber.text(&text).into_owned();
        }
        Scrubbed { text, findings }
    }

    /// Fails unless `input` is a JSON object.
    pub fn event<'s>(scrubbers: impl Iterator<Item = &'s Scrubber>, input: &str) -> Result<Scrubbed, Refusal> {
        let mut fields = fields_of_json(input)?;
        let found = scrubbers.flat_map(|scrubber| scrubber.explain_event(&mut fields));
        let findings = found.map(|found| (Some(found.field), found.finding)).collect();
        let event: Map<String, Value> = fields.iter().map(|(name, value)| (name.to_owned(), json_of(&value))).collect();
        Ok(Scrubbed { text: Value::Object(event).to_string(), findings })
    }

    pub fn report(&self) -> ScrubbedText {
        let findings = self.findings.iter().map(|(field, finding)| ScrubFinding {
            kind: finding.kind.name().to_owned(),
            rule: rule_name(finding),
            field: field.clone(),
            from: finding.span.start,
            to: finding.span.end,
            with: finding.with.clone(),
        });
        ScrubbedText { text: self.text.clone(), findings: findings.collect() }
    }
}

/// The default rules with one option changed.
pub fn with_option(key: &str, value: &str) -> Scrubber {
    let node = |content| Node { at: Place::default(), content };
    let value = node(Content::Scalar(value.to_owned()));
    let options = node(Content::Map(vec![Entry { key: key.to_owned(), at: Place::default(), value }]));
    Scrubber::read(&options, &mut Vec::new()).expect("these options are valid and do not turn it off")
}

/// The switch and the rule within it: `tokens/github`.
pub fn rule_name(finding: &Finding) -> String {
    match finding.rule {
        "" => finding.kind.name().to_owned(),
        rule => format!("{}/{rule}", finding.kind.name()),
    }
}
