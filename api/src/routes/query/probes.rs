//! Finds the hints that depend on events which a query did not return, by looking at one such event.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_backend::QueryRequest;
use vigil_index::{OwnedValue, Row};
use vigil_query::{Field, FieldTest, Filter, Pipe, Query};

use super::{Deadline, run};
use crate::app::App;

const FIELDS_MAX: usize = 4;
/// For all probes together. Without an answer there is no hint.
const TIME_LIMIT: Duration = Duration::from_secs(1);

/// The probes for one query.
pub(super) struct Probes {
    asked: QueryRequest,
    /// The fields that it compares with numbers.
    compared: Vec<String>,
    /// Each hint applies if an event matches its filter.
    hints: Vec<(Filter, String)>,
}

impl Probes {
    /// Returns `None` if the query needs none, as most do.
    pub(super) fn of(query: &Query, asked: &QueryRequest) -> Option<Probes> {
        let compared = query.compared_fields();
        let hints: Vec<_> = query.accent_probe().into_iter().chain(query.list_probes()).take(FIELDS_MAX).collect();
        (!compared.is_empty() || !hints.is_empty()).then(|| Probes { asked: asked.clone(), compared, hints })
    }

    /// `rows` is the result of the query, which was parsed from `text`.
    pub(super) async fn hints(&self, app: &App, query: &Query, text: &str, rows: &[Row]) -> Vec<String> {
        let deadline = Deadline::within(TIME_LIMIT);
        let mut samples = BTreeMap::new();
        for field in self.compared.iter().take(FIELDS_MAX) {
            let value_in = |row: &Row| row.get(field).map(|value| value.to_flat_text());
            let mut value = rows.iter().find_map(value_in);
            if value.is_none() {
                let newest = self.newest(app, Filter::field(field, FieldTest::Exists), deadline).await;
                value = newest.as_ref().and_then(value_in);
            }
            samples.extend(value.map(|value| (field.clone(), value)));
        }
        let mut hints = query.unit_hints(text, &samples);
        for (filter, hint) in &self.hints {
            hints.extend(self.newest(app, filter.clone(), deadline).await.map(|_| hint.clone()));
        }
        hints
    }

    /// Returns the newest event of the query's senders and time range that matches `filter`.
    async fn newest(&self, app: &App, filter: Filter, deadline: Deadline) -> Option<Row> {
        let permitted = &self.asked.permitted;
        let senders = permitted.query().filter.clone().into_and_parts().into_iter().filter(names_sender);
        let filter = senders.fold(filter, Filter::and);
        let query = Query { time: permitted.query().time, filter, pipes: vec![Pipe::Limit(1)] };
        let probe = QueryRequest {
            permitted: permitted.nested(query),
            limit: 1,
            hints: false,
            cold_storage: false,
            cursor: None,
            ..self.asked
        };
        run(app, probe, deadline).await.ok()?.answer.rows.pop()
    }
}

/// Whether a condition is like `service:=shop`. Another sender may use the field with another unit.
fn names_sender(condition: &Filter) -> bool {
    matches!(condition, Filter::Field { field: Field::Named(_), test: FieldTest::Exact(_) | FieldTest::Phrase(_) })
}

/// Returns the texts in all columns of a result.
pub(super) fn texts(rows: &[Row]) -> impl Iterator<Item = &str> {
    rows.iter().flat_map(Row::columns).filter_map(|(_, value)| match value {
        OwnedValue::Str(text) => Some(text.as_str()),
        _ => None,
    })
}
