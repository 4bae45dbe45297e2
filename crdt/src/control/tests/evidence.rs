//! Tests that erasures, holds, retention marks and checkpoints join correctly and count only from authorized authors.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_model::{ClassSet, EventId, HoldId, Records, RequestId};

use super::laws::{Record, any_log, any_records};
use super::*;
use crate::control::resolve::counts;
use crate::limits::{ERASE_BODIES_MAX, ERASE_IDS_MAX};

const DATA: [Class; 2] = [Class::Logs, Class::Audit];

fn request(n: u8) -> RequestId {
    RequestId([n; 16])
}

fn hold_id(n: u8) -> HoldId {
    HoldId([n; 16])
}

fn target(n: u8, seq: u64, offsets: &[u32]) -> Target {
    Target { log: log(n, 0), seq, class: Class::Logs, offsets: offsets.to_vec() }
}

fn erase(id: u8, targets: Vec<Target>) -> Op {
    Op::Erase { request: request(id), targets, reason: "art. 17".to_owned() }
}

fn erased(id: u8, [destroyed, absent, held]: [u64; 3]) -> Op {
    Op::Erased { request: request(id), destroyed, absent, held }
}

fn hold(id: u8, name: &str) -> Op {
    Op::Hold {
        id: hold_id(id),
        name: name.to_owned(),
        from: Some(Timestamp(5)),
        to: None,
        classes: ClassSet::one(Class::Logs),
        filter: "host:a".to_owned(),
        reason: "case 7".to_owned(),
    }
}

fn cold_objects(n: u8, from: u64, until: u64, erased: u64) -> ColdObject {
    let first = Timestamp(-5);
    let last = Timestamp(7);
    let hash = Hash([erased as u8; 32]);
    ColdObject {
        log: log(n, 0),
        class: Class::Logs,
        from,
        until,
        records: 1_000,
        erased,
        first,
        last,
        bytes: 70_000,
        hash,
    }
}

fn coverage(id: u8, step: CoverageStep) -> Op {
    Op::Coverage { request: request(id), step }
}

fn placed(copies: u8) -> crate::control::PlacementRule {
    crate::control::PlacementRule { copies, across_sites: true, restore_after_ms: 60_000 }
}

fn assign(version: u32, holder: u8) -> Op {
    let [author, holder] = [1, holder].map(|byte| vigil_model::NodeId([byte; 32]));
    Op::Assign { class: Class::Logs, author, version, holders: vec![author, holder] }
}

fn limited_policy(relies_on_copies: bool) -> StoragePolicy {
    let size_limited = ClassSet::one(Class::Logs);
    StoragePolicy {
        max_age_ms: [(Class::Logs, 86_400_000)].into(),
        size_limited,
        archive_age_ms: Some(86_400_000),
        frees_disk: ClassSet::one(Class::Traces),
        keep_rules: 7,
        relies_on_copies,
        prunes_headers: false,
        limits_peers: true,
        site: "berlin".to_owned(),
        offered: ClassSet::ALL,
        may_quarantine: true,
        defaults: 1,
    }
}

fn any_coverage_step() -> impl Strategy<Value = CoverageStep> {
    let extent = prop::sample::select(vec![None, Some(Extent::First), Some(Extent::Second), Some(Extent::Cluster)]);
    prop_oneof![
        "[ab]".prop_map(|filter| CoverageStep::Search(Search { filter, classes: ClassSet::ALL })),
        (extent, 0..NODES).prop_map(|(extent, n)| CoverageStep::Searched { extent, removed: vec![key(n)] }),
        "[ab]".prop_map(|obstacle| CoverageStep::Unreached { obstacles: vec![obstacle] }),
        "[ab]".prop_map(|path| CoverageStep::Remains(RemainsReport::Files(vec![path]))),
        (0..NODES, 0..3u64, 0..2u64).prop_map(|(n, events, held)| CoverageStep::Cleaned {
            member: key(n),
            events,
            held
        }),
    ]
}

