//! The REST APIs of Jira (version 2, which Cloud and Data Center share), GitHub and GitLab.

use std::collections::BTreeSet;

use data_encoding::BASE64;
use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_model::tree::Options;
use vigil_respond::channel::Request;
use vigil_respond::routing::Secrets;

use super::{Ticket, mark};
use crate::document::required;
use crate::steps::http::{Origin, exchange, read_secret};
use crate::steps::{Attempt, StepError};
use crate::template::{Syntax, text_of, url_encoded};

const PAGE_ITEMS: usize = 100;
const PAGES_MAX: usize = 20;
const RESOLUTION: &str = "resolution";
/// What the address of Jira's gateway has, through which scoped tokens work.
const JIRA_GATEWAY: &str = "/ex/jira/";
/// How long before the start of a run its ticket is looked for. Clocks differ, and another site may have begun earlier.
const LOOK_BACK_SECONDS: i64 = 3_600;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Product {
    Jira,
    GitHub,
    GitLab,
}

/// A project in a tracker.
#[derive(Clone, Debug)]
pub(super) struct Tracker {
    pub(super) product: Product,
    /// Without a trailing slash.
    url: String,
    project: String,
    /// The name of the secret.
    token: String,
    /// Jira Cloud takes an API token with its user. Data Center takes a personal token alone.
    user: Option<String>,
    issue_type: String,
}

pub(super) struct Draft {
    pub(super) title: String,
    pub(super) text: String,
    pub(super) labels: Vec<String>,
    /// An object with further fields of the tracker.
    pub(super) fields: Value,
}

impl Tracker {
    pub(super) fn read(product: Product, options: &mut Options<'_, '_>) -> Option<Tracker> {
        let base =
            |url: &str| Origin::of(url).map(|_| url.trim_end_matches('/').trim_end_matches("/api/v4").to_owned());
        let url = match product {
            Product::Jira => required(options, "url", base),
            Product::GitHub => options.read("url", base).or(Some("https://api.github.com".to_owned())),
            Product::GitLab => options.read("url", base).or(Some("https://gitlab.com".to_owned())),
        };
        let project = required(options, "project", |project| {
            let is_part = |part: &str| !part.trim_matches('.').is_empty() && url_encoded(part) == part;
            let has_its_parts = product != Product::GitHub || project.split('/').count() == 2;
            let is_valid = has_its_parts && project.split('/').all(is_part);
            is_valid.then(|| project.to_owned()).ok_or("expected a key such as OPS for Jira, and otherwise OWNER/NAME")
        });
        let token = read_secret(options, "token");
        if token.is_none() {
            options.fault(options.at(), "`token: {secret: NAME}` is missing");
        }
        let mut of_jira =
            |key| if product == Product::Jira { options.text(key).map(|(_, text)| text.to_owned()) } else { None };
        let user = of_jira("user");
        let issue_type = of_jira("issue_type").unwrap_or_else(|| "Task".to_owned());
        Some(Tracker { product, url: url?, project: project?, token: token?, user, issue_type })
    }

    pub(super) fn syntax(&self) -> Syntax {
        if self.product == Product::Jira { Syntax::JiraWiki } else { Syntax::Markdown }
    }

