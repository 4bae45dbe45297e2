//! The end of a call that reads the request, runs a handler and sends its replies.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::time::timeout;
use vigil_model::NodeId;

use super::CallStream;
use super::parts::{self, PARTS_PER_ACKNOWLEDGEMENT, Tag};
use crate::accept::LINK_TIMEOUT;
use crate::frames::{FrameReader, FrameWriter};
use crate::lane::Halves;
use crate::limits::{CALL_PART_BYTES, CALL_PARTS_UNREAD_MAX, CALL_REPLY_BYTES_MAX, CALL_REQUEST_BYTES_MAX};
use crate::shared::Shared;
use crate::types::TransportEvent;

/// How long the caller may take to send the next part of its request, or to read on.
const STALL: Duration = Duration::from_secs(60);

/// Why a handler gives no complete answer.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum CallRefusal {
    /// Nothing handles this kind of call.
    #[error("unknown kind of call")]
    UnknownKind,
    /// There is no capacity for it now.
    #[error("busy")]
    Busy,
    /// It failed; the caller gets the message.
    #[error("{0}")]
    Failed(String),
    /// The caller has left.
    #[error("cancelled")]
    Cancelled,
}

/// A member's call that awaits its answer. Dropping it breaks the stream.
pub struct IncomingCall {
    caller: NodeId,
    kind: String,
    request: Vec<u8>,
    writer: FrameWriter,
    /// Takes the writer back for the next call on the stream. It is closed once the caller has left.
    return_writer: oneshot::Sender<FrameWriter>,
    /// One permit for each part that the caller has room for.
    credit: Arc<Semaphore>,
    shared: Arc<Shared>,
    /// One among the calls of the link, and one among all.
    _places: [OwnedSemaphorePermit; 2],
}

/// Sends the replies of a call. It may move to another thread.
pub struct ReplySender(mpsc::Sender<Vec<u8>>);

impl ReplySender {
    /// Sends a reply, waiting while the caller is not reading.
    ///
    /// # Errors
    /// When the reply is longer than `CALL_REPLY_BYTES_MAX`, or the call was cancelled.
    pub async fn send(&self, reply: Vec<u8>) -> Result<(), CallRefusal> {
        if reply.len() > CALL_REPLY_BYTES_MAX {
            let message = format!("a reply of {} bytes; the limit is {CALL_REPLY_BYTES_MAX}", reply.len());
            return Err(CallRefusal::Failed(message));
        }
        self.0.send(reply).await.map_err(|_| CallRefusal::Cancelled)
    }
}

/// Hands the calls on a member's stream to the shell, one after the other.
pub(crate) async fn accept(shared: Arc<Shared>, caller: NodeId, stream: Halves) {
    if let Err(error) = serve(&shared, caller, CallStream::new(stream)).await {
        tracing::debug!(peer = %caller, %error, "a stream of calls has ended");
    }
}

/// Returns when a call is refused, and fails when a call does or the caller leaves.
async fn serve(shared: &Arc<Shared>, caller: NodeId, stream: CallStream) -> io::Result<()> {
    let CallStream { mut reader, mut writer } = stream;
    let mut kind = timeout(STALL, read_kind(&mut reader, || {})).await??;
    loop {
        // Looked up for each call, because the caller may have been removed since its last one.
        let Some(link) = shared.registry.link_to(&caller, LINK_TIMEOUT).await else { return Ok(()) };
        let of_link = link.calls_served.clone().try_acquire_owned();
        let of_all = shared.calls_served.clone().try_acquire_owned();
        drop(link);
        let Some(places) = of_link.ok().zip(of_all.ok()).map(<[_; 2]>::from) else {
            tracing::debug!(peer = %caller, "a call was refused: too many at once");
            send_outcome(&mut writer, &Err(CallRefusal::Busy)).await?;
            // Leaving earlier would fail the caller's writes, and it would not read the reason.
            return Ok(timeout(STALL, reader.drain()).await?);
        };
        let request = read_request(&mut reader).await?;

        let credit = Arc::new(Semaphore::new(CALL_PARTS_UNREAD_MAX));
        let (return_writer, returned_writer) = oneshot::channel();
        let call = IncomingCall {
            caller,
            kind,
            request,
            writer,
            return_writer,
            credit: credit.clone(),
            shared: shared.clone(),
            _places: places,
        };
        shared.emit(TransportEvent::Call(Box::new(call))).await;

        let succeeded = async { returned_writer.await.map_err(|_| io::Error::other("the call did not succeed")) };
        let next_kind = read_kind(&mut reader, || add_credit(&credit));
        (writer, kind) = tokio::try_join!(succeeded, next_kind)?;
    }
}

