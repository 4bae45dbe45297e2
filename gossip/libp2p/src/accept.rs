//! Handles the streams that peers open, each in its own task.

use std::sync::Arc;
use std::time::Duration;

use futures::AsyncReadExt;
use libp2p::swarm::Stream;
use tokio::sync::oneshot;
use tokio::time::timeout;
use vigil_gossip::Goodbye;
use vigil_model::NodeId;
use vigil_model::limits::WIRE_FRAME_BYTES_MAX;

use crate::frames::{FrameReader, FrameWriter};
use crate::greeting::{Greeter, TransportMessage};
use crate::lane::Halves;
use crate::limits::{JOIN_REQUEST_BYTES_MAX, STRANGER_SECONDS};
use crate::range::{REQUEST, REQUEST_BYTES_MAX, Serving};
use crate::shared::Shared;
use crate::types::TransportEvent;

/// How long a pull or call may wait for its link to be established.
pub(crate) const LINK_TIMEOUT: Duration = Duration::from_secs(5);

/// Splits a stream into its read and write halves.
pub(crate) fn halves(stream: Stream) -> Halves {
    let (read, write) = stream.split();
    (Box::new(read), Box::new(write))
}

/// Wraps a stream for the link handshake.
pub(crate) fn greeter(stream: Stream) -> Greeter {
    let (read, write) = halves(stream);
    Greeter { reader: FrameReader::new(read, WIRE_FRAME_BYTES_MAX), writer: FrameWriter::new(write) }
}

/// Rejects a non-member's link request and sends it the reason.
pub(crate) async fn turn_away(stream: Stream, why: Goodbye) {
    let mut greeter = greeter(stream);
    let goodbye = async {
        greeter.send(&TransportMessage::Goodbye(why)).await.ok();
        greeter.writer.close().await.ok();
        greeter.reader.drain().await;
    };
    timeout(Duration::from_secs(STRANGER_SECONDS), goodbye).await.ok();
}

/// Serves a member's pull. The shell is notified of it only after it was notified of the link.
pub(crate) async fn serve(shared: Arc<Shared>, node: NodeId, (read, write): Halves) {
    let mut reader = FrameReader::new(read, REQUEST_BYTES_MAX);
    let Ok(Ok(Some(request))) = timeout(REQUEST, reader.next()).await else { return };
    let Some(link) = shared.registry.link_to(&node, LINK_TIMEOUT).await else { return };
    let Ok(place) = link.servings.clone().try_acquire_owned() else {
        tracing::debug!(peer = %node, "a pull was refused: too many at once");
        return;
    };
    let writer = FrameWriter::new(write);
    let serving = Serving { link, request, writer, shared: shared.clone(), _reader: Box::new(reader), _place: place };
    shared.emit(TransportEvent::PullRequest(serving)).await;
}

/// Handles a request to the join endpoint.
pub(crate) async fn join_request(shared: Arc<Shared>, node: NodeId, address: String, stream: Stream) {
    let (read, write) = halves(stream);
    let visit = async {
        let Ok(Some(request)) = FrameReader::new(read, JOIN_REQUEST_BYTES_MAX).next().await else { return };
        let (answer, answered) = oneshot::channel();
        shared.emit(TransportEvent::JoinRequest { peer: node, address, request, answer }).await;
        if let Ok(answer) = answered.await {
            let mut writer = FrameWriter::new(write);
            writer.add(&answer);
            writer.flush().await.ok();
            writer.close().await.ok();
        }
    };
    timeout(Duration::from_secs(STRANGER_SECONDS), visit).await.ok();
}
