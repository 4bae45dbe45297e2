//! A compiled rule set for matching a stream of events, and its per-thread scratch state.

use std::collections::{BTreeMap, HashMap}; // lookup only: sources of an event
use std::sync::Arc;

use vigil_model::{Record, Value};
use vigil_query::Matcher;

use super::clue::Clue;
use super::event::{Event, Places};
use super::index::{Index, WitnessRules};
use super::names::Names;
use super::prefilter::{WitnessCounts, prefilter};
use super::witness::Witness;
use crate::limits::{SOURCE_CLUE_BYTES_MAX, SOURCES_REMEMBERED_MAX};
use crate::view::{Sources, clues, renamed};
use crate::{LogSource, Rule};

/// The index of a rule in a [`RuleSet`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RuleNumber(pub u32);

/// Rules compiled to be matched together. Immutable: threads share it, each with its own [`Scratch`].
#[derive(Clone)]
pub struct RuleSet {
    ready: Arc<CompiledRules>,
    /// The prefilter of each source that the rules use.
    prefilters: Arc<[Prefilters]>,
}

/// The part of a rule set that does not depend on event frequencies.
struct CompiledRules {
    rules: Arc<[Rule]>,
    /// Indexed by rule number; `None` for rules that do not test single events.
    matchers: Vec<Option<Matcher>>,
    names: Names,
    sources: Sources,
    /// Indexed by field number: `true` if the field's value identifies the source, `false` if only its presence does,
    /// `None` if neither.
    clues: Vec<Option<bool>>,
    /// Each source that rules require, with the numbers of those rules.
    groups: Vec<(LogSource, Vec<u32>)>,
}

/// Selects the candidate rules of one source.
struct Prefilters {
    index: Index,
    /// Rules without a prefilter, which are evaluated for every event.
    open: Vec<u32>,
}

/// The rule groups that apply to events with the same source clues.
struct Route {
    certain: Vec<u32>,
    /// Further groups that apply if the event passes the free-text test of a source table row.
    possible: Vec<(usize, Vec<u32>)>,
}

/// Per-thread state for matching with a [`RuleSet`]. Can be reused with a different set.
#[derive(Default)]
pub struct Scratch {
    /// The rule set that the other fields refer to.
    set: Option<Arc<CompiledRules>>,
    places: Places,
    /// For each rule, the event for which it was last evaluated.
    seen: Vec<u32>,
    event: u32,
    found: Vec<RuleNumber>,
    folded: String,
    /// Cache: the source clues of an event → the rule groups that apply.
    groups: HashMap<Vec<u8>, Arc<Route>>, // lookup only: sources of an event
    clue: Vec<u8>,
}

impl RuleSet {
    /// Compiles the rules. The selectivity of their tests is estimated; [`RuleSet::tuned`] measures it.
    pub fn new(rules: impl Into<Arc<[Rule]>>) -> RuleSet {
        let ready = Arc::new(CompiledRules::new(rules.into()));
        let unseen = vec![WitnessCounts::default(); ready.groups.len()];
        ready.prefiltered(&unseen)
    }

    /// Returns the same rules with prefilters chosen by what is rare in `sample`. A few thousand events are enough.
    #[must_use]
    pub fn tuned<'r>(&self, sample: impl Iterator<Item = Record<'r>>) -> RuleSet {
        self.ready.prefiltered(&self.ready.count_witnesses(sample))
    }

    /// Returns the rules that the set was built from.
    pub fn rules(&self) -> &[Rule] {
        &self.ready.rules
    }

    /// Returns the rules that match the event, in order.
    pub fn matches<'s>(&self, record: &Record<'_>, scratch: &'s mut Scratch) -> &'s [RuleNumber] {
        scratch.use_for(&self.ready);
        let Scratch { places, seen, event: now, found, folded, groups, clue, .. } = scratch;
        found.clear();
        if self.ready.groups.is_empty() {
            return found;
        }
        let event = places.find(record, &self.ready.names);
        let route = self.ready.route(&event, clue, groups);
        let mut ask = |rule: u32| {
            let last = &mut seen[rule as usize];
            if *last != *now {
                *last = *now;
                if self.ready.matchers[rule as usize].as_ref().is_some_and(|matcher| matcher.matches(&event)) {
                    found.push(RuleNumber(rule));
                }
            }
        };
        for group in self.ready.groups_on(&route, &event) {
            let prefilters = &self.prefilters[group];
            prefilters.open.iter().for_each(|rule| ask(*rule));
            prefilters.index.search(&event, folded, &mut ask);
        }
        found.sort_unstable();
        found
    }
}

