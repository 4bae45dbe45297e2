//! A host that is mounted at `root`, as in a container. The test makes its files.

use std::fs;
use std::io::Write;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;

use serde_json::json;
use vigil_tests::eventually;

use super::{add_rule, assert_watched, directory, event, has_gap, has_incident, settings, sha256, start};
use crate::{first_series, query};

fn write(root: &Path, name: &str, text: &str) {
    let path = root.join(name);
    fs::create_dir_all(path.parent().expect("it has one")).expect("writable");
    fs::write(root.join("new"), text).expect("writable");
    fs::rename(root.join("new"), path).expect("writable");
}

#[test]
fn metrics_come_from_the_mounted_host_and_a_missing_file_is_a_gap() {
    let root = directory();
    let device = |name| format!("{name}: 1000 2 0 0 0 0 0 0 3000 4 0 0 0 0 0 0\n");
    write(root.path(), "etc/hostname", "db-1\n");
    write(root.path(), "proc/loadavg", "0.25 0.50 0.75 1/100 4711\n");
    write(root.path(), "proc/1/net/dev", &(device("eth0") + &device("eth1")));
    let cluster = start(json!({"collect": "metrics", "root": root.path(), "labels": {"env": "prod"}}));
    let site = &cluster.sites[0];
    let load = eventually("the load is read", || first_series(site, "node_load5 == 0.5"));
    assert_eq!(load["metric"], json!({"__name__": "node_load5", "job": "node", "instance": "db-1", "env": "prod"}));
    eventually("the devices are read", || {
        first_series(site, r#"node_network_transmit_bytes_total{device="eth1"} == 3000"#)
    });
    eventually("the collector fails", || first_series(site, r#"node_scrape_collector_success{collector="cpu"} == 0"#));
    site.wait("the gap is named", |site| has_gap(site, "proc/stat: No such file"));

    write(root.path(), "proc/1/net/dev", &device("eth0"));
    site.wait("the series end", |site| query(site, r#"node_network_transmit_bytes_total{device="eth1"}"#).is_empty());
    site.write_settings(&settings(json!({"collect": "metrics", "root": root.path(), "job": "machines"})));
    eventually("the job is renamed", || first_series(site, r#"up{job="machines"} == 1"#));
}

#[test]
fn changes_of_files_are_reported_also_after_a_stop() {
    let root = directory();
    let etc = root.path().join("etc");
    write(root.path(), "etc/passwd", "root:x:0:0::/:/bin/sh\n");
    write(root.path(), "etc/old", "1");
    write(root.path(), "secret/key", "not watched");
    let keys = json!({"collect": "files", "root": root.path(), "ignore": "*.swp", "sensor": "off"});
    let mut cluster = start(keys);
    let site = &mut cluster.sites[0];
    add_rule(
        site,
        "new-cron-job",
        json!({"category": "file_event"}),
        &json!({"TargetFilename|startswith": "/etc/cron.d/"}),
    );
    assert_watched(site, &etc, "/etc");

    let before = sha256(etc.join("passwd"));
    write(root.path(), "etc/a.swp", "");
    symlink("../secret", etc.join("link")).expect("writable");
    write(root.path(), "etc/passwd", "eve:x:0:0::/:/bin/sh\n");
    write(root.path(), "etc/cron.d/job", "* * * * * root true\n");
    let changed = event(site, r#"TargetFilename:="/etc/passwd" event.action:=file_changed"#);
    assert_eq!((&changed["Hashes"], &changed["PreviousHashes"]), (&json!(sha256(etc.join("passwd"))), &json!(before)));
    assert_eq!(event(site, r#"TargetFilename:="/etc/link""#)["file.target_path"], "../secret");
    site.wait("the rule fires", |site| has_incident(site, "new-cron-job"));

    let state = site.dir.join("host/files.json");
    site.wait("the state is stored", |_| fs::read_to_string(&state).is_ok_and(|state| state.contains("cron.d/job")));
    site.stop();
    fs::remove_file(etc.join("old")).expect("writable");
    fs::set_permissions(etc.join("cron.d/job"), fs::Permissions::from_mode(0o4755)).expect("writable");
    site.start();
    event(site, r#"TargetFilename:="/etc/old" event.action:=file_deleted"#);
    event(site, r#"TargetFilename:="/etc/cron.d/job" file.mode:="4755""#);
    assert_eq!(site.client().count(r#"TargetFilename:in("/etc/a.swp", "/etc/link/key")"#), 0);
}

#[test]
fn logins_are_followed_through_a_rotation() {
    const RECORD_BYTES: usize = if cfg!(target_arch = "aarch64") { 400 } else { 384 };
    const SECONDS_AT: usize = if cfg!(target_arch = "aarch64") { 344 } else { 340 };
    let root = directory();
    let wtmp = root.path().join("var/log/wtmp");
    let log_in = |user: &str| {
        let now = std::time::UNIX_EPOCH.elapsed().expect("after 1970").as_secs() as u32;
        let parts =
            [(0, &[7][..]), (8, b"pts/0"), (44, user.as_bytes()), (76, b"192.0.2.7"), (SECONDS_AT, &now.to_le_bytes())];
        let mut record = [0; RECORD_BYTES];
        parts.into_iter().for_each(|(at, part)| record[at..at + part.len()].copy_from_slice(part));
        fs::File::options()
            .create(true)
            .append(true)
            .open(&wtmp)
            .and_then(|mut file| file.write_all(&record))
            .expect("writable");
    };
    write(root.path(), "var/log/wtmp", "");
    log_in("earlier");
    let cluster = start(json!({"collect": "logins", "root": root.path(), "sensor": "off"}));
    let site = &cluster.sites[0];
    add_rule(site, "ben-logs-in", json!({"service": "auth"}), &json!({"User": "ben"}));
    site.wait("the gap is named", |site| has_gap(site, "/var/log/btmp cannot be read"));

    log_in("ana");
    fs::rename(&wtmp, wtmp.with_extension("1")).expect("writable");
    log_in("ben");
    assert_eq!(event(site, "User:=ben")["message"], "ben logged in on pts/0 from 192.0.2.7");
    assert_eq!(["User:=earlier", "User:=ana"].map(|filter| site.client().count(filter)), [0, 1]);
    site.wait("the rule fires", |site| has_incident(site, "ben-logs-in"));
}
