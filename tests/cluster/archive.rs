//! Tests of moving logs by archive file between unconnected nodes: blocks are signed, verified and imported once.

use std::path::Path;
use std::process::Output;
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::Value;
use vigil_tests::remote_write::now_millis;
use vigil_tests::{Cluster, Site, eventually, run};

use crate::events;

pub(crate) fn export(site: &Site, file: &Path, more: &[&str]) {
    let file = file.to_string_lossy().into_owned();
    let output =
        run(&[&["export", "--format", "native", "-o", &file, "--force", "--url", &site.node().url], more].concat());
    assert_eq!(output.status.code(), Some(0), "{}", text(&output));
}

fn import(site: &Site, file: &Path) -> Output {
    run(&["import", &file.to_string_lossy(), "--url", &site.node().url, "--json"])
}

fn text(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

pub(crate) fn imported(site: &Site, file: &Path) -> Value {
    let output = import(site, file);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output));
    serde_json::from_slice(&output.stdout).expect("JSON")
}

#[test]
fn an_air_gapped_member_gets_the_logs_by_file() {
    let mut cluster = Cluster::start(2);
    let place = tempfile::tempdir().expect("a place for tests");
    let first = place.path().join("first.vigil");
    let second = place.path().join("second.vigil");
    cluster.sites[0].client().ingest(&events(0..1_000, "shared"));
    cluster.wait_in_step();
    // From here on there is no link: one of the two is always down.
    cluster.sites[1].stop();
    cluster.sites[0].client().ingest(&events(0..5_000, "gap"));
    export(&cluster.sites[0], &first, &[]);
    cluster.sites[0].client().ingest(&events(0..700, "later"));
    export(&cluster.sites[0], &second, &["--class", "logs,audit,control"]);
    cluster.sites[0].stop();

    cluster.sites[1].start();
    let site = &cluster.sites[1];
    assert_eq!(site.client().count("host:gap"), 0);
    let done = imported(site, &first);
    assert!(done["new_events"].as_u64() >= Some(5_000), "{done}");
    assert_eq!((site.client().count("host:gap"), site.client().count("host:shared")), (5_000, 1_000));
    let again = imported(site, &first);
    assert_eq!((again["new_blocks"].as_u64(), &again["blocks"]), (Some(0), &done["blocks"]), "{again}");
    imported(site, &second);
    assert_eq!(site.client().count("host:later"), 700);

    cluster.sites[0].start();
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert_eq!(site.cluster().expect("reachable")["forks"].as_array().map(Vec::len), Some(0));
        assert_eq!(site.client().count("host:gap"), 5_000);
    }
}

#[test]
fn a_partial_archive_needs_earlier_blocks_and_omitted_bodies_come_later() {
    let mut cluster = Cluster::start(2);
    let place = tempfile::tempdir().expect("a place for tests");
    let file = |name: &str| place.path().join(name);
    cluster.sites[1].stop();
    cluster.sites[0].client().ingest(&events(0..2_000, "early"));
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    // A block of the same millisecond could count as earlier.
    eventually("the next block is dated later", || u128::from(now_millis().unsigned_abs()) > now.as_millis());
    let now = format!("{}.{:09}", now.as_secs(), now.subsec_nanos());
    cluster.sites[0].client().ingest(&events(0..1_000, "late"));
    export(&cluster.sites[0], &file("headers.vigil"), &["--class", "control,audit"]);
    export(&cluster.sites[0], &file("whole.vigil"), &[]);
    export(&cluster.sites[0], &file("late.vigil"), &["--from", &now]);
    cluster.sites[0].stop();
    cluster.sites[1].start();
    let site = &cluster.sites[1];
    let refused = import(site, &file("late.vigil"));
    assert_eq!(refused.status.code(), Some(1), "{}", text(&refused));
    assert!(text(&refused).contains("error[gap]"), "{}", text(&refused));
    imported(site, &file("headers.vigil"));
    assert_eq!(site.client().count("host:early"), 0);
    let done = imported(site, &file("whole.vigil"));
    assert!((3_000..3_100).contains(&done["new_events"].as_u64().expect("a number")), "{done}");
    assert_eq!((site.client().count("host:early"), site.client().count("host:late")), (2_000, 1_000));
}

#[test]
fn a_modified_or_foreign_archive_is_refused() {
    let cluster = Cluster::apart(2, &[]);
    let place = tempfile::tempdir().expect("a place for tests");
    let file = place.path().join("logs.vigil");
    cluster.sites[0].client().ingest(&events(0..300, "here"));
    export(&cluster.sites[0], &file, &[]);
    let checked = run(&["import", "--check", &file.to_string_lossy()]);
    assert_eq!(checked.status.code(), Some(0), "{}", text(&checked));

    let foreign = import(&cluster.sites[1], &file);
    assert_eq!(foreign.status.code(), Some(1));
    assert!(text(&foreign).contains("the archive comes from cluster"), "{}", text(&foreign));
    // The HTTP API behaves like the command line.
    let bytes = std::fs::read(&file).expect("readable");
    let answer = cluster.sites[1].client().post("/v1/import", &[], &bytes).expect("reachable");
    assert_eq!(
        (answer.status, answer.json()["error"]["code"].as_str().map(str::to_owned)),
        (409, Some("foreign_cluster".to_owned()))
    );

    for at in [20, bytes.len() / 2, bytes.len() - 1] {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        std::fs::write(&file, changed).expect("writable");
        let refused = import(&cluster.sites[0], &file);
        assert_eq!(refused.status.code(), Some(7), "byte {at}: {}", text(&refused));
    }
    std::fs::write(&file, &bytes[..bytes.len() - 100]).expect("writable");
    assert_eq!(import(&cluster.sites[0], &file).status.code(), Some(7));
}
