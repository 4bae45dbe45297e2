//! Tests that downsampling replaces old samples on all members, and keeps graphs, holds and erasures right.

use std::time::Duration;

use serde_json::json;
use vigil_tests::remote_write::Series;
use vigil_tests::{Cluster, Release, Site, TestClock, dir_size, files_with, test_each_release, unsettled};

use crate::erasure::{WHO, erase, erasure_state, selector};

const MINUTE_MS: i64 = 60_000;
const HOUR_MS: i64 = 60 * MINUTE_MS;
const DAY_MS: i64 = 24 * HOUR_MS;
const AFTER_AN_HOUR: &str = "retention: {grace: 0s, metrics: {downsample: {after: 1h}}}\n";

fn now(clock: &TestClock) -> i64 {
    clock.now().as_millis() as i64
}

fn advance(clock: &TestClock, millis: i64) {
    clock.advance(Duration::from_millis(millis.unsigned_abs()));
}

/// Like [`Site::hurry`], but the clock gains half an hour after each attempt.
#[track_caller]
pub(crate) fn hurry_by_hours(site: &Site, clock: &TestClock, what: &str, holds: impl Fn(&Site) -> bool) {
    site.wait(what, |site| {
        if holds(site) {
            return true;
        }
        advance(clock, HOUR_MS / 2);
        false
    });
}

fn retention_passes(site: &Site) -> u64 {
    let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
    let passes = metrics.lines().find_map(|line| line.strip_prefix("vigil_worker_rounds_total{worker=\"retention\"} "));
    passes.expect("the metric exists").parse().expect("a number")
}

/// An hour of one sample every 15 s, from 1 to 240.
fn an_hour_of(user: &str, end: i64) -> Series {
    Series::new("logins", &[("user", user)]).samples((1..=240).map(|n| (end - HOUR_MS + n * 15_000, n as f64)))
}

/// Returns how many samples a user has in that hour, counting a downsampled one once.
fn stored(site: &Site, user: &str, end: i64) -> usize {
    let query = format!("{}[1h]", selector(user));
    let answer = site.client().prometheus("query", &[("query", &query), ("time", &(end / 1_000).to_string())]);
    answer["data"]["result"][0]["values"].as_array().map_or(0, Vec::len)
}

/// One for each five minutes, and the first.
const DOWNSAMPLED: usize = 13;

#[track_caller]
fn assert_totals(site: &Site, user: &str, end: i64) {
    for (function, expected) in [("count", 240.0), ("sum", 28_920.0), ("avg", 120.5), ("min", 1.0), ("max", 240.0)] {
        let query = format!("sum({function}_over_time({}[1h]))", selector(user));
        assert_eq!(site.client().promql_at(&query, end), [format!("{{}} {expected}")], "{query}");
    }
}

#[test]
fn duplicates_merge_and_holds_and_erasures_apply_on_every_member() {
    let clock = TestClock::start();
    let sites = [("one", AFTER_AN_HOUR), ("two", AFTER_AN_HOUR), ("edge", "profile: edge\n")];
    let cluster = Cluster::asking_members_with_clock(&clock, &sites);
    let one = &cluster.sites[0];
    let end = now(&clock) / HOUR_MS * HOUR_MS;
    assert_eq!(one.post("/v1/privacy/holds", &json!({"name": "case-7", "filter": "user:=held"}).to_string()).0, 200);
    one.client().remote_write(&[an_hour_of("held", end)]);
    advance(&clock, HOUR_MS);
    for site in &cluster.sites[..2] {
        site.client().remote_write(&[an_hour_of("ann", end), an_hour_of(WHO, end)]);
    }
    for site in &cluster.sites {
        hurry_by_hours(site, &clock, "the raw samples are gone", |site| stored(site, "ann", end) == DOWNSAMPLED);
    }
    for site in &cluster.sites {
        site.wait("it reaches the held samples", |site| stored(site, "held", end) == 240);
        ["ann", "held"].iter().for_each(|user| assert_totals(site, user, end));
    }

    assert_eq!(one.delete("/v1/privacy/holds/case-7").0, 200);
    hurry_by_hours(one, &clock, "the held samples are gone", |site| stored(site, "held", end) == DOWNSAMPLED);
    assert!(!files_with(&one.dir, WHO).is_empty(), "else this test could not fail");
    let started = erase(one, json!({"series": selector(WHO), "no_late": true}));
    one.wait_equal("done", |site| erasure_state(site, &started));
    for site in &cluster.sites[..2] {
        assert_eq!(stored(site, WHO, end), 0);
        assert_eq!(files_with(&site.dir, WHO), Vec::<std::path::PathBuf>::new());
        ["ann", "held"].iter().for_each(|user| assert_totals(site, user, end));
    }
}

