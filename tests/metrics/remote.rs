//! Tests that a node which lacks samples and spans answers like one that holds them all.

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::spans::Span;
use vigil_tests::{Answer, Cluster, Release, Site, accepted, eventually, releases_are_available, run};

use crate::erasure::{WHO, count_of, counts, erase, logins};
use crate::{NOON, admin_token, token};

const EDGE: &str = "profile: edge\n";
const CALLS: &str = "traces_service_graph_request_total";
const NOON_SECOND: u64 = NOON as u64 / 1_000;

/// A route and its parameters. Each also gets times around noon.
type Question = (&'static str, &'static [(&'static str, &'static str)]);

const QUESTIONS: &[Question] = &[
    ("/api/v1/query", &[("query", "jobs_total")]),
    ("/api/v1/query", &[("query", r#"sum by (team) (rate(jobs_total{site=~"\\w+"}[2m]))"#)]),
    ("/api/v1/query_range", &[("query", "increase(jobs_total[1m])"), ("step", "20")]),
    ("/api/v1/query_exemplars", &[("query", "jobs_total")]),
    ("/api/v1/series", &[("match[]", r#"{team!=""}"#)]),
    ("/api/v1/labels", &[]),
    ("/api/v1/label/site/values", &[]),
    ("/api/v1/label/__name__/values", &[]),
    ("/api/v1/metadata", &[]),
    ("/api/v1/query", &[("query", CALLS)]),
    ("/api/v1/query_range", &[("query", "sum by (service) (traces_spanmetrics_calls_total)"), ("step", "30")]),
    ("/v1/traces/services", &[("from", "2026-01-31T11:00:00Z"), ("to", "2026-01-31T13:00:00Z")]),
    ("/v1/query", &[("class", "metrics"), ("q", "* | stats count() as n, sum(_value) as sum by (site, team)")]),
    ("/v1/query", &[("class", "metrics"), ("q", "site:=two"), ("limit", "5")]),
    ("/v1/query", &[("class", "traces"), ("q", "* | stats count() as n by (service.name)")]),
    ("/api/search", &[("q", r#"{resource.service.name="web"} >> {resource.service.name="cart"}"#)]),
    ("/v1/traces/1", &[]),
];

fn ask(site: &Site, (path, parameters): Question, headers: &[(&str, &str)]) -> Answer {
    let [start, end] = [NOON_SECOND - 60, NOON_SECOND + 180].map(|second| second.to_string());
    let times = [("start", start.as_str()), ("end", &end), ("time", &end)];
    let times = match path {
        "/api/v1/metadata" => &[][..],
        "/api/search" => &times[..2],
        _ if path.starts_with("/api/") => &times[..],
        _ => &[],
    };
    site.client().get_with(path, &[parameters, times].concat(), headers).expect("reachable")
}

/// Waits for an answer that admits no gap.
#[track_caller]
fn whole(site: &Site, question: Question, headers: &[(&str, &str)]) -> Value {
    site.wait_for(&format!("{question:?} is whole"), |site| ask(site, question, headers), Answer::is_whole).json()
}

/// Returns the answer, if it is a success that has all these texts.
fn answer_with(site: &Site, question: Question, parts: &[&str]) -> Result<Answer, String> {
    let has_all = |answer: &Answer| answer.status == 200 && parts.iter().all(|part| answer.text.contains(part));
    accepted(ask(site, question, &[]), has_all).map_err(|answer| format!("for {question:?}: {answer}"))
}

/// Returns the part of an answer that must not depend on the node.
fn content(answer: &Value) -> Value {
    let each = |list: &Value, part: &dyn Fn(&Value) -> Value| Some(list.as_array()?.iter().map(part).collect());
    let parts = ["data", "rows", "services", "operations", "edges", "span_count"];
    let mut parts: Vec<Value> = parts.iter().filter_map(|part| answer.get(part).cloned()).collect();
    parts.extend(each(&answer["spans"], &|span| span["span_id"].clone()));
    // The attributes of a span set carry the warnings.
    parts.extend(each(&answer["traces"], &|it| json!([it["traceID"], it["serviceStats"], it["spanSet"]["spans"]])));
    Value::Array(parts)
}

fn contents(site: &Site, questions: &[Question], headers: &[(&str, &str)]) -> Vec<Value> {
    questions.iter().map(|question| content(&whole(site, *question, headers))).collect()
}

/// Waits until the first questions get the `expected` answers. Any other answer on the way must admit a gap.
#[track_caller]
fn assert_answers(site: &Site, expected: &[Value], headers: &[(&str, &str)]) {
    for (question, expected) in QUESTIONS.iter().zip(expected) {
        let is_expected = |answer: &Answer| {
            let is_equal = content(&answer.json()) == *expected;
            // A search without any trace has no place for a warning.
            let may_be_silent = answer.json()["traces"] == json!([]);
            assert!(is_equal || !answer.is_whole() || may_be_silent, "{question:?}: {} is not {expected}", answer.text);
            is_equal && !["no_holder", "archive"].iter().any(|word| answer.text.contains(word))
        };
        site.wait_for(&format!("{question:?} gives {expected}"), |site| ask(site, *question, headers), is_expected);
    }
}

/// Sends each site its own series and a share of a common one. A trace has a span on each site, and two are repeated.
fn fill(sites: &[&Site], names: &[&str]) {
    for (number, (site, name)) in (0..).zip(sites.iter().zip(names)) {
        let own = |team: &str| {
            let series = Series::new("jobs_total", &[("site", name), ("team", team)]);
            let series = series.samples((0..12).map(|n| (NOON + n * 15_000, (n * (number + 1)) as f64)));
            series.exemplar(&[("by", team)], NOON, 1.0)
        };
        let shared = Series::new("jobs_total", &[("site", "all"), ("team", "blue")]);
        let shared = shared.samples((number..12).step_by(sites.len()).map(|n| (NOON + n * 15_000, n as f64)));
        site.client().remote_write(&[own("blue"), own("red"), shared]);

        // Metadata covers only recent series.
        let points =
            [NOON, now_millis()].map(|at| json!({"timeUnixNano": (at * 1_000_000).to_string(), "asDouble": 1}));
        let metric = json!({"name": format!("load_{name}"), "description": name, "gauge": {"dataPoints": points}});
        let body = json!({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}).to_string();
        let sent = site.client().post("/v1/metrics", &[("content-type", "application/json")], body.as_bytes());
        assert_eq!(sent.expect("reachable").status, 200);
    }
    for trace in 1..=4 {
        let root = Span::root(trace, "web", NOON_SECOND + trace as u64 * 25);
        let child = root.child(2, "cart");
        let spans = [root, child.clone(), child.child(3, "stock")];
        for (site, span) in sites.iter().cycle().zip(&spans) {
            site.client().export_spans(std::slice::from_ref(span));
        }
        sites[trace as usize % sites.len()].client().export_spans(&spans[..2]);
    }
}

/// Every site must come to have all headers, and these to answer without asking others.
#[track_caller]
fn assert_replicated(cluster: &Cluster, full: &[usize]) {
    cluster.wait_same_headers();
    for site in full.iter().map(|site| &cluster.sites[*site]) {
        site.wait("it holds everything", |site| {
            let before = calls_made(site);
            contents(site, &[QUESTIONS[0], QUESTIONS[9]], &[]);
            calls_made(site) == before
        });
    }
}

fn calls_made(site: &Site) -> u64 {
    let text = site.client().get("/metrics", &[]).expect("reachable").text;
    // Members ask each other for receipts whenever a link changes.
    let lines = text.lines().filter(|line| line.starts_with("vigil_calls_made_total") && !line.contains("receipts/"));
    lines.filter_map(|line| line.rsplit(' ').next()?.parse::<u64>().ok()).sum()
}

#[test]
fn an_edge_node_answers_like_a_full_replica_while_one_holder_is_left() {
    let mut cluster = Cluster::asking_members(&[("one", ""), ("two", ""), ("edge", EDGE)]);
    fill(&cluster.sites.iter().collect::<Vec<_>>(), &["one", "two", "edge"]);
    assert_replicated(&cluster, &[0, 1]);
    let before = calls_made(&cluster.sites[0]);
    let expected = contents(&cluster.sites[0], QUESTIONS, &[]);
    assert_eq!(calls_made(&cluster.sites[0]), before, "a full replica asks nobody");
    for (question, answer) in QUESTIONS.iter().zip(&expected) {
        let text = answer.to_string();
        assert!(
            ["two", "cart", "team"].iter().any(|word| text.contains(word)) || text.starts_with("[3,"),
            "{question:?}"
        );
    }
    let edge = &cluster.sites[2];
    edge.wait_equal(["cart>stock 4", "web>cart 4"], |edge| edge.client().service_edges());
    assert_answers(edge, &expected, &[]);

    let id = whole(edge, QUESTIONS[13], &[])["rows"][0]["_id"].take();
    let sample = edge.whole_answer(&format!("/v1/events/{}", id.as_str().expect("an id")), &[]);
    assert!(sample.to_string().contains("jobs_total"), "{sample}");

    cluster.sites[0].kill();
    assert_answers(&cluster.sites[2], &expected, &[]);

    cluster.sites[1].kill();
    for question in QUESTIONS.iter().filter(|(path, _)| *path != "/api/search") {
        eventually("it names the gap", || {
            answer_with(&cluster.sites[2], *question, &["no member answered for its", "two"])
        });
    }
    // Had a holder come back between the search for copies and the query itself, a span could count twice.
    let of_holders: Question = ("/v1/query", &[("class", "traces"), ("q", "nowhere | stats count()")]);
    eventually("it warns of copies", || answer_with(&cluster.sites[2], of_holders, &["a span may count twice"]));
}

#[test]
fn a_node_that_has_stopped_fetching_answers_within_the_scope() {
    let mut cluster = Cluster::asking_members(&[("one", ""), ("two", "")]);
    let early = |user| [logins(user, 1), logins(user, 2)];
    cluster.sites[0].client().remote_write(&[early("ann"), early("bob")].concat());
    cluster.wait_in_step();
    cluster.sites[1].restart_with_settings("peers: {classes: [logs]}\n");
    cluster.sites[0].client().remote_write(&[logins("ann", 3), logins("cy", 3)]);
    fill(&cluster.sites.iter().collect::<Vec<_>>(), &["one", "two"]);
    assert_replicated(&cluster, &[0]);
    let [full, partial] = &cluster.sites[..] else { panic!("two sites") };
    partial.wait_equal([count_of("ann", 3), count_of("bob", 2), count_of("cy", 1)], counts);
    let unscoped = contents(full, QUESTIONS, &[]);
    assert_answers(partial, &unscoped, &[]);

    let admin = admin_token(&full.client());
    let filter = "NOT team:=red NOT service.name:=stock";
    let order = json!({"name": "some", "role": "reader", "filter": filter, "classes": ["metrics", "traces"]});
    let reader = token(&full.client(), &[("authorization", &admin)], &order);
    let as_reader = [("authorization", reader.as_str())];
    partial.wait("it knows the token", |site| {
        let answer = site.client().get_with("/api/v1/label/team/values", &[], &as_reader).expect("reachable");
        answer.is_whole() && !answer.text.contains("red")
    });
    let scoped = contents(full, QUESTIONS, &as_reader);
    for hidden in ["\"red\"", "stock"] {
        assert!(json!(unscoped).to_string().contains(hidden) && !json!(scoped).to_string().contains(hidden));
    }
    assert_answers(partial, &scoped, &as_reader);
}

#[test]
fn samples_find_their_labels_on_another_holder() {
    const NO_METRICS: &str = "peers: {classes: [logs]}\n";
    let place = tempfile::tempdir().expect("a directory");
    let file = place.path().join("late.vigil").to_string_lossy().into_owned();
    let mut cluster = Cluster::asking_members(&[("author", ""), ("early", ""), ("late", NO_METRICS), ("edge", EDGE)]);
    let hour = || now_millis() / 3_600_000;
    let first_hour = hour();
    cluster.sites[0].client().remote_write(&[logins("ann", 1), logins("bob", 1)]);
    assert_replicated(&cluster, &[1]);
    cluster.sites[1].restart_with_settings(NO_METRICS);
    let between = Timestamp::from_millis(now_millis()).to_string();
    cluster.sites[0].client().remote_write(&[logins("ann", 2), logins("cy", 2)]);
    if hour() != first_hour {
        return eprintln!("skipped: in a new hour, the later samples have labels of their own");
    }
    cluster.wait_same_headers();
    let [author, late] = [0, 2].map(|site| cluster.sites[site].node().url.clone());
    let export = ["export", "--format", "native", "--from", &between, "-o", &file, "--url", &author];
    for command in [&export[..], &["import", &file, "--url", &late]] {
        let outcome = run(command);
        assert!(outcome.status.success(), "{outcome:?}");
    }
    cluster.sites[0].stop();

    let rows: Question = ("/v1/query", &[("class", "metrics"), ("q", "user:=ann | stats count() as n")]);
    for site in cluster.running() {
        site.wait_equal(json!([{"n": 2}]), |site| ask(site, rows, &[]).json()["rows"].take());
        site.wait_equal([count_of("ann", 2), count_of("bob", 1), count_of("cy", 1)], counts);
        assert_eq!(whole(site, ("/api/v1/label/user/values", &[]), &[])["data"], json!(["ann", "bob", "cy"]));
    }

    cluster.sites[1].stop();
    for site in cluster.running() {
        for question in [("/api/v1/query", &[("query", "logins")][..]), rows] {
            eventually("it names the labels that it lacks", || {
                answer_with(site, question, &["the blocks with their labels"])
            });
        }
    }
}

#[test]
fn erased_series_and_spans_do_not_come_back_from_a_holder() {
    let cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    let [full, edge] = &cluster.sites[..] else { panic!("two sites") };
    full.client().remote_write(&[logins(WHO, 1), logins("bob", 1)]);
    let root = Span::root(1, "web", NOON_SECOND);
    full.client().export_spans(&[root.child(2, "cart").with("user", WHO), root.child(3, "stock"), root]);
    edge.wait("it sees all", |edge| counts(edge).len() == 2 && edge.client().service_edges().len() == 2);

    erase(full, json!({"where": format!("user:={WHO}"), "classes": ["metrics", "traces"], "no_late": true}));
    cluster.wait_same_headers();
    let shown = |edge: &Site| {
        let shown = (counts(edge), edge.client().service_edges());
        assert!(![WHO, "cart"].iter().any(|erased| format!("{shown:?}").contains(erased)), "{shown:?}");
        shown
    };
    edge.wait_equal((vec![count_of("bob", 1)], vec!["web>stock 1".to_owned()]), shown);
}

#[test]
fn an_edge_node_evaluates_rules_on_the_series_of_all_sites() {
    let mut cluster = Cluster::asking_members(&[("full", ""), ("edge", EDGE)]);
    cluster.sites[0].client().remote_write(&[Series::new("up", &[("instance", "far")]).sample(now_millis(), 0.0)]);
    let rules = json!([{"alert": "Down", "expr": "up == 0"}, {"record": "all:up", "expr": "count(up)"}]);
    let text = json!({"groups": [{"name": "hosts", "interval": "1s", "rules": rules}]}).to_string();
    cluster.sites[0].put("/v1/rules/metrics.hosts", &json!({"text": text, "activate": true}));
    let rules = |site: &Site| site.client().prometheus("rules", &[])["data"]["groups"][0]["rules"].take();
    cluster.sites[1].wait("it decides both rules", |edge| {
        let rules = rules(edge);
        rules[0]["alerts"][0]["labels"]["instance"] == "far" && rules[0]["health"] == "ok" && rules[1]["health"] == "ok"
    });
    cluster.sites[1].wait("it reads the result", |edge| edge.client().promql("all:up") == ["all:up{} 1"]);

    cluster.sites[0].kill();
    cluster.sites[1].wait("it is undecided", |edge| rules(edge)[0].to_string().contains("no member answered"));
    assert_eq!(rules(&cluster.sites[1])[0]["alerts"][0]["state"], "firing", "missing data resolves nothing");
}

/// Returns a cluster of an edge node and a member of a release, which is the only holder left, and the right answers.
fn edge_and_holder(release: Release) -> (Cluster, Vec<Value>) {
    let mut cluster = Cluster::asking_members(&[("edge", EDGE), ("author", "")]);
    cluster.join_released(release);
    fill(&[&cluster.sites[1]], &["two"]);
    cluster.wait_same_headers();
    let expected = contents(&cluster.sites[1], QUESTIONS, &[]);
    assert_answers(&cluster.sites[0], &expected, &[]);

    cluster.sites[2].wait("it holds everything", |site| site.peer("author").is_some_and(|it| it["state"] == "in step"));
    cluster.sites[1].stop();
    (cluster, expected)
}

#[test]
fn a_holder_of_the_last_release_answers() {
    if !releases_are_available() {
        return;
    }
    let (cluster, expected) = edge_and_holder(Release::LAST);
    assert_answers(&cluster.sites[0], &expected, &[]);
}

#[test]
fn a_holder_of_a_release_without_remote_queries_is_named_as_unable() {
    if !releases_are_available() {
        return;
    }
    let (cluster, _) = edge_and_holder(Release::Format5);
    let reason = "released runs a release that cannot answer";
    for question in [QUESTIONS[0], QUESTIONS[11]] {
        eventually("it names the release", || answer_with(&cluster.sites[0], question, &[reason]));
    }
}

#[test]
fn cold_storage_that_is_part_of_every_query_changes_no_answer() {
    let place = tempfile::tempdir().expect("a directory");
    let archive = |more: &str| format!("archive: {{to: 'file://{}', {more}}}\n", place.path().display());
    let mut cluster = Cluster::asking_members(&[("site", ""), ("holder", "")]);
    fill(&[&cluster.sites[0]], &["two"]);
    cluster.sites[0].restart_with_settings("");
    cluster.sites[0].client().remote_write(&[logins("bob", 1)]);
    assert_replicated(&cluster, &[0, 1]);
    let expected = contents(&cluster.sites[0], &QUESTIONS[..12], &[]);
    cluster.sites[1].stop();

    let site = &mut cluster.sites[0];
    site.restart_with_settings(&archive("after: 1s, keep_local: 1s"));
    site.client().remote_write(&[Series::new("jobs_total", &[]).sample(NOON - 86_400_000, 1.0)]);
    cluster.sites[1].start();
    cluster.sites[0].wait("the samples and spans leave the disk", |site| {
        [0, 11].into_iter().all(|question| {
            let before = calls_made(site);
            ask(site, QUESTIONS[question], &[]);
            calls_made(site) > before
        })
    });
    // The holder still has them.
    assert_answers(&cluster.sites[0], &expected, &[]);

    cluster.sites[1].stop();
    let site = &mut cluster.sites[0];
    eventually("it names cold storage", || answer_with(site, QUESTIONS[0], &["only in cold storage"]));
    site.restart_with_settings(&archive("query: always"));
    assert_answers(site, &expected, &[]);
    cluster.sites[1].start();
    cluster.wait_same_headers();
    assert_eq!(contents(&cluster.sites[0], &QUESTIONS[..12], &[]), expected, "nothing counts twice");

    cluster.sites[0].stop();
    std::fs::remove_dir_all(place.path()).expect("removable");
    cluster.sites[0].start();
    for question in [QUESTIONS[0], QUESTIONS[9], QUESTIONS[11]] {
        eventually("it names the lost objects", || answer_with(&cluster.sites[0], question, &["archived: "]));
    }
}
