//! The list of commands. To add one, create its module here, then add it to [`Command`], to [`run`] and to a
//! task in [`overview`].

mod account;
mod act;
mod alerts;
mod archive;
mod ask;
mod assets;
mod audit;
mod backfill;
mod backup;
mod bench;
mod cardinality;
mod checks;
mod cluster;
mod completions;
mod config;
mod demo;
mod doctor;
mod documents;
mod encryption;
mod explain;
mod export;
mod fields_and_values;
mod fleet;
mod forwarders;
mod group;
mod health;
mod help;
mod import;
mod ingest;
mod invite;
mod join;
mod lake;
mod leave;
mod log_level;
mod login;
mod man;
mod match_count;
mod mcp;
mod models;
mod oncall;
pub(crate) mod overview;
mod parse;
mod peers;
mod placement;
mod plugin;
mod policy;
mod privacy;
mod promql;
mod query;
mod rebuild;
mod recovery_key;
mod report;
mod restore;
mod rules;
mod scrub;
mod secrets;
mod services;
mod shell;
mod show;
mod silence;
mod sso;
mod status;
mod status_pages;
mod subscribe;
mod subscriptions;
mod sync;
mod tail;
mod targets;
#[cfg(test)]
mod tests;
mod token;
mod trace;
mod traces;
mod up;
mod user;
mod version;
mod workflows;

use clap::Subcommand;
use vigil_client::{Exit, Failure};

use crate::Context;
use crate::args::template;

