//! Runs the notifying thread with its detection thread, and starts both again from the log if either fails.
//!
//! They restart together because detection reports each case only once.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, bounded};

use super::{Call, Responder};
use crate::alerts::context::AlertContext;
use crate::alerts::detection;
use crate::base::task::spawn;

/// Delay before restarting after a failure, which is likely to recur.
const AFTER_FAILURE: Duration = Duration::from_secs(15);
/// Number of reports that detection may be ahead.
const REPORT_QUEUE: usize = 4;

/// Why the threads have ended.
#[derive(PartialEq, Eq)]
pub(super) enum End {
    StoppedOrFailed,
    /// They have acted on records that do not count, or ignored some that do.
    RolesChanged,
}

/// Runs until [`Call::Stop`].
pub(in crate::alerts) fn work(context: &AlertContext, calls: &Receiver<Call>) {
    loop {
        let end = run_once(context, calls);
        if context.shared.is_stopping() {
            return;
        }
        if end == End::RolesChanged {
            tracing::info!("the role of a member has changed; incidents are read from the log again");
            context.state.is_book_loaded.store(false, Ordering::Release);
            *context.state.book.lock() = Default::default();
        } else if wait_for_stop(calls) {
            return;
        }
    }
}

fn run_once(context: &AlertContext, calls: &Receiver<Call>) -> End {
    let (report_sender, reports) = bounded(REPORT_QUEUE);
    let (keep_detecting, stop_detecting) = bounded(0);
    let detection_context = context.clone();
    let detect = move || detection::work(detection_context, &report_sender, &stop_detecting);
    let detection_thread = match spawn("vigil-detect", detect) {
        Ok(thread) => thread,
        Err(error) => {
            tracing::error!(%error, "cannot start detection; trying again");
            return End::StoppedOrFailed;
        }
    };
    let responded = catch_unwind(AssertUnwindSafe(|| match Responder::begin(context.clone()) {
        Ok(responder) => responder.run(calls, &reports),
        Err(error) => {
            tracing::error!(%error, "cannot read findings; alerting starts once they are readable");
            End::StoppedOrFailed
        }
    }));
    if responded.is_err() {
        tracing::error!("notifying panicked; restarting it from the log");
    }
    // Detection may be waiting on either channel.
    drop(keep_detecting);
    drop(reports);
    if detection_thread.join().is_err() {
        tracing::error!("detection panicked; restarting it from the log");
    }
    responded.unwrap_or(End::StoppedOrFailed)
}

/// Waits for the restart delay. Returns whether the node stopped in the meantime.
fn wait_for_stop(calls: &Receiver<Call>) -> bool {
    let until = Instant::now() + AFTER_FAILURE;
    loop {
        match calls.recv_deadline(until) {
            Ok(Call::Stop) | Err(RecvTimeoutError::Disconnected) => return true,
            // Dropping a request tells its client that alerting is unavailable.
            Ok(Call::Run(_) | Call::Outcome(..)) => {}
            Err(RecvTimeoutError::Timeout) => return false,
        }
    }
}
