//! Metadata of every query response: the state that was queried, completeness and cost.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{Access, Coverage, Missing, QueryAnswer, mask_secrets};
use vigil_index::{Answer, Cursor, QueryStats, Row};

use crate::app::App;

/// Everything but the rows and the cursor.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "QueryEnvelope")]
pub(crate) struct Envelope {
    /// The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence
    /// number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds
    /// before the query.
    pub(crate) as_of: AsOf,
    /// False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the
    /// members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true.
    pub(crate) complete: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) partial_reason: Option<String>,
    pub(crate) missing: Vec<Missing>,
    /// This node, and the members that it asked for events which it does not hold; absent if it answered alone.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) answered_by: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) problems: Vec<String>,
    #[serde(skip_serializing_if = "is_zero")]
    pub(crate) problem_count: u64,
    /// Probable mistakes in the query; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) hints: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) stats: Option<Stats>,
}

/// The state of the log that was queried.
#[derive(Serialize, JsonSchema)]
pub(crate) struct AsOf {
    pub(crate) frontier: String,
    #[serde(rename = "arrival")]
    pub(crate) local_seq: u64,
    /// A complete result holds every event sealed up to this time.
    #[schemars(extend("format" = "date-time"))]
    pub(crate) time: String,
}

/// The cost of a query.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "QueryStats")]
pub(crate) struct Stats {
    #[serde(flatten)]
    work: Work,
    elapsed_ms: f64,
}

/// Work counters. They include events that the caller may not see and would reveal which words those contain, so all
/// are 0 for callers with a limited scope.
#[derive(Default, Serialize, JsonSchema)]
struct Work {
    candidates: u64,
    /// Number of block bodies read.
    frames_read: u64,
    rows_read: u64,
    rows_matched: u64,
    /// Number of rows aggregated from columns, without rebuilding them.
    rows_by_columns: u64,
    bytes_read: u64,
    /// Number of index partitions.
    #[serde(rename = "shelves")]
    partitions: u64,
    /// Number of index partitions that were skipped.
    #[serde(rename = "shelves_pruned")]
    partitions_pruned: u64,
    /// CPU time across all threads, in microseconds.
    cpu_us: u64,
}

impl Envelope {
    /// Splits a query result into envelope, rows and cursor.
    pub(crate) fn of(answer: QueryAnswer, access: &Access, elapsed: Duration) -> (Envelope, Vec<Row>, Option<Cursor>) {
        let QueryAnswer { answer, frontier, local_seq, as_of, missing } = answer;
        let Answer {
            rows, cursor, complete, partial_reason, problems, problem_count, stats, hints, answered_by, ..
        } = answer;
        let missing = Missing::shown_to(access, missing);
        let hints = hints.iter().map(|hint| mask_secrets(hint).into_owned()).collect();
        let envelope = Envelope {
            as_of: AsOf { frontier: frontier.to_hex(), local_seq, time: as_of.to_string() },
            complete: complete && missing.iter().all(Missing::is_accepted_loss),
            partial_reason,
            missing,
            answered_by,
            problems,
            problem_count,
            hints,
            stats: Some(Stats {
                work: if access.is_scoped() { Work::default() } else { Work::of(&stats) },
                elapsed_ms: elapsed.as_micros() as f64 / 1_000.0,
            }),
        };
        (envelope, rows, cursor)
    }

    /// Returns the envelope of rows that were read without a query, after `coverage` was taken.
    pub(crate) fn without_query(app: &App, access: &Access, coverage: Coverage) -> Envelope {
        let missing = Missing::shown_to(access, coverage.missing);
        Envelope {
            as_of: AsOf {
                frontier: app.backend.replication().cluster(false).frontier,
                local_seq: app.backend.status().storage.local_seq,
                time: coverage.as_of.to_string(),
            },
            complete: missing.is_empty(),
            partial_reason: None,
            missing,
            answered_by: Vec::new(),
            problems: Vec::new(),
            problem_count: 0,
            hints: Vec::new(),
            stats: None,
        }
    }
}

impl Work {
    fn of(stats: &QueryStats) -> Work {
        Work {
            candidates: stats.candidates,
            frames_read: stats.bodies_read,
            rows_read: stats.rows_read,
            rows_matched: stats.rows_matched,
            rows_by_columns: stats.rows_by_columns,
            bytes_read: stats.bytes_read,
            partitions: stats.partitions,
            partitions_pruned: stats.partitions_pruned,
            cpu_us: stats.cpu_us,
        }
    }
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}
