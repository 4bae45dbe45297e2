//! Writes the rules and settings of a history as users would, and reads them with the product's parsers.

use std::sync::Arc;

use serde_json::json;
use vigil_metrics::rules::{Group, read_file};
use vigil_oncall::Schedule;
use vigil_respond::Settings;
use vigil_respond::escalation::Policy;
use vigil_respond::people::{People, Person};

use super::history::{Kind, LAST_RESORT, Logic, PEOPLE, RECEIVERS, Routing, Rule, Seconds, Target};

/// The day on which every history begins.
pub(super) const FIRST_DAY: &str = "2027-01-04";

pub(super) fn rules(rule: &Rule) -> Vec<vigil_detect::Rule> {
    let Logic { excluded, by_host, window, is_sliding, threshold, hold, keep, flap, grace, remember } = rule.logic;
    let head = format!("title: {} {}\nid: {}\nlevel: {}\n", rule.kind.id(), rule.title, rule.kind.id(), rule.level);
    let but = excluded.map(|host| format!(" AND NOT host:{host}")).unwrap_or_default();
    let group_by = if by_host { "group-by: [host]\n" } else { "" };
    let counting = format!("{head}query: kind:error{but}\n{group_by}window: {window}s\nwhen: count >= {threshold}\n");
    let detection = format!(
        "logsource: {{product: simulation}}\n\
         detection: {{error: {{kind: error}}, other: {{host: {}}}, condition: error and not other}}\n",
        excluded.unwrap_or("nobody")
    );
    let text = match rule.kind {
        Kind::Sigma => format!("{head}{detection}"),
        Kind::Correlation => format!(
            "title: Error\nname: error\n{detection}---\n{head}\
             correlation: {{type: event_count, rules: [error], group-by: [{}], timespan: {window}s, \
             condition: {{gte: {threshold}}}}}\n",
            if by_host { "host" } else { "kind" }
        ),
        Kind::Count => format!("{counting}sliding: {is_sliding}\n"),
        Kind::Condition => {
            let [hold, keep, flap] = [hold, keep, flap].map(|windows| windows * window);
            format!("{counting}for: {hold}s\nkeep_firing_for: {keep}s\nflap_window: {flap}s\n")
        }
        Kind::Metric => return Vec::new(),
        Kind::Absence => format!(
            "{head}query: kind:heartbeat{but}\ngroup-by: host\nwindow: {window}s\nwhen: count < 1\n\
             grace: {grace}s\nremember: {remember}s\n"
        ),
    };
    let (rules, refused) = vigil_detect::read(rule.kind.id(), &text);
    assert!(refused.is_empty(), "{refused:?}");
    rules
}

pub(super) fn metric_group(rule: &Rule) -> Group {
    let Logic { excluded, window, threshold, hold, keep, flap, .. } = rule.logic;
    let [hold, keep, flap] = [hold, keep, flap].map(|beats| format!("{}s", beats * window));
    let alert = json!({
        "alert": format!("Errors{}", rule.title),
        "expr": format!("errors{{host!='{}'}} >= {threshold}", excluded.unwrap_or("nobody")),
        "for": hold,
        "keep_firing_for": keep,
        "flap_window": flap,
        "labels": {"severity": rule.level},
    });
    let (documents, _) = vigil_yaml::read_all(&json!({"groups": [{"name": "hosts", "rules": [alert]}]}).to_string());
    let mut file = read_file(rule.kind.id(), &documents, 0);
    assert_eq!(file.faults, []);
    file.groups.remove(0)
}

pub(super) fn settings(routing: &Routing, beat: Seconds) -> Settings {
    let (section, mut faults) = vigil_yaml::read(&section(routing, beat));
    let mut settings = Settings::read(&section.expect("the settings are YAML"), &mut faults);
    assert_eq!(faults, []);

    let mut people = People::default();
    PEOPLE.into_iter().for_each(|name| people.insert(Person::with_channels(name, name, vec![name.to_owned()])));
    settings.people = Arc::new(people);
    let turns = [PEOPLE[routing.first_on_call], PEOPLE[1 - routing.first_on_call]];
    let layer =
        json!({"start": format!("{FIRST_DAY}T00:00"), "people": turns, "rotation": {"every": 1, "unit": "day"}});
    let schedule = Schedule::from_json(&json!({"zone": "UTC", "layers": [layer]})).expect("the schedule is valid");
    settings.schedules.insert("primary".to_owned(), Arc::new(schedule));
    let step = json!({"schedule": "primary", "next_step_after": format!("{}s", Routing::NEXT_STEP_AFTER)});
    let policy = Policy::from_json(&json!({"steps": [step], "last_resort": {"receiver": LAST_RESORT}}));
    settings.policies.insert("oncall".to_owned(), policy.expect("the policy is valid"));
    settings
}

fn section(routing: &Routing, beat: Seconds) -> String {
    let receiver = |name| {
        let resolved = routing.without_resolutions != Some(name);
        format!("{name}: {{webhook: 'https://{name}.example/', resolved: {resolved}}}")
    };
    let names = RECEIVERS.into_iter().chain(PEOPLE).chain([LAST_RESORT]).filter(|name| routing.has_receiver(name));
    let receivers = Vec::from_iter(names.map(receiver)).join(", ");
    let target = |target| match target {
        Target::Receiver(name) => format!("receiver: {name}"),
        Target::Policy => "policy: oncall".to_owned(),
    };
    let mute = if routing.muted_from.is_some() { ", mute: quiet" } else { "" };
    let critical = routing.critical.map(|it| format!("{{match: severity=critical, {}}}", target(it)));
    let database = routing.database.map(|it| format!("{{match: host=db, {}{mute}}}", target(it)));
    let routes = Vec::from_iter(critical.into_iter().chain(database)).join(", ");
    let inhibition = if routing.inhibits { "{source: rule=absence, target: rule=sigma, equal: host}" } else { "" };
    let hour = routing.muted_from.unwrap_or_default();
    format!(
        "receivers: {{{receivers}}}\n\
         times: {{quiet: {{zone: UTC, from: '{hour:02}:00', to: '{:02}:00'}}}}\n\
         inhibit: [{inhibition}]\n\
         page_within: {}s\n\
         resolve_after: {}s\n\
         explain: false\n\
         route: {{{}, group_by: {}, group_interval: {}s, repeat_interval: {}s, routes: [{routes}]}}\n",
        hour + 6,
        Routing::PAGE_WITHIN,
        Routing::resolve_after(beat),
        target(routing.default),
        routing.group_by,
        Routing::GROUP_INTERVAL,
        routing.repeat_interval,
    )
}
