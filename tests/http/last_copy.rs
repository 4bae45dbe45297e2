//! Tests that neither `backup --keep` nor cold storage removes the last sound copy of events.

use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::Duration;

use vigil_tests::{Cluster, NodeProcess, Site, TestClock, eventually, run};

use crate::archive::{archived, batch, command, objects, redundancy, start};
use crate::lost_disks::flip;

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn settings(outside: &Path, keep_local: &str) -> String {
    let to = outside.display();
    format!("archive: {{to: 'file://{to}', after: 1s, keep_local: {keep_local}, object_size: 64KiB}}\n")
}

fn backups(dir: &Path) -> Vec<PathBuf> {
    let mut found: Vec<_> = std::fs::read_dir(dir).expect("a directory").flatten().map(|entry| entry.path()).collect();
    found.sort();
    found
}

fn back_up(node: &NodeProcess, dir: &Path, keep: &str, code: i32) -> String {
    let made = command(node, &["backup", &text(dir), "--with-identity", "--keep", keep]);
    assert_eq!(made.status.code(), Some(code), "{made:?}");
    errors(&made)
}

fn restore(backup: &Path, to: &Path) {
    let restored = run(&["restore", &text(backup), "--data-dir", &text(to)]);
    assert!(restored.status.success(), "{restored:?}");
}

fn edit_manifest(backup: &Path, edit: impl FnOnce(&mut serde_json::Value)) {
    let file = backup.join("manifest.json");
    let mut manifest = serde_json::from_slice(&std::fs::read(&file).expect("there")).expect("JSON");
    edit(&mut manifest);
    manifest["signature"].take();
    std::fs::write(&file, manifest.to_string()).expect("writable");
    let hash = blake3::hash(manifest.to_string().as_bytes()).to_string();
    std::fs::write(file.with_extension("blake3"), hash).expect("writable");
}

/// A store restored from an older backup reuses file names that later backups also contain.
#[test]
fn files_are_compared_with_the_backup_that_the_store_comes_from() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [data, restored, dest] = ["data", "restored", "backups"].map(|name| place.path().join(name));
    let other_bytes = |manifest: &mut serde_json::Value| {
        manifest["files"]
            .as_array_mut()
            .expect("files")
            .iter_mut()
            .for_each(|file| file["blake3"] = "0".repeat(64).into());
    };
    let node = start(&data, "");
    node.client().ingest(&batch(0, 100, "old", 0));
    back_up(&node, &dest, "9", 0);
    back_up(&node, &dest, "9", 0);
    let made = backups(&dest);
    edit_manifest(&made[1], other_bytes);
    assert!(back_up(&node, &dest, "9", 7).contains("differs from its copy"));
    node.kill();
    restore(&made[0], &restored);
    back_up(&start(&restored, ""), &dest, "9", 0);
}

#[test]
fn a_backup_stays_while_the_object_that_replaces_it_is_damaged() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [data, outside, dest] = ["data", "outside", "backups"].map(|name| place.path().join(name));
    std::fs::create_dir(&outside).expect("writable");
    let node = start(&data, "");
    node.client().ingest(&batch(0, 1_000, "old", 3 * 86_400));
    back_up(&node, &dest, "1", 0);
    let first = backups(&dest).remove(0);
    assert_eq!(node.stop().code, Some(0));
    let node = start(&data, &settings(&outside, "1s"));
    eventually("the events leave the disk", || node.client().count("case:old") == 0);

    let object = objects(&outside).remove(0);
    flip(&object);
    let output_text = back_up(&node, &dest, "1", 7);
    assert!(
        first.is_dir() && output_text.contains(&text(&first)) && output_text.contains("damaged or gone"),
        "{output_text}"
    );
    // Release 0127600 does not record which events a backup lacks.
    edit_manifest(&backups(&dest)[1], |manifest| {
        assert!(manifest["logs"][0].as_object_mut().expect("a log").remove("floors").is_some());
    });
    back_up(&node, &dest, "2", 7);
    assert!(first.is_dir());
    flip(&object);
    back_up(&node, &dest, "1", 0);
    assert_eq!(backups(&dest).len(), 1);

    // Damage that a query finds shows up in the status.
    assert_eq!(command(&node, &["archive", "status"]).status.code(), Some(0));
    flip(&object);
    assert!(archived(&node.client()).0 < 1_000);
    assert_eq!(command(&node, &["archive", "status"]).status.code(), Some(1));

    std::fs::rename(&outside, place.path().join("away")).expect("writable");
    let output_text = archived(&node.client()).1["missing"].to_string();
    assert!(output_text.contains("is it mounted?") && !output_text.contains("narrow the time"), "{output_text}");
}

