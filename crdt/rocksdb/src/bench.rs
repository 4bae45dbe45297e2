//! Benchmarks of durable signed appends and of accepting peers' bodies, with 300-byte records on one thread.

use std::path::Path;
use std::time::{Duration, Instant};

use ed25519_dalek::SigningKey;
use vigil_crdt::chain::ChainState;
use vigil_crdt::stored::Layout;
use vigil_crdt::{BlockError, Commit, CommitBackfill, CommitBlock, EncodedBody, LogStore, StoreError, body, stored};
use vigil_model::limits::{BLOCK_RECORDS_MAX, BODY_BYTES_MAX};
use vigil_model::{
    BodyDigest, Class, ClusterId, Epoch, Hash, Hlc, LogId, NodeId, RecordBuilder, Records, SaltSeed, SignedHeader,
    Timestamp, Value,
};

use crate::{Options, RocksStore, ZstdCodec};

const CLUSTER: ClusterId = ClusterId([1; 32]);

/// Results of [`append`].
#[derive(Clone, Copy, Debug)]
pub struct Appended {
    /// Records written.
    pub events: u64,
    /// Their bytes, unencoded.
    pub raw_bytes: u64,
    /// Blocks written.
    pub blocks: u64,
    /// Wall clock time.
    pub elapsed: Duration,
    /// CPU time of all threads, including background compaction.
    pub cpu: Duration,
    /// Bytes on disk afterwards.
    pub disk_bytes: u64,
}

impl Appended {
    /// Events per second of processor time.
    pub fn per_cpu_second(&self) -> f64 {
        self.events as f64 / self.cpu.as_secs_f64()
    }
}

/// Appends at least `events` records of about 300 bytes to a store in `dir`, one commit with fsync
/// for each block.
pub fn append(dir: &Path, events: u64) -> Result<Appended, StoreError> {
    let store = RocksStore::open(dir, &Options::default())?;
    let bodies = (0..16).map(body_of_records).collect::<Vec<_>>();
    let mut writer = Writer::new(&store);
    let started = Instant::now();
    let cpu = cpu_time();
    let mut appended = 0;
    let mut raw_bytes = 0;
    while appended < events {
        let records = &bodies[writer.local_seq as usize % bodies.len()];
        writer.append(records)?;
        appended += records.len() as u64;
        raw_bytes += records.bytes().len() as u64;
    }
    let elapsed = started.elapsed();
    let cpu = cpu_time() - cpu;
    let disk_bytes = store.stats().disk_bytes;
    Ok(Appended { events: appended, raw_bytes, blocks: writer.local_seq, elapsed, cpu, disk_bytes })
}

/// Results of [`accept`].
#[derive(Clone, Copy, Debug)]
pub struct Accepted {
    /// Records checked.
    pub events: u64,
    /// Their bytes, unencoded.
    pub raw_bytes: u64,
    /// Their bytes as received.
    pub packed_bytes: u64,
    /// CPU time for decompressing and validating.
    pub unpack: Duration,
    /// CPU time for verifying the root.
    pub verify: Duration,
}

impl Accepted {
    /// Events per second of processor time.
    pub fn per_cpu_second(&self) -> f64 {
        self.events as f64 / (self.unpack + self.verify).as_secs_f64()
    }
}

/// Checks at least `events` records of about 300 bytes, as compressed bodies from a peer.
pub fn accept(events: u64) -> Result<Accepted, BlockError> {
    let bodies: Vec<_> = (0..16).map(sent_body).collect();
    let none = Duration::ZERO;
    let mut all = Accepted { events: 0, raw_bytes: 0, packed_bytes: 0, unpack: none, verify: none };
    for (digest, packed) in bodies.iter().cycle() {
        let started = cpu_time();
        let (salts, records) = stored::decode(Class::Logs, &packed.0, &ZstdCodec)?;
        let unpacked = cpu_time();
        body::verify(digest, &records, &salts)?;
        all.verify += cpu_time() - unpacked;
        all.unpack += unpacked - started;
        all.events += records.len() as u64;
        all.raw_bytes += records.bytes().len() as u64;
        all.packed_bytes += packed.0.len() as u64;
        if all.events >= events {
            break;
        }
    }
    Ok(all)
}

fn sent_body(number: u64) -> (BodyDigest, EncodedBody) {
    let records = body_of_records(number);
    let seed = SaltSeed([9; 32]);
    let digest = body::digest(Class::Logs, &records, &seed);
    (digest, stored::encode(Class::Logs, &records, &seed.into(), Layout::Any, &ZstdCodec))
}

/// Receives at least `events` records from a peer into a store in `dir`: first all headers, then all bodies as
/// backfills, [`GROUP`] per commit with fsync. Signatures, form and roots are checked.
pub fn receive(dir: &Path, events: u64) -> Result<Appended, StoreError> {
    let store = RocksStore::open(dir, &Options::default())?;
    let bodies: Vec<_> = (0..16).map(sent_body).collect();
    let headers = sent_headers(&bodies, events);
    let started = Instant::now();
    let cpu = cpu_time();
    receive_headers(&store, &headers)?;
    let raw_bytes = receive_bodies(&store, &headers, &bodies)?;
    let elapsed = started.elapsed();
    let cpu = cpu_time() - cpu;
    let stats = store.stats();
    Ok(Appended { events: stats.records, raw_bytes, blocks: stats.blocks, elapsed, cpu, disk_bytes: stats.disk_bytes })
}

/// Blocks or backfills per commit.
const GROUP: usize = 16;

