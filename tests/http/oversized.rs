//! Tests that input which is too deep, or expands too much, is refused before it can end the node.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use vigil_model::Hash;
use vigil_tests::{Cluster, Release, eventually, releases_are_available};

use crate::inputs::Node;
use crate::settings_file::Configured;

const MEMORY_MAX_MIB: f64 = 1_024.0;

/// Posts each body to its path, and expects these words in the answer.
fn assert_refused(cases: &[(&str, String, &str)]) {
    let node = Node::start("");
    for (path, body, words) in cases {
        let answer = node.post("", path, body).text;
        assert!(answer.contains(words), "{path}: no `{words}` in {answer:.600}");
        assert!(node.process.usage().rss_peak_mib < MEMORY_MAX_MIB, "{path}: {words}");
    }
}

/// Runs a command in `place` with at most 1 GiB of memory, and expects these words from it.
fn assert_command_says(place: &Path, arguments: &[&str], words: &str) {
    let mut command = Command::new("sh");
    command.args(["-c", r#"ulimit -d 1048576 && exec timeout 300 "$@""#, "sh"]).arg(vigil_tests::vigil_bin());
    let output = command.args(arguments).current_dir(place).env("HOME", place).output().expect("there is a shell");
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed);
    assert!(printed.contains(words), "{arguments:?}: no `{words}` in {printed:.600}");
}

fn rules(texts: impl IntoIterator<Item = String>) -> String {
    json!({"rules": texts.into_iter().map(|text| json!({"text": text})).collect::<Value>(), "activate": true})
        .to_string()
}

fn with_branches(count: usize) -> String {
    let summary = ["{{if 0}}", &"{{else if 0}}".repeat(count), "{{end}}"].concat();
    format!("id: deep\ngroups: [{{name: g, rules: [{{alert: A, expr: up, annotations: {{summary: '{summary}'}}}}]}}]")
}

fn sigma(id: usize, field: &str, value: &str) -> String {
    format!("id: r{id}\ntitle: t\nlogsource: {{product: x}}\ndetection: {{s: {{{field}: '{value}'}}, condition: s}}\n")
}

#[test]
fn long_chains_are_refused() {
    let signs = "-".repeat(8_000);
    let workflow = format!("policy:\n  name: w\n  workflow:\n    - query: 'n:={{{{ {signs}1 }}}}'\n");
    let correlation = |n: usize| {
        let of_earlier =
            json!({"type": "event_count", "rules": [format!("r{}", n - 1)], "timespan": "5m", "condition": {"gte": 1}});
        format!("id: r{n}\ntitle: t\ncorrelation: {of_earlier}\n")
    };
    assert_refused(&[
        ("/v1/lint/rules", rules([with_branches(2_500)]), "256 branches"),
        ("/v1/workflows/dry-run", json!({"text": workflow}).to_string(), "400 names and operators"),
        ("/v1/lint/rules", rules((1..40).map(correlation).chain([sigma(0, "f", "x")])), "nest deeper"),
    ]);
}

#[test]
fn the_most_pipes_fit_on_the_stack_and_more_are_refused() {
    let node = Node::start("");
    node.process.client().ingest(r#"{"a": "[1]"}"#);
    let query = |pipes| node.get("", "/v1/query", &[("q", &format!("*{}", "|unroll a".repeat(pipes)))]);
    assert_eq!(query(500).status, 200);
    assert!(query(4_000).text.contains("more than 500 pipes"));
}

#[test]
fn rules_that_expand_too_much_are_refused() {
    let long = "a".repeat(900_000);
    let filter = format!("title: f\nlogsource: {{product: x}}\nfilter: {{rules: any, s: {{f: {long}}}, condition: s}}");
    let labelled = format!("groups: [{{name: g, labels: {{a: {long}}}, rules: [{}]}}]", "{record: r},".repeat(3_000));
    let aliased = format!("groups: []\na: &a {long:.30000}\nb: [{}]", "*a,".repeat(900));
    let cases = [
        (rules([sigma(0, &format!("f{}", "|wide|base64".repeat(25)), "abc")]), "expands to more than"),
        (rules([sigma(0, "f|re", &r"\W".repeat(100_000))]), "Unicode classes"),
        (rules((0..3_000).map(|id| sigma(id, "f", "x")).chain([filter])), "too many tests"),
        (rules([labelled.replace("record: r", "record: r, expr: a")]), "metric rules together"),
        (rules(vec![aliased; 50]), "metric rules together"),
        (format!(r#"{{"rules": [{}{{}}]}}"#, "{},".repeat(300_000)), "250000 values"),
    ];
    assert_refused(&cases.map(|(body, words)| ("/v1/lint/rules", body, words)));
}

#[test]
fn imports_of_very_many_empty_values_are_refused() {
    let schedule = |file: String| json!({"dry_run": true, "files": [file]}).to_string();
    let calendar = format!("BEGIN:VCALENDAR\n{}END:VCALENDAR", ";=:\n".repeat(1_000_000));
    let yaml = json!({"text": format!("a: [[{}]]", "1,".repeat(4_000_000))}).to_string();
    assert_refused(&[
        ("/v1/assets/import", format!("name\n{}", ",".repeat(60_000_000)), "a row has at most"),
        ("/v1/oncall/schedules/x/import", schedule(calendar), "500000 values"),
        ("/v1/oncall/schedules/x/import", schedule(r#"{"":{}}"#.repeat(500_000)), "500000 values"),
        ("/v1/lint/documents/dashboards", yaml, "more than 1048576 bytes"),
    ]);
}

#[test]
fn a_stored_rule_beyond_the_limits_is_set_aside_and_reported() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("upgraded", &[]);
    site.use_program(Release::Format8.program());
    site.start();
    let sound = "groups: [{name: sound, interval: 1s, rules: [{alert: Always, expr: vector(1)}]}]".to_owned();
    assert_eq!(site.post("/v1/rules", &rules([with_branches(2_000)])).0, 200);
    site.kill();

    site.use_program(vigil_tests::vigil_bin());
    site.start();
    let shows =
        |path: &str, words: &str| site.wait(words, |it| it.client().get(path, &[]).unwrap().text.contains(words));
    shows("/v1/status", "set aside: 1; `vigil rules show deep`");
    shows("/v1/rules/deep", "256 branches");
    assert_eq!(site.post("/v1/rules", &rules([sound])).0, 200);
    shows("/v1/incidents", "Always");
}

#[test]
fn documents_whose_reading_keeps_ending_the_node_are_set_aside_until_edited() {
    let mut node = Configured::new();
    node.configure("");
    node.site.start();
    let [guilty, unlucky] = [1, 2].map(|id| sigma(id, "f", "x"));
    assert_eq!(node.site.post("/v1/rules", &rules([guilty.clone(), unlucky.clone()])).0, 200);
    let route = "receiver: nobody\n";
    node.site.put("/v1/documents/routes/night", &json!({"text": route, "activate": true}));
    node.site.stop();

    // No text is known to crash a parser, so this writes what such crashes leave.
    let left = [(&*guilty, "rule 3"), (&*unlucky, "rule 2"), (route, "route 3")].map(|(text, attempts)| {
        format!("{} {attempts}\n", Hash::of("vigil 2026 unfinished document", text.as_bytes()).to_hex())
    });
    let file = node.path("data/unfinished-documents");
    fs::write(&file, fs::read_to_string(&file).unwrap() + &left.concat()).unwrap();
    node.site.start();
    eventually("it warns", || node.has_warning("set aside: 1; `vigil rules show r1`"));
    eventually("it warns", || node.has_warning("route `night`: it is set aside"));
    assert!(node.get("/v1/rules/r1").to_string().contains("crashed while reading it"));
    assert!(!fs::read_to_string(&file).unwrap().contains("rule 2"), "a finished reading is forgotten");

    assert_eq!(node.site.post("/v1/rules", &rules([sigma(1, "f", "y")])).0, 200);
    eventually("the warning is gone", || !node.has_warning("vigil rules show"));
}

#[test]
fn a_template_cannot_write_out_a_list_that_shares_its_items() {
    let workflow = "policy:\n  name: w\n  workflow:\n    - query: 'n:={{ ([[[0]*200]*200]*200)|string }}'\n";
    assert_refused(&[("/v1/workflows/dry-run", json!({"text": workflow}).to_string(), "too large or too deep")]);
}

#[test]
fn a_batch_of_alerts_that_expands_too_much_is_refused() {
    let node = Node::start(&format!("pipeline: [set: {{pad: '{}'}}, scrub: off]", "pad ".repeat(8_000)));
    let alerts = Value::from(vec![json!({"labels": {"alertname": "a"}}); 5_000]);
    let answer = node.post("", "/api/v2/alerts", &alerts.to_string()).text;
    assert!(answer.contains("larger than 134217728 bytes"), "{answer}");
    assert_eq!(node.process.client().count("*"), 0);
}

#[test]
fn the_columns_of_a_table_beyond_the_limit_become_one() {
    let node = Node::start("");
    let header: String = (0..16_384).map(|n| format!("c{n},")).collect();
    let table = format!("{header}last,but one\n1{}2,3\n", ",".repeat(16_384));
    assert_eq!(node.post("", "/v1/ingest?format=csv", &table).status, 200);
    let rows = node.process.client().rows("*");
    assert_eq!(rows[0]["last,but one"], "2,3", "{:.600}", rows[0].to_string());
}

#[test]
fn tables_of_stages_are_read_within_the_memory_cap() {
    let place = tempfile::tempdir().unwrap();
    let objects = r#"{"":0},"#.repeat(1_700_000);
    let lookup = "lookup: {file: table, key: k, add: [v]}";
    for (stage, table, words) in [
        (lookup, format!("k,v\n{}", ",".repeat(5_000_000)), "a row has at most"),
        (lookup, format!("k,v{}", ",".repeat(5_000_000)), "a row has at most"),
        (lookup, format!("k,v\n{}", format!("a,{}\n", "b".repeat(1_000)).repeat(5_000)), "0 errors"),
        (
            "threat: {lists: [table]}",
            format!(r#"{{"type": "domain", "value": "a.example", "more": [{objects}0]}}"#),
            "0 errors",
        ),
    ] {
        fs::write(place.path().join("table"), table).unwrap();
        fs::write(place.path().join("vigil.yaml"), format!("pipeline: [{stage}]")).unwrap();
        assert_command_says(place.path(), &["config", "check", "vigil.yaml"], words);
    }
}

#[test]
fn a_directory_of_rules_may_be_huge_or_lead_to_itself() {
    let node = Node::start("");
    let place = tempfile::tempdir().unwrap();
    let import = ["--url", &node.process.url, "rules", "import", "."];
    fs::write(place.path().join("rule.yml"), sigma(1, "f", "x")).unwrap();
    std::os::unix::fs::symlink(".", place.path().join("again")).unwrap();
    assert_command_says(place.path(), &import, "1 new, 0 edited, 0 unchanged, 0 refused");
    for n in 0..3_000 {
        fs::File::create(place.path().join(format!("{n}.yml"))).unwrap().set_len(4 << 20).unwrap();
    }
    assert_command_says(place.path(), &import, "too many at once");
}

/// Writes `book.xlsx` with one sheet of these rows, and one shared text of a megabyte.
fn write_workbook(place: &Path, rows: &str) {
    let types = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let link = |kind: &str, target: &str| {
        format!(r#"<Relationships><Relationship Id="r" Type="{types}/{kind}" Target="{target}"/></Relationships>"#)
    };
    let sheets = r#"<sheets><sheet name="s" sheetId="1" r:id="r"/></sheets>"#;
    for (name, content) in [
        ("_rels/.rels", link("officeDocument", "xl/workbook.xml")),
        ("xl/_rels/workbook.xml.rels", link("worksheet", "worksheets/s.xml")),
        ("xl/workbook.xml", format!(r#"<workbook xmlns:r="{types}">{sheets}</workbook>"#)),
        ("xl/sharedStrings.xml", format!("<sst><si><t>{}</t></si></sst>", "a".repeat(1_000_000))),
        ("xl/worksheets/s.xml", format!("<worksheet><sheetData>{rows}</sheetData></worksheet>")),
    ] {
        let path = place.join(name);
        fs::create_dir_all(path.parent().expect("it is in a folder")).expect("writable");
        fs::write(path, content).expect("writable");
    }
    let zip = ["-m", "zipfile", "-c", "book.xlsx", "_rels", "xl"];
    assert!(Command::new("python3").args(zip).current_dir(place).status().expect("there is Python").success());
}

#[test]
fn a_workbook_that_expands_too_much_is_refused() {
    let node = Node::start("");
    let place = tempfile::tempdir().unwrap();
    let corners = r#"<row><c r="A1"><v>1</v></c></row><row><c r="XFD6000"><v>1</v></c></row>"#.to_owned();
    let repeated = r#"<row><c t="s"><v>0</v></c></row>"#.repeat(4_000);
    for (rows, words) in [(corners, "empty cells; save it"), (repeated, "bytes of text")] {
        write_workbook(place.path(), &rows);
        assert_command_says(place.path(), &["--url", &node.process.url, "ingest", "book.xlsx"], words);
    }
}
