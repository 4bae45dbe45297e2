//! Unfolds the records of one log into rows with their labels, without an index.

use std::collections::{BTreeMap, BTreeSet};

use super::{Batch, Definition, Row};
use crate::SeriesKey;

/// The definitions that were seen in one log.
///
/// A batch needs those of its numbering, which lie between the seq [`Batch::numbering`] and the batch itself. Adding
/// only the definitions of some series finds the rows and batches of just these.
#[derive(Debug, Default)]
pub struct Unfolder {
    /// By numbering and number. Only a faulty author gives one number to several series, which then share its samples.
    series: BTreeMap<(u64, u32), BTreeSet<DefinedSeries>>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct DefinedSeries {
    key: Vec<u8>,
    origin: String,
}

/// A row with the labels of its series.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct UnfoldedRow<'a> {
    pub key: SeriesKey<'a>,
    pub origin: &'a str,
    pub row: Row<'a>,
    /// Its position in its batch.
    pub position: usize,
}

impl Unfolder {
    pub fn define(&mut self, definition: &Definition<'_>) {
        let series = DefinedSeries { key: definition.key.clone(), origin: definition.origin.to_owned() };
        self.series.entry((definition.numbering, definition.number)).or_default().insert(series);
    }

    /// Returns the rows of a batch whose series are defined.
    pub fn unfold<'a>(&'a self, batch: &'a Batch<'a>) -> impl Iterator<Item = UnfoldedRow<'a>> {
        batch.rows.iter().enumerate().flat_map(|(position, row)| {
            let defined = self.series.get(&(batch.numbering, row.number)).into_iter().flatten();
            defined.map(move |series| UnfoldedRow {
                key: SeriesKey(&series.key),
                origin: &series.origin,
                row: *row,
                position,
            })
        })
    }
}
