//! `vigil apply`: makes the cluster's documents match a directory.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use vigil_client::{Client, Exit, Failure};
use vigil_documents::Kind;
use vigil_documents::kinds::fleet;

use super::directory::{Directory, MANIFEST};
use super::document::ById;
use super::plan::{Extras, Plan};
use super::{cluster, consequences, execute, kinds, refuse_errors, rollouts, show, validate, warn};
use crate::Context;
use crate::args::template;
use crate::commands::documents::print_text;
use crate::prompt::confirm;

/// Timeout of a request that checks or saves documents; it may hold thousands of rules.
const TIME_LIMIT: Duration = Duration::from_secs(600);

/// Arguments of `vigil apply`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil apply config                 show the diff and ask\n  \
        vigil apply config --prune --yes   also delete what has no file\n  \
        vigil apply config --check         exit with 1 if anything differs\n",
    after_help = "The directory has KIND/ID.yaml and KIND/disabled/ID.yaml, as `vigil export-config` writes them. If a \
        file is invalid, nothing is changed.",
    help_template = template()
)]
pub(crate) struct ApplyArgs {
    /// Directory with the documents
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Only these kinds, such as rules,dashboards [default: those of the directory]
    #[arg(long = "kind", value_name = "KIND", value_delimiter = ',')]
    kinds: Vec<String>,
    /// Delete the documents that have no file, of the kinds in vigil-policy.yaml
    #[arg(long)]
    prune: bool,
    /// Change nothing, and exit with 1 if a document differs, is missing or has no file
    #[arg(long, conflicts_with = "yes")]
    check: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

/// Runs `vigil apply`.
pub(crate) fn run(context: &Context, args: &ApplyArgs) -> Result<Exit, Failure> {
    let directory = Directory::scan(&args.directory)?;
    let kinds = chosen_kinds(&directory, args)?;
    if args.prune && !args.check {
        require_prunable(&directory, &kinds)?;
    }
    let client = context.client()?;
    let known = cluster::kinds(&client)?;
    let (kinds, unknown): (Vec<&Kind>, Vec<&Kind>) = kinds.into_iter().partition(|kind| known.contains(kind.name));
    if let Some(kind) = unknown.iter().find(|kind| !directory.files(kind).is_empty()) {
        return Err(cluster::too_old(&client, kind.name));
    }
    if args.check && args.kinds.is_empty() {
        kinds::note_left_out(context, &known, &kinds, "checked");
    }

    let client = client.with_timeout(TIME_LIMIT.max(context.global.timeout));
    let extras = if args.prune || args.check { Extras::Delete } else { Extras::Keep };
    let plans = valid_plans(&client, &directory, &kinds, extras)?;
    let fleet = plans.iter().find(|plan| plan.kind.name == fleet::KIND.name);
    let failed_rollouts = fleet.map(|plan| rollouts::failures(&client, plan)).transpose()?.unwrap_or_default();
    let mut warnings: Vec<String> =
        plans.iter().flat_map(|plan| &plan.warnings).chain(&failed_rollouts).cloned().collect();
    warnings.extend(consequences::warnings(&plans));
    print_plans(context, &plans, &warnings)?;
    if plans.iter().all(|plan| plan.changes.is_empty()) {
        context.style.note("nothing to change");
        return Ok(if args.check && !failed_rollouts.is_empty() { Exit::No } else { Exit::Ok });
    }
    context.style.note(&show::summary(&plans));
    if args.check {
        return Ok(Exit::No);
    }

    let changing = || plans.iter().filter(|plan| !plan.changes.is_empty());
    changing().try_for_each(|plan| validate::require_permission(&client, plan.kind))?;
    confirm(&format!("Apply this to the cluster of {}?", client.base()), args.yes)?;
    changing().try_for_each(|plan| validate::require_unedited(&client, plan))?;
    execute::run(&client, &plans)?;
    let starts_rollout = fleet.is_some_and(|plan| !plan.changes.is_empty());
    let rollout_note =
        if starts_rollout { "; fleet settings are still rolling out, see: vigil fleet wait" } else { "" };
    context.style.note(&format!("applied{rollout_note}"));
    Ok(Exit::Ok)
}

fn chosen_kinds(directory: &Directory, args: &ApplyArgs) -> Result<Vec<&'static Kind>, Failure> {
    let mut names = directory.kinds_with_files();
    names.extend(directory.listed.iter().flatten().cloned());
    if names.is_empty() {
        return Err(Failure::new(Exit::Usage, format!("{} has no documents", directory.root.display()))
            .hint("name the directory that has folders such as rules/, or create one with: vigil export-config DIR"));
    }
    if !args.kinds.is_empty() {
        names = args.kinds.iter().cloned().collect();
    }
    kinds::in_order(&names)
}

/// Refuses to delete on the word of a directory that may be the wrong one, or a checkout that has failed.
fn require_prunable(directory: &Directory, kinds: &[&Kind]) -> Result<(), Failure> {
    let root = directory.root.display();
    if let Some(kind) = kinds.iter().find(|kind| !directory.lists(kind)) {
        let message = format!("--prune needs a {MANIFEST} in {root} that lists `{}` under `kinds`", kind.name);
        return Err(Failure::new(Exit::Usage, message).hint("list a kind only if the directory has all its documents"));
    }
    if directory.kinds_with_files().is_empty() {
        return Err(Failure::new(Exit::Usage, format!("{root} has no documents, so --prune would delete everything"))
            .hint("to delete the last documents, use: vigil documents KIND delete ID"));
    }
    Ok(())
}

/// Compares every kind, and fails with the errors of all files.
fn valid_plans(
    client: &Client,
    directory: &Directory,
    kinds: &[&'static Kind],
    extras: Extras,
) -> Result<Vec<Plan>, Failure> {
    let mut plans = Vec::new();
    let mut errors = Vec::new();
    for &kind in kinds {
        let mut files = ById::new();
        for (id, file) in directory.files(kind) {
            match file.read(kind) {
                Ok(wanted) => files.extend([(id, wanted)]),
                Err(failure) => errors.push(failure.message),
            }
        }
        let mut plan = Plan::new(kind, files, cluster::read(client, kind)?, extras);
        errors.extend(validate::errors(client, &mut plan)?);
        plans.push(plan);
    }
    refuse_errors(&errors)?;
    Ok(plans)
}

fn print_plans(context: &Context, plans: &[Plan], warnings: &[String]) -> Result<(), Failure> {
    let text = if context.style.json { show::as_json(plans, warnings) } else { show::as_text(plans, &context.style) };
    // A closed pipe, as after `| head`, must not end the command as if the cluster matched.
    if let Err(failure) = print_text(&text)
        && failure.exit != Exit::Ok
    {
        return Err(failure);
    }
    warnings.iter().for_each(|warning| warn(warning));
    Ok(())
}
