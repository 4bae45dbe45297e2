//! Queries, page by page.

use std::sync::Arc;

use serde_json::{Value, json};
use ureq::http::Method;

use crate::Error;
use crate::connection::Connection;
use crate::types::QueryAnswer;

/// What a query reads.
#[derive(Clone, Debug, Default)]
pub struct QueryOptions {
    /// The start of the time range, as in `-1h` or RFC 3339.
    pub from: Option<String>,
    pub to: Option<String>,
    /// The default is `logs`.
    pub class: Option<String>,
    /// The default is 1,000 rows.
    pub page_size: Option<u32>,
    /// Also reads cold storage.
    pub archive: bool,
    /// Yields a page that may lack events, instead of [`Error::Incomplete`].
    pub allow_incomplete: bool,
}

/// The pages of a query. An error is the last item.
#[must_use = "nothing is queried until the pages are read"]
pub struct Pages {
    connection: Arc<Connection>,
    next_request: Option<Value>,
    allow_incomplete: bool,
}

impl Pages {
    pub(crate) fn new(connection: Arc<Connection>, query: &str, options: QueryOptions) -> Pages {
        let QueryOptions { from, to, class, page_size, archive, allow_incomplete } = options;
        let limit = page_size.unwrap_or(1000);
        let request = json!({"q": query, "from": from, "to": to, "class": class, "limit": limit, "archive": archive});
        Pages { connection, next_request: Some(request), allow_incomplete }
    }

    fn fetch(&mut self, mut request: Value) -> Result<QueryAnswer, Error> {
        let page: QueryAnswer = self.connection.call(Method::POST, "/v1/query", request.clone())?;
        if !page.complete && !self.allow_incomplete {
            return Err(Error::Incomplete(Box::new(page)));
        }
        if let Some(cursor) = &page.cursor {
            request["cursor"] = json!(cursor);
            self.next_request = Some(request);
        }
        Ok(page)
    }
}

impl Iterator for Pages {
    type Item = Result<QueryAnswer, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        let request = self.next_request.take()?;
        Some(self.fetch(request))
    }
}
