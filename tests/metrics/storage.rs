//! Tests that the samples in the log are what queries see, whatever happens to the process, the index or a peer.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicI64, Ordering};

use vigil_tests::remote_write::{PATH, Series, V1_HEADERS, v1_body};
use vigil_tests::{
    Client, Cluster, NodeOptions, NodeProcess, Release, Site, eventually, files_with, test_each_release, unsettled,
    vigil_bin,
};

use super::NOON;

const HOUR: i64 = 3_600_000;
/// A label value that no compression hides.
const WORD: &str = "quxblorfzanthe";

fn gauge(time: i64, value: f64) -> Series {
    Series::new("gauge", &[("owner", WORD)]).sample(time, value)
}

/// Returns the number and the sum of all samples of `gauge`, if the answers have no warnings.
fn totals(client: &Client) -> Option<[f64; 2]> {
    let [count, sum] = ["count_over_time", "sum_over_time"].map(|function| {
        let query = format!("sum({function}(gauge[100y] @ {}))", (NOON + 24 * HOUR) / 1_000);
        let answer = client.get("/api/v1/query", &[("query", &query)]).ok()?.json();
        let value = answer["data"]["result"][0]["value"][1].as_str()?.parse().ok()?;
        answer["warnings"].is_null().then_some(value)
    });
    Some([count?, sum?])
}

fn with_variable(name: &str, value: &str) -> NodeOptions {
    NodeOptions { environment: vec![(name.to_owned(), value.to_owned())], ..NodeOptions::default() }
}

/// Returns the segments of the series index, oldest first.
fn segments(dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(dir.join("index/series/00000")).expect("there are segments");
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.expect("readable").path()).collect();
    files.sort();
    files
}

fn damage(file: &Path) {
    let inverted: Vec<u8> = std::fs::read(file).expect("readable").iter().map(|byte| !byte).collect();
    std::fs::write(file, inverted).expect("writable");
}

#[test]
fn a_query_sees_every_acknowledged_sample() {
    for sync in ["always", "interval"] {
        let place = tempfile::tempdir().expect("a directory");
        let node = NodeProcess::start_with(&place.path().join("data"), &with_variable("VIGIL_STORAGE__SYNC", sync));
        for count in 1..=20 {
            let own_series = Series::new("gauge", &[("n", &count.to_string())]).sample(NOON, 0.0);
            node.client().remote_write(&[gauge(NOON - count * HOUR, 1.0), own_series]);
            assert_eq!(totals(&node.client()), Some([2.0 * count as f64, count as f64]), "{sync}");
        }
    }
}

#[test]
fn a_kill_in_the_middle_of_writes_loses_no_acknowledged_sample() {
    let place = tempfile::tempdir().expect("a directory");
    let dir = place.path().join("data");
    let next = AtomicI64::new(0);
    let acknowledged = std::sync::Mutex::new(Vec::new());
    for round in 1..=3 {
        let node = NodeProcess::start(&dir);
        let client = node.client();
        let earlier = acknowledged.lock().expect("no panic").len();
        let write_until_killed = || loop {
            let n = next.fetch_add(1, Ordering::Relaxed);
            let series = Series::new("gauge", &[("n", &(n % 7).to_string())]).sample(NOON - n, n as f64);
            match client.post(PATH, &V1_HEADERS, &v1_body(&[series])) {
                Ok(answer) if answer.status == 204 => acknowledged.lock().expect("no panic").push(n),
                Ok(answer) => panic!("{answer:?}"),
                Err(_) => return,
            }
        };
        std::thread::scope(|scope| {
            let writers = [(); 3].map(|()| scope.spawn(write_until_killed));
            eventually("more samples are acknowledged", || {
                acknowledged.lock().expect("no panic").len() >= earlier + round * 30 || writers[0].is_finished()
            });
            node.kill();
        });
        // The next crash then finds segments as well.
        NodeProcess::start(&dir).stop();
    }
    let node = NodeProcess::start(&dir);
    let answer = node.client().prometheus("query", &[("query", &format!("gauge[1h] @ {}", NOON / 1_000))]);
    let all_series = answer["data"]["result"].as_array().expect("a matrix");
    for n in acknowledged.into_inner().expect("no panic") {
        let label = (n % 7).to_string();
        let value = n.to_string();
        let series = all_series.iter().find(|series| series["metric"]["n"] == label).expect("a series");
        assert!(series["values"].as_array().expect("a list").iter().any(|point| point[1] == value), "{n}");
    }
}

