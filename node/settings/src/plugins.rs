//! The section `plugins`, and the check that sources name only plugins that it defines.

use std::collections::BTreeSet;
use std::path::Path;

use vigil_ingest::Sources;
use vigil_plugins::{Definitions, Kind, read_definitions};

use crate::problem::{Origin, Problem};
use crate::sections::{PLUGINS, Section, Sections};

/// The parsed `plugins` section.
#[derive(Default)]
pub struct PluginConfig {
    pub definitions: Definitions,
    /// If there are any, the plugins must not be run.
    pub problems: Vec<Problem>,
}

/// Parses the `plugins` section.
pub fn plugins(sections: &Sections) -> PluginConfig {
    let Some(Section { file, node }) = sections.get(PLUGINS) else { return PluginConfig::default() };
    let path = std::path::absolute(file).unwrap_or_else(|_| file.into());
    let mut faults = Vec::new();
    let definitions = read_definitions(node, path.parent().unwrap_or(Path::new("/")), &mut faults);
    let problems = faults.into_iter().map(|fault| Problem::error(Origin::File(file.clone(), fault.at), fault.message));
    PluginConfig { definitions, problems: problems.collect() }
}

/// Returns the problems of the section, or else those of its use by `sources`.
pub(crate) fn check(sections: &Sections, sources: &Sources) -> Vec<Problem> {
    let PluginConfig { definitions, problems } = plugins(sections);
    match sections.get("sources").or_else(|| sections.get("pipeline")) {
        Some(Section { file, node }) if problems.is_empty() => {
            let problem = |message| Problem::error(Origin::File(file.clone(), node.at), message);
            misuses(&definitions, sources).into_iter().map(problem).collect()
        }
        _ => problems,
    }
}

/// A set, because all sources may share one pipeline.
fn misuses(definitions: &Definitions, sources: &Sources) -> BTreeSet<String> {
    let mut messages = BTreeSet::new();
    let mut inputs = BTreeSet::new();
    for source in sources.all() {
        let transforms = source.decoder_config.pipeline.plugins().iter().map(|name| (name, Kind::Transform));
        for (name, kind) in transforms.chain(source.spec.plugin.iter().map(|name| (name, Kind::Input))) {
            if definitions.get(name).is_none_or(|definition| definition.kind != kind) {
                messages.insert(format!("the section `plugins` has no `{name}` with `kind: {kind}`"));
            } else if kind == Kind::Input && !inputs.insert(name) {
                messages.insert(format!("plugin `{name}` has one cursor, so only one source can read it"));
            }
        }
    }
    messages
}
