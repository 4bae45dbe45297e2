//! Why a model cannot be loaded or run.

use tract_onnx::prelude::TractError;

/// tract's messages can quote whole tensors.
const DETAIL_CHARS_MAX: usize = 300;

#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("{0}")]
    Unavailable(String),
    #[error("the file is not an ONNX model")]
    NotOnnx,
    #[error("the model keeps its weights in other files; save it as a single file")]
    ExternalData,
    #[error("the model uses operators that are not supported: {}", .0.join(", "))]
    Operators(Vec<String>),
    #[error("the model uses {0}, which is not supported")]
    Unsupported(&'static str),
    #[error("the model has a malformed {0}")]
    Malformed(&'static str),
    #[error("the model must have a single input, a matrix with one row for each event")]
    Input,
    #[error("the model's input must have 32-bit floating-point numbers; convert it with a sample of `float32`")]
    InputType,
    #[error("the model takes {takes} features, not {named}")]
    FeatureCount { takes: i64, named: usize },
    #[error("the model has no output of floating-point numbers")]
    NoOutput,
    #[error("choose the `output` that has the score: {}", .0.join(", "))]
    ChooseOutput(Vec<String>),
    #[error("choose the `column` that has the score, from 0 to {}", .columns - 1)]
    ChooseColumn { columns: usize },
    #[error("the model's output does not have one row for each event")]
    OutputShape,
    #[error("the model's score depends on chance, or on the other events of a batch")]
    NotRepeatable,
    #[error("the model cannot be run: {}", detail(.0))]
    Tract(TractError),
    #[error("the model cannot be run: tract has panicked")]
    Panic,
}

impl From<TractError> for Error {
    /// The errors of this program's own operators come back through tract.
    fn from(error: TractError) -> Error {
        error.downcast().unwrap_or_else(Error::Tract)
    }
}

fn detail(error: &TractError) -> String {
    format!("{error:#}").chars().take(DETAIL_CHARS_MAX).collect()
}
