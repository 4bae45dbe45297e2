//! Tests that only administrators see the filters of legal holds.

use serde_json::json;
use vigil_tests::eventually;

use crate::inputs::Node;

#[test]
fn no_route_shows_a_filter_or_its_key_below_the_admin_role() {
    let node = Node::start("");
    for (name, clear_text) in [("clear", true), ("encrypted", false)] {
        let hold = json!({"name": name, "filter": "user:=mallory", "clear_text": clear_text});
        assert_eq!(node.post("", "/v1/privacy/holds", &hold.to_string()).status, 200);
    }
    let find_records = || node.rows("", "control", "control.kind:=hold.place");
    eventually("both holds are found", || find_records().len() == 2);
    let records = find_records();
    let admin = node.first_admin();
    assert_eq!(node.get(&admin, "/v1/privacy/holds", &[]).json()["holds"][1]["filter"], "user:=mallory");

    let classes = ["control", "audit", "findings", "logs"];
    for role in ["reader", "operator"] {
        let token = node.token(&admin, &json!({"name": role, "role": role, "classes": classes}));
        let holds = node.get(&token, "/v1/privacy/holds", &[]);
        assert_eq!(holds.json()["holds"][0]["filter"], "(needs the admin role)", "{}", holds.text);

        let mut shown = vec![holds.text];
        for class in ["control", "audit"] {
            for query in ["*", "* | context before 5 after 5", "* | facets", "* | union (*)"] {
                shown.push(json!(node.rows(&token, class, query)).to_string());
            }
        }
        for record in &records {
            let id = record["_id"].as_str().expect("an id");
            assert_eq!(node.get(&token, &format!("/v1/events/{id}"), &[]).status, 404);
            assert_eq!(node.get(&token, &format!("/v1/audit/proof/{id}"), &[]).status, 404);
        }
        for text in shown {
            assert!(!text.contains("mallory") && !text.contains(") encrypted "), "{text}");
        }
        assert!(node.rows(&token, "control", "mallory").is_empty(), "a guess is not confirmed");
    }
}
