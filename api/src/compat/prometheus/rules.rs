//! `rules` and `alerts`: the metric rules and their alerts, as of this node's last evaluation.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use serde_json::json;
use vigil_backend::{MetricRule, MetricRuleGroup, MetricRuleKind};
use vigil_model::Class;

use super::envelope;
use crate::app::App;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::params::Params;

/// Lists the groups. A group of which a filter leaves no rule is left out.
pub(super) async fn rules(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
pub(super) async fn alerts(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