/// One or two operations of each kind, for the format tests.
pub(super) fn samples() -> Vec<Op> {
    let positions = vec![(log(1, 0), 7, Hash([3; 32])), (log(1, 1), 0, Hash::ZERO)];
    let Op::Hold { id, name, classes, reason, .. } = hold(2, "all") else { panic!("a hold") };
    let audit = Target { class: Class::Audit, ..target(2, 300, &[1_023]) };
    vec![
        erase(1, vec![target(1, 4, &[0, 7, 900]), audit]),
        erased(1, [1_000, 2, 0]),
        hold(1, "case-7"),
        Op::Hold { id, name, from: None, to: Some(Timestamp(9)), classes, filter: String::new(), reason },
        Op::Release { id },
        Op::Retire { positions: vec![(log(1, 0), Class::Logs, 300), (log(1, 0), Class::Traces, u64::MAX)] },
        Op::ColdObjects { objects: vec![cold_objects(1, 0, 9, 0), cold_objects(1, 9, 300, 2)] },
        Op::ReplaceObjects { objects: vec![cold_objects(2, 0, 9, 1)] },
        Op::Expire { ranges: vec![ExpiredRange { log: log(1, 0), class: Class::Logs, seqs: 4..900 }] },
        Op::WithdrawLoss {
            accepted_at: Timestamp(7),
            ranges: vec![ExpiredRange { log: log(2, 0), class: Class::Logs, seqs: 4..9 }],
        },
        Op::Storage { version: 1, policy: StoragePolicy::default() },
        Op::Storage { version: 2, policy: limited_policy(true) },
        Op::Place { class: Class::Logs, version: 1, rule: None },
        Op::Place { class: Class::Traces, version: 2, rule: Some(placed(3)) },
        assign(1, 2),
        Op::AcceptLoss { ranges: vec![ExpiredRange { log: log(2, 0), class: Class::Logs, seqs: 4..900 }] },
        recovery(2, 4..900, 7),
        Op::erase_nothing(request(2), "case 2"),
        coverage(1, CoverageStep::Search(Search { filter: ") encrypted".to_owned(), classes: ClassSet::ALL })),
        coverage(1, CoverageStep::Searched { extent: Some(Extent::Second), removed: Vec::new() }),
        coverage(1, CoverageStep::Searched { extent: None, removed: vec![key(2), key(1)] }),
        coverage(1, CoverageStep::Unreached { obstacles: Vec::new() }),
        coverage(1, CoverageStep::Unreached { obstacles: vec!["object a is gone".to_owned()] }),
        coverage(1, CoverageStep::Cleaned { member: key(2), events: 7, held: 1 }),
        RemainsReport::Files(Vec::new()).about(request(1)),
        RemainsReport::Mentions(vec!["assets: 2".to_owned()]).about(request(1)),
        RemainsReport::LateFilter(Timestamp(7)).about(request(1)),
        table(TableStep::Declare { class: Class::Traces, location: "s3://lake/vigil".to_owned() }),
        table(TableStep::Searched { request: request(1) }),
        table(TableStep::Cleaned { request: request(1), events: 7, removed: 1, held: 2 }),
        table(TableStep::Forget),
        Op::Checkpoint { positions: positions.clone() },
        Op::Witness { node: key(1), positions },
    ]
}

#[test]
fn holds_and_their_releases_count_as_configuration() {
    assert_eq!(history(&[(0, hold(1, "case-7")), (0, Op::Release { id: hold_id(1) })]).configuration_records(), 2);
}

fn table(step: TableStep) -> Op {
    Op::Table { table: "7f0c5a1e".to_owned(), step }
}

fn any_table_step() -> impl Strategy<Value = TableStep> {
    prop_oneof![
        (prop::sample::select(&DATA[..]), 0..2u8)
            .prop_map(|(class, n)| TableStep::Declare { class, location: format!("s3://{n}") }),
        (0..2u8).prop_map(|id| TableStep::Searched { request: request(id) }),
        (0..3u64, 0..2u64, 0..2u64).prop_map(|(events, removed, held)| TableStep::Cleaned {
            request: request(0),
            events,
            removed,
            held
        }),
        Just(TableStep::Forget),
    ]
}

fn any_target() -> impl Strategy<Value = Target> {
    let offsets = prop::collection::btree_set(0..4u32, 1..4);
    (any_log(), 0..3u64, prop::sample::select(&DATA[..]), offsets).prop_map(|(log, seq, class, offsets)| Target {
        log,
        seq,
        class,
        offsets: offsets.into_iter().collect(),
    })
}

fn any_targets() -> impl Strategy<Value = Vec<Target>> {
    prop::collection::vec(any_target(), 0..3).prop_map(|mut targets| {
        targets.sort();
        targets.dedup_by_key(|target| (target.log, target.seq, target.class));
        targets
    })
}

