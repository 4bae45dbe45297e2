//! Verifies offline that an event is what its author signed, and who else vouches for its position in the log.
//!
//! A [`Bundle`] can be checked without a node or a network, and without trusting either: it holds one event and
//! everything that links its bytes to signatures. [`Bundle::check`] returns a [`Verdict`], which states what is and is
//! not proved, or the first [`Fault`] found. A checkpoint stored outside the cluster ([`CheckpointFile`]) shows whether a log has
//! been truncated or rewritten since.

#![warn(missing_docs)]

mod bundle;
mod compare;
mod fault;
pub mod limits;
mod outside;
mod proved;
mod text;
mod verdict;

pub use bundle::{Bundle, Vouchers};
pub use compare::{Difference, DifferenceKind, compare};
pub use fault::{Fault, Part};
pub use outside::{CheckpointFile, CheckpointFileError, ExportedLog};
pub use proved::Proved;
pub use verdict::{Verdict, Vouched, Witness};

// The names under which these types were released.
#[doc(hidden)]
pub use {CheckpointFile as Kept, CheckpointFileError as KeptError, DifferenceKind as What, ExportedLog as KeptLog};
