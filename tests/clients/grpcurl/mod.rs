//! grpcurl lists and calls every gRPC method, under the same rules as HTTP.

mod client;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site};

use self::client::Grpcurl;

const CHECK: &str = "grpc.health.v1.Health.Check";
const WATCH: &str = "grpc.health.v1.Health.Watch";
const REFLECT: &str = "grpc.reflection.v1.ServerReflection.ServerReflectionInfo";
const REFLECT_ALPHA: &str = "grpc.reflection.v1alpha.ServerReflection.ServerReflectionInfo";
const INGEST: &str = "vigil.v1.IngestService.Ingest";
const QUERY: &str = "vigil.v1.QueryService.Query";
const TAIL: &str = "vigil.v1.QueryService.Tail";
const STATUS: &str = "vigil.v1.StatusService.GetStatus";
const ACKNOWLEDGE: &str = "vigil.v1.SubscriptionService.Acknowledge";
const CREATE: &str = "vigil.v1.SubscriptionService.CreateSubscription";
const DELETE: &str = "vigil.v1.SubscriptionService.DeleteSubscription";
const GET: &str = "vigil.v1.SubscriptionService.GetSubscription";
const LIST: &str = "vigil.v1.SubscriptionService.ListSubscriptions";
const SUBSCRIBE: &str = "vigil.v1.SubscriptionService.Subscribe";

const PUBLIC: [&str; 4] = [CHECK, WATCH, REFLECT, REFLECT_ALPHA];
const GUARDED: [&str; 10] = [INGEST, QUERY, TAIL, STATUS, ACKNOWLEDGE, CREATE, DELETE, GET, LIST, SUBSCRIBE];

/// Returns one field of each row.
fn texts(rows: &Value, field: &str) -> Vec<Value> {
    rows.as_array().into_iter().flatten().map(|row| row["fields"][field]["stringValue"].clone()).collect()
}

#[test]
fn grpcurl_lists_and_calls_every_method() {
    let mut cluster = Cluster::with_settings(&[("one", ""), ("two", "")]);
    let Some(grpc) = Grpcurl::of(&cluster.sites[0]) else { return };
    reflection_lists_every_method(&grpc);
    a_batch_is_stored_once_and_read_exactly(&cluster.sites[0], &grpc);
    a_tail_resumes_from_its_cursor(&grpc);
    a_subscription_repeats_what_is_not_acknowledged(&cluster.sites[0], &grpc);
    invalid_requests_get_their_codes(&grpc);

    let status = cluster.sites[0].wait_for(
        "all is counted",
        |_| grpc.call(STATUS, json!({})),
        |it| it["storage"]["events"] == "6",
    );
    assert_eq!([&status["name"], &status["modeCode"]], ["one", "ok"]);
    let whole: Value = serde_json::from_str(status["json"].as_str().unwrap()).unwrap();
    assert_eq!(whole["node"], status["node"]);

    cluster.sites[1].stop();
    let ask = |_: &Site| grpc.call(QUERY, json!({ "query": "*" }));
    let partial = cluster.sites[0].wait_for("a member is missed", ask, |page| page["missing"][0]["kind"] == "offline");
    assert_eq!(partial["complete"], false);
    assert_eq!(partial["missing"][0]["node"], "two");

    assert_eq!(grpc.call(CHECK, json!({}))["status"], "SERVING");
    let mut watch = grpc.open(WATCH, json!({ "service": "vigil.v1.IngestService" }));
    assert_eq!(watch.receive()["status"], "SERVING");
    cluster.sites[0].stop();
    watch.ends_with("Unavailable", "");
}

fn reflection_lists_every_method(grpc: &Grpcurl) {
    let methods: String = grpc.text(&["list"]).lines().map(|service| grpc.text(&["list", service])).collect();
    assert_eq!(methods.lines().collect::<Vec<_>>(), [&PUBLIC[..], &GUARDED].concat());
    assert!(grpc.text(&["describe", TAIL]).contains("// Follows new events"));
    for method in [REFLECT, REFLECT_ALPHA] {
        assert!(grpc.call(method, json!({ "list_services": "" })).to_string().contains("vigil.v1.QueryService"));
    }
}

