//! Tests that subscriptions deliver every event or report it as a gap, through `vigil subscribe` and over HTTP.

use std::io::{BufRead, BufReader, Read};
use std::ops::Range;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};
use tempfile::NamedTempFile;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Site, TIME_LIMIT, clean_command, dated_events, eventually};

fn command(site: &Site, line: &str) -> Command {
    let mut command = clean_command();
    command.args(line.split(' ')).env("VIGIL_URL", &site.node().url);
    command
}

/// A command whose output goes to files.
struct Running {
    child: Child,
    out: NamedTempFile,
    error: NamedTempFile,
}

impl Running {
    fn start(command: &mut Command) -> Running {
        let [out, error] = [(); 2].map(|()| NamedTempFile::new().expect("a file"));
        command.stdout(out.reopen().expect("a file")).stderr(error.reopen().expect("a file"));
        Running { child: command.spawn().expect("it starts"), out, error }
    }

    /// Returns the exit code, stdout and stderr.
    fn finish(mut self) -> (Option<i32>, String, String) {
        let status = eventually("the command ends", || {
            let status = self.child.try_wait().expect("a child");
            status.ok_or_else(|| text(&self.out) + &text(&self.error))
        });
        (status.code(), text(&self.out), text(&self.error))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.child.kill().and_then(|()| self.child.wait()).expect("a child");
    }
}

fn text(file: &NamedTempFile) -> String {
    std::fs::read_to_string(file).expect("text")
}

fn finish(command: &mut Command) -> (Option<i32>, String, String) {
    Running::start(command).finish()
}

#[track_caller]
fn succeed(site: &Site, line: &str) -> String {
    let (code, out, error) = finish(&mut command(site, line));
    assert_eq!(code, Some(0), "{line}: {out}{error}");
    out
}

#[track_caller]
fn refuse(site: &Site, line: &str, why: &str) {
    let (code, out, error) = finish(&mut command(site, line));
    assert!(code != Some(0) && out.is_empty() && error.contains(why), "{line}: {code:?} {out}{error}");
}

fn column(lines: &str, field: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON")[field].clone()).collect()
}

/// Returns one field of each event that `vigil subscribe` prints.
#[track_caller]
fn read(site: &Site, arguments: &str, field: &str) -> Vec<Value> {
    column(&succeed(site, &format!("subscribe {arguments} --json")), field)
}

fn send(site: &Site, numbers: Range<u64>, case: &str) {
    site.client().ingest(&dated_events(numbers, case, 0));
}

fn status(site: &Site, name: &str) -> Value {
    site.client().get(&format!("/v1/subscriptions/{name}"), &[]).expect("reachable").json()
}

/// A reader over HTTP.
struct Stream(BufReader<Box<dyn Read>>);

impl Stream {
    fn open(site: &Site, name: &str, parameters: &str) -> Stream {
        let request = ureq::get(format!("{}/v1/subscriptions/{name}/events?{parameters}", site.node().url));
        let response = request.config().proxy(None).timeout_global(Some(TIME_LIMIT)).build().call().expect("accepted");
        Stream(BufReader::new(Box::new(response.into_body().into_reader())))
    }

    fn line(&mut self) -> Value {
        let line = self.0.by_ref().lines().map_while(Result::ok).find(|line| !line.is_empty());
        serde_json::from_str(&line.expect("another line")).expect("JSON")
    }
}

fn numbers(batch: &Value) -> Vec<Value> {
    batch["events"].as_array().expect("a batch").iter().map(|event| event["n"].clone()).collect()
}

#[test]
fn a_position_survives_a_crash_and_a_restore_and_its_damage_is_reported() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    send(site, 0..1_500, "wanted");
    succeed(site, "subscribe present case:wanted --limit 0");
    send(site, 9_000..9_010, "other");
    send(site, 1_500..1_510, "wanted");
    assert_eq!(read(site, "all case:wanted --from-start --limit 1203", "n"), Vec::from_iter(0..1_203));
    // The end of this test needs the audit event, which the kill must not overtake.
    site.wait("it is audited", |site| {
        site.whole_answer("/v1/query", &[("q", "subscription.name:all"), ("class", "audit")])["rows"][0].is_object()
    });
    site.kill();
    site.start();
    send(site, 1_510..1_520, "wanted");
    assert_eq!(read(site, "all case:wanted --from-start --limit 310", "n"), Vec::from_iter(1_203..1_513));
    assert_eq!(read(site, "present --limit 20", "n"), Vec::from_iter(1_500..1_520));
    site.wait("the metrics show who is behind", |site| {
        let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
        let is_current = |name| metrics.contains(&format!("subscription_lag_blocks{{subscription=\"{name}\"}} 0\n"));
        is_current("present") && !is_current("all")
    });
    refuse(site, "subscribe all case:other", "subscription_differs");
    refuse(site, "subscribe all --class audit", "subscription_differs");
    refuse(site, "subscribe new _time:5m", "relative time");
    refuse(site, "subscribe new * | stats count()", "needs all rows");
    refuse(site, "subscribe a/b", "a name has");

    let backups = tempfile::tempdir().expect("a directory");
    let (_, backup) = site.post("/v1/backup", &json!({"path": backups.path(), "with_identity": true}).to_string());
    site.stop();
    std::fs::remove_dir_all(&site.dir).expect("removable");
    let restore = ["restore", backup["path"].as_str().expect("a backup"), "--data-dir"];
    let restored = finish(clean_command().args(restore).arg(&site.dir));
    assert_eq!(restored.0, Some(0), "{restored:?}");
    site.start();
    assert_eq!(read(site, "all --limit 2", "n"), [1_513, 1_514]);

    site.kill();
    std::fs::write(site.dir.join("subscriptions/named.all.json"), "{").expect("writable");
    site.start();
    refuse(site, "subscribe all", "subscription_damaged");
    assert!(finish(&mut command(site, "doctor")).1.contains("named.all.json"));
    succeed(site, "subscriptions delete all");
    let audited = read(
        site,
        "audit subscription.name:all event.outcome:success --class audit --from-start --limit 2",
        "event.action",
    );
    assert_eq!(audited, ["subscription.create", "subscription.delete"]);
}

