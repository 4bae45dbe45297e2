//! Tests of how incidents are displayed.

use expect_test::expect;
use vigil_backend::{
    Change, DestinationStatus, IncidentStatus, IncidentStory, RiskStatus, SilenceStatus, TimelineEntryStatus,
};
use vigil_model::Timestamp;

use super::{actions, list, risks, show, test_route, watch};
use crate::output::OutputStyle;

const TERMINAL: OutputStyle =
    OutputStyle { width: Some(80), color: false, color_errors: false, quiet: false, json: false };

fn now() -> Timestamp {
    "2026-03-01T12:00:00Z".parse().expect("a time")
}

fn incident(severity: &str, state: &str, title: &str, host: &str) -> IncidentStatus {
    let labels = [("alertname", title), ("host", host), ("rule", "ssh"), ("severity", severity)];
    IncidentStatus {
        id: "mfzwgytemvzgk43unfxgoylcmu".into(),
        rule: "ssh".into(),
        title: title.into(),
        severity: severity.into(),
        state: state.into(),
        labels: labels.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
        from: "2026-03-01T09:46:00Z".into(),
        to: "2026-03-01T11:58:00Z".into(),
        changed: "2026-03-01T11:59:00Z".into(),
        events: 1_204,
        ..IncidentStatus::default()
    }
}

#[test]
fn a_list_fits_a_terminal() {
    let mut taken = incident("critical", "acknowledged", "Disk full", "db1");
    taken.taken_by = vec!["bob".into(), "anna".into()];
    let long = incident("high", "open", "Many failed logins followed by one that succeeded", "web1.example.com");
    let incidents = [taken, long, incident("informational", "resolved", "New device", "printer")];
    expect![[r#"
        ID        SEVERITY  STATE     LAST     WHO   TITLE                  ABOUT
        mfzwgyte  critical  acked     2 m 0 s  anna  Disk full              host=db1
        mfzwgyte  high      open      2 m 0 s  -     Many failed logins f…  host=web1.e…
        mfzwgyte  info      resolved  2 m 0 s  -     New device             host=printer
    "#]]
    .assert_eq(&list::table(&incidents, now()).render(&TERMINAL).0);
}

#[test]
fn an_incident_shows_its_timeline() {
    let mut incident = incident("high", "acknowledged", "Many failed logins", "web1");
    incident.description = "Somebody tries passwords.\nBlock the address.".into();
    incident.until = Some("2026-03-01T14:00:00Z".into());
    incident.taken_by = vec!["anna".into()];
    let moment = |at: &str, what: &str, about: &str, by: &str, note: &str| TimelineEntryStatus {
        at: at.into(),
        what: what.into(),
        about: about.into(),
        by: by.into(),
        note: note.into(),
        notification: None,
    };
    let story = IncidentStory {
        incident,
        anomaly: None,
        evidence: (0..5).map(|n| format!("a.b.{n}.logs.0")).collect(),
        timeline: vec![
            moment("2026-03-01T09:46:00Z", "began", "", "", ""),
            moment("2026-03-01T09:46:05Z", "told", "oncall", "site-a", ""),
            moment("2026-03-01T11:59:00Z", "acknowledged", "until 2026-03-01T14:00:00Z", "anna", "looking"),
        ],
        why: vec!["oncall was notified at 2026-03-01T09:46:05Z by this node, first in the order.".into()],
    };
    expect![[r#"
        Many failed logins
        Somebody tries passwords.
        Block the address.

        severity  high
        state     acknowledged until 2026-03-01T14:00:00Z
        taken by  anna
        about     host=web1
        began     2 h 14 m ago
        last      2 m 0 s ago, 1 204 events in all
        rule      ssh
        id        mfzwgytemvzgk43unfxgoylcmu

        2026-03-01T09:46:00Z  began
        2026-03-01T09:46:05Z  told oncall                              site-a
        2026-03-01T11:59:00Z  acknowledged until 2026-03-01T14:00:00Z  anna    looking

        oncall was notified at 2026-03-01T09:46:05Z by this node, first in the order.

        vigil show a.b.0.logs.0
        vigil show a.b.1.logs.0
        vigil show a.b.2.logs.0
    "#]]
    .assert_eq(&show::text(&story, &OutputStyle::default(), now()));
    assert_eq!(actions::sentence(&story.incident), "`Many failed logins` is acknowledged until 2026-03-01T14:00:00Z");
}

#[test]
fn risks_are_shown_one_per_line() {
    let risk = |label: &str, value: &str, score, incidents, worst: &str| RiskStatus {
        label: label.into(),
        value: value.into(),
        score,
        tactics: incidents / 2,
        incidents,
        worst: worst.into(),
        last: "2026-03-01T11:58:00Z".into(),
        reasons: None,
    };
    let risks = [risk("host", "web1", 58, 9, "critical"), risk("user.name", "anna", 8, 1, "low")];
    expect![[r#"
        RISK  WHO             INCIDENTS  WORST     TACTICS  LAST
        58    host=web1       9          critical  4        2 m 0 s
        8     user.name=anna  1          low       0        2 m 0 s
    "#]]
    .assert_eq(&risks::table(&risks, now()).render(&TERMINAL).0);
}

#[test]
fn changes_are_shown_one_per_line() {
    let silence = SilenceStatus {
        id: "dcgxa3ylmvzxiylcnrsw4zlsme".into(),
        state: "active".into(),
        tests: vec!["host=\"web1\"".into()],
        by: "anna".into(),
        comment: "new\ndisk".into(),
        changed: "2026-03-01T12:00:00Z".into(),
        ..SilenceStatus::default()
    };
    let changes =
        [Change::Incident(Box::new(incident("high", "open", "Disk full", "db1"))), Change::Silence(Box::new(silence))];
    let lines: String =
        changes.iter().map(|change| format!("{}\n", watch::line(change, &OutputStyle::default()))).collect();
    expect![[r#"
        2026-03-01T11:59:00Z  high  open  Disk full  host=db1  mfzwgyte
        2026-03-01T12:00:00Z  silence active  host="web1"  by anna: new\ndisk  dcgxa3yl
    "#]]
    .assert_eq(&lines);
}

#[test]
fn routes_show_who_would_be_notified() {
    let to = |receiver: Option<&str>, route: &[&str], muted_by: Option<&str>| DestinationStatus {
        mutes: Vec::new(),
        policy: None,
        receiver: receiver.map(str::to_owned),
        route: route.iter().map(|test| (*test).to_owned()).collect(),
        muted_by: muted_by.map(str::to_owned),
    };
    let destinations = [
        to(Some("oncall"), &["severity=\"critical\""], None),
        to(Some("chat"), &[], Some("night")),
        to(None, &["host=\"test\""], None),
    ];
    expect![[r#"
        RECEIVER  NOW           ROUTE
        oncall    notified      severity="critical"
        chat      quiet: night  every incident
        -         no receiver   host="test"
    "#]]
    .assert_eq(&test_route::table(&destinations).render(&TERMINAL).0);
}
