//! Lets all systems scrape the same small targets, side by side. They are nearly idle, so they do not compete.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use serde_json::{Value, json};
use vigil_tests::Usage;

use super::fleet::{INTERVAL_MS, SampledSeries};
use super::recordings::Recordings;
use super::systems::{Running, Setup, System};

pub(super) const NAME: &str = "scraping";
const TARGETS: usize = 200;
const SERIES: usize = 100;
const INTERVAL: Duration = Duration::from_millis(INTERVAL_MS.unsigned_abs());
const WARM_UP_SCRAPES: u32 = 3;
/// Long enough for Vigil to merge its blocks once.
const SCRAPES: u32 = 20;

pub(super) fn measure(recordings: &Recordings, waves: &[Vec<f64>]) -> anyhow::Result<Value> {
    let address =
        serve((0..TARGETS).map(|host| pages(SampledSeries::of_host(recordings, waves, host, SERIES))).collect())?;
    let target = |host| json!({"targets": [address], "labels": {"instance": format!("host-{host}"), "__metrics_path__": format!("/{host}")}});
    let job = json!({"job_name": "node", "scrape_interval": "15s", "static_configs": Vec::from_iter((0..TARGETS).map(target))});
    let setup = Setup { scraping: Some(json!({"scrape_configs": [job]}).to_string()), ..Setup::default() };
    let place = tempfile::tempdir()?;
    let systems = System::from_environment();
    let start = |system: &System| system.start(&place.path().join(system.name()), &setup);
    let running: Vec<Running> = systems.iter().map(start).collect::<Result<_, _>>()?;

    std::thread::sleep(INTERVAL * WARM_UP_SCRAPES);
    let before: Vec<Cost> = running.iter().map(Cost::of).collect::<Result<_, _>>()?;
    std::thread::sleep(INTERVAL * SCRAPES);
    let scrapes = TARGETS * SCRAPES as usize;
    let mut figures = json!({"series": TARGETS * SERIES, "samples": scrapes * SERIES});
    for ((system, running), before) in systems.iter().zip(&running).zip(before) {
        let after = Cost::of(running)?;
        let up = running.client().promql("sum(up)");
        anyhow::ensure!(up == [format!("{{}} {TARGETS}")], "{} reaches {up:?} targets", system.name());
        figures[system.name()] = json!({
            "scrape_cpu_ms": (after.cpu_s - before.cpu_s) * 1_000.0 / scrapes as f64,
            "scrape_written_bytes": (after.written_bytes - before.written_bytes) / scrapes as f64,
        });
    }
    Ok(figures)
}

struct Cost {
    cpu_s: f64,
    written_bytes: f64,
}

impl Cost {
    fn of(running: &Running) -> anyhow::Result<Cost> {
        let io = std::fs::read_to_string(format!("/proc/{}/io", running.pid()))?;
        let written = io.lines().find_map(|line| line.strip_prefix("write_bytes: ")).context("no write_bytes")?;
        Ok(Cost { cpu_s: Usage::of(running.pid()).cpu_s, written_bytes: written.parse()? })
    }
}

/// Returns the response of a target in each interval.
fn pages(mut all: Vec<SampledSeries<'_>>) -> Vec<String> {
    let page = |scrape: u32| {
        let mut body = String::new();
        let mut family = "";
        for series in &mut all {
            if std::mem::replace(&mut family, series.name()) != series.name() {
                let kind = if series.scraped.is_counter { "counter" } else { "gauge" };
                body += &format!("# HELP {family} The value of {family}.\n# TYPE {family} {kind}\n");
            }
            let labels: Vec<String> = series.labels().map(|(name, value)| format!("{name}={value:?}")).collect();
            body += &format!("{family}{{{}}} {}\n", labels.join(","), series.value(scrape as usize));
        }
        format!(
            "HTTP/1.1 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        )
    };
    (0..=WARM_UP_SCRAPES + SCRAPES).map(page).collect()
}

/// Serves the pages of target `N` at `/N`, and returns the address.
fn serve(pages: Arc<[Vec<String>]>) -> anyhow::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?.to_string();
    let begun = Instant::now();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let pages = pages.clone();
            std::thread::spawn(move || answer(&stream, &pages, begun));
        }
    });
    Ok(address)
}

/// Keeps the connection open, as exporters do.
fn answer(mut stream: &TcpStream, pages: &[Vec<String>], begun: Instant) -> Option<()> {
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    loop {
        let host: usize = lines.next()?.strip_prefix("GET /")?.split(' ').next()?.parse().ok()?;
        lines.find(String::is_empty)?;
        let of_host = pages.get(host)?;
        let scrape = begun.elapsed().div_duration_f64(INTERVAL) as usize;
        stream.write_all(of_host.get(scrape).or(of_host.last())?.as_bytes()).ok()?;
    }
}
