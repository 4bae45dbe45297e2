//! Runs escalations under seeded partitions, crashes and clocks that are up to ten minutes off, and checks:
//!
//! - I1: no node that holds the evidence stays silent beyond the bound.
//! - I2: while all nodes are connected and running, each page is sent exactly once, and on time.
//! - I3: a page is sent at most once per side and crash.
//! - I4: nodes with the same records have the same incidents, with the same ids.
//! - I5: neither the order of records nor duplicates matter, even if their times are equal.
//! - I6: an expired silence never mutes again, even on a node that was away for 30 days.
//! - I7: a node that knows an acknowledgement never escalates or pages that incident.
//!
//! Not verified: one-way links, lost disks, and the runtime around the notifier. `VIGIL_SIM_SEEDS` sets the number of runs.

use std::collections::BTreeSet;

use vigil_model::{IncidentId, SilenceId, Timestamp};
use vigil_respond::{ActionKind, Case, Decision, Input, Notifier, Silence, State, Status};

use crate::escalation::{CHAIN, chain, with_policy};
use crate::support::{START, after, case, contents, node};
use crate::world::{Plan, World};

/// The hosts of the incidents, named after what happens to each.
const IGNORED: &str = "ignored";
const ACKNOWLEDGED: &str = "acknowledged";
const DISPUTED: &str = "disputed";
const SILENCED: &str = "silenced";
const HOSTS: [&str; 4] = [IGNORED, ACKNOWLEDGED, DISPUTED, SILENCED];

/// Seconds between two steps of the policy.
const STEP: i64 = 60;
/// Seconds by which a page may be late: a dead sender's claim, and then the turns of four other nodes.
const BOUND: i64 = 45;
const OPENS: i64 = 20;
const FAULTS_END: i64 = 300;
const END: i64 = 600;
const DAY: i64 = 86_400;

fn case_of(host: &str) -> Case {
    case("r", host, after(OPENS), after(OPENS))
}

fn id_of(host: &str) -> IncidentId {
    case_of(host).episode.id
}

#[derive(Clone, Copy)]
enum Happening {
    Open,
    Acknowledge,
    Dispute,
    ExpireSilence,
    Partition,
    Heal,
    Crash,
    Restart,
}

struct Run {
    seed: u64,
    world: World,
    silence: SilenceId,
    /// For each node, the seconds for which it has been running with the evidence of the ignored incident.
    responsible_for: Vec<i64>,
    sides: usize,
    crashes: usize,
}

#[test]
#[expect(clippy::disallowed_methods, reason = "only the number of seeds comes from outside")]
fn the_invariants_hold_under_partitions_crashes_and_clock_skew() {
    let seeds = std::env::var("VIGIL_SIM_SEEDS").map_or(24, |text| text.parse().expect("a number of seeds"));
    for seed in 0..seeds {
        let mut run = Run::new(seed);
        run.play();
        run.check_number_of_pages();
        run.check_agreement();
        run.check_acknowledgement_stops_escalation();
    }
}

#[test]
fn a_node_that_missed_the_expiry_of_a_silence_does_not_bring_it_back_after_30_days() {
    let Run { mut world, silence, .. } = Run::new(0);
    world.run_to(10);
    world.kill(0);
    world.act(1, ActionKind::ExpireSilence(silence));
    world.rest_to(31 * DAY);
    world.start(0);
    world.run_to(31 * DAY + 10);
    world.cut(&[0, 1, 1]);
    let case = case("r", SILENCED, world.now, world.now);
    world.see(0, case.clone());
    world.run_to(31 * DAY + 10 + BOUND);
    assert_eq!(world.pages(&case.episode.id), 1, "I6");
}

