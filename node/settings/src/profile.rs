//! Profiles: alternative defaults, which any explicit setting overrides.

use super::check::{Found, Values};
use super::definitions::find;
use super::problem::Origin;

/// A profile: its name, and the settings that it changes.
type Profile = (&'static str, &'static [(&'static str, &'static str)]);

/// `full` has no entry because it is the defaults of the settings table.
const PROFILES: &[Profile] = &[(
    "edge",
    &[
        ("peers.classes", "none"),
        ("peers.compression", "best"),
        ("storage.max_disk", "2GiB"),
        ("storage.when_full", "drop_replicated"),
    ],
)];

/// Applies the chosen profile to the settings that still have their default.
pub(super) fn apply(values: &mut Values) {
    let chosen = values.get("profile").map(|found| found.value.to_string());
    let Some((name, settings)) = PROFILES.iter().find(|(name, _)| chosen.as_deref() == Some(name)) else { return };
    for (path, text) in *settings {
        let setting = find(path).expect("a profile changes settings of the table");
        let value = setting.kind.read(text).expect("a profile's value reads");
        let found = values.get_mut(setting.path).expect("every setting has at least its default");
        if found.origin == Origin::Default {
            *found = Found { value, origin: Origin::Profile(name) };
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::super::{Layers, Loaded, load, origin_rows};
    use crate::typed::WhenFull;

    fn loaded(flags: &[(&'static str, &str)], variables: &[(&str, &str)], file: &str) -> Loaded {
        let dir = tempfile::tempdir().expect("a place for tests");
        let path = dir.path().join("vigil.yaml");
        std::fs::write(&path, file).expect("writable");
        let flags = flags.iter().map(|(path, text)| (*path, (*text).to_owned())).collect();
        let own = |(name, text): &(&str, &str)| ((*name).to_owned(), (*text).to_owned());
        let variables: BTreeMap<String, String> = variables.iter().map(own).collect();
        load(&Layers { flags, variables, files: vec![path], ..Layers::default() })
    }

    fn origins(loaded: &Loaded) -> String {
        let shown = ["profile", "peers.classes", "storage.max_disk", "storage.when_full"];
        let rows = origin_rows(loaded).into_iter().filter(|[path, _, _]| shown.contains(&path.as_str()));
        let name = |origin: String| origin.rsplit('/').next().unwrap_or_default().to_owned();
        rows.map(|[path, value, origin]| format!("{path} {value} ({})\n", name(origin))).collect()
    }

    #[test]
    fn a_profile_is_chosen_by_flag_variable_or_file() {
        let expected = "profile edge (--profile)\npeers.classes none (profile edge)\n\
                        storage.max_disk 2GiB (profile edge)\n\
                        storage.when_full drop_replicated (profile edge)\n";
        let by_flag = loaded(&[("profile", "edge")], &[], "");
        assert_eq!(origins(&by_flag), expected);
        assert_eq!(by_flag.settings().storage.drop_replicated_limit(), Some(2 << 30));
        let by_variable = origins(&loaded(&[], &[("VIGIL_PROFILE", "edge")], "profile: full\n"));
        assert_eq!(by_variable, expected.replace("--profile", "VIGIL_PROFILE"));
        assert!(origins(&loaded(&[], &[], "profile: edge\n")).contains("storage.max_disk 2GiB (profile edge)"));
    }

    #[test]
    fn explicit_settings_override_the_profile_one_by_one() {
        let some = loaded(&[("profile", "edge")], &[("VIGIL_STORAGE__MAX_DISK", "64MiB")], "peers:\n  classes: all\n");
        assert_eq!(
            origins(&some),
            "profile edge (--profile)\npeers.classes all (vigil.yaml:2:12)\n\
             storage.max_disk 64MiB (VIGIL_STORAGE__MAX_DISK)\nstorage.when_full drop_replicated (profile edge)\n"
        );
        let refuse = loaded(&[("profile", "edge")], &[], "storage:\n  when_full: refuse\n");
        assert_eq!(refuse.settings().storage.when_full, WhenFull::Refuse);
    }

    #[test]
    fn drop_replicated_needs_a_disk_limit() {
        assert!(!loaded(&[], &[], "").has_errors());
        let endless = loaded(&[], &[], "storage:\n  when_full: drop_replicated\n");
        let text: String = endless.problems.iter().map(ToString::to_string).collect();
        assert!(text.contains("needs storage.max_disk"), "{text}");
        assert!(!loaded(&[("profile", "full")], &[], "storage:\n  max_disk: 1GiB\n").has_errors());
        assert!(loaded(&[("profile", "tiny")], &[], "").has_errors());
    }
}
