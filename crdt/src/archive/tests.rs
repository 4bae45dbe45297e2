//! Tests that an archive round-trips and that every modification is detected.

use proptest::prelude::*;
use vigil_model::{Class, ClassSet, Hash, NodeId, Timestamp};

use super::*;
use crate::merkle::Peaks;
use crate::stored::{Layout, RawCodec, encode};
use crate::testing::{Author, CLUSTER, TestBlock, records};
use crate::transfer::{BlockFrame, WireBody};

/// Returns blocks of two alternating authors.
fn blocks(count: u64) -> Vec<TestBlock> {
    let mut authors = [Author::new(1, 1), Author::new(2, 1)];
    (0..count).map(|n| authors[n as usize % 2].seal(Class::Logs, &records(n * 10..n * 10 + 1 + n % 5))).collect()
}

fn frame(block: &TestBlock, classes: ClassSet) -> BlockFrame {
    let of_class = block.bodies.iter().filter(|(class, _, _)| classes.has(*class));
    let packed = of_class.map(|(class, records, seed)| {
        (*class, WireBody::Encoded(encode(*class, records, seed, Layout::Frames, &RawCodec).0))
    });
    BlockFrame::block(block.header.clone(), packed.collect())
}

/// Encodes these blocks as an archive, omitting those before `first` in each log.
fn archive(blocks: &[TestBlock], first: u64, classes: ClassSet) -> Vec<u8> {
    let mut logs: Vec<Stretch> = Vec::new();
    for block in blocks {
        let header = &block.header.header;
        let hash = block.header.hash;
        let at = logs.iter().position(|it| it.log == header.log).unwrap_or_else(|| {
            let previous = Hash::ZERO;
            let before = Peaks::default();
            logs.push(Stretch { log: header.log, cluster: CLUSTER, previous, before, until: 0 });
            logs.len() - 1
        });
        logs[at].until = header.seq + 1;
        if header.seq < first {
            logs[at].previous = hash;
            logs[at].before.append(crate::merkle::leaf(&hash.0));
        }
    }
    logs.retain(|log| log.until > log.first());
    logs.sort_by_key(|log| log.log);
    let manifest = Manifest { cluster: CLUSTER, node: NodeId([7; 32]), made: Timestamp(1), classes, logs };
    let (mut encoder, mut bytes) = Encoder::begin(&manifest);
    for block in blocks.iter().filter(|block| block.header.header.seq >= first) {
        bytes.extend(encoder.block(&frame(block, classes), 0));
    }
    bytes.extend(encoder.end());
    bytes
}

/// Decodes and verifies an archive that is fed in chunks of `piece` bytes.
fn read(bytes: &[u8], piece: usize) -> Result<(Vec<BlockFrame>, Totals), String> {
    let mut decoder = Decoder::default();
    let mut verifier = None;
    let mut frames = Vec::new();
    let mut totals = None;
    for piece in bytes.chunks(piece) {
        decoder.push(piece);
        while let Some(item) = decoder.next_item().map_err(|error| error.to_string())? {
            match item {
                Item::Manifest(manifest) => verifier = Some(Verifier::new(&manifest, &RawCodec)),
                Item::Block(frame) => {
                    let verifier = verifier.as_mut().expect("the manifest comes first");
                    verifier.check(&frame).map_err(|error| error.to_string())?;
                    frames.push(*frame);
                }
                Item::End(declared) => totals = Some(declared),
            }
        }
    }
    decoder.finish().map_err(|error| error.to_string())?;
    verifier.expect("a manifest").finish().map_err(|error| error.to_string())?;
    Ok((frames, totals.expect("an end")))
}

#[test]
fn an_archive_round_trips_in_chunks_of_any_size() {
    let blocks = blocks(9);
    let bytes = archive(&blocks, 0, ClassSet::ALL);
    let records: u64 = blocks.iter().map(|block| block.bodies[0].1.len() as u64).sum();
    for piece in [1, 7, 1_000, bytes.len()] {
        let (frames, totals) = read(&bytes, piece).expect("sound");
        assert_eq!(frames, blocks.iter().map(|block| frame(block, ClassSet::ALL)).collect::<Vec<_>>());
        assert_eq!(totals, Totals { blocks: 9, records, left_out: 0 });
    }
}

