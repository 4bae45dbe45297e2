//! Divides the records of a pack among pieces, so that like records share one.
//!
//! Records with the same labels and field names form a *group*. Groups are sorted by what wrote them (the labels with
//! the fewest values first, so namespaces before services), then by their field names, then by where they were written.
//! A piece is a range of that order, and ends where the neighbours differ most. The division affects only size and
//! speed, so samples and hashes are exact enough.

mod labels;

use std::collections::BTreeMap;

use vigil_model::{Record, Records, Timestamp};

use self::labels::{Key, Labels};
use crate::body::join;
use crate::{Columns, Outline, pack_summary};

/// Records from which the labels are chosen.
const SAMPLES: usize = 512;
/// A piece takes at least this many groups. A busy stream is thus divided by time.
const GROUPS_PER_PIECE: usize = 8;

/// An amount of records.
#[derive(Clone, Copy, Debug, Default)]
pub struct Size {
    pub rows: usize,
    pub bytes: usize,
}

impl Size {
    /// Returns the size of the records that are not erased.
    pub fn of(records: &Records) -> Size {
        Size { rows: records.live(), bytes: records.bytes().len() }
    }

    #[must_use]
    pub fn plus(self, other: Size) -> Size {
        Size { rows: self.rows + other.rows, bytes: self.bytes + other.bytes }
    }

    fn divided_by(self, parts: usize) -> Size {
        Size { rows: self.rows / parts, bytes: self.bytes / parts }
    }

    pub fn fits(self, limit: Size) -> bool {
        self.rows <= limit.rows && self.bytes <= limit.bytes
    }
}

/// The remaining records of consecutive bodies, each assigned to a piece.
pub struct Division<'a> {
    bodies: &'a [&'a Records],
    map: Vec<u8>,
}

impl<'a> Division<'a> {
    /// Returns `None` if a record is malformed, or if more than 256 pieces would be needed.
    pub fn of(bodies: &'a [&'a Records], piece_max: Size) -> Option<Division<'a>> {
        let total = bodies.iter().map(|body| Size::of(body)).fold(Size::default(), Size::plus);
        if total.fits(piece_max) {
            return Some(Division { bodies, map: vec![0; total.rows] });
        }
        let labels = Labels::choose(&samples(bodies, total.rows));
        let mut groups = Groups::new(piece_max.divided_by(GROUPS_PER_PIECE));
        for record in bodies.iter().flat_map(|body| remaining(body)) {
            groups.add(labels.key(Record::view(record)?), record.len());
        }
        Some(Division { bodies, map: groups.into_map(piece_max)? })
    }

    /// Returns the piece of each record.
    pub fn map(&self) -> &[u8] {
        &self.map
    }

    /// Iterates over the pieces, copying the records of one at a time.
    pub fn pieces(&self) -> impl Iterator<Item = (Outline, Records)> {
        let last = self.map.iter().copied().max().unwrap_or(0);
        (0..=last).map(|piece| self.piece(piece))
    }

    /// Returns the [summary](crate::PackSummary) of the pack, given the columns of its pieces.
    pub fn summarize(&self, pieces: &[Columns]) -> crate::Result<Vec<u8>> {
        pack_summary::summarize(pieces, &labels::candidates(&samples(self.bodies, self.map.len())))
    }

    fn piece(&self, piece: u8) -> (Outline, Records) {
        let mut map = self.map.iter();
        let mut records = Vec::new();
        let mut ends = Vec::new();
        for body in self.bodies {
            let assigned = remaining(body).zip(&mut map);
            records.extend(assigned.filter(|(_, of)| **of == piece).map(|(record, _)| record));
            ends.push(records.len() as u16);
        }
        let records = join(&records);
        let (first, last) = records.time_span().unwrap_or((Timestamp::MIN, Timestamp::MAX));
        (Outline { first, last, ends }, records)
    }
}

fn samples<'a>(bodies: &[&'a Records], rows: usize) -> Vec<Record<'a>> {
    let records = bodies.iter().flat_map(|body| remaining(body));
    records.step_by(rows.div_ceil(SAMPLES).max(1)).filter_map(Record::view).collect()
}

fn remaining(body: &Records) -> impl Iterator<Item = &[u8]> {
    body.iter_raw().filter(|record| !record.is_empty())
}

struct Group {
    number: usize,
    key: Key,
    size: Size,
}

/// The groups of a pack, in order of first appearance.
struct Groups {
    group_max: Size,
    all: Vec<Group>,
    /// The latest group of each key.
    open: BTreeMap<Key, usize>,
    of_record: Vec<usize>,
}