#[test]
fn a_lost_or_damaged_index_is_rebuilt() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    for run in 0..2 {
        site.client().remote_write(&[gauge(NOON + run, 2.0)]);
        site.wait_equal(Some([run as f64 + 1.0, run as f64 * 2.0 + 2.0]), |site| totals(&site.client()));
        site.stop();
        site.start();
    }
    let mishaps: [fn(&Path); 5] = [
        |dir| damage(&segments(dir)[0]),
        |dir| std::fs::write(&segments(dir)[0], "").expect("writable"),
        |dir| std::fs::remove_file(&segments(dir)[0]).expect("it is there"),
        |dir| damage(&dir.join("index/series/manifest")),
        |dir| std::fs::remove_dir_all(dir.join("index")).expect("it is there"),
    ];
    for mishap in mishaps {
        site.stop();
        mishap(&site.dir);
        let _unsettled = unsettled("the first answer comes while the index is rebuilt");
        site.start();
        let first = totals(&site.client());
        assert!(first.is_none_or(|first| first == [2.0, 4.0]), "a wrong answer without a warning: {first:?}");
        site.wait_equal(Some([2.0, 4.0]), |site| totals(&site.client()));
    }
    site.stop();
    assert_eq!(segments(&site.dir).len(), 2, "the replaced files are gone");
}

#[test]
fn encryption_leaves_no_label_in_any_file() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    site.client().remote_write(&[gauge(NOON, 1.0)]);
    site.wait_equal(Some([1.0, 1.0]), |site| totals(&site.client()));
    site.stop();
    assert!(!files_with(&site.dir.join("index/series"), WORD).is_empty(), "else this test would prove nothing");

    site.set("VIGIL_ENCRYPTION_KEY", &"07".repeat(32));
    site.start();
    site.client().remote_write(&[gauge(NOON + 1, 1.0)]);
    site.wait_equal(Some([2.0, 2.0]), |site| totals(&site.client()));
    site.wait("the older data is encrypted", |site| status(site)["storage"]["encryption"] == "on");
    site.stop();
    assert_eq!(files_with(&site.dir, WORD), Vec::<PathBuf>::new());
    let written = segments(&site.dir);
    site.start();
    assert_eq!(totals(&site.client()), Some([2.0, 2.0]));
    assert_eq!(segments(&site.dir), written, "they are read, not rebuilt");
}

fn status(site: &Site) -> serde_json::Value {
    site.client().get("/v1/status", &[]).expect("the node is reachable").json()
}

#[test]
fn series_keep_their_places_within_the_limit_after_a_crash() {
    let mut cluster = Cluster::with_settings(&[("site-a", "metrics: {max_series: 2}")]);
    let site = &mut cluster.sites[0];
    assert!(status(site)["series"].is_null());
    let series = |name: &str| Series::new(name, &[("__replica__", "a")]).sample(NOON, 1.0);
    site.client().remote_write(&[series("first"), series("second")]);
    site.kill();
    let _unsettled = unsettled("the limit must hold from the first request on");
    site.start();
    let refused = site.client().try_remote_write(&[series("third")], &[]);
    assert_eq!(refused.status, 400, "{}", refused.text);
    site.client().remote_write(&[series("second"), series("first")]);

    let shown = &status(site)["series"];
    assert_eq!([&shown["active"], &shown["written_samples"], &shown["refused_samples"]], [2, 2, 1]);
    let doctor = vigil_tests::run(&["doctor", "--url", &site.node().url]);
    let printed = String::from_utf8_lossy(&doctor.stdout);
    assert!(printed.contains("2 of 2 are active, so new series are refused"), "{printed}");
}

