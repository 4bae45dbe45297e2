//! Prints plain lines and ignores a closed pipe.

use std::io::Write;

/// Prints a line to standard output.
pub(crate) fn print_line(line: &str) {
    let _closed_pipe = writeln!(std::io::stdout(), "{line}");
}

/// Prints a line to standard error.
pub(crate) fn complain(line: &str) {
    let _closed_pipe = writeln!(std::io::stderr(), "{line}");
}
