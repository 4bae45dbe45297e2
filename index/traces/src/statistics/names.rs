//! Limits the names of a service's operations, and those of the servers that it calls.
//!
//! Every name makes 18 series or more, and a name such as `GET /users/4711` is new in every span. Names with ids have
//! their own, smaller allowance, so that they do not crowd out the others.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{Subject, Summary};

const NAMES_WITH_IDS_MAX: usize = 100;
const PLAIN_NAMES_MAX: usize = 1_000;
/// Words with fewer digits, such as `v2` and `base64`, are no ids.
const ID_DIGITS_MIN: usize = 3;

/// Stands for each id in a name beyond the limit.
pub const ID_PLACEHOLDER: &str = "{id}";
/// Stands for all names that are beyond the limit even without their ids.
pub const OTHER_NAMES: &str = "{other}";

/// The names that each service has used so far.
#[derive(Default)]
pub struct NameLimit {
    operations: BTreeMap<Arc<str>, Names>,
    servers: BTreeMap<Arc<str>, Names>,
}

#[derive(Default)]
struct Names {
    with_ids: BTreeSet<Arc<str>>,
    plain: BTreeSet<Arc<str>>,
}

impl NameLimit {
    /// Merges the subjects whose names are beyond the limit. The earliest names are kept, so the outcome is the same
    /// for the summary of an hour as for those of its steps.
    pub fn apply(&mut self, mut summary: Summary) -> Summary {
        let mut by_time: Vec<_> = summary.iter().collect();
        by_time.sort_by_key(|(_, calls)| calls.first_end());
        let mut renamed = Vec::new();
        for (subject, _) in by_time {
            if let Some(substitute) = self.substitute(subject) {
                renamed.push((subject.clone(), substitute));
            }
        }
        for (subject, substitute) in renamed {
            summary.rename(&subject, &substitute);
        }
        summary
    }

    fn substitute(&mut self, subject: &Subject) -> Option<Subject> {
        match subject {
            Subject::Service(_) => None,
            Subject::Operation { service, name, kind, status } => {
                let name = self.operations.entry(service.clone()).or_default().substitute(name)?;
                Some(Subject::Operation { service: service.clone(), name, kind: *kind, status: *status })
            }
            Subject::Edge { client, server, connection } => {
                let server = self.servers.entry(client.clone()).or_default().substitute(server)?;
                Some(Subject::Edge { client: client.clone(), server, connection: *connection })
            }
        }
    }
}

impl Names {
    /// Returns `None` if the name is kept.
    fn substitute(&mut self, name: &Arc<str>) -> Option<Arc<str>> {
        if self.plain.contains(name) || self.with_ids.contains(name) {
            return None;
        }
        let has_ids = name.split(is_separator).any(is_id);
        let (kept, most) =
            if has_ids { (&mut self.with_ids, NAMES_WITH_IDS_MAX) } else { (&mut self.plain, PLAIN_NAMES_MAX) };
        if kept.len() < most {
            kept.insert(name.clone());
            return None;
        }
        if !has_ids {
            return Some(OTHER_NAMES.into());
        }
        let pattern = without_ids(name).into();
        Some(self.substitute(&pattern).unwrap_or(pattern))
    }
}

/// A hyphen is none, so that a UUID is one word.
fn is_separator(character: char) -> bool {
    !character.is_alphanumeric() && character != '-'
}

fn is_id(word: &str) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    let is_number = digits > 0 && digits == word.len();
    is_number || digits >= ID_DIGITS_MIN
}

fn without_ids(name: &str) -> String {
    let mut pattern = String::new();
    for piece in name.split_inclusive(is_separator) {
        let word = piece.trim_end_matches(is_separator);
        let separator = &piece[word.len()..];
        pattern.push_str(if is_id(word) { ID_PLACEHOLDER } else { word });
        pattern.push_str(separator);
    }
    pattern
}
