//! Finds out whether the fields that a query compares with numbers have units.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_backend::QueryRequest;
use vigil_index::Row;
use vigil_query::{Field, FieldTest, Filter, Pipe, Query};

use super::{Deadline, run};
use crate::app::App;

const FIELDS_MAX: usize = 4;
/// For all probes together. Without an answer there is no hint.
const TIME_LIMIT: Duration = Duration::from_secs(1);

/// Returns a value of each field: from the result's rows, or else from the newest event that has the field.
pub(super) async fn samples(
    app: &App,
    asked: &QueryRequest,
    fields: Vec<String>,
    rows: &[Row],
) -> BTreeMap<String, String> {
    let deadline = Deadline::within(TIME_LIMIT);
    let mut samples = BTreeMap::new();
    for field in fields.into_iter().take(FIELDS_MAX) {
        let value_in = |rows: &[Row]| rows.iter().find_map(|row| row.get(&field)).map(|value| value.to_flat_text());
        let mut value = value_in(rows);
        if value.is_none() {
            let others = asked.permitted.query().filter.clone().into_and_parts().into_iter().filter(names_sender);
            let filter = others.fold(Filter::field(&field, FieldTest::Exists), Filter::and);
            let query = Query { time: asked.permitted.query().time, filter, pipes: vec![Pipe::Limit(1)] };
            let probe = QueryRequest {
                permitted: asked.permitted.nested(query),
                limit: 1,
                hints: false,
                cold_storage: false,
                cursor: None,
                ..*asked
            };
            value = run(app, probe, deadline).await.ok().and_then(|found| value_in(&found.answer.rows));
        }
        samples.extend(value.map(|value| (field, value)));
    }
    samples
}

/// Whether a condition is like `service:=shop`. Another sender may use the field with another unit.
fn names_sender(condition: &Filter) -> bool {
    matches!(condition, Filter::Field { field: Field::Named(_), test: FieldTest::Exact(_) | FieldTest::Phrase(_) })
}
