//! Tests backups under placement: each says what it lacks, and those of all members are whole together.

use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, dated_events, run};

const EVENTS_EACH: u64 = 100;

/// Starts three members that make their scheduled backups in `backups`. The events of `c` are only there and on `a`.
fn placed_cluster(backups: &Path) -> Cluster {
    let [north, south] =
        ["north", "south"].map(|site| format!("site: {site}\nbackup: {{to: '{}'}}", backups.display()));
    let cluster = Cluster::asking_members(&[("a", &north), ("b", &south), ("c", &south)]);
    cluster.place("logs", 2);
    cluster.running().for_each(|site| drop(site.client().ingest(&dated_events(0..EVENTS_EACH, "new", 0))));
    cluster.wait_records("logs", 2 * 3 * EVENTS_EACH);
    cluster
}

/// Returns the exit code and the JSON of a command.
fn vigil(site: &Site, arguments: &[&str]) -> (Option<i32>, Value) {
    let output = run(&[arguments, &["--json", "--url", &site.node().url]].concat());
    (output.status.code(), serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}")))
}

#[test]
fn a_backup_and_the_node_restored_from_it_say_what_they_lack() {
    let place = tempfile::tempdir().expect("a place for tests");
    let mut cluster = placed_cluster(&place.path().join("scheduled"));
    let single = place.path().join("single").to_string_lossy().into_owned();
    let (_, made) = vigil(&cluster.sites[1], &["backup", &single]);
    let held = cluster.sites[1].records_here("logs");
    let lacking = 3 * EVENTS_EACH - held;

    let spare = cluster.add("spare", &[]);
    let restored = run(&["restore", &single, "--data-dir", &spare.dir.to_string_lossy()]);
    spare.start();
    let ask = |from: &str| {
        let parameters = [("q", "* | stats count() as n"), ("from", from), ("to", "2100-01-01")];
        spare.client().get("/v1/query", &parameters).expect("reachable").json()
    };
    let answer = ask("-1d");
    assert_eq!((&answer["rows"][0]["n"], &answer["complete"]), (&json!(held), &json!(false)), "{answer}");
    assert_eq!(answer["missing"][0]["behind_events"], lacking, "{answer}");
    assert_eq!(ask("2099-01-01")["complete"], true);
    assert!(made["lacking"].as_u64() >= Some(lacking), "{made}");
    assert!(String::from_utf8_lossy(&restored.stderr).contains("that only other members hold"), "{restored:?}");
}

#[test]
fn one_command_backs_up_all_members_and_another_finds_what_the_set_lacks() {
    let backups = tempfile::tempdir().expect("a place for tests");
    let dir = backups.path().to_string_lossy().into_owned();
    let mut cluster = placed_cluster(backups.path());
    let site = &cluster.sites[0];
    let (code, made) = vigil(site, &["backup", "--cluster"]);
    assert_eq!((code, &made["whole"]), (Some(0), &json!(true)), "{made}");
    let on_members = ["backup", "verify", "--cluster"];
    let in_directory = ["backup", "verify", "--cluster", &dir];
    for arguments in [&on_members[..], &in_directory] {
        assert_eq!(vigil(site, arguments), (Some(0), made.clone()));
    }

    let offsite = tempfile::tempdir().expect("a place for tests");
    for (number, member) in made["members"].as_array().expect("a list").iter().enumerate() {
        let of_member = offsite.path().join(format!("site-{number}"));
        std::fs::create_dir(&of_member).expect("writable");
        let path = member["path"].as_str().expect("a path");
        std::os::unix::fs::symlink(path, of_member.join("20260131T120000.000Z")).expect("writable");
    }
    let (code, set) = vigil(site, &["backup", "verify", "--cluster", &offsite.path().to_string_lossy()]);
    assert_eq!(code, Some(0), "{set}");

    let damage = |member: usize| {
        let path = made["members"][member]["path"].as_str().expect("a path");
        std::fs::write(Path::new(path).join("node.name"), "damaged").expect("writable");
    };
    damage(2);
    let (code, set) = vigil(site, &in_directory);
    assert_eq!((code, &set["whole"]), (Some(1), &json!(true)), "{set}");

    damage(0);
    let lacks_events_of_c = |set: &Value| {
        let gaps = set["missing"].as_array().expect("a list");
        gaps.iter().any(|gap| gap["name"] == "c" && gap["events"] == EVENTS_EACH)
    };
    // The directory comes first, because a member replaces a backup that it finds damaged.
    for arguments in [&in_directory[..], &on_members] {
        let (code, set) = vigil(site, arguments);
        assert_eq!((code, &set["whole"]), (Some(6), &json!(false)), "{set}");
        assert!(set["members"][2]["problem"].to_string().contains("damaged") && lacks_events_of_c(&set), "{set}");
    }

    cluster.sites[0].stop();
    cluster.sites[2].stop();
    let (code, set) = vigil(&cluster.sites[1], &["backup", "--cluster"]);
    assert!(code == Some(6) && lacks_events_of_c(&set), "{set}");
}
