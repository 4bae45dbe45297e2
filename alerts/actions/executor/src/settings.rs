//! Loads the executor's file, and the command `check`.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, anyhow, ensure};
use vigil_actions::settings::Settings;
use vigil_actions::{Level, PublicKey, Verb};
use vigil_model::tree::{Fault, Options};
use vigil_model::units::duration_text;

use crate::{files, host, print_line};

/// Reads the file, provided that only root can change it.
pub(crate) fn read_trusted(path: &Path) -> Result<String> {
    files::check_trusted(path)?;
    read(path)
}

fn read(path: &Path) -> Result<String> {
    fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}

pub(crate) fn parse(path: &Path, text: &str) -> Result<Settings> {
    let (root, faults) = vigil_yaml::read(text);
    let settings = if faults.is_empty() { Settings::read(root.as_ref()) } else { Err(faults) };
    let settings = settings.map_err(|faults| {
        let line = |Fault { at, message }| format!("{}:{}:{}: {message}", path.display(), at.line, at.column);
        anyhow!(faults.into_iter().map(line).collect::<Vec<_>>().join("\n"))
    })?;
    for (name, keys) in &settings.approvals.approvers {
        let is_broken = |key: &PublicKey| matches!(key, PublicKey::Passkey(key) if !host::passkey(key).is_usable());
        ensure!(!keys.iter().any(is_broken), "{}: a passkey of `{name}` is not a valid public key", path.display());
    }
    Ok(settings)
}

/// A mistake in the file must not keep an operator from stopping or reverting, which takes only the state directory.
pub(crate) fn load_leniently(path: &Path) -> Result<Settings> {
    let text = read_trusted(path)?;
    parse(path, &text).or_else(|error| {
        let mut settings = parse(path, "")?;
        let (root, _) = vigil_yaml::read(text.lines().find(|line| line.starts_with("state:")).unwrap_or(&text));
        if let Some(root) = &root
            && let Some((_, state)) = Options::of(root, "settings", &mut Vec::new()).text("state")
        {
            settings.state = state.to_owned();
        }
        if Path::new(&settings.state).join("journal").is_file() { Ok(settings) } else { Err(error) }
    })
}

pub(crate) fn check(path: &Path, syntax_only: bool) -> Result<()> {
    let text = if syntax_only { read(path)? } else { read_trusted(path)? };
    let settings = parse(path, &text)?;
    let mut is_ready = true;
    for verb in Verb::ALL {
        let rule = settings.rule(verb);
        let mut line = format!("{verb:13} {}", rule.level);
        if rule.level != Level::Off {
            line.extend(rule.duration.map(|usual| format!(", for {}", duration_text(usual))));
            line.extend(rule.max_duration.map(|most| format!(", at most {}", duration_text(most))));
            if !syntax_only && let Err(error) = host::check_ready(verb, &settings) {
                line = format!("{line}; cannot work: {error:#}");
                is_ready = false;
            }
        }
        print_line(line);
    }
    let names: Vec<&str> = settings.approvals.approvers.keys().map(String::as_str).collect();
    if names.is_empty() {
        print_line("Approvals: nobody can approve.");
    } else {
        print_line(format!("Approvals: {} of {}.", settings.approvals.required, names.join(", ")));
    }
    let limit = settings.rate_limit;
    print_line(format!("Automatic actions: at most {} in {}.", limit.actions, duration_text(limit.per)));
    if !syntax_only && let Some(group) = &settings.socket_group {
        host::group_id(group)?;
    }
    ensure!(is_ready, "an allowed action cannot work on this host");
    Ok(())
}
