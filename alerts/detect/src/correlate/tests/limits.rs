//! Tests of the limits on age, duration and volume, and of rejected correlations.

use std::collections::BTreeSet;

use vigil_model::{EventId, Timestamp};

use super::fixtures::*;
use crate::correlate::CorrelateError;
use crate::limits::{CORRELATED_MAX, CORRELATED_STRETCH_MAX};
use crate::{Correlate, Correlator, Finding, Rule};

const HOUR: i64 = 3_600 * SECOND;

fn pairs() -> Vec<Rule> {
    rules(Correlate::EventCount(at_least(2.0)))
}

fn add(correlator: &mut Correlator, rules: &[Rule], events: impl IntoIterator<Item = Found>) {
    events.into_iter().flat_map(|event| event.findings(rules)).for_each(|finding| correlator.add(&finding));
}

#[test]
fn findings_beyond_the_look_back_form_their_own_episode() {
    let rules = pairs();
    let mut correlator = Correlator::new(&pairs());
    add(&mut correlator, &rules, [found("a", 0, 1), found("a", SECOND, 2)]);
    assert!(!correlator.settle(Timestamp(0))[0].late, "before the first look at the clock nothing is late");
    assert!(correlator.settle(Timestamp(30 * HOUR)).is_empty(), "to let go is not to withdraw");
    assert_eq!(correlator.episodes().count(), 0);
    add(&mut correlator, &rules, [found("a", 2 * SECOND, 3), found("a", 3 * SECOND, 4)]);
    let late = correlator.settle(Timestamp(30 * HOUR));
    assert_eq!((late.len(), late[0].late, late[0].episode.count), (1, true, 2));
    add(&mut correlator, &rules, [found("a", 90 * HOUR, 5), found("a", 90 * HOUR, 6)]);
    assert!(correlator.settle(Timestamp(30 * HOUR))[0].late, "nor is the far future taken at its word");
    correlator.settle(Timestamp(70 * HOUR));
    assert!(correlator.groups.is_empty() && correlator.held == 0);
}

/// Returns a copy of `finding` for another event.
fn numbered(finding: &Finding, number: i64, time: i64) -> Finding {
    Finding { event: EventId { seq: number as u64, ..finding.event }, time: Timestamp(time), ..finding.clone() }
}

#[test]
fn a_lasting_episode_is_continued_by_the_next_in_bounded_memory() {
    let rules = pairs();
    let mut whole = Correlator::new(&pairs());
    let mut moving = Correlator::new(&pairs());
    let one = found("a", 0, 0).findings(&rules).remove(0);
    // Every eight seconds for six days, starting at five o'clock.
    let findings: Vec<Finding> =
        (0..144 * 450).map(|number| numbered(&one, number, 5 * HOUR + number * 8 * SECOND)).collect();
    for (n, finding) in findings.iter().enumerate() {
        whole.add(finding);
        moving.add(finding);
        if n % 4_500 == 0 {
            moving.settle(finding.time);
        }
    }
    let now = findings[findings.len() - 1].time;
    whole.settle(NOW);
    moving.settle(now);
    let all = episodes(&whole);
    let recent = episodes(&moving);
    assert_eq!(all.iter().map(|episode| episode.from.0 / HOUR).collect::<Vec<_>>(), [5, 48, 72, 96, 120, 144]);
    assert_eq!(recent, all[4..]);
    assert!(moving.held < whole.held);
    // A node that starts now replays this part of the log and gets the same episodes.
    let mut fresh = Correlator::new(&rules);
    let from = fresh.reads_from(now);
    findings.iter().filter(|finding| finding.time >= from).for_each(|finding| fresh.add(finding));
    fresh.settle(now);
    assert_eq!(episodes(&fresh), recent);
}

