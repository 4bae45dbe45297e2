//! Tests of proofs and checkpoints over HTTP: access control and auditing.

use axum::body::Body;
use axum::http::Request;
use vigil_crdt::control::{Role, Scope};
use vigil_model::{Class, EventId, RecordBuilder, Records, Value};

use crate::client::{Answer, Node};
use crate::fake::{LOG, NOW, Script};

fn of_host(host: &str) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    builder.push("host", Value::Str(host));
    records.push(&mut builder, NOW, false).expect("small");
    records
}

async fn ask(node: &Node, method: &str, path: &str, secret: &str) -> Answer {
    let request = Request::builder().method(method).uri(path).header("authorization", format!("Bearer {secret}"));
    node.send(request.body(Body::empty()).expect("a request")).await
}

fn named(seq: u64) -> EventId {
    EventId { log: LOG, seq, class: Class::Logs, offset: 0 }
}

#[tokio::test]
async fn what_may_not_be_seen_may_not_be_proved() {
    let node = Node::new(Script::default());
    ["a", "b"].into_iter().for_each(|host| node.fake.publish_as(Class::Logs, of_host(host)));
    node.fake.add_named("narrow", Role::Reader, Scope { filter: "host:a".to_owned(), ..Scope::default() });
    let own = ask(&node, "GET", &format!("/v1/audit/proof/{}?blocks=7", named(0)), "narrow").await;
    assert_eq!((own.status.as_u16(), own.json()["blocks"].as_u64()), (200, Some(7)));
    assert_eq!(own.header("content-type"), Some("application/json"));
    let hidden = named(1);
    let nowhere = named(9);
    let refused = ask(&node, "GET", &format!("/v1/audit/proof/{hidden}"), "narrow").await;
    let unknown = ask(&node, "GET", &format!("/v1/audit/proof/{nowhere}"), "narrow").await;
    assert_eq!(refused.code(), (404, "no_such_event".to_owned()));
    assert_eq!(refused.text(), unknown.text().replace(&nowhere.to_string(), &hidden.to_string()));
    let audits = node.fake.audits();
    let outcomes: Vec<_> = audits.iter().map(|audit| (&audit["event.action"], &audit["event.outcome"])).collect();
    assert_eq!(outcomes.len(), 3);
    assert!(outcomes.iter().all(|(action, _)| *action == "audit.prove"), "{outcomes:?}");
    assert_eq!(outcomes.iter().filter(|(_, outcome)| *outcome == "success").count(), 1);
}

#[tokio::test]
async fn a_wrong_id_or_parameter_is_named() {
    let node = Node::new(Script::default());
    assert_eq!(node.get("/v1/audit/proof/x").await.code(), (400, "bad_event_id".to_owned()));
    for parameter in ["blocks=-1", "block=3"] {
        assert_eq!(node.get(&format!("/v1/audit/proof/{}?{parameter}", named(0))).await.status, 400, "{parameter}");
    }
}

#[tokio::test]
async fn a_reader_lists_checkpoints_and_an_operator_writes_one() {
    let node = Node::new(Script::default());
    [Role::Reader, Role::Operator].into_iter().for_each(|role| node.fake.add_token(role, Scope::default()));
    let listed = ask(&node, "GET", "/v1/audit/checkpoints", "reader").await;
    assert_eq!(listed.json()["checkpoints"][0]["by"], "site-d");
    assert_eq!(ask(&node, "POST", "/v1/audit/checkpoints", "reader").await.code(), (403, "role_needed".to_owned()));
    assert_eq!(ask(&node, "POST", "/v1/audit/checkpoints", "operator").await.status, 200);
    node.fake.others(|others| assert_eq!(others.effects, ["checkpoint"]));
    let audit = node.fake.audits().pop().expect("written down");
    assert_eq!((&audit["event.action"], &audit["event.outcome"]), (&"audit.checkpoint".into(), &"success".into()));
}
