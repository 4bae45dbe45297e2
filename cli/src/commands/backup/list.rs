//! `vigil backup list`: lists the backups and what each contains.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::json;
use vigil_backend::BackupProgress;
use vigil_backup::{Backup, Manifest};
use vigil_client::{Exit, Failure};
use vigil_model::units::{count_text, size_round};

use super::found;
use crate::Context;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};

/// Lists the backups, oldest first. Exits with 7 if one is unreadable.
pub(super) fn run(context: &Context, dir: &Path) -> Result<Exit, Failure> {
    let backups = found(dir)?;
    let (known, node_responded) = known(context, &backups);
    if context.style.json {
        let rows: Vec<serde_json::Value> = backups.iter().map(|backup| object(backup, &known)).collect();
        print_json(json!({ "backups": rows }).to_string().as_bytes())?;
    } else {
        print(context, &backups, &known)?;
        if !node_responded {
            context
                .style
                .note("no node answers, so later erasures are unknown: only those known to these backups are counted");
        }
    }
    let broken = backups.iter().any(|backup| backup.manifest.is_err());
    Ok(if broken { Exit::Integrity } else { Exit::Ok })
}

/// Erasure requests by id, with their number of events.
type Known = BTreeMap<String, u64>;

/// Returns the erasures known to the node or to any backup, and whether the node responded.
fn known(context: &Context, backups: &[Backup]) -> (Known, bool) {
    let response = context.client().and_then(|client| client.fetch_json::<BackupProgress>("/v1/backup", &[]));
    let node_responded = response.is_ok();
    let of_node = response.map(|response| response.erasures).unwrap_or_default();
    let of_backups =
        backups.iter().filter_map(|backup| Some(backup.manifest.as_ref().ok()?.erasures.clone())).flatten();
    (of_node.into_iter().chain(of_backups).map(|it| (it.request, it.events)).collect(), node_responded)
}

/// Returns the requests that were not completed when the backup was made; their events may be in it.
fn undone<'a>(manifest: &Manifest, known: &'a Known) -> Vec<(&'a String, u64)> {
    let done = |request: &String| manifest.erasures.iter().any(|it| it.request == *request && it.done);
    known.iter().filter(|(request, _)| !done(request)).map(|(request, events)| (request, *events)).collect()
}

fn print(context: &Context, backups: &[Backup], known: &Known) -> Result<(), Failure> {
    let mut table = Table::new(["BACKUP", "NODE", "MADE", "EVENTS", "SIZE", "KEY", "ERASED SINCE"]);
    backups.iter().for_each(|backup| table.push(row(backup, known)));
    table.print(&context.style)
}

fn name(backup: &Backup) -> String {
    backup.path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn row(backup: &Backup, known: &Known) -> Vec<Cell> {
    let name = Cell::text(&name(backup)).paint(Paint::Cyan);
    match &backup.manifest {
        Ok(manifest) => vec![
            name,
            Cell::text(&manifest.name),
            Cell::text(&manifest.made),
            Cell::number(&count_text(manifest.events)),
            Cell::number(&size_round(manifest.bytes())),
            Cell::text(if manifest.identity { "in it" } else { "no" }),
            erased(&undone(manifest, known)),
        ],
        Err(error) => {
            let mut row = vec![name, Cell::text("damaged").paint(Paint::Red), Cell::text(&error.to_string())];
            row.extend((0..4).map(|_| Cell::text("")));
            row
        }
    }
}

fn erased(undone: &[(&String, u64)]) -> Cell {
    let events: u64 = undone.iter().map(|(_, events)| events).sum();
    match undone.len() {
        0 => Cell::text("nothing"),
        1 => Cell::text(&format!("{events} events")).paint(Paint::Yellow),
        requests => Cell::text(&format!("{events} events, {requests} requests")).paint(Paint::Yellow),
    }
}

fn object(backup: &Backup, known: &Known) -> serde_json::Value {
    let path = backup.path.display().to_string();
    match &backup.manifest {
        Ok(manifest) => {
            let Manifest { node, name, cluster, made, events, identity, files, .. } = manifest;
            json!({
                "path": path, "node": node, "name": name, "cluster": cluster, "made": made, "events": events,
                "identity": identity, "files": files.len(), "bytes": manifest.bytes(),
                "erased_since": undone(manifest, known).iter().map(|(request, _)| request).collect::<Vec<_>>(),
            })
        }
        Err(error) => json!({ "path": path, "error": error.to_string() }),
    }
}
