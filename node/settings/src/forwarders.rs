//! The section `forwarders`.

use std::path::{Path, PathBuf};

use vigil_forwarding::settings::{Forwarder, read};
use vigil_plugins::Kind;

use crate::problem::{Origin, Problem};
use crate::sections::{FORWARDERS, Section, Sections};

/// Parses the `forwarders` section. If it has problems, the forwarders must not be run.
pub fn forwarders(sections: &Sections) -> (Vec<Forwarder>, Vec<Problem>) {
    let Some(Section { file, node }) = sections.get(FORWARDERS) else { return Default::default() };
    let plugins = crate::plugins(sections).definitions;
    let is_output = |name: &str| plugins.get(name).is_some_and(|plugin| plugin.kind == Kind::Output);
    let mut faults = Vec::new();
    let forwarders = read(node, &is_output, &mut faults);
    let problems = faults.into_iter().map(|fault| Problem::error(Origin::File(file.clone(), fault.at), fault.message));
    (forwarders, problems.collect())
}

/// Returns the directory to which the paths in a section are relative.
pub fn directory_of_section(sections: &Sections, name: &str) -> PathBuf {
    sections.get(name).and_then(|section| Path::new(&section.file).parent()).map(Path::to_owned).unwrap_or_default()
}
