//! The plan for a host that has no executor, so that people can see what an action means before they install one.

use super::{Target, describe, guards};
use crate::protocol::Context;
use crate::settings::Settings;
use crate::{Action, Level, Plan, Refusal, RefusalKind, Request};

/// Plans with the default settings, and without looking at the host. No executor accepts the result.
pub fn preview(mut request: Request, host: String, context: Context) -> Result<Plan, Refusal> {
    let settings = Settings::read(None).expect("an empty file is valid");
    let verb = request.action.verb();
    guards::check_protection(&request.action, &settings, &context)?;
    let target = match request.action {
        Action::Block { .. } => Target::Plain,
        Action::BlockDomain { .. } => Target::Domain(settings.targets.domain_list.clone()),
        Action::Isolate => Target::Isolation(context),
        _ => {
            return Err(
                RefusalKind::Unavailable.because(format!("a plan for `{verb}` needs `vigil-executor` on {host}"))
            );
        }
    };
    guards::check_allowed(&request.action, &settings.targets)?;
    request.seconds = request.seconds.or(settings.rule(verb).duration.map(|duration| duration.as_secs()));
    let (risk, warning) = describe::risk(&request.action);
    Ok(Plan {
        host,
        executor: String::new(),
        level: Level::Off,
        effects: describe::effects(&request, &target),
        risk,
        warning: warning.to_owned(),
        approvals_required: settings.approvals.required,
        approvers: Vec::new(),
        expires_ms: 0,
        expires_tick: 0,
        request,
    })
}
