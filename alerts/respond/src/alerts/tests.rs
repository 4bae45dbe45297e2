//! Tests that all nodes make the same incidents of the same reports.

use proptest::prelude::*;
use vigil_model::{Class, Epoch, EventId, GroupKey, LogId, NodeId, RecordBuilder, Records, Severity, Timestamp};
use vigil_turns::{Member, Roster};

use super::*;
use crate::action::Recorded;
use crate::registrar::{Detection, Events, Excerpts, Retest};
use crate::{Case, Effect, EndReason, Entry, Excerpt, Input, Notifier, Outcome, Settings};

const NODE: NodeId = NodeId([1; 32]);

/// Alerts bring their own labels.
struct NoEvents;

impl Events for NoEvents {
    fn excerpts(&self, _: &Case, _: &Detection, _: &[&Excerpt], _: Option<Timestamp>) -> Excerpts {
        Excerpts::default()
    }

    fn are_void(&self, _: &Case) -> bool {
        false
    }

    fn retest(&self, _: &Case, _: &Detection) -> Retest {
        Retest::Matches
    }
}

fn second(number: i64) -> Timestamp {
    Timestamp::from_millis(1_800_000_000_000 + number * 1_000)
}

fn report(since: i64, at: i64, state: ReportedState) -> AlertReport {
    let key = AlertKey::new(AlertSource::Rule(GroupKey([7; 16])), "metrics.node", "Down", GroupKey([9; 16]));
    AlertReport { key, since: second(since), at: second(at), state }
}

fn firing(since: i64, at: i64) -> AlertReport {
    let log = LogId { node: NODE, epoch: Epoch([0; 16]) };
    let event = EventId { log, seq: at.unsigned_abs() + 1, class: Class::Logs, offset: 0 };
    report(
        since,
        at,
        ReportedState::Firing { event, severity: Severity::High, expires: None, relapses: Default::default() },
    )
}

fn resolved(since: i64, at: i64) -> AlertReport {
    report(since, at, ReportedState::Resolved { ended: second(at), reason: EndReason::Recovered })
}

fn propose(book: &mut AlertBook, details: Option<&AlertDetails>, notifier: &mut Notifier, now: i64) {
    for proposal in book.take_proposals(|_| details.cloned()) {
        notifier.apply(Input::Proposal(Box::new(proposal)), second(now));
    }
    notifier.register(&NoEvents, second(now), &mut Vec::new());
}

/// Returns the beginning and the state of each incident, after the reports have arrived together.
fn incidents(reports: &[AlertReport], now: i64) -> Vec<(Timestamp, &'static str)> {
    incidents_after_batches([reports].into_iter(), now)
}

fn incidents_after_batches<'r>(
    batches: impl Iterator<Item = &'r [AlertReport]>,
    now: i64,
) -> Vec<(Timestamp, &'static str)> {
    let mut book = AlertBook::default();
    let mut notifier = notifier(NODE);
    for batch in batches {
        batch.iter().for_each(|report| book.add(report, second(now)));
        propose(&mut book, Some(&AlertDetails::default()), &mut notifier, now);
    }
    let all = notifier.incidents(second(now));
    let mut states: Vec<_> = all.iter().map(|incident| (incident.case.episode.from, incident.state.name())).collect();
    states.sort_unstable();
    states
}

#[test]
fn nodes_that_disagree_about_the_beginning_have_one_incident() {
    assert_eq!(incidents(&[firing(15, 15), firing(0, 0)], 20), [(second(0), "open")]);
    assert_eq!(incidents(&[firing(15, 15), firing(0, 0), resolved(0, 30)], 40), [(second(0), "resolved")]);
}

#[test]
fn an_alert_that_fires_again_is_a_new_incident_unless_its_end_arrives_after_that() {
    let reports = [firing(0, 0), firing(60, 60), resolved(0, 30)];
    assert_eq!(incidents(&reports, 70), [(second(0), "resolved"), (second(60), "open")]);
    assert_eq!(incidents_after_batches(reports.chunks(1), 70), [(second(0), "open")]);
}

#[test]
fn a_run_that_joins_an_earlier_one_lets_go_of_a_later_one() {
    let reports = [firing(20, 20), firing(70, 70), firing(0, 0), resolved(0, 30)];
    assert_eq!(incidents(&reports, 80), [(second(0), "resolved"), (second(70), "open")]);
}

/// Returns a notifier that routes the alerts of the team `db` to `dba`, and the others to `ops`.
fn notifier(node: NodeId) -> Notifier {
    let (tree, _) = vigil_yaml::read(
        r#"{receivers: {ops: {webhook: 'http://127.0.0.1:1'}, dba: {webhook: 'http://127.0.0.1:1'}},
            route: {receiver: ops, routes: [{match: 'team="db"', receiver: dba}]}}"#,
    );
    let mut notifier = Notifier::new(node, Settings::read(&tree.unwrap(), &mut Vec::new()));
    let members = [(node, Member { reachable: true, ..Member::default() })].into();
    notifier.apply(Input::Roster(Roster { members, in_step: true, ..Roster::default() }), second(0));
    notifier
}

/// Returns a notifier that knows of one alert, which has fired at second 0.
fn alerted(node: NodeId, details: Option<&AlertDetails>) -> Notifier {
    let mut notifier = notifier(node);
    let mut book = AlertBook::default();
    book.add(&firing(0, 0), second(0));
    propose(&mut book, details, &mut notifier, 0);
    notifier
}