#[test]
fn the_status_shows_a_lost_store_before_the_next_pass() {
    let place = tempfile::tempdir().expect("a place for tests");
    let outside = place.path().join("outside");
    std::fs::create_dir(&outside).expect("writable");
    let clock = TestClock::start();
    let settings = format!("archive: {{to: 'file://{}', after: 1d}}\n", outside.display());
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&batch(0, 100, "old", 3 * 86_400));
    site.restart_with_settings(&settings);
    let status = |site: &Site| command(site.node(), &["archive", "status"]);
    // A store that is lost during an upload fails that upload instead, with another message.
    site.wait("the upload has ended", |site| {
        let recorded = site.client().get("/v1/archive", &[]).expect("reachable").json()["objects"].as_u64();
        let has_index = |object: &PathBuf| Path::new(&text(object).replace(".vigil", "-index.vigil")).is_file();
        let objects = objects(&outside);
        !objects.is_empty() && recorded == Some(objects.len() as u64) && objects.iter().any(has_index)
    });

    std::fs::rename(&outside, place.path().join("away")).expect("writable");
    clock.advance(Duration::from_secs(61));
    site.wait("it says so", |site| String::from_utf8_lossy(&status(site).stdout).contains("is it mounted?"));
}

#[test]
fn a_backup_stays_that_has_events_which_the_restored_node_lacks() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [data, restored, dest] = ["data", "restored", "backups"].map(|name| place.path().join(name));
    let node = start(&data, "");
    back_up(&node, &dest, "2", 0);
    node.client().ingest(&batch(0, 100, "old", 0));
    back_up(&node, &dest, "2", 0);
    node.kill();
    let made = backups(&dest);
    restore(&made[0], &restored);

    let node = start(&restored, "");
    let output_text = back_up(&node, &dest, "1", 7);
    assert!(!made[0].is_dir() && made[1].is_dir() && output_text.contains(&text(&made[1])), "{output_text}");
}

#[test]
fn the_new_backup_stays_when_the_clock_went_back_and_counts_while_its_files_are_there() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dest = place.path().join("backups");
    let node = start(&place.path().join("data"), "");
    back_up(&node, &dest, "1", 0);
    let future = dest.join("29990101T000000.000Z");
    std::fs::rename(&backups(&dest)[0], &future).expect("writable");
    node.client().ingest(&batch(0, 100, "old", 0));
    back_up(&node, &dest, "1", 0);
    assert!(!future.is_dir());

    assert_eq!(redundancy(&node)["backup"], 100);
    std::fs::remove_dir_all(backups(&dest)[0].join("log")).expect("it is there");
    let found = redundancy(&node);
    assert!(found["backup"] == 0 && found["backup_problem"].to_string().contains("is missing"), "{found}");
}

