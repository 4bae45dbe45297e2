//! Tests of the command-line interface: help, flags, exit codes.

use clap::{CommandFactory, Parser};
use expect_test::expect;

use super::Command;
use super::help::exit_codes;
use crate::args::Cli;

#[test]
fn the_definition_is_sound() {
    Cli::command().debug_assert();
}

#[test]
fn top_level_help_shows_examples_first() {
    let help = Cli::command().render_help().to_string();
    expect![[r#"
        Vigil: a log store that runs where you are

        Examples:
          vigil demo                                try it with sample data
          vigil up                                  start a node on this machine
          vigil ingest /var/log/app.log             send a file to it
          vigil query 'level:error' --from -1h      find events
          vigil query '* | stats count() by host'   count them
          vigil tail                                follow what comes in
          vigil shell                               run queries interactively
          vigil alerts                              list open incidents
          vigil invite                              a ticket for a second node
          vigil peers                               show replication status

        Usage: vigil [OPTIONS] <COMMAND>

        Commands:
          up             Start a node in the foreground
          demo           Try Vigil on three temporary nodes with sample data
          ingest         Send files or stdin to a node
          parse          Show how a node would parse a file, line by line and stage by stage
          scrub          Try the scrubbing rules on a text, or find stored secrets
          query          Search and count events
          tail           Follow events as they are accepted
          subscribe      Print and acknowledge the events of a named subscription
          subscriptions  List, move and delete subscriptions
          show           Show one event
          fields         List the fields of events
          values         List the values of a field
          shell          Run queries interactively, with history and completion
          promql         Query metrics with PromQL
          cardinality    Show which metrics and labels have the most series
          targets        List the targets whose metrics the node scrapes
          backfill       Import the history of a running Prometheus or VictoriaMetrics
          plugin         List the node's plugins, or test one on sample events
          trace          Show a trace as a waterfall
          traces         Find traces with TraceQL
          services       Show rate, errors and duration of services, and who calls whom
          ask            Answer a question from a few read-only queries
          mcp            Serve read-only tools to an AI assistant (MCP on stdio)
          report         Summarise the week's errors, noisy rules, slow services and pages
          explain        Find the probable cause of an incident or of errors
          alerts         List and manage incidents
          assets         List, edit and import hosts, users and services with their owners
          act            Plan, approve and revert response actions, such as blocking an address
          silence        Mute notifications for some incidents for a while
          export         Write rows to a file (Parquet, Excel, CSV, NDJSON), or signed blocks
          import         Import an archive of signed blocks
          archive        Inspect and verify old events in cold storage
          lake           Inspect the Delta tables that Spark, Trino, DuckDB and ClickHouse read
          forwarders     List and test the forwarders, which send events to other systems
          backup         Back up a running node
          restore        Restore a data directory from a backup
          rebuild        Rebuild a damaged store from what is readable and from peers
          status         Show the status of a node
          health         Check whether a node is ready
          invite         Create, list or revoke join tickets for other nodes
          join           Join a cluster
          peers          List and manage members, and show their sync state
          placement      Show or set on how many members events are kept
          fleet          Show all nodes, and change the settings of groups
          models         Score events with ONNX models
          sync           Sync with the peers now
          cluster        Show the status of the cluster and its logs
          leave          Leave the cluster; the data stays
          login          Sign in; later commands use the session
          logout         End the session, on every node
          account        Manage your own password and second factors
          user           Manage users and their permissions
          group          Manage groups of users and their roles
          sso            Check the identity providers for single sign-on
          token          Manage API tokens and their permissions
          audit          Verify the log, prove events, and write and compare checkpoints
          privacy        Find and erase personal data on all nodes; manage legal holds and retention
          rules          Manage detection rules, in Sigma or Vigil's own format
          dashboards     Edit, compare, export and import dashboards
          oncall         Show who is on call, and manage schedules and overrides
          checks         Show, try and edit uptime checks and heartbeats
          workflows      Check, try and edit workflows, and see their runs
          status-pages   Publish status pages, and post incidents and maintenance on them
          documents      Manage documents of any kind: history, changes, import and export
          export-config  Write every shared document as YAML, for Git
          apply          Make the cluster's documents match a directory
          doctor         Diagnose problems and suggest fixes
          log-level      Show or change how much a running node logs
          config         Check, show or write the configuration
          encryption     Manage the keys for encryption at rest
          bench          Benchmark the log and the index on this machine
          completions    Print shell completions
          man            Write the manual pages
          version        Show the version
          help           Show help on a command, or on exit-codes

        Options:
          -h, --help     Print help
          -V, --version  Print version

        Global options:
              --url <URL>                  Address of the node [default: VIGIL_ADDR, else
                                           http://127.0.0.1:8080] [env: VIGIL_URL]
              --token-file <FILE>          File that holds the secret of a token [env: VIGIL_TOKEN_FILE]
              --ca-file <FILE>             Trusted certificate authorities for https, PEM [default: the
                                           system's] [env: VIGIL_CA_FILE]
              --fingerprint <AB:CD:…>      Accept only the https certificate with this SHA-256 fingerprint
                                           [env: VIGIL_FINGERPRINT]
              --env-file <FILE>            Read NAME=VALUE lines as environment variables, unless they are
                                           set already
              --json                       Print JSON on stdout
              --color <auto|always|never>  When to use colour [default: auto]
          -q, --quiet                      Print only errors on stderr
              --timeout <DURATION>         Timeout for each request [default: 60s]

        `vigil help COMMAND` shows details; `vigil help exit-codes` lists the exit codes.
    "#]]
    .assert_eq(&help);
}

#[test]
fn exit_codes_are_one_table() {
    expect![[r#"
        Exit codes:
           0  success, including a query without results unless --exit-empty is set
           1  the command failed or found problems (rejected lines, failed checks)
           2  invalid command line, query or ticket
           3  invalid configuration, or the node cannot start with it
           4  the node is unreachable, or is not the intended one
           5  permission denied: missing or invalid token, insufficient role, or removed from the cluster
           6  partial result, peers not in sync, or timeout
           7  data does not match its signature, or a peer failed to prove its identity
         130  stopped by Ctrl-C
    "#]]
    .assert_eq(&exit_codes());
}

#[test]
fn every_command_has_examples() {
    for command in Cli::command().get_subcommands() {
        let examples = command.get_before_help().map(ToString::to_string).unwrap_or_default();
        assert!(examples.starts_with("Examples:\n  vigil "), "{}", command.get_name());
    }
}

#[test]
fn global_flags_stand_before_and_after_the_command() {
    for line in ["vigil --json status", "vigil status --json"] {
        let cli = Cli::try_parse_from(line.split(' ')).expect(line);
        assert!(cli.global.json && matches!(cli.command, Command::Status));
    }
}

#[test]
fn invalid_command_lines_exit_with_2_and_suggest_a_fix() {
    for (line, hint) in
        [("vigil qurey x", "query"), ("vigil up --htpp x", "--http"), ("vigil query --limit x", "limit")]
    {
        let error = Cli::try_parse_from(line.split(' ')).expect_err(line);
        assert_eq!(error.exit_code(), 2, "{line}");
        assert!(error.to_string().contains(hint), "{error}");
    }
    assert!(Cli::try_parse_from(["vigil", "stat"]).is_err(), "abbreviations are not commands");
}

#[test]
fn a_relative_time_is_not_parsed_as_a_flag() {
    Cli::try_parse_from(["vigil", "query", "x", "--from", "-15m", "--to", "-1m"]).expect("times may begin with a dash");
}

#[test]
fn the_node_is_named_by_flag_then_variable() {
    let url = |line: &str, address: Option<&str>| {
        let cli = Cli::try_parse_from(line.split(' ')).expect(line);
        cli.global.url(&|name| (name == "VIGIL_ADDR").then(|| address.map(str::to_owned)).flatten())
    };
    assert_eq!(url("vigil status --url http://a:1", Some("b:2")), "http://a:1");
    if std::env::var_os("VIGIL_URL").is_none() {
        assert_eq!(url("vigil status", Some("b:2")), "b:2");
        assert_eq!(url("vigil status", None), "http://127.0.0.1:8080");
    }
}
