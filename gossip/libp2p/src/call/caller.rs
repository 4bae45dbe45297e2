//! The end of a call that sends the request and reads the replies.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::OwnedSemaphorePermit;
use vigil_model::NodeId;

use super::CallStream;
use super::parts::{self, PARTS_PER_ACKNOWLEDGEMENT, Tag};
use crate::accept::halves;
use crate::frames::FrameWriter;
use crate::limits::{CALL_REPLY_BYTES_MAX, CALL_REQUEST_BYTES_MAX, CALL_STREAMS_IDLE_MAX};
use crate::lock::lock;
use crate::registry::OpenLink;
use crate::shared::Shared;
use crate::types::StreamError;

/// For this long after the start, a call waits for its link, because the first dials are still under way.
const FIRST_DIALS: Duration = Duration::from_secs(3);

/// Why a call failed. The texts complete a sentence that names the member.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum CallError {
    /// There is no link to the member.
    #[error("is not connected")]
    Unreachable,
    /// The member runs a release without calls, or without this kind of call.
    #[error("runs a release that cannot answer this request")]
    Unsupported,
    /// The member has no capacity for the call now.
    #[error("is busy")]
    Busy,
    /// The request is longer than `CALL_REQUEST_BYTES_MAX`, and was not sent.
    #[error("cannot be sent a request of {0} bytes; the limit is {CALL_REQUEST_BYTES_MAX}")]
    RequestTooLarge(usize),
    /// The member's handler failed with this message.
    #[error("failed: {0}")]
    Failed(String),
    /// The member sent invalid bytes.
    #[error("sent a malformed reply: {0}")]
    Malformed(String),
    /// The stream broke before the last reply.
    #[error("stopped answering: {0}")]
    Broken(String),
}

impl From<io::Error> for CallError {
    fn from(error: io::Error) -> CallError {
        match error.kind() {
            io::ErrorKind::InvalidData => CallError::Malformed(error.to_string()),
            _ => CallError::Broken(error.to_string()),
        }
    }
}

impl From<StreamError> for CallError {
    fn from(error: StreamError) -> CallError {
        match error {
            StreamError::NoLink => CallError::Unreachable,
            StreamError::Protocol(_) => CallError::Unsupported,
            StreamError::Malformed(why) => CallError::Malformed(why),
            StreamError::Broken(_) | StreamError::Stalled(_) => CallError::Broken(error.to_string()),
        }
    }
}

/// Reads the replies of a call. Dropping it cancels the call.
pub struct ReplyReader {
    /// `None` once the call has succeeded.
    stream: Option<CallStream>,
    link: Arc<OpenLink>,
    unacknowledged_parts: usize,
    _place: OwnedSemaphorePermit,
}

impl ReplyReader {
    pub(crate) async fn ask(
        shared: &Arc<Shared>,
        member: NodeId,
        kind: &str,
        request: &[u8],
    ) -> Result<ReplyReader, CallError> {
        if request.len() > CALL_REQUEST_BYTES_MAX {
            return Err(CallError::RequestTooLarge(request.len()));
        }
        let patience = FIRST_DIALS.saturating_sub(shared.start.elapsed());
        let link = shared.registry.link_to(&member, patience).await.ok_or(CallError::Unreachable)?;
        let place = link.calls_made.clone().acquire_owned().await.map_err(|_| CallError::Unreachable)?;
        let idle = lock(&link.idle_call_streams).pop();
        let mut stream = match idle {
            Some(stream) => stream,
            None => CallStream::new(halves(shared.open(link.peer, link.connection, &shared.protocols.call).await?)),
        };
        parts::add(&mut stream.writer, Tag::Kind, kind.as_bytes());
        for (tag, part) in parts::split(request) {
            parts::add(&mut stream.writer, tag, part);
            parts::flush(shared, &mut stream.writer).await?;
        }
        Ok(ReplyReader { stream: Some(stream), link, unacknowledged_parts: 0, _place: place })
    }

    /// Returns the next reply, or `None` once the handler has succeeded. It waits for as long as the link lasts, so
    /// the caller sets its own deadline. If this future is dropped, the reader must be dropped as well.
    ///
    /// # Errors
    /// See [`CallError`]. The replies before an error are only a part of the answer.
    pub async fn next(&mut self) -> Result<Option<Vec<u8>>, CallError> {
        let mut reply = Vec::new();
        while let Some(stream) = &mut self.stream {
            let (tag, bytes) = parts::read(&mut stream.reader).await?;
            match tag {
                Tag::More | Tag::Last => {
                    parts::append(&mut reply, &bytes, CALL_REPLY_BYTES_MAX)?;
                    self.unacknowledged_parts = (self.unacknowledged_parts + 1) % PARTS_PER_ACKNOWLEDGEMENT;
                    if self.unacknowledged_parts == 0 {
                        acknowledge(&mut stream.writer).await;
                    }
                    if tag == Tag::Last {
                        return Ok(Some(reply));
                    }
                }
                Tag::Done if reply.is_empty() => self.release_stream(),
                Tag::Busy => return Err(CallError::Busy),
                Tag::UnknownKind => return Err(CallError::Unsupported),
                Tag::Failed => return Err(CallError::Failed(String::from_utf8_lossy(&bytes).into_owned())),
                Tag::Done | Tag::Kind | Tag::Read => return Err(parts::unexpected(tag).into()),
            }
        }
        Ok(None)
    }

    /// Leaves the stream to the next call on the link, or closes it if enough are idle.
    fn release_stream(&mut self) {
        let mut idle = lock(&self.link.idle_call_streams);
        idle.extend(self.stream.take());
        idle.truncate(CALL_STREAMS_IDLE_MAX);
    }
}

async fn acknowledge(writer: &mut FrameWriter) {
    parts::add(writer, Tag::Read, &[]);
    // The callee may have sent a refusal and left. If the stream broke instead, the next read says so.
    writer.flush().await.ok();
}
