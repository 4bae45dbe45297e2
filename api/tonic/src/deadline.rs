//! Ends calls at their deadline. tonic does this only in its own server, and not for streams.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::http::{HeaderMap, Response};
use futures::FutureExt;
use futures::future::BoxFuture;
use hyper::body::Frame;
use tonic::Status;

/// Reads the header `grpc-timeout`.
pub(crate) fn timeout(headers: &HeaderMap) -> Result<Option<Duration>, Status> {
    let Some(value) = headers.get("grpc-timeout") else { return Ok(None) };
    let invalid = || Status::invalid_argument("grpc-timeout is not a number and one of the units H, M, S, m, u, n");
    parse_timeout(value.as_bytes()).map(Some).ok_or_else(invalid)
}

fn parse_timeout(text: &[u8]) -> Option<Duration> {
    let (unit, digits) = text.split_last()?;
    let unit = match unit {
        b'H' => Duration::from_secs(3_600),
        b'M' => Duration::from_secs(60),
        b'S' => Duration::from_secs(1),
        b'm' => Duration::from_millis(1),
        b'u' => Duration::from_micros(1),
        b'n' => Duration::from_nanos(1),
        _ => return None,
    };
    unit.checked_mul(str::from_utf8(digits).ok()?.parse().ok()?)
}

/// Limits the time for a response, including its stream.
pub(crate) async fn within(
    timeout: Option<Duration>,
    response: impl Future<Output = Response<Body>>,
) -> Result<Response<Body>, Status> {
    let Some(timeout) = timeout else { return Ok(response.await) };
    let mut expiry = tokio::time::sleep(timeout).map(|()| Status::deadline_exceeded("the deadline has passed")).boxed();
    tokio::select! {
        biased;
        response = response => Ok(response.map(|body| interrupted(body, expiry))),
        status = &mut expiry => Err(status),
    }
}

/// Ends a response with the status that `interruption` yields, unless it ends before. What is ready is still sent.
pub fn interrupted(body: Body, interruption: BoxFuture<'static, Status>) -> Body {
    Body::new(Interrupted { body, interruption })
}

struct Interrupted {
    body: Body,
    interruption: BoxFuture<'static, Status>,
}

impl HttpBody for Interrupted {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(context) {
            return Poll::Ready(frame);
        }
        let status = ready!(self.interruption.poll_unpin(context));
        // This cancels the work. An empty body is always ready, so the finished future is not polled again.
        self.body = Body::empty();
        let mut trailers = HeaderMap::new();
        status.add_header(&mut trailers).map_err(axum::Error::new)?;
        Poll::Ready(Some(Ok(Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, poll_fn};

    use futures::stream;
    use tonic::Code;

    use super::*;

    #[test]
    fn a_timeout_is_a_number_and_a_unit() {
        let millis = |text: &str| parse_timeout(text.as_bytes()).map(|timeout| timeout.as_millis());
        assert_eq!(["2H", "2M", "2S"].map(millis), [Some(7_200_000), Some(120_000), Some(2_000)]);
        assert_eq!(["2m", "2000u", "2000000n"].map(millis), [Some(2); 3]);
        assert_eq!(["", "S", "5", "-1S", "1.5S", "1µ", "99999999999999999999H"].map(millis), [None; 7]);
    }

    #[tokio::test]
    async fn the_deadline_ends_a_call_before_and_after_its_headers() {
        let timeout = Some(Duration::from_millis(1));
        assert_eq!(within(timeout, pending()).await.unwrap_err().code(), Code::DeadlineExceeded);

        let silent = Body::from_stream(stream::pending::<Result<Bytes, Status>>());
        let mut body = within(timeout, async { Response::new(silent) }).await.unwrap().into_body();
        let frame = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await.unwrap().unwrap();
        assert_eq!(Status::from_header_map(frame.trailers_ref().unwrap()).unwrap().code(), Code::DeadlineExceeded);
        assert!(body.is_end_stream());
    }
}
