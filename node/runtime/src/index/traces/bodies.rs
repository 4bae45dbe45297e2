//! Reads the few fields that statistics need from bodies of spans, as columns where that is possible.

use std::collections::{BTreeMap, BTreeSet};

use vigil_columns::{BodyColumns, BodyData, ColumnError, Columns, Member};
use vigil_index::{BodySource, QueryError, SourceError};
use vigil_model::{BlockRef, BodyRef, Records, Timestamp, Value};
use vigil_query::{Filter, Matcher, TimeRange};
use vigil_traces::statistics::{FIELDS, RecordPlace, SpanValues};

use super::Spans;
use crate::index::search::source::Source;

/// Bodies with their local sequence numbers.
pub(super) type Bodies = BTreeMap<BodyRef, u64>;

pub(super) type Visit<'a> = &'a mut dyn FnMut(RecordPlace, Timestamp, &SpanValues<'_>);

const NO_VALUES: SpanValues<'static> = [Value::Null; FIELDS.len()];

/// Visits every visible span of the bodies once, and returns why some of them could not be read.
pub(super) fn read(
    spans: &Spans<'_>,
    source: &Source,
    mut unread: Bodies,
    visit: Visit<'_>,
) -> Result<BTreeSet<String>, QueryError> {
    let visible = spans.visible.query();
    let admits_all = visible.filter == Filter::All && visible.time == TimeRange::ALL;
    let scope = &Matcher::for_query(visible);
    let mut problems = BTreeSet::new();
    while let Some((&at, &local_seq)) = unread.first_key_value() {
        spans.supervisor.check()?;
        // A scope may test any field, so it needs whole records.
        let data = match admits_all {
            true => source.data(at),
            false => source.records(at).map(|records| records.map(BodyData::Rows)),
        };
        let outcome = data.and_then(|data| match data {
            Some(BodyData::Columns(pack)) => {
                let Err(error) = read_pack(&pack, at, &mut unread, visit) else { return Ok(()) };
                // A pack fails if it is damaged, or if it has been split meanwhile. The records tell which.
                let Ok(Some(records)) = source.records(at) else {
                    take_members(&pack, at, &mut unread);
                    return Err(SourceError::Corrupt(error.to_string()));
                };
                read_records(&records, local_seq, scope, visit);
                Ok(())
            }
            Some(BodyData::Rows(records)) => {
                read_records(&records, local_seq, scope, visit);
                Ok(())
            }
            None => Err(SourceError::Failed(format!("the body of block {} is not stored", at.block.seq))),
        });
        problems.extend(outcome.err().map(|error| format!("spans cannot be read: {error}")));
        unread.remove(&at);
    }
    Ok(problems)
}

fn read_records(records: &Records, local_seq: u64, scope: &Matcher, visit: Visit<'_>) {
    for (record, offset) in records.iter().zip(0..) {
        let Some(record) = record.filter(|record| scope.matches(record)) else { continue };
        let mut values = NO_VALUES;
        for field in record.raw_fields() {
            let name = field.name();
            if let Some(index) = FIELDS.iter().position(|wanted| wanted.as_bytes() == name) {
                values[index] = field.value().unwrap_or(Value::Null);
            }
        }
        visit(RecordPlace { local_seq, offset }, record.time(), &values);
    }
}

/// Removes the members of the pack from `unread`, and returns those that were there with their local sequence numbers.
fn take_members<'a>(pack: &'a BodyColumns, at: BodyRef, unread: &mut Bodies) -> Vec<(&'a Member, u64)> {
    let mut take = |seq| unread.remove(&BodyRef { block: BlockRef { seq, ..at.block }, ..at });
    pack.members.iter().filter_map(|member| Some((member, take(member.seq)?))).collect()
}

/// Reads all members of the pack that are among `unread`, and removes them from there. On an error, it has read none.
fn read_pack(pack: &BodyColumns, at: BodyRef, unread: &mut Bodies, visit: Visit<'_>) -> Result<(), ColumnError> {
    let pieces = (0..pack.outlines().len()).map(|number| pack.piece(number)).collect::<Result<Vec<_>, _>>()?;
    let mut decoded = Vec::new();
    for piece in &pieces {
        decoded.push((values_of(&piece.columns)?, piece.columns.times()?, piece.ids()?));
    }
    let wanted = take_members(pack, at, unread);
    for (outline, (values, times, ids)) in pack.outlines().iter().zip(decoded) {
        for &(member, local_seq) in &wanted {
            for row in outline.rows_of(member) {
                let (_, offset) = ids.of(row);
                visit(RecordPlace { local_seq, offset }, Timestamp(times[row]), &values[row]);
            }
        }
    }
    Ok(())
}

fn values_of(columns: &Columns) -> Result<Vec<SpanValues<'_>>, ColumnError> {
    let mut values = vec![NO_VALUES; columns.rows()];
    for (index, field) in FIELDS.into_iter().enumerate() {
        for column in columns.named(field) {
            let list = column.list()?;
            for (row, code) in column.rows()?.iter().zip(column.codes()?) {
                values[usize::from(*row)][index] = list.get(usize::from(*code));
            }
        }
    }
    Ok(values)
}
