//! Repeats a request while its server is busy or restarting.

use vigil_client::{NoAnswer, Reply};
use vigil_model::Backoff;

const PAUSES: Backoff = Backoff::doubling_ms(250, 10_000);
/// With these pauses, about a minute.
const RETRIES_MAX: u32 = 10;

/// Returns the first outcome that another attempt would not change, or the last.
pub(super) fn with_retries(request: impl Fn() -> Result<Reply, NoAnswer>) -> Result<Reply, NoAnswer> {
    for failures in 0..RETRIES_MAX {
        match request() {
            Ok(Reply { status: 429 | 502..=504, .. }) | Err(NoAnswer::Absent(_) | NoAnswer::Gone(_)) => {
                std::thread::sleep(PAUSES.pause(failures));
            }
            outcome => return outcome,
        }
    }
    request()
}
