//! `vigil rules import`: stores the rules from many files and reports the invalid ones.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use vigil_backend::{RuleFault, RuleOutcome, RuleText, RulesRequest, RulesStored};
use vigil_client::{Exit, Failure, read_json};
use vigil_detect::{Heading, MetricOutline};
use vigil_model::units::count_text;

use super::{lint, load};
use crate::Context;
use crate::output::{counted, print_json};

/// Timeout for storing all rules.
const TIME_LIMIT: Duration = Duration::from_secs(600);

#[derive(Debug, Args)]
pub(super) struct ImportArgs {
    /// Files, directories or tar archives
    #[arg(required = true, value_name = "FILE|DIR")]
    paths: Vec<PathBuf>,
    /// Activate all stored rules at once; returns when the node applies them
    #[arg(long, alias = "enable")]
    activate: bool,
}

/// Runs `vigil rules import`.
pub(super) fn run(context: &Context, args: &ImportArgs) -> Result<Exit, Failure> {
    let client = context.client()?.with_timeout(TIME_LIMIT.max(context.global.timeout));
    let (texts, refused) = apart(load::of_paths(&args.paths)?);
    context.style.note(&format!("{} read", counted(texts.len() + refused.len(), "file")));
    let (mut rules, alone): (Vec<RuleText>, Vec<RuleText>) =
        texts.into_iter().partition(|text| names_other_rules(&text.text));
    rules.extend(alone);
    let mut response = RulesStored::default();
    if !rules.is_empty() {
        response = read_json(&client.post_json("/v1/rules", &[], &RulesRequest { rules, activate: args.activate })?)?;
    }
    response.refused.splice(..0, refused);
    finish(context, &response)
}

/// Returns whether a text has correlations or filters. They are stored first, so that a node that receives the rules
/// record by record never has a base rule active without them.
pub(crate) fn names_other_rules(text: &str) -> bool {
    text.contains("correlation:") || text.contains("\nfilter:")
}

/// Keeps only the first text of each id and rejects the others, which would otherwise count as edits.
fn apart(texts: Vec<RuleText>) -> (Vec<RuleText>, Vec<RuleFault>) {
    let mut ids = BTreeMap::new();
    let mut refused = Vec::new();
    let first = |text: &RuleText| {
        // The node finds an id for it.
        if MetricOutline::of(&text.text).is_some_and(|outline| !outline.has_id) {
            return true;
        }
        let Some(id) = Heading::of(&text.text).id else { return true };
        let Some(known) = ids.insert(id.clone(), text.name.clone()) else { return true };
        let message = format!("the id `{id}` is taken by {known}");
        refused.push(RuleFault { name: text.name.clone(), line: 1, column: 1, field: "id".into(), message });
        false
    };
    let texts = texts.into_iter().filter(first).collect();
    (texts, refused)
}

fn finish(context: &Context, response: &RulesStored) -> Result<Exit, Failure> {
    if context.style.json {
        print_json(&serde_json::to_vec(response).expect("plain fields have a JSON form"))?;
    } else {
        lint::print(&response.refused, "", &context.style)?;
        lint::print(&response.warnings, "warning: ", &context.style)?;
    }
    context.style.note(&summary(response));
    Ok(if response.refused.is_empty() { Exit::Ok } else { Exit::No })
}

fn summary(response: &RulesStored) -> String {
    let count = |outcome: RuleOutcome| response.stored.iter().filter(|stored| stored.outcome == outcome).count() as u64;
    let files: BTreeSet<&str> = response.refused.iter().map(|fault| fault.name.as_str()).collect();
    let [new, edited, unchanged] =
        [RuleOutcome::New, RuleOutcome::Edited, RuleOutcome::Unchanged].map(|outcome| count_text(count(outcome)));
    format!("{new} new, {edited} edited, {unchanged} unchanged, {} refused", count_text(files.len() as u64))
}
