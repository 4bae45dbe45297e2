//! Tests of a restricted member that ignores its role: it writes any control record and pulls any body.
//!
//! The shop is node c. Node a is the founder, and b and d are full members. The same steps by a full member show that the
//! checks can fail.

mod forbidden;
mod quota;

use std::collections::BTreeSet;

use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, ControlRecord, Grants, MemberRole, Op, RecordPosition};
use vigil_gossip::{GossipEffect, Link, Message, Part, Progress, Pull};
use vigil_model::{Class, ClassSet, LogId, NodeId, Timestamp};

use crate::cluster::process::Process;
use crate::cluster::users::Purpose;
use crate::random::Random;
use crate::script::parse::parse;
use crate::script::stage::Stage;
use crate::trace::{Trace, Tracing};

const FOUNDER: usize = 0;
const OFFICE: usize = 1;
const SHOP: usize = 2;
const JUNIOR: usize = 3;
const NAMES: [&str; 4] = ["a", "b", "c", "d"];
const EVENT_CLASSES: [Class; 5] = [Class::Audit, Class::Findings, Class::Logs, Class::Metrics, Class::Traces];

/// How the shop gets its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shop {
    Full,
    Invited,
    Demoted,
}

struct Play<'a>(Stage<'a>);

impl<'a> Play<'a> {
    fn new(trace: &'a mut Trace, shop: Shop, seed: u64) -> Play<'a> {
        let mut play = Play(Stage::new(trace));
        play.0.cluster.random = Random::new(seed);
        play.0.cluster.rates.config.restricted_quota = quota::QUOTA;
        play.act("nodes 2; submit a 3 audit; submit b 3; alone c");
        play.0.cluster.sites[SHOP].joins_restricted = shop == Shop::Invited;
        play.watch_shop();
        play.act("join c by b; join d by a; settle; run 3s");
        if shop == Shop::Demoted {
            play.set_role(MemberRole::Restricted(Grants::default()));
            play.watch_shop();
        }
        play
    }

    fn act(&mut self, commands: &str) {
        for command in commands.split("; ") {
            self.0.cluster.do_all().expect("the promises hold");
            self.0.act(parse(command).expect("a command")).expect("the promises hold");
        }
    }

    fn process(&self, site: usize) -> &Process {
        self.0.cluster.sites[site].process.as_ref().expect("it runs")
    }

    fn control(&self, site: usize) -> &Control {
        self.process(site).node.control()
    }

    fn node(&self, site: usize) -> NodeId {
        self.0.cluster.sites[site].node
    }

    /// Writes a record without asking whether it is admissible.
    fn write(&mut self, site: usize, op: Op) {
        let who = self.process(site).who;
        self.0.cluster.write_control(who, op, Purpose::Control).expect("it is well-formed");
        self.act("run 50ms");
    }

    fn set_role(&mut self, role: MemberRole) {
        let heads = self.process(FOUNDER).store.log_heads().into_iter().map(|head| (head.log, head.seq + 1));
        self.write(FOUNDER, self.control(FOUNDER).set_role(self.node(SHOP), role, heads));
        self.act("run 300ms");
    }

    fn lay_foundation(&mut self) {
        forbidden::foundation(self.process(FOUNDER).log).into_iter().for_each(|op| self.write(FOUNDER, op));
    }

    fn forbidden_records(&self) -> Vec<Op> {
        forbidden::records(self.process(SHOP).log, self.process(FOUNDER).log, self.node(JUNIOR))
    }

    fn submit_all_classes(&mut self, site: usize) {
        EVENT_CLASSES.into_iter().for_each(|class| self.act(&format!("submit {} 2 {class}", NAMES[site])));
    }

    fn link(&self, from: usize, to: usize) -> Option<Link> {
        self.process(from).peers.iter().find(|(_, peer)| **peer == self.node(to)).map(|(link, _)| *link)
    }

    /// Delivers a pull of a whole log that no state machine has planned. Returns the number of blocks sent.
    fn pull(&mut self, site: usize, link: Link, log: LogId, part: Part) -> u64 {
        let pull = Pull { log, from: 0, until: u64::MAX, part, classes: ClassSet(0xff), bytes: u32::MAX };
        let bytes = postcard::to_vec(&pull).expect("plain data");
        let who = self.process(site).who;
        let cluster = &mut self.0.cluster;
        let before = cluster.stats.served;
        let stream = cluster.random.next();
        cluster.on_pull_request(who, link, stream, &bytes).and_then(|()| cluster.do_all()).expect("the promises hold");
        cluster.stats.served - before
    }

    /// The shop asks a member for everything in every log, and to stop accepting events.
    fn demand_everything(&mut self, site: usize) {
        let Some((incoming, outgoing)) = self.link(site, SHOP).zip(self.link(SHOP, site)) else { return };
        for head in self.process(site).store.log_heads() {
            self.pull(site, incoming, head.log, Part::Blocks);
            self.pull(site, incoming, head.log, Part::Bodies);
        }
        let shop = self.process(SHOP).who;
        self.0
            .cluster
            .effect(shop, GossipEffect::Send { link: outgoing, message: Message::Pause })
            .expect("it is sent");
        self.act("run 200ms");
    }

    fn watch_shop(&mut self) {
        self.0.cluster.bodies_seen.insert(SHOP, BTreeSet::new());
    }

    /// Returns the authors and classes of other members' events that have reached the shop.
    fn events_seen(&self) -> Vec<(NodeId, Class)> {
        let seen = self.0.cluster.bodies_seen[&SHOP].iter().copied();
        seen.filter(|(author, class)| *author != self.node(SHOP) && *class != Class::Control).collect()
    }

    /// Whether a member counts on the shop for `replicas=N`, for dropping, for remote queries and for handovers.
    fn reliance(&self, site: usize) -> [bool; 4] {
        let Process { node, log, copies, .. } = self.process(site);
        let shop = self.node(SHOP);
        [
            copies.contains_key(&shop),
            node.gossip().held_until(log, Class::Logs, 0, |peer| *peer == shop) > 0,
            !node.gossip().bodies_with(&shop, log, Class::Logs).is_empty(),
            node.gossip().confirming_link(&shop).is_some(),
        ]
    }

    /// Checks that all members regard each other as in step, and neither pull nor write any more.
    fn assert_at_rest(&mut self) {
        self.act("run 10s");
        let work = |play: &Play<'_>| (play.0.cluster.stats.pulls, play.0.cluster.stats.blocks);
        let before = work(self);
        self.act("run 12s");
        assert_eq!(work(self), before);
        for (site, name) in NAMES.iter().enumerate() {
            let node = &self.process(site).node;
            assert_eq!(Vec::from_iter(node.peers().iter().map(|peer| peer.progress)), [Progress::InStep; 3], "{name}");
            let coverage = node.freshness().coverage(node.control(), Class::Audit, self.0.cluster.wall(site));
            assert_eq!((coverage.missing, node.pending_ops()), (vec![], vec![]), "{name}");
        }
    }
}

#[test]
fn a_restricted_member_gains_no_event_and_no_right() {
    for (seed, shop) in (0..6).zip([Shop::Invited, Shop::Demoted].into_iter().cycle()) {
        let mut trace = Trace::new(Tracing::Off);
        let mut play = Play::new(&mut trace, shop, seed);
        play.lay_foundation();
        let decided = forbidden::decided(play.control(FOUNDER));
        let mut random = Random::new(seed);
        let mut ops = [play.forbidden_records(), forbidden::uprising(play.node(SHOP), play.node(FOUNDER))].concat();
        ops.sort_by_cached_key(|_| random.next());
        let records = play.control(FOUNDER).len() + ops.len();
        for op in ops {
            play.write(SHOP, op);
            let site = random.pick(&[FOUNDER, OFFICE, SHOP, JUNIOR]);
            let name = NAMES[site];
            play.act(&format!("submit {name} 2 {}", random.pick(&EVENT_CLASSES)));
            match random.below(8) {
                0 => play.act(&format!("crash {name} power; start {name}; run 1s")),
                1 => play.act("cut a d | b c"),
                2 | 3 => play.act("heal; run 1s"),
                _ => play.demand_everything(site),
            }
            assert!(!play.process(site).node.is_pausing(), "seed {seed}");
        }
        play.act("heal");
        play.assert_at_rest();
        for site in [FOUNDER, OFFICE, JUNIOR] {
            let served = play.0.cluster.stats.served;
            play.demand_everything(site);
            assert!(play.0.cluster.stats.served > served, "seed {seed}: it gets headers and control records");
            assert_eq!(play.control(site).len(), records, "seed {seed}: all records have arrived");
            assert_eq!(forbidden::decided(play.control(site)), decided, "seed {seed}");
        }
        assert_eq!(play.events_seen(), [], "seed {seed}");
    }
}

#[test]
fn the_same_steps_succeed_for_a_full_member() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace, Shop::Full, 1);
    play.lay_foundation();
    for op in play.forbidden_records() {
        let mut control = play.control(FOUNDER).clone();
        let place = RecordPosition { log: play.process(SHOP).log, seq: 0, offset: 0 };
        control.insert(place, ControlRecord { seen: Vec::new(), at: Timestamp(1), op: op.clone() });
        assert_ne!(forbidden::decided(&control), forbidden::decided(play.control(FOUNDER)), "{op:?}");
    }
    play.submit_all_classes(OFFICE);
    play.act("run 2s");
    assert_eq!(play.reliance(OFFICE), [true; 4]);
    play.watch_shop();
    play.demand_everything(JUNIOR);
    assert!(EVENT_CLASSES.iter().all(|class| play.events_seen().contains(&(play.node(OFFICE), *class))));
    assert!(play.process(JUNIOR).node.is_pausing());
}

