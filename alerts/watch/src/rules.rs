//! The rules about events that are in force, with what their incidents depend on.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use vigil_detect::{Rule, RuleKind};
use vigil_model::{Hash, Timestamp};
use vigil_respond::registrar::{Pattern, RecentTimes, WatchedRule, WatchedRules};

/// When the document of a rule was activated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Activation {
    /// With its present text.
    pub at: Timestamp,
    /// When it last had to learn its groups anew, as after a deactivation.
    pub resumed_at: Option<Timestamp>,
    /// The activation before this one, unless it was deactivated in between.
    previous: Option<Timestamp>,
    /// The activations that may have changed what it counts.
    recounts: RecentTimes,
}

impl Activation {
    /// Takes the times at which a document was activated (true) or deactivated, oldest first.
    pub fn after(choices: impl IntoIterator<Item = (Timestamp, bool)>) -> Option<Activation> {
        let mut activation: Option<Activation> = None;
        let mut was_deactivated = false;
        for (at, is_active) in choices {
            let resumed_at = activation.map_or(was_deactivated.then_some(at), |earlier| earlier.resumed_at);
            was_deactivated |= !is_active;
            let previous = activation.map(|previous| previous.at);
            let recounts = with_latest(at, activation.unwrap_or_default().recounts);
            activation = is_active.then_some(Activation { at, resumed_at, previous, recounts });
        }
        activation
    }
}

fn with_latest(at: Timestamp, mut times: RecentTimes) -> RecentTimes {
    times.rotate_right(1);
    times[0] = Some(at);
    times
}

#[derive(Debug, Default)]
pub struct RuleBook {
    pub rules: Arc<[Rule]>,
    /// The hash of their versions. Nodes with the same hash run the same rules.
    pub set: Hash,
    pub watched: Arc<WatchedRules>,
    by_id: BTreeMap<String, (usize, Activation)>,
}

impl RuleBook {
    /// See [`WatchedRules`] for `generation` and `unreadable`.
    pub fn new(
        rules: Arc<[Rule]>,
        set: Hash,
        generation: u64,
        unreadable: BTreeSet<String>,
        activation_of: impl Fn(&Rule) -> Activation,
    ) -> RuleBook {
        let by_id: BTreeMap<_, _> =
            rules.iter().enumerate().map(|(index, rule)| (rule.id.clone(), (index, activation_of(rule)))).collect();
        let mut book = RuleBook { rules, set, watched: Arc::default(), by_id };
        let watch = |(id, (index, activation)): (&String, &(usize, Activation))| {
            let rule = &book.rules[*index];
            (id.clone(), watched(rule, book.definition(rule), *activation))
        };
        book.watched = Arc::new(WatchedRules { generation, by_id: book.by_id.iter().map(watch).collect(), unreadable });
        book
    }

    /// Adds what only the previous texts can tell about the last edits. After a start, any edit may have changed anything.
    pub fn following(self, previous: &RuleBook) -> RuleBook {
        let activation_of = |rule: &Rule| {
            let mut activation = self.by_id[&rule.id].1;
            let (Some(former_rule), Some((_, former))) = (previous.rule(&rule.id), previous.by_id.get(&rule.id)) else {
                return activation;
            };
            // The samples from which it takes its new groups do not cover the present window.
            let regrouped_at = (former_rule.group_by() != rule.group_by()).then_some(activation.at);
            activation.resumed_at = activation.resumed_at.max(former.resumed_at).max(regrouped_at);
            if activation.at == former.at || activation.previous == Some(former.at) {
                let counts_alike = self.recorded(&rule.id) == previous.recorded(&rule.id);
                activation.recounts =
                    if counts_alike { former.recounts } else { with_latest(activation.at, former.recounts) };
            }
            activation
        };
        let WatchedRules { generation, unreadable, .. } = &*self.watched;
        RuleBook::new(self.rules.clone(), self.set, *generation, unreadable.clone(), activation_of)
    }

    /// Returns the hash of all that decides what a rule records about an event.
    pub(crate) fn recorded(&self, id: &str) -> Option<[u8; 8]> {
        match &self.rule(id)?.kind {
            RuleKind::Window(window) => Some(window.counted()),
            RuleKind::Match(_) | RuleKind::Correlation(_) => self.watched.by_id.get(id).map(|rule| rule.definition),
        }
    }

    pub(crate) fn activated(&self, id: &str) -> Option<Timestamp> {
        self.watched.by_id.get(id).map(|rule| rule.activated)
    }

