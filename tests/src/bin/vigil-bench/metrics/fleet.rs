//! Makes the scrapes of a fleet of hosts, as the requests that an agent would send.
//!
//! Every host has the series of the recorded scrape, and those of three pods with their recorded values. Zeros and ones
//! stay as they are. The other values differ from host to host, and half of them change at every scrape, following the
//! curve of some pod: a quarter of all series.

use std::hash::{DefaultHasher, Hash, Hasher};

use vigil_tests::remote_write::{PreparedSeries, compressed, now_millis};

use super::Load;
use super::recordings::{Curve, Recordings, Scraped};

pub(super) const INTERVAL_MS: i64 = 15_000;
const HOUR_MS: i64 = 3_600_000;
/// The default of Prometheus.
const REQUEST_SAMPLES: usize = 2_000;
/// Connections, each with its own hosts, because Prometheus takes the samples of a series only in order.
const SENDERS: usize = 2;
const PODS_PER_HOST: usize = 3;
/// A scrape is late by less than this.
const JITTER_MS: u64 = 4;
/// The scrapes in which a counter has reached its recorded value: those of a day.
const COUNTER_AGE: f64 = 5_760.0;
/// The share of a gauge's value that follows its curve.
const GAUGE_SWING: f64 = 0.1;

/// The bodies of all requests of a load.
pub(super) struct Requests {
    /// For each connection.
    pub(super) bodies: Vec<Vec<Vec<u8>>>,
    pub(super) series: usize,
    pub(super) samples: usize,
    /// All samples are from `start` to `end`.
    pub(super) start: i64,
    pub(super) end: i64,
}

struct Host<'a> {
    number: usize,
    series: Vec<(PreparedSeries, Motion<'a>)>,
}

