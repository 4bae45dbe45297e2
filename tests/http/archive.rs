//! Tests that old events move to a cold storage directory, and are fetched and verified for queries that include it.

use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::Value;
use vigil_tests::{Client, NodeOptions, NodeProcess, data_size, eventually};

use crate::lost_disks::flip;

const OLD: u64 = 40_000;

pub(crate) fn batch(first: u64, count: u64, case: &str, age_s: i64) -> String {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).expect("after 1970").as_secs() as i64;
    let line = |n: u64| {
        let time = now - age_s;
        // Incompressible, so that a few thousand events fill several objects.
        let noise = blake3::hash(&n.to_le_bytes()).to_hex();
        format!("{{\"time\":{time},\"n\":{n},\"case\":\"{case}\",\"message\":\"request {n} of {noise}\"}}\n")
    };
    (first..first + count).map(line).collect()
}

pub(crate) fn start(dir: &Path, settings: &str) -> NodeProcess {
    let config = dir.with_extension("yaml");
    std::fs::write(&config, settings).expect("writable");
    let arguments = vec!["--config".to_owned(), config.to_string_lossy().into_owned()];
    NodeProcess::start_with(dir, &NodeOptions { arguments, ..NodeOptions::default() })
}

/// Returns the number of `case:old` events, including those in cold storage, and the whole response.
pub(crate) fn archived(client: &Client) -> (u64, Value) {
    let asked = [("q", "case:old | stats count() as n"), ("archive", "true")];
    let answer = client.get("/v1/query", &asked).expect("reachable").json();
    (answer["rows"][0]["n"].as_u64().unwrap_or(0), answer)
}

pub(crate) fn objects(dir: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(dir) else { return Vec::new() };
    let below = |path: PathBuf| if path.is_dir() { objects(&path) } else { vec![path] };
    let mut found: Vec<PathBuf> = entries.flatten().flat_map(|entry| below(entry.path())).collect();
    found.retain(|path| path.extension().is_some_and(|ending| ending == "vigil"));
    found.retain(|path| !path.to_string_lossy().ends_with("-index.vigil"));
    found.sort();
    found
}

pub(crate) fn command(node: &NodeProcess, arguments: &[&str]) -> Output {
    vigil_tests::run(&[&["--url", &node.url], arguments].concat())
}

