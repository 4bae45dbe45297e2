//! Tests that bodies round-trip in both layouts and that all other input is rejected.

use proptest::prelude::*;
use proptest::sample::Index;
use vigil_model::{Cause, RecordBuilder, SaltSeed, Timestamp, Value, tag};

use super::parts::ROW_BYTES;
use super::*;
use crate::testing::records;

const SEED: Salts = Salts::Seed(SaltSeed([5; 32]));
/// Size of the head up to the first row of the table, for a body with a seed.
const HEAD_BYTES: usize = 45;
const LAYOUTS: [Layout; 2] = [Layout::Frames, Layout::Any];
const CODECS: [&dyn Codec; 2] = [&RawCodec, &Runs];
const NO_SUM: &str = "the records do not add up to the body";

/// A run-length codec, for tests that need a second codec.
struct Runs;

impl Codec for Runs {
    fn number(&self) -> u8 {
        200
    }

    fn compress(&self, plain: &[u8], out: &mut Vec<u8>) -> bool {
        for run in plain.chunk_by(|a, b| a == b) {
            run.chunks(255).for_each(|run| out.extend_from_slice(&[run.len() as u8, run[0]]));
        }
        true
    }

    fn decompress(&self, stored: &[u8], _: usize, plain: &mut Vec<u8>) -> Result<(), Cause> {
        plain.clear();
        stored.as_chunks::<2>().0.iter().for_each(|run| plain.extend(vec![run[1]; usize::from(run[0])]));
        Ok(())
    }
}

type Body = (Salts, Records);

fn long_records(count: usize, width: usize) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..count {
        builder.clear();
        builder.push("m", Value::Str(&"x".repeat(width)));
        records.push(&mut builder, Timestamp(n as i64), false).expect("within limits");
    }
    records
}

fn without(records: &Records, offsets: impl IntoIterator<Item = u32>) -> Body {
    let (records, salts) = crate::body::erase(records, &SEED, &offsets.into_iter().collect::<Vec<_>>());
    (salts, records)
}

fn encoded((salts, records): &Body, layout: Layout, codec: &dyn Codec) -> Vec<u8> {
    encode(Class::Logs, records, salts, layout, codec).0
}

fn refusal(bytes: &[u8]) -> String {
    decode(Class::Logs, bytes, &RawCodec).expect_err("refused").to_string()
}

/// Returns the size of each part of a sound body that is not compressed.
fn part_lengths(bytes: &[u8]) -> Vec<usize> {
    let parts = StoredBody::parse(bytes).expect("sound").parts;
    (0..parts.rows.len()).map(|n| parts.plain(n, &RawCodec).expect("sound").len()).collect()
}

/// Changes the head of a sound body that is not compressed, and corrects its checksum.
fn with_head(sound: &[u8], change: impl FnOnce(&mut [u8])) -> Vec<u8> {
    let mut bytes = sound.to_vec();
    let (head, rest) = bytes.split_at_mut(sound.len() - part_lengths(sound).iter().sum::<usize>() - 8);
    change(head);
    rest[..8].copy_from_slice(&checksum(&[head]));
    bytes
}

/// Returns a body of two frames or of columns, each with and without holes.
fn every_version() -> [Vec<u8>; 4] {
    let [whole, holed] = [(SEED, records(0..66)), without(&records(0..66), [0, 5, 65])];
    let versions = [(&whole, Layout::Frames), (&holed, Layout::Frames), (&whole, Layout::Any), (&holed, Layout::Any)];
    let bodies = versions.map(|(body, layout)| encoded(body, layout, &RawCodec));
    assert_eq!(bodies.each_ref().map(|bytes| bytes[0]), [1, 2, 3, 4]);
    bodies
}

