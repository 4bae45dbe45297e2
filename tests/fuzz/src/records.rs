//! The records that members interpret for each other: control records and samples.

use std::ops::ControlFlow;
use std::sync::{Arc, LazyLock};

use vigil_crdt::control::{
    self, Change, Choice, ColdObject, Control, ControlRecord, CoverageStep, ExpiredRange, Extent, Op, PlacementRule,
    Profile, RecordPosition, RemainsReport, Role, Scope, StoragePolicy, TableStep, Target, TokenId,
};
use vigil_crdt::testing::Author;
use vigil_metrics::index::{DecodedBody, IndexReader, SharedIndex};
use vigil_metrics::writer::{WriteContext, Writer, WriterSettings};
use vigil_metrics::{Exemplar, Point, Samples, SeriesReader};
use vigil_model::{
    BlockRef, Class, ClassSet, EventId, Hash, HoldId, LogId, LogNumber, Record, RecordBuilder, Records, RequestId,
};
use vigil_promql::{Bucket, Histogram, Selection, Storage};
use vigil_respond::{Case, EndReason, Ending, Entry, Excerpt, Incidents};

use crate::{NOW, SEPARATOR, parts};

/// The logs of a founder and of a second node.
static LOGS: LazyLock<[LogId; 2]> = LazyLock::new(|| [1, 2].map(|node| Author::new(node, 1).log()));

/// Keeps the parts of an input that can be records.
fn split(input: &[u8]) -> Records {
    let mut bytes = Vec::new();
    let mut ends = Vec::new();
    for part in parts(input).filter(|part| Record::view(part).is_some()) {
        bytes.extend(part);
        ends.push(bytes.len() as u32);
    }
    Records::from_parts(bytes, ends).expect("the ends ascend")
}

fn join(records: &Records) -> Vec<u8> {
    Vec::from_iter(records.iter_raw()).join(SEPARATOR.as_bytes())
}

fn sample_operations() -> Vec<Op> {
    let [log, other] = *LOGS;
    let class = Class::Logs;
    let hash = Hash([3; 32]);
    let request = RequestId([1; 16]);
    let text = || "a".to_owned();
    let object =
        ColdObject { log, class, from: 0, until: 9, records: 90, erased: 1, first: NOW, last: NOW, bytes: 700, hash };
    let rule = PlacementRule { copies: 2, across_sites: true, restore_after_ms: 60_000 };
    let policy = StoragePolicy { max_age_ms: [(class, 86_400_000)].into(), site: text(), ..StoragePolicy::default() };
    let id = HoldId([2; 16]);
    vec![
        Op::Admit { node: other.node, name: text(), profile: Profile::Edge, adopted: Vec::new(), restricted: false },
        Op::Remove { node: other.node, positions: vec![(other, 300)], reason: text() },
        Op::Void { node: other.node, positions: vec![(other, 2)] },
        Op::Stored { node: other.node, positions: vec![(other, 400)] },
        Op::Stolen { node: other.node },
        Op::Rename { node: log.node, name: text() },
        Op::Addresses { addresses: vec!["192.0.2.1:7701".to_owned()] },
        Op::CreateToken {
            id: TokenId::of(&hash),
            hash,
            name: text(),
            role: Role::Reader,
            scope: Scope::default(),
            expires: Some(NOW),
        },
        Op::RevokeToken { id: TokenId::of(&hash) },
        Op::Erase { request, targets: vec![Target { log, seq: 4, class, offsets: vec![0, 7] }], reason: text() },
        Op::Erased { request, destroyed: 1, absent: 1, held: 0 },
        Op::Coverage {
            request,
            step: CoverageStep::Searched { extent: Some(Extent::Second), removed: vec![other.node] },
        },
        RemainsReport::Files(vec![text()]).about(request),
        Op::Hold {
            id,
            name: text(),
            from: Some(NOW),
            to: None,
            classes: ClassSet::one(class),
            filter: text(),
            reason: text(),
        },
        Op::Release { id },
        Op::Retire { positions: vec![(log, class, 300)] },
        Op::Expire { ranges: vec![ExpiredRange { log, class, seqs: 4..900 }] },
        Op::Recover {
            originals: vec![ExpiredRange { log, class: Class::Logs, seqs: 4..900 }],
            copies: ExpiredRange { log, class: Class::Logs, seqs: 901..999 },
        },
        Op::ColdObjects { objects: vec![object] },
        Op::Storage { version: 1, policy },
        Op::Place { class, version: 1, rule: Some(rule) },
        Op::Table { table: text(), step: TableStep::Declare { class, location: text() } },
        Op::Checkpoint { positions: vec![(log, 7, hash)] },
        Op::Witness { node: other.node, positions: vec![(other, 7, hash)] },
        Op::Change { kind: text(), changes: vec![Change { document: text(), bytes: [1].into() }].into() },
        Op::Activate {
            kind: text(),
            order: NOW,
            choices: vec![Choice { document: text(), version: Some(hash) }].into(),
        },
    ]
}

