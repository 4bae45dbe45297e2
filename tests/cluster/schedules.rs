//! Tests that no override is lost, whether to a partition, to another request or to an import.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site};

const DOCUMENT: &str = "/v1/documents/schedules/rota";
const ROTA: &str = "{zone: UTC, layers: [{start: 2020-01-01, people: [ana]}]}";

fn vigil(site: &Site, command: &str) -> std::process::Output {
    let url = format!("http://{}", site.http());
    vigil_tests::run(&command.split(' ').chain(["--json", "--url", &url]).collect::<Vec<_>>())
}

fn oncall(site: &Site, command: &str) -> Value {
    let output = vigil(site, &format!("oncall {command}"));
    assert!(output.status.success(), "{command}: {output:?}");
    serde_json::from_slice(&output.stdout).expect("JSON")
}

fn import(site: &Site, file: &str, replace: bool) -> u16 {
    site.post("/v1/oncall/schedules/rota/import", &json!({"files": [file], "replace": replace}).to_string()).0
}

#[test]
fn overrides_of_disconnected_sites_count_at_once_and_both_survive() {
    let mut cluster = Cluster::start(2);
    cluster.sites[0].put(DOCUMENT, &json!({ "text": ROTA }));
    cluster.sites[1].wait("it is replicated", |site| oncall(site, "who") == json!({"on_call": ["ana"]}));
    cluster.each_alone(|index, site| {
        let person = ["yak", "zebra"][index];
        oncall(site, &format!("override rota {person} --add --to +1d"));
        assert_eq!(oncall(site, "who rota"), json!({"on_call": ["ana", person]}));
    });
    for site in &cluster.sites {
        site.wait("it has both", |site| oncall(site, "who") == json!({"on_call": ["ana", "yak", "zebra"]}));
    }
    for class in ["control", "audit"] {
        let rows = cluster.sites[1].client().get("/v1/query", &[("class", class), ("q", "*"), ("limit", "1000")]);
        let text = rows.expect("the node is reachable").text;
        assert!(text.contains("schedule") && !text.contains("zebra"), "{text}");
    }
}

#[test]
fn simultaneous_overrides_all_count_and_outlast_a_large_import() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    assert_eq!(import(site, ROTA, false), 200);
    std::thread::scope(|scope| {
        for person in ["p", "q", "r", "s"] {
            scope.spawn(move || oncall(site, &format!("override rota {person} --add --to +1d")));
        }
    });
    let event = "BEGIN:VEVENT\nSUMMARY:bo\nDTSTART:20200101\nDTEND:22000101\nEND:VEVENT\n";
    let calendar = format!("BEGIN:VCALENDAR\n{}END:VCALENDAR\n", event.repeat(1_850));
    assert_eq!(import(site, &calendar, false), 409);
    assert_eq!(import(site, &calendar, true), 200);
    assert_eq!(oncall(site, "who rota"), json!({"on_call": ["bo", "p", "q", "r", "s"]}));
}

#[test]
fn a_gap_is_reported_when_it_is_made_and_by_doctor() {
    let cluster = Cluster::with_settings(&[("a", "alerts: {receivers: {ana: {webhook: 'http://127.0.0.1:1'}}}")]);
    let site = &cluster.sites[0];
    let doctor = || String::from_utf8_lossy(&vigil(site, "doctor").stdout).into_owned();
    site.put(DOCUMENT, &json!({ "text": ROTA }));
    let added = oncall(site, "override rota --replaces ana --from +2d --to +1h");
    assert!(added["warnings"][0].to_string().contains("nobody is on call"), "{added}");
    assert!(doctor().contains("nobody is on call in `rota`"));
    oncall(site, &format!("cancel rota {}", added["overrides"][0]["id"].as_str().expect("an id")));
    assert!(doctor().contains("no unexpected gap"));
}

#[test]
fn saving_a_file_names_the_overrides_that_it_removes() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let save = || site.put(DOCUMENT, &json!({ "text": ROTA }))["saved"][0]["warnings"].to_string();
    save();
    oncall(site, "override rota bo --from 2021-01-01 --to +1d");
    let added = oncall(site, "override rota bo --to +1d");
    let id = added["overrides"][0]["id"].as_str().expect("an id");
    assert!(save().contains(&format!("removes overrides that have not ended ({id})")));
    assert!(!save().contains("removes overrides"));
}