#[test]
fn bodies_round_trip_and_only_large_ones_are_columns() {
    let bodies = [
        ((SEED, records(0..1)), false),
        ((SEED, records(0..31)), false),
        ((SEED, records(0..32)), true),
        ((SEED, records(0..1_024)), true),
        ((SEED, long_records(1, 0)), false),
        ((SEED, long_records(3, 80_000)), false),
        ((SEED, long_records(40, 6_000)), true),
        (without(&records(0..130), (64..128).chain([0, 5, 129])), true),
        (without(&records(0..40), 0..9), false),
        (without(&records(0..40), 0..40), false),
    ];
    for (body, is_large) in bodies {
        for (codec, layout) in CODECS.into_iter().flat_map(|codec| LAYOUTS.map(|layout| (codec, layout))) {
            let bytes = encoded(&body, layout, codec);
            assert_eq!(decode(Class::Logs, &bytes, codec).as_ref(), Ok(&body));
            let stored = StoredBody::parse(&bytes).expect("own bytes");
            assert_eq!(stored.is_columnar, is_large && layout == Layout::Any);
            assert_eq!((stored.live() as usize, stored.erased()), (body.1.live(), body.0.holes()));
            assert_eq!(erased(&bytes) as usize, body.1.holes().len());
            assert_eq!(stored.to_layout(Layout::Frames, codec), Ok(EncodedBody(encoded(&body, Layout::Frames, codec))));
            assert_eq!(stored.to_layout(Layout::Any, codec), Ok(EncodedBody(bytes.clone())));
        }
    }
    (0..11).for_each(|length| assert_eq!(erased(&[2; 11][..length]), 0));
}

#[test]
fn frames_are_split_as_older_releases_demand() {
    let counts = |body: &Body| {
        let bytes = encoded(body, Layout::Frames, &RawCodec);
        StoredBody::parse(&bytes).expect("own bytes").parts.rows.iter().map(|row| row.records).collect::<Vec<_>>()
    };
    let splits = [(records(0..130), [64, 64, 2]), (long_records(5, 30_000), [2, 2, 1])];
    for (records, expected) in splits.into_iter().chain([(long_records(3, 80_000), [1, 1, 1])]) {
        assert_eq!(counts(&without(&records, [0, 1])), expected, "erasure moves no boundary");
        assert_eq!(counts(&(SEED, records)), expected);
    }
}

/// Columns would rebuild such a record with other bytes, and so with another hash.
#[test]
fn a_record_that_is_not_canonical_makes_frames() {
    let is_columnar = |fields: &[u8]| {
        let record = [&[1, 0][..], &[0; 8], fields].concat();
        let mut all = records(0..40);
        all.append(&Records::from_parts(record.clone(), vec![record.len() as u32]).expect("one record"));
        let body = (SEED, all);
        let bytes = encoded(&body, Layout::Any, &RawCodec);
        assert_eq!(decode(Class::Logs, &bytes, &RawCodec), Ok(body), "{fields:?}");
        StoredBody::parse(&bytes).expect("own bytes").is_columnar
    };
    assert!(is_columnar(&[1, 1, b'a', tag::INT, 0]));
    let odd: [(&str, &[u8]); 7] = [
        ("names out of order", &[2, 1, b'b', tag::INT, 0, 1, b'a', tag::INT, 0]),
        ("a name twice", &[2, 1, b'a', tag::INT, 0, 1, b'a', tag::INT, 0]),
        ("a wrong count", &[2, 1, b'a', tag::INT, 0]),
        ("a padded count", &[0x81, 0, 1, b'a', tag::INT, 0]),
        ("a padded integer", &[1, 1, b'a', tag::INT, 0x80, 0]),
        ("a byte left over", &[1, 1, b'a', tag::INT, 0, 9]),
        ("a text that is not UTF-8", &[1, 1, b'a', tag::STR, 1, 0xff]),
    ];
    for (fault, fields) in odd {
        assert!(!is_columnar(fields), "{fault}");
    }
}

#[test]
fn incompressible_parts_are_stored_raw() {
    let short = (SEED, records(0..64));
    assert_eq!(encoded(&short, Layout::Frames, &Runs), encoded(&short, Layout::Frames, &RawCodec));
    let long = (SEED, long_records(3, 80_000));
    let [raw, compressed] = CODECS.map(|codec| encoded(&long, Layout::Frames, codec));
    assert!(compressed.len() < raw.len() / 50);
    assert_eq!(refusal(&compressed), "part 0: codec 200 is not known here");
}

