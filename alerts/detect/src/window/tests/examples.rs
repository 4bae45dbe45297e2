//! Verifies that every rule in the guide parses, detects its scenario and ignores normal traffic.

use std::collections::BTreeMap;

use super::given::*;

const GUIDE: &str = include_str!("../../../../../docs/guides/rules.md");

fn examples() -> BTreeMap<String, &'static str> {
    let section = GUIDE.split("## Rules in Vigil's own form").nth(1).expect("the section is there");
    let section = section.split("\n## ").next().expect("a text begins");
    let blocks = section.split("```yaml\n").skip(1).map(|rest| rest.split_once("```").expect("a block ends").0);
    blocks.map(|text| (rule(text).id, text)).collect()
}

/// Returns `count` identical events from `start` on, `step` apart.
fn many(count: i64, start: i64, step: i64, fields: &[(&'static str, &str)]) -> Vec<Event> {
    (0..count).map(|n| event(start + n * step, fields)).collect()
}

/// Returns `count` events in each of `windows` windows of this length, except for `last` events in the last one.
fn steady(windows: i64, length: i64, count: i64, last: i64, fields: &[(&'static str, &str)]) -> Vec<Event> {
    let of = |window: i64| many(if window + 1 == windows { last } else { count }, window * length, 1, fields);
    (0..windows).flat_map(of).collect()
}

/// For each rule: events it detects, events it ignores, and the evaluation time.
fn scenes() -> Vec<(&'static str, Vec<Event>, Vec<Event>, i64)> {
    let refused = [("service", "payments"), ("message", "card refused"), ("host", "a")];
    let failure = [("action", "login"), ("outcome", "failure")];
    let download = |bytes| many(3, 0, 1, &[("action", "download"), ("user", "ann"), ("bytes", bytes)]);
    let slow = |ms| many(9, 0, 1, &[("service", "shop"), ("path", "/"), ("took_ms", ms)]);
    let ports = |count: i64| -> Vec<Event> {
        let port = |n: i64| {
            event(n, &[("action", "connect"), ("source.ip", "10.0.0.1"), ("destination.port", &n.to_string())])
        };
        (0..count).map(port).collect()
    };
    let shop = |errors: i64| {
        let bad = many(errors, 0, 1, &[("service", "shop"), ("level", "error")]);
        [bad, many(100 - errors, 0, 1, &[("service", "shop"), ("level", "info")])].concat()
    };
    let starts = |count: i64| -> Vec<Event> { (0..count).map(|n| event(n, &[("Image", &n.to_string())])).collect() };
    let beat = [("message", "heartbeat"), ("host", "a")];
    let backup = [("job", "backup"), ("state", "done")];
    let order = [("action", "order")];
    let gateway = [("service", "gateway")];
    let error = [("level", "error")];
    let login = |after, country| {
        event(after, &[("action", "login"), ("outcome", "success"), ("user", "ann"), ("country", country)])
    };
    let lines = |last: &str| {
        let mut lines: Vec<Event> =
            (0..50).map(|n| event(n * HOUR, &[("level", "error"), ("message", &format!("lost {n} bytes"))])).collect();
        lines.push(event(50 * HOUR, &[("level", "error"), ("message", last)]));
        lines
    };
    vec![
        ("payments-refused", many(51, 0, SECOND, &refused), many(50, 0, SECOND, &refused), MINUTE),
        ("login-storm", many(101, 0, 1, &failure), many(100, 0, 1, &failure), SECOND),
        ("large-download", download("4GB"), download("3GB"), SECOND),
        ("slow-answers", slow("2500"), slow("1500"), 6 * MINUTE),
        ("port-scan", ports(101), ports(100), SECOND),
        ("error-share", shop(6), shop(5), 6 * MINUTE),
        ("many-children", starts(21), starts(20), SECOND),
        ("host-silent", many(3, 0, MINUTE, &beat), many(12, 0, MINUTE, &beat), 11 * MINUTE),
        ("backup-missing", many(2, HOUR, DAY, &backup), many(3, HOUR, DAY, &backup), 3 * DAY + 2 * HOUR),
        ("orders-unusual", steady(121, HOUR, 20, 90, &order), steady(121, HOUR, 20, 25, &order), 121 * HOUR + MINUTE),
        ("traffic-drop", steady(60, MINUTE, 50, 9, &gateway), steady(60, MINUTE, 50, 40, &gateway), HOUR + MINUTE / 2),
        ("errors-trend", steady(60, 5 * MINUTE, 9, 40, &error), steady(60, 5 * MINUTE, 9, 12, &error), 301 * MINUTE),
        (
            "new-country",
            vec![login(0, "FR"), login(50 * HOUR, "NZ")],
            vec![login(0, "FR"), login(50 * HOUR, "FR")],
            52 * HOUR,
        ),
        ("rare-error", lines("disk is on fire"), lines("lost 7 bytes"), 52 * HOUR),
    ]
}

#[test]
fn every_rule_of_the_guide_matches_its_example() {
    let examples = examples();
    let scenes = scenes();
    let shown: Vec<&String> = examples.keys().collect();
    assert_eq!(shown.len(), scenes.len(), "each example has a scene: {shown:?}");
    for (id, bad, everyday, after) in scenes {
        let rule = rule(examples.get(id).unwrap_or_else(|| panic!("{id} is in the guide")));
        assert_eq!(episodes(&rule, &bad, after).len(), 1, "{id} finds one episode");
        assert_eq!(episodes(&rule, &everyday, after), [], "{id} leaves the everyday alone");
    }
}
