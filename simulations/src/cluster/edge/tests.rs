//! Tests of a node with a small disk among nodes with large ones, under various faults.

use vigil_crdt::LogStore;
use vigil_crdt::testing::secret_records;
use vigil_model::{Class, ClassSet};

use crate::cluster::users::Purpose;
use crate::script::parse::{Command, parse};
use crate::script::stage::Stage;
use crate::trace::{Trace, Tracing};

const EDGE: usize = 2;
const MAX: u64 = 1_000_000;
/// Records in a request. They are incompressible, so they fill the disk in any layout.
const RECORDS: u64 = 96;

struct Play<'a> {
    stage: Stage<'a>,
    sent: u64,
    /// Peak disk usage of the edge node while a peer was reachable.
    most: u64,
}

impl<'a> Play<'a> {
    /// Nodes a and b hold everything; c has a small disk and frees space by itself.
    fn new(trace: &'a mut Trace) -> Play<'a> {
        let mut play = Play { stage: Stage::new(trace), sent: 0, most: 0 };
        play.act("nodes 3");
        play.act("stop c");
        let site = &mut play.stage.cluster.sites[EDGE];
        site.edge = Some(MAX);
        site.interest = ClassSet::ALWAYS;
        play.act("start c");
        play.act("run 4s");
        play
    }

    fn act(&mut self, line: &str) {
        let command: Command = parse(line).expect("a command");
        self.stage.act(command).expect("the promises hold");
    }

    /// Sends `requests` requests of about 25 kB, ten per second.
    fn send(&mut self, requests: u64) {
        for _ in 0..requests {
            let who = self.stage.cluster.sites[EDGE].who();
            if let Some(who) = who {
                let numbers = self.stage.cluster.numbers..self.stage.cluster.numbers + RECORDS;
                self.stage.cluster.numbers = numbers.end;
                let class = if self.sent.is_multiple_of(4) { Class::Metrics } else { Class::Logs };
                let cluster = &mut self.stage.cluster;
                cluster.submit(who, class, secret_records(numbers), true, Purpose::Records).expect("it holds");
                self.sent += 1;
            }
            self.act("run 100ms");
            self.most = self.most.max(self.stage.cluster.sites[EDGE].disk.bytes());
        }
    }

    fn acknowledged(&self) -> u64 {
        self.stage.cluster.stats.acknowledged
    }

    /// Counts the records that a node holds of the logs of c.
    fn records(&self, site: usize) -> u64 {
        let process = self.stage.cluster.sites[site].process.as_ref().expect("it runs");
        let node = self.stage.cluster.sites[EDGE].node;
        let own = process.store.log_heads().into_iter().filter(|head| head.log.node == node);
        let bodies = own.flat_map(|head| {
            let of = |class| {
                let seqs = process.store.sequences(head.number, class, 0, usize::MAX).expect("it can be read");
                let body = |seq| {
                    let block = vigil_model::BlockRef { log: head.number, seq };
                    process.store.body(block, class).expect("sound").map_or(0, |(_, records)| records.len() as u64)
                };
                seqs.into_iter().map(body).sum::<u64>()
            };
            [of(Class::Logs), of(Class::Metrics)]
        });
        bodies.sum()
    }

    fn settle(&mut self) {
        self.act("settle");
        self.stage.cluster.check_end().expect("everything acknowledged is on a member");
    }
}

#[test]
fn the_disk_stays_bounded_while_a_peer_is_reachable() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace);
    play.send(300);
    play.act("stop b");
    play.send(100);
    play.act("start b");
    play.act("run 2s");
    let sent = play.sent;
    let refused = play.stage.cluster.stats.refused;
    assert_eq!((refused, play.stage.cluster.flights.len()), (0, 0), "nothing was turned away");
    assert!(play.most < MAX, "{} bytes of {MAX}", play.most);
    assert!(play.stage.cluster.stats.dropped > 200, "{}", play.stage.cluster.stats);
    play.settle();
    assert_eq!((play.records(0), play.records(1)), (RECORDS * sent, RECORDS * sent));
    assert!(play.records(EDGE) < RECORDS * sent / 5, "most of it is elsewhere only");
}

#[test]
fn what_no_peer_holds_fills_the_disk_and_nothing_else_is_dropped() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace);
    play.send(100);
    play.act("cut c | a b");
    play.send(100);
    assert!(play.stage.cluster.stats.refused > 30, "it is full: {}", play.stage.cluster.stats);
    let held = play.records(EDGE);
    let acknowledged = play.acknowledged();
    play.act("crash c power");
    play.act("start c");
    play.send(5);
    assert!(play.records(EDGE) >= held, "a start drops nothing");
    play.act("heal");
    play.act("run 10s");
    play.send(100);
    assert!(play.acknowledged() >= acknowledged + 99, "it goes on: {}", play.stage.cluster.stats);
    play.settle();
    assert!(play.records(EDGE) < play.records(0) / 4);
    assert_eq!(play.records(0), play.records(1));
}

#[test]
fn crashes_between_the_steps_lose_nothing() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace);
    for round in 0..40 {
        play.send(7);
        play.act(&format!("run {}ms", 13 * round % 97));
        play.act(if round % 2 == 0 { "crash c power" } else { "crash c" });
        play.act("start c");
        play.act("run 300ms");
    }
    play.act("run 5s");
    assert!(play.stage.cluster.stats.dropped > 100, "{}", play.stage.cluster.stats);
    play.settle();
    assert_eq!(play.records(0), play.records(1));
}

/// Only one of the two processes holds a copy, and there is no way to tell which one responds.
#[test]
fn a_member_holds_no_copy_once_its_log_is_known_to_be_forked() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace);
    for name in ["a", "b"] {
        play.act(&format!("stop {name}"));
        let site = play.stage.site(name).expect("a node");
        play.stage.cluster.sites[site].interest = ClassSet::ALWAYS;
        play.act(&format!("start {name}"));
    }
    play.act("equivocate x for a | b c");
    play.send(100);
    let dropped = play.stage.cluster.stats.dropped;
    let refused = play.stage.cluster.stats.refused;
    assert!(dropped > 20 && refused == 0, "nobody knows of the fork yet: {}", play.stage.cluster.stats);
    play.act("submit x \"one thing\"");
    play.act("submit x' \"another thing\"");
    play.act("run 10s");
    play.send(100);
    assert!(play.stage.cluster.stats.refused > 20, "it is full: {}", play.stage.cluster.stats);
    play.settle();
}