/// The largest possible body of each kind is within the reader's size limit.
#[test]
fn every_encoded_body_fits_the_transfer_limit() {
    let whole = long_records(1_024, 237);
    assert!(whole.bytes().len() > BODY_BYTES_MAX - 4_096 && whole.bytes().len() <= BODY_BYTES_MAX);
    for (gone, layout) in [1, 512, 1_023, 1_024].into_iter().flat_map(|gone| LAYOUTS.map(|layout| (gone, layout))) {
        let body = without(&whole, 0..gone);
        assert_eq!(decode(Class::Logs, &encoded(&body, layout, &RawCodec), &RawCodec), Ok(body));
    }
}

#[test]
fn a_damaged_part_leaves_the_other_columns_readable() {
    let mut bytes = encoded(&(SEED, records(0..1_024)), Layout::Any, &RawCodec);
    let last = part_lengths(&bytes).len() - 1;
    *bytes.last_mut().expect("not empty") ^= 1;
    let body = StoredBody::parse(&bytes).expect("the head is sound");
    let columns = body.columns(&RawCodec).expect("the directory is sound");
    let fault = |name| columns.named(name).next().expect("a column").list().err().map(|error| error.to_string());
    assert_eq!((fault("host"), fault("n")), (None, None));
    assert_eq!(fault("message"), Some(format!("column `message`: part {last}: the checksum does not match")));
    assert!(LAYOUTS.into_iter().all(|layout| body.to_layout(layout, &RawCodec).is_err()), "it is not passed on");
}

#[test]
fn every_flipped_bit_is_noticed_and_its_part_is_named() {
    for sound in every_version() {
        let flipped = |at: usize, bit: usize| {
            let mut bytes = sound.clone();
            bytes[at] ^= 1 << bit;
            refusal(&bytes)
        };
        let lengths = part_lengths(&sound);
        let mut start = sound.len() - lengths.iter().sum::<usize>();
        for bit in 0..8 * start {
            let why = flipped(bit / 8, bit % 8);
            assert!(!why.contains("part "), "bit {bit} is in the head: {why}");
        }
        // One hash covers a whole part, so one bit of each byte stands for the others.
        for (part, length) in lengths.into_iter().enumerate() {
            for at in start..start + length {
                let why = flipped(at, at % 8);
                assert!(why.ends_with(&format!("part {part}: the checksum does not match")), "byte {at}: {why}");
            }
            start += length;
        }
    }
}

#[test]
fn every_cut_is_noticed() {
    for bytes in every_version() {
        for end in 0..bytes.len() {
            assert!(StoredBody::parse(&bytes[..end]).is_err(), "cut at {end}");
        }
        assert_eq!(refusal(&[bytes, vec![0]].concat()), "the parts do not add up to the body");
    }
}

#[test]
fn claims_that_are_excessive_or_false_are_refused() {
    let count = 3;
    let raw_len = 7;
    let plain_len = HEAD_BYTES + 2;
    let [frames, _, columns, _] = every_version();
    let claiming = |sound: &[u8], at: usize, value: u32| {
        refusal(&with_head(sound, |head| head[at..at + 4].copy_from_slice(&value.to_le_bytes())))
    };
    for sound in [&frames, &columns] {
        for (at, value) in [(count, 0), (count, 1_025), (raw_len, BODY_BYTES_MAX as u32 + 1)] {
            assert_eq!(claiming(sound, at, value), "it claims more than a body may hold, or nothing");
        }
        assert_eq!(claiming(sound, plain_len, COLUMN_BYTES_MAX as u32), "its parts claim more than a body may hold");
        assert_eq!(claiming(sound, plain_len, 1), "part 0: its length is wrong");
        assert_eq!(claiming(sound, raw_len, BODY_BYTES_MAX as u32), NO_SUM);
        // Packs and stubs never leave a store.
        for version in [0, 5, 6] {
            let why = refusal(&with_head(sound, |head| head[0] = version));
            assert_eq!(why, format!("body version {version} is not known here"));
        }
        assert_eq!(refusal(&with_head(sound, |head| head[1] = 1)), "body class 3 flags 1 is not known here");
        let audit = decode(Class::Audit, sound, &RawCodec).expect_err("refused");
        assert_eq!(audit.to_string(), "body audit: it is of another class");
    }
    assert_eq!(claiming(&frames, count, 65), NO_SUM);
    assert_eq!(claiming(&frames, raw_len, 1_000), "its parts claim more than a body may hold");
    assert_eq!(claiming(&columns, count, 65), "the columns have another count of rows than the head");
    assert_eq!(claiming(&columns, raw_len, 10), "malformed columns: the directory is not valid");
    assert_eq!(claiming(&columns, raw_len, 1_000), "malformed columns: the records are too long");
    let moved_record = with_head(&frames, |head| {
        head[HEAD_BYTES] += 1;
        head[HEAD_BYTES + ROW_BYTES] -= 1;
    });
    assert_eq!(refusal(&moved_record), "part 0: the record lengths do not fit");
    assert_eq!(refusal(&vec![1; ENCODED_BODY_BYTES_MAX + 1]), "body logs: it is longer than a body may be");
}

