//! `/select/logsql/query`: streams events one per line, newest first, until the end or a disconnect.

use std::io;
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::stream;
use vigil_index::limits::ANSWER_ROWS_MAX;
use vigil_index::{Reservation, Row};
use vigil_query::Pipe;

use super::args::Args;
use super::refused::Refused;
use super::{query_parameters, range_parameters};
use crate::app::App;
use crate::audit::searches::Exported;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::routes::query::Pager;
use crate::schemas::Operation;
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};

/// Approximate size of each response chunk.
const CHUNK_BYTES: usize = 64 * 1024;

pub(super) fn routes(api: &mut Routes) {
    api.get("/select/logsql/query", Need::Read, query, |op| {
        op.id("logsqlQuery").summary("VictoriaLogs: search");
        op.details(
            "The response is streamed, and closing the connection cancels the query. An error after the first bytes \
             aborts the response.",
        );
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.query("limit").integer().min(0).about("Return only this many of the newest rows; unlimited by default");
        op.with(lines_response);
        op.responses(&[400, 429, 503], plain_error);
    });
    api.post("/select/logsql/query", Need::Read, query, |op| {
        op.id("logsqlQueryByPost").summary("VictoriaLogs: search (parameters in the body)");
        op.with(lines_response);
        op.responses(&[400, 429, 503], plain_error);
    });
}

fn lines_response(op: &mut Operation) {
    op.response(200)
        .about("One flat object per line, newest first; all values are strings")
        .media("application/stream+json");
}

/// Streams the result. Nothing is prefetched, so a client disconnect ends the query.
async fn query(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let limit = args.limit()?;
    let permitted = args.lowered([]).permitted([])?;
    let reduces = |pipe: &Pipe| matches!(pipe, Pipe::Limit(_) | Pipe::Stats(_) | Pipe::Top(_));
    let is_reduced = permitted.query().pipes.iter().any(reduces);
    let pager = Pager::new(permitted, args.parsed.reference_time, limit).with_large_pages(&args.app);
    let memory = args.app.backend.search().supervise_query().reserve(0);
    let mut writer = Writer { args, pager, rows: Vec::new().into_iter(), memory, headers: Headers::Pending };
    // Fetch the first page up front, so that an immediate failure gets an error status.
    writer.next_page().await?;
    writer.headers = if writer.args.gaps.warnings().is_empty() { Headers::Complete } else { Headers::Incomplete };
    let is_small = is_reduced && writer.pager.is_done() && writer.rows.len() < ANSWER_ROWS_MAX;
    let pieces = stream::try_unfold(writer, Writer::piece);
    let mut response = ([(header::CONTENT_TYPE, "application/stream+json")], Body::from_stream(pieces)).into_response();
    if !is_small && limit.is_none_or(|limit| limit >= ANSWER_ROWS_MAX as u64) {
        response.extensions_mut().insert(Exported);
    }
    Ok(response)
}

struct Writer {
    args: Args,
    pager: Pager,
    rows: std::vec::IntoIter<Row>,
    /// Accounts for the page while the client reads it.
    memory: Reservation,
    headers: Headers,
}

/// What the response's headers have said about the result.
#[derive(PartialEq)]
enum Headers {
    Pending,
    Complete,
    Incomplete,
}

impl Writer {
    /// Fetches the next rows. Returns whether there was another page.
    async fn next_page(&mut self) -> Result<bool, Failure> {
        self.memory.set(0);
        let Some(mut page) = self.pager.next(&self.args.app, self.args.deadline).await? else { return Ok(false) };
        if page.answer.is_resumable {
            // A page that has used up `query.max_bytes` is continued by the next.
            page.answer.partial_reason = None;
            page.answer.complete = page.answer.problem_count == 0;
        }
        self.args.check(&page)?;
        if self.headers == Headers::Complete {
            // It is too late to warn of a gap.
            self.args.refuse_part(self.args.gaps.warnings().first())?;
        }
        self.memory.set(page.answer.rows.iter().map(Row::size).sum());
        self.rows = page.answer.rows.into_iter();
        Ok(true)
    }

    /// Returns the next chunk. An error aborts the response, so that it cannot be mistaken for complete.
    async fn piece(mut self) -> io::Result<Option<(Bytes, Writer)>> {
        self.memory.supervisor().check().map_err(|error| broken(error.into()))?;
        let mut out = Vec::new();
        while out.len() < CHUNK_BYTES {
            match self.rows.next() {
                Some(row) => row.write_flat_line(&mut out),
                // Send buffered output before fetching the next page.
                None if !out.is_empty() => break,
                None => {
                    if !self.next_page().await.map_err(broken)? {
                        return Ok(None);
                    }
                }
            }
        }
        Ok(Some((Bytes::from(out), self)))
    }
}

fn broken(failure: Failure) -> io::Error {
    tracing::warn!(%failure, "a query response was aborted");
    io::Error::other(failure.message())
}
