//! Tests that an index never rules out an object with a match, and rules out most others after reading little.

use std::cell::Cell;
use std::convert::Infallible;
use std::ops::Range;

use ed25519_dalek::SigningKey;
use vigil_index::Prune;
use vigil_model::{Hash, NodeId, RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Matcher, TimeRange, parse};

use super::build::Builder;
use super::format::UnusableIndex;
use super::lookup::{IndexCache, LookupError, StoredIndex};
use crate::object::ObjectName;

const OBJECT: Hash = Hash([1; 32]);
const HOUR_MS: i64 = 3_600_000;

fn id(n: u64) -> String {
    Hash::of("test", &n.to_le_bytes()).to_hex()[..32].to_owned()
}

/// Even events are in the first hour of 1970, and odd ones in the tenth.
fn body(numbers: Range<u64>) -> Records {
    let mut records = Records::new();
    let mut fields = RecordBuilder::new();
    for n in numbers {
        let message =
            format!("Payment {} of order {n} from 10.0.{}.7 x{}y", ["accepted", "declined"][n as usize % 2], n % 9, n);
        fields.clear();
        fields.push("message", Value::Str(&message));
        fields.push("request", Value::Str(&id(n)));
        fields.push("status", Value::Int(200 + n as i64 % 3));
        records.push(&mut fields, Timestamp::from_millis(n as i64 % 2 * 9 * HOUR_MS), false).expect("small");
    }
    records
}

fn index(bodies: &[Records]) -> Vec<u8> {
    let mut builder = Builder::new(bodies.iter().map(|body| body.bytes().len()).sum());
    bodies.iter().for_each(|body| builder.add(body));
    builder.finish(OBJECT).write(&SigningKey::from_bytes(&[7; 32]))
}

/// An index in memory that counts the bytes read.
struct Probe {
    bytes: Vec<u8>,
    read: Cell<usize>,
    cache: IndexCache,
    object: Hash,
    is_trusted: bool,
}

impl Probe {
    fn of(bytes: Vec<u8>) -> Probe {
        Probe { bytes, read: Cell::new(0), cache: IndexCache::default(), object: OBJECT, is_trusted: true }
    }

    fn ask(&self, filter: &str, time: &TimeRange) -> Result<bool, LookupError<Infallible>> {
        let read = |range: Range<usize>| {
            let part = &self.bytes[range.start.min(self.bytes.len())..range.end.min(self.bytes.len())];
            self.read.set(self.read.get() + part.len());
            Ok(part.to_vec())
        };
        let may_sign = |_: &NodeId| self.is_trusted;
        let index = StoredIndex { object: self.object, read: &read, may_sign: &may_sign, cache: &self.cache };
        let prune = Prune::of(&parse(filter, Timestamp(0)).expect(filter).filter);
        index.may_match(&prune, time).map(|(may_match, _)| may_match)
    }

    fn may_match(&self, filter: &str) -> bool {
        self.ask(filter, &TimeRange::ALL).expect("a sound index")
    }
}

#[test]
fn what_is_in_the_object_is_never_ruled_out_and_little_else_is_admitted() {
    let bodies: Vec<Records> = (0..20).map(|n| body(n * 500..(n + 1) * 500)).collect();
    let probe = Probe::of(index(&bodies));
    assert!(!probe.may_match(&id(99_999)));
    assert!(probe.read.get() < probe.bytes.len() / 4, "{} of {}", probe.read.get(), probe.bytes.len());
    let before = probe.read.get();
    assert!(!probe.may_match(&id(99_999)) && probe.read.get() == before, "the parts are cached");

    for n in (0..10_000).step_by(37) {
        for filter in [format!("request:={}", id(n)), format!("\"order {n}\""), format!("x{n}y")] {
            assert!(probe.may_match(&filter), "{filter}");
        }
    }
    let present =
        ["DECLINED", "decl*", "*eclin*", "message:~\"acce(pt|ss)ed\"", "status:202", "\"10.0.8.7\"", "-payment"];
    let absent = ["refunded", "refu*", "status:404", "user:*", "status:declined", "declined refunded"];
    for filter in present.into_iter().chain(absent) {
        let matcher = Matcher::new(&parse(filter, Timestamp(0)).expect(filter).filter);
        let matches = bodies.iter().flat_map(|body| body.iter().flatten()).any(|record| matcher.matches(&record));
        assert_eq!(probe.may_match(filter), matches || filter.starts_with('-'), "{filter}");
    }
    let admitted = (100_000..102_000).filter(|n| probe.may_match(&n.to_string())).count();
    assert!(admitted < 40, "{admitted}");
}

