//! Tests that a rule fires on events in its product's native format as soon as it is imported, and that a rule that
//! does not fire is explained.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, run};

/// The exit code, stdout and stderr.
fn vigil(arguments: &[&str]) -> (Option<i32>, String, String) {
    let output = run(arguments);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (output.status.code(), text(&output.stdout), text(&output.stderr))
}

fn rules(site: &Site, arguments: &[&str]) -> (Option<i32>, String, String) {
    vigil(&[&["--url", &site.node().url, "rules"], arguments].concat())
}

fn write(dir: &Path, name: &str, text: &str) -> String {
    let path = dir.join(name);
    std::fs::write(&path, text).expect("written");
    path.display().to_string()
}

fn rule(id: &str, source: &Value, selection: &Value) -> String {
    format!("title: {id}\nid: {id}\nlogsource: {source}\ndetection:\n  it: {selection}\n  condition: it\n")
}

/// Each line of `sources.ndjson` has an event, and the log source and selection of a rule that must find it.
#[test]
fn every_product_and_agent_is_recognised_without_settings() {
    let dir = tempfile::tempdir().expect("a directory");
    let mut texts = Vec::new();
    let mut files = Vec::new();
    let mut silent = BTreeSet::new();
    for line in include_str!("sources.ndjson").lines() {
        let case: Value = serde_json::from_str(line).expect("JSON");
        let name = case["name"].as_str().expect("a name");
        let event = case["event"].as_str().expect("an event");
        texts.push(rule(name, &case["logsource"], &case["selection"]));
        files.push(write(dir.path(), name, &format!("{event}\n")));
        silent.insert(name.to_owned());
    }
    let all = write(dir.path(), "rules.yml", &texts.join("---\n"));
    let files: Vec<&str> = files.iter().map(String::as_str).collect();
    let (_, out, notes) = vigil(&[&["rules", "test", &all, "--events"], &files[..]].concat());
    for line in out.lines() {
        let found: Value = serde_json::from_str(line).expect("JSON");
        let [id] = &found["rules"].as_array().expect("rules")[..] else { panic!("one rule is about this: {line}") };
        assert!(silent.remove(id.as_str().expect("an id")), "one event is for this rule: {line}");
    }
    assert_eq!(silent, BTreeSet::new(), "{notes}");
}

