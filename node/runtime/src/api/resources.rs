//! Measures the resource usage of this process, for status and metrics. Values that the system does not provide are 0.

use std::fs;
use std::path::Path;
use std::sync::atomic::Ordering;

use vigil_backend::ResourceStatus;
use vigil_crdt::{LogStore, StoreStats};
use vigil_data_dir::LOG_DIR;
use vigil_model::Class;
use vigil_settings::Settings;

use crate::base::shared::Shared;

pub(crate) fn measure(
    settings: &Settings,
    store: &dyn LogStore,
    stats: &StoreStats,
    shared: &Shared,
) -> ResourceStatus {
    let files = |dir: &Path| fs::read_dir(dir).map_or(0, |entries| entries.count() as u64);
    ResourceStatus {
        cpu_ms: vigil_crdt_rocksdb::bench::cpu_time().as_millis() as u64,
        memory_bytes: number("/proc/self/status", "VmRSS:").unwrap_or(0) * 1024,
        written_bytes: number("/proc/self/io", "write_bytes:").unwrap_or(0),
        open_files: files(Path::new("/dev/fd")),
        open_files_limit: crate::base::os::open_files::limit(),
        store_files: files(&settings.data_dir.join(LOG_DIR)),
        store_bytes: stats.disk_bytes,
        unmerged_blocks: store.last_local_seq().saturating_sub(shared.merged.load(Ordering::Relaxed)),
        control_records: store.record_counts()[usize::from(Class::Control.number())],
        pending_erasures: shared.machine.lock().erasing as u64,
        // The alerts subsystem fills in what detection holds.
        ..ResourceStatus::default()
    }
}

fn number(file: &str, label: &str) -> Option<u64> {
    fs::read_to_string(file)
        .ok()?
        .lines()
        .find_map(|line| line.strip_prefix(label))?
        .split_whitespace()
        .next()?
        .parse()
        .ok()
}