fn any_standpoints() -> impl Strategy<Value = Vec<LogPrefix>> {
    prop::collection::btree_map(any_log(), 0..2u64, 0..2)
        .prop_map(|map| map.into_iter().map(|(log, blocks)| (log, blocks, Hash([1; 32]))).collect())
}

/// Generates arbitrary operations of the kinds tested here.
pub(super) fn any_evidence() -> impl Strategy<Value = Op> {
    prop_oneof![
        3 => (0..3u8, any_targets()).prop_map(|(id, targets)| erase(id, targets)),
        2 => (0..3u8, any::<[u8; 3]>()).prop_map(|(id, counts)| erased(id, counts.map(u64::from))),
        1 => (0..3u8, 0..2u8).prop_map(|(id, name)| hold(id, &format!("hold-{name}"))),
        1 => (0..3u8).prop_map(|id| Op::Release { id: hold_id(id) }),
        2 => (any_log(), 0..9u64).prop_map(|(log, blocks)| Op::Retire { positions: vec![(log, Class::Logs, blocks)] }),
        1 => (0..NODES, 0..3u64, 1..3u64, 0..3u64)
            .prop_map(|(n, from, blocks, erased)| Op::ColdObjects { objects: vec![cold_objects(n, from, from + blocks, erased)] }),
        1 => (any_log(), 10..20u64).prop_map(|(log, start)| {
            Op::Expire { ranges: vec![ExpiredRange { log, class: Class::Logs, seqs: start..start + 3 }] }
        }),
        1 => (1..3u32, proptest::option::of(2..4u8)).prop_map(|(version, copies)| Op::Place { class: Class::Logs, version, rule: copies.map(placed) }),
        1 => prop_oneof![
            (0..NODES, 0..3u64, 0..3u64).prop_map(|(n, start, copy)| recovery(n, start + 30..start + 33, copy)),
            (1..3u32, 2..4u8).prop_map(|(version, holder)| assign(version, holder)),
            (any_log(), 0..9u64).prop_map(|(log, start)| {
                let ranges = vec![ExpiredRange { log, class: Class::Logs, seqs: start..start + 2 }];
                Op::WithdrawLoss { accepted_at: Timestamp::MAX, ranges }
            }),
            (any_log(), 0..9u64).prop_map(|(log, start)| {
                Op::AcceptLoss { ranges: vec![ExpiredRange { log, class: Class::Logs, seqs: start..start + 3 }] }
            }),
        ],
        1 => (1..3u32, any::<bool>()).prop_map(|(version, relies)| Op::Storage { version, policy: limited_policy(relies) }),
        2 => (0..2u8, any_coverage_step()).prop_map(|(id, step)| coverage(id, step)),
        2 => any_table_step().prop_map(table),
        1 => any_standpoints().prop_map(|positions| Op::Checkpoint { positions }),
        1 => (0..NODES, any_standpoints()).prop_map(|(n, positions)| Op::Witness { node: key(n), positions }),
    ]
}

/// Returns every event named by the records that count in the full fold.
fn named(control: &Control, records: &[Record]) -> BTreeSet<(LogId, u64, Class, u32)> {
    let counted = records.iter().filter(|(place, _)| counts(control, control.rights(), place));
    let targets = counted.flat_map(|(_, record)| match &record.op {
        Op::Erase { targets, .. } => targets.clone(),
        _ => Vec::new(),
    });
    targets.flat_map(|t| t.offsets.into_iter().map(move |offset| (t.log, t.seq, t.class, offset))).collect()
}

fn events(request: &Request) -> impl Iterator<Item = (LogId, u64, Class, u32)> {
    request.bodies().flat_map(|(log, seq, class, offsets)| offsets.iter().map(move |o| (*log, seq, class, *o)))
}

