//! `/v1/privacy/*`: cluster-wide erasure, its progress, and reports on the data held about a subject.

mod accounts;
mod assets;
mod erase;
mod quotes;
mod remains;
mod report;
mod search;
mod search_terms;
mod span_copies;
mod status;
mod subscriptions;

use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    erase::routes(api);
    status::routes(api);
    report::routes(api);
}
