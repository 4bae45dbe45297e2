//! A model file that llama.cpp's `llama-completion` runs once for each request. It holds no memory in between.

use super::{Completion, Outgoing};
use crate::{ModelError, ModelSettings};

/// What the program prints when the model has finished by itself.
const END_MARK: &str = "[end of text]";

const FLAGS: [&str; 7] = [
    "--conversation",
    "--single-turn",
    "--no-display-prompt",
    "--simple-io",
    "--no-escape",
    "--no-warmup",
    "--offline",
];

/// Returns the program's arguments. The data goes to its standard input, where other users cannot see it.
pub fn arguments(request: &Outgoing, settings: &ModelSettings) -> Vec<String> {
    let mut options = vec![
        ("--model", settings.model.clone()),
        ("--system-prompt", request.prompt.instructions().to_owned()),
        ("--file", "/dev/stdin".to_owned()),
        ("--ctx-size", settings.context_tokens.to_string()),
        ("--n-predict", settings.output_tokens.to_string()),
        ("--temp", "0".to_owned()),
    ];
    if settings.json_schema {
        options.push(("--json-schema", request.prompt.schema.to_string()));
    }
    let options = options.into_iter().flat_map(|(name, value)| [name.to_owned(), value]);
    options.chain(FLAGS.map(str::to_owned)).collect()
}

/// Reads the output of a program that succeeded.
pub fn response(stdout: &str) -> Result<Completion, ModelError> {
    let text = stdout.trim_end().strip_suffix(END_MARK).ok_or(ModelError::Truncated)?;
    Ok(Completion { text: text.trim().to_owned(), tokens: None })
}
