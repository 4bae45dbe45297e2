//! A condition that becomes true once, and that tasks can wait for.

use std::sync::Arc;

use tokio::sync::SetOnce;

#[derive(Clone, Debug, Default)]
pub(crate) struct Latch(Arc<SetOnce<()>>);

impl Latch {
    pub(crate) fn open(&self) {
        // It may be open already.
        let _ = self.0.set(());
    }

    pub(crate) fn is_open(&self) -> bool {
        self.0.initialized()
    }

    /// Resolves once it is open.
    pub(crate) async fn wait(&self) {
        self.0.wait().await;
    }
}
