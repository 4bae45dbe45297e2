//! `/v1/privacy/holds`, `/v1/privacy/retention`: legal holds and retention status.

mod holds;
mod status;

use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    holds::routes(api);
    status::routes(api);
}
