//! Parses the section `fleet` of a node's own file.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use vigil_fleet::limits::{LABEL_BYTES_MAX, LABELS_MAX};
use vigil_model::tree::{Content, Options};
use vigil_net::Secret;

use super::made;
use super::paths::is_plain;
use crate::sections::FLEET;
use crate::{Origin, Problem, Sections};

const RETENTION_DELAY: Duration = Duration::from_secs(60 * 60);
const RETENTION_DELAY_MAX: Duration = Duration::from_secs(30 * 86_400);

/// To which groups a node belongs, and what fleet settings may do on it.
#[derive(Clone, Debug, PartialEq)]
pub struct FleetSettings {
    pub enabled: bool,
    pub labels: BTreeMap<String, String>,
    /// For how long a version must have run before its retention may delete more than the previous one.
    pub retention_delay: Duration,
    pub(super) directories: Vec<PathBuf>,
    pub(super) secrets: BTreeMap<String, Secret>,
    pub(super) host_events: bool,
    pub(super) weaken_scrubbing: bool,
}

/// Returns the settings and their problems.
pub(crate) fn read(sections: &Sections) -> (FleetSettings, Vec<Problem>) {
    let section = sections.get(FLEET);
    let absent = made(Content::Nothing);
    let mut faults = Vec::new();
    let mut options = Options::of(section.map_or(&absent, |section| &section.node), FLEET, &mut faults);
    let settings = FleetSettings {
        enabled: options.flag("enabled", true),
        labels: labels(&mut options),
        retention_delay: options.duration("retention_delay", RETENTION_DELAY_MAX).unwrap_or(RETENTION_DELAY),
        directories: directories(&mut options),
        secrets: options.pairs("secrets").into_iter().map(|(name, it)| (name.into(), Secret::new(it))).collect(),
        host_events: options.flag("host_events", false),
        weaken_scrubbing: options.flag("weaken_scrubbing", false),
    };
    options.finish();
    let file = section.map(|section| section.file.clone()).unwrap_or_default();
    let problems = faults.into_iter().map(|fault| Problem::error(Origin::File(file.clone(), fault.at), fault.message));
    (settings, problems.collect())
}

fn labels(options: &mut Options<'_, '_>) -> BTreeMap<String, String> {
    let labels = options.pairs("labels");
    let fits = |text: &str| text.len() <= LABEL_BYTES_MAX && !text.contains(char::is_control);
    if labels.len() > LABELS_MAX || !labels.iter().all(|(name, value)| fits(name) && fits(value)) {
        let rule =
            format!("`labels` takes {LABELS_MAX} names and values, each a line of up to {LABEL_BYTES_MAX} bytes");
        options.fault(options.at(), rule);
    }
    labels.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn directories(options: &mut Options<'_, '_>) -> Vec<PathBuf> {
    let directories = options.texts("directories");
    for (at, path) in directories.iter().filter(|(_, path)| !is_plain(path) || path.contains('*')) {
        options.fault(*at, format_args!("`directories`: `{path}` is not an absolute path without `..` and `*`"));
    }
    directories.into_iter().map(|(_, path)| path.into()).collect()
}
