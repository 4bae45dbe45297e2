//! Tests the collector with datagrams that are built here.

mod records;
mod state;

use std::collections::BTreeMap;
use std::net::SocketAddr;

use vigil_model::Timestamp;

use crate::limits::CHECK_MILLIS;
use crate::{Collector, Malformed, ProblemKind};

/// 2026-08-01T12:00:00Z.
const NOW_SECONDS: u32 = 1_785_585_600;
const NOW_MILLIS: u64 = NOW_SECONDS as u64 * 1_000;
const VARIABLE: u16 = u16::MAX;

/// The fields of an event as text, with its time in `_time`.
type Event = BTreeMap<String, String>;

/// A collector, its clock, and the exporter that sends next.
struct Rig {
    collector: Collector,
    now: Timestamp,
    peer: SocketAddr,
}

impl Rig {
    fn new() -> Rig {
        let now = Timestamp::from_millis(NOW_MILLIS as i64);
        Rig { collector: Collector::default(), now, peer: ([192, 0, 2, 1], 50_000).into() }
    }

    fn try_send(&mut self, datagram: &[u8]) -> (Vec<Event>, Result<(), Malformed>) {
        let outcome = self.collector.receive(self.peer, datagram, self.now);
        let mut events = Vec::new();
        let mut keep = |flow: crate::Flow<'_>| {
            let mut event = Event::from([("_time".to_owned(), flow.time().millis().to_string())]);
            flow.fields(&mut |name, value| drop(event.insert(name.to_owned(), value.to_string())));
            events.push(event);
        };
        while self.collector.decode_set(&mut keep) {}
        (events, outcome)
    }

    fn send(&mut self, datagram: &[u8]) -> Vec<Event> {
        let (events, outcome) = self.try_send(datagram);
        outcome.expect("a valid datagram");
        events
    }

    /// Returns one field of each flow, or `-`.
    fn column(&mut self, datagram: &[u8], name: &str) -> Vec<String> {
        self.send(datagram).iter().map(|event| event.get(name).map_or("-", String::as_str).to_owned()).collect()
    }

    /// Waits for the next check.
    fn check(&mut self) -> Vec<ProblemKind> {
        self.now = self.now.plus_millis(CHECK_MILLIS);
        self.collector.problems(self.now).iter().map(|problem| problem.kind).collect()
    }
}

/// Joins numbers, each with its length in bytes.
fn numbers(values: &[(u64, usize)]) -> Vec<u8> {
    values.iter().flat_map(|(value, length)| value.to_be_bytes()[8 - length..].to_vec()).collect()
}

fn words(values: &[u16]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_be_bytes()).collect()
}

fn set(id: u16, content: &[u8]) -> Vec<u8> {
    [&words(&[id, content.len() as u16 + 4]), content].concat()
}

/// A set with one template, whose fields are ids and lengths.
fn template(set_id: u16, id: u16, fields: &[(u16, u16)]) -> Vec<u8> {
    let specifiers = fields.iter().flat_map(|(id, length)| [*id, *length]);
    set(set_id, &words(&[id, fields.len() as u16].into_iter().chain(specifiers).collect::<Vec<_>>()))
}

fn ipfix(sequence: u32, sets: &[Vec<u8>]) -> Vec<u8> {
    let body = sets.concat();
    let header = [(10, 2), (body.len() as u64 + 16, 2), (NOW_SECONDS.into(), 4), (sequence.into(), 4), (0, 4)];
    [numbers(&header), body].concat()
}

fn v9(sequence: u32, uptime: u32, sets: &[Vec<u8>]) -> Vec<u8> {
    let header = [(9, 2), (0, 2), (uptime.into(), 4), (NOW_SECONDS.into(), 4), (sequence.into(), 4), (0, 4)];
    [numbers(&header), sets.concat()].concat()
}

/// A datagram with copies of one TCP flow, which lasted from `uptime - 3000` to `uptime - 1000`.
fn v5(sequence: u32, uptime: u32, sampling: u16, flows: usize) -> Vec<u8> {
    let start = numbers(&[(5, 2), (flows as u64, 2), (uptime.into(), 4), (NOW_SECONDS.into(), 4), (250_000_000, 4)]);
    let header = [start, numbers(&[(sequence.into(), 4), (0, 2), (sampling.into(), 2)])].concat();
    let record = [
        vec![10, 0, 0, 1, 198, 51, 100, 7, 0, 0, 0, 0],
        numbers(&[(3, 2), (4, 2), (12, 4), (3_400, 4)]),
        [3_000, 1_000].iter().flat_map(|ago| uptime.wrapping_sub(*ago).to_be_bytes()).collect(),
        words(&[50_123, 443, 0x1b, 0x0600, 0, 64_500, 24, 0]),
    ];
    [header, record.concat().repeat(flows)].concat()
}
