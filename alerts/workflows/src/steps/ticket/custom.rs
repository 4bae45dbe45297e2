//! Tickets in any API, through requests that the document describes.

use serde_json::Value;
use vigil_model::tree::Options;
use vigil_respond::routing::Secrets;

use super::Ticket;
use crate::document::Scope;
use crate::steps::http::Webhook;
use crate::steps::{Attempt, StepError};
use crate::template::{at_path, text_of};

#[derive(Clone, Debug)]
pub(crate) struct CustomApi {
    pub(super) request: Webhook,
    paths: Paths,
    /// The request that finds the ticket of a run.
    search: Option<Box<(Webhook, Paths)>>,
    /// Whether the server honours `Idempotency-Key`.
    pub(super) is_idempotent: bool,
}

/// Where a response has the ticket, such as `result.0.id`.
#[derive(Clone, Debug)]
struct Paths {
    id: String,
    url: String,
}

impl Paths {
    fn ticket(&self, response: &Value) -> Ticket {
        let text = |path| at_path(response, path).map(text_of).unwrap_or_default();
        Ticket { ignored: Vec::new(), id: text(&self.id), url: text(&self.url) }
    }
}

impl CustomApi {
    pub(super) fn read(options: &mut Options<'_, '_>, scope: &Scope<'_>) -> Option<CustomApi> {
        let path = |written: Option<(_, &str)>, usual: &str| written.map_or(usual, |(_, path)| path).to_owned();
        let request = Webhook::read(options, scope, "POST");
        let paths = Paths { id: path(options.text("id_field"), "id"), url: path(options.text("url_field"), "url") };
        let is_idempotent = options.flag("idempotent", false);
        let search = options.node("find").and_then(|node| {
            let mut find = Options::of(node, "find", options.faults());
            let request = Webhook::read(&mut find, scope, "GET");
            // With a default that does not fit, it would never find anything.
            let paths = Paths { id: path(find.required("id_field"), ""), url: path(find.text("url_field"), "url") };
            find.finish();
            Some(Box::new((request?, paths)))
        });
        Some(CustomApi { request: request?, paths, search, is_idempotent })
    }

    pub(super) fn check(&self, secrets: &Secrets) -> Result<(), StepError> {
        self.request.check(secrets)?;
        self.search.as_deref().map_or(Ok(()), |(request, _)| request.check(secrets))
    }

    pub(super) fn create(&self, attempt: &Attempt<'_>) -> Result<Ticket, StepError> {
        let response = self.request.call(attempt)?;
        // The sign-in page of a proxy has the status 200 too.
        if response.as_str().is_some_and(|text| text.to_ascii_lowercase().contains("<html")) {
            return Err(StepError::Unconfirmed(
                "the response is a web page; check the address and the proxy".to_owned(),
            ));
        }
        Ok(self.paths.ticket(&response))
    }

    pub(super) fn find(&self, attempt: &Attempt<'_>) -> Result<Option<Ticket>, StepError> {
        let Some((request, paths)) = self.search.as_deref() else {
            return Err(StepError::refused("not trying again without `find` or `idempotent: true`"));
        };
        let response = request.call(attempt)?;
        if response.is_string() {
            return Err(StepError::unavailable("the response to `find` is not JSON"));
        }
        let ticket = paths.ticket(&response);
        Ok(if ticket.id.is_empty() { None } else { Some(ticket) })
    }
}
