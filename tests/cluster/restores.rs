//! Tests that a restore is whole: positions and cursors return, and the node says what it lacks.

use std::io::Write;
use std::ops::Range;
use std::path::Path;

use serde_json::Value;
use vigil_tests::{Cluster, Site, dated_events, free_port, run};

use crate::events;
use crate::remote::tails::{first_cursor, tail_of};
use crate::states::archived_events;

pub(crate) fn command(site: &Site, arguments: &[&str], code: i32) -> Value {
    let output = run(&[arguments, &["--url", &site.node().url, "--json"]].concat());
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {output:?}");
    serde_json::from_slice(&output.stdout).expect("JSON")
}

/// Returns the path of the new backup.
pub(crate) fn back_up(site: &Site) -> String {
    let made = command(site, &["backup", &site.dir.with_file_name("backups").to_string_lossy()], 0);
    made["path"].as_str().expect("a path").to_owned()
}

/// Replaces the data directory of a site, as after the loss of its machine.
pub(crate) fn restore(site: &mut Site, backup: &str) {
    restore_with(site, &[backup]);
}

fn restore_with(site: &mut Site, arguments: &[&str]) {
    site.stop();
    let lost = site.dir.with_extension("lost");
    std::fs::rename(&site.dir, &lost).expect("writable");
    let key = lost.join("node.key");
    let target = ["--data-dir", &site.dir.to_string_lossy(), "--key", &key.to_string_lossy()];
    let output = run(&[&["restore"], arguments, &target].concat());
    assert!(output.status.success(), "{output:?}");
    site.listen_at(&format!("127.0.0.1:{}", free_port()));
    site.start();
}

fn restart_with_only_its_key(site: &mut Site) {
    site.stop();
    let key = std::fs::read(site.dir.join("node.key")).expect("readable");
    std::fs::remove_dir_all(&site.dir).expect("writable");
    std::fs::create_dir(&site.dir).expect("writable");
    std::fs::write(site.dir.join("node.key"), key).expect("writable");
    site.start();
}

fn following(file: &Path) -> String {
    format!("sources: {{app: {{input: file, paths: ['{}']}}}}", file.display())
}

/// Appends lines, of which every other is the same, and waits until the site has the last one.
fn append(site: &Site, file: &Path, numbers: Range<u64>) {
    let last = numbers.end - 1;
    let lines: String = numbers.map(|n| format!("still alive\nline n{n}\n")).collect();
    let mut file = std::fs::File::options().create(true).append(true).open(file).expect("writable");
    file.write_all(lines.as_bytes()).expect("writable");
    site.wait("the last line is stored", |site| site.client().count(&format!("n{last}")) > 0);
}

#[test]
fn a_restored_node_goes_on_in_its_files() {
    let logs = tempfile::tempdir().unwrap();
    let file = logs.path().join("app.log");
    let mut cluster = Cluster::with_settings(&[("a", &following(&file))]);
    let site = &mut cluster.sites[0];
    append(site, &file, 0..50);
    let backup = back_up(site);
    append(site, &file, 50..60);
    restore(site, &backup);
    append(site, &file, 60..70);
    assert_eq!(site.client().count("source:app"), 140);
}

#[test]
fn lines_that_a_peer_returns_are_not_stored_again() {
    let logs = tempfile::tempdir().unwrap();
    let file = logs.path().join("app.log");
    let mut cluster = Cluster::with_settings(&[("a", ""), ("b", &following(&file))]);
    append(&cluster.sites[1], &file, 0..50);
    let backup = back_up(&cluster.sites[1]);
    append(&cluster.sites[1], &file, 50..80);
    cluster.wait_in_step();
    restore(&mut cluster.sites[1], &backup);
    append(&cluster.sites[1], &file, 80..90);
    cluster.wait_in_step();
    cluster.running().for_each(|site| assert_eq!(site.client().count("source:app"), 180));
}

