//! Processors, memory and disks.

use std::collections::BTreeMap;

use super::Readings;
use super::Unit::{self, Per, Same, Times};

/// `USER_HZ`, which is 100 on every processor that Vigil runs on.
const TICKS: Unit = Per(100.0);
const MILLISECONDS: Unit = Per(1000.0);
/// The kernel counts in 512 bytes, whatever the disk's sectors are.
const SECTORS: Unit = Times(512.0);

const MODES: [&str; 8] = ["user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal"];
const GUEST_MODES: [&str; 2] = ["user", "nice"];

/// The columns of `/proc/diskstats` after the device. Older kernels have fewer.
const DISK_COLUMNS: [(&str, Unit); 17] = [
    ("disk_reads_completed_total", Same),
    ("disk_reads_merged_total", Same),
    ("disk_read_bytes_total", SECTORS),
    ("disk_read_time_seconds_total", MILLISECONDS),
    ("disk_writes_completed_total", Same),
    ("disk_writes_merged_total", Same),
    ("disk_written_bytes_total", SECTORS),
    ("disk_write_time_seconds_total", MILLISECONDS),
    ("disk_io_now", Same),
    ("disk_io_time_seconds_total", MILLISECONDS),
    ("disk_io_time_weighted_seconds_total", MILLISECONDS),
    ("disk_discards_completed_total", Same),
    ("disk_discards_merged_total", Same),
    ("disk_discarded_sectors_total", Same),
    ("disk_discard_time_seconds_total", MILLISECONDS),
    ("disk_flush_requests_total", Same),
    ("disk_flush_requests_time_seconds_total", MILLISECONDS),
];

pub(super) fn stat(text: &str, out: &mut Readings) {
    for (key, values) in text.lines().filter_map(|line| line.split_once(' ')) {
        let mut values = values.split_whitespace();
        if let Some(cpu) = key.strip_prefix("cpu").filter(|cpu| !cpu.is_empty()) {
            for (name, modes) in [("cpu_seconds_total", &MODES[..]), ("cpu_guest_seconds_total", &GUEST_MODES)] {
                for (mode, ticks) in modes.iter().zip(&mut values) {
                    out.add_text(name, &[("cpu", cpu), ("mode", mode)], ticks, TICKS);
                }
            }
            continue;
        }
        let name = match key {
            "intr" => "intr_total",
            "ctxt" => "context_switches_total",
            "btime" => "boot_time_seconds",
            "processes" => "forks_total",
            "procs_running" | "procs_blocked" => key,
            _ => continue,
        };
        out.add_text(name, &[], values.next().unwrap_or_default(), Same);
    }
}

/// Keeps the processors' counters from falling. The kernel's may, `iowait` above all, and `rate` would see a reset.
#[derive(Debug, Default)]
pub struct ProcessorTimes {
    /// By name and labels.
    highest: BTreeMap<String, f64>,
}

impl ProcessorTimes {
    /// A larger fall is a real reset, as when a processor is plugged in again.
    const FALL_SECONDS_MAX: f64 = 3.0;

    pub fn steady(&mut self, readings: &mut Readings) {
        for reading in readings.all.iter_mut().filter(|reading| reading.name.starts_with("node_cpu_")) {
            let highest = self.highest.entry(format!("{}{:?}", reading.name, reading.labels)).or_default();
            if *highest - reading.value < ProcessorTimes::FALL_SECONDS_MAX {
                reading.value = reading.value.max(*highest);
            }
            *highest = reading.value;
        }
    }
}

pub(super) fn meminfo(text: &str, out: &mut Readings) {
    for (key, value) in text.lines().filter_map(|line| line.split_once(':')) {
        let key = key.replace('(', "_").replace(')', "");
        match value.trim().strip_suffix(" kB") {
            Some(size) => out.add_text(&format!("memory_{key}_bytes"), &[], size, Times(1024.0)),
            None => out.add_text(&format!("memory_{key}"), &[], value.trim(), Same),
        }
    }
}

pub(super) fn loadavg(text: &str, out: &mut Readings) {
    for (name, value) in ["load1", "load5", "load15"].into_iter().zip(text.split_whitespace()) {
        out.add_text(name, &[], value, Same);
    }
}

