//! Tests erasing a person on three nodes, one of which is offline at the time.

use vigil_tests::{Cluster, unsettled};

use crate::{WHO, about_the_person, done_on, erase, events, files_with, filter, members};

const EVENTS: u64 = 30_000;
const EVERY: u64 = 300;
const ABOUT: u64 = EVENTS / EVERY;

fn restart(cluster: &mut Cluster) {
    for site in &mut cluster.sites {
        site.stop();
        site.start();
    }
}

/// Checks that the person's events are on no node, and all others are on every node.
fn check(cluster: &Cluster) {
    for site in &cluster.sites {
        let client = site.client();
        assert_eq!(client.count(&filter()), 0);
        assert_eq!(client.count(WHO), 0);
        assert_eq!(client.count("request"), EVENTS - ABOUT);
        assert_eq!(client.rows("n:3").len(), 0);
        assert_eq!(client.rows("n:4").len(), 1, "a neighbour stays");
        let by_user = client.rows("* | stats count() as n by user | sort by user");
        assert_eq!(by_user.len(), 50, "{by_user:?}");
        let answer = client.get("/v1/query", &[("q", "request"), ("limit", "1")]).expect("reachable").json();
        assert_eq!(answer["complete"], true, "{answer}");
    }
    cluster.same_rows("n:<200 | sort by n | fields n, _id, _time, message");
}

#[test]
fn a_person_is_erased_on_all_nodes_though_one_is_away() {
    let mut cluster = Cluster::start(3);
    for (n, site) in cluster.sites.iter().enumerate() {
        let from = EVENTS / 3 * n as u64;
        let to = EVENTS / 3 * (n as u64 + 1);
        site.client().ingest(&events(from..to, EVERY));
    }
    cluster.wait_in_step();
    cluster.sites.iter().for_each(|site| site.node().wait_indexed());
    // On a busy machine this test's own queries for the person would be logged as slow.
    cluster.sites.iter_mut().for_each(|site| site.set("VIGIL_QUERY__SLOW", "0s"));
    // Stopping a process flushes what was only in memory.
    restart(&mut cluster);
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert_eq!(site.client().count(&filter()), ABOUT);
        assert!(!files_with(&site.dir, WHO).is_empty(), "else this test could not fail");
    }
    cluster.sites[2].stop();

    let site = &cluster.sites[0];
    let mut dry = about_the_person();
    dry["dry_run"] = true.into();
    let counted = erase(site, &dry);
    assert_eq!((&counted["events"], &counted["request"]), (&ABOUT.into(), &serde_json::Value::Null), "{counted}");
    assert_eq!(counted["nodes"].as_object().map(|nodes| nodes.len()), Some(3), "{counted}");
    assert_eq!(site.client().count(&filter()), ABOUT, "a dry run does nothing");

    let request = erase(site, &about_the_person())["request"].as_str().expect("a request").to_owned();
    assert_eq!(site.client().count(&filter()), 0, "at once, where it was asked for");
    assert_eq!(site.client().count("request"), EVENTS - ABOUT);
    site.wait_equal(["site-a", "site-b"], |site| done_on(site, &request));
    assert!(members(site, &request).contains(&("site-c".to_owned(), "waiting".to_owned())));
    for site in &cluster.sites[..2] {
        assert_eq!(files_with(&site.dir, WHO), Vec::<std::path::PathBuf>::new());
    }

    // The command line shows nothing left to find, and one member still pending.
    let url = cluster.sites[0].node().url.clone();
    let status = vigil_tests::run(&["--url", &url, "privacy", "status", "--json"]);
    assert!(status.status.success(), "{status:?}");
    let report = vigil_tests::run(&["--url", &url, "privacy", "report", &filter(), "--json"]);
    assert!(String::from_utf8_lossy(&report.stdout).contains("\"events\":0"), "{report:?}");

    {
        let _unsettled = unsettled("its first answer must already hide the events");
        cluster.sites[2].start();
    }
    assert_eq!(cluster.sites[2].client().count(&filter()), 0, "it receives the request before it shows anything");
    for site in &cluster.sites {
        site.wait_equal(["site-a", "site-b", "site-c"], |site| done_on(site, &request));
    }
    cluster.wait_in_step();
    check(&cluster);
    restart(&mut cluster);
    cluster.wait_in_step();
    check(&cluster);
    let place = cluster.sites[0].dir.parent().expect("a place for all").to_owned();
    assert_eq!(files_with(&place, WHO), Vec::<std::path::PathBuf>::new(), "data and what the nodes printed");
}
