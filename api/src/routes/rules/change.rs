//! Stores, enables, disables and deletes rules, and audits each change. A rule sees all events and its findings reveal
//! them, so callers with a limited scope cannot change rules.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::limits::RULES_REQUEST_BYTES_MAX;
use vigil_backend::{
    ClusterFailure, Credentials, FailureKind, RuleEdit, RuleEnable, RuleList, RuleOutcome, RuleStatus, RuleSwitch,
    RuleText, RulesRequest, RulesStored, RulesSwitch,
};

use crate::app::App;
use crate::audit::{self, AuditedAction};
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/rules", Need::Operate, store, |op| {
        op.id("storeRules");
        op.summary("Create or update rules by id; invalid rules are reported and the rest are stored");
        op.body().json::<RulesRequest>().example(json_text!({
            "rules": [{ "name": "rules/tries.yml", "text": "id: tries\n" }], "activate": true
        }));
        op.response(200).json::<RulesStored>().about("The stored and the refused rules").example(json_text!({
            "stored": [{ "id": "tries", "name": "rules/tries.yml", "version": "9f86d081", "outcome": "new" }],
            "refused": [{
                "name": "rules/b.yml", "line": 7, "column": 5, "field": "detection.selection",
                "message": "nothing stands here"
            }],
            "warnings": [{
                "name": "rules/c.yml", "line": 3, "column": 1, "field": "window",
                "message": "a window of 1m or more writes fewer records"
            }]
        }));
        op.errors(&[400, 413]);
    });
    api.post("/v1/switch/rules", Need::Operate, switch_many, |op| {
        op.id("switchRules").summary("Activate and deactivate many rules; nothing changes if one of them is refused");
        op.body().json::<RulesSwitch>().example(json_text!({ "enable": ["tries"], "disable": [] }));
        op.response(200).json::<RuleList>().about("The rules that the request names");
        op.errors(&[400, 404, 409]);
    });
    api.put("/v1/rules/{rule}", Need::Operate, edit, |op| {
        op.id("editRule").summary("Save a new version of a rule, based on the versions that the editor read");
        op.path("rule").about("Rule id");
        op.body().json::<RuleEdit>().example(json_text!({
            "text": "id: tries\n", "base": ["60303ae22b998861bce3b28f33eec1be758a213c86c93c076dbe9f558c11c752"],
            "activate": true
        }));
        op.response(200).json::<RulesStored>().about("The new version").example(json_text!({
            "stored": [{ "id": "tries", "name": "rules/tries.yml", "version": "9f86d081", "outcome": "new" }],
            "refused": [{
                "name": "rules/b.yml", "line": 7, "column": 5, "field": "detection.selection",
                "message": "nothing stands here"
            }],
            "warnings": [{
                "name": "rules/c.yml", "line": 3, "column": 1, "field": "window",
                "message": "a window of 1m or more writes fewer records"
            }]
        }));
        op.errors(&[400, 413]);
    });
    api.delete("/v1/rules/{rule}", Need::Operate, delete, |op| {
        op.id("deleteRule").summary("Deactivate a rule and mark it as deleted; its history is kept");
        op.path("rule").about("Rule id");
        op.response(200).json::<RuleStatus>().about("The inactive rule").example(json_text!({
            "id": "tries", "title": "Somebody tries passwords", "level": "high", "tags": ["attack.t1110"],
            "state": "active", "version": "9f86d081", "active_version": "9f86d081", "latest": 1,
            "problems": [{
                "name": "tries", "line": 7, "column": 5, "field": "detection.selection",
                "message": "nothing stands here"
            }],
            "edited": "2026-01-31T12:00:00Z", "by": "site-a"
        }));
        op.errors(&[404]);
    });
    api.post("/v1/rules/{rule}/enable", Need::Operate, enable, |op| {
        op.id("enableRule").summary("Activate a version of a rule on every node");
        op.path("rule").about("Rule id");
        op.body().json::<RuleEnable>().example(json_text!({ "version": "9f86d081" }));
        op.with(rule_response);
        op.errors(&[404, 409]);
    });
    api.post("/v1/rules/{rule}/disable", Need::Operate, disable, |op| {
        op.id("disableRule").summary("Deactivate a rule");
        op.path("rule").about("Rule id");
        op.with(rule_response);
        op.errors(&[404]);
    });
}

