//! Why a text is not a valid document.

use vigil_model::tree::Place;

/// An error in the text of a document.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// The text is not YAML, or not a list of exported documents.
    #[error("{message}")]
    Syntax { at: Place, message: String },
    /// The content does not fit the schema of its kind.
    #[error("{message}")]
    Schema { field: String, message: String },
    /// The content exceeds the size limit of its kind.
    #[error("the document has {bytes} bytes; the limit is {limit}")]
    TooLarge { bytes: usize, limit: usize },
}

impl Problem {
    /// Creates an error of a top-level field, or of the whole content if `field` is empty.
    pub(crate) fn of_field(field: &str, message: impl ToString) -> Problem {
        Problem::Schema { field: field.to_owned(), message: message.to_string() }
    }

    /// Returns the position of the error in the YAML text that has it.
    pub fn place(&self, text: &str) -> Place {
        let line = match self {
            Problem::Syntax { at, .. } => return *at,
            Problem::Schema { field, .. } => text.lines().position(|line| line.starts_with(&format!("{field}:"))),
            Problem::TooLarge { .. } => None,
        };
        Place { line: line.unwrap_or(0) + 1, column: 1 }
    }
}
