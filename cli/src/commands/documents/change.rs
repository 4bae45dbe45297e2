//! The subcommands of `vigil documents` that send or change documents.

use std::collections::BTreeSet;
use std::io::Read;
use std::path::Path;

use vigil_backend::limits::RULES_REQUEST_BYTES_MAX;
use vigil_backend::{
    DocumentDetails, DocumentImportRequest, DocumentList, DocumentSaveRequest, DocumentValidation,
    DocumentValidationRequest, DocumentVersionRequest, DocumentsSaved,
};
use vigil_client::{Exit, Failure, read_json, segment};

use super::inspect::{print_text, report};
use super::{Collection, editor, short};
use crate::output::{one_line, print_stderr};
use crate::prompt::confirm;

/// Reads a text file, or stdin for `-`.
pub(crate) fn read(file: &Path) -> Result<String, Failure> {
    let unreadable = |error| Failure::new(Exit::Usage, format!("cannot read {}: {error}", file.display()));
    let source: Box<dyn Read> = if file == Path::new("-") {
        Box::new(std::io::stdin())
    } else {
        Box::new(std::fs::File::open(file).map_err(unreadable)?)
    };
    let mut text = String::new();
    source.take(RULES_REQUEST_BYTES_MAX as u64 + 1).read_to_string(&mut text).map_err(unreadable)?;
    if text.len() > RULES_REQUEST_BYTES_MAX {
        let message = format!("{} has more than {RULES_REQUEST_BYTES_MAX} bytes", file.display());
        return Err(Failure::new(Exit::Usage, message));
    }
    Ok(text)
}

impl Collection<'_> {
    /// Saves the YAML of one document. With a `base`, it is refused unless those are the latest versions.
    pub(crate) fn save(
        &self,
        id: &str,
        text: String,
        base: Option<Vec<String>>,
        activate: bool,
    ) -> Result<Exit, Failure> {
        let request = DocumentSaveRequest { text, base, activate };
        self.report_saved(&self.context.client()?.put(&self.path_of(id), &request)?, activate)
    }

    pub(super) fn edit(&self, id: &str, activate: bool) -> Result<Exit, Failure> {
        let seen: DocumentDetails = self.context.client()?.fetch_json(&self.path_of(id), &[])?;
        let mut text = String::new();
        if !seen.status.conflicts.is_empty() {
            // Removing this line is an edit, so the newest version can be accepted as it is.
            text = format!(
                "# Resolve the conflict, then remove this line: {}\n",
                one_line(&seen.status.conflicts.join(", "))
            );
        }
        let (file, edited) = editor::edited(id, &(text + &seen.text))?;
        let done = self.save(id, edited, Some(seen.status.base), activate);
        if let Some(path) = editor::keep_unless_stored(file, &done) {
            print_stderr(&format!("your text is in {}", path.display()));
        }
        done
    }

    pub(super) fn import(&self, file: &Path, activate: bool) -> Result<Exit, Failure> {
        let request = DocumentImportRequest { text: read(file)?, activate, ..DocumentImportRequest::default() };
        let client = self.context.client()?;
        let before: DocumentList = client.fetch_json(&self.path(), &[])?;
        let response = client.post_json(&self.path(), &[], &request)?;
        let exit = self.report_saved(&response, activate)?;
        self.report_replaced(&before, &read_json(&response)?);
        Ok(exit)
    }

    fn report_replaced(&self, before: &DocumentList, response: &DocumentsSaved) {
        let changed: BTreeSet<&str> = response.saved.iter().filter(|it| it.changed).map(|it| it.id.as_str()).collect();
        for status in before.documents.iter().filter(|status| changed.contains(status.id.as_str())) {
            let replaced = if status.conflicts.is_empty() { "its earlier version" } else { "its conflicting versions" };
            self.context.style.note(&format!("`{}` existed; its history has {replaced}", status.id));
        }
    }

    fn report_saved(&self, response: &[u8], activated: bool) -> Result<Exit, Failure> {
        report(self.context, response, |response: DocumentsSaved| {
            if response.saved.is_empty() {
                self.context.style.note("the file has no documents");
            }
            for saved in &response.saved {
                let outcome = if saved.changed { "saved" } else { "unchanged" };
                let activation = if activated { " and active" } else { "" };
                let version = short(&saved.version);
                self.context.style.note(&format!("`{}` is {outcome}{activation}: version {version}", saved.id));
                for warning in &saved.warnings {
                    self.context.style.note(&format!("warning: {}", one_line(warning)));
                }
            }
            Ok(())
        })
    }

    pub(super) fn validate(&self, file: &Path) -> Result<Exit, Failure> {
        let request = DocumentValidationRequest { text: read(file)?, id: None };
        let path = format!("/v1/lint/documents/{}", segment(self.kind));
        let response = self.context.client()?.post_json(&path, &[], &request)?;
        report(self.context, &response, |validation: DocumentValidation| {
            for (level, faults) in [("error", &validation.errors), ("warning", &validation.warnings)] {
                for fault in faults {
                    let message = one_line(&fault.message);
                    print_text(&format!("{}:{}:{}: {level}: {message}\n", file.display(), fault.line, fault.column))?;
                }
            }
            if validation.errors.is_empty() {
                self.context.style.note(&format!("{} is valid", file.display()));
            }
            Ok(())
        })?;
        Ok(if read_json::<DocumentValidation>(&response)?.errors.is_empty() { Exit::Ok } else { Exit::No })
    }

    /// Calls the route `verb` of a document.
    pub(super) fn switch(&self, id: &str, verb: &str, version: Option<String>) -> Result<Exit, Failure> {
        let path = format!("{}/{verb}", self.path_of(id));
        self.report_state(&self.context.client()?.post_json(&path, &[], &DocumentVersionRequest { version })?)
    }

    pub(super) fn delete(&self, id: &str, yes: bool) -> Result<Exit, Failure> {
        confirm(&format!("Delete `{id}` on every node?"), yes)?;
        self.report_state(&self.context.client()?.delete(&self.path_of(id), &[])?)
    }

    fn report_state(&self, response: &[u8]) -> Result<Exit, Failure> {
        report(self.context, response, |DocumentDetails { status, warnings, .. }| {
            let active = status.active_version.map(|version| format!("; version {} is in force", short(&version)));
            let note = format!("`{}` is {}{}", status.id, status.state, active.unwrap_or_default());
            self.context.style.note(&note);
            warnings.iter().for_each(|warning| self.context.style.note(&format!("warning: {}", one_line(warning))));
            Ok(())
        })
    }
}
