//! Tests of joining three nodes with two tickets: what is written on one can be read on all.

use vigil_tests::{Cluster, Site, dated_events, unsettled};

use crate::events;
use crate::states::{first_erasure, first_erasure_state};

#[test]
fn what_one_node_accepts_every_node_answers() {
    let cluster = Cluster::start(3);
    for (n, site) in cluster.sites.iter().enumerate() {
        let first = n as u64 * 1_000;
        site.client().ingest(&events(first..first + 500, &format!("host-{n}")));
    }
    cluster.wait_in_step();
    assert_eq!(cluster.same_rows("request | sort by n | fields n, host").len(), 1_500);
    assert_eq!(cluster.same_rows("* | stats count() as n by host | sort by host").len(), 3);
    for site in &cluster.sites {
        assert_eq!(site.client().count("host:host-2"), 500);
    }
}

#[test]
fn a_lone_founder_keeps_its_events_when_it_joins() {
    let cluster = Cluster::apart(2, &[]);
    cluster.sites[0].client().ingest(&events(0..100, "old-a"));
    cluster.sites[1].client().ingest(&events(100..300, "old-b"));
    let ticket = cluster.sites[0].invite();
    cluster.sites[1].join_by(&ticket);
    cluster.sites[1].client().ingest(&events(300..400, "new-b"));
    cluster.wait_in_step();
    for site in &cluster.sites {
        assert_eq!(site.client().count("request"), 400);
        assert_eq!(site.client().count("host:old-b"), 200);
    }
    cluster.same_rows("* | sort by n | fields n, _id");
}

/// The admission was only on the inviter's disk, which was restored from an older backup.
#[test]
fn a_node_whose_admission_is_lost_joins_again_with_all_it_wrote() {
    let mut cluster = Cluster::apart(2, &[]);
    let backups = cluster.sites[0].dir.with_file_name("backups").to_string_lossy().into_owned();
    let url = cluster.sites[0].node().url.clone();
    let made = vigil_tests::run(&["backup", &backups, "--with-identity", "--url", &url]);
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let ticket = cluster.sites[0].invite();
    cluster.sites[1].join_by(&ticket);
    cluster.wait_in_step();
    cluster.sites[1].client().ingest(&events(0..100, "first"));
    cluster.sites[0].kill();
    let restored = cluster.sites[0].dir.with_file_name("restored");
    let done = vigil_tests::run(&["restore", &backups, "--data-dir", &restored.to_string_lossy()]);
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    cluster.sites[0].dir = restored;
    {
        let _unsettled = unsettled("the restored member does not know the other one");
        cluster.sites[0].start();
    }

    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    b.wait("no member admits it", |site| site.cluster().is_some_and(|cluster| cluster["connected"] == 0));
    b.client().ingest(&events(100..200, "second"));
    b.join_by(&a.invite());
    a.wait("it is a member again", |site| site.cluster().is_some_and(|cluster| cluster["members"] == 2));
    a.wait("all that it wrote is here", |site| {
        site.client().count("host:first") + site.client().count("host:second") == 200
    });
    cluster.wait_in_step();
}

#[test]
fn a_node_without_a_ticket_waits_for_approval() {
    let cluster = Cluster::apart(2, &[]);
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    let (status, asked) = b.join(a.listen());
    assert_eq!((status, asked["state"].as_str()), (202, Some("pending")), "{asked}");
    let pending = a.peer("site-b").expect("it is listed");
    assert_eq!(pending["state"], "pending");
    assert_eq!(pending["words"], asked["words"], "both sides show the same four words");
    assert_eq!(asked["words"].as_str().expect("words").split(' ').count(), 4);
    let (status, approved) = a.post("/v1/peers/site-b/approve", "");
    assert_eq!(status, 200, "{approved}");
    b.join_by(a.listen());
    cluster.wait_in_step();
}

