//! Decides as which documents an imported file is stored, so that each rule can be managed and none replaces another.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use vigil_backend::RuleText;
use vigil_detect::{Heading, MetricOutline, separate_rules};

use super::snapshot::RulesSnapshot;

/// Whether a file with several independent rules becomes several documents.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Splitting {
    Never,
    /// Not if they are stored together. Enabling the new version of the first would then switch off the others.
    OfNewRules,
    Always,
}

/// The documents of one file.
#[derive(Default)]
pub(super) struct Filed {
    pub(super) texts: Vec<String>,
    pub(super) warning: Option<String>,
}

pub(super) struct Filing<'s> {
    snapshot: &'s RulesSnapshot,
    splitting: Splitting,
    /// The stored files of metric rules, by id. They are read on first use.
    outlines: Option<BTreeMap<&'s str, MetricOutline>>,
    /// The ids of the files of metric rules in this request so far.
    taken: BTreeSet<String>,
}

impl<'s> Filing<'s> {
    pub(super) fn new(snapshot: &'s RulesSnapshot, splitting: Splitting) -> Filing<'s> {
        Filing { snapshot, splitting, outlines: None, taken: BTreeSet::new() }
    }

    pub(super) fn file(&mut self, text: &RuleText, heading: &Heading) -> Filed {
        let whole = Filed { texts: vec![text.text.clone()], warning: None };
        let Some(id) = &heading.id else { return whole };
        let is_edit = text.base.is_some() || text.name == *id;
        if let Some(outline) = MetricOutline::of(&text.text) {
            let is_named = outline.has_id || Path::new(&text.name).file_stem().is_some_and(|stem| stem == id.as_str());
            if is_edit || is_named {
                self.taken.extend(heading.ids.iter().cloned());
                return whole;
            }
            return self.file_metric_rules(&text.text, heading, id, &outline);
        }
        let stored_ids = self.stored_heading(id).map_or(&[][..], |stored| &stored.ids);
        let removed = stored_ids.iter().filter(|rule| !heading.ids.contains(rule)).map(String::as_str);
        let warning = removal_warning(id, removed.collect());
        let separate = if heading.ids.len() > 1 { separate_rules(&text.text) } else { None };
        match (separate, self.splitting) {
            (Some(texts), Splitting::Always) if !is_edit => Filed { texts, warning },
            (Some(texts), Splitting::OfNewRules) if !is_edit && stored_ids.len() < 2 => Filed { texts, warning },
            (Some(_), _) if is_edit || self.splitting != Splitting::Never => {
                let together = format!(
                    "these rules are stored together as `{id}`; `vigil rules import FILE --activate` separates them"
                );
                Filed { warning: warning.or(Some(together)), ..whole }
            }
            _ => Filed { warning, ..whole },
        }
    }

    fn stored_heading(&self, id: &str) -> Option<&'s Heading> {
        let entry = self.snapshot.entries.get(id)?;
        entry.latest_texts().next().map(|_| &entry.heading)
    }

    /// Prometheus's files have no id, and many share the name of a group. So a file is an edit of the stored one that
    /// has mostly the same rules, and otherwise gets a free id.
    fn file_metric_rules(&mut self, text: &str, heading: &Heading, usual: &str, outline: &MetricOutline) -> Filed {
        let (id, warning) = self.earlier_version(outline).unwrap_or_else(|| self.free_id(usual, outline));
        let names_other = heading.ids.iter().any(|name| self.is_used(name, &id));
        let text = if id == usual && !names_other {
            self.taken.extend(heading.ids.iter().cloned());
            text.to_owned()
        } else {
            outline.with_id(text, &id)
        };
        self.taken.insert(id);
        Filed { texts: vec![text], warning }
    }

    fn earlier_version(&mut self, outline: &MetricOutline) -> Option<(String, Option<String>)> {
        let entries = self.snapshot.entries.iter().filter(|(id, _)| id.starts_with(MetricOutline::ID_PREFIX));
        let stored = self.outlines.get_or_insert_with(|| {
            entries
                .filter_map(|(id, entry)| Some((id.as_str(), MetricOutline::of(entry.latest_texts().next()?)?)))
                .collect()
        });
        let free = stored.iter().filter(|(id, _)| !self.taken.contains(**id));
        let alike = free.filter_map(|(id, earlier)| Some((outline.likeness(earlier)?, *id, earlier)));
        let (_, id, earlier) = alike.rev().max_by_key(|(likeness, ..)| *likeness)?;
        Some((id.to_owned(), removal_warning(id, outline.dropped_from(earlier))))
    }

    fn free_id(&self, usual: &str, outline: &MetricOutline) -> (String, Option<String>) {
        if !self.is_used(usual, "") {
            return (usual.to_owned(), None);
        }
        let id = outline.other_ids(usual).find(|id| !self.is_used(id, "")).expect("the ids do not end");
        let warning = self.stored_heading(usual).map(|_| {
            format!("`{usual}` has other rules, so this file is `{id}`; to replace them, add the line `id: {usual}`")
        });
        (id, warning)
    }

    /// Whether a document other than `own` has this id, or holds a rule or group with it.
    fn is_used(&self, name: &str, own: &str) -> bool {
        let others = self.snapshot.entries.iter().filter(|(id, _)| *id != own);
        let mut holders = others.filter(|(_, entry)| entry.heading.ids.iter().any(|id| id == name));
        self.taken.contains(name) || holders.any(|(_, entry)| entry.latest_texts().next().is_some())
    }
}

fn removal_warning(id: &str, removed: Vec<&str>) -> Option<String> {
    (!removed.is_empty()).then(|| format!("this version of `{id}` no longer has {}", removed.join(", ")))
}
