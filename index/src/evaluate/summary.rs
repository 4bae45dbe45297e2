//! Uses the summary of a pack: to answer without any of its pieces, or to choose those with matching streams.

use vigil_columns::BodyColumns;
use vigil_model::LogId;
use vigil_model::common::CommonField;
use vigil_query::common::Reference;
use vigil_query::{Field, FieldTest, Filter, RowSet};

use super::{Evaluator, Gathered, Partial};
use crate::columns::{ColumnBatch, StreamBatch};
use crate::gather::Gatherer;

/// What is left to do for a pack after its summary was read.
pub(super) struct Remainder {
    /// The pieces that must still be evaluated, ascending.
    pub(super) pieces: Vec<usize>,
    pub(super) bytes_read: usize,
}

impl Evaluator {
    /// Whether the query may turn out to depend on nothing but labels.
    pub(crate) fn may_need_only_labels(&self) -> bool {
        let is_of_values = self.inputs.as_ref().is_some_and(|inputs| !inputs.tells_events_apart());
        self.gatherer.is_some() && is_of_values && may_test_only_labels(&self.plan.filter)
    }

    /// `admitted_rows` counts the rows of the members that the query reads whole. Returns `None`, having done nothing, if
    /// there is no intact summary.
    pub(super) fn eval_summary(
        &self,
        pack: &BodyColumns,
        admitted_rows: usize,
        log: LogId,
        partial: &mut Partial,
    ) -> Option<Remainder> {
        let summary = pack.summary().ok()??;
        let first = pack.outlines().iter().map(|outline| outline.first.0).min()?;
        let last = pack.outlines().iter().map(|outline| outline.last.0).max()?;
        let labels = ColumnBatch { columns: &summary.streams, site: self.site(log), supervisor: &self.supervisor };
        let streams = StreamBatch { summary: &summary, labels, times: first..=last };
        let mut selected = RowSet::all(summary.streams.rows());
        let is_exact = self.matcher.narrow(&streams, &mut selected);
        let mut pieces = Vec::new();
        if is_exact && admitted_rows == summary.total_rows() && self.gather_streams(&streams, &selected, partial) {
            partial.stats.rows_by_columns += admitted_rows as u64;
        } else {
            pieces.extend(selected.iter().map(|stream| usize::from(summary.pieces[stream])));
            pieces.dedup();
        }
        Some(Remainder { pieces, bytes_read: summary.streams.bytes_loaded() })
    }

    /// Aggregates the events of the `selected` streams. Returns `false`, having done nothing, if that needs more.
    fn gather_streams(&self, streams: &StreamBatch<'_>, selected: &RowSet, partial: &mut Partial) -> bool {
        let summary = streams.summary;
        let Gathered::Made(gatherer) = &mut partial.gathered else { return false };
        if let Gatherer::FieldNames(names) = &mut **gatherer {
            let census = self.census.as_ref().filter(|_| selected.is_all(summary.streams.rows()));
            let Some(totals) = census.and_then(|census| census.totals(streams)) else { return false };
            for (name, rows) in totals.into_iter().filter(|(_, rows)| *rows > 0) {
                names.add_name(name, rows as u64);
            }
            partial.memory.set(names.held());
            partial.stats.rows_matched += summary.total_rows() as u64;
            return true;
        }
        self.inputs.as_ref().is_some_and(|inputs| streams.provides(inputs))
            && self.gather_projected(&streams.labels, selected, Some(&summary.rows), partial) == Ok(true)
    }
}

fn may_test_only_labels(filter: &Filter) -> bool {
    match filter {
        Filter::All => true,
        Filter::Not(inner) => may_test_only_labels(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().all(may_test_only_labels),
        Filter::Field { test: FieldTest::Compare(..) | FieldTest::Range { .. } | FieldTest::IpRange(_), .. } => false,
        Filter::Field { field: Field::Named(name), .. } => {
            Reference::of(name) != Reference::Common(CommonField::Message)
        }
        Filter::Field { field: Field::Any, .. } | Filter::Fields { .. } => false,
    }
}
