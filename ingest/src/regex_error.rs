//! The error of a regular expression in the settings.

/// An invalid regular expression, shown in one line.
#[derive(Debug, thiserror::Error)]
#[error("{}", reason(.0))]
pub(crate) struct RegexError(#[from] regex::Error);

/// The library's message spans several lines, which repeat the expression to mark the position. The last has the
/// reason.
fn reason(error: &regex::Error) -> String {
    error.to_string().lines().last().unwrap_or_default().trim().trim_start_matches("error: ").to_owned()
}
