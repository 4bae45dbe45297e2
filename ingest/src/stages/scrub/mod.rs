//! The `scrub` stage: masks secrets and personal data, as listed in `docs/guides/scrubbing.md`.
//!
//! It runs on every event, so it must be cheap when there is nothing to mask. [`event`] classifies fields by name
//! ([`names`]). An [`automaton`] reads each string once to find [`triggers`]; only at those does [`scan`] call the
//! exact recognisers, which have one file each.

mod automaton;
mod aws;
mod bytes;
mod card;
mod checksum;
mod commands;
mod custom;
mod decode;
mod email;
mod event;
mod extent;
mod finding;
mod heuristics;
mod iban;
mod judge;
mod jwt;
mod links;
mod named;
mod names;
mod national_id;
mod phone;
mod private_key;
mod repeats;
mod scan;
mod scrubber;
mod settings;
mod span_items;
mod ssn;
mod tokens;
mod trie;
mod triggers;
mod url;
mod values;
mod words;

use vigil_model::tree::{Fault, Node};

use crate::stage::{Event, Kind as StageKind, Stage, StageContext, StageOutcome};

pub use event::FieldFinding;
pub(crate) use event::Harmless;
pub use finding::{Finding, Kind, REDACTED};
pub use scrubber::Scrubber;

pub(crate) const KIND: StageKind = StageKind { name: "scrub", make };

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let settings = settings::read(node, &mut making.faults);
    let fields = settings.as_ref().map(|settings| settings.fields.clone()).unwrap_or_default();
    Some(Box::new(Scrub { scrubber: settings.map(Scrubber::new), fields }))
}

impl Scrubber {
    /// Builds a scrubber from the options of a `scrub` stage. Errors go to `faults`. Returns `None` if the options are
    /// `off`.
    pub fn read(node: &Node, faults: &mut Vec<Fault>) -> Option<Scrubber> {
        settings::read(node, faults).map(Scrubber::new)
    }
}

struct Scrub {
    /// `None` if disabled in the settings.
    scrubber: Option<Scrubber>,
    /// Field names configured as secret.
    fields: Vec<String>,
}

/// Yields the letters and digits of a name in reverse order, lowercased.
fn backwards(name: &str) -> impl Iterator<Item = u8> {
    name.bytes().rev().filter(u8::is_ascii_alphanumeric).map(|byte| byte.to_ascii_lowercase())
}

impl Stage for Scrub {
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        if let Some(scrubber) = &self.scrubber {
            scrubber.next_event(event.fields, &mut Harmless::default());
        }
        StageOutcome::Keep
    }

    fn apply_to_span(&self, span: &mut Event<'_>) -> StageOutcome {
        let outcome = self.apply(span);
        if let Some(scrubber) = &self.scrubber {
            span_items::scrub(scrubber, span.fields);
        }
        outcome
    }

    fn scrubber(&self) -> Option<&Scrubber> {
        self.scrubber.as_ref()
    }

    fn passes_on<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        let ends_with = |secret: &String| backwards(name).take(backwards(secret).count()).eq(backwards(secret));
        (!self.fields.iter().any(ends_with)).then_some(name)
    }

    fn scrubs(&self) -> bool {
        true
    }
}