#[test]
fn old_events_go_to_a_directory_and_come_back_for_a_query() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let outside = place.path().join("outside");
    let node = start(&dir, "");
    for first in (0..OLD).step_by(10_000) {
        node.client().ingest(&batch(first, 10_000, "old", 3 * 86_400));
    }
    // Dated in the future, so that it does not become old during this test.
    node.client().ingest(&batch(OLD, 1_000, "new", -3_600));
    node.wait_indexed();
    assert_eq!(node.stop().code, Some(0));
    let before = data_size(&dir);

    // While the directory is missing nothing is moved, and the node reports that.
    let settings =
        format!("archive:\n  to: file://{}\n  after: 1h\n  keep_local: 1h\n  object_size: 256KiB\n", outside.display());
    let node = start(&dir, &settings);
    let client = node.client();
    let warned = || client.get("/v1/status", &[]).expect("reachable").json()["warnings"].to_string();
    eventually("the missing directory is named", || warned().contains("there is no directory"));
    assert_eq!(client.count("case:old"), OLD);
    std::fs::create_dir(&outside).expect("writable");
    eventually("the old events go", || client.count("case:old") == 0);
    eventually("the disk falls", || data_size(&dir) < before / 2);
    assert_eq!(client.count("case:new"), 1_000);
    assert!(!warned().contains("archive"), "{}", warned());

    // A response reports what it lacks, and includes it on request.
    let answer = client.get("/v1/query", &[("q", "case:old"), ("limit", "1")]).expect("reachable").json();
    assert_eq!(answer["complete"], false, "{answer}");
    assert!(answer["missing"].to_string().contains("archive=true"), "{answer}");
    let (count, answer) = archived(&client);
    assert_eq!((count, &answer["complete"]), (OLD, &Value::Bool(true)), "{answer}");
    let shown = command(&node, &["query", "n:=4711", "--archive", "-o", "ndjson"]);
    assert!(shown.status.success(), "{shown:?}");
    assert!(String::from_utf8_lossy(&shown.stdout).contains("request 4711 of"), "{shown:?}");
    let verified = command(&node, &["archive", "verify"]);
    assert!(verified.status.success(), "{verified:?}");

    // The same holds after a crash, and with pagination.
    node.kill();
    let node = start(&dir, &settings);
    assert_eq!(archived(&node.client()).0, OLD);
    let all = command(&node, &["query", "case:old", "--archive", "--all", "-o", "ndjson"]);
    assert_eq!(String::from_utf8_lossy(&all.stdout).lines().count() as u64, OLD);
    assert_eq!(node.stop().code, Some(0));

    // One byte is changed: the object is reported, and none of its content is trusted.
    let objects = objects(&outside);
    assert!(objects.len() > 2, "{objects:?}");
    let mut bytes = std::fs::read(&objects[1]).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&objects[1], bytes).expect("writable");
    let name = objects[1].file_name().expect("a file").to_string_lossy().into_owned();
    let node = start(&dir, &settings);
    let verified = command(&node, &["archive", "verify"]);
    assert_eq!(verified.status.code(), Some(7), "{verified:?}");
    assert!(String::from_utf8_lossy(&verified.stderr).contains(&name), "{verified:?}");
    let status = command(&node, &["archive", "status"]);
    assert_eq!(status.status.code(), Some(1), "{status:?}");
    assert!(String::from_utf8_lossy(&status.stdout).contains(&name), "{status:?}");
    let (count, answer) = archived(&node.client());
    assert!(count > 0 && count < OLD, "{count}");
    assert!(answer["complete"] == false && answer["missing"].to_string().contains(&name), "{answer}");
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn events_that_expire_in_cold_storage_are_gone() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let outside = place.path().join("outside");
    std::fs::create_dir(&outside).expect("writable");
    let settings = |keep: &str| {
        let to = outside.display();
        format!("archive: {{to: 'file://{to}', after: 1s, keep_local: 1s, object_size: 64KiB, keep: {keep}}}\n")
    };
    let node = start(&dir, &settings("0s"));
    node.client().ingest(&batch(0, 5_000, "old", 3 * 86_400));
    eventually("the events go", || node.client().count("case:old") == 0);
    assert_eq!(archived(&node.client()).0, 5_000);
    assert!(!objects(&outside).is_empty());
    assert_eq!(node.stop().code, Some(0));

    let node = start(&dir, &settings("2d"));
    let retention = || node.client().get("/v1/privacy/retention", &[]).expect("reachable").json();
    eventually("the new age waits", || retention()["problem"].to_string().contains("delete nothing before"));
    assert_eq!((&retention()["archive_keep_s"], archived(&node.client()).0), (&172_800.into(), 5_000));
    assert_eq!(node.stop().code, Some(0));

    let node = start(&dir, &(settings("2d") + "retention: {grace: 0s}"));
    eventually("the objects go", || objects(&outside).is_empty());
    eventually("expired events do not count as missing", || archived(&node.client()).1["complete"] == true);
    assert_eq!(archived(&node.client()).0, 0);
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn a_damaged_object_is_written_again_before_its_events_leave_the_disk() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let outside = place.path().join("outside");
    std::fs::create_dir(&outside).expect("writable");
    let settings = |keep_local: &str| {
        let to = outside.display();
        format!("archive: {{to: 'file://{to}', after: 1s, keep_local: {keep_local}, object_size: 64KiB}}\n")
    };
    let node = start(&dir, &settings("30d"));
    node.client().ingest(&batch(0, 5_000, "old", 3 * 86_400));
    let listed = |node: &NodeProcess| node.client().get("/v1/archive", &[]).expect("reachable").json();
    eventually("the events are archived", || listed(&node)["events"].as_u64() >= Some(5_000));
    assert_eq!(node.client().count("case:old"), 5_000, "and here still");
    // An unavailable store is no evidence about its objects.
    std::fs::rename(&outside, place.path().join("away")).expect("writable");
    assert_ne!(command(&node, &["archive", "verify"]).status.code(), Some(0));
    std::fs::rename(place.path().join("away"), &outside).expect("writable");
    eventually("nothing is wrong", || command(&node, &["archive", "status"]).status.code() == Some(0));

    let all = objects(&outside);
    flip(&all[0]);
    std::fs::remove_file(&all[1]).expect("it is there");
    // Known damage is repaired at once.
    assert_eq!(command(&node, &["archive", "verify"]).status.code(), Some(7));
    eventually("it is repaired", || command(&node, &["archive", "status"]).status.code() == Some(0));
    assert_eq!(command(&node, &["archive", "verify"]).status.code(), Some(0));
    flip(&all[0]);
    std::fs::remove_file(&all[1]).expect("it is there");
    assert_eq!(node.stop().code, Some(0));

    let node = start(&dir, &settings("1s"));
    eventually("the events leave the disk", || node.client().count("case:old") == 0);
    let (count, answer) = archived(&node.client());
    assert_eq!((count, &answer["complete"]), (5_000, &Value::Bool(true)), "{answer}");
    assert_eq!(command(&node, &["archive", "verify"]).status.code(), Some(0));
    assert_eq!(node.stop().code, Some(0));
}

