//! `/v1/privacy/*`: cluster-wide erasure, its progress, and reports on the data held about a subject.

mod accounts;
mod assets;
mod erase;
mod remains;
mod report;
mod search;
mod search_terms;
mod span_copies;
pub(crate) mod status;
mod subscriptions;

use crate::auth::need::Need;
use crate::http::methods::{get, post};
use crate::router::{READ, Route};

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/privacy/erase", &[("post", Need::Administer)], post(erase::erase)),
        ("/v1/privacy/erasures", READ, get(status::erasures)),
        ("/v1/privacy/report", READ, get(report::report)),
    ]
}
