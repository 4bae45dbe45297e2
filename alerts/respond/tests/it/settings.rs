//! Tests of parsing the `alerts:` section and of its error positions.

use expect_test::{Expect, expect};
use vigil_model::Severity;
use vigil_respond::{GroupBy, Labels, Settings};

use crate::support::{START, after, settings};

const TREE: &str = r#"
url: https://vigil.example.org/
receivers:
  ops: { webhook: https://ops.example.org }
  pager: { pagerduty: key, fallback: ops }
  team: { slack: "https://slack.example.org", resolved: false }
times:
  nights: { zone: Europe/Berlin, days: mon-fri, from: "20:00", to: "07:00" }
  weekend: { zone: Europe/Berlin, days: [sat, sun] }
cut_off_wait: { low: 1m }
inhibit:
  - source: rule="site-down"
    target: severity=~"low|medium"
    equal: site
route:
  receiver: ops
  group_by: [rule, site]
  routes:
    - match: severity="critical"
      receiver: pager
      group_by: incident
      continue: true
    - match: team="web"
      receiver: team
      mute: [nights, weekend]
      routes:
        - match: noise="yes"
          receiver: nobody
"#;

fn receivers_for(settings: &Settings, labels: &[(&str, &str)], hours: i64) -> String {
    let labels: Labels = labels.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let destinations = settings.destinations(&labels, after(hours * 3_600));
    let describe = |destination: &vigil_respond::Destination| {
        let receiver = destination.receiver.as_deref().unwrap_or("nobody");
        destination.muted_by.as_ref().map_or(receiver.to_owned(), |by| format!("{receiver} (quiet: {by})"))
    };
    destinations.iter().map(describe).collect::<Vec<_>>().join(", ")
}

#[test]
fn the_route_tree_determines_the_receivers() {
    let settings = settings(TREE);
    assert_eq!(receivers_for(&settings, &[], 0), "ops");
    assert_eq!(receivers_for(&settings, &[("severity", "critical")], 0), "pager");
    assert_eq!(receivers_for(&settings, &[("severity", "critical"), ("team", "web")], 0), "pager, team");
    assert_eq!(receivers_for(&settings, &[("team", "web"), ("noise", "yes")], 0), "nobody");
    // It starts on a Friday at noon; in Berlin it is one hour later.
    assert_eq!(receivers_for(&settings, &[("team", "web")], 8), "team (quiet: nights)");
    assert_eq!(receivers_for(&settings, &[("team", "web")], 24), "team (quiet: weekend)");
}

#[test]
fn a_route_inherits_unset_options() {
    let settings = settings(TREE);
    assert_eq!(settings.url.as_deref(), Some("https://vigil.example.org"));
    assert_eq!(settings.cut_off_wait.get(&Severity::Low), Some(&60_000));
    let groups: Vec<&GroupBy> = settings.routes.iter().map(|route| &route.group_by).collect();
    let both = GroupBy::Labels(vec!["rule".to_owned(), "site".to_owned()]);
    assert_eq!(groups, [&both, &GroupBy::Incident, &both, &both]);
    assert!(settings.receivers["ops"].resolved && !settings.receivers["team"].resolved);
    assert_eq!(settings.hints(), []);
}

#[test]
fn receivers_alone_are_enough() {
    let settings = settings("receivers:\n  a: { webhook: https://a }\n  b: { webhook: https://b }\n");
    assert_eq!(receivers_for(&settings, &[("rule", "disk")], 0), "a, b");
    assert_eq!(settings.hints(), []);
    assert!(Settings::default().destinations(&Labels::new(), START).is_empty());
}

fn faults(text: &str, expected: &Expect) {
    let (node, mut faults) = vigil_yaml::read(text);
    let settings = Settings::read(&node.expect("a text"), &mut faults);
    let lines = faults.iter().chain(&settings.hints()).map(|fault| format!("{fault}\n")).collect::<String>();
    expected.assert_eq(&lines);
}

#[test]
fn faults_are_reported_at_their_place() {
    faults(
        r#"
page_withn: 5m
url: vigil
receivers:
  nobody: { webhook: https://a }
  a: { fallback: b }
times:
  nights: { zone: Berlin, from: "25:00", days: [moon] }
cut_off_wait: { critical: 1m }
inhibit: { source: "rule" }
route:
  match: x="y"
  receiver: z
  mute: dawn
  routes: [{ match: "host=~\"(\"", group_wait: 1y }]
"#,
        &expect![[r#"
            3:6: alerts: `url`: `vigil` is not a URL such as https://vigil.example.org
            2:1: alerts: unknown key `page_withn`; did you mean `page_within`?
            5:3: receiver `nobody`: `nobody` is reserved and means no receiver; choose another name
            6:3: receiver `a`: say how it is reached, such as `webhook: https://…`
            8:19: times `nights`: `zone`: `Berlin` is not a time zone such as Europe/Berlin
            8:33: times `nights`: `from`: `25:00` is not a time of day such as 22:00
            8:49: times `nights`: `days`: `moon` is not a day; expected one of mon, tue, wed, thu, fri, sat, sun
            10:20: inhibit: `source`: `rule` is not a label matcher; write host="web1", host!="web1", host=~"web.*" or host!~"web.*"
            10:10: inhibit: `source` and `target` each need a test, such as rule="site-down"
            9:17: alerts.cut_off_wait: unknown key `critical`; there are: informational, low, medium, high
            14:9: route: `mute`: there are no times `dawn` below `alerts.times`
            13:13: route: there is no receiver `z` below `alerts.receivers`: a, nobody
            15:21: routes: `match`: `(` is not a regular expression: unclosed group
            15:48: routes: `group_wait`: `1y` is longer than 2592000 s
            12:3: the topmost route takes everything; put `match` into one below `routes`
            6:3: receiver `a`: `fallback` names no other receiver: `b`
            6:3: no route leads to receiver `a`
            5:13: no route leads to receiver `nobody`
        "#]],
    );
}

#[test]
fn hints_name_storms_and_routes_that_nothing_reaches() {
    faults(
        r#"
receivers:
  a: { webhook: https://a }
  b: { webhook: https://b }
route:
  receiver: a
  group_interval: 10s
  repeat_interval: 5s
  routes:
    - match: severity="high"
      group_interval: 5m
      repeat_interval: 1h
    - match: [severity="high", rule="disk"]
      group_interval: 5m
      repeat_interval: 1h
"#,
        &expect![[r#"
            6:3: `group_interval` is below a minute: one incident that comes and goes becomes a storm of notifications
            6:3: `repeat_interval` is shorter than `group_interval`: every update repeats all notifications
            13:7: nothing reaches this route: the one on line 10 takes it all; move it up, or write `continue: true` there
            4:8: no route leads to receiver `b`
        "#]],
    );
}
