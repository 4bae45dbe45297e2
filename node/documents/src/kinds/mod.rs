//! The list of kinds. To add one, create its module here and add it to [`ALL`].

pub mod checks;
pub mod dashboards;
pub mod fleet;
pub mod models;
pub mod policies;
pub mod routing;
pub mod rules;
pub mod schedules;
pub mod searches;
pub mod status_pages;
pub mod workflows;

use crate::Kind;

/// Every kind.
pub static ALL: &[&Kind] = &[
    &checks::KIND,
    &dashboards::KIND,
    &fleet::KIND,
    &models::KIND,
    &policies::KIND,
    &routing::RECEIVERS,
    &routing::ROUTES,
    &rules::KIND,
    &schedules::KIND,
    &searches::SHARED,
    &searches::PRIVATE,
    &status_pages::KIND,
    &workflows::KIND,
];

/// Returns the kind with this name.
pub fn named(name: &str) -> Option<&'static Kind> {
    ALL.iter().copied().find(|kind| kind.name == name)
}

/// Whether a restricted member has the documents of a kind: those in the control log, and those that it notifies by.
pub fn reaches_restricted_members(kind: &Kind) -> bool {
    let for_notifying = [&routing::RECEIVERS, &routing::ROUTES, &policies::KIND, &schedules::KIND];
    kind.storage == crate::Storage::ControlLog || for_notifying.iter().any(|needed| needed.name == kind.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Storage;

    #[test]
    fn only_shared_kinds_need_activation() {
        for kind in ALL.iter().filter(|kind| kind.needs_activation) {
            assert_ne!(kind.storage, Storage::Personal, "{}", kind.name);
        }
    }
}
