//! Lets a result go on at another member than the one that made its last page, or after a restore.

use std::time::Duration;

use vigil_backend::QueryRequest;
use vigil_index::Cursor;
use vigil_node::LAG_MAX_MS;

use super::queries::Queries;
use crate::base::clock;
use crate::base::cluster::peer_snapshot::REFRESH_EVERY;
use crate::base::wait::Attempts;

impl Queries {
    /// Makes the cursor of another member or incarnation one of this node. It first waits for the blocks that the issuer
    /// had, or until the page would name their authors as missing.
    pub(super) async fn take_over_cursor(&self, request: &mut QueryRequest) {
        let needs_moving = |cursor: &Cursor| match cursor.node == self.node {
            true => cursor.local_seq > self.shared.incarnations.unchanged_since(cursor.requested_at, clock::now()),
            false => self.members.snapshot().member(&cursor.node).is_some(),
        };
        let class = request.permitted.class();
        let Some(cursor) = request.cursor.as_mut().filter(|cursor| needs_moving(cursor)) else { return };
        // The other member's clock may be ahead.
        let first_page_at = cursor.requested_at.min(clock::now());
        let attempts = Attempts::every(REFRESH_EVERY).within(Duration::from_millis(LAG_MAX_MS.unsigned_abs()));
        attempts.until(|| self.coverage(class, self.remote.is_on(), false).as_of >= first_page_at).await;
        cursor.move_to(self.node, self.buffer.local_seq());
    }
}
