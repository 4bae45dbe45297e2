//! Spans and traces.
//!
//! A span is one record of class `traces`, with the [`fields`] that `docs/internals/formats/spans.md` describes.
//! [`Span`] is that record in decoded form, and [`Trace`] arranges the spans of one trace as a tree.

pub mod fields;
mod id;
mod span;
pub mod statistics;
mod trace;
mod value;

pub use id::{IdError, SpanId, TraceId};
pub use span::{Attributes, Event, Kind, Link, Span, SpanKey, Status};
pub use trace::{Parent, Place, Trace};
pub use value::AttributeValue;
