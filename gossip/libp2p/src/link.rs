//! The task that runs one link from handshake to close: it reads, writes and notifies the shell in order.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::{FusedFuture, FutureExt};
use tokio::sync::oneshot;
use tokio::time::timeout;
use vigil_gossip::Goodbye;

use crate::command::{Admission, Command, Proposal};
use crate::frames::{FrameReader, FrameWriter};
use crate::greeting::{GREETING, Greeter, Hello, Refusal, TRANSPORT_TAG, TransportMessage};
use crate::queue::{Ending, Waiting};
use crate::registry::OpenLink;
use crate::shared::Shared;
use crate::types::{StreamError, TransportEvent};

/// Target size of one write when enough data is queued.
const BATCH_BYTES: usize = 64 * 1024;
/// Write timeout, after which the link counts as dead.
const STALL: Duration = Duration::from_secs(120);
/// Timeout for sending the goodbye and draining the stream.
const GOODBYE_TIMEOUT: Duration = Duration::from_secs(2);

/// The reason why a link ended.
enum End {
    Own(Ending),
    Peer(Goodbye),
    Broken(String),
}

/// Performs the handshake on a stream and, if both sides agree, runs the link until it ends.
pub(crate) async fn keep(shared: Arc<Shared>, mut greeter: Greeter, proposal: Proposal) {
    let outcome = match timeout(GREETING, greet(&shared, &mut greeter, &proposal)).await {
        Ok(outcome) => outcome,
        Err(_) => Err(Refusal::Broken("the handshake timed out".into())),
    };
    match outcome {
        Ok(admission) => run(&shared, greeter, admission).await,
        Err(refusal) => refuse(&shared, greeter, proposal, refusal).await,
    }
}

/// Reports that the stream for the handshake could not be opened.
pub(crate) async fn not_opened(shared: &Shared, proposal: Proposal, error: StreamError) {
    let refusal = match error {
        StreamError::Protocol(protocol) => Refusal::NoProtocol(protocol),
        other => Refusal::Broken(other.to_string()),
    };
    shared.command(Command::Refused { proposal, refusal }).await;
}

async fn greet(shared: &Shared, greeter: &mut Greeter, proposal: &Proposal) -> Result<Admission, Refusal> {
    let hello = TransportMessage::Hello(Hello::new(shared.bulk_port));
    let theirs = if proposal.dialled {
        greeter.send(&hello).await?;
        greeter.receive_hello().await?
    } else {
        let theirs = greeter.receive_hello().await?;
        greeter.send(&hello).await?;
        theirs
    };
    let decides = shared.me < proposal.node;
    if !decides {
        greeter.receive_accept().await?;
    }
    let admission = ask(shared, proposal, &theirs, decides).await?;
    if decides && let Err(refusal) = greeter.send(&TransportMessage::Accept).await {
        abandon(shared, admission).await;
        return Err(refusal);
    }
    Ok(admission)
}

/// Asks the driver whether this stream becomes the link to the peer.
async fn ask(shared: &Shared, proposal: &Proposal, theirs: &Hello, decides: bool) -> Result<Admission, Refusal> {
    let (reply, answer) = oneshot::channel();
    let proposal = proposal.clone();
    shared.command(Command::Admit { proposal, hello: theirs.clone(), decides, reply }).await;
    answer.await.unwrap_or(Err(Goodbye::Stopping)).map_err(Refusal::Own)
}

/// Cleans up after the stream broke between the decision and the first frame.
async fn abandon(shared: &Shared, admission: Admission) {
    shared.registry.remove(&admission.link);
    shared.command(Command::Ended { link: admission.link }).await;
}

async fn refuse(shared: &Shared, mut greeter: Greeter, proposal: Proposal, refusal: Refusal) {
    if let Refusal::Own(why) = &refusal {
        let last = async {
            greeter.send(&TransportMessage::Goodbye(*why)).await.ok();
            greeter.writer.close().await.ok();
            greeter.reader.drain().await;
        };
        timeout(GOODBYE_TIMEOUT, last).await.ok();
    }
    shared.command(Command::Refused { proposal, refusal }).await;
}