impl Groups {
    fn new(group_max: Size) -> Groups {
        Groups { group_max, all: Vec::new(), open: BTreeMap::new(), of_record: Vec::new() }
    }

    fn add(&mut self, key: Key, bytes: usize) {
        let size = Size { rows: 1, bytes };
        // Streams write in bursts, which saves most lookups.
        let previous = self.of_record.last().filter(|number| self.all[**number].key == key);
        let number = match previous.or_else(|| self.open.get(&key)) {
            Some(&number) if self.all[number].size.plus(size).fits(self.group_max) => number,
            _ => {
                let number = self.all.len();
                self.all.push(Group { number, key, size: Size::default() });
                self.open.insert(key, number);
                number
            }
        };
        self.all[number].size = self.all[number].size.plus(size);
        self.of_record.push(number);
    }

    fn into_map(mut self, piece_max: Size) -> Option<Vec<u8>> {
        self.all.sort_unstable_by_key(|group| (group.key, group.number));
        let mut piece_of_group = vec![0; self.all.len()];
        let mut pieces = 0..=u8::MAX;
        let mut rest = &self.all[..];
        while !rest.is_empty() {
            let piece = pieces.next()?;
            let (taken, later) = rest.split_at(piece_end(rest, piece_max));
            taken.iter().for_each(|group| piece_of_group[group.number] = piece);
            rest = later;
        }
        Some(self.of_record.iter().map(|group| piece_of_group[*group]).collect())
    }
}

/// Returns how many of these sorted groups the next piece takes. It becomes at least half full.
fn piece_end(groups: &[Group], piece_max: Size) -> usize {
    let mut size = groups[0].size;
    let mut best_end = 1;
    let mut least_in_common = usize::MAX;
    for (pair, end) in groups.windows(2).zip(1..) {
        let in_common = if size.fits(piece_max.divided_by(2)) {
            usize::MAX
        } else {
            pair[0].key.iter().zip(&pair[1].key).take_while(|(a, b)| a == b).count()
        };
        if in_common <= least_in_common {
            least_in_common = in_common;
            best_end = end;
        }
        size = size.plus(pair[1].size);
        if !size.fits(piece_max) {
            return best_end;
        }
    }
    groups.len()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use vigil_model::roles::STREAM_FIELDS;
    use vigil_model::{RecordBuilder, Value};

    use super::*;

    const PIECE_MAX: Size = Size { rows: 130, bytes: 1 << 20 };

    fn map_of(fill: impl Fn(&mut RecordBuilder, i64)) -> Vec<u8> {
        let mut records = Records::new();
        for n in 0..500 {
            let mut builder = RecordBuilder::new();
            fill(&mut builder, n);
            records.push(&mut builder, Timestamp(n), false).unwrap();
        }
        let bodies = [&records];
        let division = Division::of(&bodies, PIECE_MAX).unwrap();
        assert!(division.pieces().all(|(_, records)| records.len() <= PIECE_MAX.rows));
        division.map
    }

    fn assert_one_piece_for_each_of_five_kinds(map: &[u8]) {
        assert_eq!(BTreeSet::from_iter(&map[..5]).len(), 5);
        assert_eq!(map, map[..5].repeat(100));
    }

    #[test]
    fn a_service_stays_together_although_there_are_fewer_hosts() {
        for (label, listed) in [("unit", Some("host,unit;parsed")), ("service", None)] {
            assert_one_piece_for_each_of_five_kinds(&map_of(|builder, n| {
                builder.push(label, Value::Int(n % 5));
                builder.push("host", Value::Int(n % 2));
                if let Some(listed) = listed {
                    builder.push(STREAM_FIELDS, Value::Str(listed));
                }
            }));
        }
    }

    #[test]
    fn the_label_that_predicts_the_messages_comes_first_whatever_its_name() {
        assert_one_piece_for_each_of_five_kinds(&map_of(|builder, n| {
            builder.push(STREAM_FIELDS, Value::Str("shop,unit"));
            builder.push("shop", Value::Int(n % 2));
            builder.push("unit", Value::Int(n % 5));
            builder.push("message", Value::Str(["paid", "sent", "read", "lost", "kept"][n as usize % 5]));
        }));
    }

    #[test]
    fn records_without_labels_are_divided_by_their_field_names() {
        assert_one_piece_for_each_of_five_kinds(&map_of(|builder, n| {
            builder.push(&format!("field{}", n % 5), Value::Int(n));
        }));
    }

    #[test]
    fn a_single_stream_is_divided_by_time() {
        assert!(map_of(|builder, n| builder.push("n", Value::Int(n))).is_sorted());
    }
}