#[test]
fn lost_cold_storage_is_rewritten_in_one_pass() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let outside = place.path().join("outside");
    std::fs::create_dir(&outside).expect("writable");
    // With these settings, cold storage passes are minutes apart.
    let settings = |keep_local: &str| {
        let to = outside.display();
        format!("archive: {{to: 'file://{to}', after: 2h, keep_local: {keep_local}, object_size: 64KiB}}\n")
    };
    let node = start(&dir, "");
    node.client().ingest(&batch(0, 5_000, "old", 3 * 86_400));
    assert_eq!(node.stop().code, Some(0));
    let node = start(&dir, &settings("30d"));
    eventually("the events are archived", || redundancy(&node)["archive"] == 5_000);
    assert_eq!(node.stop().code, Some(0));
    let lost = objects(&outside);
    assert!(lost.len() > 1, "{lost:?}");
    lost.iter().for_each(|object| std::fs::remove_file(object).expect("it is there"));

    let node = start(&dir, &settings("2h"));
    eventually("the same objects are there again", || objects(&outside) == lost);
    assert_eq!(node.stop().code, Some(0));
}

/// Returns where else the events are stored, as `vigil doctor` reports it.
pub(crate) fn redundancy(node: &NodeProcess) -> Value {
    node.client().get("/v1/redundancy", &[]).expect("reachable").json()
}

