//! The subcommands of `vigil documents` that only read.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::json;
use vigil_backend::{
    DocumentDetails, DocumentDiff, DocumentKinds, DocumentList, DocumentState, DocumentStatus, DocumentVersions,
};
use vigil_client::{Client, Exit, Failure, read_json, segment};

use super::{Collection, short};
use crate::Context;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_json, print_stderr, stdout};

/// How often `watch` looks for a node that has stopped.
const RECONNECT_INTERVAL: Duration = Duration::from_secs(1);

/// Prints a response as JSON if that was asked for, and otherwise with `print`.
pub(crate) fn report<T: DeserializeOwned>(
    context: &Context,
    response: &[u8],
    print: impl FnOnce(T) -> Result<(), Failure>,
) -> Result<Exit, Failure> {
    if context.style.json {
        print_json(response)?;
    } else {
        print(read_json(response)?)?;
    }
    Ok(Exit::Ok)
}

pub(crate) fn print_text(text: &str) -> Result<(), Failure> {
    let mut out = stdout();
    out.write_all(text.as_bytes())?;
    Ok(out.flush()?)
}

fn conflict_note(status: &DocumentStatus) -> String {
    if status.conflicts.is_empty() { String::new() } else { format!("conflict in {}", status.conflicts.join(", ")) }
}

/// `vigil documents`
pub(super) fn kinds(context: &Context) -> Result<Exit, Failure> {
    report(context, &context.client()?.fetch("/v1/documents", &[])?, |list: DocumentKinds| {
        let mut table = Table::new(["KIND", "READ", "WRITE", "ACTIVATION", "VISIBLE TO"]);
        for kind in &list.kinds {
            let activation = if kind.needs_activation { "needed" } else { "none" };
            let audience = if kind.personal { "its owner" } else { "all readers" };
            let cells = [&*kind.name, kind.readers.as_str(), kind.writers.as_str(), activation, audience];
            table.push(cells.map(Cell::text).into());
        }
        table.print(&context.style)
    })
}