impl Run {
    fn new(seed: u64) -> Run {
        let nodes = 3 + (seed % 3) as usize;
        let skew = if seed % 8 < 4 { 0 } else { 600_000 };
        let dies_after_sending = seed % 4 == 3;
        let mut world = World::new(seed, Plan { skew, dies_after_sending, ..Plan::new(nodes, with_policy(&chain())) });
        let tests = vec![format!("host={SILENCED}").parse().expect("a label test")];
        world.act(
            0,
            ActionKind::Silence(Silence { tests, from: after(-DAY), until: after(90 * DAY), runs_workflows: false }),
        );
        let (silence, _) = world.notifier(0).memory().silences().iter().next().expect("it was just made");
        let crashes = usize::from(dies_after_sending);
        Run { seed, world, silence, responsible_for: vec![0; nodes], sides: 1, crashes }
    }

    fn play(&mut self) {
        let mut script = vec![(OPENS, Happening::Open), (FAULTS_END, Happening::Restart)];
        let mut between = |from: i64, to: i64| from + self.world.random.below((to - from) as usize) as i64;
        for happening in [Happening::Acknowledge, Happening::Dispute, Happening::ExpireSilence] {
            script.push((between(OPENS, 150), happening));
        }
        let faults = [(1, Happening::Partition, Happening::Heal), (2, Happening::Crash, Happening::Restart)];
        for (_, fault, repair) in faults.into_iter().filter(|(bit, ..)| self.seed & bit != 0) {
            let begins = between(5, 150);
            script.extend([(begins, fault), (between(begins + 1, FAULTS_END), repair)]);
        }
        for second in 1..=END {
            self.world.run_to(second);
            for (_, happening) in script.iter().filter(|(at, _)| *at == second) {
                self.happen(*happening);
            }
            for place in 0..self.world.nodes.len() {
                self.check_not_silent(place);
                self.check_silence_stays_expired(place);
            }
        }
    }

    fn happen(&mut self, happening: Happening) {
        let world = &mut self.world;
        let (running, down): (Vec<_>, Vec<_>) =
            (0..world.nodes.len()).partition(|place| world.nodes[*place].machine.is_some());
        let one = running[world.random.below(running.len())];
        let other = running[world.random.below(running.len())];
        match happening {
            Happening::Open => {
                for host in HOSTS {
                    world.see(one, case_of(host));
                    world.see(other, case_of(host));
                }
            }
            Happening::Acknowledge => {
                world.act(one, ActionKind::Incident(id_of(ACKNOWLEDGED), Decision::Acknowledge(None)))
            }
            Happening::Dispute => {
                world.act(one, ActionKind::Incident(id_of(DISPUTED), Decision::Acknowledge(None)));
                world.act(other, ActionKind::Incident(id_of(DISPUTED), Decision::Unacknowledge));
            }
            Happening::ExpireSilence => world.act(one, ActionKind::ExpireSilence(self.silence)),
            Happening::Partition => {
                let sides: Vec<usize> = (0..world.nodes.len()).map(|_| world.random.below(3)).collect();
                self.sides = BTreeSet::from_iter(&sides).len();
                world.cut(&sides);
            }
            Happening::Heal => world.heal(),
            Happening::Crash => {
                self.crashes += 1;
                world.kill(one);
            }
            Happening::Restart => down.into_iter().for_each(|place| world.start(place)),
        }
    }

    fn state(&self, place: usize, host: &str) -> Option<State> {
        let notifier = self.world.nodes[place].machine.as_ref()?;
        let incident = notifier.memory().incident(&id_of(host), self.world.clock(place))?;
        Some(incident.state)
    }

    /// Pages by the other side of a partition do not count: this node must know of them.
    fn check_not_silent(&mut self, place: usize) {
        let is_responsible = self.state(place, IGNORED).is_some();
        let seconds = if is_responsible { self.responsible_for[place] + 1 } else { 0 };
        self.responsible_for[place] = seconds;
        if seconds % STEP != BOUND {
            return;
        }
        let Some(receiver) = CHAIN.get((seconds / STEP) as usize) else { return };
        let paged = self.world.notifier(place).memory().last_notified(&[id_of(IGNORED)], receiver, self.world.now);
        assert!(paged.is_some(), "I1, seed {}: node {place} is silent to {receiver} after {seconds} s", self.seed);
    }

