//! A fixed log whose bodies reach every encoding of columns.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use vigil_columns::{BodyColumns, BodyData, Kind};
use vigil_index::{BodySource, MemoryLog, context};
use vigil_model::{BodyRef, ClassSet, EventId, RecordBuilder, Records, Timestamp, Value};
use vigil_query::Permission;

use super::Layouts;
use crate::pages::World;
use crate::world;

/// The number of records of each body. The large ones have enough text for templates.
const SIZES: [u64; 12] = [LARGE, LARGE, 20, 20, 20, LARGE, 20, 20, LARGE, 20, 20, 20];
const LARGE: u64 = 170;

pub(super) static CORPUS: LazyLock<Layouts> = LazyLock::new(|| {
    let mut runner = TestRunner::deterministic();
    let body = |(number, size): (u64, u64)| {
        let records = body(number * 1_000..number * 1_000 + size, &mut runner);
        // Erase the first, the last, and adjacent records.
        if number.is_multiple_of(3) { records.erase(&[0, 3, 4, 6, size as u32 - 1]) } else { records }
    };
    Layouts::of(World::of(&(0..).zip(SIZES).map(body).collect::<Vec<_>>()))
});

/// Builds random records, and adds fields that look like those of real logs.
fn body(numbers: std::ops::Range<u64>, runner: &mut TestRunner) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    let parts = (world::records(2), world::text());
    for n in numbers {
        let (random, text) = parts.new_tree(runner).expect("nothing is rejected").current();
        let random = random.get(0).expect("one record");
        let has_message = !n.is_multiple_of(9);
        builder.clear();
        for (name, value) in random.fields().filter(|(name, _)| !has_message || *name != "message") {
            builder.push(name, value);
        }
        if has_message {
            builder.push("message", Value::Str(&format!("answered request {n} of user{} in time: {text}", n % 7)));
        }
        let trace = n.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        builder.push("trace", Value::Str(&format!("T-{:08x}-{:08x}", trace >> 32, trace as u32)));
        builder.push("zone", Value::Str(["east", "West", "north-2", ""][n as usize % 4]));
        builder.push("took", Value::Float((n * 7_919 % 900) as f64 / 100.0));
        records.push(&mut builder, random.time(), random.time_assumed()).expect("small");
    }
    records
}

/// Returns the columns that hold a body.
pub(super) fn columns_of(log: &MemoryLog, at: BodyRef) -> BodyColumns {
    let Ok(Some(BodyData::Columns(body))) = log.data(at) else { panic!("{at:?} is not in columns") };
    *body
}

#[test]
fn every_encoding_occurs() {
    for (world, most_members) in CORPUS.columns.iter().zip([1, 5]) {
        let bodies: Vec<_> = world.postings.iter().map(|posting| columns_of(&world.log, posting.at)).collect();
        assert_eq!(bodies.iter().map(|body| body.members.len()).max(), Some(most_members));
        assert!(bodies.iter().flat_map(|body| &body.members).any(|member| !member.holes.is_empty()));
        assert_eq!(bodies.iter().any(|body| body.outlines().len() > 1), most_members > 1);
        let pieces = bodies.iter().flat_map(|body| (0..body.outlines().len()).map(|piece| body.piece(piece)));
        let pieces: Vec<_> = pieces.map(|piece| piece.expect("intact").columns).collect();
        let large: Vec<_> = pieces.iter().filter(|columns| columns.rows() > 130).collect();
        assert!(!large.is_empty());
        for columns in large {
            let text = |name| columns.named(name).find(|column| column.kind() == Kind::Text).expect(name);
            assert!(text("message").templates().is_some() && text("zone").templates().is_none());
            assert!(text("zone").has_dictionary() && !text("trace").has_dictionary());
            assert!(!text("trace").may_contain("x"), "only hexadecimal texts rule out a letter");
        }
        let kinds_of_n = pieces.iter().flat_map(|columns| columns.named("n")).map(|column| column.kind());
        assert_eq!(kinds_of_n.collect::<BTreeSet<_>>().len(), 5);
    }
}

#[test]
fn neighbours_are_the_same_from_rows_and_from_pieces() {
    let scoped = Permission::new(ClassSet::ALL, "NOT user3", Timestamp(0)).expect("a filter");
    for permission in [Permission::everything(), scoped] {
        for BodyRef { block, class } in CORPUS.rows.postings.iter().map(|posting| posting.at) {
            let log = CORPUS.rows.log.log_id(block.log).expect("named");
            for offset in 0..22 {
                let id = EventId { log, seq: block.seq, class, offset };
                let found = |world: &World| format!("{:?}", context(&world.log, id, 2, 1, &permission));
                assert_eq!(found(&CORPUS.columns[1]), found(&CORPUS.rows), "{id}");
            }
        }
    }
}
