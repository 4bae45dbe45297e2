//! Turns a route's stream of JSON lines into a stream of messages.

use std::io::BufRead;

use axum::body::{Body, BodyDataStream, Bytes};
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use tonic::Status;

use crate::routes::unreadable;

/// The meaning of one route's lines.
pub(crate) trait Translate: Send + 'static {
    type Message: Send;

    /// Returns the messages that this line completes.
    fn line(&mut self, line: &[u8]) -> Result<Vec<Self::Message>, Status>;

    /// Whether the client has all that it asked for.
    fn is_done(&self) -> bool {
        false
    }
}

/// Reads the body only as fast as the client takes messages, so the route notices a slow client.
pub(crate) fn messages<T: Translate>(body: Body, translator: T) -> BoxStream<'static, Result<T::Message, Status>> {
    let lines = Lines { chunks: body.into_data_stream(), unread: Bytes::new() };
    let groups = stream::try_unfold((lines, translator), |(mut lines, mut translator)| async move {
        match lines.next().await? {
            Some(line) => {
                let messages = translator.line(line.trim_ascii_end())?;
                Ok(Some((stream::iter(messages).map(Ok), (lines, translator))))
            }
            None if translator.is_done() => Ok(None),
            // OK would tell the client that there is no more.
            None => Err(Status::unavailable("the node ended the stream; call again to continue")),
        }
    });
    groups.try_flatten().boxed()
}

struct Lines {
    chunks: BodyDataStream,
    unread: Bytes,
}

impl Lines {
    /// Returns the next whole line.
    async fn next(&mut self) -> Result<Option<Vec<u8>>, Status> {
        let mut line = Vec::new();
        loop {
            let length = self.unread.as_ref().read_until(b'\n', &mut line)?;
            self.unread = self.unread.slice(length..);
            if line.ends_with(b"\n") {
                return Ok(Some(line));
            }
            let Some(chunk) = self.chunks.next().await else { return Ok(None) };
            self.unread = chunk.map_err(unreadable)?;
        }
    }
}

/// Returns the messages for a body that arrives in small chunks, and the code with which they end.
#[cfg(test)]
pub(crate) async fn translated<T: Translate>(text: &str, translator: T) -> (Vec<T::Message>, tonic::Code) {
    let chunks: Vec<Result<_, Status>> = text.as_bytes().chunks(23).map(|chunk| Ok(chunk.to_vec())).collect();
    let mut stream = messages(Body::from_stream(stream::iter(chunks)), translator);
    let mut received = Vec::new();
    loop {
        match stream.next().await {
            Some(Ok(message)) => received.push(message),
            Some(Err(status)) => return (received, status.code()),
            None => return (received, tonic::Code::Ok),
        }
    }
}
