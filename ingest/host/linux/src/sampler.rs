//! Takes the metrics of the host.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

use vigil_host::limits::FILE_SYSTEM_PATIENCE;
use vigil_host::metrics::mounts::{self, Usage, View};
use vigil_host::metrics::{ProcessorTimes, Reading, Readings, TABLES};
use vigil_host::{Gap, Subject};

use crate::deadline::Deadline;
use crate::host::Host;
use crate::now;

const MOUNTS: &str = "self/mountinfo";

pub struct Sampler {
    host: Host,
    deadline: Deadline,
    page_bytes: usize,
    processor_times: ProcessorTimes,
}

impl Sampler {
    pub fn new(host: Host) -> Sampler {
        // The proc file system gives the size of a page as its block size.
        let page_bytes = rustix::fs::statvfs("/proc").map_or(4096, |stats| stats.f_bsize as usize);
        Sampler { host, deadline: Deadline::default(), page_bytes, processor_times: ProcessorTimes::default() }
    }

    /// Returns all that can be read now, and what cannot. It waits briefly for each file system that begins to hang.
    pub fn take(&mut self) -> (Vec<Reading>, Vec<Gap>) {
        let mut readings = Readings::new(self.page_bytes);
        let mut successes = BTreeMap::new();
        let mut unreadable = None;
        for table in &TABLES {
            match self.host.read_proc(table.path) {
                Ok(text) => {
                    (table.parse)(&text, &mut readings);
                    successes.entry(table.collector).or_insert(true);
                }
                Err(error) if table.is_required => {
                    successes.insert(table.collector, false);
                    // They usually have one cause.
                    unreadable.get_or_insert_with(|| self.host.proc_gap(Subject::Metrics, table.path, &error));
                }
                Err(_) => {}
            }
        }
        self.processor_times.steady(&mut readings);
        let mut gaps = Vec::from_iter(unreadable);
        self.add_identity(&mut readings);
        let file_systems = self.add_file_systems(&mut readings, &mut gaps);
        successes.insert("filesystem", file_systems.is_ok());
        gaps.extend(file_systems.err().map(|error| self.host.proc_gap(Subject::Metrics, MOUNTS, &error)));
        for (collector, has_succeeded) in successes {
            readings.add("scrape_collector_success", &[("collector", collector)], f64::from(has_succeeded));
        }
        (readings.all, gaps)
    }

    fn add_identity(&self, readings: &mut Readings) {
        let uname = rustix::system::uname();
        let name = self.host.name();
        let parts = [
            ("domainname", uname.domainname()),
            ("machine", uname.machine()),
            ("release", uname.release()),
            ("sysname", uname.sysname()),
            ("version", uname.version()),
        ];
        let mut labels = parts.map(|(label, text)| (label, text.to_str().unwrap_or_default())).to_vec();
        labels.push(("nodename", &name));
        readings.add("uname_info", &labels, 1.0);
        readings.add("time_seconds", &[], now().millis() as f64 / 1000.0);
    }

    fn add_file_systems(&mut self, readings: &mut Readings, gaps: &mut Vec<Gap>) -> io::Result<()> {
        // Only this process's own table says what `statvfs` will find at a path.
        let table = self.host.read_proc(MOUNTS)?;
        let is_shared = self.host.read_proc("1/mountinfo").is_ok_and(|of_host| of_host == table);
        let view = if is_shared { View::Host } else { View::Sandbox };
        let mut hanging = Vec::new();
        for mount in mounts::parse(&table, view, &self.host.root().to_string_lossy()) {
            let path = self.host.path(&mount.point);
            let answer = self.deadline.run(&mount.point, FILE_SYSTEM_PATIENCE, move || usage(&path));
            mount.add_readings(answer.flatten(), readings);
            hanging.extend(answer.is_none().then_some(mount.point));
        }
        if !hanging.is_empty() {
            let detail = format!("these file systems do not answer: {}", hanging.join(", "));
            gaps.push(Gap::new(Subject::Metrics, detail, "check their servers or disks, or unmount them"));
        }
        let hidden = mounts::hidden(&table, &fs::read_to_string("/etc/fstab").unwrap_or_default());
        if !hidden.is_empty() {
            let detail = format!("systemd hides these file systems: {}", hidden.join(", "));
            gaps.push(Gap::new(Subject::Metrics, detail, "set ProtectHome=read-only with `systemctl edit vigil`"));
        }
        Ok(())
    }
}

fn usage(path: &Path) -> Option<Usage> {
    let stats = rustix::fs::statvfs(path).ok()?;
    let bytes = |blocks: u64| blocks as f64 * stats.f_frsize as f64;
    Some(Usage {
        size: bytes(stats.f_blocks),
        free: bytes(stats.f_bfree),
        available: bytes(stats.f_bavail),
        files: stats.f_files as f64,
        files_free: stats.f_ffree as f64,
    })
}