async fn run(shared: &Shared, mut greeter: Greeter, admission: Admission) {
    let Admission { link, before, done } = admission;
    if let Some(before) = before {
        // The shell must first be notified that the replaced link ended.
        before.await.ok();
    }
    shared.emit(TransportEvent::Connected(link.info())).await;
    shared.registry.mark_reported(&link);
    let mut writing = pin!(write(shared, &link, &mut greeter.writer).fuse());
    let end = tokio::select! {
        biased;
        ending = link.queue.ending() => End::Own(ending),
        end = read(shared, &link, &mut greeter.reader) => end,
        written = &mut writing => match written {
            Ok(ending) => End::Own(ending),
            Err(error) => End::Broken(error.to_string()),
        },
    };
    shared.registry.remove(&link);
    shared.emit(disconnected(&link, &end)).await;
    done.send(()).ok();
    if let End::Own(Ending::Goodbye(_)) = end {
        let last = async {
            if !writing.is_terminated() {
                (&mut writing).await.ok();
            }
            greeter.reader.drain().await;
        };
        timeout(GOODBYE_TIMEOUT, last).await.ok();
    }
    shared.command(Command::Ended { link: link.clone() }).await;
}

fn disconnected(link: &OpenLink, end: &End) -> TransportEvent {
    let (goodbye, why) = match end {
        End::Own(Ending::Goodbye(why)) => (None, format!("ended by this node: {why:?}")),
        End::Own(Ending::Overflow) => (None, "the peer is not reading fast enough".to_string()),
        End::Peer(why) => (Some(*why), "ended by the peer".to_string()),
        End::Broken(why) => (None, why.clone()),
    };
    TransportEvent::Disconnected { link: link.link, goodbye, why }
}

/// Passes every frame to the shell, and reads no further until the shell accepts it.
async fn read(shared: &Shared, link: &OpenLink, reader: &mut FrameReader) -> End {
    loop {
        let frame = match reader.next().await {
            Ok(Some(frame)) => frame,
            Ok(None) => return End::Broken("closed by the peer".into()),
            Err(error) => return End::Broken(error.to_string()),
        };
        link.received.fetch_add(reader.wire_bytes.take(), Ordering::Relaxed);
        match frame.split_first() {
            Some((&TRANSPORT_TAG, message)) => {
                if let Some(TransportMessage::Goodbye(why)) = TransportMessage::read(message) {
                    return End::Peer(why);
                }
            }
            Some((&tag, bytes)) => {
                let bytes = bytes.to_vec();
                shared.emit(TransportEvent::Frame { link: link.link, tag, bytes }).await;
            }
            None => return End::Broken("an empty frame".into()),
        }
    }
}

/// Why frames cannot be sent on a link.
#[derive(Debug, thiserror::Error)]
enum WriteError {
    #[error(transparent)]
    Stream(#[from] std::io::Error),
    #[error("the peer read nothing for {} seconds", STALL.as_secs())]
    Stalled,
}

/// Writes queued frames, and the goodbye when the link ends.
async fn write(shared: &Shared, link: &OpenLink, writer: &mut FrameWriter) -> Result<Ending, WriteError> {
    let batch_bytes = BATCH_BYTES.min(shared.limiter.batch_bytes());
    while let Some(batch) = link.queue.take(batch_bytes).await {
        for waiting in &batch {
            writer.add_outgoing(&waiting.frame)?;
        }
        flush(shared, link, writer).await?;
        report_sent(shared, link, &batch).await;
    }
    let ending = link.queue.ending().await;
    if let Ending::Goodbye(why) = ending {
        writer.add(&TransportMessage::Goodbye(why).frame());
        flush(shared, link, writer).await?;
        writer.close().await.ok();
    }
    Ok(ending)
}

async fn flush(shared: &Shared, link: &OpenLink, writer: &mut FrameWriter) -> Result<(), WriteError> {
    shared.limiter.pass(writer.waiting()).await;
    link.sent.fetch_add(writer.waiting() as u64, Ordering::Relaxed);
    let flushed = timeout(STALL, writer.flush()).await.map_err(|_| WriteError::Stalled)?;
    Ok(flushed?)
}

/// Reports sent bytes to the shell, unless the link is ending: no event may follow its disconnect event.
async fn report_sent(shared: &Shared, link: &OpenLink, batch: &[Waiting]) {
    let bytes: u32 = batch.iter().fold(0, |sum, waiting| sum.saturating_add(waiting.counted));
    if bytes > 0 {
        tokio::select! {
            biased;
            _ = link.queue.ending() => {}
            () = shared.emit(TransportEvent::Sent { link: link.link, bytes }) => {}
        }
    }
}
