//! Matches an event against many rules without evaluating each one.
//!
//! Each rule has a *prefilter*: texts or fields of which at least one occurs in every event that it matches. Rules of
//! one source share an [`index`](index::Index) of prefilters. Rules whose prefilter matches are then evaluated in full,
//! so the index affects speed but never the outcome; [`EachRule`] gives the same results without an index.

mod clue;
mod each;
mod event;
mod grams;
mod index;
mod names;
mod prefilter;
mod set;
#[cfg(test)]
mod tests;
mod witness;

pub use each::EachRule;
pub use set::{RuleNumber, RuleSet, Scratch};