/// How the values of a series come about.
enum Motion<'a> {
    Constant(f64),
    Recorded { values: &'a [f64], offset: usize },
    Counter { total: f64, growth: f64, wave: Wave<'a> },
    Gauge { level: f64, wave: Wave<'a> },
}

/// A curve with an average of 1, as one series follows it.
struct Wave<'a> {
    factors: &'a [f64],
    offset: usize,
    /// Values are whole multiples of one divided by this.
    resolution: f64,
}

impl Requests {
    pub(super) fn new(recordings: &Recordings, load: &Load) -> Requests {
        // Within the last whole hour, so that no system has to begin a new block or day.
        let start = (now_millis() / HOUR_MS - 1) * HOUR_MS + HOUR_MS / 4;
        let waves = waves(recordings);
        let mut hosts: Vec<Host<'_>> = (0..load.hosts).map(|number| Host::new(number, recordings, &waves)).collect();
        let series: usize = hosts.iter().map(|host| host.series.len()).sum();
        let senders = hosts.chunks_mut(load.hosts.div_ceil(SENDERS));
        let bodies = senders.map(|hosts| bodies(hosts, start, load.scrapes)).collect();
        let end = start + load.scrapes as i64 * INTERVAL_MS;
        Requests { bodies, series, samples: series * load.scrapes, start, end }
    }
}

fn bodies(hosts: &mut [Host<'_>], start: i64, scrapes: usize) -> Vec<Vec<u8>> {
    let mut bodies = Vec::new();
    let mut request = Vec::new();
    let mut samples = 0;
    for scrape in 0..scrapes {
        for host in &mut *hosts {
            let phase = draw(host.number) % (INTERVAL_MS as u64 - JITTER_MS);
            let jitter = draw((host.number, scrape)) % JITTER_MS;
            let time = start + scrape as i64 * INTERVAL_MS + (phase + jitter) as i64;
            for (series, motion) in &mut host.series {
                series.put(&mut request, time, motion.value(scrape));
                samples += 1;
                if samples % REQUEST_SAMPLES == 0 {
                    bodies.push(compressed(&request));
                    request.clear();
                }
            }
        }
    }
    bodies.extend((!request.is_empty()).then(|| compressed(&request)));
    bodies
}

/// Returns a curve divided by its average; `None` if it has gaps or hardly ever changes.
fn factors(curve: &Curve) -> Option<Vec<f64>> {
    let values = &curve.values;
    let average = values.iter().sum::<f64>() / values.len() as f64;
    let changes = values.windows(2).filter(|pair| pair[0].to_bits() != pair[1].to_bits()).count();
    (average > 0.0 && changes > values.len() / 2).then(|| values.iter().map(|value| value / average).collect())
}

/// Returns a number that looks random, and is the same in every run.
fn draw(seed: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    seed.hash(&mut hasher);
    hasher.finish()
}

/// Returns the curves that moving series follow.
pub(super) fn waves(recordings: &Recordings) -> Vec<Vec<f64>> {
    recordings.pods.iter().flatten().filter_map(factors).collect()
}

impl<'a> Host<'a> {
    fn new(number: usize, recordings: &'a Recordings, waves: &'a [Vec<f64>]) -> Host<'a> {
        let instance = format!("host-{number:03}.example:9100");
        let mut series = Vec::new();
        for (line, scraped) in recordings.scrape.iter().enumerate() {
            let own = scraped.labels.iter().map(|(name, value)| (name.as_str(), value.as_str()));
            let labels: Vec<_> = own.chain([("job", "node"), ("instance", &instance)]).collect();
            series.push((PreparedSeries::new(&labels), Motion::of(scraped, line, number, waves)));
        }
        for pod in number * PODS_PER_HOST..(number + 1) * PODS_PER_HOST {
            let pod_name = format!("shop-{:010x}", draw(pod) >> 24);
            for Curve { name, values } in &recordings.pods[pod % recordings.pods.len()] {
                let name = format!("pod_{name}");
                let labels =
                    [("__name__", name.as_str()), ("job", "pods"), ("instance", &instance), ("pod", &pod_name)];
                let offset = draw(pod) as usize % values.len();
                series.push((PreparedSeries::new(&labels), Motion::Recorded { values, offset }));
            }
        }
        Host { number, series }
    }
}

impl<'a> Motion<'a> {
    fn of(scraped: &Scraped, line: usize, host: usize, waves: &'a [Vec<f64>]) -> Motion<'a> {
        if [0.0, 1.0].contains(&scraped.value) || !scraped.value.is_finite() {
            return Motion::Constant(scraped.value);
        }
        let decimals = scraped.value.to_string().split_once('.').map_or(0, |(_, fraction)| fraction.len());
        let factors = &waves[draw((line, host, "curve")) as usize % waves.len()];
        let offset = draw((line, host, "offset")) as usize % factors.len();
        let wave = Wave { factors, offset, resolution: 10_f64.powi(decimals as i32) };
        let level = scraped.value * (0.5 + (draw((line, host)) % 1_000) as f64 / 1_000.0);
        let is_moving = draw(line).is_multiple_of(2);
        match (is_moving, scraped.is_counter) {
            (false, _) => Motion::Constant(wave.rounded(level)),
            (true, false) => Motion::Gauge { level, wave },
            (true, true) => {
                let growth = (level / COUNTER_AGE).max(1.0 / wave.resolution);
                // Prometheus 2 and 3 extrapolate the rate of a counter near zero differently.
                Motion::Counter { total: growth * COUNTER_AGE, growth, wave }
            }
        }
    }

    /// Must be called for each scrape in turn.
    fn value(&mut self, scrape: usize) -> f64 {
        match self {
            Motion::Constant(value) => *value,
            Motion::Recorded { values, offset } => values[(*offset + scrape) % values.len()],
            Motion::Counter { total, growth, wave } => {
                *total += *growth * wave.at(scrape);
                wave.rounded(*total)
            }
            Motion::Gauge { level, wave } => wave.rounded(*level * (1.0 + GAUGE_SWING * (wave.at(scrape) - 1.0))),
        }
    }
}

impl Wave<'_> {
    fn at(&self, scrape: usize) -> f64 {
        self.factors[(self.offset + scrape) % self.factors.len()]
    }

    fn rounded(&self, value: f64) -> f64 {
        (value * self.resolution).round() / self.resolution
    }
}

/// A series of the recorded scrape on some host.
pub(super) struct SampledSeries<'a> {
    pub(super) scraped: &'a Scraped,
    pub(super) host: usize,
    motion: Motion<'a>,
}

impl<'a> SampledSeries<'a> {
    /// Returns `count` series of a host, spread evenly over the scrape.
    pub(super) fn of_host(
        recordings: &'a Recordings,
        waves: &'a [Vec<f64>],
        host: usize,
        count: usize,
    ) -> Vec<SampledSeries<'a>> {
        let lines = recordings.scrape.iter().enumerate().step_by(recordings.scrape.len() / count).take(count);
        lines
            .map(|(line, scraped)| SampledSeries { scraped, host, motion: Motion::of(scraped, line, host, waves) })
            .collect()
    }

    pub(super) fn is_growing(&self) -> bool {
        matches!(self.motion, Motion::Counter { .. })
    }

    pub(super) fn name(&self) -> &'a str {
        self.scraped.labels.iter().find(|(name, _)| name == "__name__").map_or("", |(_, value)| value)
    }

    /// Returns its labels without the name.
    pub(super) fn labels(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let all = self.scraped.labels.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        all.filter(|(name, value)| !["__name__", "instance", "job"].contains(name) && !value.is_empty())
    }

    /// Must be called for each scrape in turn. A curve is short, so it takes one of its next eight points at random:
    /// months must not be a repetition that compression can find.
    pub(super) fn value(&mut self, scrape: usize) -> f64 {
        match self.motion {
            Motion::Constant(value) => value,
            _ => self.motion.value(scrape + (draw(scrape) % 8) as usize),
        }
    }
}
