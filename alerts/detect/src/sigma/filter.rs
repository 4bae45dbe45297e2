//! Parses a Sigma `filter` section, which narrows the rules it names.
//!
//! Its condition is added to theirs, so `condition: not selection` excludes the selection. `rules: any` names all rules
//! of its `logsource`. A filter whose `logsource` differs from a rule's is not applied to it, which is reported.

use vigil_model::tree::{Entry, Node, Place};
use vigil_query::Filter;

use super::correlation::named;
use super::detection::{Selections, source_of};
use super::tree::{Result, map, need};
use crate::LogSource;

/// A parsed filter whose rule references are not resolved yet.
pub(super) struct Filtering {
    /// Applies only to rules with this source or a more specific one.
    pub(super) source: LogSource,
    /// Ids or names, with their positions; `None` means every rule of the source.
    pub(super) rules: Option<Vec<(String, Place)>>,
    /// What events must match in addition to the rule.
    pub(super) filter: Filter,
}

impl Filtering {
    pub(super) fn of(section: &Node, document: &[Entry]) -> Result<Filtering> {
        let entries = map(section, "`filter`")?;
        need(document, "logsource", section.at)?;
        let rules = named(need(entries, "rules", section.at)?)?;
        let every = matches!(rules.as_slice(), [(word, _)] if ["any", "all"].contains(&word.as_str()));
        let selections = Selections::of(entries, &["condition", "rules"])?;
        let filter = selections.joined(need(entries, "condition", section.at)?)?;
        Ok(Filtering { source: source_of(document)?, rules: (!every).then_some(rules), filter })
    }
}