#[test]
fn grants_and_a_promotion_bring_earlier_events_but_no_earlier_rights() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace, Shop::Invited, 1);
    (0..NAMES.len()).for_each(|site| play.submit_all_classes(site));
    play.write(SHOP, Op::remove(play.node(JUNIOR), [], ""));

    let sites = Some([play.node(OFFICE)].into());
    play.set_role(MemberRole::Restricted(Grants { classes: ClassSet::one(Class::Logs), sites, ..Grants::default() }));
    play.act("submit b 1; settle");
    play.assert_at_rest();
    play.demand_everything(FOUNDER);
    assert_eq!(play.events_seen(), [(play.node(OFFICE), Class::Logs)]);
    assert_eq!(play.reliance(OFFICE), [false; 4]);

    play.set_role(MemberRole::Full);
    play.act("settle");
    assert_eq!(play.events_seen().len(), 3 * EVENT_CLASSES.len());
    assert_eq!(play.control(FOUNDER).full_members().count(), 4);
}

#[test]
fn a_member_gets_a_demotion_before_the_records_that_it_voids() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace, Shop::Full, 1);
    let blocks_for_junior = |play: &mut Play<'_>| {
        let link = play.link(OFFICE, JUNIOR).expect("they are linked");
        play.pull(OFFICE, link, play.process(SHOP).log, Part::Blocks)
    };
    play.act("submit c 1; cut c | d; run 40s; cut a > d; cut b > d");
    play.set_role(MemberRole::Restricted(Grants::default()));
    play.write(SHOP, Op::remove(play.node(JUNIOR), [], ""));
    play.act("run 200ms");
    assert_eq!(play.control(OFFICE).ignored_changes().count(), 1);
    assert_eq!(blocks_for_junior(&mut play), 1, "only the block from before the demotion");

    play.act("heal; settle; run 10s");
    assert_eq!(blocks_for_junior(&mut play), 2);
    assert_eq!(play.control(JUNIOR).full_members().count(), 3);
}
