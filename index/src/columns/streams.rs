//! Applies a filter to the streams of a pack, as far as their labels decide it.

use std::ops::RangeInclusive;

use bumpalo::Bump;
use vigil_columns::PackSummary;
use vigil_model::Record;
use vigil_query::common::{Reference, SITE, Sited};
use vigil_query::list_paths::lists_above;
use vigil_query::{Batch, RowSet, ValueTest};

use super::projection::serves_every_row;
use super::{ColumnBatch, Inputs, comparisons, whole_fields};

/// The streams of a pack as the input of a filter.
pub(crate) struct StreamBatch<'a> {
    pub(crate) summary: &'a PackSummary,
    /// The columns of the summary's streams.
    pub(crate) labels: ColumnBatch<'a>,
    /// The event times of the pack lie within this.
    pub(crate) times: RangeInclusive<i64>,
}

/// Only the events themselves can tell.
pub(crate) struct Undecided;

impl StreamBatch<'_> {
    /// Whether a stored or a common field is the same in each stream as in its events.
    pub(super) fn knows(&self, name: &str) -> bool {
        let candidates = match Reference::of(name) {
            Reference::Stored(name) => return name == SITE || self.summary.knows(name),
            Reference::Common(field) => field.candidates(),
        };
        let Some(unknown) = candidates.iter().position(|candidate| !self.summary.knows(candidate.name)) else {
            return true;
        };
        candidates[..unknown].iter().any(|better| serves_every_row(better, self.labels.columns) == Ok(true))
    }

    /// Whether the streams have everything that some steps and their aggregation depend on.
    pub(crate) fn provides(&self, inputs: &Inputs) -> bool {
        let arena = Bump::new();
        let is_known = |name: &str| self.summary.knows(name) && !self.may_have_list_above(name);
        !inputs.tells_events_apart()
            && inputs.names().all(|name| is_known(name))
            && whole_fields(inputs, self.labels.columns, &arena).is_ok_and(|names| names.into_iter().all(is_known))
    }
}

impl Batch for StreamBatch<'_> {
    type Error = Undecided;

    fn named(&self, name: &str, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, Undecided> {
        if self.knows(name) { self.labels.named(name, test, within).map_err(|_| Undecided) } else { Err(Undecided) }
    }

    fn any(&self, _: ValueTest<'_>, _: &RowSet) -> Result<RowSet, Undecided> {
        Err(Undecided)
    }

    fn time(&self, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, Undecided> {
        let matching = test.interval(self.times.clone(), comparisons::time);
        if matching.as_ref() == Some(&self.times) { Ok(within.clone()) } else { Err(Undecided) }
    }

    fn may_have_list_above(&self, path: &str) -> bool {
        lists_above(path).any(|name| !self.summary.knows(name)) || self.labels.may_have_list_above(path)
    }

    fn records(&self, _: &dyn Fn(&Sited<'_, Record<'_>>) -> bool, _: &RowSet) -> Result<RowSet, Undecided> {
        Err(Undecided)
    }
}
