//! Tests of the command-line interface: help, flags, exit codes.

use clap::{CommandFactory, Parser};
use expect_test::expect;

use super::help::exit_codes;
use super::{Command, overview};
use crate::args::Cli;

#[test]
fn the_definition_is_sound() {
    Cli::command().debug_assert();
}

#[test]
fn top_level_help_shows_examples_and_then_the_commands_by_task() {
    let help = overview::program().render_help().to_string();
    let parts = ["Examples:", "Usage:", "Search logs:\n  query ", "(also: search, logs)", "Global options:", "--url"];
    let positions = parts.map(|part| help.find(part).expect(part));
    assert!(positions.is_sorted(), "{help}");
}

#[test]
fn every_command_belongs_to_one_task() {
    let program = Cli::command();
    let mut defined: Vec<&str> = program.get_subcommands().map(clap::Command::get_name).collect();
    let mut listed: Vec<&str> = overview::TASKS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
    defined.sort_unstable();
    listed.sort_unstable();
    assert_eq!(listed, defined);
}

#[test]
fn commands_have_the_names_that_people_guess() {
    let command = |line: &str| Cli::try_parse_from(line.split(' ')).expect(line).command;
    assert!(matches!(command("vigil incidents ack mfzw"), Command::Alerts(_)));
    assert!(matches!(command("vigil search timeout"), Command::Query(_)));
    assert!(matches!(command("vigil logs -f --since 5m --tail 10"), Command::Query(_)));
    assert!(matches!(command("vigil metrics"), Command::Promql(_)));
    assert!(matches!(command("vigil uptime"), Command::Checks(_)));
    assert!(matches!(command("vigil retention"), Command::Retention(_)));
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

#[test]
fn released_names_mean_the_same_as_their_successors() {
    let renamed = [
        ("rules import a.yml NAME", "--activate", "--enable"),
        ("rules edit a NAME", "--activate", "--enable"),
        ("rules NAME a", "activate", "enable"),
        ("rules NAME a", "deactivate", "disable"),
        ("status-pages NAME main Outage -m Sorry", "announce", "incident"),
        ("bench NAME", "workflows", "policies"),
        ("act plan block 192.0.2.7 NAME simulate", "--mode", "--level"),
        ("peers role shop restricted --classes logs NAME kiosk", "--members", "--sites"),
    ];
    for (template, name, released) in renamed {
        let parsed = |name: &str| {
            let line = format!("vigil {}", template.replace("NAME", name));
            format!("{:?}", Cli::try_parse_from(line.split(' ')).expect(&line).command)
        };
        assert_eq!(parsed(name), parsed(released));
    }
}
