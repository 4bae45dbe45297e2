//! `/v1/privacy/holds`, `/v1/privacy/retention`: legal holds and retention status.

pub(crate) mod holds;
mod status;

use crate::auth::need::Need;
use crate::http::methods::{delete, get};
use crate::router::{READ, Route};

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/privacy/holds", &[("get", Need::Read), ("post", Need::Administer)], get(holds::list).post(holds::place)),
        ("/v1/privacy/holds/{hold}", &[("delete", Need::Administer)], delete(holds::release)),
        ("/v1/privacy/retention", READ, get(status::show)),
    ]
}
