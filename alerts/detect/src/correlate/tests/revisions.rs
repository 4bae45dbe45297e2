//! Verifies that the sequence of revisions adds up to the actual episodes.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use vigil_model::{Episode, GroupKey, IncidentId, Timestamp};

use super::fixtures::*;
use crate::correlate::Revision;
use crate::{Correlate, Correlator, Rule};

fn pairs() -> Vec<Rule> {
    rules(Correlate::EventCount(at_least(2.0)))
}

fn revisions_after(correlator: &mut Correlator, rules: &[Rule], events: &[Found]) -> Vec<Revision> {
    events.iter().flat_map(|event| event.findings(rules)).for_each(|finding| correlator.add(&finding));
    correlator.settle(NOW)
}

fn id(second: i64) -> IncidentId {
    IncidentId::of("x", &GroupKey::of(["ann"]), Timestamp(second * SECOND))
}

fn at(second: i64) -> Found {
    found("a", second * SECOND, second as u8)
}

#[test]
fn an_episode_is_reported_only_when_it_changes() {
    let rules = pairs();
    let mut correlator = Correlator::new(&pairs());
    let new = revisions_after(&mut correlator, &rules, &[at(10), at(12)]);
    assert_eq!((new.len(), new[0].episode.id, new[0].episode.count), (1, id(10), 2));
    assert!(revisions_after(&mut correlator, &rules, &[at(10)]).is_empty(), "a duplicate changes nothing");
    assert!(revisions_after(&mut correlator, &rules, &[at(100)]).is_empty(), "alone it is no episode");
    let grown = revisions_after(&mut correlator, &rules, &[at(13)]);
    assert_eq!((grown.len(), grown[0].episode.id, grown[0].episode.count), (1, id(10), 3));
}

#[test]
fn an_anchor_that_moves_leaves_an_alias() {
    let rules = pairs();
    let mut correlator = Correlator::new(&pairs());
    revisions_after(&mut correlator, &rules, &[at(10), at(12)]);
    let moved = revisions_after(&mut correlator, &rules, &[at(5)]);
    assert_eq!((moved.len(), moved[0].episode.id), (1, id(5)));
    assert!(moved[0].episode.aliases.contains(&id(10)) && !moved[0].episode.withdrawn);
}

#[test]
fn two_episodes_become_one() {
    let rules = pairs();
    let mut correlator = Correlator::new(&pairs());
    assert_eq!(revisions_after(&mut correlator, &rules, &[at(10), at(12), at(30), at(31)]).len(), 2);
    let one = revisions_after(&mut correlator, &rules, &[at(21)]);
    assert_eq!((one.len(), one[0].episode.id, one[0].episode.count), (1, id(10), 5));
    assert!(one[0].episode.aliases.contains(&id(30)));
}

#[test]
fn an_erasure_withdraws_or_renames() {
    let rules = pairs();
    let mut correlator = Correlator::new(&pairs());
    revisions_after(&mut correlator, &rules, &[at(10), at(12), at(13)]);
    correlator.remove(&ids(&[at(10)]));
    let renamed = correlator.settle(NOW);
    assert_eq!((renamed.len(), renamed[0].episode.id, renamed[0].episode.withdrawn), (1, id(12), false));
    assert!(renamed[0].episode.aliases.contains(&id(10)), "the reported name stays an alias");
    correlator.remove(&ids(&[at(13)]));
    let gone = correlator.settle(NOW);
    assert_eq!((gone.len(), gone[0].episode.id, gone[0].episode.withdrawn), (1, id(12), true));
    assert_eq!(correlator.episodes().count(), 0);
}

proptest! {
    /// A consumer that applies the revisions and merges episodes by alias ends up with the actual episodes.
    #[test]
    fn revisions_add_up_to_the_final_episodes(
        steps in prop::collection::vec((0..60i64, 0..4u8), 0..40),
        kind in 0..tests().len(),
    ) {
        let rules = rules(tests().swap_remove(kind));
        let mut correlator = Correlator::new(&rules);
        let mut followed = BTreeMap::<IncidentId, Episode>::new();
        for (second, step) in steps {
            match step {
                0 => correlator.remove(&ids(&[at(second)])),
                _ => at(second).findings(&rules).iter().for_each(|finding| correlator.add(finding)),
            }
            for Revision { episode, .. } in correlator.settle(NOW) {
                episode.aliases.iter().chain([&episode.id]).for_each(|id| drop(followed.remove(id)));
                if !episode.withdrawn {
                    followed.insert(episode.id, episode);
                }
            }
            let there: BTreeSet<_> = correlator.episodes().map(|episode| (episode.id, &episode.evidence)).collect();
            prop_assert_eq!(followed.iter().map(|(id, episode)| (*id, &episode.evidence)).collect::<BTreeSet<_>>(), there);
        }
    }
}