fn rule_response(op: &mut Operation) {
    op.response(200).json::<RuleStatus>().about("The rule").example(json_text!({
        "id": "tries", "title": "Somebody tries passwords", "level": "high", "tags": ["attack.t1110"],
        "state": "active", "version": "9f86d081", "active_version": "9f86d081", "latest": 1,
        "problems": [{
            "name": "tries", "line": 7, "column": 5, "field": "detection.selection",
            "message": "nothing stands here"
        }],
        "edited": "2026-01-31T12:00:00Z", "by": "site-a"
    }));
}

/// `POST /v1/rules`: stores the valid rules and reports the rest.
async fn store(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let caller = access::of(&request).clone();
    access::unlimited(&caller)?;
    let act = AuditedAction::of("rule.import", &request);
    let wanted: RulesRequest = json_body::read_within(&app, request, RULES_REQUEST_BYTES_MAX).await?;
    let credentials = Credentials::of(&*app.backend);
    wanted.rules.iter().try_for_each(|rule| credentials.refuse(&rule.text))?;
    let texts = wanted.rules.iter().map(|rule| rule.text.as_str()).collect();
    access::may_store_rules(&caller, texts).await?;
    let activate = wanted.activate;
    let act = act.with("rule.count", wanted.rules.len().to_string()).with("rule.activate", activate.to_string());
    let stored = app.backend.detection().store_rules(wanted).await.map_err(Failure::Cluster);
    let mut ids = stored.as_ref().map_or_else(|_| Vec::new(), |stored| touched(stored, activate));
    let last = ids.pop().unwrap_or_default();
    for ids in ids {
        act.clone().with("rule.id", ids).end(&app, Ok(())).await?;
    }
    Ok(reply::json(StatusCode::OK, &act.with("rule.id", last).end(&app, stored).await?))
}

/// Returns the ids of the changed rules, joined into strings that each fit into an audit event.
fn touched(stored: &RulesStored, activate: bool) -> Vec<String> {
    let touched = stored.stored.iter().filter(|rule| activate || rule.outcome != RuleOutcome::Unchanged);
    audit::joined(touched.map(|rule| rule.id.as_str()))
}

/// `PUT /v1/rules/{rule}`: stores or rejects one rule text.
async fn edit(State(app): State<Arc<App>>, Path(rule): Path<String>, request: Request) -> Result<Response, Failure> {
    let caller = access::of(&request).clone();
    access::unlimited(&caller)?;
    let act = AuditedAction::of("rule.edit", &request).with("rule.id", &rule);
    let RuleEdit { text, base, activate } = json_body::read_within(&app, request, RULES_REQUEST_BYTES_MAX).await?;
    Credentials::of(&*app.backend).refuse(&text)?;
    access::may_store_rules(&caller, vec![&text]).await?;
    let act = act.with("rule.activate", activate.to_string());
    let found = vigil_detect::Heading::of(&text).id.unwrap_or_default();
    let stored = if found == rule {
        let rules = vec![RuleText { name: rule, text, base }];
        app.backend.detection().store_rules(RulesRequest { rules, activate }).await.and_then(whole)
    } else {
        let message = format!("the text defines the rule `{found}`, and the path names `{rule}`");
        Err(wrong("rule_id", &message, "an `id` cannot be changed: create a new rule with POST /v1/rules"))
    };
    Ok(reply::json(StatusCode::OK, &act.end(&app, stored.map_err(Failure::Cluster)).await?))
}