/// Reads the name of the next call, and reports each acknowledgement that comes before it.
async fn read_kind(reader: &mut FrameReader, on_acknowledgement: impl Fn()) -> io::Result<String> {
    loop {
        match parts::read(reader).await? {
            (Tag::Read, _) => on_acknowledgement(),
            (Tag::Kind, name) => return Ok(String::from_utf8_lossy(&name).into_owned()),
            (other, _) => return Err(parts::unexpected(other)),
        }
    }
}

fn add_credit(credit: &Semaphore) {
    let unread = CALL_PARTS_UNREAD_MAX - credit.available_permits();
    credit.add_permits(PARTS_PER_ACKNOWLEDGEMENT.min(unread));
}

async fn read_request(reader: &mut FrameReader) -> io::Result<Vec<u8>> {
    let mut request = Vec::new();
    loop {
        let (tag, part) = timeout(STALL, parts::read(reader)).await??;
        parts::append(&mut request, &part, CALL_REQUEST_BYTES_MAX)?;
        match tag {
            Tag::More => {}
            Tag::Last => return Ok(request),
            other => return Err(parts::unexpected(other)),
        }
    }
}

impl IncomingCall {
    /// Returns the member that calls, as its key has proved.
    pub fn caller(&self) -> NodeId {
        self.caller
    }

    /// Returns the name of the call.
    pub fn kind(&self) -> &str {
        &self.kind
    }

    /// Runs a handler with the request, and sends its replies and its outcome. The call ends once the handler has
    /// returned and the [`ReplySender`] is dropped. If the caller leaves before that, the handler's future is dropped.
    ///
    /// # Errors
    /// The handler's error, or [`CallRefusal::Cancelled`].
    pub async fn answer<Work>(mut self, handler: impl FnOnce(Vec<u8>, ReplySender) -> Work) -> Result<(), CallRefusal>
    where
        Work: Future<Output = Result<(), CallRefusal>>,
    {
        let (sender, replies) = mpsc::channel(1);
        let work = handler(std::mem::take(&mut self.request), ReplySender(sender));
        let answering = async {
            let working = async { io::Result::Ok(work.await) };
            tokio::try_join!(working, send_replies(&self.shared, &mut self.writer, replies, &self.credit))
        };
        let outcome = tokio::select! {
            answered = answering => answered.map_err(|_| CallRefusal::Cancelled)?.0,
            () = self.return_writer.closed() => return Err(CallRefusal::Cancelled),
        };
        send_outcome(&mut self.writer, &outcome).await.map_err(|_| CallRefusal::Cancelled)?;
        if outcome.is_ok() {
            // The caller may have left already.
            self.return_writer.send(self.writer).ok();
        }
        outcome
    }
}

impl std::fmt::Debug for IncomingCall {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("IncomingCall").field("caller", &self.caller).field("kind", &self.kind).finish()
    }
}

/// Sends each part once the caller has room for it.
async fn send_replies(
    shared: &Shared,
    writer: &mut FrameWriter,
    mut replies: mpsc::Receiver<Vec<u8>>,
    credit: &Semaphore,
) -> io::Result<()> {
    while let Some(reply) = replies.recv().await {
        for (tag, part) in parts::split(&reply) {
            timeout(STALL, credit.acquire()).await?.map_err(io::Error::other)?.forget();
            parts::add(writer, tag, part);
            parts::flush(shared, writer).await?;
        }
    }
    Ok(())
}

/// Sends the outcome. After a refusal, it also closes the stream.
async fn send_outcome(writer: &mut FrameWriter, outcome: &Result<(), CallRefusal>) -> io::Result<()> {
    let (tag, text) = match outcome {
        Ok(()) => (Tag::Done, ""),
        Err(CallRefusal::UnknownKind) => (Tag::UnknownKind, ""),
        Err(CallRefusal::Busy) => (Tag::Busy, ""),
        Err(CallRefusal::Failed(message)) => (Tag::Failed, message.as_str()),
        Err(CallRefusal::Cancelled) => (Tag::Failed, "cancelled"),
    };
    parts::add(writer, tag, &text.as_bytes()[..text.len().min(CALL_PART_BYTES)]);
    timeout(STALL, writer.flush()).await??;
    if outcome.is_err() {
        timeout(STALL, writer.close()).await??;
    }
    Ok(())
}
