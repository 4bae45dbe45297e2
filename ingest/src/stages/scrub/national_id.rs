//! Finds national identification numbers with a valid checksum.
//!
//! About one number in ten passes a checksum by chance. With all countries on, an id of plain digits therefore needs a
//! label or field name such as `bsn` or `national_id`. With a list of countries it needs none.

use regex::bytes::Regex;

use super::bytes::{byte_at, byte_before};
use super::checksum;
use super::finding::{Cut, Kind};
use super::phone::is_labelled;

/// Country code, layout regex, checksum function and labels of the number.
type Country = (&'static str, &'static str, fn(&[u8]) -> bool, &'static [&'static str]);

const COUNTRIES: &[Country] = &[
    ("be", r"\d\d\.\d\d\.\d\d-\d{3}\.\d\d|\d{11}", checksum::belgium, &["rrn", "niss", "insz"]),
    ("br", r"\d{3}\.\d{3}\.\d{3}-\d\d|\d{11}", checksum::brazil, &["cpf"]),
    ("ca", r"\d{3}[ -]\d{3}[ -]\d{3}|\d{9}", checksum::luhn, &["sin", "nas"]),
    ("ch", r"756\.?\d{4}\.?\d{4}\.?\d\d", checksum::ean, &["ahv", "avs"]),
    ("cn", r"[1-8]\d{5}(?:19|20)\d\d[01]\d[0-3]\d{4}[\dX]", checksum::china, &["resident", "card"]),
    ("de", r"[1-9]\d(?: \d{3}){3}|[1-9]\d{10}", checksum::germany, &["steuer", "steuerid", "idnr", "tin"]),
    ("es", r"(?:\d|[XYZ]-?)\d{7}-?[A-Z]", checksum::spain, &[]),
    ("fi", r"[0-3]\d[01]\d{3}[-+A]\d{3}[\dA-Y]", checksum::finland, &[]),
    ("fr", r"[12](?: ?\d\d){3}(?: ?\d{3}){2} ?\d\d", checksum::france, &["nir", "insee"]),
    ("gb", r"\d{3} \d{3} \d{4}|\d{10}", checksum::nhs, &["nhs"]),
    ("it", r"[A-Z]{6}\d\d[A-Z]\d\d[A-Z]\d{3}[A-Z]", checksum::italy, &[]),
    ("nl", r"\d{4}\.\d\d\.\d{3}|\d{9}", checksum::netherlands, &["bsn"]),
    ("pl", r"\d{4}[0-3]\d{6}", checksum::poland, &["pesel"]),
    ("se", r"(?:19|20)?\d\d[01]\d[0-3]\d[-+]?\d{4}", checksum::sweden, &["personnummer", "pnr"]),
];
const LABELS: &[&str] = &["national", "tax", "personal", "citizen", "ssn"];

#[derive(Clone, Debug, Default)]
pub(crate) struct NationalIds {
    countries: Vec<(&'static Country, Regex)>,
    /// One in ten numbers passes a checksum, so with all countries enabled most counters and timestamps would match.
    digits_need_label: bool,
}

/// No national id is known for this country code.
#[derive(Debug, thiserror::Error)]
#[error("`{0}` is none of {known}; the switch for the USA is `ssn`", known = known_codes())]
pub(crate) struct UnknownCountry(String);

fn known_codes() -> String {
    COUNTRIES.iter().map(|(code, ..)| *code).collect::<Vec<_>>().join(", ")
}

impl NationalIds {
    pub(crate) fn all() -> NationalIds {
        NationalIds { countries: COUNTRIES.iter().map(compiled).collect(), digits_need_label: true }
    }

    /// Adds a country by its ISO code.
    pub(crate) fn add(&mut self, code: &str) -> Result<(), UnknownCountry> {
        let Some(country) = COUNTRIES.iter().find(|(known, ..)| known.eq_ignore_ascii_case(code)) else {
            return Err(UnknownCountry(code.to_owned()));
        };
        self.countries.push(compiled(country));
        Ok(())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.countries.is_empty()
    }

    pub(crate) fn find(&self, field: &[u8], text: &[u8], cuts: &mut Vec<Cut>) {
        for ((code, _, is_valid, labels), regex) in &self.countries {
            for found in regex.find_iter(text) {
                let id: Vec<u8> = found.as_bytes().iter().copied().filter(u8::is_ascii_alphanumeric).collect();
                let part = b".-".contains(&byte_before(text, found.start())) || byte_at(text, found.end()) == b'-';
                if part || !is_valid(&id) || id.iter().all(|byte| *byte == id[0]) {
                    continue;
                }
                // Up to three groups of digits could also be columns of an access log.
                let groups = found.as_bytes().splitn(3, |byte| *byte == b' ');
                let needs_label = self.digits_need_label && groups.flatten().all(u8::is_ascii_digit);
                if !needs_label || [labels, LABELS].iter().any(|labels| is_labelled(field, text, found.start(), labels))
                {
                    cuts.push(Cut::new(found.range(), Kind::NationalId, code));
                }
            }
        }
    }
}

fn compiled(country: &'static Country) -> (&'static Country, Regex) {
    (country, Regex::new(&format!(r"(?-u)\b(?:{})\b", country.1)).expect("the layouts are valid expressions"))
}
