//! Turns the short form into YAML, keeping every line where it is.
//!
//! Two things in it are not YAML: tabs as indentation, and `- escalate_after: 20m -> notify: pagerduty:shop`.

use std::collections::BTreeMap;

use vigil_model::tree::{Content, Entry, Node, Place};

use super::step::DELAY_KEYS;

/// The widths of a tab to try. They differ in effect only where tabs and spaces are mixed, as below `- key:`.
pub(super) const TAB_WIDTHS: [usize; 4] = [2, 4, 8, 1];
/// The columns of `- `.
const DASH_WIDTH: usize = 2;

pub(super) struct Rewritten {
    pub(super) yaml: String,
    /// The `escalate_after` that was taken out of each line.
    delays: BTreeMap<usize, Entry>,
}

/// Where a line stands with respect to `- key:`, given by the column of that dash.
///
/// One more tab below `- key: value` begins the next key, but below `- key:` it begins that key's settings.
#[derive(Clone, Copy)]
enum Item {
    Other,
    Opened(usize),
    /// The settings would line up with their key, and are moved to the right.
    Shifted(usize),
}

impl Item {
    fn next(self, indent: usize, is_after_tab: bool, content: &str) -> Item {
        match self {
            Item::Opened(dash) if is_after_tab && indent == dash + DASH_WIDTH => Item::Shifted(dash),
            Item::Shifted(dash) if indent > dash => self,
            _ if content.starts_with('-') && without_comment(content).ends_with(':') => Item::Opened(indent),
            _ => Item::Other,
        }
    }
}

pub(super) fn rewrite(text: &str, tab_width: usize) -> Rewritten {
    let mut rewritten = Rewritten { yaml: String::new(), delays: BTreeMap::new() };
    // The column of the key whose block of text the line may be in.
    let mut block_key = None;
    let mut item = Item::Other;
    for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
        // Text that is copied from a web page may be indented with no-break spaces.
        let mut content = line.trim_start_matches([' ', '\t', '\u{a0}']).to_owned();
        let advance =
            |column: usize, blank| if blank == '\t' { (column / tab_width + 1) * tab_width } else { column + 1 };
        let blanks = &line[..line.len() - content.len()];
        let mut indent = blanks.chars().fold(0, advance);
        if !content.is_empty() && !content.starts_with('#') {
            item = item.next(indent, blanks.ends_with('\t'), &content);
        }
        if matches!(item, Item::Shifted(_)) {
            indent += DASH_WIDTH;
        }
        let is_in_block = block_key.is_some_and(|key| content.is_empty() || indent > key);
        if !is_in_block {
            content = with_spaces_as_separators(&content);
            if let Some((key, delay, step)) = split_arrow(&content) {
                let at = Place { line: number, column: indent + DASH_WIDTH + 1 };
                let value = Node { at, content: Content::Scalar(delay.to_owned()) };
                rewritten.delays.insert(number, Entry { key: key.to_owned(), at, value });
                content = format!("- {step}");
            }
            let key_column = indent + content.len() - content.trim_start_matches(['-', ' ']).len();
            block_key = begins_block(&content).then_some(key_column);
        }
        rewritten.yaml.extend([&" ".repeat(indent), &content, "\n"]);
    }
    rewritten
}

fn with_spaces_as_separators(content: &str) -> String {
    if !content.contains(['"', '\'']) {
        return content.replace('\t', " ");
    }
    let content = content.strip_prefix("-\t").map_or_else(|| content.to_owned(), |item| format!("- {item}"));
    match content.split_once(':') {
        Some((key, value)) if value.starts_with('\t') => format!("{key}: {}", value.trim_start()),
        _ => content,
    }
}

fn split_arrow(content: &str) -> Option<(&str, &str, &str)> {
    let (key, rest) =
        content.strip_prefix('-')?.trim_start().split_once(':').filter(|(key, _)| DELAY_KEYS.contains(key))?;
    let rest = unquoted(rest);
    let (delay, step) = rest.split_once("->").or_else(|| rest.split_once('→'))?;
    let is_in_comment = delay.contains('#');
    if is_in_comment || step.trim().is_empty() { None } else { Some((key, unquoted(delay), step.trim())) }
}

fn unquoted(text: &str) -> &str {
    let text = text.trim();
    let within = |quote: char| text.strip_prefix(quote)?.strip_suffix(quote).filter(|inner| !inner.contains(quote));
    within('"').or_else(|| within('\'')).unwrap_or(text)
}

fn without_comment(content: &str) -> &str {
    let is_comment = |at: &usize| content[..*at].ends_with([' ', '\t']);
    let start = content.match_indices('#').map(|(at, _)| at).find(is_comment);
    content[..start.unwrap_or(content.len())].trim_end()
}

fn begins_block(content: &str) -> bool {
    let indicator = without_comment(content).trim_end_matches(['-', '+']);
    indicator.ends_with(": |") || indicator.ends_with(": >")
}

impl Rewritten {
    /// Puts each delay back, as a key of the step on its line.
    pub(super) fn restore_delays(&mut self, node: &mut Node) {
        match &mut node.content {
            Content::Map(entries) => {
                let delay = entries.first().and_then(|first| self.delays.remove(&first.at.line));
                entries.iter_mut().for_each(|entry| self.restore_delays(&mut entry.value));
                entries.extend(delay);
            }
            Content::List(items) => items.iter_mut().for_each(|item| self.restore_delays(item)),
            Content::Scalar(_) | Content::Nothing => {}
        }
    }
}
