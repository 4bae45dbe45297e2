//! `query`: searches the log events, and attaches the result to the run.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_model::tree::Options;
use vigil_query::TimeRange;
use vigil_respond::channel::text::one_line;

use super::{Attempt, Rows, StepError, Task};
use crate::Context;
use crate::document::{Scope, required};
use crate::limits::{ATTACHMENT_BYTES_MAX, ROWS_MAX, WAIT_MAX};
use crate::runs::Report;
use crate::template::{Syntax, Template, text_of};

const DEFAULT_ROWS: u64 = 20;
const DEFAULT_WINDOW: Duration = Duration::from_secs(3_600);

#[derive(Clone, Debug)]
pub(crate) struct Search {
    vql: Template,
    window: Option<Duration>,
    limit: usize,
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    let vql = required(options, "vql", checked);
    let window = options.duration("window", WAIT_MAX);
    let limit = options.number("limit", 1, ROWS_MAX).unwrap_or(DEFAULT_ROWS) as usize;
    Some(Task::Query(Search { vql: vql?, window, limit }))
}

/// The values are not known yet, so the query must parse with a word, a number or an address in their place.
fn checked(source: &str) -> Result<Template, StepError> {
    let template = Template::parse(source)?;
    let with = |stand_in: Value| {
        let text = template.render_or(&Context::default(), Syntax::Vql, &stand_in)?;
        vigil_query::parse(&text, Timestamp(0)).map_err(|error| StepError::Refused(error.message))
    };
    with(json!(1)).or_else(|_| with(json!("192.0.2.1"))).or_else(|_| with(json!("value")))?;
    Ok(template)
}

impl Search {
    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let job = attempt.job;
        let text = self.vql.render(&job.context, Syntax::Vql)?;
        let mut query = vigil_query::parse(&text, job.now).map_err(|error| StepError::Refused(error.message))?;
        // Without needless escapes, so that an erasure finds the values in it.
        let shown = query.to_string();
        let has_own_range = query.time.intersect(&query.filter.time_range()) != TimeRange::ALL;
        if self.window.is_some() || !has_own_range {
            let from = job.now.minus(self.window.unwrap_or(DEFAULT_WINDOW));
            query.time = query.time.intersect(&TimeRange { from, to: Timestamp::MAX });
        }
        // One more shows whether the limit has cut the result.
        let Rows { mut rows, caveat } = attempt.services.query(query.with_common_fields(), self.limit + 1)?;
        let found = rows.len();
        rows.truncate(self.limit.min(fitting(&rows)));
        let is_cut = rows.len() < found;

        let amount = if rows.len() == 1 { "1 row".to_owned() } else { format!("{} rows", rows.len()) };
        let mut notes = Vec::from_iter(is_cut.then(|| "there are more rows".to_owned()));
        notes.extend(caveat.map(|caveat| format!("may be incomplete: {caveat}")));
        let notes: Vec<String> = notes.iter().map(|note| format!("({note})")).collect();
        let lines: Vec<String> = rows.iter().map(line).chain(notes.clone()).collect();
        let output = json!({
            "count": rows.len(),
            "value": Rows::single_value(&rows),
            "complete": notes.is_empty(),
            "text": lines.join("\n"),
            "rows": rows,
        });
        Ok(Report::done(format!("found {amount} for {shown} {}", notes.join(" "))).with_output(output))
    }
}

impl Rows {
    /// Returns the value of a result that has one row and one column.
    fn single_value(rows: &[Value]) -> Option<&Value> {
        match rows {
            [Value::Object(row)] if row.len() == 1 => row.values().next(),
            _ => None,
        }
    }
}

/// Counts the first rows that fit into an attachment.
fn fitting(rows: &[Value]) -> usize {
    let mut bytes = 0;
    let fits = |row: &&Value| {
        bytes += row.to_string().len();
        bytes <= ATTACHMENT_BYTES_MAX
    };
    rows.iter().take_while(fits).count()
}

fn line(row: &Value) -> String {
    let columns = row.as_object().into_iter().flatten().filter(|(name, _)| *name != "_id");
    one_line(&columns.map(|(name, value)| format!("{name}={}", text_of(value))).collect::<Vec<_>>().join(" "))
}
