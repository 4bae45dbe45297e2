//! Scans one text in a single pass: dispatches each trigger to its recogniser and collects the cuts.

use std::ops::Range;

use super::extent::confine;
use super::finding::{Cut, Kind};
use super::named::{self, calls, prose, sql};
use super::scrubber::Scrubber;
use super::triggers::Trigger;
use super::{aws, card, commands, decode, email, iban, jwt, links, private_key, ssn, url};

/// What a recogniser has read but may not mask is read again by later ones. Once that amounts to this many times the
/// text, they see only [`SHORT_VIEW`] bytes ahead, which keeps the time linear.
const REREADS_MAX: usize = 8;
const SHORT_VIEW: usize = 256;

pub(crate) struct Scan<'a> {
    scrubber: &'a Scrubber,
    text: &'a [u8],
    /// Unordered and possibly overlapping.
    pub(crate) cuts: Vec<Cut>,
    /// The text has escape sequences.
    pub(crate) escaped: bool,
    /// The latest secret. Triggers inside it are ignored.
    masked: Range<usize>,
    read: Progress,
    /// Bytes that were taken off the ends of cuts.
    released: usize,
}

/// How far each look-ahead recogniser has scanned. None scans a part twice, which keeps the time linear.
#[derive(Default)]
struct Progress {
    named: named::Progress,
    call: usize,
    insert: usize,
    command: usize,
    link: usize,
    url: usize,
    jwt: usize,
    jwk: usize,
    audit: usize,
}

impl<'a> Scan<'a> {
    pub(crate) fn new(scrubber: &'a Scrubber, text: &'a [u8]) -> Scan<'a> {
        Scan { scrubber, text, cuts: Vec::new(), escaped: false, masked: 0..0, read: Progress::default(), released: 0 }
    }

    /// Handles a match and returns the offset up to which further matches can be skipped.
    #[inline(never)]
    pub(crate) fn trigger(&mut self, trigger: Trigger, hit: Range<usize>) -> usize {
        let inside = self.masked.start < hit.end && hit.end <= self.masked.end;
        if !inside && let Some(cut) = self.recognise_confined(trigger, hit.clone()) {
            if hit.end > self.masked.end {
                self.masked = cut.span();
            } else if cut.start <= self.masked.end {
                self.masked.end = self.masked.end.max(cut.end);
            }
            self.cuts.push(cut);
        }
        if self.masked.start <= hit.end { self.masked.end } else { 0 }
    }

    /// Like [`Scan::recognise`], but no cut reaches into the surrounding line.
    fn recognise_confined(&mut self, trigger: Trigger, hit: Range<usize>) -> Option<Cut> {
        let known = self.cuts.len();
        let reads_to_the_end = matches!(trigger, Trigger::Name | Trigger::Pem | Trigger::Putty);
        let text = if reads_to_the_end && self.released > REREADS_MAX * self.text.len() {
            &self.text[..self.text.len().min(hit.end + SHORT_VIEW)]
        } else {
            self.text
        };
        let mut found = self.recognise(text, trigger, hit);
        let mut remains = Vec::new();
        for cut in self.cuts[known..].iter_mut().chain(&mut found) {
            let end = cut.end;
            remains.extend(confine(text, cut));
            self.released += end - cut.end;
            if cut.end == text.len() {
                // A key or a token may go on beyond the short view. What is masked is not read again.
                let is_material = |byte: &&u8| byte.is_ascii_alphanumeric() || b"+/=-_.\\\r\n".contains(byte);
                cut.end += self.text[cut.end..].iter().take_while(is_material).count();
            }
        }
        self.cuts.append(&mut remains);
        found
    }

    /// Returns the secret at or directly after the match. Secrets further away go straight to `cuts`.
    fn recognise(&mut self, text: &[u8], trigger: Trigger, hit: Range<usize>) -> Option<Cut> {
        let Scan { scrubber, cuts, read, .. } = self;
        let names = &scrubber.names;
        let start = hit.start;
        match trigger {
            Trigger::Name => return named::find(text, hit, names, &mut read.named, cuts),
            Trigger::Login if matches!(text[..hit.end], [.., b'"' | b'\'' | b'\\']) && start >= read.call => {
                read.call = calls::remote(text, hit.end, cuts);
            }
            Trigger::Login => return prose::login(text, hit.end),
            Trigger::Identified => return sql::identified(text, hit.end),
            Trigger::ShortOption => return commands::short_option(text, start),
            Trigger::UserOption => return commands::user_option(text, start),
            Trigger::Jwt => return jwt::find(text, start, &mut read.jwt),
            Trigger::Pem => return private_key::pem(text, start),
            Trigger::EncodedPem => return private_key::encoded_pem(text, start),
            Trigger::Putty => return private_key::putty(text, start),
            Trigger::CardGroups => return card::groups(text, start),
            Trigger::CardDigits => return card::digits(text, start),
            Trigger::Ssn => return ssn::find(text, start),
            Trigger::SsnLabel => return ssn::after_label(text, hit.end),
            Trigger::Iban => return iban::find(text, hit.end),
            Trigger::Token(n) => {
                let token = scrubber.shapes[n].find(text, start)?;
                if token.rule == aws::KEY_ID {
                    cuts.extend(aws::secret_key_near(text, token.span()));
                }
                return Some(token);
            }
            Trigger::At => {
                if start >= read.url && scrubber.switches.wants(&Kind::Url) {
                    read.url = url::find(text, start, cuts);
                }
                if scrubber.switches.wants(&Kind::Email) && cuts.last().is_none_or(|cut| cut.end != start) {
                    return email::find(text, hit.end);
                }
            }
            Trigger::PipedPassword => cuts.extend(commands::piped(text, start)),
            Trigger::Escape => self.escaped = self.escaped || decode::is_escape(text, start),
            Trigger::Call if start >= read.call => read.call = calls::find(text, hit.end - 1, cuts),
            Trigger::Insert if start >= read.insert => read.insert = sql::insert(text, hit.end, names, cuts),
            Trigger::Command if start >= read.command => read.command = commands::find(text, start, cuts),
            Trigger::Link if start >= read.link => read.link = links::find(text, start, cuts),
            Trigger::Jwk if start >= read.jwk => read.jwk = private_key::jwk(text, start, cuts),
            Trigger::Audit if start >= read.audit => read.audit = scrubber.audit_record(text, start, cuts),
            Trigger::Audit | Trigger::Call | Trigger::Insert | Trigger::Command | Trigger::Link | Trigger::Jwk => {}
        }
        None
    }
}
