//! The conformance tests that every store must pass.
//!
//! A store's own tests call [`laws`] once and [`replay`] with many scripts.

mod model;

use vigil_model::{BlockRef, BodyRef, Class, ClassSet, Hash, LogNumber, SaltSeed, Timestamp};

use crate::body::Salts;
use crate::store::{Commit, CommitBlock, EncodedBody, IdempotencyKey, IdempotencyRow, LogStore, PlacedBlock};
use crate::stored::StoredBody;
use crate::suite::model::Model;
use crate::testing::{Author, TestBlock, merge_all, pack_members, records};

/// Opens the same store location on each call, with its earlier content.
pub type Opener<'a> = Box<dyn Fn() -> Box<dyn LogStore> + 'a>;

/// Runs a script on each store and compares every result with the model. Each step is two bytes, and any byte string is
/// a valid script.
pub fn replay(script: &[u8], places: &[Opener<'_>]) {
    let mut model = Model::default();
    let mut authors: Vec<_> = (1..=3).map(|node| Author::new(node, node)).collect();
    let mut stores: Vec<_> = places.iter().map(|open| open()).collect();
    for step in script.as_chunks::<2>().0 {
        match step[0] % 8 {
            0 => stores = reopened(stores, places, &model),
            1 => expire(&stores, &mut model, Timestamp(i64::from(step[1]))),
            2 if step[1].is_multiple_of(4) => stores.iter().for_each(|store| store.sync().expect("healthy")),
            2 => erase(&stores, &mut model, step[1]),
            7 => stores.iter().for_each(|store| merge(store.as_ref(), step[1])),
            _ => commit(&stores, &mut model, &mut authors, step),
        }
    }
    stores.iter().for_each(|store| model.compare(store.as_ref()));
    drop(reopened(stores, places, &model));
}

fn reopened(stores: Vec<Box<dyn LogStore>>, places: &[Opener<'_>], model: &Model) -> Vec<Box<dyn LogStore>> {
    drop(stores);
    let stores: Vec<_> = places.iter().map(|open| open()).collect();
    for store in &stores {
        model.compare_recovered(store.as_ref());
        model.compare(store.as_ref());
    }
    stores
}

fn expire(stores: &[Box<dyn LogStore>], model: &mut Model, before: Timestamp) {
    let known = model.receipts.len();
    model.receipts.retain(|(_, row)| row.at >= before);
    for store in stores {
        assert_eq!(store.expire_idempotency(before).expect("healthy"), (known - model.receipts.len()) as u64);
    }
}

/// Merges everything, or takes a single step, so that other operations meet unfinished work. The model does not change.
fn merge(store: &dyn LogStore, which: u8) {
    if which.is_multiple_of(3) {
        let last = store.last_local_seq();
        assert!(store.merge_bodies(last.saturating_sub(u64::from(which % 4))).expect("healthy") <= last);
    } else {
        merge_all(store);
    }
}

/// Erases some records of one body, stored or not, and sometimes purges their old bytes.
fn erase(stores: &[Box<dyn LogStore>], model: &mut Model, which: u8) {
    let Some((block, class)) = model.pick(usize::from(which)) else { return };
    let offsets: Vec<u32> = (0..5).map(|n| u32::from(which) * n % 97).collect();
    let destroyed = model.erase(block, class, &offsets);
    let log = model.blocks[block].header.header.log;
    let seq = model.blocks[block].header.header.seq;
    for store in stores {
        let at = BlockRef { log: store.log_number(&log).expect("the block arrived"), seq };
        assert_eq!(store.erase(at, class, &offsets).expect("healthy"), destroyed);
        if which.is_multiple_of(25) {
            store.purge(&[(log, class, seq..seq + 1)]).expect("healthy");
        }
    }
}

/// The commit of one step: blocks and backfills in arrival order, by the block's index in the model.
struct Step {
    arrived: Vec<(usize, ClassSet, bool)>,
    receipts: Vec<(IdempotencyKey, IdempotencyRow)>,
    sync: bool,
}

fn commit(stores: &[Box<dyn LogStore>], model: &mut Model, authors: &mut [Author], step: &[u8]) {
    let step = next_step(model, authors, step);
    stores.iter().for_each(|store| store.commit(&packed(store.as_ref(), model, &step), step.sync).expect("healthy"));
    model.learn(step.arrived, step.receipts);
}

/// Returns the commits of a script, encoded for `store`, and whether each is synced. Writes nothing.
pub fn commits(script: &[u8], store: &dyn LogStore) -> Vec<(Commit, bool)> {
    let mut model = Model::default();
    let mut authors: Vec<_> = (1..=3).map(|node| Author::new(node, node)).collect();
    let commit = |step: &[u8; 2]| {
        let step = next_step(&mut model, &mut authors, step);
        let commit = packed(store, &model, &step);
        model.learn(step.arrived, step.receipts);
        (commit, step.sync)
    };
    script.as_chunks::<2>().0.iter().map(commit).collect()
}

/// Generates blocks, backfills or both, depending on the step's bytes. The model gets the blocks but does not yet
/// record their arrival.
fn next_step(model: &mut Model, authors: &mut [Author], step: &[u8]) -> Step {
    let kind = step[0] / 8;
    let size = step[1];
    let known = model.blocks.len();
    let mut arrived = Vec::new();
    if step[0] % 8 < 5 {
        seal(model, authors, kind, size);
        let brought = [ClassSet::ALL, ClassSet::one(Class::Control), ClassSet::ALL, ClassSet::NONE];
        let brought = brought[usize::from(size / 3) % 4];
        arrived.extend((known..model.blocks.len()).map(|block| (block, brought, false)));
    }
    if step[0] % 8 > 3 {
        arrived.extend(model.to_backfill(usize::from(kind), usize::from(size) % 5, &arrived));
    }
    let receipts = match model.blocks.get(known) {
        Some(first) if size.is_multiple_of(4) => vec![receipt(size, first)],
        _ => Vec::new(),
    };
    Step { arrived, receipts, sync: kind.is_multiple_of(2) }
}

/// One to three blocks by different authors, each with one or two bodies.
fn seal(model: &mut Model, authors: &mut [Author], kind: u8, size: u8) {
    let classes = [vec![Class::Logs], vec![Class::Control, Class::Logs], vec![Class::Traces]];
    for n in 0..usize::from(kind % 3) + 1 {
        let author = &mut authors[(usize::from(kind) + n) % 3];
        let first = u64::from(size) * 10;
        let classes = classes[(usize::from(size) + n) % 3].iter();
        let bodies = classes.map(|class| (*class, records(first..first + u64::from(size) + 1))).collect();
        model.blocks.push(author.seal_all(bodies));
    }
}

fn packed(store: &dyn LogStore, model: &Model, step: &Step) -> Commit {
    let mut commit = Commit { idempotency: step.receipts.clone(), ..Commit::default() };
    for ((block, classes, backfill), local_seq) in step.arrived.iter().zip(model.arrived.len() as u64 + 1..) {
        let block = &model.blocks[*block];
        match backfill {
            true => commit.backfills.push(block.backfill(store, local_seq, *classes)),
            false => commit.blocks.push(block.pack_some(store, local_seq, *classes)),
        }
    }
    commit
}

/// A receipt for all records of a block's first body.
pub fn receipt(key: u8, block: &TestBlock) -> (IdempotencyKey, IdempotencyRow) {
    let (class, records, _) = &block.bodies[0];
    let count = records.len() as u32;
    let placed = PlacedBlock { seq: block.header.header.seq, hash: block.header.hash, class: *class, first: 0, count };
    let row = IdempotencyRow {
        body: Hash([key; 32]),
        at: Timestamp(i64::from(key)),
        records: u64::from(count),
        complete: key.is_multiple_of(8),
        blocks: vec![placed],
        log: block.header.header.log,
    };
    (Hash([key; 32]), row)
}

/// Checks every guarantee once, each on a fresh store.
pub fn laws(fresh: &dyn Fn() -> Opener<'static>) {
    an_empty_store_holds_nothing(&fresh());
    what_is_committed_is_read_back(&fresh());
    damage_is_named_and_never_served(&fresh());
    the_encoding_is_read_by_everyone(&fresh());
    neighbours_are_merged_and_split_by_an_erasure(&fresh());
}

fn an_empty_store_holds_nothing(open: &Opener<'_>) {
    for _ in 0..2 {
        let store = open();
        Model::default().compare(store.as_ref());
        Model::default().compare_recovered(store.as_ref());
    }
}

fn what_is_committed_is_read_back(open: &Opener<'_>) {
    let script: Vec<u8> = (0..40).flat_map(|n: u8| [n.wrapping_mul(37), n.wrapping_mul(91)]).collect();
    replay(&script, &[Box::new(open)]);
}

/// Reading a body that was damaged before it was stored reports its log and seq.
fn damage_is_named_and_never_served(open: &Opener<'_>) {
    let store = open();
    let mut author = Author::new(1, 1);
    let block = author.seal(Class::Logs, &records(0..200));
    let mut packed = block.pack(store.as_ref(), 1);
    *packed.bodies[0].1.0.last_mut().expect("not empty") ^= 1;
    let whole = author.seal(Class::Logs, &records(200..300)).pack(store.as_ref(), 2);
    commit_one(store.as_ref(), packed);
    commit_one(store.as_ref(), whole);
    names_the_damage(store.as_ref(), &block);
    drop(store);
    names_the_damage(open().as_ref(), &block);
}

fn names_the_damage(store: &dyn LogStore, block: &TestBlock) {
    let at = BlockRef { log: LogNumber(0), seq: 0 };
    let error = store.body(at, Class::Logs).expect_err("damaged").to_string();
    let place = format!("corrupt logs of log {} at seq 0: ", block.header.header.log);
    assert!(error.starts_with(&place) && error.ends_with(": the checksum does not match"), "{error}");
    assert!(store.body(BlockRef { seq: 1, ..at }, Class::Logs).expect("sound").is_some());
}

fn commit_one(store: &dyn LogStore, block: CommitBlock) {
    store.commit(&Commit { blocks: vec![block], ..Commit::default() }, true).expect("healthy");
}

fn neighbours_are_merged_and_split_by_an_erasure(open: &Opener<'_>) {
    let stores = [open()];
    let store = stores[0].as_ref();
    let mut model = Model::default();
    let mut author = Author::new(1, 1);
    for n in 0..5 {
        let block = author.seal(Class::Logs, &records(n * 20..n * 20 + 20));
        commit_one(store, block.pack(store, n + 1));
        model.blocks.push(block);
        model.learn(vec![(n as usize, ClassSet::ALL, false)], Vec::new());
    }
    let at = |seq| BodyRef { block: BlockRef { log: LogNumber(0), seq }, class: Class::Logs };
    merge_all(store);
    assert_eq!(pack_members(store, at(4)), [0, 1, 2, 3, 4]);
    model.compare(store);
    erase(&stores, &mut model, 2);
    assert_eq!([0, 2, 4].map(|seq| pack_members(store, at(seq))), [vec![0, 1], vec![2], vec![4]]);
    model.compare(store);
    drop(reopened(stores.into(), &[Box::new(open)], &model));
}

fn the_encoding_is_read_by_everyone(open: &Opener<'_>) {
    let store = open();
    let EncodedBody(bytes) = store.encode(Class::Audit, &records(0..70), &Salts::Seed(SaltSeed([3; 32])));
    let packed = StoredBody::parse(&bytes).expect("own bytes");
    assert_eq!((packed.class, packed.count, packed.is_columnar), (Class::Audit, 70, true));
    assert_eq!(packed.salts, Salts::Seed(SaltSeed([3; 32])));
}
