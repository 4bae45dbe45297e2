//! Tests that packed data reads back exactly as signed, or not at all.

use std::path::Path;

use vigil_crdt::Commit;
use vigil_crdt::control::{Control, ControlRecord, Op, RecordPosition};
use vigil_crdt::testing::{Author, CLUSTER, records};
use vigil_crdt_rocksdb::{Options, RocksStore};
use vigil_model::{EventId, Records, RequestId};

use super::object::{ObjectName, Opened, describe, name, open};
use super::*;
use crate::InvalidObject;

const BLOCKS: u64 = 12;
const RECORDS: u64 = 100;

/// A log in which every third block has no body of class logs.
fn log(dir: &Path) -> (RocksStore, Author) {
    let store = RocksStore::open(dir, &Options::default()).expect("an empty directory");
    let mut author = Author::new(1, 1);
    for n in 0..BLOCKS {
        let class = if n % 3 == 0 { Class::Audit } else { Class::Logs };
        // Events that are dated after their arrival would age from the arrival.
        author.set_clock(Timestamp::from_millis(((n + 1) * RECORDS * 1_000) as i64));
        let block = author.seal(class, &records(n * RECORDS..(n + 1) * RECORDS));
        let blocks = vec![block.pack(&store, n + 1)];
        store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
    }
    (store, author)
}

fn pack(store: &RocksStore, packer: &mut Packer, from: u64, limits: &Limits) -> Option<Packed> {
    let erasures = Erasures::default();
    let legal_holds = LegalHolds::default();
    let head = &store.log_heads()[0];
    let erasure_filter = ErasureFilter { erasures: &erasures, legal_holds: &legal_holds };
    packer.next(store, (head, Class::Logs, from), limits, &erasure_filter).expect("a sound log")
}

fn packer(author: &Author) -> Packer {
    Packer { cluster: CLUSTER, node: author.log().node, layout: Layout::Any, trees: BTreeMap::new() }
}

fn unpacked(store: &RocksStore, opened: &Opened) -> Vec<Records> {
    let bodies = opened.frames.iter().flat_map(|frame| &frame.bodies);
    let packed = bodies.map(|(class, body)| match body {
        WireBody::Encoded(bytes) => store.decode(*class, bytes).expect("a body").1,
        WireBody::Plain { .. } => panic!("bodies travel as they rest"),
    });
    packed.collect()
}

#[test]
fn objects_follow_one_another_and_hold_all_that_is_old() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let (store, author) = log(dir.path());
    let mut first = packer(&author);
    let mut again = packer(&author);
    // The last block is not old yet.
    let before = Timestamp::from_millis(((BLOCKS - 1) * RECORDS * 1_000) as i64);
    let limits = Limits { before, waited: Timestamp::MAX, bytes: 6_000 };
    let mut from = 0;
    let mut objects = 0;
    let mut found = Vec::new();
    while let Some(Packed { listed, bytes }) = pack(&store, &mut first, from, &limits) {
        let same = pack(&store, &mut again, from, &limits).expect("the same");
        assert_eq!((same.listed, &same.bytes), (listed, &bytes), "the same blocks are the same object");
        assert_eq!(listed.from, from);
        let opened = open(&store, &listed, &bytes).expect("what was packed");
        found.extend(unpacked(&store, &opened));
        from = listed.until;
        objects += 1;
        again = packer(&author);
    }
    assert!(objects > 1, "{objects}");
    assert_eq!(from, BLOCKS - 1);
    let old = (0..BLOCKS - 1).filter(|n| n % 3 != 0).map(|n| records(n * RECORDS..(n + 1) * RECORDS));
    assert_eq!(found, old.collect::<Vec<_>>());
    let waits = Limits { waited: Timestamp::MIN, bytes: 1 << 20, ..limits };
    assert!(pack(&store, &mut packer(&author), 0, &waits).is_none(), "what is small waits");
}

/// Of two objects with the same blocks, the higher hash is listed. When that was the damaged one, it used to be
/// rewritten forever.
#[test]
fn the_replacement_of_a_damaged_object_is_listed() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let (store, author) = log(dir.path());
    let limits = Limits { before: Timestamp::MAX, waited: Timestamp::MAX, bytes: 1 << 20 };
    let Packed { listed, bytes } = pack(&store, &mut packer(&author), 0, &limits).expect("all of it");
    let erasures = Erasures::default();
    let legal_holds = LegalHolds::default();
    let erasure_filter = ErasureFilter { erasures: &erasures, legal_holds: &legal_holds };
    let again = |cluster| {
        let mut packer = Packer { cluster, ..packer(&author) };
        packer.again(&store, (&store.log_heads()[0], &listed), &Bodies::new(), &erasure_filter).expect("a sound log")
    };
    assert_eq!(again(CLUSTER).bytes, bytes);
    for joined in 0..16 {
        let packed = again(ClusterId([joined; 32]));
        assert!(packed.listed.hash > listed.hash, "{joined}");
        assert!(open(&store, &packed.listed, &packed.bytes).is_ok());
    }
}