    /// That of a correlation changes with the rules that it refers to.
    fn definition(&self, rule: &Rule) -> [u8; 8] {
        if !matches!(rule.kind, RuleKind::Correlation(_)) {
            return rule.definition();
        }
        let parts: Vec<u8> = self.with_referenced(rule).into_iter().flat_map(Rule::definition).collect();
        let hash = Hash::of("vigil correlation definition v1", &parts);
        std::array::from_fn(|at| hash.0[at])
    }

    /// Returns a rule and all those whose findings it rests on.
    pub(crate) fn with_referenced<'b>(&'b self, rule: &'b Rule) -> Vec<&'b Rule> {
        let mut all = vec![rule];
        let mut visited = 0;
        while let Some(rule) = all.get(visited).copied() {
            visited += 1;
            let RuleKind::Correlation(correlation) = &rule.kind else { continue };
            for referenced in correlation.rules.iter().filter_map(|id| self.rule(id)) {
                if all.iter().all(|known| known.id != referenced.id) {
                    all.push(referenced);
                }
            }
        }
        all
    }

    /// Returns a book with only some of its rules.
    pub fn only(&self, is_wanted: impl Fn(&Rule) -> bool) -> RuleBook {
        let rules = self.rules.iter().filter(|rule| is_wanted(rule)).cloned().collect();
        RuleBook::new(rules, self.set, self.watched.generation, BTreeSet::new(), |rule| self.by_id[&rule.id].1)
    }

    pub fn rule(&self, id: &str) -> Option<&Rule> {
        self.by_id.get(id).map(|(index, _)| &self.rules[*index])
    }

    /// Returns the longest time that a window rule takes from an event to the evaluation of its window.
    pub fn longest_window(&self) -> Duration {
        let of_rule = |rule: &Rule| match &rule.kind {
            RuleKind::Window(window) => window.span.saturating_add(window.grace),
            RuleKind::Match(_) | RuleKind::Correlation(_) => 0,
        };
        Duration::from_nanos(self.rules.iter().map(of_rule).max().unwrap_or(0).unsigned_abs())
    }

    pub(crate) fn activations(&self) -> impl Iterator<Item = (&str, Activation)> {
        self.by_id.iter().map(|(id, (_, activation))| (id.as_str(), *activation))
    }
}

fn watched(rule: &Rule, definition: [u8; 8], activation: Activation) -> WatchedRule {
    let (pattern, confirms_within) = match &rule.kind {
        RuleKind::Match(_) => (Pattern::SingleEvents, Duration::ZERO),
        RuleKind::Correlation(_) => (Pattern::Correlation, Duration::ZERO),
        RuleKind::Window(window) => {
            let pattern = if window.test.is_shortfall() { Pattern::Shortfall } else { Pattern::Window };
            // Its own window ends, then a clear one, and then the one that confirms the recovery.
            let windows =
                Duration::from_nanos(window.span.saturating_mul(3).saturating_add(window.grace).unsigned_abs());
            (
                pattern,
                window.timing.map_or(Duration::ZERO, |timing| windows + timing.keep_firing.max(timing.flap_window)),
            )
        }
    };
    let span = match &rule.kind {
        RuleKind::Match(_) => 0,
        RuleKind::Correlation(correlation) => correlation.span,
        RuleKind::Window(window) => window.span,
    };
    WatchedRule {
        definition,
        severity: rule.severity,
        pattern,
        span: Duration::from_nanos(span.unsigned_abs()),
        activated: activation.at,
        recounts: activation.recounts,
        confirms_within,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_deactivation_interrupts_a_rule() {
        let after = |choices: &[bool]| {
            let activation = Activation::after((1..).map(Timestamp).zip(choices.iter().copied()))?;
            Some((activation.at.0, activation.resumed_at.map(|at| at.0)))
        };
        assert_eq!(after(&[true, true]), Some((2, None)));
        assert_eq!(after(&[true, false]), None);
        assert_eq!(after(&[true, false, true, true]), Some((4, Some(3))));
    }

    #[test]
    fn only_an_edit_of_what_a_rule_counts_casts_doubt_on_its_counts() {
        let mut book = RuleBook::default();
        for (edits, (title, query)) in (1..).zip([("a", "backup"), ("b", "backup"), ("b", "bakup"), ("c", "bakup")]) {
            let text = format!("title: {title}\nid: r\nquery: {query}\nwindow: 1d\nwhen: count < 1\n");
            let activation = Activation::after((1..=edits).map(|at| (Timestamp(at), true))).expect("it is active");
            let rules = vigil_detect::read("r.yml", &text).0.into();
            book = RuleBook::new(rules, Hash::ZERO, 0, BTreeSet::new(), |_| activation).following(&book);
        }
        assert_eq!(book.watched.by_id["r"].recounts[..3], [Some(Timestamp(3)), Some(Timestamp(1)), None]);
    }
}
