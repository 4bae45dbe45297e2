//! Gives the filters of pipelines and retention their meaning: that of a search, unless an earlier release ran them.

use std::path::Path;

use vigil_data_dir::DEFAULTS_FILE;
use vigil_model::tree::{Content, Fault, Node, Place};
use vigil_query::common::{as_search, as_written, difference_from_search, possible_difference};

use crate::{Loaded, Origin, Problem, Sections, Values};

/// The keys that lead to each filter in a pipeline. Lists are passed through, and `*` is any key.
const IN_PIPELINES: [&[&str]; 3] = [&["keep"], &["drop"], &["sample", "where"]];

/// Records the meaning in each filter of a node's own files. Returns a warning for each that may differ from a search by
/// default, and adds those that certainly do to `certain`.
pub(crate) fn settle(sections: &mut Sections, values: &Values, certain: &mut Vec<Problem>) -> Vec<Problem> {
    let is_search = match values["filters.meaning"].value.to_string().as_str() {
        "literal" => return Vec::new(),
        "auto" => !is_upgraded(&crate::effective::path_of(&values["data_dir"].value)),
        _ => true,
    };
    let mut problems = Vec::new();
    for (name, section) in sections {
        each_filter(name, &mut section.node, &mut |at, text| {
            if is_search {
                *text = as_search(text);
            } else if let Some(difference) = possible_difference(text) {
                let advice = "set `filters.meaning: search` to adopt that meaning, or `filters.meaning: literal` to keep this one";
                problems.push(Problem::warning(
                    Origin::File(section.file.clone(), at),
                    format!("in the filter `{text}`, {difference}; {advice}"),
                ));
                certain.extend(difference_from_search(text).and(problems.last().cloned()));
            }
        });
    }
    problems
}

/// Returns a warning for each filter in a section of fleet settings that differs from a search. All releases must read
/// these alike, so only their text can say what they mean.
pub(crate) fn differences(name: &str, mut section: Node) -> Vec<Fault> {
    let mut warnings = Vec::new();
    each_filter(name, &mut section, &mut |at, text| {
        let message = |difference| format!("here {difference}; write search({text}) for that meaning");
        warnings.extend(possible_difference(text).map(|difference| Fault { at, message: message(difference) }));
    });
    warnings
}

impl Loaded {
    /// Returns the filters whose events a search can count, as they were written.
    pub fn search_filters(&self) -> Vec<String> {
        self.sections.iter().flat_map(|(name, section)| search_filters(name, section.node.clone())).collect()
    }
}

/// Like [`Loaded::search_filters`], for the text of fleet settings.
pub fn search_filters_of_fleet(text: &str) -> Vec<String> {
    let Some(Node { content: Content::Map(sections), .. }) = vigil_yaml::read(text).0 else { return Vec::new() };
    sections.into_iter().flat_map(|section| search_filters(&section.key, section.value)).collect()
}

fn search_filters(name: &str, mut section: Node) -> Vec<String> {
    let mut filters = Vec::new();
    if name == "forwarders" {
        follow(&["*", "filter"], &mut section, &mut |_, text| filters.push(text.clone()));
    }
    each_filter(name, &mut section, &mut |_, text| {
        filters.extend(possible_difference(text).is_none().then(|| as_written(text)));
    });
    filters
}

fn is_upgraded(data_dir: &Path) -> bool {
    data_dir.join("log").is_dir() && !data_dir.join(DEFAULTS_FILE).is_file()
}

type Visit<'v> = dyn FnMut(Place, &mut String) + 'v;

fn each_filter(name: &str, section: &mut Node, visit: &mut Visit<'_>) {
    match name {
        "pipeline" => IN_PIPELINES.iter().for_each(|keys| follow(keys, section, visit)),
        "sources" => IN_PIPELINES.iter().for_each(|keys| follow(&[&["*", "pipeline"], *keys].concat(), section, visit)),
        "retention" => follow(&["keep", "where"], section, visit),
        _ => {}
    }
}

fn follow(keys: &[&str], node: &mut Node, visit: &mut Visit<'_>) {
    match (&mut node.content, keys) {
        (Content::Scalar(text), []) => visit(node.at, text),
        (Content::List(items), [_, ..]) => items.iter_mut().for_each(|item| follow(keys, item, visit)),
        (Content::Map(entries), [key, rest @ ..]) => {
            for entry in entries.iter_mut().filter(|entry| *key == "*" || entry.key == *key) {
                follow(rest, &mut entry.value, visit);
            }
        }
        _ => {}
    }
}