#[test]
fn the_series_of_a_selector_count_against_the_memory_of_queries() {
    let node = super::Node::start("query: {memory: 1MiB}");
    let padding = "x".repeat(4_000);
    let padded = |n: usize| Series::new("wide", &[("n", &n.to_string()), ("padding", &padding)]).sample(NOON, 1.0);
    node.client().remote_write(&(0..600).map(padded).collect::<Vec<_>>());
    let refused = node.client().get("/api/v1/query", &[("query", "count(wide)"), ("time", super::NOON_SECONDS)]);
    let refused = refused.expect("the node is reachable");
    assert!(refused.status == 422 && refused.text.contains("query.memory"), "{refused:?}");
    assert_eq!(node.client().promql_at(r#"count(wide{n=~"1."})"#, NOON), ["{} 10"]);
}

#[test]
fn sites_agree_on_duplicates_in_whichever_order_they_arrive() {
    let mut cluster = Cluster::start(3);
    cluster.each_alone(|index, site| {
        // All have the same sample, contradict each other in the next, and one has a sample from before 1970.
        site.client().remote_write(&[gauge(NOON, 1.0), gauge(NOON + 1, [20.0, 30.0, 10.0][index])]);
        if index == 2 {
            site.client().remote_write(&[gauge(-HOUR, 100.0)]);
        }
    });
    cluster.sites.iter().for_each(|site| site.wait_equal(Some([3.0, 131.0]), |site| totals(&site.client())));
}

#[test]
fn the_samples_of_two_replicas_of_a_sender_are_not_interleaved() {
    let cluster = Cluster::start(2);
    // The second replica is five seconds later, sees a lower count, and goes on after the first has ended.
    for (site, (replica, delay, scrapes)) in cluster.sites.iter().zip([("a", 0, 0..40), ("b", 5_000, 30..50)]) {
        let samples = scrapes.map(|scrape| (NOON + scrape * 15_000 + delay, (scrape * 15 - delay / 1_000) as f64));
        site.client().remote_write(&[Series::new("requests_total", &[("__replica__", replica)]).samples(samples)]);
    }
    cluster.wait_in_step();
    for site in &cluster.sites {
        let over_all = |function| site.client().promql_at(&format!("{function}(requests_total[2h])"), NOON + HOUR);
        assert_eq!([over_all("count_over_time"), over_all("resets")], [["{} 50"], ["{} 0"]]);
    }
}

#[test]
fn a_site_that_joins_late_gets_the_samples_of_merged_blocks() {
    let mut cluster = Cluster::with_settings(&[("site-a", "storage: {merge_interval: 100ms}")]);
    // With so many blocks, it fetches headers first, and bodies in any order.
    (0..100).for_each(|n| cluster.sites[0].client().remote_write(&[gauge(NOON + n, 0.5)]));
    cluster.sites[0].node().wait_merged();
    cluster.join_with_settings("site-b", "");
    cluster.sites[1].wait_equal(Some([100.0, 50.0]), |site| totals(&site.client()));
}

test_each_release!(an_earlier_release_passes_samples_on_and_shows_them_after_its_upgrade);
fn an_earlier_release_passes_samples_on_and_shows_them_after_its_upgrade(release: Release) {
    let mut cluster = Cluster::start(2);
    cluster.join_released(release);
    cluster.wait_in_step();

    cluster.sites[1].stop();
    let many: Vec<Series> =
        (0..2_000).map(|n| Series::new("gauge", &[("n", &n.to_string())]).sample(NOON, 0.5)).collect();
    cluster.sites[0].client().remote_write(&many);
    cluster.sites[2].client().ingest("{\"message\":\"an event\"}\n");
    cluster.wait_in_step();
    assert_eq!(cluster.sites[2].client().count("*"), 1, "it does not take samples for events");
    cluster.sites[0].stop();
    cluster.sites[1].start();
    let has_all = |site: &Site| site.client().promql_at("sum(gauge)", NOON) == ["{} 1000"];
    cluster.sites[1].wait("it has the samples from the old node", has_all);

    cluster.sites[1].stop();
    let upgraded = &mut cluster.sites[2];
    upgraded.stop();
    upgraded.use_program(vigil_bin());
    upgraded.start();
    assert!(has_all(upgraded));
}
