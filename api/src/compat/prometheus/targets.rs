//! `targets`: what this node scrapes.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_backend::TargetList;

use super::args::Args;
use super::{TARGETS, envelope, prometheus_error};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get(TARGETS, Need::Read, list, |op| {
        op.id("promTargets").summary("Prometheus: list the targets that this node scrapes or stands by for");
        op.query("state").about("`active`, `dropped` or `any`, which is the default");
        op.query("scrapePool").about("Only the targets of this job");
        op.response(200)
            .json::<AnyObject>()
            .about("The targets, with `warnings` about files and addresses that yield none")
            .example(json_text!({
                "status": "success",
                "data": {
                    "activeTargets": [{
                        "scrapePool": "node", "scrapeUrl": "http://db:9100/metrics", "health": "up",
                        "scrapedBy": "site-a", "standby": false
                    }],
                    "droppedTargets": []
                }
            }));
        op.default_response().with(prometheus_error);
    });
}

/// The parameter `state`.
#[derive(Clone, Copy)]
enum Wanted {
    Active,
    Dropped,
    Any,
}

impl Wanted {
    fn parse(text: &str) -> Option<Wanted> {
        match text.to_ascii_lowercase().as_str() {
            "active" => Some(Wanted::Active),
            "dropped" => Some(Wanted::Dropped),
            "any" => Some(Wanted::Any),
            _ => None,
        }
    }
}

async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app.clone(), request).await?;
    let wanted = args.parsed("state", "active, dropped or any", Wanted::parse)?.unwrap_or(Wanted::Any);
    let scope = args.scope()?;
    let Some(scraping) = app.backend.scraping() else { return Ok(envelope::success(TargetList::default(), &[])) };
    let found = scraping.targets(scope).await?;
    let mut targets = found.value;
    match wanted {
        Wanted::Active => targets.dropped_targets.clear(),
        Wanted::Dropped => targets.active_targets.clear(),
        Wanted::Any => {}
    }
    if let Some(job) = args.text("scrapePool") {
        targets.active_targets.retain(|target| target.scrape_pool == job);
        targets.dropped_targets.retain(|target| target.scrape_pool == job);
        targets.dropped_target_counts.retain(|name, _| *name == job);
    }
    Ok(envelope::success(targets, &found.warnings))
}
