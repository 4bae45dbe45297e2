//! Measures the cost of indexing for the benchmark program.

mod synthetic;

use std::path::Path;
use std::time::Instant;

use vigil_model::{BlockRef, Class, LogNumber, Records, Timestamp};

pub use synthetic::synthetic;

use crate::{Body, IndexError, PartitionOptions, Partitions, Verify};

/// Events per commit: about one second on a busy node.
const EVENTS_PER_COMMIT: usize = 50_000;
const LOG: LogNumber = LogNumber(0);

/// The measured cost of indexing.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct IndexCost {
    /// Number of events.
    pub events: u64,
    /// Total size of their records in bytes.
    pub record_bytes: u64,
    /// Wall-clock seconds, including waiting for merges.
    pub wall_s: f64,
    /// CPU seconds of the whole process; 0 if unavailable.
    pub cpu_s: f64,
    /// Bytes of the index on disk.
    pub index_bytes: u64,
}

/// Indexes blocks into an empty directory: terms, Tantivy, commits and merges.
pub fn index_blocks(root: &Path, blocks: &[Records]) -> Result<IndexCost, IndexError> {
    let began = Instant::now();
    let cpu_began = cpu_seconds();
    let options = PartitionOptions {
        writer_bytes: 64 << 20,
        log_local_seq: u64::MAX,
        verify: Verify::AtOnce,
        stale: Default::default(),
        cipher: None,
    };
    let mut partitions = Partitions::open(root, &options)?;
    let mut events = 0;
    let mut record_bytes = 0;
    let mut waiting = 0;
    for (n, records) in blocks.iter().enumerate() {
        let block = BlockRef { log: LOG, seq: n as u64 };
        let sealed = records.time_span().map_or(Timestamp::default(), |(_, last)| last);
        partitions.add(block, n as u64 + 1, sealed, &[Body { class: Class::Logs, records: Some(records) }])?;
        events += records.len() as u64;
        record_bytes += records.bytes().len() as u64;
        waiting += records.len();
        if waiting >= EVENTS_PER_COMMIT {
            partitions.commit()?;
            waiting = 0;
        }
    }
    partitions.close()?;
    let wall_s = began.elapsed().as_secs_f64();
    let cpu_s = cpu_seconds() - cpu_began;
    Ok(IndexCost { events, record_bytes, wall_s, cpu_s, index_bytes: bytes_under(root) })
}

/// Returns the CPU seconds used by this process so far; 0 if unavailable.
fn cpu_seconds() -> f64 {
    const TICKS_PER_SECOND: f64 = 100.0;
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let after_name = stat.rsplit(')').next().unwrap_or_default();
    let ticks = |n: usize| after_name.split_whitespace().nth(n).and_then(|text| text.parse::<f64>().ok());
    (ticks(11).unwrap_or(0.0) + ticks(12).unwrap_or(0.0)) / TICKS_PER_SECOND
}

fn bytes_under(dir: &Path) -> u64 {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let bytes = |entry: std::fs::DirEntry| match entry.metadata() {
        Ok(meta) if meta.is_dir() => bytes_under(&entry.path()),
        Ok(meta) => meta.len(),
        Err(_) => 0,
    };
    entries.map(bytes).sum()
}
