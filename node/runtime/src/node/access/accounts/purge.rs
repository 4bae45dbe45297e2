//! Removes shared values, and erases them without waiting for the daily sweep.

use vigil_accounts::personal::{self, CLUSTER};
use vigil_backend::ClusterFailure;
use vigil_model::RequestId;

use super::Accounts;

impl Accounts {
    /// Returns the erasure of all versions of these topics, or `None` if nothing was left to erase.
    pub(crate) async fn purge(&self, topics: &[String], reason: &str) -> Result<Option<RequestId>, ClusterFailure> {
        let pointers = self.store.members.snapshot().documents().of_kind(personal::SHARED_KIND);
        let mut removals = Vec::new();
        let mut events = Vec::new();
        for topic in topics.iter().filter_map(|name| personal::topic(&pointers, CLUSTER, name)) {
            if topic.location().is_some() {
                removals.push((topic.name.to_owned(), None));
            }
            events.extend(topic.versions().filter_map(|version| version.location).map(|location| location.event));
        }
        self.store.write(CLUSTER, removals).await?;
        self.store.destroy(events, reason).await
    }
}