struct Page {
    second: i64,
    receiver: String,
    /// What the notifier appends once it is delivered.
    records: Vec<Effect>,
}

/// Delivers the first notification within an hour.
fn first_page(notifier: &mut Notifier) -> Option<Page> {
    (0..3_600).find_map(|now| {
        let mut effects = Vec::new();
        notifier.register(&NoEvents, second(now), &mut Vec::new());
        notifier.handle(Input::Wake, second(now), &mut effects);
        let Some(Effect::Send { receiver, id, .. }) = effects.pop() else { return None };
        let mut records = Vec::new();
        notifier.handle_outcome(id, Outcome::Delivered(String::new()), second(now), &mut records);
        Some(Page { second: now, receiver, records })
    })
}

#[test]
fn a_node_notifies_without_the_labels_after_a_wait_unless_another_has_notified() {
    let edge = NodeId([2; 32]);
    let alone = first_page(&mut alerted(edge, None)).expect("the page is not lost");
    assert!(alone.receiver.starts_with("ops"), "{}", alone.receiver);
    assert!((450..510).contains(&alone.second), "{}", alone.second);

    let details = AlertDetails { labels: [("team".to_owned(), "db".to_owned())].into(), ..AlertDetails::default() };
    let mut labelled = alerted(NODE, Some(&details));
    let routed = first_page(&mut labelled).unwrap();
    assert!(routed.receiver.starts_with("dba"), "{}", routed.receiver);
    let mut informed = alerted(edge, None);
    let log = LogId { node: NODE, epoch: Epoch([0; 16]) };
    let record = EventId { log, seq: 1, class: Class::Findings, offset: 0 };
    let case = Case::clone(&labelled.incidents(second(0))[0].case);
    for entry in [Entry::Labels(Box::new(Excerpt::of(&case))), Entry::State(Box::new(case))] {
        informed.apply(Input::Entry(record, entry), second(0));
    }
    for effect in routed.records {
        let Effect::Append(action) = effect else { continue };
        informed.apply(Input::Action(Recorded { record, action }), second(0));
    }
    assert!(first_page(&mut informed).is_none());
}

#[test]
fn a_node_notifies_as_soon_as_it_has_the_labels() {
    let mut notifier = notifier(NODE);
    let mut book = AlertBook::default();
    book.add(&firing(0, 0), second(0));
    let mut is_sent = |details: Option<AlertDetails>, from: i64| {
        let mut effects = Vec::new();
        book.relabel(|_| true);
        propose(&mut book, details.as_ref(), &mut notifier, from);
        (from..from + 20).for_each(|now| notifier.handle(Input::Wake, second(now), &mut effects));
        effects.iter().any(|effect| matches!(effect, Effect::Send { .. }))
    };
    assert!(!is_sent(None, 0));
    let labels = [("team".to_owned(), "web".to_owned())].into();
    assert!(is_sent(Some(AlertDetails { labels, ..AlertDetails::default() }), 20));
}

#[test]
fn an_alert_of_a_rule_does_not_end_for_lack_of_reports() {
    assert_eq!(incidents(&[firing(0, 0)], 100_000), [(second(0), "open")]);
}

#[test]
fn a_report_from_a_fast_clock_is_ignored() {
    assert_eq!(incidents(&[firing(0, 0), resolved(0, 3_600)], 10), [(second(0), "open")]);
}

#[test]
fn a_report_is_read_as_written_unless_it_names_the_event_of_another_node() {
    let read = |report: &AlertReport, author| {
        let mut fields = RecordBuilder::new();
        let mut records = Records::new();
        report.write(&mut fields);
        records.push(&mut fields, report.at, false).unwrap();
        AlertReport::read(&records.get(0).unwrap(), author)
    };
    assert_eq!(read(&firing(0, 5), NODE), Some(firing(0, 5)));
    assert_eq!(read(&resolved(0, 5), NODE), Some(resolved(0, 5)));
    assert_eq!(read(&firing(0, 5), NodeId([2; 32])), None);
}

/// Runs that each have a report that they fire, and perhaps later ones.
fn some_reports() -> impl Strategy<Value = Vec<AlertReport>> {
    let run = (0..8_i64, 0..30_i64, proptest::option::of(1..30_i64)).prop_map(|(start, fires_for, ends_after)| {
        let since = start * 10;
        let mut reports = vec![firing(since, since), firing(since, since + fires_for)];
        reports.extend(ends_after.map(|after| resolved(since, since + after)));
        reports
    });
    proptest::collection::vec(run, 1..5).prop_map(|runs| runs.concat())
}

proptest! {
    #[test]
    fn the_order_of_reports_does_not_matter(
        (reports, shuffled) in some_reports().prop_flat_map(|all| (Just(all.clone()), Just(all).prop_shuffle())),
    ) {
        prop_assert_eq!(incidents(&reports, 200), incidents(&shuffled, 200));
        // What is recorded in between stays, so only the present must be the same.
        let open = |incidents: Vec<(Timestamp, &str)>| incidents.iter().filter(|(_, state)| *state == "open").count();
        prop_assert_eq!(open(incidents_after_batches(shuffled.chunks(1), 200)), open(incidents(&reports, 200)));
    }
}
