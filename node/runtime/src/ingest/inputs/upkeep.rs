//! Follows the settings while the inputs are open, and closes them when the node stops.

use std::time::Duration;

use super::{Inputs, TIME_LIMIT, summarise};
use crate::base::clock::{self, Instant};
use crate::base::os::reload_outcome::ReloadRequest;
use crate::base::worker::{Next, Outcome, Worker};

/// How often the settings files and certificates are checked for changes, and stage summaries are collected.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How often the rollouts of fleet settings advance, if there are any.
const ROLLOUT_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Upkeep {
    inputs: Inputs,
    poll_due: Instant,
    is_reload_requested: bool,
}

impl Upkeep {
    pub(crate) fn new(inputs: Inputs) -> Upkeep {
        Upkeep { inputs, poll_due: Instant::now(), is_reload_requested: false }
    }
}

impl Worker for Upkeep {
    async fn round(&mut self) -> Outcome {
        if std::mem::take(&mut self.is_reload_requested) {
            let requests = tokio::task::block_in_place(|| ReloadRequest::waiting_in(&self.inputs.settings.data_dir));
            let outcome = self.inputs.reload().await;
            tokio::task::block_in_place(|| requests.iter().for_each(|request| request.answer(outcome)));
        }
        if Instant::now() >= self.poll_due {
            self.poll_due = Instant::now() + clock::until_next_multiple(POLL_INTERVAL);
            self.inputs.poll().await;
        }
        self.inputs.summarise(false).await;
        self.inputs.follow_fleet().await;
        Ok(Next::Poll(if self.inputs.fleet.ledger.is_in_use() { ROLLOUT_INTERVAL } else { POLL_INTERVAL }))
    }

    async fn interruption(&mut self) {
        self.is_reload_requested = self.inputs.reload_requests.recv().await.is_some();
    }

    async fn finish(self) {
        let last = self.inputs.sources();
        let Inputs { listeners, mut host, nats, plugin_inputs, backend, .. } = self.inputs;
        tokio::join!(listeners.stop(TIME_LIMIT), host.stop(), nats.stop(), plugin_inputs.stop());
        summarise(&last, &*backend, true).await;
    }
}
