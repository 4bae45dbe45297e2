//! Vigil's own formats, which come from other members, disks and auditors. Their encoders supply the seeds.

use vigil_columns::Columns;
use vigil_crdt::archive::{Decoder, Encoder, Item, Manifest, Stretch, Verifier};
use vigil_crdt::stored::{self, Layout, RawCodec};
use vigil_crdt::testing::{self, Author};
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_gossip::Message;
use vigil_index::wire;
use vigil_model::{Class, ClassSet, ClusterId, Hash};
use vigil_query::Permission;
use vigil_verify::{Bundle, CheckpointFile};

use crate::{NOW, SEPARATOR, parts, queries, sample_records};

fn sample_block() -> BlockFrame {
    let block = Author::new(1, 1).seal(Class::Logs, &sample_records());
    let (class, records, salts) = &block.bodies[0];
    let body = stored::encode(*class, records, salts, Layout::Frames, &RawCodec);
    BlockFrame::block(block.header, vec![(*class, WireBody::Encoded(body.0))])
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
    vec![sample_block().encode(), Message::Who(vec![1]).encode(), wire::encode_query(&permitted, &|_| true)]
}

/// The messages, blocks and queries that members send each other.
pub(crate) fn peer(bytes: &[u8]) {
    if let Ok(message) = Message::decode(bytes) {
        assert_eq!(Message::decode(&message.encode()), Ok(message));
    }
    if let Ok(frame) = BlockFrame::decode(bytes) {
        BlockFrame::decode(&frame.encode()).expect("it was decoded before");
    }
    let _ = wire::Question::decode(bytes);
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

pub(crate) fn proof(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let _ = CheckpointFile::parse(&text);
    for bundle in [Bundle::from_bytes(bytes), Bundle::parse(&text)].into_iter().flatten() {
        let _ = bundle.check();
    }
}