fn a_batch_is_stored_once_and_read_exactly(site: &Site, grpc: &Grpcurl) {
    let event =
        json!({ "message": "a&b=ü", "big": i64::MAX, "low": i64::MIN + 1, "part": 0.1, "ok": false, "l": [1, "x"] });
    let lines = json!([event.to_string(), "{broken", r#"{"message":"other"}"#]);
    let batch = json!({ "lines": lines, "source": "shop", "idempotency_key": "k", "replicas": 1, "timeout": "100s" });
    let stored = grpc.call(INGEST, batch.clone());
    assert_eq!([&stored["accepted"], &stored["rejectedTotal"], &stored["rejected"][0]["line"]], ["2", "1", "2"]);
    assert_eq!(stored["receipt"]["durable"], json!({ "reached": 1, "peersAsked": 1, "peersReached": 1 }));
    assert_eq!(grpc.call(INGEST, batch)["replayed"], true);
    grpc.fails(INGEST, json!({ "lines": ["new"], "idempotency_key": "k" }), "InvalidArgument", "key_reused");

    let query = json!({ "query": "\"a&b=ü\" | fields source, big, low, part, ok, l", "start": "1h" });
    let page = site.wait_for("complete", |_| grpc.call(QUERY, query.clone()), |page| page["complete"] == true);
    let fields = json!({
        "source": { "stringValue": "shop" },
        "big": { "intValue": "9223372036854775807" },
        "low": { "intValue": "-9223372036854775807" },
        "part": { "doubleValue": 0.1 },
        "ok": { "boolValue": false },
        "l": { "listValue": { "values": [{ "intValue": "1" }, { "stringValue": "x" }] } },
    });
    assert_eq!(page["rows"], json!([{ "fields": fields }]));
    assert!(page["asOf"]["frontier"].is_string(), "{page}");

    let first = grpc.call(QUERY, json!({ "query": "*", "limit": 1 }));
    let rest = grpc.call(QUERY, json!({ "query": "*", "cursor": first["cursor"] }));
    assert_eq!([texts(&first["rows"], "message"), texts(&rest["rows"], "message")], [["other"], ["a&b=ü"]]);
    assert!(rest["cursor"].is_null(), "{rest}");
}

fn a_tail_resumes_from_its_cursor(grpc: &Grpcurl) {
    let mut tail = grpc.open(TAIL, json!({ "query": "live" }));
    assert!(tail.receive()["cursor"].is_string());
    grpc.call(INGEST, json!({ "lines": ["live 1"] }));
    let first = tail.receive_events();
    assert_eq!(texts(&first["events"], "message"), ["live 1"]);
    drop(tail);

    grpc.call(INGEST, json!({ "data": "bGl2ZSAy" }));
    let resumed = grpc.open(TAIL, json!({ "query": "live", "cursor": first["cursor"] })).receive_events();
    assert_eq!(texts(&resumed["events"], "message"), ["live 2"]);
}

fn a_subscription_repeats_what_is_not_acknowledged(site: &Site, grpc: &Grpcurl) {
    let name = json!({ "name": "jobs" });
    assert_eq!(grpc.call(CREATE, json!({ "name": "jobs", "query": "job" }))["eventClass"], "logs");
    grpc.fails(CREATE, json!({ "name": "jobs", "query": "other" }), "FailedPrecondition", "subscription_differs");
    grpc.call(INGEST, json!({ "lines": ["job 1", "job 2"] }));

    // Only the cancellation can release a batch with such a lease.
    let cancelled = grpc.open(SUBSCRIBE, json!({ "name": "jobs", "lease": "1h" })).receive_events();
    assert_eq!(texts(&cancelled["events"], "message"), ["job 1", "job 2"]);
    let mut reader = grpc.open(SUBSCRIBE, json!({ "name": "jobs", "lease": "1h" }));
    let repeated = reader.receive_events();
    assert_eq!(repeated["events"], cancelled["events"]);
    let acknowledgement = json!({ "name": "jobs", "batch": repeated["batch"], "count": 1 });
    assert_eq!(grpc.call(ACKNOWLEDGE, acknowledgement)["acknowledged"], "1");
    let rest = reader.receive_events();
    assert_eq!(texts(&rest["events"], "message"), ["job 2"]);
    grpc.call(ACKNOWLEDGE, json!({ "name": "jobs", "batch": rest["batch"] }));

    site.wait_equal("2", |_| grpc.call(GET, name.clone())["acknowledged"].clone());
    site.wait_equal("1", |_| grpc.call(LIST, json!({}))["subscriptions"][0]["readers"].clone());
    assert_eq!(grpc.call(DELETE, name.clone())["query"], "job");
    reader.ends_with("NotFound", "no subscription `jobs`");
    grpc.fails(GET, name, "NotFound", "vigil-error: unknown_subscription");
}

fn invalid_requests_get_their_codes(grpc: &Grpcurl) {
    for (method, request, code, part) in [
        (QUERY, json!({ "query": "(" }), "InvalidArgument", "vigil-error: query_parse"),
        (QUERY, json!({ "query": "*", "limit": 0 }), "InvalidArgument", "limit"),
        (TAIL, json!({ "query": "* | stats count()" }), "InvalidArgument", "stats"),
        (INGEST, json!({}), "InvalidArgument", "vigil-accepted: 0"),
        (INGEST, json!({ "lines": ["a", "b\nc"] }), "InvalidArgument", "line 2 contains a line break"),
        (INGEST, json!({ "lines": ["x".repeat(4 << 20)] }), "ResourceExhausted", "too_large"),
        (CREATE, json!({ "name": "a/ack?b" }), "InvalidArgument", "name"),
        (CHECK, json!({ "service": "other" }), "NotFound", "no such service"),
    ] {
        grpc.fails(method, request, code, part);
    }
}

#[test]
fn rights_scopes_audit_and_rate_limits_are_those_of_http() {
    let mut cluster = Cluster::with_settings(&[("one", "audit: {queries: all}")]);
    let site = &mut cluster.sites[0];
    let Some(anonymous) = Grpcurl::of(site) else { return };
    anonymous.with_flag("-authority=other.example").fails(STATUS, json!({}), "PermissionDenied", "foreign_host");

    let secret = |token: Value| token["secret"].as_str().unwrap().to_owned();
    let admin_secret = secret(site.post("/v1/tokens", r#"{"name":"root","role":"admin"}"#).1);
    let headers = [("Authorization", &*format!("Bearer {admin_secret}")), ("Content-Type", "application/json")];
    let client_with = |token: Value| {
        let created = site.client().post("/v1/tokens", &headers, token.to_string().as_bytes()).unwrap();
        anonymous.with_token(&secret(created.json()))
    };
    let admin = anonymous.with_token(&admin_secret);
    let writer = client_with(json!({ "name": "shipper", "role": "writer" }));
    let reader = client_with(json!({ "name": "shop", "role": "reader", "filter": "shop" }));

    for method in GUARDED {
        anonymous.fails(method, json!({}), "Unauthenticated", "token_needed");
    }
    assert_eq!(anonymous.call(CHECK, json!({}))["status"], "SERVING");
    reader.fails(INGEST, json!({ "lines": ["shop"] }), "PermissionDenied", "role_needed");
    reader.fails(STATUS, json!({}), "PermissionDenied", "role_needed");
    writer.fails(QUERY, json!({ "query": "*" }), "PermissionDenied", "role_needed");

    let mut tail = reader.open(TAIL, json!({}));
    tail.receive();
    writer.call(INGEST, json!({ "lines": ["bank", "shop"] }));
    reader.call(CREATE, json!({ "name": "all", "from_start": true }));
    let delivered = reader.open(SUBSCRIBE, json!({ "name": "all" })).receive_events();
    // The next query is counted in the audit log, so it cannot be repeated until the events are indexed.
    site.wait("the events are indexed", |_| reader.call(QUERY, json!({ "query": "shop" }))["rows"].is_array());
    let found = reader.call(QUERY, json!({ "query": "bank OR shop" }));
    for rows in [&tail.receive_events()["events"], &delivered["events"], &found["rows"]] {
        assert_eq!(texts(rows, "message"), ["shop"]);
    }

    for filter in [r#"query.text:="bank OR shop""#, r#"event.action:="access.refuse" url.path:GetStatus"#] {
        let query = json!({ "query": filter, "event_class": "audit" });
        site.wait_equal(["127.0.0.1"], |_| texts(&admin.call(QUERY, query.clone())["rows"], "source.ip"));
    }

    site.restart_with_settings("limits: {requests_per_token: 1}");
    tail.ends_with("Unavailable", "");
    let after_burst = |site: &Site| {
        site.wait_equal(429, |site| site.client().get_with("/v1/me", &[], &headers).unwrap().status);
        admin.with_flag("-v").open(LIST, json!({})).finish()
    };
    let printed = site.wait_for("the limit is shared", after_burst, |printed| printed.contains("rate_limited"));
    assert!(
        ["Code: Unavailable", "retry-after: 1", "RetryInfo"].iter().all(|part| printed.contains(part)),
        "{printed}"
    );
}
