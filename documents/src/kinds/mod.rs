//! The list of kinds. To add one, create its module here and add it to [`ALL`].

pub mod dashboards;
pub mod policies;
pub mod rules;
pub mod schedules;
pub mod searches;

use crate::Kind;

/// Every kind.
pub static ALL: &[&Kind] =
    &[&dashboards::KIND, &policies::KIND, &rules::KIND, &schedules::KIND, &searches::SHARED, &searches::PRIVATE];

/// Returns the kind with this name.
pub fn named(name: &str) -> Option<&'static Kind> {
    ALL.iter().copied().find(|kind| kind.name == name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Storage;

    /// An activation is a control record with the id of the document and the hash of its text, which are permanent.
    #[test]
    fn only_kinds_in_the_control_log_need_activation() {
        for kind in ALL.iter().filter(|kind| kind.needs_activation) {
            assert_eq!(kind.storage, Storage::ControlLog, "{}", kind.name);
        }
    }
}