impl Collection<'_> {
    pub(super) fn list(&self) -> Result<Exit, Failure> {
        report(self.context, &self.context.client()?.fetch(&self.path(), &[])?, |list: DocumentList| {
            if list.documents.is_empty() {
                self.context.style.note(&format!("no {}", self.kind));
                return Ok(());
            }
            let mut table = Table::new(["ID", "STATE", "TITLE", "EDITED", "ON", "NOTE"]);
            for status in &list.documents {
                let cells = [&*status.id, status.state.as_str(), &status.title, &status.edited, &status.by];
                let note = Cell::text(&conflict_note(status)).paint(Paint::Yellow);
                table.push(cells.into_iter().map(Cell::text).chain([note]).collect());
            }
            table.print(&self.context.style)
        })
    }

    pub(super) fn get(&self, id: &str, version: Option<&str>) -> Result<Exit, Failure> {
        if let Some(prefix) = version {
            return self.get_version(id, prefix);
        }
        let response = self.context.client()?.fetch(&self.path_of(id), &[])?;
        let status = read_json::<DocumentDetails>(&response)?.status;
        if status.state == DocumentState::Deleted {
            let hint = format!("see: vigil documents {} history {id}", self.kind);
            return Err(Failure::new(Exit::No, format!("`{id}` is deleted")).hint(hint));
        }
        report(self.context, &response, |details: DocumentDetails| print_text(&details.text))?;
        if status.conflicts.is_empty() {
            return Ok(Exit::Ok);
        }
        print_stderr(&format!("{}; the newest edit is shown until the next save", one_line(&conflict_note(&status))));
        Ok(Exit::No)
    }

    fn get_version(&self, id: &str, prefix: &str) -> Result<Exit, Failure> {
        let path = format!("{}/history", self.path_of(id));
        let mut versions = self.context.client()?.fetch_json::<DocumentVersions>(&path, &[])?.versions;
        versions.retain(|version| version.version.starts_with(prefix));
        match &versions[..] {
            [version] if self.context.style.json => print_json(json!(version).to_string().as_bytes())?,
            [version] => print_text(&version.text)?,
            [] => return Err(Failure::new(Exit::No, format!("`{id}` has no version `{prefix}`"))),
            _ => return Err(Failure::new(Exit::No, format!("several versions begin with `{prefix}`"))),
        }
        Ok(Exit::Ok)
    }

    pub(super) fn history(&self, id: &str) -> Result<Exit, Failure> {
        let response = self.context.client()?.fetch(&format!("{}/history", self.path_of(id)), &[])?;
        report(self.context, &response, |history: DocumentVersions| {
            let active = history.activations.last().and_then(|activation| activation.version.as_ref());
            let mut table = Table::new(["VERSION", "WRITTEN", "ON", "AFTER", "NOTE"]);
            for version in &history.versions {
                let after: Vec<&str> = version.base.iter().map(|base| short(base)).collect();
                let notes = [
                    (version.base.len() > 1, "merge"),
                    (version.text.is_empty(), "deletion"),
                    (version.latest, "latest"),
                    (active == Some(&version.version), "active"),
                ];
                let notes: Vec<&str> = notes.into_iter().filter(|(applies, _)| *applies).map(|(_, it)| it).collect();
                let cells = [short(&version.version), &version.at, &version.by, &after.join(" "), &notes.join(", ")];
                table.push(cells.map(Cell::text).into());
            }
            table.print(&self.context.style)
        })
    }

    pub(super) fn diff(&self, id: &str, from: Option<String>, to: Option<String>) -> Result<Exit, Failure> {
        let versions = [("from", from), ("to", to)].into_iter();
        let query: Vec<(&str, String)> = versions.filter_map(|(name, version)| Some((name, version?))).collect();
        let response = self.context.client()?.fetch(&format!("{}/diff", self.path_of(id)), &query)?;
        report(self.context, &response, |diff: DocumentDiff| {
            let from = diff.from.as_deref().map_or("nothing", short);
            print_text(&format!("--- {from}\n+++ {}\n{}", short(&diff.to), diff.diff))
        })
    }

    pub(super) fn export(&self) -> Result<Exit, Failure> {
        let file = self.context.client()?.fetch(&format!("/v1/export/documents/{}", segment(self.kind)), &[])?;
        print_text(&String::from_utf8_lossy(&file))?;
        Ok(Exit::Ok)
    }

    /// Prints every document once, and then each that changes.
    pub(super) fn watch(&self) -> Result<Exit, Failure> {
        let client = self.context.client()?;
        let mut known: BTreeMap<String, DocumentStatus> = BTreeMap::new();
        let mut query = Vec::new();
        loop {
            let was_connected = !query.is_empty();
            let list: DocumentList = match client.fetch_json(&self.path(), &query) {
                Err(failure) if was_connected && failure.exit == Exit::Unreachable => {
                    print_stderr(&format!("{}; waiting for it", one_line(&failure.message)));
                    self.list_after_restart(&client)?
                }
                response => response?,
            };
            query = vec![("after", list.revision)];
            let current = list.documents.into_iter().map(|status| (status.id.clone(), status)).collect();
            let before = std::mem::replace(&mut known, current);
            for status in known.values().filter(|status| before.get(&status.id) != Some(status)) {
                let line = format!("{} {} on {} {}", status.id, status.state, status.by, conflict_note(status));
                self.print_change(&line, &json!(status))?;
            }
            for id in before.keys().filter(|id| !known.contains_key(*id)) {
                self.print_change(&format!("{id} deleted"), &json!({ "id": id, "state": DocumentState::Deleted }))?;
            }
        }
    }

    fn list_after_restart(&self, client: &Client) -> Result<DocumentList, Failure> {
        loop {
            std::thread::sleep(RECONNECT_INTERVAL);
            match client.fetch_json(&self.path(), &[]) {
                Err(failure) if failure.exit == Exit::Unreachable => {}
                response => return response,
            }
        }
    }

    fn print_change(&self, line: &str, json: &serde_json::Value) -> Result<(), Failure> {
        let line = if self.context.style.json { json.to_string() } else { one_line(line.trim_end()) };
        print_text(&(line + "\n"))
    }
}
