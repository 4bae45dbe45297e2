//! Tests the promise of every policy, and that members of the last release agree with it.

mod promise;
mod released;

use proptest::test_runner::{Config, RngSeed};
use vigil_model::{NodeId, TopicId};
use vigil_turns::{Place, Roster};

const RECEIVER: &str = "pager";

fn seeded() -> Config {
    Config { cases: 200, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}

fn node(index: usize) -> NodeId {
    NodeId([index as u8; 32])
}

/// How the user of a policy finds its place.
#[derive(Clone, Copy, Debug)]
enum Order {
    Line,
    Topic,
    Ids,
    /// Unreachable members keep their turns.
    AllIds,
}

impl Order {
    fn place(self, roster: &Roster, me: &NodeId, topic: &TopicId) -> Place {
        match self {
            Order::Line => roster.line(me, topic, RECEIVER, |_| 0).expect("it serves the receiver").place,
            Order::Topic => roster.place(me, &roster.order(topic)),
            Order::Ids => roster.place(me, &roster.order_of_ids()),
            Order::AllIds => Place::after(roster.members.range(..*me).count()),
        }
    }
}
