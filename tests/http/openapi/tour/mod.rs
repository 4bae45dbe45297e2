//! Calls every route that a small cluster can serve, with data in the responses.

mod accounts;
mod actions;
mod alerts;
mod assets;
mod checks;
mod cluster;
mod documents;
mod events;
mod fleet;
mod models;
mod node;
mod schedules;
mod status_pages;
mod subscriptions;
mod workflows;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver};

use super::checker::Checker;

const NO_BODY: Value = Value::Null;
/// The public URL of the node, to which passkeys are bound.
const ORIGIN: &str = "http://localhost";

pub(super) fn run() -> Checker {
    let backups = tempfile::tempdir().expect("a directory");
    let cold_storage = tempfile::tempdir().expect("a directory");
    let lake = tempfile::tempdir().expect("a directory");
    let receiver = Receiver::start();
    let mut settings = receiver.settings();
    settings["actions"] = json!({"socket": backups.path().join("no-executor")});
    settings["web"] = json!({"public_url": ORIGIN});
    settings["archive"] = json!({"to": format!("file://{}", cold_storage.path().display()), "after": "1s"});
    settings["lake"] = json!({"to": format!("file://{}", lake.path().display())});
    let closed_port = format!("tcp://127.0.0.1:{}", vigil_tests::free_port());
    settings["forwarders"] = json!({"siem": {"to": "relp", "url": closed_port, "filter": "for_siem:=yes"}});
    let mut cluster = Cluster::with_settings(&[("site-a", &settings.to_string())]);
    cluster.add("site-b", &[]).start();
    cluster.add("site-c", &[]).start();
    let [site, peer, visitor] = &cluster.sites[..] else { unreachable!("three sites were started") };

    let mut api = Checker::new(site);
    cluster::join_by_approval(&mut api, site, peer);
    cluster::join_by_ticket_and_leave(&mut api, site, visitor);
    alerts::rules(&mut api);
    let event = events::search(&mut api);
    events::evidence(&mut api, &event);
    events::tools(&mut api);
    events::traces(&mut api, site);
    assets::all(&mut api);
    alerts::incidents(&mut api, site);
    actions::all(&mut api);
    documents::of_any_kind(&mut api);
    documents::dashboards(&mut api);
    schedules::all(&mut api);
    workflows::all(&mut api, site);
    status_pages::all(&mut api, site);
    checks::all(&mut api);
    subscriptions::all(&mut api);
    fleet::all(&mut api, site);
    models::all(&mut api);
    events::trace_search(&mut api);
    node::status(&mut api);
    node::copies(&mut api, site, backups.path());
    events::privacy(&mut api);
    node::lake(&mut api);
    api.get("/v1/forwarders");
    api.call("POST /v1/forwarders/siem/test", NO_BODY);
    cluster::peers(&mut api, peer);
    // From here on, the node asks for credentials.
    accounts::tokens(&mut api);
    accounts::first_admin(&mut api);
    accounts::sessions(&mut api);
    accounts::users(&mut api);
    accounts::second_factors(&mut api);
    api.call("POST /v1/auth/logout", NO_BODY);
    api
}

#[track_caller]
fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}
