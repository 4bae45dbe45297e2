//! Verifies that actions round-trip through records and that malformed records are rejected.

use expect_test::expect;
use vigil_model::{IncidentId, NoticeId, Record, RecordBuilder, SilenceId, Timestamp, TopicId, Value};
use vigil_respond::channel::RecipientKey;
use vigil_respond::escalation::{Gap, PageId, Position, Stage, StepRecord};
use vigil_respond::limits::{ACTION_NOTE_BYTES_MAX, SILENCE_DAYS_MAX};
use vigil_respond::people::Page;
use vigil_respond::{
    Action, ActionError, ActionKind, Decision, Failure, FollowUp, NoticeRecord, NotifiedIncident, Silence,
    SilenceError, Status,
};

use crate::support::{START, after};

pub(crate) fn notice_record(incidents: &[IncidentId], as_of: Timestamp) -> NoticeRecord {
    let mut notified: Vec<NotifiedIncident> =
        incidents.iter().map(|incident| NotifiedIncident { incident: *incident, as_of, page: None }).collect();
    notified.sort_unstable();
    NoticeRecord {
        notice: NoticeId([1; 16]),
        thread: NoticeId([1; 16]),
        topic: TopicId([2; 16]),
        receiver: "ops".to_owned(),
        via: "ops".to_owned(),
        status: Status::Firing,
        repeat: 0,
        rank: 1,
        tries: 0,
        notified,
    }
}

fn silence() -> Silence {
    let tests = ["host=~\"web.*\"", "severity!=\"critical\""].map(|test| test.parse().expect(test));
    Silence { tests: tests.into(), from: after(60), until: after(3_600), runs_workflows: true }
}

fn effects() -> Vec<ActionKind> {
    let incident = IncidentId([7; 16]);
    let steps = [
        Decision::Acknowledge(None),
        Decision::Acknowledge(Some(after(60))),
        Decision::Unacknowledge,
        Decision::Resolve,
        Decision::Reopen,
        Decision::Assign("bob".to_owned()),
        Decision::Note,
    ];
    let failure = Failure {
        notice: NoticeId([1; 16]),
        topic: TopicId([2; 16]),
        via: "ops".to_owned(),
        tries: 6,
        forfeited: 3,
        goes_on_ms: 60_000,
        pause_ms: 30_000,
        down: true,
        refused: false,
    };
    let step = StepRecord {
        policy: "payments".to_owned(),
        position: Position { since: START, count: 4 },
        stage: Stage::Step { round: 1, step: 2 },
        pages: vec![Page { channel: "person/7/sms".to_owned(), after_ms: 5 }],
        wait: 30 * 86_400_000,
        gap: Some(Gap::NobodyOnCall),
        unheard: vec![crate::support::node(2)],
        incidents: vec![incident],
    };
    let mut page = notice_record(&[incident, IncidentId([6; 16])], START);
    page.notified[1].page = Some(PageId(std::num::NonZeroU64::MAX));
    let mut effects: Vec<ActionKind> = steps.into_iter().map(|step| ActionKind::Incident(incident, step)).collect();
    effects.extend([
        ActionKind::Escalated(step),
        ActionKind::Sent(page),
        ActionKind::Silence(silence()),
        ActionKind::EndSilence(SilenceId([3; 16]), after(30)),
        ActionKind::ExpireSilence(SilenceId([3; 16])),
        ActionKind::Attempt(notice_record(&[incident, IncidentId([6; 16])], START)),
        ActionKind::Sent(NoticeRecord { status: Status::Resolved, ..notice_record(&[incident], START) }),
        ActionKind::FollowUp(notice_record(&[incident], START), FollowUp::Acknowledged),
        ActionKind::FollowUp(notice_record(&[incident], START), FollowUp::Remaining([RecipientKey([7; 4])].into())),
        ActionKind::Failed(failure.clone()),
        ActionKind::Failed(Failure { refused: true, forfeited: 0, ..failure }),
    ]);
    effects
}

fn action(kind: ActionKind) -> Action {
    Action::new(START, "ann", "deploy", kind)
}

fn written(action: &Action) -> Vec<u8> {
    let mut fields = RecordBuilder::new();
    let mut bytes = Vec::new();
    action.write(&mut fields).expect("a sound action");
    fields.finish(action.recorded_at(), false, &mut bytes).expect("it fits a record");
    bytes
}

#[test]
fn actions_are_read_as_written() {
    for (kind, renewed) in effects().into_iter().zip([None, Some(START.plus_millis(1))].into_iter().cycle()) {
        let action = Action { renewed, ..action(kind) };
        let bytes = written(&action);
        let record = Record::validate(&bytes).expect("a record");
        assert_eq!(Action::read(&record), Ok(Some(action)));
    }
}

