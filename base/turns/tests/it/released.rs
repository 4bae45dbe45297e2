//! Compares every policy with the formula of release `375b0c6`, whose members may share a cluster with this one.
//!
//! The formulas are written out with their numbers, and must not follow a change of the crate.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_model::{Hash, NodeId, TopicId};
use vigil_turns::{Member, Place, Roster, policies};

use crate::{Order, RECEIVER, node, seeded};

/// What one member knows.
#[derive(Clone, Debug)]
struct View {
    me: NodeId,
    topic: TopicId,
    roster: Roster,
    failed_turns: Vec<u32>,
    lacks: usize,
}

impl View {
    fn weight(&self, id: &NodeId) -> Hash {
        Hash::of("vigil turn v1", &[&self.topic.0[..], &id.0].concat())
    }

    fn spacing(&self) -> i64 {
        (3 * self.roster.gossip_p99).clamp(5_000, 30_000)
    }

    fn failed_turns(&self, id: &NodeId) -> u32 {
        self.failed_turns[usize::from(id.0[0])]
    }

    fn count(&self, test: impl Fn(&NodeId, &Member) -> bool) -> i64 {
        self.roster.members.iter().filter(|(id, member)| test(id, member)).count() as i64
    }

    fn is_ahead(&self, id: &NodeId) -> bool {
        self.weight(id) < self.weight(&self.me)
    }

    fn if_behind(&self, ms: i64) -> i64 {
        if self.roster.in_step { 0 } else { ms }
    }

    fn place(&self, order: Order) -> Place {
        Place { lacks: self.lacks, ..order.place(&self.roster, &self.me, &self.topic) }
    }
}

fn views() -> impl Strategy<Value = View> {
    let member = (prop::bool::weighted(0.7), prop::bool::weighted(0.9)).prop_map(|(reachable, serves)| Member {
        reachable,
        serves: if serves { None } else { Some(BTreeSet::new()) },
        ..Member::default()
    });
    let members = prop_oneof![1..4_usize, 4..40_usize]
        .prop_flat_map(move |count| (prop::collection::vec((member.clone(), 0..3_u32), count), 0..count));
    (members, any::<[u8; 16]>(), 0..12_000_i64, any::<bool>(), 0..3_usize).prop_map(
        |((members, me), topic, gossip_p99, in_step, lacks)| {
            let (mut members, failed_turns): (Vec<Member>, Vec<u32>) = members.into_iter().unzip();
            members[me].reachable = true;
            let roster = Roster { members: (0..).map(node).zip(members).collect(), gossip_p99, in_step };
            View { me: node(me), topic: TopicId(topic), roster, failed_turns, lacks }
        },
    )
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn notifications_and_handovers(view in views()) {
        let able = view.roster.members.iter().filter(|(_, member)| member.reachable && member.serves.is_none());
        let mut order: Vec<NodeId> = able.map(|(id, _)| *id).collect();
        order.sort_by_key(|id| (view.failed_turns(id), view.weight(id)));
        let rank = order.iter().position(|id| *id == view.me);
        let line = view.roster.line(&view.me, &view.topic, RECEIVER, |id| view.failed_turns(id));
        prop_assert_eq!(line.is_some(), rank.is_some());
        let Some((line, rank)) = line.zip(rank) else { return Ok(()) };
        prop_assert_eq!(&line.order, &order);

        let turns = view.spacing() * rank as i64;
        let unheard = view.count(|id, member| !member.reachable && member.serves.is_none() && view.is_ahead(id));
        let unheard = (1_000 * unheard).min(5_000);
        let behind = if order.len() > 1 { view.if_behind(60_000) } else { 0 };
        let lacking = if order.len() > 1 && view.lacks > 0 { view.spacing() * order.len() as i64 } else { 0 };
        let wait = policies::NOTIFICATIONS.wait(Place { lacks: view.lacks, ..line.place });
        prop_assert_eq!((wait.turns_ms, wait.unheard_ms, wait.lacking_ms), (turns, unheard, lacking));
        prop_assert_eq!(wait.millis(), turns + unheard.max(behind) + lacking);

        let knows_all = view.roster.in_step && order.len() == view.roster.members.len();
        prop_assert_eq!(policies::HANDOVERS.wait(line.place).millis(), turns + if knows_all { 0 } else { 30_000 });
    }

    #[test]
    fn escalation(view in views()) {
        let mut released = (500 * view.count(|id, member| member.reachable && *id < view.me)).min(5_000);
        if view.count(|_, member| member.reachable) > 1 {
            released += view.if_behind(10_000) + 10_000 * view.lacks as i64;
        }
        prop_assert_eq!(policies::ESCALATION.wait(view.place(Order::Ids)).millis(), released);
    }

    #[test]
    fn explanations_workflows_and_status_mail(view in views()) {
        let place = view.place(Order::Topic);
        let rank = view.count(|id, member| member.reachable && view.is_ahead(id));
        prop_assert_eq!(policies::EXPLANATIONS.wait(place).millis(), 20_000 * rank);

        let reachable = view.count(|_, member| member.reachable);
        let turns = if view.lacks > 0 && reachable > 1 { reachable + rank } else { rank };
        prop_assert_eq!(policies::WORKFLOWS.wait(place).millis(), turns * view.spacing() + view.if_behind(60_000));

        let turns = if view.count(|_, member| !member.reachable) > 0 { rank + 3 } else { rank };
        prop_assert_eq!(policies::STATUS_MAIL.wait(place).millis(), turns * view.spacing() + view.if_behind(120_000));
    }

    #[test]
    fn fleet_trials(view in views()) {
        let connected = view.count(|id, member| member.reachable && *id < view.me);
        let unreachable = view.count(|id, member| !member.reachable && *id < view.me);
        let released = 15_000 * connected + (0..unreachable).fold(0, |wait: i64, _| wait.max(3_000) + 2_000);
        prop_assert_eq!(policies::FLEET_TRIALS.wait(view.place(Order::Ids)).millis(), released);
    }
}

#[test]
fn member_problems_merging_and_orphaned_objects() {
    for rank in 0..100_i64 {
        let place = Place::after(rank as usize);
        assert_eq!(policies::MEMBER_PROBLEMS.wait(place).millis(), 1_000 * rank.min(20));
        assert_eq!(policies::MERGING.wait(place).millis(), 500 * rank.min(20));
        assert_eq!(policies::ORPHANED_OBJECTS.wait(place).millis(), 5_000 * rank.min(60));
    }
}
