//! The rules, routes and workflow that every member has.

use std::sync::{Arc, LazyLock};

use vigil_detect::RuleSet;
use vigil_detect::finding::Aspects;
use vigil_model::{Cause, Hash, Timestamp};
use vigil_respond::Settings;
use vigil_respond::channel::Receivers;
use vigil_respond::routing::{Routing, Secrets};
use vigil_watch::{Activation, RuleBook};
use vigil_workflows::{Active, Catalog, Workflow};

/// Two alarms of a host open its incident, whichever members have received them.
const RULES: &str = "
title: Alarm
name: alarm
logsource: {product: simulation}
detection: {selection: {message: alarm}, condition: selection}
---
title: Alarms
id: alarms
level: high
correlation: {type: event_count, rules: [alarm], group-by: [host], timespan: 1h, condition: {gte: 2}}
";

const ALERTS: &str = "
workflow_hosts: [hooks.example]
receivers:
  ops: {webhook: 'https://ops.example/'}
  dba: {webhook: 'https://dba.example/'}
route:
  receiver: ops
  group_by: [host]
  group_wait: 1s
  group_interval: 5s
  routes:
    - {match: 'host=~\"db-.*\"', receiver: dba}
";

/// The addresses that the workflow calls, one for each step.
pub(crate) const HOOKS: [&str; 2] = ["https://hooks.example/first", "https://hooks.example/second"];

/// Returns the receiver that the routes mean for a host.
pub(crate) fn receiver_of(host: &str) -> &'static str {
    if host.starts_with("db-") { "dba" } else { "ops" }
}

pub(super) struct Setup {
    pub(super) rules: RuleSet,
    pub(super) book: Arc<RuleBook>,
    pub(super) aspects: Aspects,
    pub(super) routing: Routing,
    pub(super) catalog: Catalog,
}

pub(super) static SETUP: LazyLock<Setup> = LazyLock::new(|| {
    let (rules, refused) = vigil_detect::read("alarms.yml", RULES);
    assert!(refused.is_empty(), "{refused:?}");
    let book = Arc::new(RuleBook::new(rules.clone().into(), Hash::ZERO, 0, [].into(), |_| Activation::default()));
    Setup { book, aspects: Aspects::new(&rules), rules: RuleSet::new(rules), routing: routing(), catalog: catalog() }
});

fn routing() -> Routing {
    let (section, mut faults) = vigil_yaml::read(ALERTS);
    let section = section.expect("the settings are YAML");
    let no_files = |_: &str| Err(Cause::new("there are no files"));
    let settings = Settings::read(&section, &mut faults);
    let channels = settings.receivers.iter().map(|(id, receiver)| (id.as_str(), &receiver.channel));
    let receivers = Receivers::read(channels, &no_files, &mut faults);
    let secrets = Secrets::read(&section, &no_files, &mut faults);
    assert_eq!(faults, []);
    Routing::of_file(settings, receivers, secrets)
}

fn catalog() -> Catalog {
    let steps = HOOKS.map(|url| format!("- {{webhook: '{url}', timeout: 2s}}\n")).concat();
    let workflow = Workflow::parse(&format!("name: hooks\nworkflow:\n{steps}")).expect("the workflow is valid");
    Catalog::new(vec![Active { id: "hooks".to_owned(), workflow: Arc::new(workflow), since: Timestamp(0) }])
}
