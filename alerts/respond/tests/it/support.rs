//! Shared test helpers: settings, episodes, records and random numbers.

use vigil_model::{Class, Episode, Epoch, EventId, GroupKey, IncidentId, LogId, NodeId, Severity, Timestamp};
use vigil_respond::{Action, Case, Labels, Recorded, Settings};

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