#[test]
fn readers_share_events_and_get_what_another_has_not_acknowledged() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    send(site, 0..12, "any");
    let (closed, output) = std::io::pipe().expect("a pipe");
    drop(closed);
    // A process that another test starts at this moment may hold the pipe open briefly.
    site.wait("the pipe is closed", |_| std::io::Write::write_all(&mut &output, b"\n").is_err());
    command(site, "subscribe shared --from-start --limit 5").stdout(output).stderr(Stdio::null()).status().unwrap();
    site.wait_equal(0, |site| status(site, "shared")["readers"].clone());

    let mut first = Stream::open(site, "shared", "batch=2&lease=1h");
    let held = [(); 4].map(|()| first.line());
    assert_eq!(held.iter().flat_map(numbers).collect::<Vec<_>>(), Vec::from_iter(0..8));
    assert_eq!(read(site, "shared --limit 4", "n"), [8, 9, 10, 11]);
    let acknowledge = |request: Value| site.post("/v1/subscriptions/shared/ack", &request.to_string()).0;
    assert_eq!(acknowledge(json!({"batch": held[1]["batch"]})), 200);
    assert_eq!(acknowledge(json!({"batch": held[2]["batch"], "count": 1})), 200);
    assert_eq!(acknowledge(json!({"batch": held[3]["batch"], "count": 3})), 400);
    assert_eq!(acknowledge(json!({"batch": "0-1"})), 409);
    drop(first);
    site.wait_equal(0, |site| status(site, "shared")["readers"].clone());

    let mut stalled = Stream::open(site, "shared", "lease=1s");
    for _lease in 0..2 {
        assert_eq!(numbers(&stalled.line()), [0, 1, 5, 6, 7]);
    }
    succeed(site, "subscriptions delete shared");
    let end = std::iter::repeat_with(|| stalled.line()).find(|line| line["batch"].is_null());
    assert_eq!(end.unwrap()["error"]["code"], "unknown_subscription");
}

#[test]
fn retention_is_reported_and_erased_or_forbidden_events_are_not_delivered() {
    let mut cluster = Cluster::with_settings(&[("site-a", "")]);
    let site = &mut cluster.sites[0];
    succeed(site, "subscribe slow --limit 0");
    site.client().ingest(&dated_events(0..50, "old", -3 * 86_400));
    site.restart_with_settings("retention:\n  grace: 0s\n  logs: {age: 1h}\n");
    site.wait_equal(0, |site| site.records_here("logs"));
    site.client().ingest(
        &[(50..52, "erased"), (52..54, "red"), (54..56, "blue")].map(|(n, case)| dated_events(n, case, 0)).concat(),
    );
    site.wait_equal(2, |site| site.client().count("case:erased"));
    site.post("/v1/privacy/erase", &json!({"where": "case:erased", "reason": "asked for"}).to_string());
    site.wait_equal(0, |site| site.client().count("case:erased"));
    let (code, out, error) = finish(&mut command(site, "subscribe slow --limit 1 --json"));
    assert_eq!((code, column(&out, "n")), (Some(6), vec![json!(52)]), "{error}");
    assert!(error.contains("up to 50 events") && error.contains("retention"), "{error}");

    let secrets = tempfile::tempdir().expect("a directory");
    let token = |name: &str, arguments: &str| {
        let file = secrets.path().join(name);
        std::fs::write(&file, succeed(site, &format!("token create {name} {arguments}"))).expect("writable");
        format!("--token-file {}", file.display())
    };
    let admin = token("admin", "--role admin");
    let blue = token("blue", &format!("--role reader --filter case:blue {admin}"));
    assert_eq!(read(site, &format!("team --from-start --limit 2 {blue}"), "n"), [54, 55]);
    refuse(site, &format!("subscribe slow {blue}"), "subscription_scope");
    refuse(site, &format!("subscriptions delete slow {blue}"), "subscription_scope");
    refuse(site, &format!("subscribe team {admin}"), "subscription_scope");
    for class in ["incidents", "control", "audit"] {
        refuse(site, &format!("subscribe more --class {class} {blue}"), "scope_limited");
    }
    let listed = succeed(site, &format!("subscriptions {blue}"));
    assert!(listed.contains("team") && !listed.contains("slow"), "{listed}");
    assert_eq!(read(site, &format!("slow --limit 1 {admin}"), "n"), [53]);
}

