//! Query execution and the interface to the index.
//!
//! The index only prunes, and rows are always evaluated: [`Prune`] describes which bodies may match, an engine turns it
//! into [`Posting`]s, and [`execute`] reads those bodies and evaluates every row, in columns where it can. The in-memory buffer, which is not
//! yet indexed, also supplies postings.

mod aggregates;
mod anomaly;
mod answer;
mod candidates;
mod claims;
mod columns;
mod context;
mod cursor;
mod error;
mod evaluate;
mod event_filter;
mod execute;
mod explain;
mod finish;
mod footprint;
mod gather;
mod groups;
mod hints;
mod join;
pub mod limits;
mod memory;
mod order;
mod overlap;
mod parallel;
mod pipes;
mod plan;
mod prune;
mod resolve;
mod row;
mod scratch;
mod sorting;
mod source;
mod steps;
mod supervision;
mod table;
mod terms;
mod top_rows;
mod value;
mod view;
pub mod wire;

pub use answer::{Answer, QueryStats};
pub use context::context;
pub use cursor::Cursor;
pub use error::QueryError;
pub use evaluate::{Evaluator, Partial};
pub use event_filter::{Lens, LensError};
pub use execute::{Cut, Execution, NoPostings, Options, Select, Sources, execute, scan};
pub use explain::{Explain, explain};
pub use footprint::Footprint;
pub use hints::hints;
pub use memory::MemoryLog;
pub use parallel::{Slice, SliceEnd, Work};
pub use plan::ReadingOrder;
pub use prune::{Prune, Terms, WORDS_END};
pub use resolve::{Resolved, resolve};
pub use row::Row;
pub use source::{BodySource, Posting, Postings, SourceError, Unfolding};
pub use supervision::{MemoryExceeded, MemoryUsage, QueryMemory, Requester, Reservation, StopOnDrop, Supervisor};
pub use terms::{
    BodyTerms, FILTER_TERM, OPAQUE_TERM, TERMS_VERSION, TermCollector, UNDECODED_TERMS_VERSION, bucket_term,
    filter_may_contain,
};
pub use value::OwnedValue;
