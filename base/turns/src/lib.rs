//! Decides which member acts, and when.
//!
//! There is no election. All members compute the same order. The first acts at once; each of the others waits long
//! enough to see the record of those before it, and acts only if there is none. So a connected cluster acts once, a
//! member that fails is replaced by timeout alone, and a partition causes a duplicate, never a loss.
//!
//! A feature finds its [`Place`], usually in the [`Roster`], and asks its row of [`policies`] how long to
//! [wait](Policy::wait). The records with which it claims and reports the work are its own.

mod place;
pub mod policies;
mod policy;
mod roster;

pub use place::Place;
pub use policy::{Policy, Wait};
pub use roster::{Line, Member, Roster};
