//! `/v1/rules`: lists, edits, enables and disables detection rules, which are replicated documents.

mod change;
mod inspect;

use crate::auth::need::Need;
use crate::http::methods::{get, post};
use crate::router::Route;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/rules", &[("get", Need::Read), ("post", Need::Operate)], get(inspect::list).post(change::store)),
        ("/v1/switch/rules", &[("post", Need::Operate)], post(change::switch_many)),
        ("/v1/lint/rules", &[("post", Need::Read)], post(inspect::lint)),
        (
            "/v1/rules/{rule}",
            &[("get", Need::Read), ("put", Need::Operate), ("delete", Need::Operate)],
            get(inspect::show).put(change::edit).delete(change::delete),
        ),
        ("/v1/rules/{rule}/enable", &[("post", Need::Operate)], post(change::enable)),
        ("/v1/rules/{rule}/disable", &[("post", Need::Operate)], post(change::disable)),
    ]
}