#[test]
fn stored_fields_count_and_a_resemblance_makes_no_log_source() {
    let dir = tempfile::tempdir().expect("a directory");
    let proxy = json!({ "category": "proxy" });
    let web = json!({ "category": "webserver" });
    let linux = json!({ "product": "linux" });
    let apache = json!({ "service": "apache" });
    let output_text = r#"{"logsource.category":"proxy","cs-host":"good.example","cs-uri":"/admin","url.original":"http://10.0.0.1/a"}"#;
    let cases = json!([
        [true, proxy, { "cs-host": "good.example", "cs-uri|startswith": "/admin" }, output_text],
        [true, web, { "cs-uri-query": null }, r#"{"logsource.category":"webserver","cs-uri-stem":"/a"}"#],
        [true, { "service": "application" }, { "Level": 2 }, r#"{"Channel":"Application","winlog.level":2,"level":"error"}"#],
        [true, { "product": "sql" }, ["evil"], "2026-08-01 10:00:00.000 UTC [12] ERROR:  evil"],
        [true, linux, ["evil"], "Dec 24 06:00:01 web1 bash[7]: evil"],
        [false, linux, ["evil"], r#"{"appname":"billing","message":"evil"}"#],
        [false, linux, ["evil"], "<14>Dec 24 06:00:01 ws1 chrome.exe[7]: evil"],
        [false, proxy, ["evil"], r#"192.0.2.7 - - [25/Dec/2026:10:00:00 +0000] "GET http://evil.example/ HTTP/1.1" 404 1"#],
        [false, apache, ["evil"], r#"{"log.level":"error","message":"evil"}"#],
    ]);
    for case in cases.as_array().expect("a list") {
        let rule = write(dir.path(), "a.yml", &rule("a", &case[1], &case[2]));
        let events = write(dir.path(), "a.log", &format!("{}\n", case[3].as_str().expect("an event")));
        let (code, _, notes) = vigil(&["rules", "test", &rule, "--events", &events]);
        assert_eq!(Some(code == Some(0)), case[0].as_bool(), "{case}: {notes}");
    }
}

#[test]
fn a_rule_is_tested_with_the_settings_of_a_node() {
    let dir = tempfile::tempdir().expect("a directory");
    let settings = "formats:\n  - name: gate\n    pattern: '^gate %{WORD:verb} %{NOTSPACE:where}$'\n    \
        logsource: {category: proxy}\n    fields: {cs-method: verb}\n\
        sources:\n  till:\n    door: syslog\n    listen: [udp://127.0.0.1:5514]\n    pipeline: [{set: {logsource.product: till}}]\n";
    let settings = write(dir.path(), "vigil.yaml", settings);
    let events = write(dir.path(), "a.log", "gate PUT /a\n");
    let test = |source: Value, selection: Value, more: &[&str]| {
        let rule = write(dir.path(), "a.yml", &rule("a", &source, &selection));
        let (code, _, notes) =
            vigil(&[&["rules", "test", &rule, "--events", &events, "--config", &settings], more].concat());
        (code == Some(0), notes)
    };
    let proxy = json!({ "category": "proxy" });
    let till = json!({ "product": "till" });
    assert!(test(proxy.clone(), json!({ "cs-method": "PUT" }), &[]).0);
    assert!(!test(proxy, json!(["proxy"]), &[]).0, "keywords do not search the name of the source");
    let (found, notes) = test(till.clone(), json!(["PUT"]), &[]);
    assert!(!found && notes.contains("no event is of product till"), "{notes}");
    let (found, notes) = test(till, json!(["PUT"]), &["--source", "till"]);
    assert!(found, "{notes}");
}

fn states(site: &Site) -> Vec<(String, String)> {
    let Some(answer) = site.client().get("/v1/incidents", &[]).ok().filter(|answer| answer.status == 200) else {
        return Vec::new();
    };
    let text = |incident: &Value, name: &str| incident[name].as_str().unwrap_or_default().to_owned();
    let answer = answer.json();
    answer["incidents"].as_array().into_iter().flatten().map(|it| (text(it, "rule"), text(it, "state"))).collect()
}

#[test]
fn imported_rules_take_effect_together_and_old_events_create_history() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    let dir = tempfile::tempdir().expect("a directory");
    let proxy = json!({ "category": "proxy" });
    let any = json!({});
    write(dir.path(), "base.yml", &rule("base", &proxy, &json!({ "c-uri-extension": "exe" })));
    let twice = "title: t\nid: twice\ncorrelation: {type: event_count, rules: [base], group-by: [cs-host], timespan: 5m, \
        condition: {gte: 2}}\n";
    write(dir.path(), "twice.yml", twice);
    // Too long for one control record.
    let long = rule("long", &any, &json!({ "squid.result|re": r"TCP_\w{1,64}" })) + &"# é\n".repeat(60_000);
    write(dir.path(), "long.yml", &long);
    write(dir.path(), "cookie.yml", &rule("cookie", &proxy, &json!({ "cs-cookie": "a" })));
    write(dir.path(), "okta.yml", &rule("okta", &json!({ "product": "okta" }), &json!({ "eventType": "a" })));
    let (code, out, notes) = rules(site, &["import", &dir.path().display().to_string(), "--enable"]);
    assert_eq!(code, Some(0), "{out}{notes}");
    let line =
        |file| format!("1600000000.899 3 192.0.2.7 TCP_MISS/200 9 GET http://shop.example/{file} - HIER_NONE/- -\n");
    let events = tempfile::tempdir().expect("a directory");
    let events = write(events.path(), "access.log", &["a.exe", "b.exe?c", "c.txt"].map(line).concat());
    assert_eq!(vigil(&["--url", &site.node().url, "ingest", &events]).0, Some(0));

    let is_history = |site: &Site| {
        let expected = ["long", "twice"].map(|rule| (rule.to_owned(), "historical".to_owned()));
        states(site).into_iter().collect::<BTreeSet<_>>() == BTreeSet::from(expected)
    };
    site.wait("the correlation has an incident, and its base rule none", is_history);
    site.stop();
    site.start();
    site.wait("a start finds them again", is_history);
    assert_eq!(site.client().get("/v1/rules/long", &[]).expect("reachable").json()["text"], long.as_str());

    let (_, out, notes) = rules(site, &["backtest", "base", "--from", "2020-01-01"]);
    assert!(notes.contains("would have matched 2 events"), "{out}{notes}");
    let (code, out, notes) = rules(site, &["coverage", "--json"]);
    let report: Value = serde_json::from_str(&out).expect("JSON");
    let silent: Vec<_> =
        report["rules"].as_array().expect("rules").iter().map(|it| json!([it["id"], it["reason"]])).collect();
    let expected = json!([
        ["cookie", "no event of category proxy has the field cs-cookie"],
        ["okta", "no event is of product okta; if its lines are stored unparsed, give their source a `format`"],
    ]);
    assert_eq!((code, json!(silent)), (Some(1), expected), "{notes}");
}

#[test]
fn a_line_that_is_forwarded_unread_is_parsed_for_rules_and_stored_as_it_came() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    let dir = tempfile::tempdir().expect("a directory");
    let access = |status| format!(r#"192.0.2.7 - - [01/Aug/2026:10:00:00 +0000] "GET /.env HTTP/1.1" {status} 9"#);
    let okta = json!({ "eventType": "user.account.lock", "actor": { "alternateId": "ana@shop.example" } });
    let cases = json!([
        ["web", { "category": "webserver" }, { "cs-uri-stem": "/.env", "sc-status": 200, "job": "edge" }, access(200)],
        ["okta", { "product": "okta" }, { "eventType": "user.account.lock" }, okta.to_string()],
        ["sshd", { "product": "linux", "service": "sshd" }, ["bad packet"], "Aug  1 10:00:00 web1 sshd[7]: bad packet"],
        // Both the stored event and the parsed line match.
        ["both", { "product": "python" }, ["KeyError"], "Aug  1 10:00:00 web1 shop[8]: KeyError"],
    ]);
    let cases = cases.as_array().expect("a list");
    let mut lines = vec![json!(access(404)), json!("{\"torn"), json!(r#"{"logsource.product":"till","a":1}"#)];
    let mut texts = vec![rule("till", &json!({ "product": "till" }), &json!({ "a": 1 }))];
    for case in cases {
        texts.push(rule(case[0].as_str().expect("an id"), &case[1], &case[2]));
        lines.push(case[3].clone());
    }
    let all = write(dir.path(), "rules.yml", &texts.join("---\n"));
    assert_eq!(rules(site, &["import", &all, "--enable"]).0, Some(0));
    let events: Vec<String> = lines.iter().map(|line| json!({ "job": "edge", "message": line }).to_string()).collect();
    let events = events.join("\n") + "\n";
    site.client().ingest(&events);

    let expected = BTreeSet::from(["both", "okta", "sshd", "web"].map(str::to_owned));
    site.wait("each rule has an incident", |site: &Site| {
        states(site).into_iter().map(|(rule, _)| rule).collect::<BTreeSet<_>>() == expected
    });
    assert_eq!(site.client().count("job:=edge -eventType:* -url.path:* -process.name:*"), 7);
    let (_, out, notes) = rules(site, &["backtest", &all]);
    for id in &expected {
        assert!(notes.contains(&format!("`{id}` would have matched 1 events")), "{out}{notes}");
    }
    let (_, out, notes) = vigil(&["rules", "test", &all, "--events", &write(dir.path(), "events.json", &events)]);
    let found: Vec<Value> =
        out.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON")["rules"].clone()).collect();
    assert_eq!(json!(found), json!([["web"], ["okta"], ["sshd"], ["both"]]), "{notes}");
    let (_, out, notes) = rules(site, &["coverage", "--json"]);
    let report: Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!(json!([report["silent"], report["rules"][0]["id"]]), json!([1, "till"]), "{out}{notes}");
}
