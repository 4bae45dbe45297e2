//! Seeded histories with a dishonest node, reboots, clock steps, failing actions and a full disk. Each history is
//! repeated with a crash at every one of its writes and changes, and a second crash soon after.
//!
//! - I8: nothing happens without valid approvals of two people other than the requester, and nothing happens twice.
//! - I9: an effect is gone when its time is over, also after a crash or reboot, and an active one is in force.
//! - I12: replaying the journal changes nothing.
//!
//! The journal's file and the real commands are not modelled; the tests of the program cover them.

use std::collections::{BTreeMap, BTreeSet};

use vigil_actions::Approval;
use vigil_actions::protocol::{Call, EndCause, Receipt, Reply, State, Submission};

use crate::rig::{Rig, key, request, settings, signed};

const SEEDS: u64 = 8;
const EVENTS: usize = 50;
const ACTIONS: [&str; 5] =
    ["block 192.0.2.7", "block 192.0.2.0/24", "block_domain bad.example", "disable_user eve", "restart web"];
const ENOUGH: [&str; 3] = ["ab", "Ac", "rxbc"];
const NOT_ENOUGH: [&str; 6] = ["", "bb", "aA", "ar", "ax", "xy"];

struct World {
    rig: Rig,
    random: u64,
    /// Says how to repeat this run.
    name: String,
    sent: Vec<Submission>,
    /// For each id that two people have approved, the true time by which it must be over.
    approved: BTreeMap<String, u64>,
    /// How far the clock was set back. Only across a reboot can that prolong an action.
    skew_ms: u64,
    seen: BTreeSet<String>,
}

#[test]
fn the_invariants_hold_with_a_crash_at_every_step() {
    let mut seen = BTreeSet::new();
    for seed in 0..SEEDS {
        let steps = World::run(seed, Vec::new()).rig.machine().steps;
        for step in 0..steps {
            seen.extend(World::run(seed, vec![step, step + 1 + (step + seed as usize) % 4]).seen);
        }
    }
    assert_eq!(Vec::from_iter(seen), ["active", "compacted", "done", "expired", "failed", "interrupted", "reverted"]);
}

impl World {
    fn run(seed: u64, crash_at: Vec<usize>) -> World {
        let mut world = World {
            rig: Rig::new(settings("approve", "")),
            random: seed,
            name: format!("seed {seed}, crashes at {crash_at:?}"),
            sent: Vec::new(),
            approved: BTreeMap::new(),
            skew_ms: 0,
            seen: BTreeSet::new(),
        };
        world.rig.machine().crash_at = crash_at;
        for _ in 0..EVENTS {
            world.event();
            world.settle();
            world.check();
        }
        world.rig.wait(200);
        world.settle();
        assert_eq!(world.rig.in_force(), "", "I9, {}", world.name);
        world
    }