pub(super) fn diskstats(text: &str, out: &mut Readings) {
    for line in text.lines() {
        let mut columns = line.split_whitespace();
        let Some(device) = columns.nth(2).filter(|device| is_disk(device)) else { continue };
        for ((name, unit), value) in DISK_COLUMNS.into_iter().zip(columns) {
            out.add_text(name, &[("device", device)], value, unit);
        }
    }
}

/// Partitions would count their disk's work twice, and memory and loop devices are no disks.
fn is_disk(device: &str) -> bool {
    let stem = device.trim_end_matches(|digit: char| digit.is_ascii_digit());
    let is_virtual = ["ram", "zram", "loop", "fd"].contains(&stem);
    let is_partition = ["hd", "sd", "vd", "xvd"].iter().any(|kind| stem.starts_with(kind))
        || (stem.starts_with("nvme") && stem.ends_with('p'));
    stem == device || !(is_virtual || is_partition)
}

pub(super) fn vmstat(text: &str, out: &mut Readings) {
    for (key, value) in text.lines().filter_map(|line| line.split_once(' ')) {
        let is_fault = key.starts_with("pg") && key.contains("fault");
        if is_fault || ["oom_kill", "pgpg", "pswp"].iter().any(|prefix| key.starts_with(prefix)) {
            out.add_text(&format!("vmstat_{key}"), &[], value, Same);
        }
    }
}

pub(super) fn file_descriptors(text: &str, out: &mut Readings) {
    if let [allocated, _, maximum] = text.split_whitespace().collect::<Vec<_>>()[..] {
        out.add_text("filefd_allocated", &[], allocated, Same);
        out.add_text("filefd_maximum", &[], maximum, Same);
    }
}

pub(super) fn pressure(resource: &str, text: &str, out: &mut Readings) {
    for (head, total) in text.lines().filter_map(|line| line.split_once(" total=")) {
        let state = match head.split(' ').next() {
            Some("some") => "waiting",
            // For the processors of a whole host, `full` is undefined.
            Some("full") if resource != "cpu" => "stalled",
            _ => continue,
        };
        out.add_text(&format!("pressure_{resource}_{state}_seconds_total"), &[], total, Per(1e6));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::parsed;

    #[test]
    fn ticks_become_seconds_for_each_processor() {
        let lines = parsed(stat, "cpu  9 9 9 9 9 9 9 9 9 9\ncpu3 150 2 3 4 5 6 7 8 900 10\nintr 77 1 2\nsoftirq 5\n");
        assert_eq!(lines.len(), 11);
        assert_eq!(lines[0], "node_cpu_seconds_total{cpu=3,mode=user} 1.5");
        assert_eq!(lines[8], "node_cpu_guest_seconds_total{cpu=3,mode=user} 9");
        assert_eq!(lines[10], "node_intr_total{} 77");
    }

    #[test]
    fn a_counter_falls_only_at_a_reset() {
        let mut times = ProcessorTimes::default();
        let seconds = [500_000, 499_999, 500_100, 200].map(|ticks| {
            let mut readings = Readings::new(4096);
            stat(&format!("cpu0 {ticks}"), &mut readings);
            times.steady(&mut readings);
            readings.all[0].value
        });
        assert_eq!(seconds, [5000.0, 5000.0, 5001.0, 2.0]);
    }

    #[test]
    fn only_sizes_of_memory_are_bytes() {
        let lines = parsed(meminfo, "Active(anon):       2 kB\nHugePages_Free:     3\n");
        assert_eq!(lines, ["node_memory_Active_anon_bytes{} 2048", "node_memory_HugePages_Free{} 3"]);
    }

    #[test]
    fn partitions_are_left_out() {
        assert_eq!(["sda", "sdaa", "nvme0n1", "dm-0", "md127", "mmcblk0"].map(is_disk), [true; 6]);
        assert_eq!(["sda1", "xvda15", "nvme0n1p2", "loop7", "zram0"].map(is_disk), [false; 5]);
    }
}