#[test]
fn an_erasure_from_a_member_that_was_away_reaches_the_downsampled_series() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("author", ""), ("replica", ""), ("away", "")]);
    // By then they have agreed to compaction, which shows their release even while they are away.
    advance(&clock, 32 * DAY_MS);
    let agreements = [("q", "control.kind:=compaction.allow"), ("class", "control")];
    let have_agreed =
        |site: &Site| site.client().get("/v1/query", &agreements).expect("reachable").json()["rows"][2].is_object();
    hurry_by_hours(&cluster.sites[0], &clock, "all have agreed", have_agreed);
    let end = now(&clock) / HOUR_MS * HOUR_MS;
    cluster.sites[0].client().remote_write(&[an_hour_of("ann", end), an_hour_of(WHO, end)]);
    cluster.wait_in_step();
    let [author, replica, away] = &mut cluster.sites[..] else { unreachable!() };
    author.stop();
    replica.stop();
    let started = erase(away, json!({"series": selector(WHO), "no_late": true}));
    away.stop();

    author.write_settings(AFTER_AN_HOUR);
    author.start();
    replica.start();
    // It is downsampled with the others, so their result is dated after the erasure.
    advance(&clock, MINUTE_MS);
    author.client().remote_write(&[an_hour_of("bob", end)]);
    hurry_by_hours(author, &clock, "the raw samples are gone", |site| stored(site, WHO, end) == DOWNSAMPLED);
    away.start();
    away.wait_equal("done", |site| erasure_state(site, &started));
    for site in &cluster.sites {
        site.wait("the other series is there", |site| stored(site, "ann", end) == DOWNSAMPLED);
        assert_eq!(stored(site, WHO, end), 0);
    }
}

#[test]
fn raw_samples_stay_until_their_replacement_has_a_copy_too() {
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("author", AFTER_AN_HOUR), ("full", "storage: {max_disk: 64MiB}\n")]);
    let [author, full] = &cluster.sites[..] else { unreachable!() };
    let end = now(&clock) / HOUR_MS * HOUR_MS;
    author.client().remote_write(&[an_hour_of("ann", end)]);
    full.wait("it has the raw samples", |site| stored(site, "ann", end) == 240);
    let ballast = full.dir.join("ballast");
    std::fs::write(&ballast, vec![0; 65 << 20]).expect("writable");
    full.wait("it is full", |site| site.post("/v1/ingest", "{}").0 == 507);

    author.wait("it says why it waits", |author| {
        let _unsettled = unsettled("the full member cannot catch up");
        let passes = retention_passes(author);
        advance(&clock, HOUR_MS / 2);
        author.wait("retention has seen the new time", |author| retention_passes(author) > passes);
        author.client().get("/v1/status", &[]).expect("reachable").text.contains("no other member has fetched")
    });
    assert_eq!([author, full].map(|site| stored(site, "ann", end)), [240, 240]);
    std::fs::remove_file(ballast).expect("it is there");
    hurry_by_hours(full, &clock, "the raw samples are gone", |site| stored(site, "ann", end) == DOWNSAMPLED);
}