fn sent_headers(bodies: &[(BodyDigest, EncodedBody)], events: u64) -> Vec<SignedHeader> {
    let (key, mut chain) = author();
    let mut headers = Vec::new();
    let mut records = 0;
    for (digest, _) in bodies.iter().cycle() {
        let sealed = Hlc(chain.sealed().0 + 1);
        let header = chain.next_header(CLUSTER, sealed, Hash::ZERO, vec![*digest], None).sign(&key);
        chain.advance(&header);
        headers.push(header);
        records += u64::from(digest.count);
        if records >= events {
            break;
        }
    }
    headers
}

fn receive_headers(store: &RocksStore, headers: &[SignedHeader]) -> Result<(), StoreError> {
    for (group, local_seq) in headers.chunks(GROUP).zip((1..).step_by(GROUP)) {
        group.iter().try_for_each(SignedHeader::verify).map_err(failed)?;
        let block = |(header, local_seq): (&SignedHeader, u64)| CommitBlock {
            waived: None,
            local_seq,
            header: header.clone(),
            bodies: Vec::new(),
        };
        let blocks = group.iter().zip(local_seq..).map(block).collect();
        store.commit(&Commit { blocks, ..Commit::default() }, true).map_err(failed)?;
    }
    Ok(())
}

/// Returns the number of record bytes received.
fn receive_bodies(
    store: &RocksStore,
    headers: &[SignedHeader],
    bodies: &[(BodyDigest, EncodedBody)],
) -> Result<u64, StoreError> {
    let mut raw_bytes = 0;
    let local_seqs = (headers.len() as u64 + 1..).step_by(GROUP);
    for (group, local_seq) in headers.chunks(GROUP).zip(local_seqs) {
        let mut backfills = Vec::with_capacity(GROUP);
        for (header, local_seq) in group.iter().zip(local_seq..) {
            let log = header.header.log;
            let seq = header.header.seq;
            let (digest, packed) = &bodies[seq as usize % bodies.len()];
            let (salts, records) = store.decode(Class::Logs, &packed.0).map_err(failed)?;
            body::verify(digest, &records, &salts).map_err(failed)?;
            raw_bytes += records.bytes().len() as u64;
            backfills.push(CommitBackfill {
                local_seq,
                log,
                seq,
                bodies: vec![(Class::Logs, store.encode(Class::Logs, &records, &salts))],
            });
        }
        store.commit(&Commit { backfills, ..Commit::default() }, true).map_err(failed)?;
    }
    Ok(raw_bytes)
}

fn failed(error: impl std::error::Error) -> StoreError {
    StoreError::Io(error.to_string())
}

fn author() -> (SigningKey, ChainState) {
    let key = SigningKey::from_bytes(&[7; 32]);
    let log = LogId { node: NodeId(key.verifying_key().to_bytes()), epoch: Epoch([1; 16]) };
    (key, ChainState::genesis(log))
}

/// Returns the CPU time of the whole process so far.
pub fn cpu_time() -> Duration {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    Duration::new(time.tv_sec.unsigned_abs(), time.tv_nsec.unsigned_abs() as u32)
}

struct Writer<'a> {
    store: &'a RocksStore,
    key: SigningKey,
    chain: ChainState,
    local_seq: u64,
}

impl Writer<'_> {
    fn new(store: &RocksStore) -> Writer<'_> {
        let (key, chain) = author();
        Writer { store, key, chain, local_seq: 0 }
    }

    fn append(&mut self, records: &Records) -> Result<(), StoreError> {
        let seed = SaltSeed(Hash::of("vigil bench salts", &self.local_seq.to_le_bytes()).0);
        let digest = body::digest(Class::Logs, records, &seed);
        let encoded = self.store.encode(Class::Logs, records, &seed.into());
        let sealed = Hlc(self.chain.sealed().0 + 1);
        let header = self.chain.next_header(CLUSTER, sealed, Hash::ZERO, vec![digest], None).sign(&self.key);
        self.chain.advance(&header);
        self.local_seq += 1;
        let block =
            CommitBlock { local_seq: self.local_seq, waived: None, header, bodies: vec![(Class::Logs, encoded)] };
        let commit = Commit { blocks: vec![block], ..Commit::default() };
        self.store.commit(&commit, true).map_err(failed)
    }
}

/// Builds a full body of web server lines, about half of each line unique.
fn body_of_records(number: u64) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    while records.len() < BLOCK_RECORDS_MAX && records.bytes().len() + 400 <= BODY_BYTES_MAX {
        put_fields(&mut builder, number * 10_000 + records.len() as u64);
        let time = Timestamp::from_millis(1_750_000_000_000 + records.len() as i64);
        records.push(&mut builder, time, false).expect("records of 300 bytes are within the limits");
    }
    records
}

fn put_fields(builder: &mut RecordBuilder, n: u64) {
    let noise = Hash::of("vigil bench noise", &n.to_le_bytes()).to_hex();
    let number = u64::from_str_radix(&noise[..12], 16).expect("hexadecimal digits");
    let failed = number.is_multiple_of(20);
    builder.clear();
    builder.push("host.name", Value::Str(["web-1", "web-2", "db-1", "cache-4"][number as usize % 4]));
    builder.push("service.name", Value::Str(["checkout", "payment", "search"][number as usize / 4 % 3]));
    builder.push("log.level", Value::Str(if failed { "error" } else { "info" }));
    builder.push("http.response.status_code", Value::Int(if failed { 500 } else { 200 }));
    builder.push("event.duration", Value::Int((number % 5_000_000) as i64));
    builder.push("trace.id", Value::Str(&noise[..32]));
    let path = format!("GET /shop/items/{}/reviews?page={} was served to session", number % 90_000, number % 9);
    let client = format!("10.{}.{}.{}", number % 7, number % 251, number % 241);
    builder.push("message", Value::Str(&format!("{path} {} from {client}", &noise[32..56])));
    builder.push("client.ip", Value::Str(&client));
}
