//! Tests what a node shows and reports after it is restored from a backup that predates an erasure.

use serde_json::Value;
use vigil_tests::{Cluster, Site, run, unsettled};

use crate::{about_the_person, done_on, erase, events, filter};

const EVENTS: u64 = 3_000;
const EVERY: u64 = 100;

fn vigil(arguments: &[&str]) {
    let output = run(arguments);
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
}

fn answer(site: &Site) -> Value {
    site.client().get("/v1/query", &[("q", &filter()), ("limit", "1")]).expect("reachable").json()
}

/// Counts the reasons for an incomplete response, and the status warnings, that mention the backup.
fn doubts(site: &Site) -> (usize, usize) {
    let count = |list: &Value, field: Option<&str>| {
        let list = list.as_array().expect("a list").iter();
        let text = list.map(|one| field.map_or(one, |field| &one[field]).as_str().unwrap_or_default().to_owned());
        text.filter(|text| text.starts_with("restored")).count()
    };
    let status = site.client().get("/v1/status", &[]).expect("reachable").json();
    (count(&answer(site)["missing"], Some("reason")), count(&status["warnings"], None))
}

#[test]
fn a_restored_node_warns_of_unknown_erasures_or_applies_them_before_it_serves() {
    let mut cluster = Cluster::start(2);
    let place = tempfile::tempdir().expect("a place for tests");
    let path = |name: &str| place.path().join(name).to_string_lossy().into_owned();
    cluster.sites[0].client().ingest(&events(0..EVENTS, EVERY));
    cluster.wait_in_step();
    let url = cluster.sites[1].node().url.clone();
    vigil(&["backup", &path("backups"), "--with-identity", "--url", &url]);

    let request = erase(&cluster.sites[0], &about_the_person())["request"].as_str().expect("a request").to_owned();
    cluster.sites[0].wait_equal(["site-a", "site-b"], |site| done_on(site, &request));
    let url = cluster.sites[0].node().url.clone();
    vigil(&["export", "--format", "native", "--class", "control", "-o", &path("control.vigil"), "--url", &url]);
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        let mode = std::fs::metadata(path("control.vigil")).expect("exported").permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "it holds token hashes");
    }
    let broken = cluster.sites[1].dir.to_string_lossy().into_owned();
    cluster.sites.iter_mut().for_each(|site| drop(site.stop()));

    // No peer is reachable. Given the records of a member or of the old directory, it shows no erased events; without
    // them it shows them, with a warning.
    let handed = [("exported", Some(path("control.vigil"))), ("old", Some(broken)), ("plain", None)];
    for (name, erasures) in &handed {
        let more: Vec<&str> = erasures.iter().flat_map(|from| ["--erasures", from.as_str()]).collect();
        vigil(&[&["restore", &path("backups"), "--data-dir", &path(name)], more.as_slice()].concat());
        cluster.sites[1].dir = place.path().join(name);
        let _unsettled = unsettled("its first answer must already be right");
        cluster.sites[1].start();
        let site = &cluster.sites[1];
        let shown = if erasures.is_some() { 0 } else { EVENTS / EVERY };
        assert_eq!(site.client().count(&filter()), shown, "{name}");
        assert_eq!((answer(site)["complete"].as_bool(), doubts(site)), (Some(false), (1, 1)), "{name}");
        if erasures.is_none() {
            break;
        }
        cluster.sites[1].stop();
    }

    cluster.sites[0].start();
    let site = &cluster.sites[1];
    site.wait("the member was reached", |site| site.client().count(&filter()) == 0 && doubts(site) == (0, 0));
    cluster.wait_in_step();
}
