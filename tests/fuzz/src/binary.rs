//! Vigil's own formats, which come from other members, disks and auditors. Their encoders supply the seeds.

use vigil_columns::Columns;
use vigil_crdt::archive::{Decoder, Encoder, Item, Manifest, Stretch, Verifier};
use vigil_crdt::control::{self, ControlRecord, Op};
use vigil_crdt::stored::{self, Layout, RawCodec};
use vigil_crdt::testing::{self, Author};
use vigil_crdt::transfer::{BlockFrame, BlockGroup, WireBody};
use vigil_crdt::{body, merkle};
use vigil_gossip::Message;
use vigil_index::wire;
use vigil_model::{Class, ClassSet, ClusterId, Hash, Records, SaltSeed};
use vigil_query::Permission;
use vigil_verify::{Bundle, CheckpointFile, Proved, Vouchers};

use crate::{NOW, SEPARATOR, parts, queries, sample_records};

fn sample_block() -> BlockFrame {
    let block = Author::new(1, 1).seal(Class::Logs, &sample_records());
    let (class, records, salts) = &block.bodies[0];
    let body = stored::encode(*class, records, salts, Layout::Frames, &RawCodec);
    BlockFrame::block(block.header, vec![(*class, WireBody::Encoded(body.0))])
}

fn sample_group() -> Vec<u8> {
    let body = WireBody::Plain { seed: SaltSeed([1; 32]), records: sample_records() };
    let mut group = BlockGroup::default();
    group.push(BlockFrame { bodies: vec![(Class::Logs, body)], ..sample_block() }).expect("one block fits");
    group.encode().expect("columns hold the samples").concat()
}

pub(crate) fn archive_seeds() -> Vec<Vec<u8>> {
    let block = sample_block();
    let cluster = ClusterId(Default::default());
    let stretch = Stretch { log: block.log, cluster, previous: Hash([0; 32]), before: Default::default(), until: 1 };
    let manifest = Manifest { cluster, node: block.log.node, made: NOW, classes: ClassSet::ALL, logs: vec![stretch] };
    let (mut encoder, mut archive) = Encoder::begin(&manifest);
    archive.extend(encoder.block(&block, 0));
    archive.extend(encoder.end());
    vec![archive, manifest.encode()]
}

pub(crate) fn archive(bytes: &[u8]) {
    if let Ok(manifest) = Manifest::decode(bytes) {
        assert_eq!(Manifest::decode(&manifest.encode()), Ok(manifest));
    }
    let mut decoder = Decoder::default();
    let mut verifier = None;
    for piece in bytes.chunks(1_000) {
        decoder.push(piece);
        while let Ok(Some(item)) = decoder.next_item() {
            match item {
                Item::Manifest(manifest) => verifier = Some(Verifier::new(&manifest, &RawCodec)),
                Item::Block(frame) => drop(verifier.as_mut().map(|verifier| verifier.check(&frame))),
                Item::End(_) => drop(verifier.as_ref().map(Verifier::finish)),
            }
        }
    }
    drop(decoder.finish());
}

pub(crate) fn peer_seeds() -> Vec<Vec<u8>> {
    let text = r#"error host:~"web.*" status:>499 | extract "from <ip> " | stats by (ip) count() n | sort by (n)"#;
    let query = vigil_query::parse(text, NOW).expect("it is valid");
    let permitted = Permission::everything().allow(query, Class::Logs).expect("everything is allowed");
    // The page: from the first row, ten rows, and a hundred bytes.
    let question = [wire::encode_query(&permitted, &|_| true), vec![0, 10, 100]].concat();
    assert!(wire::Question::decode(&question).is_ok());
    vec![sample_block().encode(), sample_group(), Message::Who(vec![1]).encode(), question]
}

/// The messages, blocks and queries that members send each other.
pub(crate) fn peer(bytes: &[u8]) {
    if let Ok(message) = Message::decode(bytes) {
        assert_eq!(Message::decode(&message.encode()), Ok(message));
    }
    for frame in BlockGroup::decode(bytes).unwrap_or_default().into_iter().chain(BlockFrame::decode(bytes)) {
        BlockFrame::decode(&frame.encode()).expect("it was decoded before");
    }
    if let Ok(question) = wire::Question::decode(bytes) {
        queries::execute_on(&sample_records(), question.permitted().query().clone());
    }
}

pub(crate) fn column_seeds() -> Vec<Vec<u8>> {
    let bodies = [sample_records(), testing::records(0..40), testing::secret_records(0..4)];
    bodies.iter().filter_map(vigil_columns::encode_summarized).map(|blocks| blocks.join(SEPARATOR.as_bytes())).collect()
}

/// Reads columns without the checksums around them, which a fuzzer cannot compute but a member can.
pub(crate) fn columns(bytes: &[u8]) {
    let blocks: Vec<Vec<u8>> = parts(bytes).map(<[u8]>::to_vec).collect();
    let Ok(columns) = Columns::open(Box::new(blocks), 1 << 20) else { return };
    let _ = columns.time_span();
    let Ok(records) = columns.records(0..columns.rows()) else { return };
    // Another member's records need not be canonical, so whatever reads them must cope.
    let query = vigil_query::parse("* | pack_json | sort by (status)", NOW).expect("it is valid");
    queries::execute_on(&records, query);
}

/// Seals the records, and returns the proof of the first.
fn prove(author: &mut Author, class: Class, records: &Records) -> Proved {
    let block = author.seal(class, records);
    let (_, _, salts) = &block.bodies[0];
    let proof = body::prove(records, salts, 0).expect("there is a record");
    Proved { header: block.header, class, proof, record: records.raw(0).expect("there is a record").to_vec() }
}

fn prove_operation(author: &mut Author, op: Op) -> Proved {
    let mut records = Records::new();
    control::write(&ControlRecord { seen: Vec::new(), at: NOW, op }, &mut records).expect("it is well formed");
    prove(author, Class::Control, &records)
}

pub(crate) fn proof_seeds() -> Vec<Vec<u8>> {
    let mut author = Author::new(1, 1);
    let log = author.log();
    let event = prove(&mut author, Class::Logs, &sample_records());
    let positions = vec![(log, 1, merkle::root(&[merkle::leaf(&event.header.hash.0)]))];
    let checkpoint = prove_operation(&mut author, Op::Checkpoint { positions: positions.clone() });
    let witness = prove_operation(&mut Author::new(2, 1), Op::Witness { node: log.node, positions });
    let bundle = Bundle { event, vouched: Some(Vouchers { path: Vec::new(), checkpoint, witnesses: vec![witness] }) };
    vec![bundle.to_bytes(), bundle.write().expect("it is sound").into_bytes()]
}

pub(crate) fn proof(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let _ = CheckpointFile::parse(&text);
    for bundle in [Bundle::from_bytes(bytes), Bundle::parse(&text)].into_iter().flatten() {
        let _ = bundle.check();
        let _ = bundle.write().map(|text| Bundle::parse(&text));
    }
}
