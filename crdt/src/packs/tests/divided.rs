//! Tests packs of several pieces, and those of older store formats.

use std::sync::LazyLock;

use vigil_columns::{BodyColumns, BodyData};
use vigil_model::{RecordBuilder, Timestamp, Value};

use super::*;
use crate::packs::encode::{decodes_to, rows_of};
use crate::stored::{Front, RawCodec, put_blocks};

const FIRST: BodyRef = BodyRef { block: BlockRef { log: LogNumber(0), seq: 0 }, class: Class::Logs };

/// More records than one piece holds, of two services that take turns. The first of each body has a secret.
static BLOCKS: LazyLock<Vec<TestBlock>> = LazyLock::new(|| {
    let mut author = Author::new(1, 1);
    let seal = |seq: u64| {
        let mut records = secret_records(seq * SIZE..seq * SIZE + 1);
        for n in (1..1_000).map(|offset| seq as i64 * 1_000 + offset) {
            let mut builder = RecordBuilder::new();
            builder.push("service", Value::Str(["cart", "mail"][n as usize / 3 % 2]));
            builder.push("line", Value::Str(&format!("{:>120}", n % 100)));
            builder.push("n", Value::Int(n * n));
            records.push(&mut builder, Timestamp(n), false).expect("small");
        }
        author.seal(Class::Logs, &records)
    };
    (0..18).map(seal).collect()
});

fn columns(store: &MemoryStore) -> BodyColumns {
    let Ok(Some(BodyData::Columns(pack))) = store.data(FIRST) else { panic!("it was merged") };
    *pack
}

fn plain(blocks: &[TestBlock]) -> Vec<PlainBody> {
    let plain = |block: &TestBlock| {
        let (_, records, Salts::Seed(seed)) = block.bodies[0].clone() else { panic!("nothing was erased") };
        PlainBody { seq: block.header.header.seq, seed, records }
    };
    blocks.iter().map(plain).collect()
}

#[test]
fn each_service_gets_a_piece_and_every_row_keeps_its_id() {
    let stores = Stores::with_pack(&BLOCKS);
    let pack = columns(&stores.merged);
    assert_eq!(pack.outlines().len(), 2);
    for number in 0..2 {
        let piece = pack.piece(number).expect("sound");
        assert_eq!(piece.columns.named("service").map(|column| column.entries()).sum::<usize>(), 1);
        let records = piece.columns.records(0..piece.columns.rows()).expect("sound");
        for row in (0..records.len()).step_by(7) {
            let (seq, offset) = piece.ids().expect("sound").of(row);
            assert_eq!(records.raw(row), BLOCKS[seq as usize].bodies[0].1.raw(offset as usize));
            let location = pack.locate(seq, offset).expect("sound").expect("stored");
            assert_eq!((location.piece, location.row), (number, row));
        }
    }
    stores.assert_same_reads();
}

#[test]
fn an_erasure_leaves_no_copy_and_an_earlier_reader_no_wrong_rows() {
    let stores = Stores::with_pack(&BLOCKS);
    let before = columns(&stores.merged);
    assert_eq!(stores.copies_of(17, 0), 1);
    stores.erase(17, 0);
    assert_eq!(stores.copies_of(17, 0), 0);
    assert!(before.piece(0).is_err() && before.piece(1).is_err());
    assert!(before.pieces_of(&before.members[3]).is_ok(), "a query can still tell which rows it lacks");
    stores.assert_same_reads();
}

#[test]
fn a_query_reads_a_piece_although_another_is_damaged() {
    let store = Stores::with_pack(&BLOCKS).merged;
    flip(&store, LOGS, &rows::block_key(at(1)), |_| 10, 1);
    let pack = columns(&store);
    assert!(pack.piece(0).is_err());
    assert!(pack.piece(1).and_then(|piece| piece.columns.records([0])).is_ok());
}

#[test]
fn the_check_of_a_new_pack_notices_other_records_and_seeds() {
    let bodies = plain(&sealed(3));
    let rows = rows_of(FIRST, &bodies, &RawCodec);
    let holds_after = |change: fn(&mut PlainBody)| {
        let mut bodies = bodies.clone();
        change(&mut bodies[2]);
        decodes_to(FIRST, &rows, &bodies, &RawCodec).expect("sound")
    };
    assert!(holds_after(|_| {}));
    assert!(!holds_after(|body| body.records = secret_records(0..SIZE)));
    assert!(!holds_after(|body| body.seed.0[0] ^= 1));
}

#[test]
fn a_pack_of_format_5_is_read_and_split() {
    let blocks = sealed(5);
    let stores = Stores::with(&blocks);
    let records = secret_records(0..5 * SIZE);
    let raw_len = records.bytes().len() as u32;
    let mut head = Front { version: UNDIVIDED, class: Class::Logs, count: records.len() as u32, raw_len }.to_bytes();
    head.extend([5, 0]);
    for body in plain(&blocks) {
        head.extend([body.seq as u8, SIZE as u8, 0]);
        head.extend(body.seed.0);
    }
    let pack = put_blocks(head, &vigil_columns::encode(&records).expect("canonical"), &RawCodec);
    let mut ops = vec![Op::put(LOGS, rows::block_key(at(0)), pack)];
    ops.extend((1..5).map(|seq| Op::put(LOGS, rows::block_key(at(seq)), vec![STUB, seq as u8])));
    stores.merged.engine().write(&ops, true).expect("healthy");
    assert_eq!(stores.packs(), [[0, 1, 2, 3, 4]]);
    stores.assert_same_reads();
    stores.erase(2, 3);
    assert_eq!(stores.copies_of(2, 3), 0);
    stores.assert_same_reads();
}

#[test]
fn the_summary_counts_the_streams_that_an_erasure_leaves_in_the_pack() {
    let stores = Stores::with_pack(&BLOCKS);
    let summary = || columns(&stores.merged).summary().expect("sound").expect("the pack is large");
    assert_eq!(summary().total_rows(), 18_000);
    assert!(summary().knows("service") && summary().knows("absent") && !summary().knows("n"));
    stores.erase(17, 0);
    assert_eq!(summary().field("service").map(|total| total.filled), Some(16 * 999));
}
