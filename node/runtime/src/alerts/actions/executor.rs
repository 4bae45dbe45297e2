//! Calls this host's executor through its Unix socket.

use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::{Duration, Instant};

use vigil_actions::limits::REPLY_BYTES_MAX;
use vigil_actions::protocol::{Call, Outcome, Receipt, Reply};
use vigil_actions::{Refusal, Verb};
use vigil_backend::scrub_secrets;

use crate::base::shared::Shared;

/// The executor may have to hash or move a large file.
const REPLY_TIMEOUT: Duration = Duration::from_secs(120);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// How often a waiting call checks whether the node is stopping.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// After any of these but `Absent`, the call may have taken effect.
#[derive(Debug, thiserror::Error)]
pub(super) enum CallError {
    #[error("no executor answers at {socket}: {cause}")]
    Absent { socket: String, cause: io::Error },
    #[error("the executor did not reply: {0}")]
    Broken(#[from] io::Error),
    #[error("the executor's reply is unreadable: {0}")]
    Unreadable(#[from] serde_json::Error),
    #[error("the executor refused the call: {0}")]
    Refused(Refusal),
    #[error("the executor's reply does not fit the call")]
    Unexpected,
}

/// Makes one call, and blocks until its reply.
pub(super) fn call(socket: &Path, shared: &Shared, call: &Call) -> Result<Reply, CallError> {
    let absent = |cause| CallError::Absent { socket: socket.display().to_string(), cause };
    let mut stream = UnixStream::connect(socket).map_err(absent)?;
    stream.set_write_timeout(Some(WRITE_TIMEOUT))?;
    stream.set_read_timeout(Some(CHECK_INTERVAL))?;
    let mut request = serde_json::to_vec(call)?;
    request.push(b'\n');
    stream.write_all(&request)?;

    let begun = Instant::now();
    let mut reader = BufReader::new(stream.take(REPLY_BYTES_MAX));
    let mut line = Vec::new();
    while let Err(error) = reader.read_until(b'\n', &mut line) {
        if error.kind() != ErrorKind::WouldBlock {
            return Err(error.into());
        }
        if shared.is_stopping() || begun.elapsed() > REPLY_TIMEOUT {
            return Err(CallError::Broken(ErrorKind::TimedOut.into()));
        }
    }
    let mut reply: Reply = serde_json::from_slice(&line)?;
    match &mut reply {
        Reply::Refused(refusal) => return Err(CallError::Refused(refusal.clone())),
        Reply::Receipts(receipts) => receipts.iter_mut().for_each(scrub_output),
        Reply::Outcomes(outcomes) => {
            for outcome in outcomes {
                if let Outcome::Recorded(receipt) = outcome {
                    scrub_output(receipt);
                }
            }
        }
        Reply::Status(_) | Reply::Plans(_) => {}
    }
    Ok(reply)
}

/// What the programs of the executor's file print reaches the audit log of every member.
fn scrub_output(receipt: &mut Receipt) {
    if matches!(receipt.request.action.verb(), Verb::Run | Verb::BlockDomain) {
        receipt.detail = scrub_secrets(&receipt.detail);
    }
}