/// The commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Start a node in the foreground
    Up(up::UpArgs),
    /// Try Vigil on three temporary nodes with sample data
    Demo(demo::DemoArgs),
    /// Send files or stdin to a node
    Ingest(ingest::IngestArgs),
    /// Show how a node would parse a file, line by line and stage by stage
    Parse(parse::ParseArgs),
    /// Try the scrubbing rules on a text, or find stored secrets
    Scrub(scrub::ScrubArgs),
    /// Search and count events
    #[command(visible_aliases = ["search", "logs"])]
    Query(Box<query::QueryArgs>),
    /// Follow events as they are accepted
    Tail(tail::TailArgs),
    /// Print and acknowledge the events of a named subscription
    Subscribe(subscribe::SubscribeArgs),
    /// List, move and delete subscriptions
    Subscriptions(subscriptions::SubscriptionsArgs),
    /// Show one event
    Show(show::ShowArgs),
    /// List the fields of events
    Fields(fields_and_values::FieldsArgs),
    /// List the values of a field
    Values(fields_and_values::ValuesArgs),
    /// Run queries interactively, with history and completion
    Shell(shell::ShellArgs),
    /// List metrics, or query them with PromQL
    #[command(visible_alias = "metrics")]
    Promql(promql::PromqlArgs),
    /// Show which metrics and labels have the most series
    Cardinality(cardinality::CardinalityArgs),
    /// List the targets whose metrics the node scrapes
    Targets(targets::TargetsArgs),
    /// Import the history of a running Prometheus or VictoriaMetrics
    Backfill(backfill::BackfillArgs),
    /// List the node's plugins, or test one on sample events
    Plugin(plugin::PluginArgs),
    /// Show a trace as a waterfall
    Trace(trace::TraceArgs),
    /// Find traces with TraceQL
    Traces(traces::TracesArgs),
    /// Show rate, errors and duration of services, and who calls whom
    Services(services::ServicesArgs),
    /// Answer a question from a few read-only queries
    Ask(ask::AskArgs),
    /// Serve read-only tools to an AI assistant (MCP on stdio)
    Mcp(mcp::McpArgs),
    /// Summarise the week's errors, noisy rules, slow services and pages
    Report(report::ReportArgs),
    /// Find the probable cause of an incident or of errors
    Explain(explain::ExplainArgs),
    /// List and manage incidents
    #[command(visible_alias = "incidents")]
    Alerts(Box<alerts::AlertsArgs>),
    /// List, edit and import hosts, users and services with their owners
    Assets(assets::AssetsArgs),
    /// Plan, approve and revert response actions, such as blocking an address
    Act(Box<act::ActArgs>),
    /// Mute notifications for some incidents for a while
    Silence(silence::SilenceArgs),
    /// Write rows to a file (Parquet, Excel, CSV, NDJSON), or signed blocks
    Export(export::ExportArgs),
    /// Import an archive of signed blocks
    Import(import::ImportArgs),
    /// Inspect and verify old events in cold storage
    Archive(archive::ArchiveArgs),
    /// Inspect the Delta tables that Spark, Trino, DuckDB and ClickHouse read
    Lake(lake::LakeArgs),
    /// List and test the forwarders, which send events to other systems
    Forwarders(forwarders::ForwardersArgs),
    /// Back up a running node
    Backup(backup::BackupArgs),
    /// Restore a data directory from a backup
    Restore(restore::RestoreArgs),
    /// Rebuild a damaged store from what is readable and from peers
    Rebuild(rebuild::RebuildArgs),
    /// Show the status of a node
    #[command(before_help = "Examples:\n  vigil status\n  vigil status --json\n", help_template = template())]
    Status,
    /// Check whether a node is ready
    Health(health::HealthArgs),
    /// Create, list or revoke join tickets for other nodes
    Invite(invite::InviteArgs),
    /// Join a cluster
    Join(join::JoinArgs),
    /// List and manage members, and show their sync state
    Peers(peers::PeersArgs),
    /// Show or set on how many members events are kept
    Placement(placement::PlacementArgs),
    /// Show all nodes, and configure, upgrade or restart groups of them
    Fleet(fleet::FleetArgs),
    /// Score events with ONNX models
    Models(models::ModelsArgs),
    /// Sync with the peers now
    Sync(sync::SyncArgs),
    /// Show the status of the cluster and its logs
    Cluster(cluster::ClusterArgs),
    /// Leave the cluster; the data stays
    Leave(leave::LeaveArgs),
    /// Sign in; later commands use the session
    Login(login::LoginArgs),
    /// End the session, on every node
    #[command(before_help = "Examples:\n  vigil logout\n", help_template = template())]
    Logout,
    /// Manage your own password and second factors
    Account(account::AccountArgs),
    /// Manage users and their permissions
    User(user::UserArgs),
    /// Manage groups of users and their roles
    Group(group::GroupArgs),
    /// Check the identity providers for single sign-on
    Sso(sso::SsoArgs),
    /// Manage API tokens and their permissions
    Token(token::TokenArgs),
    /// Verify the log, prove events, and write and compare checkpoints
    Audit(audit::AuditArgs),
    /// Find and erase personal data on all nodes; manage legal holds and retention
    Privacy(privacy::PrivacyArgs),
    /// Show how long events are kept, and what expires next
    Retention(privacy::retention::RetentionArgs),
    /// Manage detection rules, in Sigma or Vigil's own format
    Rules(rules::RulesArgs),
    /// Edit, compare, export and import dashboards
    #[command(
        subcommand,
        before_help = "Examples:\n  vigil dashboards list\n  vigil dashboards export > dashboards.yaml\n",
        help_template = template()
    )]
    Dashboards(documents::DocumentCommand),
    /// Show who is on call, and manage schedules and overrides
    Oncall(oncall::OncallArgs),
    /// List, store and erase the secrets of receivers
    Secrets(secrets::SecretsArgs),
    /// Show, try and edit uptime checks and heartbeats
    #[command(visible_alias = "uptime")]
    Checks(checks::ChecksArgs),
    /// Check, try and edit workflows, and see their runs
    Workflows(workflows::WorkflowsArgs),
    /// Publish status pages, and post disruptions and maintenance on them
    StatusPages(status_pages::StatusPagesArgs),
    /// Manage documents of any kind: history, changes, import and export
    Documents(documents::DocumentsArgs),
    /// Write every shared document as YAML, for Git
    ExportConfig(policy::export::ExportConfigArgs),
    /// Make the cluster's documents match a directory
    Apply(policy::apply::ApplyArgs),
    /// Diagnose problems and suggest fixes
    Doctor(doctor::DoctorArgs),
    /// Show or change how much a running node logs
    LogLevel(log_level::LogLevelArgs),
    /// Check, show or write the configuration
    Config(config::ConfigArgs),
    /// Manage the keys for encryption at rest
    Encryption(encryption::EncryptionArgs),
    /// Benchmark the log and the index on this machine
    Bench(bench::BenchArgs),
    /// Print shell completions
    Completions(completions::CompletionsArgs),
    /// Write the manual pages
    Man(man::ManArgs),
    /// Show the version
    #[command(before_help = "Examples:\n  vigil version\n  vigil version --json\n", help_template = template())]
    Version,
    /// Show help on a command, or on exit-codes
    Help(help::HelpArgs),
}