#[test]
fn an_object_is_not_written_again_from_a_part_of_its_bodies() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let (store, author) = log(dir.path());
    let limits = Limits { before: Timestamp::MAX, waited: Timestamp::MAX, bytes: 1 << 20 };
    let Packed { listed, bytes } = pack(&store, &mut packer(&author), 0, &limits).expect("all of it");
    let erasures = Erasures::default();
    let legal_holds = LegalHolds::default();
    let erasure_filter = ErasureFilter { erasures: &erasures, legal_holds: &legal_holds };
    let again =
        |imported: &Bodies| packer(&author).again(&store, (&store.log_heads()[0], &listed), imported, &erasure_filter);
    let opened = open(&store, &listed, &bytes).expect("what was packed");
    let mut imported: Bodies = opened.bodies(Class::Logs).map(|(seq, _, packed)| (seq, packed.to_vec())).collect();
    for floor in [2, BLOCKS] {
        store
            .retire(&author.log(), Class::Logs, &vigil_crdt::testing::prefix(floor), vigil_crdt::Deletion::Planned)
            .expect("there is room");
        assert!(again(&Bodies::new()).is_err(), "{floor}");
    }
    assert_eq!(again(&imported).expect("all bodies came").bytes, bytes);
    let (with_hole, _) = erase(&store, Class::Logs, &imported[&1], &[7], &legal_holds).expect("a body");
    imported.insert(1, with_hole);
    assert!(again(&imported).is_err(), "this erasure was not requested");
}

#[test]
fn a_modified_object_is_rejected() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let (store, author) = log(dir.path());
    let limits = Limits { before: Timestamp::MAX, waited: Timestamp::MAX, bytes: 1 << 20 };
    let Packed { listed, bytes } = pack(&store, &mut packer(&author), 0, &limits).expect("all of it");
    for at in (0..bytes.len()).step_by(bytes.len() / 40) {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        assert!(open(&store, &listed, &changed).is_err(), "byte {at}");
        // Even a listing that matches the modified object does not make it valid.
        let lied = ColdObject { hash: object::hash(&changed), ..listed };
        assert!(open(&store, &lied, &changed).is_err(), "byte {at}, as listed");
    }
}

#[test]
fn an_erased_record_leaves_a_hole_that_verifies() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let (store, _) = log(dir.path());
    let packed = store.encoded(BlockRef { log: store.log_heads()[0].number, seq: 1 }, Class::Logs, Layout::Frames);
    let packed = packed.expect("a sound log").expect("a body").0;
    let (left, erased) = erase(&store, Class::Logs, &packed, &[7, 9], &LegalHolds::default()).expect("a body");
    assert_eq!(erased, 2);
    let again = erase(&store, Class::Logs, &left, &[7], &LegalHolds::default()).expect("a body");
    assert_eq!(again, (left.clone(), 2), "it was erased already");
    let (salts, records) = store.decode(Class::Logs, &left).expect("a body with holes");
    let header =
        store.header(BlockRef { log: store.log_heads()[0].number, seq: 1 }).expect("a sound log").expect("there");
    let claimed = header.header.body(Class::Logs).expect("a body");
    assert_eq!(body::verify(claimed, &records, &salts), Ok(()));
    assert!(records.is_erased(7) && !records.is_erased(8));
}

/// Returns the erasures after a node requested that these records of a block be destroyed.
fn requested_erasures(author: &Author, seq: u64, offsets: &[u32]) -> Erasures {
    let log = author.log();
    let mut control = Control::new(Control::cluster_of(&log.node));
    let events = offsets.iter().map(|offset| EventId { log, seq, class: Class::Logs, offset: *offset });
    let op = Op::erase(RequestId([1; 16]), events, "").remove(0);
    control
        .insert(RecordPosition { log, seq: 99, offset: 0 }, ControlRecord { seen: Vec::new(), at: Timestamp(0), op });
    control.erasures().clone()
}

/// Otherwise the list would prefer the object that the new one replaces.
#[test]
fn earlier_erasures_count_after_their_request_is_void() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let (store, author) = log(dir.path());
    let limits = Limits { before: Timestamp::MAX, waited: Timestamp::MAX, bytes: 1 << 20 };
    let Packed { listed, bytes } = pack(&store, &mut packer(&author), 0, &limits).expect("all of it");
    let mut frames = open(&store, &listed, &bytes).expect("what was packed").frames;
    let mut erase_now = |seq, offsets: &[u32]| {
        let erasures = requested_erasures(&author, seq, offsets);
        let legal_holds = LegalHolds::default();
        let erasure_filter = ErasureFilter { erasures: &erasures, legal_holds: &legal_holds };
        erase_all(&store, &listed.log, &mut frames, &erasure_filter).expect("sound bodies")
    };
    assert_eq!(erase_now(1, &[3, 4, 5]), Some(3));
    assert_eq!(erase_now(2, &[7]), Some(4));
    assert_eq!(erase_now(2, &[7]), None, "nothing is to be written again");
}

#[test]
fn an_object_proves_itself_where_its_blocks_are_not_held() {
    let [dir, other] = [0, 1].map(|_| tempfile::tempdir().expect("a place for tests"));
    let (store, author) = log(dir.path());
    let empty = RocksStore::open(other.path(), &Options::default()).expect("an empty directory");
    let limits = Limits { before: Timestamp::MAX, waited: Timestamp::MAX, bytes: 6_000 };
    let Packed { listed, mut bytes } = pack(&store, &mut packer(&author), 0, &limits).expect("there is enough");
    let named = ObjectName::parse(&name(&listed)).expect("its own name");
    for store in [&store, &empty] {
        assert_eq!(describe(store, &named, &bytes).expect("a sound object"), listed);
        assert!(open(store, &listed, &bytes).is_ok());
        let longer = ObjectName { until: named.until + 1, ..named };
        assert!(matches!(describe(store, &longer, &bytes), Err(InvalidObject::OtherBlocks)));
    }
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    assert!(describe(&empty, &named, &bytes).is_err());
}
