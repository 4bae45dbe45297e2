//! Checks that the consumers of subscriptions keep up.

use std::time::Duration;

use vigil_backend::subscriptions::{Subscription, SubscriptionList};
use vigil_client::Client;

use super::Finding;
use crate::commands::subscriptions::set_aside_text;
use crate::output::relative_time::span;

const CHECK: &str = "subscriptions";
/// A longer lag is a warning.
const LAG_MAX: Duration = Duration::from_secs(3_600);

/// Returns nothing if the node has no subscriptions, or does not tell.
pub(super) fn check(client: &Client) -> Vec<Finding> {
    let list = client.fetch_json::<SubscriptionList>("/v1/subscriptions", &[]).unwrap_or_default();
    let warnings: Vec<Finding> = list.subscriptions.iter().filter_map(warning).collect();
    if warnings.is_empty() && !list.subscriptions.is_empty() {
        return vec![Finding::ok(CHECK, "none is more than an hour behind")];
    }
    warnings
}

fn warning(subscription: &Subscription) -> Option<Finding> {
    let Subscription { name, problem, readers, lag_seconds, .. } = subscription;
    if let Some(problem) = problem {
        return Some(Finding::warning(CHECK, format!("{name}: {problem}"), "check the disk, and see: vigil peers"));
    }
    if let Some(what) = set_aside_text(subscription) {
        let fix = format!("repair its consumer, and run: vigil subscriptions seek {name} set-aside");
        return Some(Finding::warning(CHECK, format!("{name}: {what}"), fix));
    }
    let lag = Duration::from_secs(*lag_seconds);
    let fix = match readers {
        0 => format!("start its consumer; if it has none on any member, run: vigil subscriptions delete {name}"),
        _ => "add readers, and check that they acknowledge".to_owned(),
    };
    let what = format!("{name} is {} behind, and retention does not wait for it", span(lag));
    (lag > LAG_MAX).then(|| Finding::warning(CHECK, what, fix))
}