impl Scratch {
    fn use_for(&mut self, ready: &Arc<CompiledRules>) {
        if !self.set.as_ref().is_some_and(|set| Arc::ptr_eq(set, ready)) {
            *self = Scratch { set: Some(Arc::clone(ready)), seen: vec![0; ready.rules.len()], ..Scratch::default() };
        }
        self.event = self.event.checked_add(1).unwrap_or_else(|| {
            self.seen.fill(0);
            1
        });
    }
}

impl CompiledRules {
    fn new(rules: Arc<[Rule]>) -> CompiledRules {
        let mut names = Names::default();
        let mut groups: BTreeMap<&LogSource, Vec<u32>> = BTreeMap::new();
        let mut matchers = Vec::with_capacity(rules.len());
        for (number, rule) in (0..).zip(rules.iter()) {
            matchers.push(rule.source_and_filter().map(|(source, filter)| {
                groups.entry(source).or_default().push(number);
                Matcher::new(&renamed(&filter.clone().with_common_fields(), &mut |name| names.code(Some(source), name)))
            }));
        }
        let groups = groups.into_iter().map(|(source, rules)| (source.clone(), rules)).collect();
        let sources = Sources::new(&mut |name| names.code(None, name));
        let mut by_number = vec![None; names.len()];
        for (name, by_value) in clues() {
            by_number[names.number(None, &name) as usize] = Some(by_value);
        }
        CompiledRules { rules, matchers, names, sources, clues: by_number, groups }
    }

    /// Returns the clue of each rule in a group.
    fn clues_of(&self, rules: &[u32]) -> Vec<(u32, Clue)> {
        let clue = |rule: &u32| {
            let (source, filter) =
                self.rules[*rule as usize].source_and_filter().expect("only such rules are in a group");
            (
                *rule,
                Clue::of(&renamed(&filter.clone().with_common_fields(), &mut |name| {
                    self.names.known_code(source, name)
                })),
            )
        };
        rules.iter().map(clue).collect()
    }

    /// Builds a rule set whose prefilters use the least frequent witnesses.
    fn prefiltered(self: &Arc<CompiledRules>, counts: &[WitnessCounts]) -> RuleSet {
        let prefilters = self.groups.iter().zip(counts).map(|((_, rules), counts)| {
            let clues = self.clues_of(rules);
            let mut witnessed = WitnessRules::new();
            let mut open = Vec::new();
            for (rule, clue) in &clues {
                match prefilter(clue, counts) {
                    Some(witnesses) => {
                        witnesses.into_iter().for_each(|one| witnessed.entry(one).or_default().push(*rule))
                    }
                    None => open.push(*rule),
                }
            }
            Prefilters { index: Index::new(&witnessed), open }
        });
        RuleSet { prefilters: prefilters.collect(), ready: Arc::clone(self) }
    }

