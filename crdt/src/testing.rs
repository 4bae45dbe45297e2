//! Test logs: a deterministic author that seals blocks with a fixed key.
//!
//! Used by the shared store suite, the simulations and the tests of other crates; never by a node.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use ed25519_dalek::SigningKey;
use vigil_columns::BodyData;
use vigil_model::cipher::{Cipher, EncryptionDomain, Key, Note, TAG_BYTES};
use vigil_model::{
    BodyRef, Class, ClassSet, ClusterId, Epoch, Hash, LogId, NodeId, RecordBuilder, Records, SaltSeed, SignedHeader,
    Timestamp, Value,
};

use crate::body::{self, Salts};
use crate::chain::ChainState;
use crate::engine::{Engine, Op, Table};
use crate::rows;
use crate::store::{CommitBackfill, CommitBlock, EncodedBody, LogStore, StoreError};

/// The cluster of every test log.
pub const CLUSTER: ClusterId = ClusterId([0xc1; 32]);

/// Returns the seqs below `until`, for [`LogStore::retire`].
pub fn prefix(until: u64) -> [std::ops::Range<u64>; 1] {
    std::array::from_fn(|_| 0..until)
}

/// Returns numbered records with the fields `n`, `host` and a message, one second apart.
pub fn records(numbers: std::ops::Range<u64>) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in numbers {
        builder.clear();
        builder.push("n", Value::Int(n as i64));
        builder.push("host", Value::Str(["alpha", "beta", "gamma"][n as usize % 3]));
        builder.push("message", Value::Str(&format!("request {n} took {} ms", n * 7 % 1_000)));
        records.push(&mut builder, Timestamp::from_millis(n as i64 * 1_000), false).expect("small records");
    }
    records
}

/// Returns bytes that are unique to `n` and incompressible, so every layout and codec stores them verbatim.
pub fn secret(n: u64) -> [u8; 256] {
    let mut secret = [0; 256];
    blake3::Hasher::new().update(&n.to_le_bytes()).finalize_xof().fill(&mut secret);
    secret
}

/// Returns records that each hold their [`secret`], for tests that search for a value or depend on the stored size.
pub fn secret_records(numbers: std::ops::Range<u64>) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in numbers {
        builder.clear();
        builder.push("secret", Value::Bytes(&secret(n)));
        records.push(&mut builder, Timestamp::from_millis(n as i64), false).expect("small records");
    }
    records
}

/// Merges all bodies of a store.
pub fn merge_all(store: &dyn LogStore) {
    let last = store.last_local_seq();
    while store.merge_bodies(last).expect("healthy") < last {}
}

/// Returns the bytes of a body's remaining records, read as a query reads them.
pub fn queried_bytes(store: &dyn LogStore, at: BodyRef) -> Result<Option<Vec<u8>>, StoreError> {
    Ok(store.data(at)?.map(|data| match data {
        BodyData::Rows(records) => records.bytes().to_vec(),
        BodyData::Columns(body) => {
            let member = body.member(at.block.seq).expect("it was asked for");
            body.records(std::slice::from_ref(member)).expect("sound")[0].bytes().to_vec()
        }
    }))
}

/// Returns the seqs of the bodies in the pack of a stored body, or only its own if it has none.
pub fn pack_members(store: &dyn LogStore, at: BodyRef) -> Vec<u64> {
    match store.data(at).expect("sound").expect("stored") {
        BodyData::Rows(_) => vec![at.block.seq],
        BodyData::Columns(body) => body.members.iter().map(|member| member.seq).collect(),
    }
}

/// Rewrites a store without missing bodies in format 1, as an older version would have left it. The store must be
/// reopened afterwards.
pub fn make_format_1<E: Engine>(engine: &E) {
    let mut ops = Vec::new();
    for table in Table::ALL {
        let rows = engine.scan(table, &[], usize::MAX).expect("a healthy engine");
        ops.extend(rows.iter().filter_map(|(key, value)| rows::older::to_format_1(table, key, value)));
    }
    engine.write(&ops, true).expect("a healthy engine");
}

/// Marks a store without drops as format 2, which had exactly these rows. The store must be reopened afterwards.
pub fn make_format_2<E: Engine>(engine: &E) {
    let dropped = engine.keys(Table::Meta, rows::DROPPED, 1).expect("a healthy engine");
    assert!(dropped.first().is_none_or(|key| !key.starts_with(rows::DROPPED)), "format 2 cannot say what was dropped");
    engine.write(&[Op::put(Table::Meta, rows::FORMAT, rows::put_format(2))], true).expect("a healthy engine");
}

/// One sealed block that is not stored yet.
#[derive(Clone, Debug)]
pub struct TestBlock {
    /// Its signed header.
    pub header: SignedHeader,
    /// Its bodies and their salts.
    pub bodies: Vec<(Class, Records, Salts)>,
}

impl TestBlock {
    /// Encodes the block for `store`, with the given local sequence number.
    pub fn pack(&self, store: &dyn LogStore, local_seq: u64) -> CommitBlock {
        self.pack_some(store, local_seq, ClassSet::ALL)
    }

    /// Encodes the block with only the bodies of `classes`; the others are missing.
    pub fn pack_some(&self, store: &dyn LogStore, local_seq: u64, classes: ClassSet) -> CommitBlock {
        CommitBlock { local_seq, waived: None, header: self.header.clone(), bodies: self.encoded(store, classes) }
    }