proptest! {
    /// Compares the fold with a naive model that loops over all records.
    #[test]
    fn the_evidence_is_the_naive_model(records in any_records()) {
        let control = fold(&records);
        let counted: Vec<&Record> =
            records.iter().filter(|(place, _)| counts(&control, control.rights(), place)).collect();
        let expected = named(&control, &records);
        let erasures = control.erasures();
        for n in 0..NODES {
            for (epoch, seq, class) in (0..2).flat_map(|e| (0..3).flat_map(move |s| DATA.map(|class| (e, s, class)))) {
                let log = log(n, epoch);
                let here: Vec<u32> = (0..4).filter(|o| expected.contains(&(log, seq, class, *o))).collect();
                prop_assert_eq!(erasures.offsets(&log, seq, class), &here[..]);
            }
        }
        let by_request: BTreeSet<_> = erasures.requests().flat_map(|(_, request)| events(request)).collect();
        prop_assert_eq!(by_request, expected);
        for (log, blocks) in (0..NODES).flat_map(|n| [log(n, 0), log(n, 1)]).map(|log| (log, control.retired(&log, Class::Logs))) {
            let marks = counted.iter().filter_map(|(place, record)| match &record.op {
                Op::Retire { positions } if place.log.node == log.node => {
                    positions.iter().find(|(marked, _, _)| *marked == log).map(|mark| mark.2)
                }
                _ => None,
            });
            prop_assert_eq!(blocks, marks.max().unwrap_or(0));
        }
        for id in 0..3u8 {
            let placed = counted.iter().any(|(_, r)| matches!(&r.op, Op::Hold { id: stated, .. } if *stated == hold_id(id)));
            let released = counted.iter().any(|(_, r)| r.op == Op::Release { id: hold_id(id) });
            prop_assert_eq!(control.holds().is_active(&hold_id(id)), placed && !released);
        }
    }

    /// Incremental updates while a snapshot is held give the same state as a full fold.
    #[test]
    fn a_snapshot_stays_as_it_was(records in any_records(), more in any_records()) {
        let mut control = fold(&records);
        let snapshot = control.erasures().clone();
        for (place, record) in &more {
            control.insert(*place, record.clone());
            control.erasures();
        }
        let all = fold(records.iter().chain(&more));
        let first = fold(&records);
        prop_assert_eq!(control.erasures(), all.erasures());
        prop_assert_eq!(&snapshot, first.erasures());
    }

    #[test]
    fn a_request_of_any_size_is_written_in_records_that_fit(
        events in prop::collection::vec((any_log(), 0..3_000u64, 0..9u32), 0..6_000),
    ) {
        let event = |(log, seq, offset): &(LogId, u64, u32)| EventId { log: *log, seq: *seq, class: Class::Logs, offset: *offset };
        let ops = Op::erase(request(1), events.iter().map(event), "");
        let mut out = Records::new();
        let mut written = Vec::new();
        for op in &ops {
            write(&record(op.clone()), &mut out).expect("well formed");
            let Op::Erase { targets, .. } = op else { panic!("an erasure") };
            prop_assert!(targets.len() <= ERASE_BODIES_MAX);
            written.extend(targets.iter().flat_map(|t| t.offsets.iter().map(|o| (t.log, t.seq, *o))));
        }
        let expected: BTreeSet<_> = events.into_iter().collect();
        prop_assert_eq!(written, expected.into_iter().collect::<Vec<_>>());
    }
}

#[test]
fn the_longest_records_are_written() {
    let seen: Vec<_> = (0..1_024u16).map(|n| (far(n), u64::MAX)).collect();
    let offsets =
        |n: usize| if n.is_multiple_of(2) { vec![u32::MAX - 3, u32::MAX - 2, u32::MAX] } else { vec![u32::MAX] };
    let targets = (0..ERASE_BODIES_MAX).map(|n| Target {
        log: far(n as u16),
        seq: u64::MAX,
        class: Class::Logs,
        offsets: offsets(n),
    });
    let targets: Vec<_> = targets.collect();
    assert_eq!(targets.iter().map(|target| target.offsets.len()).sum::<usize>(), ERASE_IDS_MAX);
    let positions: Vec<_> = (0..2_048).map(|n| (far(n), u64::MAX, Hash([1; 32]))).collect();
    let marks = (0..2_048).map(|n| (far(n), Class::Logs, u64::MAX)).collect();
    let reason = "x".repeat(1_024);
    let erase = Op::Erase { request: request(1), targets, reason };
    for op in [erase, Op::Witness { node: key(1), positions }, Op::Retire { positions: marks }] {
        let record = ControlRecord { seen: seen.clone(), ..record(op) };
        let mut out = Records::new();
        write(&record, &mut out).expect("it fits");
        assert_eq!(read(&out)[0].record, record);
    }
}

fn far(n: u16) -> LogId {
    LogId { node: key(1), epoch: Epoch([&n.to_be_bytes()[..], &[0xff; 14]].concat().try_into().expect("16 bytes")) }
}

