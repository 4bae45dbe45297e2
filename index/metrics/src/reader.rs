//! What queries need from a store of series, besides its samples.

use vigil_promql::{LabelSet, Selection, Storage, StorageError};

use crate::{Exemplar, Metadata};

/// Reads the series of a node's replica, blocking the calling thread.
///
/// A [`Selection`] without matchers selects every series. Listings may include series that have samples only close to
/// the selected times. A reader knows nothing of permissions: the caller adds its scope to the matchers.
pub trait SeriesReader: Storage + Send + Sync {
    /// Returns the first `limit` selected series.
    fn series(&self, selection: &Selection<'_>, limit: usize) -> Result<Listing<LabelSet>, StorageError>;

    /// Returns the label names of the selected series.
    fn label_names(&self, selection: &Selection<'_>) -> Result<Listing<String>, StorageError>;

    /// Returns the values that a label has in the selected series.
    fn label_values(&self, name: &str, selection: &Selection<'_>) -> Result<Listing<String>, StorageError>;

    /// Returns the descriptions of the families of the selected series.
    fn metadata(&self, selection: &Selection<'_>) -> Result<Listing<Metadata>, StorageError>;

    /// Returns the exemplars of the selected series and times.
    fn exemplars(&self, selection: &Selection<'_>) -> Result<Listing<SeriesExemplars>, StorageError>;

    /// Counts the selected series, with the `top` largest entries of each list.
    fn cardinality(&self, selection: &Selection<'_>, top: usize) -> Result<Cardinality, StorageError>;
}

/// Distinct items in ascending order, and warnings about missing data.
#[derive(Clone, Debug, PartialEq)]
pub struct Listing<T> {
    pub items: Vec<T>,
    pub warnings: Vec<String>,
}

/// The exemplars of one series, by ascending time.
#[derive(Clone, Debug, PartialEq)]
pub struct SeriesExemplars {
    pub series: LabelSet,
    pub exemplars: Vec<Exemplar>,
}

/// Where the series come from. Every list has its largest entry first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cardinality {
    pub series: u64,
    /// The number of distinct `name=value` pairs.
    pub label_pairs: u64,
    pub series_by_metric_name: Vec<NameCount>,
    pub series_by_label_pair: Vec<NameCount>,
    pub values_by_label_name: Vec<NameCount>,
    /// The bytes of the distinct values of each label.
    pub bytes_by_label_name: Vec<NameCount>,
    /// Why the counts may be too low.
    pub warnings: Vec<String>,
}

/// One entry of a [`Cardinality`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameCount {
    pub name: String,
    pub count: u64,
}
