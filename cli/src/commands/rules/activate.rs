//! `vigil rules activate`, `deactivate`, `delete`.

use clap::Args;
use serde::Serialize;
use vigil_backend::{RuleEnable, RuleList, RuleState, RuleStatus, RulesSwitch};
use vigil_client::{Exit, Failure, read_json, segment};

use crate::Context;
use crate::commands::documents::short;
use crate::output::print_json;
use crate::prompt::confirm;

#[derive(Debug, Args)]
pub(super) struct ActivateArgs {
    /// Ids of the rules
    #[arg(required = true, value_name = "RULE")]
    rules: Vec<String>,
    /// Version to activate, given by a prefix of its name [default: the latest]
    #[arg(long, value_name = "VERSION")]
    version: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct DeleteArgs {
    /// Id of the rule
    rule: String,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

/// `vigil rules activate`
pub(super) fn activate(context: &Context, args: &ActivateArgs) -> Result<Exit, Failure> {
    match args.rules.as_slice() {
        [rule] => post(context, rule, "enable", &RuleEnable { version: args.version.clone() }),
        _ if args.version.is_some() => Err(Failure::new(Exit::Usage, "--version needs a single rule".to_owned())),
        rules => switch_many(context, &RulesSwitch { enable: rules.to_vec(), disable: Vec::new() }),
    }
}

/// `vigil rules deactivate`
pub(super) fn deactivate(context: &Context, rules: &[String]) -> Result<Exit, Failure> {
    match rules {
        [rule] => post(context, rule, "disable", &serde_json::json!({})),
        _ => switch_many(context, &RulesSwitch { enable: Vec::new(), disable: rules.to_vec() }),
    }
}

fn switch_many(context: &Context, request: &RulesSwitch) -> Result<Exit, Failure> {
    let bytes = context.client()?.post_json("/v1/switch/rules", &[], request)?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let RuleList { rules, .. } = read_json(&bytes)?;
    for rule in &rules {
        context.style.note(&format!("{:?} is {}", rule.title, rule.state));
    }
    Ok(if rules.iter().any(|rule| rule.state == RuleState::Broken) { Exit::No } else { Exit::Ok })
}

fn post(context: &Context, rule: &str, what: &str, body: &impl Serialize) -> Result<Exit, Failure> {
    let bytes = context.client()?.post_json(&format!("/v1/rules/{}/{what}", segment(rule)), &[], body)?;
    print_outcome(context, &bytes)
}

/// `vigil rules delete`
pub(super) fn delete(context: &Context, args: &DeleteArgs) -> Result<Exit, Failure> {
    confirm(&format!("No node will apply `{}` any more. Delete it?", args.rule), args.yes)?;
    let bytes = context.client()?.delete(&format!("/v1/rules/{}", segment(&args.rule)), &[])?;
    print_outcome(context, &bytes)
}

fn print_outcome(context: &Context, bytes: &[u8]) -> Result<Exit, Failure> {
    if context.style.json {
        print_json(bytes)?;
        return Ok(Exit::Ok);
    }
    let status: RuleStatus = read_json(bytes)?;
    let version = status.active_version.as_deref().map(|version| format!(", version {}", short(version)));
    let note = format!(
        "`{}` is {}{} here now, and on other nodes once it replicates",
        status.id,
        status.state,
        version.unwrap_or_default()
    );
    context.style.note(&note);
    Ok(if status.state == RuleState::Broken { Exit::No } else { Exit::Ok })
}
