//! Metrics of each site's first host, under the names of node_exporter. They follow the site's traffic and trouble.

use std::ops::Range;

use super::Sample;
use super::otlp::{Export, Series};
use crate::commands::demo::world::{Dice, Second, Site, Trouble, World};

pub(super) const SAMPLE: Sample = Sample {
    name: "hosts",
    endpoint: "/v1/metrics",
    content_type: "application/json",
    generate,
    rules: &[include_str!("hosts.yml")],
    dashboards: &[],
    commands: &["vigil promql 'sort_desc(node_load1)'"],
};

/// The distance between samples.
const INTERVAL: Second = 15;
/// How long the hosts have been running when the demo starts. Longer than any history.
const UPTIME: Second = 12 * 86_400;
/// How much values scatter, as a share of their idle level. Below 1, so that no counter ever falls.
const NOISE: f64 = 0.6;
const CPUS: [&str; 2] = ["0", "1"];
const KIB: f64 = 1_024.0;
const MIB: f64 = 1_024.0 * KIB;
const GIB: f64 = 1_024.0 * MIB;

fn generate(world: World, site: &Site, seconds: Range<Second>) -> Vec<u8> {
    let mut export = Export::default();
    for second in seconds.filter(|second| second % INTERVAL == 0) {
        let dice = Dice::new((SAMPLE.name, site.name, second));
        let mut reading = Reading { world, site, second, dice, export: &mut export };
        reading.system();
        reading.processors();
        reading.memory();
        reading.disk();
        reading.file_system();
        reading.network();
    }
    export.into_body("node", &format!("{}-1:9100", site.code))
}

/// How a gauge, or the rate of a counter, depends on what happens at the site.
#[derive(Clone, Copy)]
struct Level {
    idle: f64,
    /// What each request per second adds.
    per_request: f64,
    /// What failing payments add, since the shop retries them.
    payment_outage: f64,
    /// What a slow database adds.
    slow_database: f64,
}

impl Level {
    fn new(idle: f64, per_request: f64) -> Level {
        Level { idle, per_request, payment_outage: 0.0, slow_database: 0.0 }
    }

    fn in_payment_outage(self, added: f64) -> Level {
        Level { payment_outage: added, ..self }
    }

    fn with_slow_database(self, added: f64) -> Level {
        Level { slow_database: added, ..self }
    }

    fn added_by(self, trouble: Trouble) -> f64 {
        match trouble {
            Trouble::PaymentOutage => self.payment_outage,
            Trouble::SlowDatabase => self.slow_database,
            Trouble::PasswordGuessing => 0.0,
        }
    }
}

/// The samples of one host at one time.
struct Reading<'a> {
    world: World,
    site: &'a Site,
    second: Second,
    dice: Dice,
    export: &'a mut Export,
}

