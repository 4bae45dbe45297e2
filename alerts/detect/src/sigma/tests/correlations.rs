//! Tests of documents that reference other rules.

use expect_test::{Expect, expect};

use super::read;
use crate::{Rule, RuleKind};

const RULES: &str = "
name: failed
id: f1
logsource: {product: windows, service: security}
detection: {s: {EventID: 4625}, condition: s}
---
name: login
id: l1
logsource: {product: windows, service: security}
detection: {s: {EventID: 4624}, condition: s}
---
";

fn shown(rule: &Rule) -> String {
    match &rule.kind {
        RuleKind::Match(one) => format!("{} alone={} {}\n", rule.id, one.alone, one.filter),
        other => format!("{} {other:?}\n", rule.id),
    }
}

#[track_caller]
fn check(more: &str, expected: Expect) {
    let (rules, refused) = read(&format!("{RULES}{more}"));
    let refused = refused.iter().map(|refused| format!("{refused}\n"));
    expected.assert_eq(&rules.iter().map(shown).chain(refused).collect::<String>());
}

#[test]
fn every_type_is_read() {
    let one = |kind: &str, condition: &str| {
        format!(
            "id: {kind}\ncorrelation:\n  type: {kind}\n  rules: [failed, l1]\n  group-by: [User, ip]\n  timespan: 5m\n  generate: true\n{condition}---\n"
        )
    };
    let conditions = [
        ("event_count", "  condition: {gte: 10, lt: 20}\n"),
        ("value_count", "  condition: {field: User, gt: 3}\n"),
        ("value_sum", "  condition: {field: bytes, gt: 1000}\n"),
        ("value_avg", "  condition: {field: bytes, lte: 0.5}\n"),
        ("value_percentile", "  condition: {field: bytes, percentile: 95, neq: 7}\n"),
        ("temporal", ""),
        ("temporal_ordered", "  condition: {eq: 2}\n  aliases:\n    ip: {failed: SourceIp, login: IpAddress}\n"),
    ];
    check(
        &conditions.map(|(kind, condition)| one(kind, condition)).concat(),
        expect![[r#"
        f1 alone=true EventID:like("4625")
        l1 alone=true EventID:like("4624")
        event_count Correlation(Correlation { rules: ["f1", "l1"], test: EventCount(Condition([(GreaterOrEqual, 10.0), (Less, 20.0)])), group_by: ["User", "ip"], aliases: {}, span: 300000000000 })
        value_count Correlation(Correlation { rules: ["f1", "l1"], test: ValueCount(["User"], Condition([(Greater, 3.0)])), group_by: ["User", "ip"], aliases: {}, span: 300000000000 })
        value_sum Correlation(Correlation { rules: ["f1", "l1"], test: ValueSum("bytes", Condition([(Greater, 1000.0)])), group_by: ["User", "ip"], aliases: {}, span: 300000000000 })
        value_avg Correlation(Correlation { rules: ["f1", "l1"], test: ValueAverage("bytes", Condition([(LessOrEqual, 0.5)])), group_by: ["User", "ip"], aliases: {}, span: 300000000000 })
        value_percentile Correlation(Correlation { rules: ["f1", "l1"], test: ValuePercentile("bytes", 95.0, Condition([(NotEqual, 7.0)])), group_by: ["User", "ip"], aliases: {}, span: 300000000000 })
        temporal Correlation(Correlation { rules: ["f1", "l1"], test: Temporal(None), group_by: ["User", "ip"], aliases: {}, span: 300000000000 })
        temporal_ordered Correlation(Correlation { rules: ["f1", "l1"], test: Ordered(Some(Condition([(Equal, 2.0)]))), group_by: ["User", "ip"], aliases: {"ip": {"f1": "SourceIp", "l1": "IpAddress"}}, span: 300000000000 })
    "#]],
    );
}

#[test]
fn rules_of_a_correlation_alert_only_through_it() {
    check(
        "id: chain\ncorrelation: {type: temporal, rules: [many, login], timespan: 1h}\n---\nname: many\nid: m1\ncorrelation: {type: event_count, rules: failed, timespan: 1d, condition: {gte: 5}}",
        expect![[r#"
            f1 alone=false EventID:like("4625")
            l1 alone=false EventID:like("4624")
            chain Correlation(Correlation { rules: ["m1", "l1"], test: Temporal(None), group_by: [], aliases: {}, span: 3600000000000 })
            m1 Correlation(Correlation { rules: ["f1"], test: EventCount(Condition([(GreaterOrEqual, 5.0)])), group_by: [], aliases: {}, span: 86400000000000 })
        "#]],
    );
}

#[test]
fn the_version_depends_on_the_detection_and_not_on_alerting() {
    let first = |text: &str| read(text).0.remove(0).version;
    let chain = "id: chain\ncorrelation: {type: temporal, rules: [failed, login], timespan: 1h}";
    assert_eq!(first(RULES), first(&format!("{RULES}{chain}")));
    assert_ne!(first(RULES), first(&RULES.replace("4625", "4626")));
}

#[test]
fn correlations_without_their_rules_are_refused() {
    check(
        "id: a\ncorrelation: {type: temporal, rules: [nobody], timespan: 1h}
---
id: b\ncorrelation: {type: temporal, rules: [c], timespan: 1h}
---
id: c\ncorrelation: {type: temporal, rules: [b], timespan: 1h}
---
id: d\ncorrelation: {type: event_count, rules: [failed], timespan: 1h}
---
id: e\ncorrelation: {type: event_count, rules: [failed], timespan: 1w, condition: {gt: 1}}
---
id: f\ncorrelation: {type: count, rules: [failed], timespan: 1h}
---
id: g\ncorrelation: {type: value_count, rules: [failed], timespan: 1h, condition: {gt: 1}}
---
id: h\ncorrelation: {type: value_percentile, rules: [failed], timespan: 1h, condition: {gt: 1, field: a}}
---
id: i\ncorrelation: {type: event_count, rules: [failed], timespan: 1h, condition: {more: 1}}",
        expect![[r#"
            f1 alone=true EventID:like("4625")
            l1 alone=true EventID:like("4624")
            rules.yml:22:14: `condition` is missing: write `gte: 10` under it
            rules.yml:25:61: `1w` is not a valid timespan: write 30s, 5m, 2h or 1d
            rules.yml:28:21: `count` is not a correlation type; expected one of event_count, value_count, value_sum, value_avg, value_percentile, temporal and temporal_ordered
            rules.yml:31:14: `condition` must name a `field`
            rules.yml:34:14: `condition` must name a `percentile`, from 0 to 100
            rules.yml:37:77: `more` is not a comparison; expected one of eq, neq, lt, lte, gt, gte
            rules.yml:13:39: there is no rule `nobody`
            rules.yml:15:1: its rules were rejected, depend on this one, or nest deeper than 32
            rules.yml:18:1: its rules were rejected, depend on this one, or nest deeper than 32
        "#]],
    );
}

#[test]
fn a_correlation_that_cannot_be_followed_does_not_silence_its_rules() {
    check(
        "id: a\ncorrelation: {type: temporal, rules: [failed], timespan: 45d}
---
id: b\ncorrelation: {type: event_count, rules: [failed], timespan: 1h, condition: {gte: 20000}}",
        expect![[r#"
            f1 alone=true EventID:like("4625")
            l1 alone=true EventID:like("4624")
            rules.yml:13:58: this correlation cannot be evaluated: its timespan must be greater than 0 and at most 31 days
            rules.yml:16:14: this correlation cannot be evaluated: it requires more than 10000 events in its span: use a rule that counts in windows
        "#]],
    );
}

#[test]
fn filters_narrow_the_rules_that_they_name() {
    check(
        "title: service accounts
logsource: {product: windows}
filter: {rules: [failed], svc: {User|startswith: svc_}, condition: not svc}
---
title: all of security
logsource: {product: windows, service: security}
filter: {rules: any, lab: {Computer: lab}, condition: not lab}
---
title: of another source
logsource: {product: linux}
filter: {rules: [failed, nobody], lab: {Computer: lab}, condition: not lab}",
        expect![[r#"
            f1 alone=true EventID:like("4625") AND NOT User:like("svc_*") AND NOT Computer:like("lab")
            l1 alone=true EventID:like("4624") AND NOT Computer:like("lab")
            rules.yml:22:18: filter `of another source` is not applied: `failed` has a different `logsource`
            rules.yml:22:26: filter `of another source` is not applied: there is no rule `nobody`
        "#]],
    );
}
