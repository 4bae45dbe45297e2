//! `vigil backup verify`: reads every file of every backup and reports the damaged ones.

use std::path::Path;

use serde_json::json;
use vigil_backup::{Backup, Damage, Extent, Verifier};
use vigil_client::{Exit, Failure};
use vigil_model::units::{count_text, size_round};

use super::{failure, found, lacks_texts, signature_text};
use crate::Context;
use crate::output::bytes_bar::BytesBar;
use crate::output::{print_json, stdout};

/// Verifies the backups in `dir`. Exits with 7 if anything is damaged.
pub(super) fn run(context: &Context, dir: &Path) -> Result<Exit, Failure> {
    let backups = found(dir)?;
    let total = backups.iter().filter_map(|backup| Some(backup.manifest.as_ref().ok()?.bytes())).sum();
    let mut bar = BytesBar::new(&context.style);
    let mut done = 0;
    let mut verifier = Verifier::default();
    let mut rows = Vec::new();
    for backup in &backups {
        let damaged = damaged(&mut verifier, backup, |bytes| {
            done += bytes;
            bar.at(done, total);
        })?;
        if let Err(error) = backup.note_verified(&damaged) {
            let path = backup.path.display();
            context
                .style
                .note(&format!("cannot record the result beside {path}, so `vigil doctor` misses it: {error}"));
        }
        rows.push((backup, damaged));
    }
    bar.end();
    print_results(context, &rows)?;
    Ok(if rows.iter().all(|(_, damaged)| damaged.is_empty()) { Exit::Ok } else { Exit::Integrity })
}

fn damaged(verifier: &mut Verifier, backup: &Backup, on_progress: impl FnMut(u64)) -> Result<Vec<Damage>, Failure> {
    match &backup.manifest {
        Ok(manifest) => verifier.verify(backup, manifest, on_progress).map_err(|error| failure(&error)),
        Err(error) => Ok(vec![Damage { file: "manifest.json".to_owned(), why: error.to_string() }]),
    }
}

fn print_results(context: &Context, rows: &[(&Backup, Vec<Damage>)]) -> Result<(), Failure> {
    if context.style.json {
        let row = |(backup, damaged): &(&Backup, Vec<Damage>)| {
            let damaged: Vec<_> = damaged.iter().map(|it| json!({ "file": it.file, "why": it.why })).collect();
            let path = backup.path.display().to_string();
            let signer = backup.manifest.as_ref().ok().and_then(|manifest| manifest.signer());
            let extent = backup.manifest.as_ref().ok().and_then(|manifest| manifest.extent.as_ref());
            json!({
                "path": path, "sound": damaged.is_empty(), "damaged": damaged, "signed_by": signer,
                "lacking": extent.map(Extent::lacking_events),
            })
        };
        return print_json(json!({ "backups": rows.iter().map(row).collect::<Vec<_>>() }).to_string().as_bytes());
    }
    let mut out = stdout();
    for (backup, damaged) in rows {
        let path = backup.path.display();
        match (&backup.manifest, damaged.as_slice()) {
            (Ok(manifest), []) => {
                let files = count_text(manifest.files.len() as u64);
                let bytes = size_round(manifest.bytes());
                let signed = signature_text(manifest);
                std::io::Write::write_fmt(&mut out, format_args!("{path}: sound, {files} files, {bytes}; {signed}\n"))?;
                for text in manifest.extent.iter().flat_map(|it| lacks_texts(it.lacking_events(), it.archived)) {
                    std::io::Write::write_fmt(&mut out, format_args!("{path}: {text}\n"))?;
                }
            }
            (_, damaged) => {
                for damage in damaged {
                    std::io::Write::write_fmt(&mut out, format_args!("{path}: damaged, {damage}\n"))?;
                }
            }
        }
    }
    Ok(std::io::Write::flush(&mut out)?)
}
