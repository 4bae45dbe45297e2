//! Checks that other members answer for the events that the node does not hold.

use serde::Deserialize;
use serde_json::json;
use vigil_backend::{HolderCheck, Missing};
use vigil_client::{Client, read_json};

use super::Finding;
use crate::output::missing_data::sentence;
use crate::output::relative_time;

const CHECK: &str = "remote queries";
const FIX: &str = "start, repair or upgrade a member that holds these events; if none is left, `vigil import` brings \
    them back from a native export, or `vigil placement accept-loss` records the gap";

/// The part of the response to `POST /v1/sync` that matters here.
#[derive(Deserialize)]
struct Synced {
    holders: Option<HolderCheck>,
}

/// Returns nothing if the node holds everything, or does not tell.
pub(super) fn check(client: &Client) -> Vec<Finding> {
    let response = client.post_json("/v1/sync", &[("timeout", "0".to_owned())], &json!({}));
    let Ok(Synced { holders: Some(holders) }) = response.and_then(|bytes| read_json(&bytes)) else { return Vec::new() };
    if holders.missing.is_empty() {
        let names = holders.answered_by.join(", ");
        return vec![Finding::ok(CHECK, format!("the events that this node lacks are on {names}"))];
    }
    let warning = |missing: &Missing| Finding::warning(CHECK, sentence(missing, relative_time::now()), FIX);
    holders.missing.iter().map(warning).collect()
}
