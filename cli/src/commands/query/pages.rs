//! Fetches a query result page by page.

use serde_json::{Map, Value, json};
use vigil_client::{Client, Exit, Failure};
use vigil_index::limits::ANSWER_ROWS_MAX;

use super::response::Answer;
use crate::args::query::QuerySelection;

/// Repeats a query with its cursor until enough rows have arrived.
pub(crate) struct Pages<'a> {
    client: &'a Client,
    question: &'a QuerySelection,
    cursor: Option<String>,
    /// Number of rows still wanted; 0 after the last page.
    wanted: usize,
    explain: bool,
    archive: bool,
    /// Whether the rows are saved to a file, which the node may record in its audit log.
    is_export: bool,
    /// Fetch a single page, whose size is set by the query or by the node's default.
    usual: bool,
}

impl<'a> Pages<'a> {
    /// Creates a pager for up to `wanted` rows, starting at `cursor`.
    pub(crate) fn new(
        client: &'a Client,
        question: &'a QuerySelection,
        wanted: usize,
        cursor: Option<String>,
    ) -> Pages<'a> {
        Pages { client, question, cursor, wanted, explain: false, archive: false, is_export: false, usual: false }
    }

    /// Also requests an explanation of the query plan.
    #[must_use]
    pub(crate) fn explained(self, explain: bool) -> Pages<'a> {
        Pages { explain, ..self }
    }

    /// Also requests data that is only in cold storage.
    #[must_use]
    pub(crate) fn archived(self, archive: bool) -> Pages<'a> {
        Pages { archive, ..self }
    }

    /// Tells the node that this is an export.
    #[must_use]
    pub(crate) fn for_export(self) -> Pages<'a> {
        Pages { is_export: true, ..self }
    }

    /// Sends no row limit, since the query may have its own.
    #[must_use]
    pub(crate) fn usual(self, usual: bool) -> Pages<'a> {
        Pages { usual, ..self }
    }

    /// Fetches the next page, or returns `None` after the last.
    pub(crate) fn next(&mut self) -> Result<Option<Answer>, Failure> {
        Ok(self.next_with_bytes()?.map(|(answer, _)| answer))
    }

    /// Returns whether the last page has been fetched.
    pub(crate) fn is_done(&self) -> bool {
        self.wanted == 0
    }

    /// Fetches the next page, together with the raw response.
    pub(crate) fn next_with_bytes(&mut self) -> Result<Option<(Answer, Vec<u8>)>, Failure> {
        if self.is_done() {
            return Ok(None);
        }
        let bytes = self.bytes()?;
        let answer = Answer::parse(&bytes)?;
        self.wanted = self.wanted.saturating_sub(answer.rows.len());
        self.cursor.clone_from(&answer.cursor);
        if self.cursor.is_none() || self.usual {
            self.wanted = 0;
        }
        Ok(Some((answer, bytes)))
    }

    fn bytes(&self) -> Result<Vec<u8>, Failure> {
        let named = self.question.parameters().into_iter();
        let mut body: Map<String, Value> = named.map(|(name, value)| (name.to_owned(), value.into())).collect();
        if !self.usual {
            body.insert("limit".into(), self.wanted.min(ANSWER_ROWS_MAX).into());
        }
        body.insert("format".into(), "json".into());
        body.insert("cursor".into(), json!(self.cursor));
        if self.explain {
            body.insert("explain".into(), true.into());
        }
        if self.archive {
            body.insert("archive".into(), true.into());
        }
        let body = Value::Object(body).to_string();
        let mut headers = vec![("content-type", "application/json")];
        headers.extend(self.is_export.then_some(("x-vigil-purpose", "export")));
        let reply = self.client.post("/v1/query", &[], &headers, body.as_bytes());
        let reply = reply.map_err(|why| self.client.failure(&why))?;
        if Exit::of_status(reply.status) == Exit::Ok { Ok(reply.body) } else { Err(reply.refused()) }
    }
}
