//! `vigil rules edit`: stores a new text based on the versions that were read, so that no concurrent edit is lost.

use std::path::PathBuf;

use clap::Args;
use vigil_backend::{RuleDetails, RuleText, RulesRequest, RulesStored};
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_detect::Heading;

use super::{lint, load};
use crate::Context;
use crate::commands::documents::{editor, short};
use crate::output::{print_json, print_stderr};

#[derive(Debug, Args)]
pub(super) struct EditArgs {
    /// Id of the rule
    rule: String,
    /// Take the text from this file [default: opens VISUAL or EDITOR]
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Activate the new version
    #[arg(long, alias = "enable")]
    activate: bool,
}

/// Runs `vigil rules edit`.
pub(super) fn run(context: &Context, args: &EditArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let seen = load::fetch(&client, &args.rule)?;
    if let Some(file) = &args.file {
        return store(context, &client, args, &seen, load::of_paths(std::slice::from_ref(file))?.remove(0).text);
    }
    let (file, text) = editor::edited(&args.rule, &latest(&seen))?;
    let done = store(context, &client, args, &seen, text);
    if let Some(path) = editor::keep_unless_stored(file, &done) {
        print_stderr(&format!(
            "your text is saved; continue with: vigil rules edit {} --file {}",
            args.rule,
            path.display()
        ));
    }
    done
}

fn store(
    context: &Context,
    client: &Client,
    args: &EditArgs,
    seen: &RuleDetails,
    text: String,
) -> Result<Exit, Failure> {
    let id = Heading::of(&text).id.unwrap_or_default();
    if id != args.rule {
        return Err(Failure::new(Exit::Usage, format!("the text defines the rule `{id}`, not `{}`", args.rule))
            .hint("an id cannot change; store a new rule with vigil rules import"));
    }
    let base = seen.versions.iter().filter(|version| version.latest).map(|version| version.version.clone()).collect();
    let rules = vec![RuleText { name: args.rule.clone(), text, base: Some(base) }];
    let bytes = client.post_json("/v1/rules", &[], &RulesRequest { rules, activate: args.activate })?;
    let response: RulesStored = read_json(&bytes)?;
    match context.style.json {
        true => print_json(&bytes)?,
        false => {
            lint::print(&response.refused, "", &context.style)?;
            lint::print(&response.warnings, "warning: ", &context.style)?;
        }
    }
    let Some(stored) = response.stored.first() else { return Ok(Exit::No) };
    let next =
        if args.activate { "in force".to_owned() } else { format!("not in force: vigil rules activate {}", stored.id) };
    context.style.note(&format!("`{}` is {}: version {}, {next}", stored.id, stored.outcome, short(&stored.version)));
    Ok(Exit::Ok)
}

/// Returns the latest text. Conflicting versions are concatenated for the user to merge.
fn latest(details: &RuleDetails) -> String {
    let latest: Vec<_> = details.versions.iter().filter(|it| it.latest && !it.text.is_empty()).collect();
    match &latest[..] {
        [only] => only.text.clone(),
        several => {
            let part =
                |it: &&vigil_backend::RuleVersion| format!("# ---- {} of {}\n{}\n", short(&it.version), it.by, it.text);
            several.iter().map(part).collect()
        }
    }
}
