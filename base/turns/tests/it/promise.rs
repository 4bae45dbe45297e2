//! Lets clusters do one piece of work under each policy, and checks how often and when it is done.

use proptest::prelude::*;
use vigil_model::TopicId;
use vigil_turns::{Member, Policy, Roster, policies};

use crate::{Order, node, seeded};

/// A policy, and the milliseconds that `docs/concepts/guarantees.md` states for it.
#[derive(Clone, Copy, Debug)]
struct Stated {
    policy: Policy,
    order: Order,
    turn: i64,
    if_down: i64,
    catch_up: i64,
}

const STATED: [Stated; 10] = [
    Stated { policy: policies::NOTIFICATIONS, order: Order::Line, turn: 5_000, if_down: 1_000, catch_up: 60_000 },
    Stated { policy: policies::HANDOVERS, order: Order::Line, turn: 5_000, if_down: 30_000, catch_up: 30_000 },
    Stated { policy: policies::ESCALATION, order: Order::Ids, turn: 500, if_down: 0, catch_up: 10_000 },
    Stated { policy: policies::EXPLANATIONS, order: Order::Topic, turn: 20_000, if_down: 0, catch_up: 0 },
    // Any member but the first then lets its claim settle for a turn, which the manual includes.
    Stated { policy: policies::WORKFLOWS, order: Order::Topic, turn: 5_000, if_down: 0, catch_up: 60_000 },
    Stated { policy: policies::STATUS_MAIL, order: Order::Topic, turn: 5_000, if_down: 15_000, catch_up: 120_000 },
    Stated { policy: policies::MEMBER_PROBLEMS, order: Order::AllIds, turn: 1_000, if_down: 1_000, catch_up: 0 },
    Stated { policy: policies::MERGING, order: Order::AllIds, turn: 500, if_down: 500, catch_up: 0 },
    Stated { policy: policies::ORPHANED_OBJECTS, order: Order::AllIds, turn: 5_000, if_down: 5_000, catch_up: 0 },
    Stated { policy: policies::FLEET_TRIALS, order: Order::Ids, turn: 15_000, if_down: 5_000, catch_up: 0 },
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Health {
    Sound,
    Dead,
    /// It keeps its links, but does nothing.
    Hung,
    /// It gets no record until the policy's time for catching up is over.
    Behind,
}

#[derive(Clone, Debug)]
struct Site {
    health: Health,
    /// Sites on the same side reach each other.
    side: u8,
    /// When it learns of the work, in percent of a turn.
    learns: i64,
    /// How long a record takes to reach it, in percent of a turn.
    delay: i64,
}

#[derive(Clone, Debug)]
struct Cluster {
    topic: TopicId,
    sites: Vec<Site>,
}

#[derive(Clone, Copy, Debug)]
struct Act {
    site: usize,
    at: i64,
    /// The time since the site learned of the work.
    waited: i64,
}

impl Cluster {
    fn roster_of(&self, me: &Site) -> Roster {
        let member = |site: &Site| Member {
            reachable: site.side == me.side && site.health != Health::Dead,
            ..Member::default()
        };
        let members = self.sites.iter().enumerate().map(|(index, site)| (node(index), member(site))).collect();
        Roster { members, gossip_p99: 0, in_step: me.health != Health::Behind }
    }

    /// Returns what each working site would do if no record reached it, the earliest first.
    fn plans(&self, stated: Stated) -> Vec<Act> {
        let mut plans = Vec::new();
        for (index, site) in self.sites.iter().enumerate() {
            if matches!(site.health, Health::Sound | Health::Behind) {
                let place = stated.order.place(&self.roster_of(site), &node(index), &self.topic);
                let waited = stated.policy.wait(place).millis();
                plans.push(Act { site: index, at: stated.turn * site.learns / 100 + waited, waited });
            }
        }
        plans.sort_by_key(|plan| plan.at);
        plans
    }

    fn run(&self, stated: Stated) -> Vec<Act> {
        let mut acts: Vec<Act> = Vec::new();
        for plan in self.plans(stated) {
            let site = &self.sites[plan.site];
            let gets_records = site.health != Health::Behind || plan.at >= stated.catch_up;
            let delay = stated.turn * site.delay / 100;
            let has_arrived = |act: &Act| self.sites[act.site].side == site.side && act.at + delay < plan.at;
            if !(gets_records && acts.iter().any(has_arrived)) {
                acts.push(plan);
            }
        }
        acts
    }

    /// Asserts that exactly one site acts, and returns that act.
    fn run_once(&self, stated: Stated) -> Act {
        let acts = self.run(stated);
        assert_eq!(acts.len(), 1, "{stated:?}: {acts:?}");
        acts[0]
    }
}

/// The promise holds if the work and a record both spread within half a turn.
fn clusters(sides: u8, healths: &'static [Health]) -> impl Strategy<Value = Cluster> {
    let site = (prop::sample::select(healths), 0..sides, 0..50_i64, 0..50_i64)
        .prop_map(|(health, side, learns, delay)| Site { health, side, learns, delay });
    (any::<[u8; 16]>(), prop::collection::vec(site, 2..8))
        .prop_map(|(topic, sites)| Cluster { topic: TopicId(topic), sites })
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn a_sound_cluster_acts_once_and_without_delay(cluster in clusters(1, &[Health::Sound])) {
        for stated in STATED {
            prop_assert_eq!(cluster.run_once(stated).waited, 0, "{:?}", stated);
        }
    }

    #[test]
    fn the_member_in_turn_is_replaced_within_the_stated_time(cluster in clusters(1, &[Health::Sound])) {
        for stated in STATED {
            let first = cluster.run_once(stated).site;
            let faults = [(Health::Dead, stated.if_down), (Health::Hung, stated.turn), (Health::Behind, stated.turn)];
            for (health, limit) in faults {
                let mut faulty = cluster.clone();
                faulty.sites[first].health = health;
                prop_assert!(faulty.run_once(stated).waited <= limit, "{health:?} under {stated:?}");
            }
        }
    }

    #[test]
    fn members_that_are_all_behind_catch_up_and_act_once(cluster in clusters(1, &[Health::Behind])) {
        for stated in STATED {
            prop_assert_eq!(cluster.run_once(stated).waited, stated.catch_up, "{:?}", stated);
        }
    }

    #[test]
    fn each_side_with_a_working_member_acts_once(
        cluster in clusters(3, &[Health::Sound, Health::Sound, Health::Dead, Health::Hung]),
    ) {
        for stated in STATED {
            let acts = cluster.run(stated);
            for site in cluster.sites.iter().filter(|site| site.health == Health::Sound) {
                let on_its_side = acts.iter().filter(|act| cluster.sites[act.site].side == site.side);
                prop_assert_eq!(on_its_side.count(), 1, "{:?}", stated);
            }
        }
    }

    #[test]
    fn several_faults_at_once_cost_no_more_than_their_sum(
        cluster in clusters(3, &[Health::Sound, Health::Dead, Health::Hung, Health::Behind]),
    ) {
        for stated in STATED {
            let others = cluster.sites.len() as i64 - 1;
            let limit = stated.catch_up + others * stated.turn.max(stated.if_down);
            prop_assert!(cluster.run(stated).iter().all(|act| act.waited <= limit), "{stated:?}");
        }
    }
}
