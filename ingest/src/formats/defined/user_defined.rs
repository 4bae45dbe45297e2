//! Formats defined in the settings, which are detected by content like the built-in ones.
//!
//! Names are interned for the life of the process, so reloading the settings does not leak them again.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use regex::Regex;
use vigil_model::tree::{Content, Fault, Node, Options};

use super::Parser;
use crate::formats::LineParser;
use crate::limits::PATTERNS_MAX;
use crate::multiline::regex;
use crate::{Format, Pattern, Severity, time};

/// Maximum number of user-defined formats.
const FORMATS_MAX: usize = 64;

/// A user-defined format.
#[derive(Clone, Debug)]
pub struct UserFormat {
    /// Its name in the settings and in commands.
    pub name: &'static str,
    pattern: Arc<Pattern>,
    /// A pattern for the start of an event.
    pub(crate) begins: Option<Regex>,
    levels: Vec<(String, Severity)>,
    /// The `logsource.…` fields and their values.
    logsource: Vec<(String, String)>,
    /// Field aliases: the name that rules use, and the name in the pattern.
    fields: Vec<(String, String)>,
}

impl UserFormat {
    /// Creates a parser for this format.
    pub(crate) fn parser(&self) -> Box<dyn LineParser> {
        let labels = self.logsource.clone();
        let aliases = self.fields.clone();
        Box::new(Parser { labels, aliases, ..Parser::new(&self.pattern, self.levels.clone()) })
    }
}

/// Parses the `formats` section, a list of definitions.
pub fn read_formats(node: Option<&Node>, faults: &mut Vec<Fault>) -> Arc<[UserFormat]> {
    let Some(node) = node else { return Arc::default() };
    let Content::List(items) = &node.content else {
        let message = "`formats` must be a list of definitions, each with `name` and `pattern`".to_owned();
        faults.push(Fault { at: node.at, message });
        return Arc::default();
    };
    if items.len() > FORMATS_MAX {
        faults.push(Fault { at: node.at, message: format!("{} formats are more than {FORMATS_MAX}", items.len()) });
        return Arc::default();
    }
    let mut formats: Vec<UserFormat> = Vec::with_capacity(items.len());
    for item in items {
        if let Some(format) = read(item, &formats, faults) {
            formats.push(format);
        }
    }
    formats.into()
}

fn read(node: &Node, others: &[UserFormat], faults: &mut Vec<Fault>) -> Option<UserFormat> {
    let mut options = Options::of(node, "a format", faults);
    let name = options.required("name");
    let mut patterns = options.texts("pattern");
    patterns.extend(options.texts("patterns"));
    let definitions = options.pairs("definitions");
    let begins = options.read("begins", regex);
    let form = options.text("time_format");
    let levels = options.pairs("levels");
    let logsource = logsource(&mut options);
    let fields = options.pairs("fields").into_iter().map(|(alias, name)| (alias.to_owned(), name.to_owned())).collect();
    if let Some((at, name)) = name
        && (Format::of_name(name).is_some() || others.iter().any(|other| other.name == name))
    {
        options.fault(at, format_args!("there is a format `{name}` already"));
    }
    if let Some((at, why)) = form.and_then(|(at, form)| Some((at, time::strftime::check(form).err()?))) {
        options.fault(at, format_args!("`time_format`: {why}"));
    }
    if !(1..=PATTERNS_MAX).contains(&patterns.len()) {
        let at = options.at();
        options.fault(
            at,
            format_args!(
                "`pattern` must be 1 to {PATTERNS_MAX} patterns like `%{{INT:process.pid:int}} %{{GREEDYDATA:message}}`"
            ),
        );
    }
    let mut words = Vec::with_capacity(levels.len());
    for (word, level) in levels {
        match Severity::of_word(level) {
            Some(level) => words.push((word.to_owned(), level)),
            None => {
                let at = options.at();
                options
                    .fault(at, format_args!("`levels`: `{level}` is none of trace, debug, info, warn, error, fatal"));
            }
        }
    }
    let texts: Vec<&str> = patterns.iter().take(PATTERNS_MAX).map(|(_, text)| *text).collect();
    let pattern = Pattern::new(&texts, &definitions, form.map(|(_, form)| form));
    let pattern = pattern.map_err(|why| options.fault(patterns[why.index].0, format_args!("`pattern`: {why}"))).ok();
    options.finish();
    if patterns.is_empty() {
        return None;
    }
    Some(UserFormat { name: kept(name?.1), pattern: Arc::new(pattern?), begins, levels: words, logsource, fields })
}

fn logsource(options: &mut Options<'_, '_>) -> Vec<(String, String)> {
    let pairs = options.pairs("logsource");
    if let Some((key, _)) = pairs.iter().find(|(key, _)| !matches!(*key, "product" | "category" | "service")) {
        let at = options.at();
        options.fault(at, format_args!("`logsource`: `{key}` is none of product, category, service"));
    }
    pairs.into_iter().map(|(key, word)| (format!("logsource.{key}"), word.to_owned())).collect()
}

/// Interns the name as a static string.
fn kept(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(name) = names.get(name) {
        return name;
    }
    let name: &'static str = Box::leak(name.into());
    names.insert(name);
    name
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stages::testing::tree;

    #[test]
    fn faults_are_reported_at_their_place() {
        let mut faults = Vec::new();
        let node = tree(
            "[{name: shop, pattern: '%{INT:n:int} x'}, {name: syslog, pattern: '('}, {name: a, levels: {X: bad}}, 7]",
        );
        let read = read_formats(Some(&node), &mut faults);
        assert_eq!(read.iter().map(|format| format.name).collect::<Vec<_>>(), ["shop"]);
        let messages: Vec<&str> = faults.iter().map(|fault| fault.message.as_str()).collect();
        expect_test::expect![[r#"
            a format: there is a format `syslog` already
            a format: `pattern`: unclosed group
            a format: `pattern` must be 1 to 64 patterns like `%{INT:process.pid:int} %{GREEDYDATA:message}`
            a format: `levels`: `bad` is none of trace, debug, info, warn, error, fatal
            a format: expected keys and values beneath it
            a format: `name` is missing
            a format: `pattern` must be 1 to 64 patterns like `%{INT:process.pid:int} %{GREEDYDATA:message}`"#]]
        .assert_eq(&messages.join("\n"));
    }
}
