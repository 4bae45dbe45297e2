//! Tests that the incidents of release 0.2 are taken over.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Release, Site, releases_are_available, settle};

use super::{SIGMA, acknowledge, settings_for};
use crate::workflows::activate;
use crate::{RULE, incident, is_notified, notifications_for, tries};

#[test]
fn an_upgrade_during_an_acknowledged_incident_changes_nothing_about_it() {
    if !releases_are_available() {
        return;
    }
    let receiver = Receiver::start();
    let mut cluster = Cluster::apart(0, &[]);
    let folder = tempfile::tempdir().expect("a directory");
    let file = folder.path().join("vigil.yaml");
    std::fs::write(&file, settings_for(&receiver).to_string()).expect("it is writable");
    for name in ["a", "b", "c"] {
        let site = cluster.add(name, &["--config", &file.to_string_lossy()]);
        site.use_program(Release::LAST.program());
        site.start();
    }
    cluster.sites[1..].iter().for_each(|site| site.join_by(&cluster.sites[0].invite()));
    activate(&cluster.sites[0], "rules/tries", RULE);
    activate(&cluster.sites[0], "rules/errors", SIGMA);
    cluster.wait_in_step();
    cluster.sites[1].wait("the rules are in force", |site| site.rule_set() == cluster.sites[0].rule_set());

    let site = &cluster.sites[1];
    let weeks_ago = vigil_tests::remote_write::now_millis() - 20 * 86_400_000;
    site.client()
        .ingest(&format!("{}\n", json!({"time": weeks_ago, "host": "old", "message": "Failed password"})).repeat(3));
    site.client().ingest(&format!("{}\n", json!({"host": "shop", "message": "error", "logsource.product": "shop"})));
    tries(site, "web-1", 3);
    site.wait("all three are listed", |site| {
        is_notified(site, "web-1") && is_notified(site, "shop") && incident(site, "old").is_some()
    });
    acknowledge(site, &incident(site, "web-1").expect("it is listed"));
    let listed = |site: &Site| {
        ["web-1", "shop", "old"].map(|host| incident(site, host).map(|it| json!([it["id"], it["state"], it["title"]])))
    };
    let expected = listed(site);

    for place in 0..cluster.sites.len() {
        let site = &mut cluster.sites[place];
        site.stop();
        site.use_program(vigil_tests::vigil_bin());
        site.start();
        tries(site, "web-1", 1);
        cluster.sites.iter().for_each(|site| site.wait_equal(expected.clone(), listed));
    }
    // A second start has only the records.
    cluster.sites[0].stop();
    cluster.sites[0].start();
    cluster.sites[0].wait_equal(expected, listed);
    settle();
    assert_eq!(["web-1", "shop", "old"].map(|host| notifications_for(&receiver, host).len()), [1, 1, 0]);
    assert_eq!(notifications_for(&receiver, "web-1")[0]["data"]["line"], Value::Null);
    tries(&cluster.sites[2], "web-2", 3);
    cluster.sites[2].wait("a new incident is notified", |site| is_notified(site, "web-2"));
    assert_eq!(notifications_for(&receiver, "web-2")[0]["data"]["line"], Value::Null, "an upgraded cluster opts in");
    assert!(cluster.sites[0].doctor("advice").to_string().contains("alerts.quote_lines"));
}