#[test]
fn a_source_that_starts_at_the_end_after_a_restore_says_so() {
    let logs = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::with_settings(&[("a", "")]);
    let site = &mut cluster.sites[0];
    let backup = back_up(site);
    let file = logs.path().join("app.log");
    site.restart_with_settings(&following(&file).replace("input: file", "input: file, from_end: true"));
    let warnings = |site: &Site| command(site, &["status"], 0)["warnings"].to_string();
    assert!(!warnings(site).contains("from_end"));
    restore(site, &backup);
    assert!(warnings(site).contains("source `app` is newer than the backup"), "{}", warnings(site));
}

#[test]
fn a_member_that_forgot_its_cluster_brings_the_events_that_it_took_meanwhile() {
    let mut cluster = Cluster::apart(2, &[]);
    let before_the_join = back_up(&cluster.sites[1]);
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.sites[1].client().ingest(&events(0..10, "member"));
    cluster.wait_in_step();

    restore(&mut cluster.sites[1], &before_the_join);
    cluster.sites[1].client().ingest(&events(0..7, "alone"));
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.running().for_each(|site| site.wait_equal(17, |site| site.client().count("*")));

    // The same with nothing but its key.
    let site = &mut cluster.sites[1];
    restart_with_only_its_key(site);
    site.client().ingest(&events(0..3, "again"));
    cluster.sites[1].join_by(&cluster.sites[0].invite());
    cluster.running().for_each(|site| site.wait_equal(20, |site| site.client().count("*")));
}

#[test]
fn a_tail_gets_all_that_a_restored_node_has_stored_since() {
    for names in [&["a"][..], &["a", "b"]] {
        let mut cluster = Cluster::with_settings(&Vec::from_iter(names.iter().map(|name| (*name, ""))));
        let site = &mut cluster.sites[0];
        site.client().ingest(&events(0..10, "old"));
        let backup = back_up(site);
        (0..30).for_each(|n| drop(site.client().ingest(&events(n..n + 1, "old"))));
        let cursor = first_cursor(site);
        restore(site, &backup);
        (0..40).for_each(|n| drop(site.client().ingest(&events(n..n + 1, "new"))));
        let resumed = tail_of(site, "host:new", &format!("cursor={cursor}")).filter_map(|line| line["n"].as_u64());
        assert_eq!(Vec::from_iter(resumed.take(40)), Vec::from_iter(0..40), "{names:?}");
    }
}

#[test]
fn every_file_of_a_node_is_in_the_registry() {
    const UNKNOWN: &str = "entries that are not the node's";
    let place = tempfile::tempdir().unwrap();
    let file = place.path().join("app.log");
    let settings = format!(
        "{}\nretention: {{grace: 0s, logs: {{age: 90d}}}}\narchive: {{to: 'file://{place}'}}\nbackup: {{to: '{place}/b'}}",
        following(&file),
        place = place.path().display()
    );
    let mut cluster = Cluster::with_settings(&[("a", &settings), ("b", "")]);
    append(&cluster.sites[0], &file, 0..5);
    command(&cluster.sites[0], &["privacy", "erase", "--where", "n1", "--reason", "asked", "--yes", "--wait"], 0);
    cluster.sites.iter_mut().for_each(|site| site.set("RUST_LOG", "warn,vigil_backup=info"));
    cluster.sites[0].restart_with_settings(&following(&file));
    cluster.sites[1].restart_with_settings("");
    cluster.running().for_each(|site| drop(back_up(site)));
    assert!(!cluster.printed().contains(UNKNOWN), "{}", cluster.printed());

    std::fs::write(cluster.sites[0].dir.join("notes.txt"), "").unwrap();
    back_up(&cluster.sites[0]);
    cluster.sites[0].wait("the file is named", |site| site.node().printed().contains(UNKNOWN));
}

