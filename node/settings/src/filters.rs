//! Gives the filters of pipelines and retention their meaning: that of a search, unless an earlier release ran them.

use std::path::Path;

use vigil_model::tree::{Content, Fault, Node, Place};
use vigil_query::common::{as_search, difference_from_search};

use crate::{Origin, Problem, Sections, Values};

/// Marks a data directory that takes the current defaults. Releases up to `375b0c6` did not write it.
pub const DEFAULTS_FILE: &str = "compacts";

/// The keys that lead to each filter in a pipeline. Lists are passed through, and `*` is any key.
const IN_PIPELINES: [&[&str]; 3] = [&["keep"], &["drop"], &["sample", "where"]];

/// Records the meaning in each filter of a node's own files. Warns of those that differ from a search by default.
pub(crate) fn settle(sections: &mut Sections, values: &Values) -> Vec<Problem> {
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
            } else if let Some(difference) = difference_from_search(text) {
                let advice = "set `filters.meaning: search` to adopt that meaning, or `filters.meaning: literal` to keep this one";
                problems.push(Problem::warning(
                    Origin::File(section.file.clone(), at),
                    format!("in the filter `{text}`, {difference}; {advice}"),
                ));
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
        warnings.extend(difference_from_search(text).map(|difference| Fault { at, message: message(difference) }));
    });
    warnings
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