    /// Encodes the bodies of `classes` as a backfill.
    pub fn backfill(&self, store: &dyn LogStore, local_seq: u64, classes: ClassSet) -> CommitBackfill {
        let log = self.header.header.log;
        let seq = self.header.header.seq;
        CommitBackfill { local_seq, log, seq, bodies: self.encoded(store, classes) }
    }

    fn encoded(&self, store: &dyn LogStore, classes: ClassSet) -> Vec<(Class, EncodedBody)> {
        let wanted = self.bodies.iter().filter(|(class, _, _)| classes.has(*class));
        wanted.map(|(class, records, salts)| (*class, store.encode(*class, records, salts))).collect()
    }
}

/// Writes one log.
pub struct Author {
    key: SigningKey,
    chain: ChainState,
    clock: Timestamp,
    cluster: ClusterId,
}

impl Author {
    /// The author with key number `node`, in epoch number `epoch`.
    pub fn new(node: u8, epoch: u8) -> Author {
        let key = SigningKey::from_bytes(&[node; 32]);
        let log = LogId { node: NodeId(key.verifying_key().to_bytes()), epoch: Epoch([epoch; 16]) };
        Author { key, chain: ChainState::genesis(log), clock: Timestamp(0), cluster: CLUSTER }
    }

    #[must_use]
    pub fn in_cluster(self, cluster: ClusterId) -> Author {
        Author { cluster, ..self }
    }

    /// Sets the time at which the following blocks are sealed.
    pub fn set_clock(&mut self, now: Timestamp) {
        self.clock = now;
    }

    pub fn log(&self) -> LogId {
        self.chain.log()
    }

    pub fn key(&self) -> &SigningKey {
        &self.key
    }

    /// Returns the current chain state.
    pub fn chain(&self) -> &ChainState {
        &self.chain
    }

    /// Seals a block of one body.
    pub fn seal(&mut self, class: Class, records: &Records) -> TestBlock {
        self.seal_all(vec![(class, records.clone())])
    }

    /// Seals a block of several bodies, which must be sorted by class.
    pub fn seal_all(&mut self, bodies: Vec<(Class, Records)>) -> TestBlock {
        let block = self.draft(bodies);
        self.chain.advance(&block.header);
        block
    }

    /// Seals a block without advancing the chain, so that sealing another one creates a fork.
    pub fn draft(&self, bodies: Vec<(Class, Records)>) -> TestBlock {
        let bodies: Vec<_> = bodies.into_iter().map(|(class, records)| (class, records, self.seed(class))).collect();
        let digests = bodies.iter().map(|(class, records, seed)| body::digest(*class, records, seed)).collect();
        let bodies = bodies.into_iter().map(|(class, records, seed)| (class, records, Salts::Seed(seed))).collect();
        let sealed = self.chain.sealed().tick(self.clock);
        let header = self.chain.next_header(self.cluster, sealed, Hash::ZERO, digests, None).sign(&self.key);
        TestBlock { header, bodies }
    }

    fn seed(&self, class: Class) -> SaltSeed {
        let place = [&self.chain.next_seq().to_le_bytes()[..], &[class.number()], &self.chain.log().node.0].concat();
        SaltSeed(Hash::of("vigil test salts", &place).0)
    }
}

/// A cipher for engine tests. It encrypts and authenticates like a real one, but is insecure because its key is public.
#[derive(Debug, Default)]
pub struct ToyCipher(AtomicU64);

impl Cipher for ToyCipher {
    fn fresh(&self, of: EncryptionDomain) -> (Note, Arc<dyn Key>) {
        let mut note = Note::default();
        note[..8].copy_from_slice(&self.0.fetch_add(1, Ordering::Relaxed).to_le_bytes());
        (note, Arc::new(ToyKey(of, note)))
    }

    fn known(&self, of: EncryptionDomain, note: &Note) -> Option<Arc<dyn Key>> {
        Some(Arc::new(ToyKey(of, *note)))
    }
}

struct ToyKey(EncryptionDomain, Note);

impl ToyKey {
    fn hasher(&self, piece: u64) -> blake3::Hasher {
        let mut hasher = blake3::Hasher::new_derive_key(self.0.name());
        hasher.update(&self.1).update(&piece.to_le_bytes());
        hasher
    }

    fn mix(&self, piece: u64, bytes: &mut [u8]) {
        let mut stream = vec![0; bytes.len()];
        self.hasher(piece).finalize_xof().fill(&mut stream);
        bytes.iter_mut().zip(stream).for_each(|(byte, mixed)| *byte ^= mixed);
    }

    fn tag(&self, piece: u64, context: &[u8], bytes: &[u8]) -> [u8; TAG_BYTES] {
        let hash = self.hasher(piece).update(&[context.len() as u8]).update(context).update(bytes).finalize();
        *hash.as_bytes().first_chunk().expect("a hash is longer than a tag")
    }
}

impl Key for ToyKey {
    fn encrypt(&self, piece: u64, context: &[u8], plain: &[u8], out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(plain);
        self.mix(piece, &mut out[start..]);
        let tag = self.tag(piece, context, &out[start..]);
        out.extend_from_slice(&tag);
    }

    fn decrypt(&self, piece: u64, context: &[u8], encrypted: &[u8], out: &mut Vec<u8>) -> bool {
        let Some((bytes, tag)) = encrypted.split_last_chunk() else { return false };
        let start = out.len();
        if self.tag(piece, context, bytes) != *tag {
            return false;
        }
        out.extend_from_slice(bytes);
        self.mix(piece, &mut out[start..]);
        true
    }
}
