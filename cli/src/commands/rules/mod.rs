//! `vigil rules`: manages the rules that every node applies to the events it ingests, and to metrics.

mod activate;
mod backtest;
mod coverage;
mod edit;
mod event_case;
mod explain;
mod health;
mod import;
mod incidents;
mod lint;
mod list;
mod load;
mod stored_events;
mod test;
mod test_files;

use clap::{Args, Subcommand};
use vigil_client::{Exit, Failure};

pub(crate) use self::import::names_other_rules;
use crate::Context;
use crate::args::template;

/// Arguments of `vigil rules`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil rules lint rules/                                   without a node\n  \
        vigil rules test tries.yml --events auth.log              without a node\n  \
        vigil rules backtest tries.yml                            what it would have found in 7 days\n  \
        vigil rules import sigma/rules --activate\n  \
        vigil rules list\n  \
        vigil rules coverage                                      which rules see no events, and why\n  \
        vigil rules edit tries --activate\n  \
        vigil rules deactivate tries\n",
    after_help = "A rule is a YAML document in Sigma's or Vigil's own format, or a rule file of Prometheus. A rule stored on one node \
        replicates to all; it has no effect until a version of it is activated.",
    help_template = template()
)]
pub(crate) struct RulesArgs {
    #[command(subcommand)]
    action: RulesCommand,
}

#[derive(Debug, Subcommand)]
enum RulesCommand {
    /// List all rules and their state
    List(list::ListArgs),
    /// Show a rule's text, its history and the active version
    Show(list::ShowArgs),
    /// Check rule files for errors; needs no node
    Lint(lint::LintArgs),
    /// Run files of test cases, or try a rule on the events of a file
    Test(test::TestArgs),
    /// Show a rule's source and conditions in VQL
    Explain(explain::ExplainArgs),
    /// Show what a rule would have found in the stored events
    Backtest(backtest::BacktestArgs),
    /// Show which active rules cannot fire on the stored events, and why
    Coverage(coverage::CoverageArgs),
    /// Show the last evaluation of each metric rule on this node, and the rules that fail, lack data or are late
    Health,
    /// Store rules from files, directories or tar archives; invalid ones are reported and skipped
    Import(import::ImportArgs),
    /// Activate a version of a rule on every node
    #[command(alias = "enable")]
    Activate(activate::ActivateArgs),
    /// Deactivate a rule; its text is kept
    #[command(alias = "disable")]
    Deactivate {
        /// Ids of the rules
        #[arg(required = true, value_name = "RULE")]
        rules: Vec<String>,
    },
    /// Edit a rule in an editor, or replace its text from a file
    Edit(edit::EditArgs),
    /// Deactivate and delete a rule; its history stays in the log
    Delete(activate::DeleteArgs),
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: RulesArgs) -> Result<Exit, Failure> {
    match args.action {
        RulesCommand::List(args) => list::list(context, &args),
        RulesCommand::Show(args) => list::show(context, &args),
        RulesCommand::Lint(args) => lint::run(context, &args),
        RulesCommand::Test(args) => test::run(context, &args),
        RulesCommand::Explain(args) => explain::run(context, &args),
        RulesCommand::Backtest(args) => backtest::run(context, &args),
        RulesCommand::Coverage(args) => coverage::run(context, &args),
        RulesCommand::Health => health::run(context),
        RulesCommand::Import(args) => import::run(context, &args),
        RulesCommand::Activate(args) => activate::activate(context, &args),
        RulesCommand::Deactivate { rules } => activate::deactivate(context, &rules),
        RulesCommand::Edit(args) => edit::run(context, &args),
        RulesCommand::Delete(args) => activate::delete(context, &args),
    }
}