/// A service manager may stop a node at any time, even while it restarts after joining or leaving.
#[test]
fn a_node_that_has_just_joined_or_left_stops_on_a_signal() {
    let mut cluster = Cluster::apart(2, &[]);
    let cluster_id = |site: &Site| site.cluster().map(|found| found["cluster"].clone());
    let own_cluster = cluster_id(&cluster.sites[1]);
    let ticket = cluster.sites[0].invite();
    let (status, joined) = cluster.sites[1].join(&ticket);
    assert_eq!(status, 200, "{joined}");
    cluster.sites[1].wait("its restart has begun", |site| cluster_id(site) != own_cluster);
    cluster.sites[1].stop();
    cluster.sites[1].start();
    cluster.sites[1].wait("it is a member", |site| {
        site.cluster().is_some_and(|found| found["cluster"] == joined["cluster"] && found["connected"] == 1)
    });
    let (status, left) = cluster.sites[1].post("/v1/leave", "{}");
    assert_eq!(status, 200, "{left}");
    cluster.sites[1].wait("its restart has begun", |site| cluster_id(site).as_ref() != Some(&joined["cluster"]));
    cluster.sites[1].stop();
}

#[test]
fn a_configured_name_replaces_a_generated_one_but_no_chosen_one() {
    let place = tempfile::tempdir().expect("a directory");
    let start = |name: &str| {
        let mut site = vigil_tests::Site::new(place.path().join("data"), name, &[]);
        site.start();
        site
    };
    let name = |site: &vigil_tests::Site| site.cluster().expect("it runs")["name"].take();
    // Until its name is in the log, a node is called by the start of its key.
    let is_generated = |name: &serde_json::Value| name.as_str().is_some_and(|name| name.contains('-'));
    let mut site = start("");
    site.wait_for("it has made up a name", name, is_generated);
    site.stop();
    let mut site = start("site-a");
    site.wait_equal("site-a", name);
    site.stop();

    // Its new address is published after a new name would be.
    let site = start("other");
    let itself = |site: &vigil_tests::Site| site.client().get("/v1/peers", &[]).expect("reachable").text;
    site.wait_for("it has introduced itself", itself, |peers| peers.contains(site.listen()));
    assert_eq!(name(&site), "site-a");
}

#[test]
fn an_erasure_from_before_a_join_stops_no_replication_and_takes_no_events_of_the_cluster() {
    let cluster = Cluster::apart(2, &[]);
    let [founder, joiner] = &cluster.sites[..] else { panic!("two sites") };
    founder.client().ingest(&events(0..20, "founder"));
    joiner.client().ingest(&events(0..20, "joiner"));
    let is_done = |site: &Site| first_erasure_state(site) == "done";
    let (_, started) = joiner.post("/v1/privacy/erase", r#"{"where": "n:=5", "reason": "request 17"}"#);
    assert!(started["late_until"].is_string(), "{started}");
    joiner.wait("the erasure is done", is_done);

    joiner.join_by(&founder.invite());
    founder.wait_equal(19, |site| site.client().count("host:joiner"));
    joiner.wait("both have confirmed it", is_done);
    let repeated = first_erasure(joiner);
    assert!(repeated["request"] == started["request"] && repeated["late_until"].is_null(), "{repeated}");
    assert_eq!(founder.client().count("host:founder"), 20);
}

#[test]
fn a_new_member_gets_in_step_although_events_exist_only_in_cold_storage() {
    let store = tempfile::tempdir().expect("a directory");
    let to = store.path().display();
    let settings = format!("archive: {{to: 'file://{to}', after: 2s, keep_local: 2s, query: always}}");
    let mut cluster = Cluster::with_settings(&[("first", &settings)]);
    cluster.sites[0].client().ingest(&dated_events(0..100, "old", -86_400));
    cluster.sites[0].wait_equal(0, |site| site.records_here("logs"));

    cluster.join_with_settings("second", &settings);
    let second = &cluster.sites[1];
    let peers = |site: &Site| site.client().get("/v1/peers", &[]).expect("reachable").text;
    second.wait_for("it is in step", peers, |peers| peers.contains("\"in step\""));
    assert_eq!(second.whole_answer("/v1/query", &[("q", "* | stats count() as n")])["rows"][0]["n"], 100);

    let (_, left) = second.post("/v1/leave", "");
    assert!(left["warning"].to_string().contains("cold storage stays with the cluster"), "{left}");
}