#[test]
fn raw_samples_in_cold_storage_are_downsampled_too() {
    let place = tempfile::tempdir().expect("a directory");
    let clock = TestClock::start();
    let archive =
        format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s, query: always}}\n", place.path().display());
    let mut cluster = Cluster::with_clock(&clock, &[("site", &archive)]);
    let site = &mut cluster.sites[0];
    let end = now(&clock) / HOUR_MS * HOUR_MS;
    site.client().remote_write(&[an_hour_of("ann", end)]);
    let has_none_on_disk = |site: &Site| {
        let status = site.client().get("/v1/privacy/retention", &[]).expect("reachable").json();
        status["classes"].as_array().expect("classes").iter().any(|it| it["class"] == "metrics" && it["records"] == 0)
    };
    hurry_by_hours(site, &clock, "they leave the disk", has_none_on_disk);
    assert_eq!(stored(site, "ann", end), 240);

    site.restart_with_settings(&format!("{archive}{AFTER_AN_HOUR}"));
    hurry_by_hours(site, &clock, "they are replaced", |site| {
        stored(site, "ann", end) == DOWNSAMPLED && has_none_on_disk(site)
    });
    assert_totals(site, "ann", end);
}

test_each_release!(downsampling_waits_only_for_a_release_that_cannot_read_its_result);
fn downsampling_waits_only_for_a_release_that_cannot_read_its_result(release: Release) {
    let mut cluster = Cluster::with_settings(&[("new", AFTER_AN_HOUR)]);
    cluster.join_released(release);
    cluster.sites[0].client().remote_write(&[an_hour_of("ann", crate::NOON)]);
    cluster.wait_in_step();
    let status = cluster.sites[0].client().get("/v1/status", &[]).expect("reachable").json();
    let is_waiting = status["warnings"].to_string().contains("does not downsample its metrics");
    assert_eq!(is_waiting, matches!(release, Release::Format5 | Release::Format8), "{status}");
    let old = &cluster.sites[1];
    let has_promql = old.client().get("/api/v1/labels", &[]).expect("reachable").text.contains("__name__");
    if has_promql {
        assert_totals(old, "ann", crate::NOON);
    }
}

/// A service with a daily rhythm, spikes, and a restart every eleven days.
#[derive(Default)]
struct Service {
    /// The requests so far that took up to each of the `BOUNDS`.
    buckets: [f64; 3],
}

const BOUNDS: [&str; 3] = ["0.1", "1", "+Inf"];

impl Service {
    fn samples(&mut self, from: i64, until: i64) -> Vec<Series> {
        let mut load = Vec::new();
        let mut buckets = [const { Vec::new() }; 3];
        for minute in from / MINUTE_MS..until / MINUTE_MS {
            let noise = minute.wrapping_mul(0x2545_f491_4f6c_dd1d).cast_unsigned() >> 54;
            let rhythm = 2.0 + (minute as f64 / 1_440.0 * std::f64::consts::TAU).sin();
            let time = minute * MINUTE_MS + 7_000;
            load.push((time, (rhythm * 1_000.0).round() + if noise == 0 { 9_000.0 } else { noise as f64 }));
            if minute % (11 * 1_440 + 3) == 0 {
                self.buckets = [0.0; 3];
            }
            for ((total, samples), share) in self.buckets.iter_mut().zip(&mut buckets).zip([0.3 * rhythm, 0.98, 1.0]) {
                *total += ((rhythm * 1_000.0 + noise as f64) * share).round();
                samples.push((time, *total));
            }
        }
        let bucket = |(bound, samples)| Series::new("wait_bucket", &[("le", bound)]).samples(samples);
        BOUNDS.into_iter().zip(buckets).map(bucket).chain([Series::new("load", &[]).samples(load)]).collect()
    }
}

fn graph(site: &Site, clock: &TestClock, query: &str, start: i64, end: i64) -> Vec<f64> {
    let [start, end] = [start, end].map(|time| (time / 1_000).to_string());
    let parameters = [("query", query), ("start", &start), ("end", &end), ("step", "1d")];
    let ask = |site: &Site| site.client().prometheus("query_range", &parameters);
    // A node announces its deletions once an hour.
    hurry_by_hours(site, clock, "the answer is complete", |site| ask(site)["warnings"].is_null());
    let answer = ask(site);
    let points = answer["data"]["result"][0]["values"].as_array().expect("points");
    points.iter().map(|point| point[1].as_str().and_then(|text| text.parse().ok()).expect("a number")).collect()
}

