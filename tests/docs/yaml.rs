//! Checks YAML blocks as settings or as rules.

use vigil_tests::vigil_bin;

use crate::pages::{Block, Kind, Page};
use crate::sandbox::Sandbox;

/// First keys of other programs' settings. `vigil` is that of the Python SDK, whose own tests read it.
const FOREIGN: [&str; 8] =
    ["output.elasticsearch", "api_key", "apiVersion", "clients", "exporters", "alerting", "remote_write", "vigil"];
/// First keys of blocks that show one channel of a receiver.
const CHANNELS: [&str; 14] = [
    "discord",
    "mattermost",
    "matrix",
    "ntfy",
    "sms",
    "voice",
    "slack",
    "pagerduty",
    "opsgenie",
    "telegram",
    "teams",
    "email",
    "command",
    "webhook",
];

pub(crate) fn check(page: &Page) -> Vec<String> {
    let mut sandbox = Sandbox::new();
    let wrong = |block: &Block| Some(format!("{}:{}: {}", page.name, block.line, problems(&mut sandbox, &block.text)?));
    page.blocks_of(Kind::Yaml).filter_map(wrong).collect()
}

fn problems(sandbox: &mut Sandbox, text: &str) -> Option<String> {
    if text.starts_with("# /etc/vigil/executor.yaml") {
        return companion_problems(sandbox, "vigil-executor", &["check", "--syntax"], text);
    }
    if text.starts_with("# /etc/vigil/sensor.yaml") {
        return companion_problems(sandbox, "vigil-sensor", &["check"], text);
    }
    let first = text.lines().find(|line| !line.starts_with('#'))?;
    let key = first.split(':').next()?;
    let (arguments, head, indent) = match key {
        _ if FOREIGN.contains(&key) => return None,
        _ if CHANNELS.contains(&key) => (["config", "check"], "alerts:\n  receivers:\n    example:\n", "      "),
        _ if key.starts_with("- ") => (["config", "check"], "pipeline:\n", "  "),
        // Test cases need their rule, so the commands of their page run them.
        "rule_files" => return None,
        "name" => (["workflows", "check"], "", ""),
        "title" | "groups" => (["rules", "lint"], "", ""),
        _ => (["config", "check"], "", ""),
    };
    let whole = text.lines().fold(head.to_owned(), |whole, line| format!("{whole}{indent}{line}\n"));
    let whole = sandbox.confine(&whole);
    for (before, after) in whole.match_indices("_file: ").map(|(at, key)| (&whole[..at], &whole[at + key.len()..])) {
        let path = after.split([',', '}', ' ', '\n']).next()?;
        if before.ends_with("config") {
            sandbox.write(path, "scrape_configs: []");
            continue;
        }
        sandbox.write(path, value_of(if before.ends_with("url") { "URL" } else { "SECRET" }));
    }
    let file = sandbox.write("block.yaml", &whole);
    let mut command = sandbox.command(&vigil_bin());
    for name in text.split("${").skip(1).filter_map(|rest| rest.split('}').next()) {
        command.env(name, value_of(name));
    }
    let output = command.args(arguments).arg(file).output().expect("vigil can be run");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    // The reader supplies the databases and lists that an example names.
    let errors: Vec<&str> = printed.lines().filter(|line| line.contains(": error: ")).collect();
    let lacks_files = !errors.is_empty() && errors.iter().all(|line| line.contains("No such file"));
    (!output.status.success() && !lacks_files).then_some(printed)
}

fn companion_problems(sandbox: &mut Sandbox, program: &str, arguments: &[&str], text: &str) -> Option<String> {
    let file = sandbox.write("companion.yaml", text);
    let mut command = sandbox.command(&vigil_bin().with_file_name(program));
    let output = command.args(arguments).arg("--config").arg(file).output().expect("the program can be run");
    (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

fn value_of(variable: &str) -> &'static str {
    match variable.rsplit('_').next() {
        Some("URL") => "https://hooks.example/x",
        Some("TOPIC") => "alerts",
        Some("SECRET") => "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=",
        _ => "1:a",
    }
}
