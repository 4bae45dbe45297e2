//! Verifies whom the owner of an asset stands for, and what routes see of assets.

use serde_json::json;
use vigil_assets::{Affected, Asset, Criticality, Kind};
use vigil_model::Severity;
use vigil_respond::escalation::{Gap, Policy, Stage};
use vigil_respond::{Case, LabelMatcher, Silence};

use crate::escalation::{add_dora, add_schedule, chain_starting_with, with_policy};
use crate::support::{START, case};

#[test]
fn an_owner_is_a_user_a_group_a_schedule_or_a_receiver() {
    let mut settings = chain_starting_with(json!({"asset": "owner", "escalate_after": "1m"}));
    add_dora(&mut settings, &json!(null));
    add_schedule(&mut settings, &json!([{"start": "2020-01-01T00:00", "people": ["cy"]}]));
    let first_step = |owner| {
        let plan = settings.plan_with_owner(settings.policies.get("p"), Stage::FIRST, Severity::High, owner, START);
        let channels: Vec<String> = plan.pages.into_iter().map(|page| page.channel).collect();
        (channels.join(" "), plan.wait, plan.gap)
    };
    for (owner, channels) in [
        ("DORA", "person/7/sms person/7/voice"),
        ("team", "ben cy"),
        ("Group: team", "ben cy"),
        ("s", "cy"),
        ("receiver:ana", "ana"),
    ] {
        assert_eq!(first_step(Some(owner)), (channels.to_owned(), Some(60_000), None), "{owner}");
    }
    assert_eq!(first_step(None), (String::new(), Some(0), None), "the next step begins at once");
    for unknown in ["somebody", "group:ana"] {
        assert_eq!(first_step(Some(unknown)), ("ops".to_owned(), Some(0), Some(Gap::Unreachable)), "{unknown}");
    }
}

#[test]
fn without_an_owner_the_only_step_pages_the_last_resort_and_is_no_gap() {
    let settings = with_policy(&json!({"steps": [{"asset": "owner"}], "last_resort": {"receiver": "ops"}}));
    let plan = settings.plan(settings.policies.get("p"), Stage::FIRST, Severity::High, START);
    assert_eq!((plan.pages[0].channel.as_str(), plan.gap), ("ops", None));
    assert!(Policy::from_json(&json!({"steps": [{"asset": "db1"}], "last_resort": {"receiver": "ops"}})).is_err());
    assert!(Policy::from_json(&json!({"steps": [{"person": "ana"}], "last_resort": {"asset": "owner"}})).is_err());
}

#[test]
fn a_test_of_tags_looks_at_all_assets_and_one_of_the_criticality_at_the_highest() {
    let affected = |owner: &str, criticality, tag: &str| {
        let tags = vec![tag.to_owned()];
        let name = "a".to_owned();
        let asset = Asset { kind: Kind::Host, name, aliases: Vec::new(), owner: owner.to_owned(), criticality, tags };
        Affected { asset, label: "host".to_owned(), is_related: false }
    };
    let plain = case("r", "web", START, START);
    let assets = vec![affected("", Some(Criticality::High), "pci"), affected("dba", Some(Criticality::Low), "prod")];
    let with_assets = Case { assets, ..plain.clone() };
    for (test, expected) in [
        ("asset.tag=prod", (true, false)),
        ("asset.tag!=prod", (false, true)),
        ("asset.tag!~lab.*", (true, true)),
        ("asset.criticality=high", (true, false)),
        ("asset.criticality=low", (false, false)),
        ("asset.owner=dba", (true, false)),
        ("asset.owner=\"\"", (false, true)),
    ] {
        let matcher: LabelMatcher = test.parse().expect("a matcher");
        assert_eq!((with_assets.shows(&matcher), plain.shows(&matcher)), expected, "{test}");
    }
}

#[test]
fn a_silence_covers_no_incident_through_a_related_or_a_missing_asset() {
    let host = |name: &str, criticality, is_related| {
        let tags = vec![name.to_owned()];
        let asset = Asset {
            kind: Kind::Host,
            name: name.to_owned(),
            aliases: Vec::new(),
            owner: String::new(),
            criticality,
            tags,
        };
        Affected { asset, label: "host".to_owned(), is_related }
    };
    let covers = |test: &str, assets: &[Affected]| {
        let silence =
            Silence { tests: vec![test.parse().expect("a matcher")], from: START, until: START, runs_workflows: false };
        silence.touches(&Case { assets: assets.to_vec(), ..case("r", "web", START, START) })
    };
    let attacked_from_lab = [host("db", None, false), host("lab", Some(Criticality::Low), true)];
    assert!(covers("asset.tag=db", &attacked_from_lab) && covers("asset.involved=lab", &attacked_from_lab));
    assert!(!covers("asset.tag=lab", &attacked_from_lab));
    assert!(!covers("asset.criticality=low", &[host("db", None, false), host("lab", Some(Criticality::Low), false)]));
    assert!(covers("asset.criticality!=critical", &attacked_from_lab));
    assert!(!covers("asset.criticality!=critical", &[]));
}
