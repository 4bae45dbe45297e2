//! Tests of a shop that floods its log with control records.

use vigil_crdt::LogStore;
use vigil_crdt::control::{Grants, MemberRole, Op};
use vigil_gossip::Progress;
use vigil_model::{Class, EventId, RecordBuilder, Records, RequestId, Timestamp, Value};

use super::{FOUNDER, JUNIOR, OFFICE, Play, SHOP, Shop};
use crate::cluster::users::Purpose;
use crate::trace::{Trace, Tracing};

pub(super) const QUOTA: u64 = 64 * 1024;
/// No block of a flood costs more.
const BLOCK_COST_MAX: u64 = QUOTA / 4;
const FULL_MEMBERS: [usize; 3] = [FOUNDER, OFFICE, JUNIOR];

impl Play<'_> {
    /// Writes about three times the quota, in valid and in malformed records.
    fn flood(&mut self) {
        for number in 0..40 {
            let mut fields = RecordBuilder::new();
            fields.push("padding", Value::Str(&"x".repeat(4_000)));
            let mut malformed = Records::new();
            malformed.push(&mut fields, Timestamp(number), false).expect("within the limits");
            let who = self.process(SHOP).who;
            self.0.cluster.submit(who, Class::Control, malformed, true, Purpose::Control).expect("the promises hold");
            self.write(SHOP, Op::Addresses { addresses: vec![format!("shop-{number}:7701")] });
        }
    }

    fn quota_used(&self, site: usize) -> Option<u64> {
        self.process(site).node.status().quotas.iter().find(|it| it.member == self.node(SHOP)).map(|it| it.used)
    }

    /// Checks that these members hold the same blocks and that nobody pulls. Their answers lack only the `missing` sites.
    fn assert_converged(&mut self, sites: &[usize], missing: &[usize]) {
        self.act("run 45s");
        let pulls = self.0.cluster.stats.pulls;
        self.act("run 5s");
        assert_eq!(self.0.cluster.stats.pulls, pulls);
        for site in sites {
            let node = &self.process(*site).node;
            assert_eq!(node.frontier(), self.process(FOUNDER).node.frontier());
            let coverage = node.freshness().coverage(node.control(), Class::Logs, self.0.cluster.wall(*site));
            assert_eq!(coverage.missing, Vec::from_iter(missing.iter().map(|site| self.node(*site))));
        }
    }
}

#[test]
fn a_flood_ends_at_the_quota_and_the_member_can_be_removed() {
    for seed in 0..6 {
        let mut trace = Trace::new(Tracing::Off);
        let mut play = Play::new(&mut trace, if seed % 2 == 0 { Shop::Invited } else { Shop::Demoted }, seed);
        // The flood arrives block by block, through a relay, or all at once.
        play.act(["heal", "cut c | b d", "cut c | a b d"][seed as usize % 3]);
        play.flood();
        play.act("submit c 3; submit b 3; heal");
        play.assert_converged(&FULL_MEMBERS, &[SHOP]);
        let used = play.quota_used(FOUNDER).expect("the shop is named");
        assert!((QUOTA..QUOTA + BLOCK_COST_MAX).contains(&used), "seed {seed}: {used}");
        let peers = play.process(FOUNDER).node.peers();
        assert!(peers.iter().any(|it| it.peer == play.node(SHOP) && it.progress == Progress::OverQuota), "seed {seed}");

        // Neither a new log nor a member's restart renews the quota.
        play.act("crash b power; crash c; start b; start c; run 2s");
        play.flood();
        play.assert_converged(&FULL_MEMBERS, &[SHOP]);
        assert_eq!(FULL_MEMBERS.map(|site| play.quota_used(site)), [Some(used); 3], "seed {seed}");

        play.act("remove c by a");
        play.assert_converged(&FULL_MEMBERS, &[]);
        assert_eq!(FULL_MEMBERS.map(|site| play.quota_used(site)), [None; 3], "seed {seed}");
    }
}

#[test]
fn what_one_member_has_accepted_reaches_the_others_unless_it_is_restricted() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace, Shop::Invited, 1);
    let set_role_of_junior = |play: &mut Play<'_>, role| {
        let heads = play.process(FOUNDER).store.log_heads().into_iter().map(|head| (head.log, head.seq + 1));
        play.write(FOUNDER, play.control(FOUNDER).set_role(play.node(JUNIOR), role, heads));
    };
    set_role_of_junior(&mut play, MemberRole::Restricted(Grants::default()));
    play.0.cluster.rates.config.restricted_quota = 2 * QUOTA;
    play.act("crash d; start d; run 2s");
    play.flood();
    play.assert_converged(&[FOUNDER, OFFICE], &[SHOP]);
    assert!(play.quota_used(FOUNDER) < Some(QUOTA + BLOCK_COST_MAX) && play.quota_used(JUNIOR) >= Some(2 * QUOTA));

    set_role_of_junior(&mut play, MemberRole::Full);
    play.assert_converged(&FULL_MEMBERS, &[SHOP]);
    assert_eq!(play.quota_used(FOUNDER), play.quota_used(JUNIOR));

    play.set_role(MemberRole::Full);
    play.assert_at_rest();
}

#[test]
fn records_from_before_a_demotion_are_free() {
    let mut trace = Trace::new(Tracing::Off);
    let mut play = Play::new(&mut trace, Shop::Full, 1);
    play.flood();
    play.act("run 2s");
    play.set_role(MemberRole::Restricted(Grants::default()));
    play.act("submit c 3");
    play.assert_at_rest();
    assert_eq!(play.quota_used(FOUNDER), None);
}

#[test]
fn erasures_raise_the_quota_only_if_full_members_request_them() {
    for (requester, is_named) in [(FOUNDER, false), (SHOP, true)] {
        let mut trace = Trace::new(Tracing::Off);
        let mut play = Play::new(&mut trace, Shop::Invited, 1);
        let event = EventId { log: play.process(OFFICE).log, seq: 0, class: Class::Logs, offset: 999 };
        for number in 0..100 {
            for op in Op::erase(RequestId([number; 16]), [event], "") {
                play.write(requester, op);
            }
        }
        play.act("run 30s; crash b; start b; run 2s");
        let erasures = play.control(FOUNDER).erasures();
        let answered = erasures.requests().filter(|(id, _)| erasures.receipts(id).contains_key(&play.node(SHOP)));
        assert_eq!(answered.count(), if is_named { 0 } else { 100 });
        assert_eq!(FULL_MEMBERS.map(|site| play.quota_used(site).is_some()), [is_named; 3]);
    }
}
