//! The list of kinds. To add one, create its module here and add it to [`ALL`].

pub mod dashboards;
pub mod rules;
pub mod searches;

use crate::Kind;

/// Every kind.
pub static ALL: &[&Kind] = &[&dashboards::KIND, &rules::KIND, &searches::SHARED, &searches::PRIVATE];

/// Returns the kind with this name.
pub fn named(name: &str) -> Option<&'static Kind> {
    ALL.iter().copied().find(|kind| kind.name == name)
}