    /// Counts how often the witnesses of all rules occur in `sample`.
    fn count_witnesses<'r>(&self, sample: impl Iterator<Item = Record<'r>>) -> Vec<WitnessCounts> {
        let mut lookouts: Vec<WitnessCounter> =
            self.groups.iter().map(|(_, rules)| WitnessCounter::new(self.clues_of(rules))).collect();
        let mut scratch = Scratch::default();
        for record in sample {
            let Scratch { places, folded, groups, clue, .. } = &mut scratch;
            let event = places.find(&record, &self.names);
            let route = self.route(&event, clue, groups);
            for group in self.groups_on(&route, &event) {
                lookouts[group].scan(&event, folded);
            }
        }
        lookouts.into_iter().map(WitnessCounter::finish).collect()
    }

    /// Returns the rule groups that apply to the event, possibly with duplicates.
    fn groups_on(&self, route: &Route, event: &Event<'_, '_>) -> impl Iterator<Item = usize> {
        let holding = route.possible.iter().filter(move |(row, _)| self.sources.text_holds(*row, event));
        route.certain.iter().chain(holding.flat_map(|(_, groups)| groups)).map(|group| *group as usize)
    }

    fn route(
        &self,
        event: &Event<'_, '_>,
        clue: &mut Vec<u8>,
        known: &mut HashMap<Vec<u8>, Arc<Route>>, // lookup only: sources of an event
    ) -> Arc<Route> {
        clue.clear();
        let mut clues = event.numbers().iter().filter_map(|number| Some((*number, self.clues[*number as usize]?)));
        let is_short = clues.all(|(number, by_value)| put_clue(number, event.get(number), by_value, clue));
        if let Some(route) = known.get(clue)
            && is_short
        {
            return Arc::clone(route);
        }
        let source_clues = self.sources.clues(event);
        let groups = |concerns: &dyn Fn(&LogSource) -> bool| -> Vec<u32> {
            (0..).zip(&self.groups).filter(|(_, (required, _))| concerns(required)).map(|(group, _)| group).collect()
        };
        let is_certain = |required: &LogSource| {
            *required == LogSource::default() || source_clues.certain.iter().any(|one| required.takes(one))
        };
        let possible = source_clues.possible.iter().map(|(row, sources)| {
            (*row, groups(&|required| sources.iter().any(|one| required.takes(one)) && !is_certain(required)))
        });
        let possible = possible.filter(|(_, groups)| !groups.is_empty()).collect();
        let route = Arc::new(Route { certain: groups(&is_certain), possible });
        if is_short {
            if known.len() >= SOURCES_REMEMBERED_MAX {
                known.clear();
            }
            known.insert(clue.clone(), Arc::clone(&route));
        }
        route
    }
}

/// Appends a field's source clue to the cache key. Returns `false` if the key is too long to cache.
fn put_clue(number: u32, value: Option<Value<'_>>, by_value: bool, clue: &mut Vec<u8>) -> bool {
    clue.extend_from_slice(&number.to_le_bytes());
    match value {
        None => clue.push(0),
        // Only whether it is empty matters.
        Some(Value::Null | Value::Str("")) if !by_value => clue.push(0),
        Some(Value::Str(_) | Value::Int(_) | Value::Float(_) | Value::Bool(_)) if !by_value => clue.push(1),
        Some(Value::Str(text)) if text.len() > SOURCE_CLUE_BYTES_MAX => return false,
        Some(value) => {
            clue.push(2);
            value.encode(clue);
        }
    }
    clue.len() <= SOURCE_CLUE_BYTES_MAX
}

/// Counts witness occurrences in the events of one source.
struct WitnessCounter {
    index: Index,
    witnesses: Vec<Witness>,
    counts: Vec<u32>,
    /// The last event that contained each witness, so that it counts once per event.
    last: Vec<u32>,
    events: u32,
}

impl WitnessCounter {
    fn new(clues: Vec<(u32, Clue)>) -> WitnessCounter {
        let mut witnessed = WitnessRules::new();
        for (_, clue) in &clues {
            clue.each(&mut |witness| {
                witnessed.entry(witness).or_default();
            });
        }
        (0..).zip(witnessed.values_mut()).for_each(|(number, rules)| rules.push(number));
        let witnesses: Vec<Witness> = witnessed.keys().map(|witness| (*witness).clone()).collect();
        let counts = vec![0; witnesses.len()];
        WitnessCounter { index: Index::new(&witnessed), last: counts.clone(), counts, witnesses, events: 0 }
    }

    fn scan(&mut self, event: &Event<'_, '_>, folded: &mut String) {
        self.events += 1;
        let WitnessCounter { index, counts, last, events, .. } = self;
        index.search(event, folded, &mut |witness| {
            if last[witness as usize] != *events {
                last[witness as usize] = *events;
                counts[witness as usize] += 1;
            }
        });
    }

    fn finish(self) -> WitnessCounts {
        WitnessCounts { events: self.events, counts: self.witnesses.into_iter().zip(self.counts).collect() }
    }
}
