//! Finds the Rust examples in doc comments. Rustdoc needs minutes to learn that a workspace of this size has none.

use crate::error::Error;
use crate::tracked;

/// The languages of code blocks that rustdoc does not run.
const OTHER_LANGUAGES: [&str; 4] = ["text", "json", "yaml", "sh"];

/// Whether any Rust file of the repository has an example that rustdoc would run.
pub(crate) fn exist() -> Result<bool, Error> {
    Ok(tracked::text_files()?.iter().any(|file| file.path.ends_with(".rs") && has_example(&file.text)))
}

fn has_example(source: &str) -> bool {
    let comments = source.lines().map(str::trim_start).filter_map(doc_comment);
    let fences = comments.filter_map(|comment| comment.trim().strip_prefix("```"));
    let mut languages_of_opening_fences = fences.step_by(2);
    languages_of_opening_fences.any(|language| !OTHER_LANGUAGES.contains(&language))
}

fn doc_comment(line: &str) -> Option<&str> {
    line.strip_prefix("///").or_else(|| line.strip_prefix("//!"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_without_another_language_is_an_example() {
        let text = "//! ```text\n//! a\n//! ```\n";
        assert!(!has_example(text));
        assert!(has_example(&format!("{text}    /// ```\n    /// run();\n    /// ```\n")));
        assert!(has_example("/// ```no_run\n/// ```\n"));
    }
}