    fn below(&mut self, bound: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) as usize % bound
    }

    fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }

    fn event(&mut self) {
        let seconds = 1 + self.below(40) as u64;
        match self.below(12) {
            0..=2 => {
                let batch = (0..=self.below(2)).map(|_| self.new_submission()).collect();
                self.submit(batch);
            }
            3 if !self.sent.is_empty() => {
                let index = self.below(self.sent.len());
                self.submit(vec![self.sent[index].clone()]);
            }
            4 => {
                let id = self.below(self.sent.len() + 1).to_string();
                self.rig.revert(&[&id], EndCause::Manual);
            }
            5 => {
                self.rig.machine().reboot(seconds * 1_000);
                self.approved.values_mut().for_each(|end| *end += self.skew_ms);
                self.rig.restart();
            }
            6 => {
                let step: i64 = self.pick(&[-600_000, -5_000, 5_000, 600_000]);
                self.rig.machine().clock.wall_ms += step;
                self.skew_ms += step.min(0).unsigned_abs();
            }
            7 => self.check_replay(),
            _ => self.rig.wait(seconds),
        }
    }

    fn new_submission(&mut self) -> Submission {
        let id = self.sent.len().to_string();
        let request = request(&id, self.pick(&ACTIONS), 1 + self.below(200) as u64);
        let plan = self.rig.plan(request).expect("a plan");
        let mut submission = signed(&plan, "");
        match self.below(8) {
            0 | 1 => submission = signed(&plan, self.pick(&NOT_ENOUGH)),
            2 => submission.approvals = self.sent.last().map(|other| other.approvals.clone()).unwrap_or_default(),
            3 => {
                let Approval::Key { signature, .. } = key(b'a').approve(&plan) else { unreachable!() };
                let claim =
                    |letter| Approval::Key { key: key(letter).public().to_string(), signature: signature.clone() };
                submission.approvals = b"abc".map(claim).to_vec();
            }
            _ => {
                submission = signed(&plan, self.pick(&ENOUGH));
                self.approved.insert(id, 0);
            }
        }
        self.sent.push(submission.clone());
        submission
    }

    fn submit(&mut self, batch: Vec<Submission>) {
        for request in batch.iter().map(|submission| &submission.plan.request) {
            let is_unused = self.rig.executor.receipt(&request.id).is_none_or(|receipt| receipt.state == State::Failed);
            if is_unused && let Some(end) = self.approved.get_mut(&request.id) {
                *end = self.rig.machine().now + request.seconds.unwrap_or(0) * 1_000;
            }
        }
        match self.below(8) {
            0 => self.rig.machine().is_disk_full = true,
            1 => self.rig.machine().failing = [batch[0].plan.request.action.clone()].into(),
            _ => {}
        }
        self.rig.submit_all(batch);
        let had_fault = std::mem::take(&mut self.rig.machine().is_disk_full) || !self.rig.machine().failing.is_empty();
        if had_fault {
            self.rig.machine().failing.clear();
            self.rig.wait(vigil_actions::executor::REVIEW_INTERVAL.as_secs());
        }
    }

    fn settle(&mut self) {
        self.rig.wait(0);
        while self.rig.machine().is_dead {
            let down_ms = self.pick(&[0, 1_000, 100_000]);
            self.rig.machine().pass(down_ms);
            self.check_effects(|action| action.verb().uses_firewall());
            if self.below(2) == 0 {
                self.rig.machine().reboot(0);
                self.approved.values_mut().for_each(|end| *end += self.skew_ms);
            }
            self.rig.restart();
        }
    }

    fn receipts(&mut self) -> Vec<Receipt> {
        let Reply::Receipts(receipts) = self.rig.call(Call::List { after: 0 }) else { unreachable!() };
        receipts
    }

    fn check(&mut self) {
        self.check_effects(|_| true);
        let receipts = self.receipts();
        let machine = self.rig.machine();
        let name = &self.name;
        let mut ids = receipts.iter().map(|receipt| &receipt.request.id).chain(&machine.started);
        assert!(ids.all(|id| self.approved.contains_key(id)), "I8, {name}");
        assert_eq!(BTreeSet::from_iter(&machine.started).len(), machine.started.len(), "I8, {name}");

        let active = receipts.iter().filter(|receipt| receipt.state == State::Active);
        let active: BTreeSet<_> = active.map(|receipt| &receipt.request.action).collect();
        assert_eq!(active, machine.effects.keys().collect(), "I9, {name}");
        self.seen.extend(receipts.iter().map(|receipt| receipt.state.to_string()));
        self.seen.extend((machine.rewrites > 0).then(|| "compacted".to_owned()));
    }

    fn check_effects(&self, is_checked: impl Fn(&vigil_actions::Action) -> bool) {
        let machine = self.rig.machine();
        for action in machine.effects.keys().filter(|action| is_checked(action)) {
            let requests = self.sent.iter().map(|submission| &submission.plan.request);
            let ends = requests
                .filter(|request| request.action == *action)
                .filter_map(|request| self.approved.get(&request.id));
            assert!(ends.max().is_some_and(|end| machine.now < *end), "I9, `{action}`, {}", self.name);
        }
    }

    fn check_replay(&mut self) {
        let receipts = self.receipts();
        let changes = self.rig.machine().changes.len();
        let started = self.rig.machine().started.len();
        self.rig.machine().disk.extend_from_within(..);
        self.rig.restart();
        assert_eq!(self.receipts(), receipts, "I12, {}", self.name);
        assert_eq!(self.rig.machine().changes.len(), changes, "I12, {}", self.name);
        assert_eq!(self.rig.machine().started.len(), started, "I12, {}", self.name);
    }
}
