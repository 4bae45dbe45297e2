//! `rules` and `alerts`: the metric rules and their alerts, as of this node's last evaluation.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use serde_json::json;
use vigil_backend::{MetricRule, MetricRuleGroup, MetricRuleKind};
use vigil_model::Class;

use super::{ALERTS, RULES, envelope, prometheus_error};
use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get(RULES, Need::Read, rules, |op| {
        op.id("promRules").summary("Prometheus: list the active metric rules");
        op.query("type").about("`alert` or `record`");
        op.query("rule_name[]").about("Only rules of this name; repeatable");
        op.query("rule_group[]").about("Only groups of this name; repeatable");
        op.query("file[]").about("Only the stored text with this id; repeatable");
        op.query("exclude_alerts").about("`true` leaves the lists of alerts empty");
        op.response(200)
            .json::<AnyObject>()
            .about(
                "The groups as of this node's last evaluation. A rule whose `health` is `unknown` names the missing \
                 member in `lastError`",
            )
            .example(json_text!({
                "status": "success",
                "data": {
                    "groups": [{
                        "name": "node", "file": "metrics.node", "interval": 60,
                        "rules": [{
                            "type": "recording", "name": "job:up:sum", "query": "sum by (job) (up)", "health": "ok"
                        }]
                    }]
                }
            }));
        op.default_response().with(prometheus_error);
    });
    api.get(ALERTS, Need::Read, alerts, |op| {
        op.id("promAlerts").summary("Prometheus: list the pending and firing alerts of metric rules");
        op.response(200)
            .json::<AnyObject>()
            .about(
                "The alerts as of this node's last evaluation. One with `unknown` keeps its state because samples \
                 are missing",
            )
            .example(json_text!({
                "status": "success",
                "data": {
                    "alerts": [{
                        "labels": { "alertname": "Down" }, "annotations": {}, "state": "firing",
                        "activeAt": "2026-01-31T12:00:00Z", "value": "0"
                    }]
                }
            }));
        op.default_response().with(prometheus_error);
    });
}

/// Lists the groups. A group of which a filter leaves no rule is left out.
async fn rules(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut groups = groups(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let wants_alerting = match params.take("type")?.unwrap_or_default().to_ascii_lowercase().as_str() {
        "" => None,
        "alert" => Some(true),
        "record" => Some(false),
        _ => return Err(Failure::parameter("type", "must be `alert` or `record`")),
    };
    let rule_names = params.take_all("rule_name[]");
    let group_names = params.take_all("rule_group[]");
    let files = params.take_all("file[]");
    let excludes_alerts = params.read("exclude_alerts")?.unwrap_or(false);
    let is_among = |names: &[String], name: &String| names.is_empty() || names.contains(name);
    let is_wanted = |rule: &MetricRule| {
        let is_alerting = matches!(rule.kind, MetricRuleKind::Alerting { .. });
        wants_alerting.is_none_or(|wanted| wanted == is_alerting) && is_among(&rule_names, &rule.name)
    };
    groups.retain_mut(|group| {
        group.rules.retain(is_wanted);
        !group.rules.is_empty() && is_among(&group_names, &group.name) && is_among(&files, &group.file)
    });
    for rule in groups.iter_mut().flat_map(|group| &mut group.rules) {
        if excludes_alerts && let MetricRuleKind::Alerting { alerts, .. } = &mut rule.kind {
            alerts.clear();
        }
    }
    Ok(envelope::success(json!({ "groups": groups }), &[]))
}

/// Lists the pending and firing alerts of all rules.
async fn alerts(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut all = Vec::new();
    for rule in groups(&app, &request)?.into_iter().flat_map(|group| group.rules) {
        if let MetricRuleKind::Alerting { alerts, .. } = rule.kind {
            all.extend(alerts);
        }
    }
    Ok(envelope::success(json!({ "alerts": all }), &[]))
}

/// Rules read all series, so their alerts are not for callers who see only some.
fn groups(app: &App, request: &Request) -> Result<Vec<MetricRuleGroup>, Failure> {
    access::sees_all_of(access::of(request), &[Class::Metrics])?;
    Ok(app.backend.metric_rules().map(|rules| rules.groups()).unwrap_or_default())
}
