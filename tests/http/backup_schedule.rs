//! Tests scheduled backups: their rotation, restarts, and the reports of failure and damage.

use std::path::PathBuf;

use vigil_tests::run;

use crate::settings_file::Configured;

fn backups(node: &Configured) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(node.path("disk/backups")).into_iter().flatten().flatten();
    let finished = entries.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
    let mut paths: Vec<PathBuf> = finished.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

#[test]
fn backups_are_made_and_rotated_and_a_failure_is_an_incident() {
    let mut node = Configured::new();
    node.configure("backup: {to: PLACE/disk/backups, every: 1s, keep: 2}\n");
    std::fs::write(node.path("disk"), "not a directory").expect("writable");
    node.site.start();
    node.site.client().ingest("{\"message\":\"kept\"}\n");
    node.site.hurry("the incident is open", |_| node.has_incident("vigil.member.backup"));
    assert_eq!(node.verdict("backup"), "failed");
    assert!(node.metrics().contains("\nvigil_backup_last_seconds 0\n"));

    std::fs::remove_file(node.path("disk")).expect("it is there");
    node.site.wait("there is a backup", |_| !backups(&node).is_empty());
    let first = backups(&node).remove(0);
    node.site.wait("it is rotated", |_| backups(&node).len() == 2 && !first.is_dir());
    node.site.hurry("the incident ends", |_| !node.has_incident("vigil.member.backup"));
    assert_eq!(node.verdict("backup"), "warning", "it shares the disk of the data, which is no incident");
    assert!(node.get("/v1/status")["backup"]["remark"].to_string().contains("file system of the data"));
}

#[test]
fn the_newest_backup_with_the_key_is_spared_until_a_kept_one_has_it() {
    let mut node = Configured::new();
    node.configure("");
    node.site.start();
    let to = node.path("disk/backups").display().to_string();
    let back_up = |more: &[&str]| {
        let done = run(&[&["backup", &to, "--url", &node.site.node().url], more].concat());
        assert!(done.status.success(), "{done:?}");
        String::from_utf8_lossy(&done.stderr).into_owned()
    };
    let have_key = || backups(&node).iter().map(|path| path.join("node.key").is_file()).collect::<Vec<_>>();
    back_up(&["--with-identity"]);
    back_up(&["--with-identity"]);
    let newest = backups(&node).remove(1);
    back_up(&[]);
    assert!(back_up(&["--keep", "1"]).contains(&format!("kept {}", newest.display())));
    assert_eq!(have_key(), [true, false]);
    back_up(&["--keep", "1", "--with-identity"]);
    assert_eq!(have_key(), [true]);
}

#[test]
fn a_restart_keeps_the_schedule_and_a_damaged_backup_is_made_again() {
    let mut node = Configured::new();
    node.configure("backup: {to: PLACE/disk/backups, every: 1h}\n");
    node.site.start();
    node.site.wait("there is a backup", |_| node.get("/v1/status")["backup"]["last"].is_string());
    let schedule = node.get("/v1/status")["backup"].clone();
    node.site.kill();
    node.site.start();
    assert_eq!(node.get("/v1/status")["backup"], schedule);

    let first = backups(&node).remove(0);
    std::fs::write(first.join("node.name"), "site-x\n").expect("writable");
    assert_eq!(run(&["backup", "verify", &first.display().to_string()]).status.code(), Some(7));
    node.site.wait("there is another", |_| backups(&node).len() == 2);
}

#[test]
fn doctor_does_not_count_a_backup_that_was_found_damaged() {
    let mut node = Configured::new();
    node.configure("");
    node.site.start();
    node.site.client().ingest("{\"message\":\"kept\"}\n");
    let to = node.path("disk/backups").display().to_string();
    assert!(run(&["backup", &to, "--url", &node.site.node().url]).status.success());
    assert_eq!(node.get("/v1/redundancy")["backup"], 1);
    std::fs::write(backups(&node)[0].join("node.name"), "site-x\n").expect("writable");
    assert_eq!(run(&["backup", "verify", &to]).status.code(), Some(7));
    assert_eq!(node.get("/v1/redundancy")["backup"], 0);
}

#[test]
fn a_schedule_that_cannot_work_is_refused() {
    let node = Configured::new();
    for (settings, why) in [
        ("backup: {to: backups}", "absolute"),
        ("data_dir: PLACE/data\nbackup: {to: PLACE/data/backups}", "inside the data directory"),
        ("backup: {every: 1h}", "needs `backup.to`"),
        ("backup: {to: /mnt/backup, keep: 0}", "below the minimum"),
    ] {
        node.configure(settings);
        let checked = node.check();
        assert!(!checked.status.success() && String::from_utf8_lossy(&checked.stdout).contains(why), "{checked:?}");
    }
}