pub(crate) fn control_seeds() -> Vec<Vec<u8>> {
    let mut all = Records::new();
    for op in sample_operations() {
        let record = ControlRecord { seen: vec![(LOGS[1], 1)], at: NOW, op };
        control::write(&record, &mut all).expect("it is well formed");
    }
    // Neighbours are about the same subject.
    (2..=all.len()).map(|end| join(&all.slice(end - 2..end))).collect()
}

/// Records that can be read give the same members and tokens in any order.
pub(crate) fn control(input: &[u8]) {
    let entries = control::read(&split(input));
    let forwards = fold(entries.iter());
    let backwards = fold(entries.iter().rev());
    assert_eq!(forwards.members(), backwards.members());
    assert_eq!(forwards.tokens(), backwards.tokens());
}

pub(crate) fn incident_seeds() -> Vec<Vec<u8>> {
    let case = Case::imagined([("host".to_owned(), "web-1".to_owned())].into(), Vec::new());
    let ended = Case { ending: Ending::ended(NOW, EndReason::RuleChanged), ..case.clone() };
    let mut all = Records::new();
    for entry in [Entry::Labels(Excerpt::of(&case).into()), Entry::State(case.into()), Entry::State(ended.into())] {
        let mut fields = RecordBuilder::new();
        entry.write(&mut fields);
        all.push(&mut fields, entry.at(), false).expect("it is small");
    }
    vec![join(&all)]
}

/// The records of incidents that can be read give the same ids in any order.
pub(crate) fn incidents(input: &[u8]) {
    let entries: Vec<Entry> = split(input).iter().flatten().filter_map(|record| Entry::read(&record)).collect();
    let ids = |entries: &mut dyn Iterator<Item = &Entry>| {
        let mut incidents = Incidents::default();
        let record = EventId { log: LOGS[0], seq: 0, class: Class::Findings, offset: 0 };
        entries.for_each(|entry| incidents.enter(record, entry.clone(), NOW));
        Vec::from_iter(incidents.all(NOW).iter().map(|incident| incident.id))
    };
    assert_eq!(ids(&mut entries.iter()), ids(&mut entries.iter().rev()));
}

fn fold<'a>(entries: impl Iterator<Item = &'a control::Entry>) -> Control {
    let founder = LOGS[0].node;
    let mut control = Control::new(Control::cluster_of(&founder));
    control.introduce(&founder);
    for entry in entries {
        let log = if entry.offset % 3 == 2 { LOGS[1] } else { LOGS[0] };
        control.insert(RecordPosition { log, seq: 10 + u64::from(entry.offset), offset: 0 }, entry.record.clone());
    }
    control
}

pub(crate) fn sample_seeds() -> Vec<Vec<u8>> {
    let now = NOW.millis();
    let mut samples = Samples::default();
    let series = samples.add_series(&mut [("__name__", "up"), ("job", "a")]).expect("it has a name");
    samples.add_float(series, now - 15_000, 1.0);
    samples.add_float(series, now, -2.5);
    let value = Histogram { count: 2.0, positive: vec![Bucket { index: 1, count: 2.0 }], ..Histogram::default() };
    samples.histograms.push(Point { series, time: now - 1, value, start_time: now - 60_000 });
    let labels = [("trace_id".to_owned(), "a1".to_owned())].into();
    samples.exemplars.push((series, Exemplar { labels, time: now, value: 0.5 }));

    let mut writer = Writer::new(WriterSettings::default(), [1; 32]);
    writer.renumber(Writer::hour_of(now), 0);
    let write = writer.write(&samples, WriteContext { allows_histories: &|| true, now, scrub: &|_| () });
    let mut all = Records::new();
    write.stages.iter().flatten().for_each(|records| all.append(records));
    vec![join(&all)]
}

/// Indexes definitions and batches of samples, and reads them back.
pub(crate) fn samples(input: &[u8]) {
    let records = split(input);
    let index = SharedIndex::default();
    index.write().add(&DecodedBody::new(BlockRef { log: LogNumber(0), seq: 9 }, &records, None));
    let reader = IndexReader::new(index, Arc::new(|_, _| None), Vec::new());
    let all = Selection::new(&[], i64::MIN, i64::MAX);
    let _ = reader.select(&all, &mut |_| ControlFlow::Continue(()));
    let _ = reader.exemplars(&all);
    let _ = reader.metadata(&all);
}