    pub(super) fn token<'s>(&self, secrets: &'s Secrets) -> Result<&'s str, StepError> {
        Origin::of(&self.url)?.secret(&self.token, secrets)
    }

    /// Builds the request that creates a ticket.
    pub(super) fn creation(&self, draft: Draft, attempt: &Attempt<'_>) -> Result<Request, StepError> {
        let Draft { title, text, mut labels, mut fields } = draft;
        labels.extend(fields["labels"].as_array().into_iter().flatten().map(text_of));
        labels.extend(fields["labels"].as_str().map(str::to_owned));
        match self.product {
            Product::Jira => {
                // Only a label can be searched for exactly.
                labels.push(mark(attempt));
                fields["project"] = json!({ "key": self.project });
                fields["issuetype"] = json!({ "name": self.issue_type });
                fields["summary"] = json!(title);
                fields["description"] = json!(text);
                fields["labels"] = json!(labels);
                fields = json!({ "fields": fields });
            }
            Product::GitHub => {
                fields["title"] = json!(title);
                fields["body"] = json!(text);
                fields["labels"] = json!(labels);
            }
            Product::GitLab => {
                fields["title"] = json!(title);
                fields["description"] = json!(text);
                fields["labels"] = json!(labels.join(","));
            }
        }
        self.request("POST", &self.issues(), Some(&fields), attempt)
    }

    pub(super) fn create(&self, creation: &Request, attempt: &Attempt<'_>) -> Result<Ticket, StepError> {
        let issue = exchange(attempt, creation)?.content(creation)?;
        let no_ticket = || StepError::Unconfirmed(format!("{} did not answer with a ticket", self.url));
        let ticket = self.ticket(&issue, attempt).ok_or_else(no_ticket)?;
        Ok(Ticket {
            ignored: self.ignored(&serde_json::from_slice(&creation.body).unwrap_or_default(), &issue),
            ..ticket
        })
    }

    /// Returns the fields that GitHub has dropped, as it does without an error if the user lacks push access.
    fn ignored(&self, sent: &Value, issue: &Value) -> Vec<&'static str> {
        let names = |list: &Value| -> BTreeSet<String> {
            let items = list.as_array().into_iter().flatten();
            items.map(|item| text_of(item.get("login").or(item.get("name")).unwrap_or(item)).to_lowercase()).collect()
        };
        let is_ignored = |field: &&str| match (&sent[*field], &issue[*field]) {
            (Value::Null, _) => false,
            (list @ Value::Array(_), got) => !names(list).is_subset(&names(got)),
            (Value::String(wanted), Value::String(got)) => wanted != got,
            (_, got) => got.is_null(),
        };
        match self.product {
            Product::GitHub => ["labels", "assignees", "milestone", "state"].into_iter().filter(is_ignored).collect(),
            Product::Jira | Product::GitLab => Vec::new(),
        }
    }

    /// Looks for the ticket of this step. The search of GitHub and GitLab lags, so their plain lists are read.
    pub(super) fn find(&self, attempt: &Attempt<'_>) -> Result<Option<Ticket>, StepError> {
        let issues = self.issues();
        let since = since(attempt);
        let issue = match self.product {
            Product::Jira => self.search_jira(attempt)?,
            Product::GitHub => self.find_marked(&format!("{issues}?state=all&since={since}"), "body", attempt)?,
            Product::GitLab => {
                self.find_marked(&format!("{issues}?scope=all&created_after={since}"), "description", attempt)?
            }
        };
        issue.map(|issue| self.ticket(&issue, attempt).ok_or_else(|| self.unexpected())).transpose()
    }

    fn search_jira(&self, attempt: &Attempt<'_>) -> Result<Option<Value>, StepError> {
        let jql = url_encoded(&format!("labels = \"{}\"", mark(attempt)));
        let path = |endpoint: &str| format!("/rest/api/2/{endpoint}?jql={jql}&fields=key,summary&maxResults=1");
        // Cloud has replaced `search`, and Data Center has nothing else.
        let found = match self.call("GET", &path("search/jql"), None, attempt) {
            Err(StepError::Refused(_)) => self.call("GET", &path("search"), None, attempt),
            other => other,
        };
        Ok(found?["issues"].as_array().ok_or_else(|| self.unexpected())?.first().cloned())
    }

    /// Reads a list until an item has the mark of this step in `field`.
    fn find_marked(&self, list: &str, field: &str, attempt: &Attempt<'_>) -> Result<Option<Value>, StepError> {
        let mark = mark(attempt);
        for page in 0..PAGES_MAX {
            let paging = match self.product {
                Product::Jira => format!("maxResults={PAGE_ITEMS}&startAt={}", page * PAGE_ITEMS),
                Product::GitHub | Product::GitLab => format!("per_page={PAGE_ITEMS}&page={}", page + 1),
            };
            let response = self.call("GET", &format!("{list}&{paging}"), None, attempt)?;
            let items = response.get("comments").unwrap_or(&response).as_array().ok_or_else(|| self.unexpected())?;
            let found = items.iter().find(|item| text_of(&item[field]).contains(&mark));
            if found.is_some() || items.len() < PAGE_ITEMS {
                return Ok(found.cloned());
            }
        }
        Err(StepError::Refused(format!("{} has too many recent items to look through", self.url)))
    }

    pub(super) fn comment(&self, id: &str, text: &str, attempt: &Attempt<'_>) -> Result<(), StepError> {
        self.call("POST", &self.comments(id), Some(&json!({ "body": text })), attempt).map(drop)
    }

    pub(super) fn find_comment(&self, id: &str, attempt: &Attempt<'_>) -> Result<Option<Value>, StepError> {
        let recent = match self.product {
            Product::Jira => "orderBy=-created".to_owned(),
            Product::GitHub => format!("since={}", since(attempt)),
            Product::GitLab => "sort=desc".to_owned(),
        };
        self.find_marked(&format!("{}?{recent}", self.comments(id)), "body", attempt)
    }

    /// Changes fields and the state, and returns the fields that the tracker has ignored.
    pub(super) fn update(
        &self,
        id: &str,
        fields: Option<Value>,
        state: Option<&str>,
        attempt: &Attempt<'_>,
    ) -> Result<Vec<&'static str>, StepError> {
        let mut fields = fields.unwrap_or_else(|| json!({}));
        let mut all_fields = fields.clone();
        let mut transition = None;
        match (self.product, state) {
            (_, None) => {}
            (Product::GitHub, Some(state)) => fields["state"] = json!(state),
            (Product::GitLab, Some(state)) => {
                fields["state_event"] = json!(if state == "closed" { "close" } else { "reopen" })
            }
            (Product::Jira, Some(state)) => transition = Some(self.transition(id, state, &mut fields, attempt)),
        }
        // First, since Jira may allow no edit of a closed ticket.
        let is_edited = fields != json!({});
        let ignored = if is_edited { self.edit(id, &fields, attempt)? } else { Vec::new() };
        if let (Some(Err(StepError::Refused(_))), Some(state), true) = (&transition, state, is_edited) {
            // The edit may have met a condition of the transition.
            transition = Some(self.transition(id, state, &mut all_fields, attempt));
        }
        if let Some(body) = transition.transpose()?.flatten() {
            self.call("POST", &format!("{}/transitions", self.issue(id)), Some(&body), attempt)?;
        }
        Ok(ignored)
    }

    fn edit(&self, id: &str, fields: &Value, attempt: &Attempt<'_>) -> Result<Vec<&'static str>, StepError> {
        let (method, body) = match self.product {
            Product::Jira => ("PUT", &json!({ "fields": fields })),
            Product::GitHub => ("PATCH", fields),
            Product::GitLab => ("PUT", fields),
        };
        Ok(self.ignored(fields, &self.call(method, &self.issue(id), Some(body), attempt)?))
    }

    /// Returns the request for a transition, unless the ticket is in that state. It takes those of `fields` that belong
    /// to the transition.
    ///
    /// Each Jira project has statuses of its own. `open` and `closed` also stand for their categories.
    fn transition(
        &self,
        id: &str,
        state: &str,
        fields: &mut Value,
        attempt: &Attempt<'_>,
    ) -> Result<Option<Value>, StepError> {
        // Without a transition, the ticket keeps its own.
        let resolution = fields.as_object_mut().and_then(|fields| fields.remove(RESOLUTION));
        let has_name = |item: &Value, name: &str| text_of(&item["name"]).eq_ignore_ascii_case(name);
        let is_in_category = |status: &Value| {
            matches!(
                (state, status["statusCategory"]["key"].as_str()),
                ("closed", Some("done")) | ("open", Some("new"))
            )
        };
        let issue = self.call("GET", &format!("{}?fields=status", self.issue(id)), None, attempt)?;
        let status = &issue["fields"]["status"];
        if has_name(status, state) {
            return Ok(None);
        }
        let path = format!("{}/transitions?expand=transitions.fields", self.issue(id));
        let response = self.call("GET", &path, None, attempt)?;
        let offered = response["transitions"].as_array().ok_or_else(|| self.unexpected())?;
        let named = offered.iter().find(|it| has_name(it, state) || has_name(&it["to"], state));
        // A person who has closed it has also chosen how.
        if named.is_none() && is_in_category(status) {
            return Ok(None);
        }
        // The category of `Done` also has statuses such as `Rejected`.
        let is_usual = |status: &Value| ["done", "resolved"].iter().any(|name| has_name(status, name));
        let fitting = offered.iter().filter(|it| is_in_category(&it["to"])).min_by_key(|it| !is_usual(&it["to"]));
        if let Some(transition) = named.or(fitting) {
            if let Some(resolution) = resolution {
                fields[RESOLUTION] = resolution;
            }
            return Ok(Some(transition_request(transition, fields)));
        }
        let names: Vec<String> = offered.iter().map(|it| text_of(&it["name"])).collect();
        Err(StepError::Refused(format!("{id} has no transition to `{state}`; there are: {}", names.join(", "))))
    }

    fn issues(&self) -> String {
        match self.product {
            Product::Jira => "/rest/api/2/issue".to_owned(),
            Product::GitHub => format!("/repos/{}/issues", self.project),
            Product::GitLab => format!("/api/v4/projects/{}/issues", url_encoded(&self.project)),
        }
    }

    fn issue(&self, id: &str) -> String {
        format!("{}/{}", self.issues(), url_encoded(id))
    }

    fn comments(&self, id: &str) -> String {
        let name = match self.product {
            Product::Jira => "comment",
            Product::GitHub => "comments",
            Product::GitLab => "notes",
        };
        format!("{}/{name}", self.issue(id))
    }

    fn ticket(&self, issue: &Value, attempt: &Attempt<'_>) -> Option<Ticket> {
        let (id, url) = match self.product {
            Product::Jira => {
                let key = issue["key"].as_str()?;
                (key.to_owned(), format!("{}/browse/{}", self.jira_site(attempt), url_encoded(key)))
            }
            Product::GitHub => (issue["number"].as_u64()?.to_string(), text_of(&issue["html_url"])),
            Product::GitLab => (issue["iid"].as_u64()?.to_string(), text_of(&issue["web_url"])),
        };
        Some(Ticket { id, url, ignored: Vec::new() })
    }

    /// Returns the address at which people open Jira. Its gateway serves only the API.
    fn jira_site(&self, attempt: &Attempt<'_>) -> String {
        let ask = || self.call("GET", "/rest/api/2/serverInfo", None, attempt).unwrap_or_default();
        let info = if self.url.contains(JIRA_GATEWAY) { ask() } else { Value::Null };
        info["baseUrl"].as_str().unwrap_or(&self.url).trim_end_matches('/').to_owned()
    }

    fn request(
        &self,
        method: &'static str,
        path: &str,
        body: Option<&Value>,
        attempt: &Attempt<'_>,
    ) -> Result<Request, StepError> {
        let token = self.token(&attempt.routing.secrets)?;
        let credential = match (self.product, &self.user) {
            (Product::GitLab, _) => ("private-token", token.to_owned()),
            (_, Some(user)) => {
                ("authorization", format!("Basic {}", BASE64.encode(format!("{user}:{token}").as_bytes())))
            }
            (_, None) => ("authorization", format!("Bearer {token}")),
        };
        let accept = if self.product == Product::GitHub { "application/vnd.github+json" } else { "application/json" };
        let headers = [credential, ("accept", accept.to_owned()), ("content-type", "application/json".to_owned())];
        Ok(Request {
            method,
            url: format!("{}{path}", self.url),
            headers: headers.map(|(name, value)| (name.to_owned(), value)).into(),
            body: body.map(|body| body.to_string().into_bytes()).unwrap_or_default(),
        })
    }

    fn call(
        &self,
        method: &'static str,
        path: &str,
        body: Option<&Value>,
        attempt: &Attempt<'_>,
    ) -> Result<Value, StepError> {
        let request = self.request(method, path, body, attempt)?;
        match exchange(attempt, &request)?.content(&request)? {
            // Such as the sign-in page of a proxy.
            Value::String(text) if !text.trim().is_empty() => Err(self.unexpected()),
            content => Ok(content),
        }
    }

    fn unexpected(&self) -> StepError {
        StepError::unavailable(format!("{} does not answer like {:?}", self.url, self.product))
    }
}

/// Moves the fields on a transition's screen into its request, and chooses a resolution if one is required.
fn transition_request(transition: &Value, fields: &mut Value) -> Value {
    let mut body = json!({ "transition": { "id": transition["id"] } });
    for (name, field) in transition["fields"].as_object().into_iter().flatten() {
        let given = fields.as_object_mut().and_then(|fields| fields.remove(name));
        let needs_resolution = name == RESOLUTION && field["required"] == true;
        if let Some(value) = given.or_else(|| usual_resolution(field).filter(|_| needs_resolution)) {
            body["fields"][name] = value;
        }
    }
    body
}

fn usual_resolution(field: &Value) -> Option<Value> {
    let names = field["allowedValues"].as_array()?.iter().filter_map(|value| value["name"].as_str());
    let name = names.min_by_key(|name| !["Done", "Fixed", "Resolved"].contains(name))?;
    Some(json!({ "name": name }))
}

fn since(attempt: &Attempt<'_>) -> String {
    let seconds = attempt.job.started.millis() / 1_000 - LOOK_BACK_SECONDS;
    url_encoded(&Timestamp::from_millis(seconds * 1_000).to_string())
}
