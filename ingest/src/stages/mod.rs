//! The pipeline stages, one file each. To add one, add a file and an entry to [`KINDS`].
//!
//! If the settings change between a request with an idempotency key and its retry, the two may be counted differently.

mod decolorize;
mod dedupe;
mod dns;
mod drop;
mod geoip;
mod host;
mod keep;
pub(crate) mod key;
mod limit;
mod lookup;
pub(crate) mod normalise;
mod parse;
mod plugin;
mod read;
mod remove;
mod rename;
mod sample;
pub(crate) mod scrub;
mod set;
#[cfg(test)]
pub(crate) mod testing;
pub(crate) mod threat;

use crate::stage::Kind;

/// All kinds of stages, in their usual order.
pub(crate) const KINDS: &[&Kind] = &[
    &normalise::KIND,
    &scrub::KIND,
    &decolorize::KIND,
    &parse::KIND,
    &host::KIND,
    &dns::KIND,
    &geoip::KIND,
    &lookup::KIND,
    &threat::KIND,
    &set::KIND,
    &rename::KIND,
    &remove::KIND,
    &keep::KIND,
    &drop::KIND,
    &sample::KIND,
    &dedupe::KIND,
    &limit::KIND,
    &plugin::KIND,
];

/// Looks up a kind by name.
pub(crate) fn kind(name: &str) -> Option<&'static Kind> {
    KINDS.iter().find(|kind| kind.name == name).copied()
}

/// Returns all stage names.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    KINDS.iter().map(|kind| kind.name)
}
