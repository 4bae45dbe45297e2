//! Bounds how long a connection is still read after its source is told to stop. A sender without acknowledgements takes
//! whatever it has written for delivered.

use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, sleep, timeout};

use crate::control::Job;
use crate::limits::{DRAIN_MILLISECONDS, DRAIN_QUIET_MILLISECONDS};

const QUIET: Duration = Duration::from_millis(DRAIN_QUIET_MILLISECONDS);

/// The last reads of a connection.
pub(crate) struct Drain {
    deadline: Instant,
    is_overdue: bool,
}

impl Drain {
    pub(crate) fn begin() -> Drain {
        Drain { deadline: Instant::now() + Duration::from_millis(DRAIN_MILLISECONDS), is_overdue: false }
    }

    /// Also closes the sending half. Senders such as rsyslog check for that before they write, and keep their further
    /// messages for the next connection.
    pub(crate) async fn announce<S: AsyncWrite + Unpin>(stream: &mut S) -> Drain {
        // If this fails, there may still be something to read.
        let _ = timeout(QUIET, stream.shutdown()).await;
        Drain::begin()
    }

    /// Reads the next bytes. Returns `None` once the sender has closed or is quiet, or when the time is up.
    pub(crate) async fn read<S: AsyncRead + Unpin>(
        &mut self,
        stream: &mut S,
        buffer: &mut [u8],
        job: &Job,
    ) -> Option<usize> {
        if self.is_overdue {
            let problem = "closed a connection that was still sending; without acknowledgements, events may be lost";
            tracing::warn!(source = job.source().spec.name, "{problem}");
            job.note(problem);
            return None;
        }
        let Ok(Ok(read @ 1..)) = timeout(QUIET, stream.read(buffer)).await else { return None };
        self.is_overdue = Instant::now() >= self.deadline;
        Some(read)
    }
}

/// Resolves shortly after the source is told to stop, which lets a handshake that is under way finish.
pub(crate) async fn grace_period(mut job: Job) {
    job.stopping().await;
    sleep(QUIET).await;
}
