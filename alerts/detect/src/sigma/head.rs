//! Parses the metadata of a Sigma document: id, name, title and level.

use vigil_model::Severity;
use vigil_model::tree::{Entry, Place};

use super::tree::{Result, fail, get, maybe_text, text, texts};
use crate::Confidence;

/// The default severity.
const UNSAID: Severity = Severity::Medium;

/// The metadata of a document.
pub(super) struct Head {
    pub(super) at: Place,
    /// Position of the id, or else of the document.
    pub(super) id_at: Place,
    /// The id, or else the name. A filter may have neither.
    pub(super) id: Option<String>,
    pub(super) name: Option<String>,
    pub(super) title: String,
    pub(super) description: String,
    pub(super) runbook: Option<String>,
    pub(super) severity: Severity,
    pub(super) confidence: Option<Confidence>,
    pub(super) tags: Vec<String>,
}

impl Head {
    pub(super) fn of(entries: &[Entry], at: Place) -> Result<Head> {
        let name = maybe_text(entries, "name")?;
        let severity = get(entries, "level").map(|node| {
            text(node, "`level`")?.parse().or_else(|error: vigil_model::SeverityError| fail(node.at, error.to_string()))
        });
        Ok(Head {
            at,
            id_at: get(entries, "id").map_or(at, |node| node.at),
            id: maybe_text(entries, "id")?.or_else(|| name.clone()),
            name,
            title: maybe_text(entries, "title")?.unwrap_or_default(),
            description: maybe_text(entries, "description")?.unwrap_or_default(),
            // Sigma allows custom keys of any form, so one that is no text is no error.
            runbook: maybe_text(entries, "runbook").ok().flatten(),
            confidence: maybe_text(entries, "confidence").ok().flatten().and_then(|text| text.parse().ok()),
            severity: severity.transpose()?.unwrap_or(UNSAID),
            tags: match get(entries, "tags") {
                Some(node) => texts(node, "`tags`")?.into_iter().map(str::to_owned).collect(),
                None => Vec::new(),
            },
        })
    }
}
