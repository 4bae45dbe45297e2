//! Whether `/v1/live` names what changes, to those who may see it.

use std::io::{BufRead, BufReader, Lines};

use serde_json::{Value, json};
use vigil_tests::{Cluster, NodeProcess};

use super::{activate_rule, call, node, ok, send};

struct Stream(Lines<BufReader<ureq::BodyReader<'static>>>);

impl Stream {
    fn open(node: &NodeProcess, headers: &[(&str, &str)]) -> Stream {
        let response = send(node, "GET /v1/live", headers, &Value::Null);
        assert_eq!(response.headers()["content-type"], "text/event-stream");
        Stream(BufReader::new(response.into_body().into_reader()).lines())
    }

    /// The topics of the next message; `None` at the end of the stream.
    fn message(&mut self) -> Option<Vec<String>> {
        let mut lines = self.0.by_ref().map(|line| line.expect("the node speaks or ends in time"));
        let data: Value = lines.find_map(|line| serde_json::from_str(line.strip_prefix("data: ")?).ok())?;
        serde_json::from_value(data["changed"].clone()).ok()
    }

    /// Reads up to a message with `topic` and without `but_not`.
    fn skip_to(&mut self, topic: &str, but_not: &str) {
        let has = |topics: &[String], wanted: &str| topics.iter().any(|topic| topic == wanted);
        while self.message().map(|topics| !has(&topics, topic) || has(&topics, but_not)).expect("it goes on") {}
    }
}

#[test]
fn changes_on_one_site_are_named_on_another() {
    let mut cluster = Cluster::start(2);
    let there = cluster.sites[0].node();
    let mut stream = Stream::open(cluster.sites[1].node(), &[]);
    let all = ["incidents", "silences", "rules", "dashboards", "peers", "accounts", "privacy", "documents"];
    assert_eq!(stream.message().expect("the first"), all);

    ok(there, "PUT /v1/dashboards/a", &json!({"dashboard": {"title": "A"}}));
    stream.skip_to("dashboards", "rules");
    activate_rule(there);
    stream.skip_to("rules", "dashboards");
    there.client().ingest("{\"user\":\"root\"}\n");
    // Heartbeats name both.
    stream.skip_to("incidents", "silences");
    ok(there, "POST /v1/privacy/holds", &json!({"name": "case-7"}));
    stream.skip_to("privacy", "rules");
    cluster.sites[0].stop();
    stream.skip_to("peers", "rules");
}

#[test]
fn a_stream_has_the_rights_of_its_token_and_ends_with_it() {
    let (node, _place) = node("", &[]);
    let bearer = |made: Value| format!("Bearer {}", made["secret"].as_str().expect("a secret"));
    let admin = bearer(ok(&node, "POST /v1/tokens", &json!({"name": "admin", "role": "admin"})));
    let as_admin = [("authorization", admin.as_str())];
    let mut of_admin = Stream::open(&node, &as_admin);
    of_admin.message();
    let reader = |name: &str, filter: &str| {
        let order = json!({"name": name, "role": "reader", "filter": filter});
        Stream::open(&node, &[("authorization", &bearer(call(&node, "POST /v1/tokens", &as_admin, &order).json()))])
    };
    let mut of_reader = reader("reader", "");
    let mut of_team = reader("team", "team:blue");
    of_admin.skip_to("accounts", "rules");
    assert_eq!(of_team.message().expect("the first"), ["dashboards"]);
    assert_eq!(of_reader.message().expect("the first"), ["incidents", "silences", "rules", "dashboards", "documents"]);

    call(&node, "PUT /v1/dashboards/a", &as_admin, &json!({"dashboard": {"title": "A"}}));
    of_reader.skip_to("dashboards", "accounts");
    call(&node, "DELETE /v1/tokens/team", &as_admin, &Value::Null);
    while let Some(topics) = of_team.message() {
        assert_eq!(topics, ["dashboards"]);
    }
}