#[test]
fn an_archive_from_the_middle_of_a_log_verifies() {
    let blocks = blocks(12);
    let (frames, _) = read(&archive(&blocks, 3, ClassSet::ALL), 4_096).expect("sound");
    assert!(frames.len() == 6 && frames.iter().all(|frame| frame.seq >= 3));
    let (frames, totals) = read(&archive(&blocks, 0, ClassSet::NONE), 4_096).expect("headers alone");
    assert!(frames.len() == 12 && frames.iter().all(|frame| frame.bodies.is_empty()) && totals.records == 0);
}

#[test]
fn blocks_that_are_left_out_exchanged_or_foreign_are_named() {
    let mut blocks = blocks(6);
    blocks.swap(0, 2);
    let why = |blocks: &[TestBlock]| read(&archive(blocks, 0, ClassSet::ALL), 4_096).expect_err("refused");
    assert!(why(&blocks).ends_with("seq 1: it is not the next block"), "{}", why(&blocks));
    blocks.swap(0, 2);
    blocks.remove(2);
    assert!(why(&blocks).ends_with("seq 2: it is not the next block"), "{}", why(&blocks));
    // Bodies of another block of the same log.
    let mut forged = super::tests::blocks(6);
    forged[2].bodies = forged[0].bodies.clone();
    assert!(why(&forged).starts_with("body logs: "), "{}", why(&forged));
}

#[test]
fn a_manifest_that_promises_more_or_lies_about_the_past_is_refused() {
    let blocks = blocks(8);
    let sound = archive(&blocks, 2, ClassSet::ALL);
    let change = |change: fn(&mut Stretch)| {
        let mut decoder = Decoder::default();
        decoder.push(&sound);
        let Ok(Some(Item::Manifest(mut manifest))) = decoder.next_item() else { panic!("the manifest comes first") };
        change(&mut manifest.logs[0]);
        let (mut encoder, mut bytes) = Encoder::begin(&manifest);
        while let Ok(Some(Item::Block(frame))) = decoder.next_item() {
            bytes.extend(encoder.block(&frame, 0));
        }
        bytes.extend(encoder.end());
        read(&bytes, 4_096).expect_err("refused")
    };
    assert!(change(|log| log.until += 1).ends_with("the archive lacks it"));
    assert!(change(|log| log.until -= 1).ends_with("it is outside the range in the manifest"));
    assert!(change(|log| log.previous = Hash([9; 32])).ends_with("it does not link to the previous header"));
    let other_past = |log: &mut Stretch| {
        log.before = Peaks::default();
        [1, 2].iter().for_each(|n| log.before.append(Hash([*n; 32])));
    };
    assert!(change(other_past).ends_with("its tree head does not match the previous headers"));
}

#[test]
fn invalid_archives_are_rejected_with_a_reason() {
    let bytes = archive(&blocks(3), 0, ClassSet::ALL);
    let why = |bytes: &[u8]| read(bytes, 4_096).expect_err("refused");
    assert_eq!(why(b"PK\x03\x04"), "this is not a Vigil archive");
    let mut newer = bytes.clone();
    newer[8] = 2;
    assert_eq!(why(&newer), "archive version 2 is not known here; use the newer vigil that wrote it");
    assert_eq!(why(&bytes[..bytes.len() - 1]), "the archive is cut off after 3 blocks; copy it again");
    assert_eq!(why(&[&bytes[..], &[0]].concat()), "malformed archive: bytes are left over");
    let mut counts = bytes.clone();
    let at = counts.len() - END_BYTES;
    counts[at] ^= 1;
    assert_eq!(why(&counts), "the archive is damaged: its checksum does not match");
}

proptest! {
    #[test]
    fn no_changed_byte_goes_unnoticed(at in any::<prop::sample::Index>(), change in 1u8..) {
        let mut bytes = archive(&blocks(4), 0, ClassSet::ALL);
        let at = at.index(bytes.len());
        bytes[at] ^= change;
        prop_assert!(read(&bytes, 512).is_err());
    }

    #[test]
    fn hostile_bytes_do_no_harm(bytes in prop::collection::vec(any::<u8>(), 0..2_000), whole in any::<bool>()) {
        let mut stream = if whole { archive(&blocks(2), 0, ClassSet::ALL) } else { b"VIGILARC\x01\x01".to_vec() };
        let keep = if whole { stream.len() / 2 } else { stream.len() };
        stream.truncate(keep);
        stream.extend(bytes);
        prop_assert!(read(&stream, 100).is_err());
    }

    #[test]
    fn hostile_manifests_are_refused_or_read_back(bytes in prop::collection::vec(any::<u8>(), 0..600)) {
        if let Ok(manifest) = Manifest::decode(&bytes) {
            prop_assert_eq!(manifest.encode(), bytes);
        }
    }
}
