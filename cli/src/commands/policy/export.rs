//! `vigil export-config`: makes a directory match the cluster's documents.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use vigil_client::{Client, Exit, Failure};
use vigil_documents::{Kind, Storage};

use super::directory::{Directory, File, MANIFEST, cannot};
use super::document::{ById, Stored, comparable, text_of};
use super::{cluster, file_name, kinds, warn};
use crate::Context;
use crate::args::template;
use crate::output::print_json;

/// Arguments of `vigil export-config`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil export-config config\n  vigil export-config config --kind rules,dashboards\n",
    after_help = "Writes the version in force of each document to KIND/ID.yaml, and inactive documents to \
        KIND/disabled/ID.yaml. A later export overwrites the files that differ and removes those without a document, \
        so commit your edits first.",
    help_template = template()
)]
pub(crate) struct ExportConfigArgs {
    /// Directory to create or update
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Only these kinds, such as rules,dashboards [default: those exported there before, or all]
    #[arg(long = "kind", value_name = "KIND", value_delimiter = ',')]
    kinds: Vec<String>,
}

/// Runs `vigil export-config`.
pub(crate) fn run(context: &Context, args: &ExportConfigArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    fs::create_dir_all(&args.directory).map_err(cannot("create", &args.directory))?;
    let directory = Directory::scan(&args.directory)?;
    let kinds = chosen_kinds(context, &client, &directory, args)?;
    refuse_foreign_files(&directory, &kinds)?;
    // Everything is read first, so that a refused kind leaves no half of an export.
    let documents = kinds.iter().map(|kind| cluster::read(&client, kind)).collect::<Result<Vec<_>, _>>()?;
    refuse_unrelated_cluster(&directory, &kinds, &documents)?;

    let mut export = Export::default();
    for (&kind, documents) in kinds.iter().zip(&documents) {
        export.write_kind(&directory, kind, documents)?;
    }
    // The manifest comes last, because it permits `--prune`.
    directory.list(&kinds)?;
    export.report(context, &directory)?;
    Ok(if export.unreadable == 0 { Exit::Ok } else { Exit::Partial })
}

fn chosen_kinds(
    context: &Context,
    client: &Client,
    directory: &Directory,
    args: &ExportConfigArgs,
) -> Result<Vec<&'static Kind>, Failure> {
    let known = cluster::kinds(client)?;
    let names = match &directory.listed {
        _ if !args.kinds.is_empty() => args.kinds.iter().cloned().collect(),
        Some(listed) => listed.clone(),
        None => known.clone(),
    };
    let kinds = kinds::in_order(&names)?;
    if args.kinds.is_empty() {
        kinds::note_left_out(context, &known, &kinds, "exported");
    }
    match kinds.iter().find(|kind| !known.contains(kind.name)) {
        Some(kind) => Err(cluster::too_old(client, kind.name)),
        None => Ok(kinds),
    }
}

/// Protects a folder such as `rules/` that no export has written.
fn refuse_foreign_files(directory: &Directory, kinds: &[&Kind]) -> Result<(), Failure> {
    let is_foreign = |kind: &Kind| !directory.lists(kind) && !directory.files(kind).is_empty();
    let Some(kind) = kinds.iter().find(|kind| is_foreign(kind)) else { return Ok(()) };
    let folder = directory.root.join(kind.name);
    Err(Failure::new(Exit::Usage, format!("{} has files that are not from an export", folder.display()))
        .hint(format!("choose another directory; to replace them, list `{}` under `kinds` in {MANIFEST}", kind.name)))
}

/// Protects the files from a forgotten `--url`, and from a node that has only just joined.
fn refuse_unrelated_cluster(directory: &Directory, kinds: &[&Kind], documents: &[ById<Stored>]) -> Result<(), Failure> {
    let has_files = kinds.iter().any(|kind| !directory.files(kind).is_empty());
    let keeps_a_file = kinds
        .iter()
        .zip(documents)
        .any(|(kind, stored)| directory.files(kind).keys().any(|id| stored.contains_key(id)));
    if keeps_a_file || !has_files {
        return Ok(());
    }
    Err(Failure::new(Exit::Usage, format!("the node has none of the documents in {}", directory.root.display()))
        .hint("check --url; if they really are all deleted, remove their files first"))
}

/// What an export has done.
#[derive(Default)]
struct Export {
    written: usize,
    unchanged: usize,
    unreadable: usize,
    removed: Vec<String>,
    /// The kinds of written files that can hold personal data.
    erasable: Vec<&'static str>,
}

impl Export {
    fn write_kind(&mut self, directory: &Directory, kind: &Kind, documents: &ById<Stored>) -> Result<(), Failure> {
        let files = directory.files(kind);
        // Removals come first: where case is ignored, a stale file may have the name of a new one.
        for (_, stale) in files.iter().filter(|(id, _)| !documents.contains_key(*id)) {
            fs::remove_file(&stale.path).map_err(cannot("remove", &stale.path))?;
            self.removed.push(stale.path.display().to_string());
        }
        let mut spellings: BTreeMap<String, usize> = BTreeMap::new();
        for id in documents.keys() {
            *spellings.entry(id.to_ascii_lowercase()).or_default() += 1;
        }
        let written_before = self.written;
        for (id, stored) in documents {
            if stored.content.is_null() {
                warn(&format!("{}/{id} is not exported: the node cannot read its content", kind.name));
                self.unreadable += 1;
                continue;
            }
            if let Some(edits) = stored.hidden_edits() {
                warn(&format!("{}/{id} has {edits}, which its file does not show", kind.name));
            }
            let folder = directory.folder(kind, stored.is_disabled());
            fs::create_dir_all(&folder).map_err(cannot("create", &folder))?;
            let path = folder.join(file_name::of_id(id, spellings[&id.to_ascii_lowercase()] > 1));
            self.write_file(kind, stored, files.get(id), path)?;
        }
        if kind.storage == Storage::Erasable && self.written > written_before {
            self.erasable.push(kind.name);
        }
        Ok(())
    }

    /// A file that already has the content keeps its comments and layout.
    fn write_file(
        &mut self,
        kind: &Kind,
        stored: &Stored,
        old: Option<&File>,
        mut path: PathBuf,
    ) -> Result<(), Failure> {
        let old_content = old.and_then(|old| old.read(kind).ok()).map(|file| comparable(&file.content));
        let has_content = old_content == Some(comparable(&stored.content));
        if let Some(old) = old {
            path.set_extension(old.path.extension().unwrap_or_default());
            if has_content && old.path == path {
                self.unchanged += 1;
                return Ok(());
            }
            fs::rename(&old.path, &path).map_err(cannot("move", &old.path))?;
        }
        if !has_content {
            fs::write(&path, text_of(&stored.content)).map_err(cannot("write", &path))?;
        }
        self.written += 1;
        Ok(())
    }

    fn report(&self, context: &Context, directory: &Directory) -> Result<(), Failure> {
        let Export { written, unchanged, unreadable, removed, erasable } = self;
        if !erasable.is_empty() {
            let kinds = erasable.join(", ");
            warn(&format!("{kinds} can name people, and no erasure reaches Git; review them before you commit"));
        }
        if context.style.json {
            let answer =
                json!({ "written": written, "unchanged": unchanged, "unreadable": unreadable, "removed": removed });
            return print_json(answer.to_string().as_bytes());
        }
        removed.iter().for_each(|path| context.style.note(&format!("removed {path}")));
        let root = directory.root.display();
        context.style.note(&format!("{root}: {written} written, {unchanged} unchanged, {} removed", removed.len()));
        Ok(())
    }
}
