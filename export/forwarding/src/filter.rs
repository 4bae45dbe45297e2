//! Checks the filter of a forwarder when the settings are read.

use vigil_index::Lens;
use vigil_model::{Cause, Class, EventId, LogId, RecordBuilder, Records, Timestamp, Value};
use vigil_query::{ParseError, Permission, Pipe, Query, parse};

use crate::via::VIA;

#[derive(Debug, thiserror::Error)]
pub(crate) enum FilterError {
    #[error(transparent)]
    Syntax(#[from] ParseError),
    #[error("a relative time would skip the events that wait during an outage")]
    RelativeTime,
    #[error("only pipes that make one row of one event can be used")]
    Pipe(#[source] Option<Cause>),
    #[error("its pipes must keep `_time`, `_id` and `{VIA}`, by which repetitions and loops are recognised")]
    RemovesIdentity,
}

pub(crate) fn check(text: &str) -> Result<String, FilterError> {
    let on_day = |day: i64| parse(text, Timestamp(day * Timestamp::DAY));
    let query = on_day(20_000)?;
    if query != on_day(20_400)? {
        return Err(FilterError::RelativeTime);
    }
    lens(query.clone())?;
    for pipe in query.pipes {
        if matches!(pipe, Pipe::Unroll(_)) {
            return Err(FilterError::Pipe(None));
        }
        if !keeps_identity(&lens(Query { pipes: vec![pipe], ..parse("*", Timestamp(0))? })?) {
            return Err(FilterError::RemovesIdentity);
        }
    }
    Ok(text.trim().to_owned())
}

fn lens(query: Query) -> Result<Lens, FilterError> {
    let permitted = Permission::everything().allow(query, Class::Logs);
    let permitted = permitted.map_err(|error| FilterError::Pipe(Some(Cause::new(error))))?;
    Lens::new(&permitted).map_err(|error| FilterError::Pipe(Some(Cause::new(error))))
}

fn keeps_identity(lens: &Lens) -> bool {
    let mut fields = RecordBuilder::new();
    fields.push(VIA, Value::Str("sample"));
    let mut sample = Records::new();
    sample.push(&mut fields, Timestamp(0), false).expect("one short field is within every limit");
    let id = EventId { log: LogId::default(), seq: 0, class: Class::Logs, offset: 0 };
    let mut rows = sample.iter().flatten().flat_map(|record| lens.rows(id, &record));
    rows.all(|row| ["_time", "_id", VIA].iter().all(|name| row.get(name).is_some()))
}