/// Turns a rejected edit into an error.
fn whole(stored: RulesStored) -> Result<RulesStored, ClusterFailure> {
    let Some(fault) = stored.refused.first() else { return Ok(stored) };
    let message = format!("{}:{}:{}: {}", fault.name, fault.line, fault.column, fault.message);
    Err(wrong("rule", &message, "nothing was stored; POST /v1/lint/rules lists all errors"))
}

fn wrong(code: &str, message: &str, hint: &str) -> ClusterFailure {
    ClusterFailure {
        code: code.to_owned(),
        kind: FailureKind::Invalid,
        message: message.to_owned(),
        hint: hint.to_owned(),
    }
}

/// `POST /v1/rules/{rule}/enable`
async fn enable(State(app): State<Arc<App>>, Path(rule): Path<String>, request: Request) -> Result<Response, Failure> {
    let caller = access::of(&request).clone();
    access::unlimited(&caller)?;
    let act = AuditedAction::of("rule.enable", &request);
    let RuleEnable { version } = json_body::read(&app, request).await?;
    let act = act.with("rule.id", &rule).with("rule.version", version.clone().unwrap_or_default());
    if let Err(failure) = access::may_enable_rule(&app, &caller, &rule).await {
        return act.end(&app, Err(failure)).await;
    }
    let switched = app.backend.detection().switch_rule(rule, RuleSwitch::On(version)).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, switched).await?))
}

/// `POST /v1/switch/rules`: responds with the rules that the request names.
async fn switch_many(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let caller = access::of(&request).clone();
    access::unlimited(&caller)?;
    let enabling = AuditedAction::of("rule.enable", &request);
    let disabling = AuditedAction::of("rule.disable", &request);
    let wanted: RulesSwitch = json_body::read_within(&app, request, RULES_REQUEST_BYTES_MAX).await?;
    let mut named = BTreeSet::new();
    for id in wanted.enable.iter().chain(&wanted.disable) {
        if !named.insert(id) {
            return Err(Failure::Request(format!("the rule `{id}` is named twice")));
        }
    }
    for id in &wanted.enable {
        if let Err(failure) = access::may_enable_rule(&app, &caller, id).await {
            return enabling.end(&app, Err(failure)).await;
        }
    }
    if let Err(failure) = app.backend.detection().switch_rules(wanted.clone()).await {
        let act = if wanted.enable.is_empty() { disabling } else { enabling };
        return act.end(&app, Err(failure.into())).await;
    }
    for (act, ids) in [(enabling, &wanted.enable), (disabling, &wanted.disable)] {
        let batches = audit::joined(ids.iter().map(String::as_str));
        for batch in batches {
            act.clone().with("rule.id", batch).end(&app, Ok(())).await?;
        }
    }
    let mut list = app.backend.detection().rules().await?;
    list.rules.retain(|rule| named.contains(&rule.id));
    Ok(reply::json(StatusCode::OK, &list))
}

/// `POST /v1/rules/{rule}/disable`
async fn disable(state: State<Arc<App>>, rule: Path<String>, request: Request) -> Result<Response, Failure> {
    switch_off(state, rule, request, "rule.disable", RuleSwitch::Off).await
}

/// `DELETE /v1/rules/{rule}`
async fn delete(state: State<Arc<App>>, rule: Path<String>, request: Request) -> Result<Response, Failure> {
    switch_off(state, rule, request, "rule.delete", RuleSwitch::Delete).await
}

async fn switch_off(
    State(app): State<Arc<App>>,
    Path(rule): Path<String>,
    request: Request,
    action: &'static str,
    switch: RuleSwitch,
) -> Result<Response, Failure> {
    access::unlimited(access::of(&request))?;
    let act = AuditedAction::of(action, &request).with("rule.id", &rule);
    let switched = app.backend.detection().switch_rule(rule, switch).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, switched).await?))
}
