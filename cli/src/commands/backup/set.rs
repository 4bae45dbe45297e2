//! `vigil backup --cluster` and `vigil backup verify --cluster`: the backups of all members as one set.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;

use vigil_backend::BackupSet;
use vigil_backup::{Backup, Contribution, Manifest, Verifier, judge_set};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::units::{count_text, events_text};

use super::create::TIME_LIMIT;
use super::{failure, found};
use crate::Context;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, stdout};

/// Lets every member make a backup.
pub(super) fn make(context: &Context) -> Result<Exit, Failure> {
    ask_members(context, "/v1/backup/cluster")
}

/// Lets every member verify its newest backup.
pub(super) fn verify_on_members(context: &Context) -> Result<Exit, Failure> {
    ask_members(context, "/v1/backup/cluster/verify")
}

fn ask_members(context: &Context, route: &str) -> Result<Exit, Failure> {
    let client = context.client()?.with_timeout(TIME_LIMIT);
    let answer = client.post_json(route, &[], &serde_json::json!({}))?;
    report(context, &read_json(&answer)?)
}

/// Verifies the newest backup of each node in a directory or its subdirectories. It needs no node.
pub(super) fn verify_in(context: &Context, dir: &Path) -> Result<Exit, Failure> {
    let mut newest = BTreeMap::new();
    let backups = found_by_member(dir)?;
    for backup in &backups {
        match &backup.manifest {
            Ok(manifest) => drop(newest.insert(&manifest.node, (backup, manifest))),
            Err(error) => context.style.note(&format!("{} is left out: {error}", backup.path.display())),
        }
    }
    let mut verifier = Verifier::default();
    let contributions =
        newest.into_values().map(|(backup, manifest)| verified(&mut verifier, backup, manifest.clone()));
    report(context, &judge_set(&contributions.collect::<Result<Vec<_>, _>>()?))
}

/// Returns the backups, oldest first. Those of two members can have the same name, so each may have a subdirectory.
fn found_by_member(dir: &Path) -> Result<Vec<Backup>, Failure> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    // A backup in the making has a hidden name.
    let visible = entries.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
    let mut backups: Vec<Backup> = visible.filter_map(|entry| found(&entry.path()).ok()).flatten().collect();
    match found(dir) {
        Ok(direct) => backups.extend(direct),
        Err(failure) if backups.is_empty() => return Err(failure),
        Err(_) => {}
    }
    backups.sort_by(|a, b| (a.path.file_name(), &a.path).cmp(&(b.path.file_name(), &b.path)));
    backups.dedup_by(|a, b| a.path == b.path);
    Ok(backups)
}

fn verified(verifier: &mut Verifier, backup: &Backup, manifest: Manifest) -> Result<Contribution, Failure> {
    let damaged = verifier.verify(backup, &manifest, |_| ()).map_err(|error| failure(&error))?;
    Ok(Contribution {
        node: manifest.node.clone(),
        name: manifest.name.clone(),
        path: Some(backup.path.display().to_string()),
        manifest: damaged.first().map_or(Ok(manifest), |damage| Err(format!("its backup is damaged, {damage}"))),
    })
}

/// Exits with 6 unless the set is whole, and with 1 if it is whole although a member's backup does not count.
fn report(context: &Context, set: &BackupSet) -> Result<Exit, Failure> {
    if context.style.json {
        print_json(serde_json::json!(set).to_string().as_bytes())?;
    } else {
        print(context, set)?;
    }
    if !set.whole {
        return Ok(Exit::Partial);
    }
    Ok(if set.members.iter().any(|member| member.problem.is_some()) { Exit::No } else { Exit::Ok })
}

fn print(context: &Context, set: &BackupSet) -> Result<(), Failure> {
    let mut table = Table::new(["MEMBER", "BACKUP", "EVENTS"]);
    for member in &set.members {
        let events = if member.made.is_some() { count_text(member.events) } else { "-".to_owned() };
        let path = member.path.as_deref().unwrap_or("-");
        table.push(vec![Cell::text(&member.name).paint(Paint::Cyan), Cell::text(path), Cell::number(&events)]);
    }
    table.print(&context.style)?;
    let mut out = stdout();
    for member in &set.members {
        if let Some(problem) = &member.problem {
            writeln!(out, "{} does not count: {problem}", member.name)?;
        }
    }
    for gap in &set.missing {
        let events = gap.events.filter(|events| *events > 0);
        let size = events.map(|events| format!(" (up to {})", events_text(events))).unwrap_or_default();
        writeln!(out, "{}: {}{size}", gap.name, gap.reason)?;
    }
    match &set.as_of {
        Some(time) if set.whole => writeln!(out, "the set is whole as of {time}")?,
        _ => writeln!(out, "the set is not whole")?,
    }
    if set.needs_archive {
        writeln!(out, "it relies on cold storage for the events that have moved there: keep that too")?;
    }
    Ok(out.flush()?)
}
