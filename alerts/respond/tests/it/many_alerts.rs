//! Tests that open alerts stay open, under their name, when the limits on alerts and their runs are reached.

use vigil_lifecycle::Relapses;
use vigil_model::{GroupKey, Severity};
use vigil_respond::EndReason;
use vigil_respond::alerts::{AlertBook, AlertKey, AlertReport, AlertSource, ReportedState};
use vigil_respond::limits::{ALERT_RUNS_MAX, ALERTS_MAX};

use crate::support::{after, record};

fn key(number: usize) -> AlertKey {
    AlertKey::new(AlertSource::Received, "prometheus", "Down", GroupKey::of([number.to_string().as_str()]))
}

fn fire(book: &mut AlertBook, key: &AlertKey, second: i64) {
    let event = record(1, second.unsigned_abs());
    let state = ReportedState::Firing { event, severity: Severity::High, expires: None, relapses: Relapses::default() };
    book.add(&AlertReport { key: key.clone(), since: after(second), at: after(second), state }, after(second));
}

fn resolve(book: &mut AlertBook, key: &AlertKey, since: i64) {
    let ended = after(since + 1);
    let state = ReportedState::Resolved { ended, reason: EndReason::Recovered };
    book.add(&AlertReport { key: key.clone(), since: after(since), at: ended, state }, ended);
}

#[test]
fn a_flood_of_ended_alerts_does_not_displace_an_old_open_one() {
    let mut book = AlertBook::default();
    fire(&mut book, &key(0), 0);
    for number in 1..=ALERTS_MAX {
        fire(&mut book, &key(number), 10);
        resolve(&mut book, &key(number), 10);
    }
    assert!(book.of_source(AlertSource::Received).count() < ALERTS_MAX);
    assert_eq!(book.open().map(|(key, _)| key.clone()).collect::<Vec<_>>(), [key(0)]);
}

#[test]
fn an_open_alert_keeps_its_beginning_however_often_senders_restart() {
    let mut book = AlertBook::default();
    (0..3 * ALERT_RUNS_MAX as i64).for_each(|second| fire(&mut book, &key(0), second));
    let cases = Vec::from_iter(book.take_proposals(|_| None).into_iter().map(|proposal| proposal.case));
    assert_eq!(cases.iter().map(|case| case.episode.id).collect::<Vec<_>>(), [key(0).incident(after(0))]);
    assert!(cases[0].episode.aliases.len() < ALERT_RUNS_MAX);
}

#[test]
fn an_alert_that_has_come_and_gone_very_often_still_opens() {
    let mut book = AlertBook::default();
    let last = 10 * 3 * ALERT_RUNS_MAX as i64;
    for since in (0..last).step_by(10) {
        fire(&mut book, &key(0), since);
        resolve(&mut book, &key(0), since);
    }
    fire(&mut book, &key(0), last);
    let occurrence = book.standing(&key(0)).expect("it is known").occurrence;
    assert_eq!((occurrence.since, occurrence.is_open()), (after(last), true));
    assert_eq!(book.take_proposals(|_| None).len(), ALERT_RUNS_MAX);
}