/// Runs one command.
pub(crate) fn run(context: &Context, command: Command) -> Result<Exit, Failure> {
    if matches!(
        command,
        Command::Up(_) | Command::Demo(_) | Command::Restore(_) | Command::Rebuild(_) | Command::Encryption(_)
    ) {
        create_private_files();
    }
    match command {
        Command::Up(args) => up::run(context, args),
        Command::Demo(args) => demo::run(context, &args),
        Command::Ingest(args) => ingest::run(context, &args),
        Command::Parse(args) => parse::run(context, &args),
        Command::Scrub(args) => scrub::run(context, args),
        Command::Query(args) => query::run(context, &args),
        Command::Tail(args) => tail::run(context, &args),
        Command::Subscribe(args) => subscribe::run(context, args),
        Command::Subscriptions(args) => subscriptions::run(context, args),
        Command::Show(args) => show::run(context, &args),
        Command::Fields(args) => fields_and_values::fields(context, &args),
        Command::Values(args) => fields_and_values::values(context, &args),
        Command::Shell(args) => shell::run(context, &args),
        Command::Promql(args) => promql::run(context, &args),
        Command::Cardinality(args) => cardinality::run(context, &args),
        Command::Targets(args) => targets::run(context, &args),
        Command::Backfill(args) => backfill::run(context, &args),
        Command::Plugin(args) => plugin::run(context, &args),
        Command::Traces(args) => traces::run(context, args),
        Command::Explain(args) => explain::run(context, &args),
        Command::Ask(args) => ask::run(context, args),
        Command::Mcp(_) => mcp::run(context),
        Command::Trace(args) => trace::run(context, &args),
        Command::Services(args) => services::run(context, args),
        Command::Report(args) => report::run(context, args),
        Command::Alerts(args) => alerts::run(context, *args),
        Command::Assets(args) => assets::run(context, args),
        Command::Act(args) => act::run(context, *args),
        Command::Silence(args) => silence::run(context, args),
        Command::Export(args) => export::run(context, &args),
        Command::Import(args) => import::run(context, &args),
        Command::Backup(args) => backup::run(context, &args),
        Command::Rebuild(args) => rebuild::run(context, &args),
        Command::Restore(args) => restore::run(context, &args),
        Command::Status => status::run(context),
        Command::Health(args) => health::run(context, args),
        Command::Archive(args) => archive::run(context, &args),
        Command::Lake(args) => lake::run(context, &args),
        Command::Forwarders(args) => forwarders::run(context, &args),
        Command::Invite(args) => invite::run(context, &args),
        Command::Join(args) => join::run(context, &args),
        Command::Peers(args) => peers::run(context, args),
        Command::Fleet(args) => fleet::run(context, args),
        Command::Models(args) => models::run(context, args),
        Command::Placement(args) => placement::run(context, args),
        Command::Sync(args) => sync::run(context, &args),
        Command::Cluster(args) => cluster::run(context, &args),
        Command::Leave(args) => leave::run(context, &args),
        Command::Login(args) => login::run(context, args),
        Command::Logout => login::logout(context),
        Command::Account(args) => account::run(context, args),
        Command::User(args) => user::run(context, args),
        Command::Group(args) => group::run(context, args),
        Command::Sso(args) => sso::run(context, args),
        Command::Token(args) => token::run(context, args),
        Command::Audit(args) => audit::run(context, args),
        Command::Privacy(args) => privacy::run(context, args),
        Command::Retention(args) => privacy::retention::run(context, &args),
        Command::Rules(args) => rules::run(context, args),
        Command::Dashboards(command) => documents::Collection::new(context, "dashboards").run(command),
        Command::Checks(args) => checks::run(context, args),
        Command::Workflows(args) => workflows::run(context, args),
        Command::StatusPages(args) => status_pages::run(context, args),
        Command::Oncall(args) => oncall::run(context, args),
        Command::Secrets(args) => secrets::run(context, args),
        Command::Documents(args) => documents::run(context, args),
        Command::ExportConfig(args) => policy::export::run(context, &args),
        Command::Apply(args) => policy::apply::run(context, &args),
        Command::Doctor(args) => doctor::run(context, args),
        Command::LogLevel(args) => log_level::run(context, args),
        Command::Config(args) => config::run(context, args),
        Command::Encryption(args) => encryption::run(context, &args),
        Command::Bench(args) => bench::run(&args),
        Command::Completions(args) => completions::run(&args),
        Command::Man(args) => man::run(context, &args),
        Command::Version => version::run(context),
        Command::Help(args) => help::run(&args),
    }
}

/// Makes new files readable only by the owner, because they hold events and keys.
fn create_private_files() {
    #[cfg(unix)]
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o077));
}