#[test]
fn holes_must_fit_their_records() {
    let body = without(&records(0..42), [2]);
    let bits = 11;
    let length = 11 + 6 + 41 * 16 + 32;
    for layout in LAYOUTS {
        let sound = encoded(&body, layout, &RawCodec);
        let changed = |change: &dyn Fn(&mut [u8])| refusal(&with_head(&sound, change));
        assert_eq!(changed(&|head| head[bits + 5] = 0x80), "a spare bit is set");
        assert_eq!(changed(&|head| head[length..length + 4].fill(0)), "a record that was erased had no bytes");
        assert_eq!(changed(&|head| head[length..length + 4].fill(0xff)), "a record that was erased was too long");
        assert_eq!(changed(&|head| head[length] ^= 1), NO_SUM);
    }
    // The record marked as erased is not the one without bytes.
    assert_eq!(refusal(&with_head(&encoded(&body, Layout::Frames, &RawCodec), |head| head[bits] = 0x08)), NO_SUM);
    let head_with_seed = encoded(&(SEED, records(0..42)), Layout::Frames, &RawCodec)[..HEAD_BYTES - 2].to_vec();
    assert_eq!(refusal(&frames::put(head_with_seed, &body.1, &RawCodec)), NO_SUM);
}

/// Asserts that the bytes are refused, or decode to a body that a store can encode and read back.
fn assert_harmless(bytes: &[u8]) {
    if let Ok(body) = decode(Class::Logs, bytes, &RawCodec) {
        assert_eq!(decode(Class::Logs, &encoded(&body, Layout::Any, &RawCodec), &RawCodec), Ok(body));
    }
}

proptest! {
    #[test]
    fn random_bytes_are_rejected_as_a_body(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        prop_assert!(StoredBody::parse(&bytes).is_err());
    }

    #[test]
    fn hostile_heads_never_cause_a_panic(version in 0usize..4, changes in prop::collection::vec(any::<(Index, u8)>(), 1..6)) {
        let change = |head: &mut [u8]| changes.iter().for_each(|(at, byte)| *at.get_mut(head) = *byte);
        let bytes = with_head(&every_version()[version], change);
        prop_assert!(erased(&bytes) <= BLOCK_RECORDS_MAX as u32);
        assert_harmless(&bytes);
    }

    #[test]
    fn hostile_columns_never_cause_a_panic(changes in prop::collection::vec(any::<(Index, Index, u8)>(), 1..4)) {
        let body = (SEED, records(100_000..100_200));
        let head = encoded(&body, Layout::Any, &RawCodec)[..HEAD_BYTES - 2].to_vec();
        let mut blocks = vigil_columns::encode(&body.1).expect("canonical");
        for (block, at, byte) in changes {
            *at.get_mut(block.get_mut(&mut blocks).as_mut_slice()) = byte;
        }
        assert_harmless(&put_blocks(head, &blocks, &RawCodec));
    }
}
