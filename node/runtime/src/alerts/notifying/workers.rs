//! The workers of notification and detection. If either fails, both start again from the log, because detection
//! proposes each episode only once.

use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError, bounded};
use parking_lot::Mutex;
use tokio::task::JoinHandle;
use vigil_crdt::StoreError;
use vigil_model::Backoff;

use super::Responder;
use super::old_records::OldRecords;
use crate::alerts::context::AlertContext;
use crate::alerts::detection::{Detected, Detector, Start};
use crate::alerts::outbox::GATHER;
use crate::base::subsystem::Tasks;
use crate::base::worker::{BlockingWorker, Latch, Next, Outcome, Plan, Signal, run_blocking};

/// Delay before restarting after a failure, which is likely to recur.
const AFTER_FAILURE: Duration = Duration::from_secs(15);
/// Number of reports that detection may be ahead.
const REPORT_QUEUE: usize = 4;

#[derive(Debug, thiserror::Error)]
enum AlertingError {
    #[error("cannot read findings, and alerting starts once they are readable: {0}")]
    Unreadable(#[from] StoreError),
    #[error("detection has failed")]
    DetectionFailed,
}

/// Runs both until `stop` opens. The handle resolves once they have written their last records.
pub(in crate::alerts) fn start(context: &AlertContext, stop: &Latch, tasks: &mut Tasks) -> JoinHandle<()> {
    let plan =
        |name| Plan::new(name).wake_on(tasks.log_changes()).debounce(GATHER).stop_when(stop).long_rounds().own_thread();
    let detection = Detection::default();
    let detecting =
        plan("detection").wake_on(detection.started.changes()).wake_at_once_on(context.rules.changed.changes());
    let notifying = plan("notifications")
        .wake_on(tasks.settings_changes())
        .wake_at_once_on(context.calls.arrivals())
        .retry(Backoff::constant(AFTER_FAILURE));
    tasks.blocking_worker(detecting, detection.clone());
    let notification = Notification { context: context.clone(), detection, running: None };
    tasks.runtime.spawn(run_blocking(&tasks.shared.workers, notifying, notification))
}

/// Runs the detector that [`Notification`] has started.
#[derive(Clone, Default)]
struct Detection {
    detector: Arc<Mutex<Option<Detector>>>,
    started: Signal,
}

impl BlockingWorker for Detection {
    fn round(&mut self) -> Outcome {
        let mut slot = self.detector.lock();
        // A panic drops it, which ends its reports.
        let Some(mut detector) = slot.take() else { return Ok(Next::OnChange) };
        let next = detector.round();
        *slot = Some(detector);
        Ok(next)
    }
}

impl Detection {
    fn stop(&self) {
        if let Some(detector) = self.detector.lock().take() {
            detector.finish();
        }
    }
}

struct Notification {
    context: AlertContext,
    detection: Detection,
    /// `None` at first and after a failure.
    running: Option<Running>,
}

struct Running {
    responder: Responder,
    reports: Receiver<Detected>,
}

impl BlockingWorker for Notification {
    fn round(&mut self) -> Outcome {
        self.respond().map_err(|error| {
            tracing::error!(%error, "alerting has stopped; restarting it from the log");
            self.context.calls.close();
            error.into()
        })
    }

    fn after_panic(&mut self) {
        self.context.calls.close();
    }

    fn finish(&mut self) {
        if let Some(mut running) = self.running.take() {
            // An outcome that is not recorded would be sent again.
            self.context.calls.take().for_each(|call| running.responder.take_call(call));
            running.responder.outbox.flush();
        }
        self.context.calls.close();
        self.detection.stop();
    }
}

impl Notification {
    fn respond(&mut self) -> Result<Next, AlertingError> {
        let Running { mut responder, reports } = self.running.take().map_or_else(|| self.begin(), Ok)?;
        // An evaluation visits every open incident. On a busy machine the next one is due when it ends, so all that has
        // arrived meanwhile must share that one.
        for _ in 0..REPORT_QUEUE {
            match reports.try_recv() {
                Ok(detected) => responder.take_report(detected),
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => {
                    responder.outbox.flush();
                    return Err(AlertingError::DetectionFailed);
                }
            }
        }
        self.context.calls.take().for_each(|call| responder.take_call(call));
        if responder.authority.has_misjudged() {
            responder.outbox.flush();
            tracing::info!("the role of a member has changed; incidents are read from the log again");
            self.context.state.is_book_loaded.store(false, Ordering::Release);
            *self.context.state.book.lock() = Default::default();
            return Ok(Next::Now);
        }
        responder.step();
        let pause = responder.pause();
        self.running = Some(Running { responder, reports });
        Ok(Next::OnChangeOrAfter(pause))
    }

    /// Reads the log for both at the same time. Requests wait meanwhile.
    fn begin(&self) -> Result<Running, StoreError> {
        self.context.calls.open();
        self.detection.stop();
        let context = &self.context;
        let (sender, reports) = bounded(REPORT_QUEUE);
        let old_records = OldRecords::new(&context.data_dir, &*context.store, context.log);
        let start = if old_records.is_upgrading() { Start::Upgrade } else { Start::Usual };
        let (responder, detector) = std::thread::scope(|scope| {
            let detector = scope.spawn(|| Detector::begin(context.clone(), start, sender));
            (Responder::begin(context.clone(), old_records), detector.join())
        });
        let mut responder = responder?;
        let mut detector = detector.unwrap_or_else(|panic| resume_unwind(panic))?;
        // Until the first report, the rules are unknown: nothing may be recorded or sent.
        detector.round();
        reports.try_iter().for_each(|first| responder.take_report(first));
        *self.detection.detector.lock() = Some(detector);
        self.detection.started.raise();
        if !responder.authority.has_misjudged() {
            responder.step();
        }
        Ok(Running { responder, reports })
    }
}