#[test]
fn meaningless_records_are_malformed() {
    let bad = [
        erase(1, vec![target(1, 0, &[])]),
        erase(1, vec![target(1, 0, &[3, 3])]),
        erase(1, vec![target(1, 1, &[3]), target(1, 0, &[3])]),
        erase(1, vec![Target { class: Class::Control, ..target(1, 0, &[3]) }]),
        erase(1, vec![target(1, 0, &(0..4_097).collect::<Vec<_>>())]),
        erased(1, [u64::MAX, 0, 0]),
        hold(1, "a b"),
        Op::Retire { positions: vec![(log(0, 0), Class::Control, 1)] },
        Op::Retire { positions: vec![(log(0, 1), Class::Logs, 1), (log(0, 0), Class::Logs, 1)] },
        Op::Checkpoint { positions: vec![(log(0, 0), 1, Hash::ZERO); 2] },
        Op::ColdObjects { objects: vec![ColdObject { bytes: u64::MAX, ..cold_objects(0, 0, 9, 0) }] },
        Op::ColdObjects { objects: vec![ColdObject { records: u64::MAX, ..cold_objects(0, 0, 9, 0) }] },
        Op::ColdObjects { objects: vec![cold_objects(0, 0, 9, u64::MAX)] },
    ];
    let mut control = history(&[(0, admit(1))]);
    for op in bad {
        assert!(write(&record(op.clone()), &mut Records::new()).is_err(), "{op:?}");
        assert!(control.admissible(&key(0), &op).is_err(), "{op:?}");
        assert!(!control.insert(place(0, 0, 9), record(op)));
    }
}

#[test]
fn an_erasure_beyond_the_end_of_its_log_does_not_count() {
    let ops = [(0, admit(1)), (1, erase(1, vec![target(0, 4, &[1])])), (1, erase(2, vec![target(0, 5, &[1])]))];
    let mut control = history(&ops);
    assert_eq!(control.erasures().requests().count(), 2);
    assert!(control.insert(place(0, 0, 7), record(remove(1, 1))));
    let requests: Vec<_> = control.erasures().requests().map(|(id, _)| *id).collect();
    assert_eq!(requests, [request(1)]);
    assert_eq!(control.erasures().offsets(&log(0, 0), 5, Class::Logs), [] as [u32; 0]);
    assert_eq!(control.erasures().offsets(&log(0, 0), 4, Class::Logs), [1]);
}

#[test]
fn a_request_uses_its_first_record_and_a_receipt_its_latest() {
    let at = |at: i64, op: Op| ControlRecord { at: Timestamp(at), ..record(op) };
    let first = erase(1, vec![target(0, 4, &[1, 2])]);
    let second = erase(1, vec![target(0, 4, &[2, 9])]);
    let mut control = history(&[(0, admit(1))]);
    control.insert(place(0, 0, 5), at(50, second));
    control.erasures();
    control.insert(place(0, 0, 3), at(30, first));
    control.insert(place(1, 0, 9), at(90, erased(1, [3, 0, 0])));
    control.insert(place(1, 0, 8), at(80, erased(1, [2, 0, 1])));
    let request = control.erasures().request(&RequestId([1; 16])).expect("known");
    assert_eq!((request.by, request.at, request.events()), (key(0), Timestamp(30), 3));
    assert_eq!(request.body_after(None), Some((&log(0, 0), 4, Class::Logs, &[1, 2, 9][..])));
    assert_eq!(request.body_after(Some((log(0, 0), 4, Class::Logs))), None);
    let receipt = control.erasures().receipts(&RequestId([1; 16]))[&key(1)];
    assert_eq!((receipt.at, receipt.destroyed, receipt.accounted()), (Timestamp(90), 3, 3));
    let event = EventId { log: log(0, 0), seq: 4, class: Class::Logs, offset: 9 };
    assert!(control.erasures().contains(&event));
    assert!(!control.erasures().contains(&EventId { offset: 3, ..event }));
}

#[test]
fn a_hold_released_stays_released() {
    let mut control = history(&[(0, admit(1)), (1, Op::Release { id: hold_id(1) }), (0, hold(1, "a"))]);
    assert_eq!(control.holds().active().count(), 0);
    assert_eq!(
        control.admissible(&key(0), &hold(1, "b")),
        Err(ControlError::Malformed("a legal hold with this id exists"))
    );
    assert!(control.insert(place(0, 0, 9), record(hold(2, "c"))));
    assert_eq!(control.holds().active().map(|hold| hold.name.as_str()).collect::<Vec<_>>(), ["c"]);
    assert_eq!(control.admissible(&key(1), &Op::Release { id: hold_id(2) }), Ok(()));
    let unknown = control.admissible(&key(1), &Op::Release { id: hold_id(1) });
    assert_eq!(unknown, Err(ControlError::UnknownHold(hold_id(1))));
}