/// Sets up a node restored from a backup without events. It has learned of its objects and headers from a member that
/// has no bodies. The events are in cold storage and in `all.vigil`.
fn restored_without_bodies(place: &Path, before_start: impl FnOnce()) -> Cluster {
    let path = |name: &str| place.join(name);
    std::fs::create_dir(path("outside")).expect("writable");
    std::fs::write(path("a.yaml"), settings(&path("outside"), "30d")).expect("writable");
    std::fs::write(path("b.yaml"), "peers: {classes: none}\n").expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    cluster.add("site-a", &["--config", &text(&path("a.yaml"))]).start();
    cluster.add("site-b", &["--config", &text(&path("b.yaml"))]).start();
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    let node = cluster.sites[0].node();
    back_up(node, &path("backups"), "1", 0);
    node.client().ingest(&batch(0, 1_000, "old", 3 * 86_400));
    eventually("the events are archived", || redundancy(node)["archive"] == 1_000);
    assert!(command(node, &["export", "--file", &text(&path("all.vigil"))]).status.success());
    cluster.wait_same_headers();
    cluster.sites[0].kill();
    restore(&path("backups"), &path("restored"));
    std::fs::write(path("a.yaml"), settings(&path("outside"), "1s")).expect("writable");
    before_start();
    cluster.sites[0].dir = path("restored");
    cluster.sites[0].start();
    cluster.wait_same_headers();
    cluster
}

/// Returns once the node has moved a new event to cold storage and dropped it, which means that it has examined all
/// earlier objects.
fn archive_a_probe(node: &NodeProcess) {
    node.client().ingest(&batch(0, 1, "probe", 3 * 86_400));
    eventually("the event leaves the disk", || node.client().count("case:probe") == 0);
}

#[test]
fn a_missing_object_is_not_replaced_by_one_without_its_events() {
    let place = tempfile::tempdir().expect("a place for tests");
    let mut away = Vec::new();
    let cluster = restored_without_bodies(place.path(), || {
        for object in objects(&place.path().join("outside")) {
            away.push((std::fs::read(&object).expect("readable"), object.clone()));
            std::fs::remove_file(object).expect("it is there");
        }
    });
    let node = cluster.sites[0].node();
    archive_a_probe(node);
    for (bytes, object) in away {
        std::fs::write(object, bytes).expect("writable");
    }
    assert_eq!(archived(&node.client()).0, 1_000);
}

#[test]
fn imported_events_repair_an_object_that_was_intact_at_an_earlier_check() {
    let place = tempfile::tempdir().expect("a place for tests");
    let cluster = restored_without_bodies(place.path(), || {});
    let node = cluster.sites[0].node();
    let object = objects(&place.path().join("outside")).remove(0);
    archive_a_probe(node);
    flip(&object);
    let imported = command(node, &["import", &text(&place.path().join("all.vigil"))]);
    assert!(imported.status.success(), "{imported:?}");
    eventually("the events leave the disk", || node.client().count("case:old") == 0);
    assert_eq!(archived(&node.client()).0, 1_000);
}

#[test]
fn a_member_that_archived_its_events_is_not_behind_and_copies_are_counted_where_they_are() {
    let place = tempfile::tempdir().expect("a place for tests");
    let outside = place.path().join("outside");
    let config = place.path().join("a.yaml");
    std::fs::create_dir(&outside).expect("writable");
    std::fs::write(&config, settings(&outside, "30d")).expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    cluster.add("site-a", &["--config", &text(&config)]).start();
    cluster.add("site-b", &[]).start();
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.sites[0].client().ingest(&batch(0, 200, "old", 8 * 86_400));
    eventually("the member has the events", || cluster.sites[1].client().count("case:old") == 200);
    cluster.sites[0].stop();
    std::fs::write(&config, settings(&outside, "1s")).expect("writable");
    cluster.sites[0].start();
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    eventually("the events leave the disk", || a.client().count("case:old") == 0);
    // Once the member has a later block, it has learned of the drop.
    a.client().ingest(&batch(0, 1, "new", -3_600));
    eventually("the member has the new event", || redundancy(b.node())["events"] == 201);
    eventually("the member knows of the drop", || redundancy(b.node())["members"].as_u64() <= Some(1));
    eventually("it is in step", || b.peer("site-a").is_some_and(|peer| peer["state"] == "in step"));
    eventually("all is with the member", || redundancy(a.node())["members"] == 201);
    assert_eq!(redundancy(a.node())["only_here"], 0);

    assert!(redundancy(b.node())["archive"].as_u64() >= Some(200));
    let removed = command(b.node(), &["peers", "remove", "site-a", "--yes"]);
    assert!(removed.status.success(), "{removed:?}");
    eventually("its archive counts no more", || redundancy(b.node())["archive"] == 0);
}

