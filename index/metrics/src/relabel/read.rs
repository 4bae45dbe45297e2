//! Reads relabelling rules from the settings.

use vigil_model::tree::{Content, Fault, Node, Options};
use vigil_query::logql::Whole;

use super::{RelabelAction, RelabelRule};

const ACTIONS: [(&str, RelabelAction); 11] = [
    ("replace", RelabelAction::Replace),
    ("keep", RelabelAction::Keep),
    ("drop", RelabelAction::Drop),
    ("keepequal", RelabelAction::KeepEqual),
    ("dropequal", RelabelAction::DropEqual),
    ("hashmod", RelabelAction::HashMod),
    ("labelmap", RelabelAction::LabelMap),
    ("labeldrop", RelabelAction::LabelDrop),
    ("labelkeep", RelabelAction::LabelKeep),
    ("lowercase", RelabelAction::Lowercase),
    ("uppercase", RelabelAction::Uppercase),
];

#[derive(Debug, thiserror::Error)]
#[error("`{0}` is not one of {known}", known = ACTIONS.map(|(name, _)| name).join(", "))]
struct UnknownAction(String);

/// Reads the rules in the list `key`.
pub(crate) fn read_rules(items: &[Node], key: &str, faults: &mut Vec<Fault>) -> Vec<RelabelRule> {
    items.iter().filter_map(|item| read_rule(item, key, faults)).collect()
}

fn read_rule(node: &Node, key: &str, faults: &mut Vec<Fault>) -> Option<RelabelRule> {
    let mut options = Options::of(node, key, faults);
    let action = options.read("action", action).unwrap_or(RelabelAction::Replace);
    let source_labels = options.texts("source_labels").into_iter().map(|(_, name)| name.to_owned()).collect();
    let separator = text_or(node, &mut options, "separator", ";");
    let target_label = text_or(node, &mut options, "target_label", "");
    let replacement = text_or(node, &mut options, "replacement", "$1");
    let modulus = options.number("modulus", 0, u64::MAX).unwrap_or(0);
    let (regex_at, regex) = options.text("regex").unwrap_or((node.at, "(.*)"));
    let rule = match Whole::new(regex) {
        Ok(regex) => Some(RelabelRule { action, source_labels, separator, regex, target_label, replacement, modulus }),
        Err(error) => {
            options.fault(regex_at, format_args!("`regex`: {error}"));
            None
        }
    };
    if let Some(message) = rule.as_ref().and_then(inconsistency) {
        options.fault(node.at, message);
    }
    options.finish();
    rule
}

fn action(text: &str) -> Result<RelabelAction, UnknownAction> {
    let known = ACTIONS.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
    known.map(|(_, action)| action).ok_or_else(|| UnknownAction(text.to_owned()))
}

/// A key without a value means the empty text, not the default.
fn text_or(node: &Node, options: &mut Options<'_, '_>, key: &'static str, default: &str) -> String {
    let is_written = matches!(&node.content, Content::Map(entries) if entries.iter().any(|entry| entry.key == key));
    let fallback = if is_written { "" } else { default };
    options.text(key).map_or(fallback, |(_, text)| text).to_owned()
}

/// Says which keys do not fit the rule's action.
fn inconsistency(rule: &RelabelRule) -> Option<&'static str> {
    use RelabelAction::{DropEqual, HashMod, KeepEqual, LabelDrop, LabelKeep, Lowercase, Replace, Uppercase};
    match rule.action {
        Replace | HashMod | Lowercase | Uppercase | KeepEqual | DropEqual if rule.target_label.is_empty() => {
            Some("this action needs `target_label`")
        }
        HashMod if rule.modulus == 0 => Some("`hashmod` needs a `modulus` above 0"),
        KeepEqual | DropEqual if rule.regex.text() != "(.*)" => Some("this action takes no `regex`"),
        LabelDrop | LabelKeep if !rule.source_labels.is_empty() || !rule.target_label.is_empty() => {
            Some("this action takes only `regex`, which is matched against the names of labels")
        }
        _ => None,
    }
}
