//! What the simulated members talk to: three trackers, receivers and an executor.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_model::{IncidentId, NodeId};
use vigil_query::Query;
use vigil_respond::channel::Request;
use vigil_respond::{Labels, Notice, Outcome};
use vigil_workflows::Subject;
use vigil_workflows::steps::{ActionOrder, NoResponse, Response, Rows, Services, Site, StepError};

/// Milliseconds after which a search finds a new ticket.
const SEARCH_LAG: i64 = 8_000;
/// Milliseconds for which the receiver `down` is.
const DOWN_FOR: i64 = 900_000;

/// What goes wrong with a `POST`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Mishap {
    /// It has its effect, but the response is lost.
    Timeout,
    /// It has its effect, and a gateway answers 502.
    BadGateway,
    /// It has no effect, and no response.
    Lost,
    Status(u16),
    /// It has no effect, and this response.
    Response(u16, &'static str),
}

#[derive(Default)]
pub(crate) struct Outside {
    /// Milliseconds since the start.
    pub(crate) clock: Cell<i64>,
    pub(crate) mishaps: RefCell<VecDeque<Mishap>>,
    /// A line for everything that had an effect.
    pub(crate) effects: RefCell<Vec<String>>,
    hung_at: Cell<Option<i64>>,
    /// Further milliseconds after which a search finds a new ticket.
    pub(crate) extra_lag: i64,
    /// What a query counts beyond its usual 12 hits.
    pub(crate) extra_hits: u64,
    pub(crate) has_restricted_author: bool,
    /// The level of the last requested action.
    pub(crate) level: Cell<Option<vigil_actions::Level>>,
    /// The time, URL and body of what was posted.
    posted: RefCell<Vec<(i64, String, Value)>>,
}

impl Outside {
    pub(crate) fn count(&self, text: &str) -> usize {
        self.effects.borrow().iter().filter(|effect| effect.contains(text)).count()
    }

    fn note(&self, effect: String) {
        self.effects.borrow_mut().push(effect);
    }

    fn get(&self, url: &str) -> Value {
        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        let posted = self.posted.borrow();
        let visible = posted.iter().filter(|(at, ..)| at + SEARCH_LAG + self.extra_lag <= self.clock.get());
        if path.ends_with("/search/jql") {
            let is_asked_for =
                |issue: &&Value| issue["fields"]["labels"][0].as_str().is_some_and(|it| query.contains(it));
            return json!({ "issues": visible.map(|(.., issue)| issue).filter(is_asked_for).collect::<Vec<_>>() });
        }
        if path.ends_with("/transitions") {
            let to = |id, name, status| json!({ "id": id, "name": name, "to": { "name": status, "statusCategory": { "key": "done" } } });
            let mut close = to("41", "Close", "Archived");
            if query.contains("expand=transitions.fields") {
                close["fields"]["resolution"] =
                    json!({ "required": true, "allowedValues": [{ "name": "Duplicate" }, { "name": "Done" }] });
            }
            return json!({ "transitions": [to("21", "Reject", "Rejected"), to("31", "Finish", "Done"), close] });
        }
        if path.ends_with("/serverInfo") {
            return json!({ "baseUrl": "https://acme.example" });
        }
        let items: Value = visible.filter(|(_, to, _)| to == path).map(|(.., item)| item.clone()).collect();
        if path.ends_with("/comment") { json!({ "comments": items }) } else { items }
    }

    fn write(&self, request: &Request) -> Value {
        let mut item: Value = serde_json::from_slice(&request.body).expect("JSON");
        self.note(format!("{} {} {item}", request.method, request.url));
        item["key"] = json!("OPS-7");
        item["number"] = json!(7);
        item["iid"] = json!(7);
        item["id"] = json!(7001);
        item["echo"] = json!(request.headers);
        self.posted.borrow_mut().push((self.clock.get(), request.url.clone(), item.clone()));
        item
    }
}

impl Services for Outside {
    fn http(&self, request: &Request) -> Result<Response, NoResponse> {
        let respond = |status, body: Value| Ok(Response { status, retry_after: None, body: body.to_string().into() });
        if request.method == "GET" {
            return respond(200, self.get(&request.url));
        }
        let timeout = Err(NoResponse { why: "timeout".to_owned(), may_have_arrived: true });
        match self.mishaps.borrow_mut().pop_front() {
            None => respond(201, self.write(request)),
            Some(Mishap::Response(status, body)) => Ok(Response { status, retry_after: None, body: body.into() }),
            Some(Mishap::Lost) => timeout,
            Some(Mishap::Status(status)) => respond(status, json!({ "message": "no" })),
            Some(Mishap::BadGateway) => {
                self.write(request);
                respond(502, Value::Null)
            }
            Some(Mishap::Timeout) => {
                self.write(request);
                timeout
            }
        }
    }

    fn notify(&self, channel: &str, notice: Notice, _: Option<&str>) -> (Option<String>, Outcome) {
        // It hangs, and leaves no time for the rest of the attempt.
        if channel == "down" && self.clock.get() < DOWN_FOR {
            self.hung_at.set(Some(self.clock.get()));
        }
        if self.hung_at.get() == Some(self.clock.get()) {
            return (Some(channel.to_owned()), Outcome::Failed(None, "timeout".to_owned()));
        }
        self.note(format!("{} to {}: {}", notice.status, notice.address.as_deref().unwrap_or(channel), notice.title));
        (Some(channel.to_owned()), Outcome::Delivered(String::new()))
    }

    fn refer(&self, _: IncidentId, _: &str) -> Result<(), StepError> {
        Err(StepError::refused("there are no policies here"))
    }

    fn has_restricted_author(&self, _: &Subject) -> bool {
        self.has_restricted_author
    }

    fn members_at(&self, _: &[Site], _: &Subject) -> Result<Vec<NodeId>, StepError> {
        Err(StepError::refused("there are no sites here"))
    }

    fn start_drill(&self, _: String, _: Labels, _: Duration) -> Result<IncidentId, StepError> {
        Err(StepError::refused("there are no routes here"))
    }

    fn query(&self, _: Query, _: usize) -> Result<Rows, StepError> {
        Ok(Rows { rows: vec![json!({ "hits": 12 + self.extra_hits })], caveat: None })
    }

    fn weekly_report(&self) -> Result<Notice, StepError> {
        Ok(Notice::default())
    }

    fn plan_action(&self, _: ActionOrder) -> Result<String, StepError> {
        Ok("a plan".to_owned())
    }

    fn request_action(&self, order: ActionOrder) -> Result<String, StepError> {
        self.level.set(Some(order.level));
        if order.level > vigil_actions::Level::Simulate {
            self.note(format!("{} {}", order.verb, order.target));
        }

        Ok(order.target)
    }

    fn revert_action(&self, ids: &str) -> Result<(), StepError> {
        self.note(format!("revert {ids}"));
        Ok(())
    }
}
