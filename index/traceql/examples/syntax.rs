//! Checks the parser against Tempo's example queries, from a checkout: `syntax CHECKOUT`.
//!
//! It prints each query that is wrongly accepted or refused, and the score of each section.

use std::error::Error;
use std::io::{Write, stdout};
use std::path::Path;
use std::process::ExitCode;

use vigil_query::template::unquote_start;

const EXAMPLES: &str = "pkg/traceql/test_examples.yaml";
/// Tempo runs only the queries of the first section.
const SECTIONS: [&str; 4] = ["valid:", "parse_fails:", "validate_fails:", "unsupported:"];

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let checkout = std::env::args().nth(1).ok_or("usage: syntax CHECKOUT")?;
    let text = std::fs::read_to_string(Path::new(&checkout).join(EXAMPLES))?;
    let mut out = stdout().lock();
    let mut exit = ExitCode::SUCCESS;
    for section in SECTIONS {
        let queries = queries_in(&text, section).ok_or("a query is not quoted")?;
        let mut passed = 0;
        for query in &queries {
            match (vigil_traceql::parse(query), section == SECTIONS[0]) {
                (Ok(_), false) => writeln!(out, "accepted: {query}")?,
                (Err(error), true) => writeln!(out, "{}", error.render(query))?,
                _ => passed += 1,
            }
        }
        writeln!(out, "{section:<16}{passed:>4} / {}", queries.len())?;
        if passed == 0 || passed < queries.len() {
            exit = ExitCode::FAILURE;
        }
    }
    Ok(exit)
}

fn queries_in(text: &str, section: &str) -> Option<Vec<String>> {
    let after_heading = text.lines().skip_while(|line| !line.starts_with(section)).skip(1);
    let lines = after_heading.take_while(|line| !line.starts_with(char::is_alphabetic));
    let unquoted = |item: &str| match item.strip_prefix('\'') {
        Some(rest) => rest.split_once('\'').map(|(query, _)| query.to_owned()),
        None => unquote_start(item).map(|(query, _)| query.into_owned()),
    };
    lines.filter_map(|line| line.trim_start().strip_prefix("- ")).map(unquoted).collect()
}