#[test]
fn the_export_of_a_member_repairs_objects_whose_events_have_left_the_disk() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [outside, config, file] = ["outside", "a.yaml", "a.vigil"].map(|name| place.path().join(name));
    std::fs::create_dir(&outside).expect("writable");
    std::fs::write(&config, settings(&outside, "30d")).expect("writable");
    let mut cluster = Cluster::apart(0, &[]);
    cluster.add("site-a", &["--config", &text(&config)]).start();
    cluster.add("site-b", &[]).start();
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.sites[0].client().ingest(&batch(0, 5_000, "old", 3 * 86_400));
    eventually("the member has the events", || cluster.sites[1].client().count("case:old") == 5_000);
    cluster.sites[0].stop();
    std::fs::write(&config, settings(&outside, "1s")).expect("writable");
    cluster.sites[0].start();
    let node = cluster.sites[0].node();
    let member = cluster.sites[1].node();
    eventually("the events leave the disk", || node.client().count("case:old") == 0);
    let all = objects(&outside);
    flip(&all[0]);
    std::fs::remove_file(&all[1]).expect("it is there");
    assert_eq!(command(node, &["archive", "verify"]).status.code(), Some(7));

    assert!(command(member, &["export", "--file", &text(&file), "--node", "site-a"]).status.success());
    let imported = command(node, &["import", &text(&file)]);
    assert!(imported.status.success() && errors(&imported).contains("rewritten in cold storage: 2"), "{imported:?}");
    assert_eq!(command(node, &["archive", "verify"]).status.code(), Some(0));
    assert_eq!(archived(&node.client()).0, 5_000);
}

#[test]
fn an_import_with_a_part_of_a_lost_object_says_that_it_did_not_repair_it() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [outside, data, file] = ["outside", "data", "first.vigil"].map(|name| place.path().join(name));
    std::fs::create_dir(&outside).expect("writable");
    let node = start(&data, "");
    node.client().ingest(&batch(0, 3, "old", 3 * 86_400));
    assert!(command(&node, &["export", "--file", &text(&file)]).status.success());
    node.client().ingest(&batch(3, 3, "old", 3 * 86_400));
    drop(node);
    let node = start(&data, &settings(&outside, "1s"));
    eventually("the events leave the disk", || node.client().count("case:old") == 0);
    std::fs::remove_file(&objects(&outside)[0]).expect("it is there");
    assert_eq!(command(&node, &["archive", "verify"]).status.code(), Some(7));
    let imported = command(&node, &["import", &text(&file)]);
    assert!(imported.status.code() == Some(7) && errors(&imported).contains("keep this file"), "{imported:?}");
}

#[test]
fn doctor_fails_when_damaged_objects_had_the_only_copies() {
    let place = tempfile::tempdir().expect("a place for tests");
    let outside = place.path().join("outside");
    std::fs::create_dir(&outside).expect("writable");
    let node = start(&place.path().join("data"), &settings(&outside, "1s"));
    node.client().ingest(&batch(0, 600, "old", 3 * 86_400));
    eventually("the events leave the disk", || node.client().count("case:old") == 0);
    objects(&outside).iter().for_each(|object| flip(object));
    assert_eq!(command(&node, &["archive", "verify"]).status.code(), Some(7));
    let found = redundancy(&node);
    assert_eq!([&found["events"], &found["damaged"], &found["archive"]], [600, 600, 0], "{found}");
    let doctor = command(&node, &["doctor"]);
    assert!(String::from_utf8_lossy(&doctor.stdout).contains("the only copy of 600 events"), "{doctor:?}");
    assert!(!doctor.status.success(), "{doctor:?}");
}