impl Reading<'_> {
    fn system(&mut self) {
        self.add("boot_time_seconds", "When the host started.", &[], self.since_boot().start as f64);
        self.add("time_seconds", "The host's clock.", &[], self.second as f64);
        let running = self.current(Level::new(1.0, 0.5).in_payment_outage(4.0));
        self.add("procs_running", "Processes that can run.", &[], running.round());
        let blocked = self.current(Level::new(0.35, 0.0).with_slow_database(3.0));
        self.add("procs_blocked", "Processes that wait for I/O.", &[], blocked.round());
        for minutes in [1, 5, 15] {
            let level = Level::new(0.1, 0.25).in_payment_outage(2.6).with_slow_database(1.8);
            let load = self.accumulated(level, &(self.second - 60 * minutes..self.second)) / (60 * minutes) as f64;
            self.add(&format!("load{minutes}"), "The average number of busy processes.", &[], load);
        }
        for (resource, level) in [
            ("cpu", Level::new(0.01, 0.01).in_payment_outage(0.35)),
            ("memory", Level::new(0.001, 0.0)),
            ("io", Level::new(0.005, 0.003).with_slow_database(0.45)),
        ] {
            let name = format!("pressure_{resource}_waiting_seconds_total");
            self.count(&name, "Time in which a task waited for this resource.", &[], level);
        }
    }

    fn processors(&mut self) {
        const NAME: &str = "cpu_seconds_total";
        const HELP: &str = "Time that a CPU has spent in a mode.";
        for cpu in CPUS {
            let mut idle = self.uptime();
            for (mode, level) in [
                ("user", Level::new(0.05, 0.07).in_payment_outage(0.55)),
                ("system", Level::new(0.02, 0.02).in_payment_outage(0.08)),
                ("iowait", Level::new(0.005, 0.002).with_slow_database(0.4)),
            ] {
                idle -= self.count(NAME, HELP, &[("cpu", cpu), ("mode", mode)], level);
            }
            self.add(NAME, HELP, &[("cpu", cpu), ("mode", "idle")], idle);
        }
    }

    fn memory(&mut self) {
        let varying = self.current(Level::new(0.1 * GIB, 0.7 * GIB).in_payment_outage(1.5 * GIB));
        let available = (6.0 * GIB - varying).round();
        self.add("memory_MemTotal_bytes", "Installed memory.", &[], 8.0 * GIB);
        self.add("memory_MemAvailable_bytes", "Memory that programs could still get.", &[], available);
        self.add("memory_MemFree_bytes", "Memory that not even caches use.", &[], (0.3 * available).round());
        self.add("memory_SwapTotal_bytes", "Swap space.", &[], 2.0 * GIB);
        self.add("memory_SwapFree_bytes", "Unused swap space.", &[], 2.0 * GIB - 48.0 * MIB);
    }

    fn disk(&mut self) {
        for (name, help, level) in [
            ("read_bytes", "Bytes read.", Level::new(200.0 * KIB, 300.0 * KIB).with_slow_database(12.0 * MIB)),
            ("written_bytes", "Bytes written.", Level::new(600.0 * KIB, 800.0 * KIB)),
            ("reads_completed", "Finished reads.", Level::new(8.0, 12.0).with_slow_database(380.0)),
            ("writes_completed", "Finished writes.", Level::new(25.0, 30.0)),
            ("read_time_seconds", "Duration of all reads.", Level::new(0.006, 0.008).with_slow_database(4.0)),
            ("write_time_seconds", "Duration of all writes.", Level::new(0.04, 0.05).with_slow_database(0.9)),
            ("io_time_seconds", "Time with I/O in progress.", Level::new(0.03, 0.03).with_slow_database(0.8)),
        ] {
            self.count(&format!("disk_{name}_total"), help, &[("device", "sda")], level);
        }
    }

    fn file_system(&mut self) {
        let requests = self.world.requests(self.site, &self.since_boot());
        let free = (62.0 * GIB - 16.0 * KIB * requests).round();
        for (name, help, value) in [
            ("size_bytes", "Size of the file system.", 80.0 * GIB),
            ("free_bytes", "Unused space.", free),
            ("avail_bytes", "Unused space that is not reserved for root.", free - 4.0 * GIB),
            ("files", "Inodes.", 5e6),
            ("files_free", "Unused inodes.", (4.8e6 - 0.2 * requests).round()),
        ] {
            let labels = [("device", "/dev/sda1"), ("fstype", "ext4"), ("mountpoint", "/")];
            self.add(&format!("filesystem_{name}"), help, &labels, value);
        }
    }

    fn network(&mut self) {
        for (name, help, level) in [
            ("receive_bytes", "Bytes received.", Level::new(60.0 * KIB, 90.0 * KIB)),
            ("transmit_bytes", "Bytes sent.", Level::new(90.0 * KIB, 420.0 * KIB)),
            ("receive_errs", "Errors while receiving.", Level::new(0.0, 0.0)),
            ("transmit_errs", "Errors while sending.", Level::new(0.0, 0.0)),
            ("receive_drop", "Received packets that were dropped.", Level::new(0.2, 0.0)),
            ("transmit_drop", "Packets that were dropped unsent.", Level::new(0.0, 0.0).in_payment_outage(4.0)),
        ] {
            self.count(&format!("network_{name}_total"), help, &[("device", "eth0")], level);
        }
    }

    fn since_boot(&self) -> Range<Second> {
        self.world.start - UPTIME..self.second
    }

    fn uptime(&self) -> f64 {
        (self.second - self.since_boot().start) as f64
    }

    fn noise(&mut self, level: Level) -> f64 {
        NOISE * level.idle * self.dice.fraction()
    }

    fn current(&mut self, level: Level) -> f64 {
        let from_traffic = level.per_request * self.world.traffic(self.site, self.second);
        let from_trouble = self.world.trouble(self.site, self.second).map_or(0.0, |trouble| level.added_by(trouble));
        level.idle + from_traffic + from_trouble + self.noise(level)
    }

    /// Returns the sum of the level over the seconds of a period.
    fn accumulated(&mut self, level: Level, period: &Range<Second>) -> f64 {
        let from_time = level.idle * (period.end - period.start) as f64;
        let from_traffic = level.per_request * self.world.requests(self.site, period);
        let from_trouble = level.added_by(self.site.trouble) * self.world.troubled_seconds(self.site, period) as f64;
        from_time + from_traffic + from_trouble + self.noise(level) * INTERVAL as f64
    }

    /// Adds a sample of a counter that grows by `level` each second, and returns its value.
    fn count(&mut self, name: &str, help: &'static str, labels: &[(&str, &str)], level: Level) -> f64 {
        let total = self.accumulated(level, &self.since_boot());
        let value = if name.ends_with("_seconds_total") { total } else { total.floor() };
        self.add(name, help, labels, value);
        value
    }

    fn add(&mut self, name: &str, help: &'static str, labels: &[(&str, &str)], value: f64) {
        let rounded = (value * 1e3).round() / 1e3;
        self.export.add(&Series { name: &format!("node_{name}"), help, labels }, self.second, rounded);
    }
}
