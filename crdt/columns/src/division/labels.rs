//! Chooses the labels by which records are grouped, and their order.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;

use rustc_hash::FxHasher;
use vigil_model::roles::STREAM_FIELDS;
use vigil_model::{Record, bytes, roles};

/// Label names that are considered, and those that are used.
const CANDIDATES_MAX: usize = 64;
const LABELS_MAX: usize = 7;
/// A label with one of these words in its name tells where a program runs, which says little about what it writes.
const PLACES: [&str; 5] = ["host", "node", "pod", "instance", "computer"];
/// A label tells programs apart if sharing its value makes two records this many times as likely to be alike.
const TELLING_LIFT: f64 = 1.4;
/// Fewer pairs of like records may be chance.
const LIKE_PAIRS_MIN: usize = 100;
/// So much of a message stands for its wording.
const WORDING_BYTES: usize = 12;

/// The hashes of a record's labels and of its field names, the most significant first.
pub(super) type Key = [u64; LABELS_MAX + 1];

/// What a label says about a record, the most useful first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Program,
    Other,
    Place,
}

/// The fields by which records are grouped.
pub(super) struct Labels<'a> {
    /// The most significant first.
    names: Vec<&'a str>,
    /// Where the labels begin that say little about what is written.
    first_place: usize,
}

impl<'a> Labels<'a> {
    pub(super) fn choose(samples: &[Record<'a>]) -> Labels<'a> {
        let kinds: Vec<u64> = samples.iter().map(kind_of).collect();
        let mut ranked = Vec::new();
        for name in candidates(samples) {
            let values = values_of(name, samples);
            let distinct = values.iter().collect::<BTreeSet<_>>().len();
            if distinct > 1 {
                let role = match name {
                    _ if is_place(name) => Role::Place,
                    _ if is_telling(&values, &kinds) => Role::Program,
                    _ => Role::Other,
                };
                ranked.push((role, distinct, name));
            }
        }
        ranked.sort_unstable();
        ranked.truncate(LABELS_MAX);
        let leading = ranked.first().map_or(Role::Other, |(role, ..)| Role::Other.min(*role));
        let first_place = ranked.partition_point(|(role, ..)| *role <= leading);
        Labels { first_place, names: ranked.into_iter().map(|(.., name)| name).collect() }
    }

    pub(super) fn key(&self, record: Record<'_>) -> Key {
        let mut key = Key::default();
        let mut names = FxHasher::default();
        let mut fields = 0_u64;
        for field in record.raw_fields() {
            names.write(field.name());
            fields += 1;
            if let Some(label) = self.names.iter().position(|name| bytes::equal(name.as_bytes(), field.name())) {
                let mut value = FxHasher::default();
                value.write(field.tagged());
                key[label + usize::from(label >= self.first_place)] = value.finish();
            }
        }
        // Records with nearly as many fields tend to be alike.
        key[self.first_place] = fields << 32 | names.finish() >> 32;
        key
    }
}

/// Returns the labels of the streams. Where none are declared, any text that tells programs apart counts as one.
pub(super) fn candidates<'a>(samples: &[Record<'a>]) -> BTreeSet<&'a str> {
    let declared = |record: &Record<'a>| record.get(STREAM_FIELDS).and_then(|value| value.as_str());
    let listed = samples.iter().filter_map(declared).flat_map(|list| list.split([',', ';']));
    // The other fields that a client has sent stand between bars.
    let mut names: BTreeSet<_> = listed.filter(|name| !name.ends_with('|')).collect();
    if let Some(undeclared) = samples.iter().find(|record| declared(record).is_none()) {
        let kinds: Vec<u64> = samples.iter().map(kind_of).collect();
        let names_programs = |name: &&str| {
            let is_in_all = samples.iter().all(|record| record.get(name).is_some_and(|value| value.as_str().is_some()));
            let is_message = roles::MESSAGE.contains(name) || roles::RARER_MESSAGES.contains(name);
            is_in_all && !is_message && is_telling(&values_of(name, samples), &kinds)
        };
        names.extend(undeclared.fields().map(|(name, _)| name).take(CANDIDATES_MAX).filter(names_programs));
        names.extend(roles::LABELS);
    }
    names.into_iter().take(CANDIDATES_MAX).collect()
}

fn values_of<'a>(name: &str, samples: &[Record<'a>]) -> Vec<Option<&'a [u8]>> {
    let field = |record: &Record<'a>| record.raw_fields().find(|field| field.name() == name.as_bytes());
    samples.iter().map(|record| field(record).map(|field| field.tagged())).collect()
}

fn is_place(label: &str) -> bool {
    let label = label.to_ascii_lowercase();
    PLACES.iter().any(|place| label.contains(place))
}

/// Returns a hash that like records share: of their field names, and of the first letters of their message.
fn kind_of(record: &Record<'_>) -> u64 {
    let mut hasher = FxHasher::default();
    record.raw_fields().for_each(|field| hasher.write(field.name()));
    let message = roles::MESSAGE.iter().find_map(|name| record.get(name)?.as_str()).unwrap_or_default();
    let letters = message.bytes().filter(|byte| byte.is_ascii_alphabetic() || !byte.is_ascii());
    letters.take(WORDING_BYTES).for_each(|byte| hasher.write_u8(byte));
    hasher.finish()
}

/// Whether a label predicts what is written, given its value and the [kind](kind_of) of each sample.
fn is_telling(values: &[Option<&[u8]>], kinds: &[u64]) -> bool {
    let like_pairs = equal_pairs(values.iter().zip(kinds));
    let share_by_chance = equal_pairs(kinds) as f64 / pairs_among(kinds.len()) as f64;
    like_pairs >= LIKE_PAIRS_MIN && like_pairs as f64 >= TELLING_LIFT * share_by_chance * equal_pairs(values) as f64
}

fn equal_pairs<T: Ord>(items: impl IntoIterator<Item = T>) -> usize {
    let mut counts = BTreeMap::new();
    items.into_iter().for_each(|item| *counts.entry(item).or_insert(0) += 1);
    counts.into_values().map(pairs_among).sum()
}

fn pairs_among(count: usize) -> usize {
    count * count.saturating_sub(1) / 2
}
