//! One connected reader of a subscription. It reads only when there may be something new.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use vigil_backend::subscriptions::{Consumer, Delivery, SubscriptionReader};
use vigil_backend::{Boxed, ClusterFailure};
use vigil_subscriptions::ReaderId;

use super::named::{Found, Named};
use crate::base::clock::Instant;
use crate::base::task::blocking;

/// How often an idle reader looks for new blocks.
const POLL: Duration = Duration::from_millis(50);
/// How often it reads even without any, since leases expire, holders return and incidents go quiet.
const REREAD: Duration = Duration::from_millis(500);

pub(super) struct Reader {
    named: Arc<Named>,
    id: ReaderId,
    consumer: Consumer,
    changes: watch::Receiver<()>,
    /// The local sequence number and time at which it found nothing.
    idle_since: Option<(u64, Instant)>,
}

impl Reader {
    pub(super) fn join(named: Arc<Named>, lease: Duration, consumer: Consumer) -> Reader {
        Reader { id: named.join(lease), changes: named.changes.subscribe(), named, consumer, idle_since: None }
    }

    async fn read_or_wait(&mut self, events_max: usize) -> Result<Option<Delivery>, ClusterFailure> {
        let local_seq = self.named.local_seq();
        let is_idle = self.idle_since.is_some_and(|(seen, at)| seen == local_seq && at.elapsed() < REREAD);
        if self.named.has_room(self.id)? && events_max > 0 && !is_idle {
            let (named, id, consumer) = (self.named.clone(), self.id, self.consumer.clone());
            match blocking(move || named.read(id, &consumer, events_max)).await?? {
                Found::Batch(delivery) => return Ok(Some(delivery)),
                Found::Blank => return Ok(None),
                Found::Nothing => self.idle_since = Some((local_seq, Instant::now())),
            }
        }
        if tokio::time::timeout(POLL, self.changes.changed()).await.is_ok() {
            self.idle_since = None;
        }
        Ok(None)
    }
}

impl SubscriptionReader for Reader {
    fn next(&mut self, events_max: usize) -> Boxed<'_, Result<Option<Delivery>, ClusterFailure>> {
        Box::pin(self.read_or_wait(events_max))
    }

    fn holds_batches(&self) -> bool {
        self.named.holds_batches(self.id)
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.named.leave(self.id);
    }
}
