//! Rules that hold for any mix of members, outages and failures.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::model::{Cluster, DOCUMENT, Kind, Presence, RETENTION_DELAY_S};
use crate::{Fact, Outcome, Verdict};

const SHOPS: usize = 5;

#[derive(Clone, Debug)]
enum Event {
    /// A new version, and on which shops it fails.
    Activate(Vec<bool>),
    Set(usize, Presence),
    Pass(u64),
}

fn kinds() -> impl Strategy<Value = Vec<Kind>> {
    vec(select(vec![Kind::Full, Kind::Full, Kind::Restricted, Kind::Restricted, Kind::Older, Kind::OptedOut]), SHOPS)
}

fn presence() -> impl Strategy<Value = Presence> {
    select(vec![Presence::Online, Presence::Online, Presence::CutOff, Presence::Stopped])
}

fn events() -> impl Strategy<Value = Vec<Event>> {
    let event = prop_oneof![
        2 => vec(any::<bool>(), SHOPS).prop_map(Event::Activate),
        3 => (1..=SHOPS, presence()).prop_map(|(shop, presence)| Event::Set(shop, presence)),
        3 => (1..4u64).prop_map(Event::Pass),
        1 => (1..2 * RETENTION_DELAY_S).prop_map(Event::Pass),
    ];
    vec(event, 1..20)
}

impl Cluster {
    fn play(&mut self, event: &Event) {
        match event {
            Event::Activate(fails) => {
                let number = self.written.history(DOCUMENT).len() as u8 + 1;
                for shop in (1..=SHOPS).filter(|shop| fails[shop - 1]) {
                    self.sites[shop].failing.insert(number);
                }
                self.activate(number);
            }
            Event::Set(shop, presence) => self.set(*shop, *presence),
            Event::Pass(seconds) => self.run(*seconds),
        }
    }

    fn shops_of(&self, kind: Kind) -> Vec<usize> {
        (1..=SHOPS).filter(|shop| self.sites[*shop].kind == kind).collect()
    }

    /// Returns the connected shops that take fleet settings, in their order.
    fn takers(&self) -> Vec<usize> {
        let takers = [self.shops_of(Kind::Full), self.shops_of(Kind::Restricted)].concat();
        takers.into_iter().filter(|shop| self.sites[*shop].presence == Presence::Online).collect()
    }

    fn set_all(&mut self, presences: &[Presence]) {
        (1..).zip(presences).for_each(|(shop, presence)| self.set(shop, *presence));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(53), cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn a_good_version_reaches_the_connected_nodes_within_30_seconds(kinds in kinds(), away in vec(presence(), SHOPS)) {
        let mut cluster = Cluster::new(&kinds);
        cluster.set_all(&away);
        cluster.activate(1);
        cluster.run(30);
        for site in 0..=SHOPS {
            prop_assert_eq!(cluster.running(site), cluster.takers().contains(&site).then_some(1));
        }
    }

    #[test]
    fn a_version_that_fails_first_reaches_no_other_node(kinds in kinds(), away in vec(presence(), SHOPS)) {
        let mut cluster = Cluster::new(&kinds);
        cluster.activate(1);
        cluster.run(30);
        cluster.set_all(&away);
        let Some(first) = cluster.takers().first().copied() else { return Ok(()) };
        cluster.sites[first].failing.insert(2);
        cluster.activate(2);
        cluster.run(90);
        prop_assert_eq!(cluster.reached_by(2), [first]);

        // A full member that returns does not take the word of a restricted one.
        if cluster.sites[first].kind == Kind::Full || cluster.shops_of(Kind::Full).is_empty() {
            cluster.sites[first].failing.clear();
            cluster.set_all(&[Presence::Stopped; SHOPS]);
            cluster.set_all(&[Presence::Online; SHOPS]);
            cluster.run(90);
            prop_assert_eq!(cluster.reached_by(2), [first]);
            prop_assert!(cluster.takers().iter().all(|shop| cluster.running(*shop) == Some(1)));
        }
    }

    #[test]
    fn full_members_converge_and_never_delete_by_a_rejected_version(kinds in kinds(), events in events()) {
        let mut cluster = Cluster::new(&kinds);
        events.iter().for_each(|event| cluster.play(event));
        cluster.set_all(&[Presence::Online; SHOPS]);
        cluster.sites.iter_mut().for_each(|site| site.failing.clear());
        cluster.run(30 + RETENTION_DELAY_S);

        let numbered = (1u8..).zip(cluster.written.history(DOCUMENT));
        let accepted = numbered.filter(|(_, it)| cluster.written.verdict(DOCUMENT, it) == Verdict::Accepted);
        let accepted: Vec<u8> = accepted.map(|(number, _)| number).collect();
        for shop in cluster.shops_of(Kind::Full) {
            let deleted_by = &cluster.sites[shop].deleted_by;
            prop_assert_eq!(cluster.running(shop), accepted.last().copied());
            prop_assert_eq!(deleted_by.last(), accepted.last());
            prop_assert!(deleted_by.iter().all(|number| accepted.contains(number)));
        }
    }

    #[test]
    fn no_node_returns_to_an_earlier_version_by_itself(kinds in kinds(), events in events()) {
        let mut cluster = Cluster::new(&kinds);
        for event in &events {
            let before: Vec<Option<u8>> = (0..=SHOPS).map(|site| cluster.running(site)).collect();
            cluster.play(event);
            prop_assert!((0..=SHOPS).all(|site| cluster.running(site) >= before[site]));
        }
    }

    #[test]
    fn the_reports_of_a_restricted_member_change_nothing_for_full_ones(
        mut kinds in kinds(),
        events in events(),
        lies in vec(0..4, 20),
    ) {
        kinds[0] = Kind::Restricted;
        let mut honest = Cluster::new(&kinds);
        let mut deceived = Cluster::new(&kinds);
        for (event, lie) in events.iter().zip(lies) {
            honest.play(event);
            deceived.play(event);
            let Some(rollout) = deceived.written.history(DOCUMENT).last().map(|it| it.id.clone()) else { continue };
            let document = DOCUMENT.to_owned();
            deceived.report(1, match lie {
                0 => Fact::Trying { rollout },
                1 => Fact::Tried { document, rollout, outcome: Outcome::Applied },
                2 => Fact::Tried { document, rollout, outcome: Outcome::failed("no") },
                _ => Fact::Followed { document, rollout, outcome: Outcome::Applied },
            });
        }
        for shop in honest.shops_of(Kind::Full) {
            prop_assert_eq!(&honest.sites[shop].attempts, &deceived.sites[shop].attempts);
        }
    }

    #[test]
    fn a_version_that_is_rolled_back_within_the_delay_deletes_nothing(
        kinds in kinds(),
        away in vec(presence(), SHOPS),
        seconds in 1..RETENTION_DELAY_S,
        stuck in 1..=SHOPS,
    ) {
        let mut cluster = Cluster::new(&kinds);
        cluster.activate(1);
        cluster.run(30);
        cluster.activate(2);
        cluster.run(seconds);
        cluster.set_all(&away);
        cluster.sites[stuck].failing.insert(1);
        cluster.activate(1);
        cluster.run(RETENTION_DELAY_S);
        cluster.set_all(&[Presence::Online; SHOPS]);
        cluster.run(30);
        for shop in cluster.takers() {
            prop_assert!(!cluster.sites[shop].deleted_by.contains(&2));
            prop_assert!(shop == stuck || cluster.running(shop) == Some(1));
        }
    }
}
