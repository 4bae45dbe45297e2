//! Tests every route with every kind of user.

use serde_json::{Value, json};

use super::{Caller, node};

/// The access table of all routes, with a column for each kind of token.
const TOKENS: &str = include_str!("../../http/permissions.txt");
/// The column of callers without a token.
const NO_ROLE: usize = 8;

#[test]
fn a_person_may_do_what_a_token_of_their_role_may() {
    let (node, _place) = node("");
    let ada = Caller::first_admin(&node);
    ada.ok("PUT", "/v1/groups/blue", &json!({"role": "reader", "filter": "team:blue"}));
    let ended = |name: &str, method, path: &str| {
        let person = ada.colleague(&json!({"name": name, "role": "admin"}));
        (if path == "/v1/auth/logout" { &person } else { &ada }).ok(method, path, &json!({}));
        person
    };
    // Each user, the column of the equivalent token, and whether they are signed in.
    let people = [
        (ended("disabled", "POST", "/v1/users/disabled/disable"), 0, false),
        (ended("erased", "DELETE", "/v1/users/erased"), 0, false),
        (ended("gone", "POST", "/v1/auth/logout"), 0, false),
        (ada.colleague(&json!({"name": "no-role"})), NO_ROLE, true),
        (ada.colleague(&json!({"name": "logs", "role": "reader", "classes": ["logs"]})), 1, true),
        (ada.colleague(&json!({"name": "team", "groups": ["blue"]})), 2, true),
        (ada.colleague(&json!({"name": "reader", "role": "reader"})), 3, true),
        (ada.colleague(&json!({"name": "writer", "role": "writer"})), 4, true),
        (ada.colleague(&json!({"name": "team-operator", "role": "operator", "filter": "team:blue"})), 5, true),
        (ada.colleague(&json!({"name": "operator", "role": "operator"})), 6, true),
        (ada.clone(), 7, true),
    ];
    let document = ada.get("/openapi.json");
    let mut routes: Vec<_> = TOKENS.lines().filter_map(|line| line.split_once("  ")).collect();
    let described = document["paths"].as_object().expect("paths").values();
    assert_eq!(routes.len(), described.map(|item| item.as_object().expect("operations").len()).sum::<usize>());
    routes.sort_by_key(|(_, route)| *route == "POST /v1/auth/logout");
    for (marks, route) in routes {
        let (method, path) = route.split_once(' ').expect("a method and a path");
        let is_for_people = document["paths"][path][method.to_lowercase()]["x-role"] == "person";
        let body = if matches!(method, "POST" | "PUT") { json!({}) } else { Value::Null };
        for (n, (person, column, is_signed_in)) in people.iter().enumerate() {
            let may = marks.as_bytes()[2 * column] == b'+' || (is_for_people && *is_signed_in);
            // This would make the node leave the cluster.
            if !(may && path == "/v1/leave") {
                // A subscription belongs to the scope of whoever creates it.
                let path = path.replace("/subscriptions/{name}", &format!("/subscriptions/of-{n}"));
                let status = person.send(method, &path.replace(['{', '}'], ""), &body).status().as_u16();
                assert_eq!(!matches!(status, 401 | 403), may, "{route} by person {n}: {status}");
            }
        }
    }
}
