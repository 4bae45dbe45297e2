//! The scrubber: applies the configured recognisers to a text.

use std::borrow::Cow;

use regex::bytes::Regex;

use super::automaton::Automaton;
use super::custom::{self, Custom};
use super::decode::Decoded;
use super::finding::{Cut, Finding, Kind, merged, replaced};
use super::names::Names;
use super::national_id::NationalIds;
use super::phone;
use super::repeats::{Reach, Repeats};
use super::scan::Scan;
use super::settings::{Settings, Switches};
use super::tokens::{self, Shape};
use super::triggers::{self, Trigger};

/// Minimum length of a text in which the built-in recognisers can find a secret: `pwd=x`, `a@b.cd`.
const TEXT_MIN: usize = 5;

/// Masks secrets and personal data in texts and events. It keeps no state, so equal input gives equal output.
#[derive(Debug)]
pub struct Scrubber {
    pub(super) switches: Switches,
    pub(super) names: Names,
    pub(super) shapes: Vec<Shape>,
    triggers: Automaton<Trigger>,
    /// Finds the secret names added in the settings.
    added: Option<Regex>,
    customs: Vec<Custom>,
    national_ids: NationalIds,
    /// Whether phone numbers or national ids are masked.
    pub(super) personal: bool,
}

impl Scrubber {
    /// Counts the matches of the patterns from the settings.
    pub(crate) fn custom_matches(&self, text: &[u8]) -> usize {
        let mut cuts = Vec::new();
        self.customs.iter().for_each(|custom| custom.find(text, &mut cuts));
        cuts.len()
    }

    /// Creates a scrubber with default settings. This takes a few milliseconds, so reuse it.
    pub fn usual() -> Scrubber {
        Scrubber::new(Settings::default())
    }

    /// Creates a scrubber with the preset `strict`, which also masks personal data.
    pub fn strict() -> Scrubber {
        Scrubber::new(Settings::strict())
    }

    pub(crate) fn new(settings: Settings) -> Scrubber {
        let Settings { switches, fields, keep, patterns, mut shapes, national_ids } = settings;
        if switches.wants(&Kind::Token) {
            shapes.extend(tokens::built_in());
        }
        let names = Names::new(&fields, &keep);
        let triggers = triggers::automaton(&switches, &shapes);
        let added = if switches.wants(&Kind::Named) { custom::added(&names) } else { None };
        let personal = switches.wants(&Kind::Phone) || !national_ids.is_empty();
        Scrubber { switches, names, shapes, triggers, added, customs: patterns, national_ids, personal }
    }

    /// Returns the text with its secrets masked, or borrows it if it has none.
    pub fn text<'t>(&self, text: &'t str) -> Cow<'t, str> {
        match self.final_cuts(text.as_bytes()).as_slice() {
            [] => Cow::Borrowed(text),
            cuts => Cow::Owned(replaced(text, cuts)),
        }
    }

    /// Returns the secrets in a text, in order and without overlaps.
    pub fn explain(&self, text: &str) -> Vec<Finding> {
        self.final_cuts(text.as_bytes()).into_iter().map(Finding::from).collect()
    }

    fn final_cuts(&self, text: &[u8]) -> Vec<Cut> {
        let mut cuts = self.cuts(b"", text);
        if self.switches.wants(&Kind::Repeat) {
            let mut repeats = Repeats::default();
            repeats.remember(text, &cuts);
            repeats.find(text, Reach::Everywhere, &mut cuts);
        }
        cuts
    }

    /// Returns the cuts for a field's text, in order and without overlaps.
    #[inline]
    pub(super) fn cuts(&self, field: &[u8], text: &[u8]) -> Vec<Cut> {
        if self.rules_out(text) { Vec::new() } else { self.search(field, text) }
    }

    /// Returns whether a quick check proves that the text has no secret.
    #[inline]
    pub(super) fn rules_out(&self, text: &[u8]) -> bool {
        let only_triggers = !self.personal && self.added.is_none() && self.customs.is_empty();
        only_triggers && (text.len() < TEXT_MIN || self.triggers.rules_out(text))
    }

    pub(super) fn search(&self, field: &[u8], text: &[u8]) -> Vec<Cut> {
        let mut cuts = Vec::new();
        if self.scan(text, &mut cuts) {
            // Both passes are needed: decoding reveals names, but also turns parts of a value into separators.
            let decoded = Decoded::of(text);
            let mut found = Vec::new();
            self.scan(decoded.text(), &mut found);
            cuts.extend(found.into_iter().map(|cut| decoded.to_original(cut)));
        }
        cuts.retain(|cut| !super::card::is_named_as_id(cut, field, text));
        if self.personal {
            self.personal_data(field, text, &mut cuts);
        }
        self.customs.iter().for_each(|custom| custom.find(text, &mut cuts));
        if cuts.is_empty() { cuts } else { merged(text, cuts) }
    }

    pub(super) fn personal_data(&self, field: &[u8], text: &[u8], cuts: &mut Vec<Cut>) {
        // Most texts have too few digits, and counting is cheaper than the regular expressions.
        if text.iter().filter(|byte| byte.is_ascii_digit()).nth(phone::DIGITS_MIN - 1).is_none() {
            return;
        }
        self.national_ids.find(field, text, cuts);
        if self.switches.wants(&Kind::Phone) {
            phone::find(field, text, cuts);
        }
    }

    /// Fills the empty `cuts`, and returns whether the text has escape sequences.
    #[inline]
    fn scan(&self, text: &[u8], cuts: &mut Vec<Cut>) -> bool {
        let mut escaped = false;
        if text.len() >= TEXT_MIN {
            // Most texts have no trigger and need no state.
            let mut scan = None;
            self.triggers
                .find(text, |trigger, hit| scan.get_or_insert_with(|| Scan::new(self, text)).trigger(trigger, hit));
            if let Some(scan) = scan {
                *cuts = scan.cuts;
                escaped = scan.escaped;
            }
        }
        if let Some(added) = &self.added {
            let mut scan = Scan::new(self, text);
            for found in added.find_iter(text) {
                scan.trigger(Trigger::Name, found.range());
            }
            cuts.append(&mut scan.cuts);
        }
        escaped
    }
}