    fn check_silence_stays_expired(&self, place: usize) {
        if matches!(self.state(place, SILENCED), Some(State::Silenced { .. })) {
            let heard = self.heard(place, &ActionKind::ExpireSilence(self.silence));
            assert_eq!(heard, None, "I6, seed {}: node {place}", self.seed);
        }
    }

    fn heard(&self, place: usize, kind: &ActionKind) -> Option<Timestamp> {
        self.world.records(place).find(|(_, recorded)| recorded.action.kind == *kind).map(|(at, _)| *at)
    }

    fn times_paged(&self, host: &str, receiver: &str) -> Vec<Timestamp> {
        let to_receiver = self.world.deliveries.iter().filter(|sent| sent.receiver == receiver);
        let firing = to_receiver.filter(|sent| sent.notice.status == Status::Firing);
        firing.filter(|sent| sent.notice.incidents.contains(&id_of(host))).map(|sent| sent.at).collect()
    }

    fn check_number_of_pages(&self) {
        let seed = self.seed;
        let most = self.sides + self.crashes;
        for (step, receiver) in (0..).zip(CHAIN) {
            for host in [IGNORED, ACKNOWLEDGED, SILENCED] {
                let count = self.times_paged(host, receiver).len();
                assert!(count <= most, "I3, seed {seed}: {count} pages to {receiver} about {host}");
                assert!(count > 0 || host == ACKNOWLEDGED, "I1, seed {seed}: no page to {receiver} about {host}");
            }
            if most == 1 {
                let due = START.plus_millis((OPENS + step * STEP) * 1_000);
                let times = self.times_paged(IGNORED, receiver);
                let is_on_time = matches!(times[..], [at] if (due..due.plus_millis(5_000)).contains(&at));
                assert!(is_on_time, "I2, seed {seed}: {receiver} was due at {due}, and paged at {times:?}");
            }
        }
    }

    fn check_agreement(&mut self) {
        let seed = self.seed;
        let now = self.world.now;
        let expected = self.world.notifier(0).incidents(now);
        assert_eq!(expected.len(), HOSTS.len(), "I4, seed {seed}");
        for place in 1..self.world.nodes.len() {
            assert_eq!(self.world.notifier(place).incidents(now), expected, "I4, seed {seed}: node {place}");
        }
        let replays = [1, 2].map(|copies| self.replay_shuffled(copies));
        for replay in &replays {
            assert!(
                contents(replay.memory(), now) == contents(self.world.notifier(0).memory(), now),
                "I5, seed {seed}"
            );
        }
        for id in HOSTS.map(id_of) {
            assert_eq!(replays[0].why(&id, now), replays[1].why(&id, now), "I5, seed {seed}");
        }
    }

    fn replay_shuffled(&mut self, copies: usize) -> Notifier {
        let mut inputs = Vec::new();
        for _ in 0..copies {
            inputs.extend(self.world.entries(0));
            inputs.extend(self.world.records(0).map(|(_, recorded)| Input::Action(recorded.clone())));
        }
        let mut notifier = Notifier::new(node(9), self.world.plan.settings.clone());
        while !inputs.is_empty() {
            let drawn = self.world.random.below(inputs.len());
            notifier.apply(inputs.swap_remove(drawn), self.world.now);
        }
        notifier
    }

    fn check_acknowledgement_stops_escalation(&self) {
        let id = id_of(ACKNOWLEDGED);
        let acknowledgement = ActionKind::Incident(id, Decision::Acknowledge(None));
        for alarm in self.world.alarms.iter().filter(|alarm| alarm.incidents.contains(&id)) {
            let heard = self.heard(alarm.by, &acknowledgement).expect("it has spread");
            assert!(alarm.at <= heard, "I7, seed {}: node {} at {}", self.seed, alarm.by, alarm.at);
        }
    }
}
