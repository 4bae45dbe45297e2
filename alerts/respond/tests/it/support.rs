//! Shared test helpers: settings, episodes, records and random numbers.

use std::sync::Arc;
use std::time::Duration;

use vigil_model::{Class, Episode, Epoch, EventId, GroupKey, IncidentId, LogId, NodeId, Severity, Timestamp};
use vigil_respond::registrar::{
    Detection, Events, Excerpts, Pattern, Proposal, Retest, Source, WatchedRule, WatchedRules,
};
use vigil_respond::{
    Action, Case, Effect, Entry, Excerpt, Incident, Incidents, Input, Labels, Notifier, Recorded, Settings,
};

/// The start time of every test, a Friday.
pub(crate) const START: Timestamp = Timestamp(1_797_595_200_000_000_000);

/// Returns the time `seconds` after the start.
pub(crate) fn after(seconds: i64) -> Timestamp {
    START.plus_millis(seconds * 1_000)
}

pub(crate) fn settings(text: &str) -> Settings {
    let (node, mut faults) = vigil_yaml::read(text);
    let settings = Settings::read(&node.expect("a text"), &mut faults);
    assert_eq!(faults, [], "{text}");
    settings
}

/// Returns default settings with one receiver.
pub(crate) fn one_receiver() -> Settings {
    settings("receivers:\n  ops:\n    webhook: https://ops.example.org/hook\n")
}

/// An episode of a rule for one host, with evidence at `from` and `to`.
pub(crate) fn case(rule: &str, host: &str, from: Timestamp, to: Timestamp) -> Case {
    let group = GroupKey::of([host]);
    let episode = Episode {
        id: IncidentId::of(rule, &group, from),
        aliases: Vec::new(),
        rule: rule.to_owned(),
        title: format!("{rule} holds"),
        severity: Severity::High,
        group,
        from,
        to,
        due: to,
        count: 2,
        evidence: vec![record(9, 1)],
        unheard: Vec::new(),
        withdrawn: false,
    };
    Case::new(episode, Labels::from([("host".to_owned(), host.to_owned())]), String::new())
}

/// Returns a notifier that watches the rules of these tests.
pub(crate) fn notifier(me: u8, settings: Settings) -> Notifier {
    let rule = WatchedRule {
        definition: [0; 8],
        severity: Severity::High,
        pattern: Pattern::Window,
        span: Duration::ZERO,
        activated: Timestamp(0),
        recounts: Default::default(),
        confirms_within: Duration::ZERO,
    };
    let by_id = ["brute-force", "disk", "r", "silent", "tries"].map(|id| (id.to_owned(), rule)).into();
    let mut notifier = Notifier::new(node(me), settings);
    notifier.set_rules(Arc::new(WatchedRules { by_id, ..WatchedRules::default() }), START);
    notifier
}

/// Returns a case as its source would propose it.
pub(crate) fn proposed(case: Case) -> Input {
    let source = match &case.alert {
        Some(_) => Source::Alert(Some(record(9, 1))),
        None if case.is_reported() => Source::Report,
        None => Source::Rule(Detection::default()),
    };
    Input::Proposal(Box::new(Proposal { case, source }))
}

/// Stands for events that have the labels of their case.
struct OwnLabels;

impl Events for OwnLabels {
    fn excerpts(&self, case: &Case, _: &Detection, known: &[&Excerpt], _: Option<Timestamp>) -> Excerpts {
        Excerpts { found: Vec::from_iter(known.is_empty().then(|| Excerpt::of(case))), ..Excerpts::default() }
    }

    fn are_void(&self, _: &Case) -> bool {
        false
    }

    fn retest(&self, _: &Case, _: &Detection) -> Retest {
        Retest::Matches
    }
}

/// Gives a notifier an input, and lets it do all that is due, as a node does.
pub(crate) fn step(notifier: &mut Notifier, input: Input, now: Timestamp, effects: &mut Vec<Effect>) {
    notifier.apply(input, now);
    notifier.register(&OwnLabels, now, effects);
    notifier.handle(Input::Wake, now, effects);
}

/// Returns when a notifier needs its next step.
pub(crate) fn next_step(notifier: &Notifier) -> Option<Timestamp> {
    notifier.wake_at().into_iter().chain(notifier.register_at()).min()
}

/// Returns the records of an incident.
pub(crate) fn entries(case: Case) -> [Entry; 2] {
    [Entry::Labels(Box::new(Excerpt::of(&case))), Entry::State(Box::new(case))]
}

/// Adds an incident that is recorded.
pub(crate) fn enter(incidents: &mut Incidents, case: Case) {
    entries(case).into_iter().for_each(|entry| incidents.enter(record(8, 1), entry, START));
}

/// Returns all that users can see of the incidents and silences.
pub(crate) fn contents(incidents: &Incidents, now: Timestamp) -> impl PartialEq + std::fmt::Debug + use<> {
    let with_timeline = |incident: Incident| (incidents.timeline(&incident), incident);
    (Vec::from_iter(incidents.all(now).into_iter().map(with_timeline)), incidents.silences().clone())
}

pub(crate) fn node(number: u8) -> NodeId {
    NodeId([number; 32])
}

/// Returns the id of a record in a node's log.
pub(crate) fn record(author: u8, seq: u64) -> EventId {
    EventId { log: LogId { node: node(author), epoch: Epoch([1; 16]) }, seq, class: Class::Findings, offset: 0 }
}

pub(crate) fn recorded(author: u8, seq: u64, action: Action) -> Recorded {
    Recorded { record: record(author, seq), action }
}

/// SplitMix64, a deterministic random number generator.
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut bits = self.0;
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^ (bits >> 31)
    }

    /// Returns a number in `[0, 1)`.
    pub(crate) fn share(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// Returns a number below `end`.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        (self.share() * end as f64) as usize
    }
}
