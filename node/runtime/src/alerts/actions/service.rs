//! Serves the API and workflows.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use vigil_backend::{
    ActionBackend, ActionCaller, ActionDecision, ActionFilter, ActionList, ActionOrder, ActionPreview, ActionStop,
    ActionView, Boxed, ClusterFailure, FailureKind, fail,
};

use super::{Actions, Desk, wait_for};
use crate::base::clock;

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

impl Actions {
    fn once_loaded<T, F>(&self, work: impl FnOnce(Arc<Desk>) -> F + Send + 'static) -> Answer<T>
    where
        F: Future<Output = Result<T, ClusterFailure>> + Send,
    {
        let desk = self.0.clone();
        Box::pin(async move {
            wait_for(|| check_loaded(&desk).is_ok()).await;
            check_loaded(&desk)?;
            work(desk).await
        })
    }
}

fn check_loaded(desk: &Desk) -> Result<(), ClusterFailure> {
    if desk.is_loaded.load(Ordering::Acquire) {
        return Ok(());
    }
    Err(fail(FailureKind::Unavailable, "starting", "this node is still reading its actions", "try again in a moment"))
}

impl ActionBackend for Actions {
    fn loaded(&self) -> Answer<()> {
        self.once_loaded(|_| async { Ok(()) })
    }

    fn plan(&self, order: ActionOrder) -> Answer<ActionPreview> {
        self.once_loaded(|desk| desk.plan(order))
    }

    fn request_all(&self, orders: Vec<ActionOrder>) -> Answer<Vec<ActionView>> {
        self.once_loaded(|desk| async move { desk.request(orders).await })
    }

    fn action(&self, id: &str) -> Result<ActionView, ClusterFailure> {
        check_loaded(&self.0)?;
        self.0.action(id)
    }

    fn actions(&self, filter: &ActionFilter) -> ActionList {
        self.0.list(filter)
    }

    fn names_person(&self, name: String) -> Answer<bool> {
        self.once_loaded(|desk| async move { Ok(desk.book.lock().all().any(|entry| entry.names(&name))) })
    }

    fn decide(&self, id: String, decision: ActionDecision, by: ActionCaller) -> Answer<ActionView> {
        self.once_loaded(|desk| async move { desk.decide(&id, decision, by).await })
    }

    fn roll_back(&self, id: String, reason: String) -> Answer<()> {
        self.once_loaded(|desk| async move { desk.roll_back(&id, &reason).await })
    }

    fn stop_all(&self) -> Answer<ActionStop> {
        let desk = self.0.clone();
        Box::pin(async move { desk.stop_all().await })
    }

    fn resume(&self) -> Answer<ActionStop> {
        let desk = self.0.clone();
        Box::pin(async move { desk.resume().await })
    }

    fn note_administrator(&self, address: IpAddr) {
        if !address.is_loopback() {
            self.0.book.lock().note_administrator(address, clock::now().millis());
        }
    }
}
