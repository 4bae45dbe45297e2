//! Makes calls that may never return, such as those to a file system whose server is gone.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::Duration;

use vigil_host::limits::HANGING_CALLS_MAX;

type Call = Box<dyn FnOnce() + Send>;

/// Runs calls on a thread, and leaves that thread behind if one takes too long.
#[derive(Default)]
pub(crate) struct Deadline {
    worker: Option<SyncSender<Call>>,
    /// By path. A call holds the other reference until it returns.
    hanging: BTreeMap<String, Arc<()>>,
}

impl Deadline {
    /// Returns `None` if the call takes too long, and at once while an earlier call about this path hangs.
    pub(crate) fn run<T: Send + 'static>(
        &mut self,
        path: &str,
        patience: Duration,
        call: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        self.hanging.retain(|_, token| Arc::strong_count(token) > 1);
        if self.hanging.contains_key(path) || self.hanging.len() >= HANGING_CALLS_MAX {
            return None;
        }
        let token = Arc::new(());
        let held = token.clone();
        let (answer, answered) = sync_channel(1);
        let worker = self.worker.take().or_else(start_worker)?;
        let call = move || {
            let _ = answer.send(call());
            drop(held);
        };
        worker.send(Box::new(call)).ok()?;
        let result = answered.recv_timeout(patience).ok();
        if result.is_some() {
            self.worker = Some(worker);
        } else {
            self.hanging.insert(path.to_owned(), token);
        }
        result
    }
}

fn start_worker() -> Option<SyncSender<Call>> {
    let (worker, calls) = sync_channel::<Call>(1);
    let thread = std::thread::Builder::new().name("host-calls".to_owned());
    thread.spawn(move || calls.into_iter().for_each(|call| call())).ok()?;
    Some(worker)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hanging_path_stops_no_other_and_is_tried_again_once_it_answers() {
        let mut deadline = Deadline::default();
        let (release, released) = sync_channel::<()>(0);
        assert_eq!(deadline.run("/nfs", Duration::from_millis(10), move || released.recv().is_ok()), None);
        assert_eq!(deadline.run("/nfs", Duration::MAX, || 1), None);
        assert_eq!(deadline.run("/", Duration::MAX, || 2), Some(2));
        drop(release);
        while deadline.run("/nfs", Duration::MAX, || 3).is_none() {
            std::thread::yield_now();
        }
    }
}