#[test]
fn the_changes_of_an_incident_wait_for_their_reader() {
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    let rule = "id: bad\ntitle: Bad case\nlevel: high\ndetection: {s: {case: bad}, condition: s}\n";
    site.put("/v1/rules/bad", &json!({"text": rule, "activate": true}));
    // The node adds a note of its own after a few seconds.
    let without_notes = "incident.rule:bad NOT event.action:noted --class incidents --limit 0";
    succeed(site, &format!("subscribe tickets {without_notes}"));
    send(site, 0..1, "bad");
    let opened: Value = serde_json::from_str(&succeed(site, "subscribe tickets --limit 1 --json")).expect("JSON");
    assert_eq!((&opened["event.action"], &opened["incident.title"]), (&json!("incident.opened"), &json!("Bad case")));
    assert_eq!(read(site, "found event.kind:alert --class findings --from-start --limit 1", "message"), ["Bad case"]);
    succeed(site, &format!("subscribe later {without_notes}"));
    let path = format!("/v1/incidents/{}", opened["incident.id"].as_str().expect("an id"));
    for decision in ["acknowledge", "resolve"] {
        assert_eq!(site.post(&path, &json!({"decision": decision}).to_string()).0, 200);
    }
    site.kill();
    site.start();
    for name in ["tickets", "later"] {
        let changes = read(site, &format!("{name} --limit 2"), "event.action");
        assert_eq!(changes, ["incident.acknowledged", "incident.resolved"]);
    }
}

#[test]
fn events_and_samples_of_other_members_are_fetched_and_wait_for_their_holder() {
    let mut cluster = Cluster::asking_members(&[("full", ""), ("edge", "profile: edge\n")]);
    send(&cluster.sites[0], 0..6, "far");
    for (age_ms, value) in [(2_000, 1.5), (1_000, 2.5)] {
        let series = |host| Series::new("load", &[("host", host)]).sample(now_millis() - age_ms, value);
        cluster.sites[0].client().remote_write(&[series("a"), series("b")]);
    }
    cluster.wait_same_headers();
    let [full, edge] = &mut cluster.sites[..] else { unreachable!("two sites were started") };
    assert_eq!(edge.records_here("logs"), 0);
    assert_eq!(read(edge, "all --from-start --limit 3", "n"), [0, 1, 2]);
    // Members share a subscription of one name, so each reads its own.
    for (site, name) in [(&*full, "near"), (edge, "far")] {
        let arguments = format!("{name} host:b --class metrics --from-start --limit 2");
        assert_eq!(read(site, &arguments, "_value"), [1.5, 2.5]);
    }

    full.stop();
    send(edge, 6..7, "near");
    assert_eq!(read(edge, "all --limit 1", "n"), [6]);
    let waiting = Running::start(&mut command(edge, "subscribe all --limit 3 --json"));
    edge.wait("the reader is told of the delay", |_| text(&waiting.error).contains("full are delayed"));
    full.start();
    assert_eq!(column(&waiting.finish().1, "n"), [3, 4, 5]);
}

#[test]
fn spans_and_control_records_are_delivered_and_dropped_events_are_no_error() {
    let cluster = Cluster::with_settings(&[("site-a", "pipeline: [scrub, {drop: 'case:noise'}]\n")]);
    let site = &cluster.sites[0];
    let (status, answer) = site.post("/v1/ingest", r#"{"case":"noise"}"#);
    assert_eq!((status, &answer["accepted"]), (200, &json!(0)), "{answer}");

    let time = format!("{}000000", now_millis());
    let span = json!({"traceId": "ab".repeat(16), "spanId": "cd".repeat(8), "name": "pay", "startTimeUnixNano": time, "endTimeUnixNano": time});
    site.post("/v1/traces", &json!({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}).to_string());
    for class in ["traces", "control"] {
        let delivered = succeed(site, &format!("subscribe {class} --class {class} --from-start --limit 1 --json"));
        let query = format!("query * --class {class} --json");
        site.wait("a query finds the same event", |site| succeed(site, &query).contains(delivered.trim()));
    }
}
