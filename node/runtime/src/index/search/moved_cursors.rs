//! Lets a result go on at another member than the one that made its last page.

use std::time::Duration;

use vigil_backend::QueryRequest;
use vigil_node::LAG_MAX_MS;

use super::queries::Queries;
use crate::base::clock;
use crate::base::cluster::peer_snapshot::REFRESH_EVERY;
use crate::base::wait::Attempts;

impl Queries {
    /// Makes the cursor of another member one of this node. It first waits for the blocks that the other member had,
    /// or until the page would name their authors as missing.
    pub(super) async fn take_over_cursor(&self, request: &mut QueryRequest) {
        let is_of_member = |node| node != self.node && self.members.snapshot().member(&node).is_some();
        let class = request.permitted.class();
        let Some(cursor) = request.cursor.as_mut().filter(|cursor| is_of_member(cursor.node)) else { return };
        // The other member's clock may be ahead.
        let first_page_at = cursor.requested_at.min(clock::now());
        let attempts = Attempts::every(REFRESH_EVERY).within(Duration::from_millis(LAG_MAX_MS.unsigned_abs()));
        attempts.until(|| self.coverage(class, self.remote.is_on(), false).as_of >= first_page_at).await;
        cursor.move_to(self.node, self.buffer.local_seq());
    }
}