#[test]
fn a_lone_node_names_the_events_of_which_a_restore_has_brought_only_the_headers() {
    let mut cluster = Cluster::with_settings(&[("a", "")]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&dated_events(0..10, "early", -7_200));
    let backup = back_up(site);
    site.client().ingest(&dated_events(0..20, "late", 0));
    let lost = site.dir.with_extension("lost").to_string_lossy().into_owned();
    restore_with(site, &[&backup, "--erasures", &lost]);
    let is_whole = |to| site.client().get("/v1/query", &[("q", "*"), ("to", to)]).unwrap().is_whole();
    assert_eq!([is_whole("-1h"), is_whole("now")], [true, false]);

    command(site, &["import", &lost], 0);
    assert_eq!((is_whole("now"), site.client().count("*")), (true, 30));
}

#[test]
fn an_archive_says_that_it_lacks_what_was_uploaded_after_the_backup() {
    let store = tempfile::tempdir().unwrap();
    let settings = format!("archive: {{to: 'file://{}', after: 1s, query: always}}", store.path().display());
    let mut cluster = Cluster::with_settings(&[("a", &settings)]);
    let site = &mut cluster.sites[0];
    let backup = back_up(site);
    site.client().ingest(&dated_events(0..20, "old", -7_200));
    site.wait_equal(20, archived_events);
    restore(site, &backup);
    site.wait_equal(20, archived_events);
    let file = store.path().join("all.archive");
    let export = |class| {
        let arguments = ["export", "--format", "native", "--class", class, "--file", &file.to_string_lossy()];
        let code = run(&[&arguments[..], &["--url", &site.node().url]].concat()).status.code();
        std::fs::remove_file(&file).unwrap();
        code
    };
    assert_eq!([export("logs"), export("control")], [Some(6), Some(0)]);
}

#[test]
fn the_backup_of_a_node_that_was_started_empty_is_restored_only_by_name() {
    let mut cluster = Cluster::with_settings(&[("a", "")]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&events(0..500, "old"));
    let full = back_up(site);
    restart_with_only_its_key(site);
    let empty = back_up(site);
    let spare = site.dir.with_extension("spare");
    let restore = |source: &str| run(&["restore", source, "--data-dir", &spare.to_string_lossy()]);
    let refused = restore(&site.dir.with_file_name("backups").to_string_lossy());
    assert!(
        refused.status.code() == Some(2) && String::from_utf8_lossy(&refused.stderr).contains(&full),
        "{refused:?}"
    );
    assert!(restore(&empty).status.success());
}

#[test]
fn a_change_of_cluster_names_the_holds_that_end_and_the_events_that_stay_behind() {
    let mut cluster = Cluster::asking_members(&[("a", ""), ("b", "")]);
    cluster.sites[1].client().ingest(&dated_events(0..10, "old", 0));
    command(&cluster.sites[0], &["privacy", "hold", "place", "case-7", "--where", "case:x", "--reason", "asked"], 0);
    cluster.wait_in_step();
    let former = cluster.sites[1].cluster().unwrap()["cluster"].take();
    let left = command(&cluster.sites[1], &["leave", "--yes"], 0);
    assert!(left["warning"].to_string().contains("`case-7` no longer protect"), "{left}");
    cluster.sites[1].wait("it is alone", |b| b.cluster().is_some_and(|it| it["cluster"] != former));

    let ticket = cluster.sites[1].invite();
    let c = cluster.add("c", &[]);
    c.start();
    c.join_by(&ticket);
    let [b, c] = [1, 2].map(|n| &cluster.sites[n]);
    b.wait("it warns", |b| command(b, &["status"], 0)["warnings"].to_string().contains("they do not replicate"));
    c.wait("it has caught up", |c| c.client().get("/v1/query", &[("q", "*")]).is_ok_and(|it| it.is_whole()));
    let erase = ["privacy", "erase", "--where", "case:old n:<3", "--reason", "asked", "--yes", "--wait", "--url"];
    assert!(run(&[&erase[..], &[c.node().url.as_str()]].concat()).status.success());
    assert_eq!(b.client().count("case:old"), 7);
}
