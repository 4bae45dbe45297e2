//! Turns the bodies of metrics in archives into rows, without a node.

use std::collections::BTreeMap;

use vigil_client::Failure;
use vigil_metrics::rows::{LabelFilter, WantedSeries, numbering_of_body};
use vigil_model::units::count_text;
use vigil_model::{LogId, Record, Records};
use vigil_query::{Filter, TimeRange};

/// The current numbering of each log. The bodies of a log must come in order.
#[derive(Default)]
pub(super) struct ArchivedSeries {
    logs: BTreeMap<LogId, Numbering>,
    left_out: usize,
}

#[derive(Default)]
struct Numbering {
    first_seq: u64,
    series: WantedSeries,
}

impl ArchivedSeries {
    /// Calls `visit` with the offset and row of each sample of a body.
    pub(super) fn each_row(
        &mut self,
        log: LogId,
        records: &Records,
        visit: &mut dyn FnMut(u32, &Record<'_>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let Some(first_seq) = numbering_of_body(records) else { return Ok(()) };
        let numbering = self.logs.entry(log).or_default();
        if numbering.first_seq != first_seq {
            *numbering = Numbering { first_seq, series: WantedSeries::default() };
        }
        numbering.series.define(records, &LabelFilter::of_query(&Filter::All));
        let mut outcome = Ok(());
        self.left_out += numbering.series.count_others(records);
        self.left_out += numbering.series.each_row(records, &TimeRange::ALL, &mut |offset, row| {
            if outcome.is_ok() {
                outcome = visit(offset, row);
            }
        });
        outcome
    }

    /// Says how many samples were left out, if any.
    pub(super) fn note(&self) -> Option<String> {
        let count = count_text(self.left_out as u64);
        let why = "their series were erased, or are defined in earlier blocks that these files lack";
        (self.left_out > 0).then(|| format!("{count} samples are left out: {why}"))
    }
}