#[test]
fn an_author_retires_its_own_logs_alone() {
    let retire = |n| Op::Retire { positions: vec![(log(n, 0), Class::Logs, 5)] };
    let mut control = history(&[(0, admit(1)), (1, retire(1))]);
    assert!(!control.insert(place(0, 0, 9), record(retire(1))));
    assert_eq!(control.retired(&log(1, 0), Class::Logs), 5);
    assert_eq!(control.retired(&log(1, 0), Class::Audit), 0);
    assert_eq!(control.marked().collect::<Vec<_>>(), [(log(1, 0), Class::Logs)]);
    assert_eq!(control.retired(&log(1, 0), Class::Logs), 5);
    assert!(control.admissible(&key(0), &retire(1)).is_err());
    assert_eq!(control.admissible(&key(0), &retire(0)), Ok(()));
}

#[test]
fn a_witness_repeats_another_nodes_checkpoint() {
    let positions = vec![(log(0, 0), 7, Hash([3; 32]))];
    let checkpoint = Op::Checkpoint { positions: positions.clone() };
    let witness = |node, positions: &[LogPrefix]| Op::Witness { node, positions: positions.to_vec() };
    let other = [(log(0, 0), 7, Hash([4; 32]))];
    let control = history(&[
        (0, admit(1)),
        (0, admit(2)),
        (0, checkpoint),
        (0, witness(key(0), &positions)),
        (1, witness(key(0), &positions)),
        (2, witness(key(0), &other)),
        (3, witness(key(0), &positions)),
    ]);
    let checkpoints = control.checkpoints();
    assert_eq!(checkpoints.len(), 1);
    assert_eq!((checkpoints[0].by, checkpoints[0].positions), (key(0), &positions[..]));
    let stated = Witnessed { at: Timestamp(1), place: place(1, 0, 0) };
    assert_eq!(*checkpoints[0].witnesses, BTreeMap::from([(key(1), stated)]));
    assert_eq!(control.admissible(&key(2), &witness(key(0), &positions)), Ok(()));
    assert!(control.admissible(&key(2), &witness(key(1), &positions)).is_err());
    assert!(control.admissible(&key(2), &witness(key(0), &other)).is_err());
}

#[test]
fn the_object_with_more_erasures_wins_until_it_expires() {
    let list = |objects: &[ColdObject]| Op::ColdObjects { objects: objects.to_vec() };
    let mut control = history(&[
        (0, list(&[cold_objects(0, 0, 4, 1)])),
        (0, list(&[cold_objects(0, 0, 4, 0), cold_objects(0, 4, 9, 0)])),
    ]);
    assert!(!control.insert(place(0, 0, 9), record(list(&[cold_objects(1, 0, 4, 0)]))), "nobody lists another's log");
    let listed: Vec<(u64, u64)> = control.cold_objects().map(|object| (object.until, object.erased)).collect();
    assert_eq!(listed, [(4, 1), (9, 0)]);
    let until = |from| control.cold_storage_until(&log(0, 0), Class::Logs, from);
    assert_eq!([0, 5, 9, 20].map(until), [9, 9, 9, 20]);
    assert!(control.insert(place(0, 0, 10), record(Op::Retire { positions: vec![(log(0, 0), Class::Logs, 4)] })));
    assert_eq!(control.cold_objects().count(), 1);
}

#[test]
fn a_rewritten_object_of_a_removed_member_does_not_end_an_erasure() {
    let rewritten = vec![cold_objects(1, 0, 4, 1)];
    let mut control = history(&[(0, erase(1, vec![target(1, 2, &[0])]))]);
    let progress = |control: &Control| control.removed_progress(&request(1), &key(1), &rewritten);
    assert_eq!(progress(&control), Some(RemovedProgress::Uncleaned(rewritten.clone())));

    let cleaned = coverage(1, CoverageStep::Cleaned { member: key(1), events: 1, held: 0 });
    assert!(control.insert(place(0, 0, 9), record(cleaned)));
    assert_eq!(progress(&control), Some(RemovedProgress::Cleaned { held: 0 }));
}