#[test]
fn a_pause_between_the_events_is_ruled_out() {
    let probe = Probe::of(index(&[body(0..10)]));
    let has_events = |hours: Range<i64>| {
        let [from, to] = [hours.start, hours.end].map(|hour| Timestamp::from_millis(hour * HOUR_MS));
        probe.ask("*", &TimeRange { from, to }).expect("a sound index")
    };
    assert!(has_events(0..1) && has_events(9..10) && has_events(-5..20) && !has_events(1..8));
}

#[test]
fn a_changed_or_foreign_index_rules_nothing_out() {
    let sound = index(&[body(0..20)]);
    let filter = format!("declined {}", id(1));
    let is_refused = |probe: Probe| matches!(probe.ask(&filter, &TimeRange::ALL), Err(LookupError::Unusable(_)));
    for at in (0..sound.len()).step_by(7) {
        let mut changed = sound.clone();
        changed[at] ^= 1;
        assert!(is_refused(Probe::of(changed)), "byte {at}");
        assert!(is_refused(Probe::of(sound[..at].to_vec())), "cut at {at}");
    }
    assert!(is_refused(Probe { object: Hash([2; 32]), ..Probe::of(sound.clone()) }));
    let untrusted = Probe { is_trusted: false, ..Probe::of(sound) };
    assert!(matches!(untrusted.ask("*", &TimeRange::ALL), Err(LookupError::Unusable(UnusableIndex::Foreign))));
}

/// Indexes outlive the program that wrote them. If this fails, the terms have changed and would hide events: raise
/// `TERMS_VERSION`, and replace the index with a new one of the same event.
#[test]
fn an_index_that_was_written_earlier_still_admits_its_event() {
    // {"message": "Payment 4711 declined from 10.0.8.7 for x9kqzv7w2m", "request": "0f8fad5bd9cb469fa16570867728950e",
    //  "status": 402, "app": "shop"}
    const STORED: &str = "\
        564947494c494458010173000000e5d0615962b3adac52dd0324b9063d3ee969be76b436b28a24ed550965fd4ffe7de572f7f182\
        9da9af297fb717a1d7cb562d74ff4105f388cc987d16e49ec5f4560000005f00000040000000f26048c1e3af9dfeea1599ae05f0\
        11fad5d6cc046de5d8d2cdee2cc861599b7501c0dce58d0101e8677e5fb1f499f966dbebeb141b30f6aae8b89e40ae899df72895\
        5ed627dc32e38e64b46a15c633a15679a1357b41752614b8185070c940aa23cf9e8cae1e0128b52ffd2056b10200086465636c69\
        6e656403666f720466726f6d077061796d656e740473686f7004f800055204f800083504fa00000104fa00000204fa00000304fb\
        5acaea04fc0af19504fc31b05b04fc5797eb04fc6130b804fd6130b804021040400080000520003000c004816400bc1900101008\
        02009000e52003200000201200010442018230410008000000008040020100010000001006380202";
    let bytes = data_encoding::HEXLOWER.decode(STORED.as_bytes()).expect("hexadecimal");
    let object = Hash(bytes[14..46].try_into().expect("32 bytes"));
    let probe = Probe { object, ..Probe::of(bytes) };
    let words = ["DECLINED", "decl*", "*eclin*", "4711", "\"10.0.8.7\"", "x9kqzv7w2m", "*kqzv*"];
    let fields = ["request:=0f8fad5bd9cb469fa16570867728950e", "status:402", "app:shop"];
    for filter in words.into_iter().chain(fields) {
        assert!(probe.may_match(filter), "{filter}");
    }
    assert!(!probe.may_match("refunded") && !probe.may_match("status:404"));
    assert!(probe.may_match("rom"), "in terms of this version, `from` may be `rom` behind an escape");
}

/// Earlier releases remove what parses as another object with the same blocks.
#[test]
fn an_index_is_named_like_a_copy_of_its_object() {
    let log = vigil_crdt::testing::Author::new(1, 1).log();
    let object = format!("{}/01-02-ab.vigil", crate::object::directory(&log, vigil_model::Class::Logs));
    let index = super::name_for(&object);
    assert!(ObjectName::parse(&index).is_some() && ObjectName::parse(&index) == ObjectName::parse(&object));
    assert_eq!((super::object_of(&index), super::object_of(&object)), (Some(object.clone()), None));
}