#[test]
fn actions_are_displayed() {
    let sentences: Vec<String> = effects().into_iter().map(|kind| action(kind).to_string()).collect();
    expect![[r#"
        ann acknowledges it: deploy
        ann acknowledges it until 2026-12-18T12:01:00Z: deploy
        ann withdraws the acknowledgement: deploy
        ann resolves it: deploy
        ann reopens it: deploy
        ann assigns it to bob: deploy
        ann notes: deploy
        1 incident is escalated to step 3 (round 2) of policy payments: deploy
        notified ops that 2 incidents are firing: deploy
        ann silences host=~"web.*", severity!="critical" from 2026-12-18T12:01:00Z until 2026-12-18T13:00:00Z: deploy
        ann ends silence ambqgaydambqgaydambqgaydam at 2026-12-18T12:00:30Z: deploy
        ann ends silence ambqgaydambqgaydambqgaydam: deploy
        notifying ops that 2 incidents are firing: deploy
        notified ops that 1 incident is resolved: deploy
        ops was told of the acknowledgement: deploy
        ops has not reached all recipients, and retries 1: deploy
        ops could not be notified, attempt 3: deploy
        ops refuses notifications; check its settings: deploy"#]]
    .assert_eq(&sentences.join("\n"));
}

/// Writes an action, modifies its fields, and parses the record.
fn read_after(kind: ActionKind, change: impl Fn(&mut RecordBuilder)) -> Result<Option<Action>, ActionError> {
    let mut fields = RecordBuilder::new();
    let mut bytes = Vec::new();
    action(kind).write(&mut fields).expect("a sound action");
    change(&mut fields);
    fields.finish(START, false, &mut bytes).expect("it fits a record");
    Action::read(&Record::validate(&bytes).expect("a record"))
}

#[test]
fn every_malformed_field_is_an_error() {
    for kind in effects() {
        let mut fields = RecordBuilder::new();
        action(kind.clone()).write(&mut fields).expect("a sound action");
        let names: Vec<String> = fields.iter().map(|(name, _)| name.to_owned()).collect();
        for name in names.iter().filter(|name| !["message", "action.kind"].contains(&name.as_str())) {
            let wrong = read_after(kind.clone(), |fields| fields.set(name, Value::Float(0.5)));
            // The id of a new silence is derived from the other fields; this field is only informational.
            let follows = name == "action.silence" && matches!(kind, ActionKind::Silence(_));
            assert_eq!(wrong.is_err(), !follows, "{name} of {kind:?}: {wrong:?}");
        }
    }
}

#[test]
fn other_findings_and_newer_kinds_are_passed_over() {
    let step = || ActionKind::Incident(IncidentId([7; 16]), Decision::Note);
    assert_eq!(read_after(step(), |fields| fields.set("action.kind", Value::Str("incident.sing"))), Ok(None));
    assert_eq!(read_after(step(), |fields| fields.set("action.kind", Value::Int(1))), Ok(None));
    assert_eq!(read_after(step(), |fields| _ = fields.remove("action.kind")), Ok(None));
}

#[test]
fn limits_hold_when_written_and_when_read() {
    let long = "x".repeat(ACTION_NOTE_BYTES_MAX + 1);
    let noted = Action { note: long.clone(), ..action(ActionKind::Incident(IncidentId([7; 16]), Decision::Note)) };
    let refused = noted.write(&mut RecordBuilder::new());
    assert!(matches!(refused, Err(ActionError::TooMuch { .. })), "{refused:?}");
    let read = read_after(ActionKind::Incident(IncidentId([7; 16]), Decision::Note), |fields| {
        fields.set("action.note", Value::Str(&long));
    });
    assert!(matches!(read, Err(ActionError::TooMuch { .. })), "{read:?}");
}

#[test]
fn a_silence_names_something_and_ends() {
    let check = |silence: Silence| silence.check(START);
    assert_eq!(check(silence()), Ok(()));
    assert_eq!(check(Silence { tests: Vec::new(), ..silence() }), Err(SilenceError::MutesAll));
    let all = vec!["host=~\".*\"".parse().expect("a test")];
    assert_eq!(check(Silence { tests: all, ..silence() }), Err(SilenceError::MutesAll));
    assert_eq!(check(Silence { until: after(60), ..silence() }), Err(SilenceError::Times));
    let late = after((SILENCE_DAYS_MAX + 1) * 86_400);
    assert_eq!(check(Silence { until: late, ..silence() }), Err(SilenceError::Times));
}