#[test]
fn a_node_that_lost_its_disk_recovers_its_archive_by_key_or_from_a_file() {
    let place = tempfile::tempdir().expect("a place for tests");
    let path = |name: &str| place.path().join(name);
    let outside = path("outside");
    std::fs::create_dir(&outside).expect("writable");
    let settings =
        format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s, object_size: 64KiB}}\n", outside.display());
    let node = start(&path("data"), &settings);
    node.client().ingest(&batch(0, 5_000, "old", 3 * 86_400));
    eventually("the events leave the disk", || node.client().count("case:old") == 0);
    let found = redundancy(&node);
    assert_eq!((&found["events"], &found["archive"]), (&5_000.into(), &5_000.into()), "{found}");
    assert_eq!(found["only_here"], 5_000, "all of the test is on one disk: {found}");
    node.kill();

    // The key is all that is left.
    std::fs::create_dir(path("again")).expect("writable");
    std::fs::copy(path("data/node.key"), path("again/node.key")).expect("it is there");
    std::fs::remove_dir_all(path("data")).expect("it is there");
    let node = start(&path("again"), &settings);
    eventually("the objects are listed", || archived(&node.client()).0 == 5_000);
    assert_eq!(archived(&node.client()).1["complete"], true);
    let all = command(&node, &["query", "case:old", "--archive", "--all", "-o", "ndjson"]);
    assert_eq!(String::from_utf8_lossy(&all.stdout).lines().count(), 5_000, "page by page");
    assert_eq!(command(&node, &["archive", "verify"]).status.code(), Some(0));
    assert_eq!(node.stop().code, Some(0));

    // Nothing at all is left.
    let text = |path: PathBuf| path.to_string_lossy().into_owned();
    let export = |file: &str, more: &[&str]| {
        let blocks = text(outside.clone());
        let file = text(path(file));
        vigil_tests::run(&[&["export", "--blocks", &blocks, "--file", &file], more].concat())
    };
    for file in ["all.ndjson", "all.parquet"] {
        assert_eq!(export(file, &[]).status.code(), Some(0));
        let node = start(&path(&file.replace('.', "-")), "");
        let taken = command(&node, &["ingest", &text(path(file))]);
        assert_eq!(taken.status.code(), Some(0), "{taken:?}");
        assert_eq!(node.client().count("case:old"), 5_000, "{file}");
        assert_eq!(node.stop().code, Some(0));
    }
    let node = start(&path("other"), "");
    let refused = command(&node, &["ingest", &text(objects(&outside).remove(0))]);
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");
    assert!(String::from_utf8_lossy(&refused.stderr).contains("vigil import"), "{refused:?}");
    assert_eq!(export("some.ndjson", &["n:<10", "--from", "-7d"]).status.code(), Some(0));
    assert_eq!(std::fs::read_to_string(path("some.ndjson")).expect("written").lines().count(), 10);
    std::fs::write(&objects(&outside)[0], "VIGILARC").expect("writable");
    let damaged = export("rest.csv", &[]);
    assert_eq!(damaged.status.code(), Some(7), "{damaged:?}");
    let rows = std::fs::read_to_string(path("rest.csv")).expect("the sound objects are taken").lines().count();
    assert!((100..5_000).contains(&rows), "{rows}");
}

#[test]
fn a_restored_node_finds_events_archived_after_its_backup() {
    let place = tempfile::tempdir().expect("a place for tests");
    let path = |name: &str| place.path().join(name);
    let outside = path("outside");
    let backups = path("backups").to_string_lossy().into_owned();
    std::fs::create_dir(&outside).expect("writable");
    let node = start(&path("data"), "");
    node.client().ingest(&batch(0, 2_000, "old", 3 * 86_400));
    let made = command(&node, &["backup", &backups, "--with-identity"]);
    assert_eq!(made.status.code(), Some(0), "{made:?}");
    assert!(String::from_utf8_lossy(&made.stderr).contains("is the disk mounted?"), "{made:?}");
    let found = redundancy(&node);
    assert_eq!([&found["events"], &found["backup"], &found["only_here"]], [2_000; 3], "it is on the same disk");
    assert_eq!(node.stop().code, Some(0));

    let settings =
        format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s, object_size: 64KiB}}\n", outside.display());
    let node = start(&path("data"), &settings);
    node.client().ingest(&batch(2_000, 3_000, "old", 3 * 86_400));
    eventually("the events leave the disk", || node.client().count("case:old") == 0);
    let made = command(&node, &["backup", &path("second").to_string_lossy()]);
    assert!(String::from_utf8_lossy(&made.stderr).contains("5 000 events more are in the archive"), "{made:?}");
    node.kill();
    std::fs::remove_dir_all(path("data")).expect("it is there");

    let restored = vigil_tests::run(&["restore", &backups, "--data-dir", &path("restored").to_string_lossy()]);
    assert_eq!(restored.status.code(), Some(0), "{restored:?}");
    let node = start(&path("restored"), &settings);
    eventually("the objects are listed", || archived(&node.client()).0 == 5_000);
    eventually("the restored events leave the disk", || node.client().count("case:old") == 0);
    let (count, answer) = archived(&node.client());
    assert_eq!((count, &answer["complete"]), (5_000, &Value::Bool(true)), "{answer}");
    assert!(!node.printed().contains("the log is damaged"), "{}", node.printed());
    assert_eq!(node.stop().code, Some(0));
}
