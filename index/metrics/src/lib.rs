//! Metrics without IO.
//!
//! Every input fills [`Samples`], and every query reads through a [`SeriesReader`]. All times are milliseconds since
//! 1970.

pub mod erasure;
pub mod exposition;
pub mod format;
pub mod index;
mod key;
pub mod limits;
mod origin;
pub mod otlp;
pub mod push;
pub mod query;
mod reader;
mod relabel;
pub mod remote_write;
mod row;
pub mod rows;
pub mod rules;
mod samples;
pub mod scrape;
pub mod span_series;
pub mod writer;

pub use key::{LabelError, SeriesKey};
pub use reader::{Cardinality, Listing, NameCount, SeriesExemplars, SeriesReader};
pub use samples::{Exemplar, Metadata, MetricType, Point, Refusal, SampleCounts, Samples, SeriesIndex, WriteReport};
