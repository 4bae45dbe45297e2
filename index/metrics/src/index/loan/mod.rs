//! Reads series of which this node lacks bodies, by borrowing from the nodes that hold them.
//!
//! For each selector, a holder lends what its index has of the numberings in question: the matching definitions and
//! their rows, or for a listing just the items. The borrower adds these to its own numberings as segments in memory,
//! and then reads as a full replica does. Samples are joined like a set, so one that is lent twice counts once.
//!
//! A numbering is *split* if some node has rows of it but not all definitions. The borrower then gathers the
//! definitions from all of its blocks, and asks for the rows by their numbers.

mod borrowing;
mod lending;
mod received;
mod request;

pub use self::borrowing::{BorrowingReader, Lender};
pub use self::lending::AskedLog;
pub(super) use self::received::Borrowed;
pub use self::received::{Loan, LoanError};
pub use self::request::{LentItem, LoanRequest};