fn indexed_samples(site: &Site) -> i64 {
    let status = site.client().get("/v1/status", &[]).expect("reachable").json();
    status["series"]["indexed_samples"].as_i64().unwrap_or(0)
}

const STEP_DAYS: i64 = 15;
const AGE_DAYS: i64 = 390;

/// Lets the days up to `day` pass, and returns their samples.
fn live(cluster: &Cluster, clock: &TestClock, service: &mut Service, start: i64, day: i64) -> Vec<Series> {
    advance(clock, STEP_DAYS * DAY_MS);
    let samples = service.samples(start + (day - STEP_DAYS) * DAY_MS, start + day * DAY_MS);
    cluster.sites[0].client().remote_write(&samples);
    cluster.sites[1].client().remote_write(&[Series::new("up", &[]).sample(now(clock), 1.0)]);
    cluster.wait_same_headers();
    samples
}

/// Waits for the upkeep that is due on a day, restarts the node, and returns the size of its data.
fn size_after_upkeep(site: &mut Site, clock: &TestClock, day: i64) -> u64 {
    let expected = 4 * (45 * 1_440 + (day.min(AGE_DAYS + STEP_DAYS) - 45) * 300);
    hurry_by_hours(site, clock, "old samples are downsampled or gone", |site| indexed_samples(site) < expected);
    site.stop();
    site.start();
    let started_in = site.node().start_took;
    let size = dir_size(&site.dir);
    eprintln!("day {day}: starts in {started_in:?}, {size} bytes");
    size
}

#[test]
fn a_year_keeps_its_graphs_within_one_percent_and_then_the_disk_levels_off() {
    let rules = format!(
        "retention: {{grace: 0s, audit: {{age: 30d}}, findings: {{age: 30d}}, \
        metrics: {{age: {AGE_DAYS}d, downsample: {{after: 30d}}}}}}\n"
    );
    let clock = TestClock::start();
    // The second member confirms the jumps of the clock.
    let mut cluster = Cluster::with_clock(&clock, &[("site", &rules), ("replica", &rules)]);
    let reference = Cluster::start(1);
    let start = now(&clock) / DAY_MS * DAY_MS;
    let mut service = Service::default();
    for day in (STEP_DAYS..=375).step_by(STEP_DAYS as usize) {
        reference.sites[0].client().remote_write(&live(&cluster, &clock, &mut service, start, day));
    }
    let after_a_year = size_after_upkeep(&mut cluster.sites[0], &clock, 375);

    let queries = [
        "load",
        "min_over_time(load[1d])",
        "max_over_time(load[1d])",
        "avg_over_time(load[30m])",
        "count_over_time(load[1d])",
        "sum(rate(wait_bucket[1d]))",
        "sum(increase(wait_bucket[90m]))",
        "histogram_quantile(0.9, rate(wait_bucket[1d]))",
    ];
    for (query, site) in queries.into_iter().flat_map(|query| cluster.sites.iter().map(move |site| (query, site))) {
        let [found, raw] =
            [site, &reference.sites[0]].map(|site| graph(site, &clock, query, start + DAY_MS, start + 364 * DAY_MS));
        assert_eq!((found.len(), raw.len()), (364, 364), "{query}");
        let error = found.iter().zip(raw).map(|(found, raw)| (found / raw - 1.0).abs()).fold(0.0, f64::max);
        eprintln!("{query}: {:.3} %", error * 100.0);
        assert!(error < 0.01, "{query} differs by {error}");
    }

    for day in (AGE_DAYS..=615).step_by(STEP_DAYS as usize) {
        live(&cluster, &clock, &mut service, start, day);
    }
    // At the pace of the first year, it would have grown by more than half.
    let later = size_after_upkeep(&mut cluster.sites[0], &clock, 615);
    assert!(later < after_a_year * 13 / 10, "it grew from {after_a_year} to {later} bytes");
}
