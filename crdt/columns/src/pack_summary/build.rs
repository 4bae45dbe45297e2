//! Builds the summary of a pack from the columns of its pieces.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::roles::{self, STREAM_FIELDS};
use vigil_model::{Record, Records, Timestamp};

use super::{FieldTotal, MALFORMED};
use crate::encode::encode_inline;
use crate::{Column, Columns, Kind, Result, put_count};

/// A label is left out if it would leave the streams fewer rows than this on average, unless they are very few.
const STREAM_ROWS_MIN: usize = 24;
const FEW_STREAMS: usize = 64;
const STREAMS_MAX: usize = 8_192;
/// A label with a longer value is left out too.
const VALUE_BYTES_MAX: u32 = 512;
/// These decide which fields a client sees as labels.
const FIRST_LABELS: [&str; 2] = [STREAM_FIELDS, "source"];

/// Returns the summary, with as many of the `labels` as fit, and then the level.
pub(crate) fn summarize(pieces: &[Columns], labels: &BTreeSet<&str>) -> Result<Vec<u8>> {
    let (labels, streams) = choose_labels(pieces, labels)?;
    let records = label_records(&streams, &labels)?;
    let mut out = Vec::new();
    put_fields(pieces, &mut out)?;
    put_count(&mut out, records.len());
    for (piece, streams) in streams.iter().enumerate() {
        out.extend(std::iter::repeat_n(piece as u8, streams.first_rows.len()));
    }
    out.extend(streams.iter().flat_map(Streams::sizes).flat_map(u16::to_le_bytes));
    put_count(&mut out, records.bytes().len());
    out.extend(encode_inline(&records).ok_or(MALFORMED)?);
    Ok(out)
}

fn put_fields(pieces: &[Columns], out: &mut Vec<u8>) -> Result<()> {
    let mut totals: BTreeMap<&str, FieldTotal> = BTreeMap::new();
    for column in pieces.iter().flat_map(Columns::all) {
        let filled = column.filled()?;
        let total = totals.entry(column.name()).or_default();
        total.filled += filled;
        total.has_empty_others |= column.kind() == Kind::Other && filled < column.values();
    }
    let names: String = totals.keys().copied().collect();
    put_count(out, names.len());
    out.extend_from_slice(names.as_bytes());
    put_count(out, totals.len());
    for (name, total) in totals {
        put_count(out, name.len());
        put_count(out, total.filled);
        out.push(u8::from(total.has_empty_others));
    }
    Ok(())
}

/// Takes the labels with the fewest values first. Returns those that fit, and the streams of each piece.
fn choose_labels<'a>(
    pieces: &'a [Columns],
    labels: &BTreeSet<&'a str>,
) -> Result<(BTreeSet<&'a str>, Vec<Streams<'a>>)> {
    let columns = |name: &'a str| pieces.iter().flat_map(move |piece| piece.named(name));
    let entries = |name: &'a str| columns(name).map(|column| column.entries()).sum::<usize>();
    let rows: usize = pieces.iter().map(Columns::rows).sum();
    let streams_max = (rows / STREAM_ROWS_MIN).clamp(FEW_STREAMS, STREAMS_MAX);
    let mut labels = Vec::from_iter(labels.iter().copied());
    labels.sort_by_cached_key(|name| entries(name));

    let mut chosen = BTreeSet::new();
    let mut streams: Vec<_> = pieces.iter().map(Streams::one).collect();
    for name in FIRST_LABELS.into_iter().chain(labels).chain(roles::LEVEL) {
        if chosen.contains(name) || !(1..=streams_max).contains(&entries(name)) || !columns(name).all(is_short) {
            continue;
        }
        let finer = streams.iter().map(|streams| streams.split_by(name)).collect::<Result<Vec<_>>>()?;
        if finer.iter().map(|streams| streams.first_rows.len()).sum::<usize>() <= streams_max {
            chosen.insert(name);
            streams = finer;
        }
    }
    Ok((chosen, streams))
}

fn is_short(column: Column<'_>) -> bool {
    column.lengths().is_ok_and(|lengths| lengths.iter().all(|length| *length <= VALUE_BYTES_MAX))
}

/// Returns a record for each stream, with its labels and without a time.
fn label_records(of_pieces: &[Streams<'_>], labels: &BTreeSet<&str>) -> Result<Records> {
    let mut bytes = Vec::new();
    let mut ends = Vec::new();
    for streams in of_pieces {
        let records = streams.piece.partial_records(&streams.first_rows, |name| labels.contains(name))?;
        for record in records.iter().flatten() {
            Record::put_prefix(&mut bytes, Timestamp(0), false, record.raw_fields().count());
            for field in record.raw_fields() {
                put_count(&mut bytes, field.name().len());
                bytes.extend_from_slice(field.name());
                bytes.extend_from_slice(field.tagged());
            }
            ends.push(bytes.len() as u32);
        }
    }
    Ok(Records::from_parts(bytes, ends).expect("no record is empty"))
}

/// The rows of one piece, grouped by some labels.
#[derive(Clone)]
struct Streams<'a> {
    piece: &'a Columns,
    of_row: Vec<u16>,
    /// The first row of each stream, ascending.
    first_rows: Vec<usize>,
}

impl<'a> Streams<'a> {
    fn one(piece: &'a Columns) -> Streams<'a> {
        Streams { piece, of_row: vec![0; piece.rows()], first_rows: (0..piece.rows().min(1)).collect() }
    }

    fn split_by(&self, label: &str) -> Result<Streams<'a>> {
        if self.piece.named(label).all(|column| column.is_in_every_row() && column.entries() == 1) {
            return Ok(self.clone());
        }
        let mut finer = Streams { piece: self.piece, of_row: Vec::new(), first_rows: Vec::new() };
        // For each value, the old streams that have it, sorted, and their new ones.
        let mut known: Vec<Vec<(u16, u16)>> = Vec::new();
        for (row, (stream, value)) in self.of_row.iter().zip(value_numbers(self.piece, label)?).enumerate() {
            known.resize_with(known.len().max(value + 1), Vec::new);
            let known = &mut known[value];
            let at = known.binary_search_by_key(stream, |(old, _)| *old).unwrap_or_else(|at| {
                known.insert(at, (*stream, finer.first_rows.len() as u16));
                finer.first_rows.push(row);
                at
            });
            finer.of_row.push(known[at].1);
        }
        Ok(finer)
    }

    fn sizes(&self) -> Vec<u16> {
        let mut sizes = vec![0; self.first_rows.len()];
        self.of_row.iter().for_each(|stream| sizes[usize::from(*stream)] += 1);
        sizes
    }
}

/// Returns a number for each row that only rows with the same value of a field share. It is 0 without the field.
fn value_numbers(piece: &Columns, name: &str) -> Result<Vec<usize>> {
    let mut numbers = vec![0; piece.rows()];
    let mut first = 1;
    for column in piece.named(name) {
        for (row, code) in column.rows()?.iter().zip(column.codes()?) {
            numbers[usize::from(*row)] = first + usize::from(*code);
        }
        first += column.entries();
    }
    Ok(numbers)
}
