//! Tests that a node that crashes during an erasure completes it after a restart, and shows none of the events in
//! between.

use vigil_tests::{Cluster, Site, unsettled};

use crate::{WHO, about_the_person, done_on, erase, events, files_with, filter};

const EVENTS: u64 = 20_000;
const EVERY: u64 = 100;

/// The name of a moment, and how to tell that it has come.
type Moment = (&'static str, fn(&Site) -> bool);

const CRASHES: [Moment; 4] = [
    ("the request is accepted", |_| true),
    ("the first events are destroyed", |site| site.records_here("logs") < EVENTS),
    ("all events are destroyed", |site| site.records_here("logs") == EVENTS - EVENTS / EVERY),
    ("they have left the files of the log", |site| files_with(&site.dir.join("log"), WHO).is_empty()),
];

#[test]
fn a_crash_while_events_are_erased_brings_none_back() {
    let mut cluster = Cluster::apart(1, &[]);
    cluster.sites[0].client().ingest(&events(0..EVENTS, EVERY));
    cluster.sites[0].node().wait_indexed();
    let request = erase(&cluster.sites[0], &about_the_person())["request"].as_str().expect("a request").to_owned();
    let _unsettled = unsettled("it is queried and killed in the middle of the erasure");
    for (moment, has_come) in CRASHES {
        cluster.sites[0].wait(moment, has_come);
        cluster.sites[0].kill();
        cluster.sites[0].start();
        let client = cluster.sites[0].client();
        assert_eq!(client.count(&filter()), 0);
        assert_eq!(client.count("request"), EVENTS - EVENTS / EVERY);
        assert_eq!(client.rows(WHO).len(), 0);
    }
    cluster.sites[0].wait_equal(["site-a"], |site| done_on(site, &request));
    cluster.sites[0].node().wait_indexed();
    assert_eq!(cluster.sites[0].client().count("request"), EVENTS - EVENTS / EVERY);
    assert_eq!(files_with(&cluster.sites[0].dir, WHO), Vec::<std::path::PathBuf>::new());
}