/// Returns the records of a search that node 0 opens and confirms, and the one in which node 1 names another match.
fn search_with_a_late_match() -> (Vec<Record>, Record) {
    let search = CoverageStep::Search(Search { filter: "a".to_owned(), classes: ClassSet::ALL });
    let ops = [admit(1), admit(2), erase(1, vec![target(0, 9, &[0])]), coverage(1, search), erased(1, [1, 0, 0])];
    let opened = ops.into_iter().zip(0..).map(|(op, seq)| (place(0, 0, seq), record(op))).collect();
    (opened, (place(1, 0, 0), record(erase(1, vec![target(0, 9, &[1])]))))
}

/// Returns a record whose author had seen the first block of node `n`.
fn after_first_of(n: u8, op: Op) -> ControlRecord {
    ControlRecord { seen: vec![(log(n, 0), 1)], ..record(op) }
}

fn is_final(records: &[Record]) -> bool {
    fold(records).final_receipt(&request(1), &key(0)).is_some()
}

#[test]
fn a_search_is_not_done_while_its_end_has_overtaken_a_match() {
    let report = coverage(1, CoverageStep::Searched { extent: Some(Extent::Cluster), removed: Vec::new() });
    for end in [report, erase_filter()] {
        let direct = vec![(place(2, 0, 0), after_first_of(1, end.clone()))];
        let through_another_log =
            vec![(place(2, 0, 0), after_first_of(1, rename(2, "two"))), (place(2, 1, 0), after_first_of(2, end))];
        for overtaking in [direct, through_another_log] {
            let (mut records, late_match) = search_with_a_late_match();
            records.extend(overtaking);
            assert!(!is_final(&records), "the match is unknown");
            records.push(late_match);
            assert!(!is_final(&records), "the match is not erased");
            records.push((place(0, 0, 5), record(erased(1, [2, 0, 0]))));
            assert!(is_final(&records));
        }
    }
}

#[test]
fn a_lost_record_delays_a_search_only_until_all_members_confirm_its_end() {
    let (mut records, _lost) = search_with_a_late_match();
    records.push((place(2, 0, 0), after_first_of(3, erase_filter())));
    for member in 0..3 {
        assert!(!is_final(&records));
        let receipt = Op::Erased { request: closing_request(&request(1)), destroyed: 1, absent: 0, held: 0 };
        records.push((place(member, 0, 5), record(receipt)));
    }
    assert!(is_final(&records));
}

#[test]
fn a_search_waits_for_the_erasures_that_came_before_its_report() {
    let search = CoverageStep::Search(Search { filter: "a".to_owned(), classes: ClassSet::one(Class::Logs) });
    let report = CoverageStep::Searched { extent: Some(Extent::Cluster), removed: Vec::new() };
    let of_audit = Target { class: Class::Audit, ..target(0, 9, &[0]) };
    let ops = [
        admit(1),
        coverage(1, search),
        erase(2, vec![target(0, 9, &[0])]),
        erase(3, vec![of_audit]),
        erased(2, [1, 0, 0]),
        coverage(1, report),
        erase(4, vec![target(0, 9, &[1])]),
    ];
    let mut records: Vec<Record> = ops.into_iter().zip(0..).map(|(op, seq)| (place(0, 0, seq), record(op))).collect();
    let awaited =
        |records: &[Record], member| fold(records).unfinished_erasures().before(&request(1)).remove(&key(member));
    assert_eq!([awaited(&records, 0), awaited(&records, 1)], [None, Some(request(2))]);

    records.push((place(1, 0, 0), record(erased(2, [1, 0, 0]))));
    assert_eq!(awaited(&records, 1), None);
}

/// Closes the search of request 1.
fn erase_filter() -> Op {
    Op::Erase { request: closing_request(&request(1)), targets: vec![target(0, 8, &[0])], reason: "done".to_owned() }
}

/// A recovery of blocks of a member's log, whose copies are in one block of the first log of member 1.
fn recovery(member: u8, seqs: std::ops::Range<u64>, copy: u64) -> Op {
    Op::Recover {
        originals: vec![ExpiredRange { log: log(member, 0), class: Class::Logs, seqs }],
        copies: ExpiredRange { log: log(1, 0), class: Class::Logs, seqs: copy..copy + 1 },
    }
}