#[test]
fn overflow_keeps_the_earliest_findings_and_marks_the_count() {
    let rules = pairs();
    let count = CORRELATED_STRETCH_MAX as i64 + 50;
    let one = found("a", 0, 0).findings(&rules).remove(0);
    let mut rising = Correlator::new(&rules);
    let mut falling = Correlator::new(&rules);
    for n in 0..count {
        rising.add(&numbered(&one, n, n));
        falling.add(&numbered(&one, count - 1 - n, count - 1 - n));
        if n % 1_000 == 0 {
            rising.settle(NOW);
        }
    }
    let revisions = falling.settle(NOW);
    assert!(revisions[0].at_least && revisions[0].episode.count == CORRELATED_STRETCH_MAX as u64);
    rising.settle(NOW);
    assert_eq!(episodes(&rising), episodes(&falling));
}

#[test]
fn more_findings_than_can_be_held_shorten_the_look_back() {
    let rules = pairs();
    let mut correlator = Correlator::new(&pairs());
    let one = found("a", 0, 0).findings(&rules).remove(0);
    let mut names = BTreeSet::new();
    for n in 0..CORRELATED_MAX as i64 + 100_000 {
        correlator.add(&numbered(&one, n, n * SECOND / 10));
        if n % 10_000 == 0 {
            for revision in correlator.settle(Timestamp(n * SECOND / 10)) {
                assert!(!revision.episode.withdrawn && !revision.late);
                let known = revision.episode.aliases.iter().any(|alias| names.contains(alias));
                assert!(
                    known || names.is_empty() || names.contains(&revision.episode.id),
                    "reported episodes keep a known name"
                );
                names.insert(revision.episode.id);
            }
        }
    }
    assert!(correlator.held <= CORRELATED_MAX && correlator.lost() == 0);
    assert!(correlator.horizon > Timestamp(0), "the horizon advances");
}

#[test]
fn a_log_with_more_findings_than_fit_is_replayed_up_to_the_newest() {
    let rules = pairs();
    let mut correlator = Correlator::new(&pairs());
    let one = found("a", 0, 0).findings(&rules).remove(0);
    let count = CORRELATED_MAX as i64 + 10_000;
    let step = 5 * SECOND;
    let now = Timestamp(count * step);
    let mut revisions = Vec::new();
    for n in 0..count {
        revisions.extend(correlator.replay(&numbered(&one, n, n * step), now));
    }
    revisions.extend(correlator.settle(now));
    assert_eq!(correlator.lost(), 0);
    assert!(revisions.iter().all(|revision| !revision.late));
    assert_eq!(revisions.iter().map(|revision| revision.episode.to).max(), Some(Timestamp((count - 1) * step)));
}

#[test]
fn a_correlation_that_cannot_be_followed_says_why() {
    let count = || Correlate::EventCount(at_least(2.0));
    let rules = [
        matches("a", false),
        correlation("unknown", &["a", "nobody"], SECOND, count()),
        correlation("one", &["other"], SECOND, count()),
        correlation("other", &["one"], SECOND, count()),
        correlation("empty", &[], SECOND, count()),
        correlation("no span", &["a"], 0, count()),
        correlation("much", &["a"], SECOND, Correlate::EventCount(at_least(1e6))),
        correlation("over", &["much"], SECOND, count()),
        correlation("sound", &["a"], SECOND, count()),
    ];
    let refused = Correlator::new(&rules).refused().to_vec();
    let error_of = |id: &str| refused.iter().find(|(rule, _)| rule == id).map(|(_, error)| error.clone());
    assert_eq!(error_of("unknown"), Some(CorrelateError::Unknown("nobody".to_owned())));
    assert_eq!(error_of("one"), Some(CorrelateError::Circle("other".to_owned())));
    assert_eq!(error_of("empty"), Some(CorrelateError::Rules(0)));
    assert_eq!((error_of("no span"), error_of("much")), (Some(CorrelateError::Span), Some(CorrelateError::Count)));
    assert_eq!(error_of("over"), Some(CorrelateError::Unknown("much".to_owned())));
    assert_eq!((error_of("sound"), refused.len()), (None, 7));
}
