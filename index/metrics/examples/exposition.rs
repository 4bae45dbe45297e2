//! Checks the parsers on files, or on the test cases in a checkout of `prometheus/OpenMetrics`.
//!
//! Each argument is a checkout, a file whose name ends in `.openmetrics`, or a file in the text format.
#![expect(clippy::print_stdout, reason = "it is a command")]

use std::error::Error;
use std::path::{Path, PathBuf};

use vigil_metrics::exposition::{Entry, Format, ParseError, Parser};

/// The invalid cases whose names begin like this may be accepted. They break rules about values or the order of
/// lines, which the parser does not check.
const UNCHECKED_RULES: [&str; 13] = [
    "bad_clashing_names",
    "bad_counter_values",
    "bad_exemplars_6",
    "bad_exemplars_on_unallowed",
    "bad_grouping_or_ordering",
    "bad_histograms",
    "bad_info_and_stateset_values",
    "bad_metadata_in_wrong_place",
    "bad_missing_or_invalid_labels_for_a_type",
    "bad_repeated_metadata",
    "bad_stateset_info_values",
    "bad_unit_6",
    "bad_unit_7",
];

fn main() -> Result<(), Box<dyn Error>> {
    for path in std::env::args_os().skip(1).map(PathBuf::from) {
        if path.is_dir() {
            check_cases(&path.join("tests/testdata/parsers"))?;
            continue;
        }
        let is_openmetrics = path.extension().is_some_and(|extension| extension == "openmetrics");
        let format = if is_openmetrics { Format::OpenMetrics } else { Format::Text };
        println!("{}: {} samples", path.display(), count_samples(&std::fs::read(&path)?, format)?);
    }
    Ok(())
}

fn count_samples(text: &[u8], format: Format) -> Result<usize, ParseError> {
    let mut parser = Parser::new(text, format)?;
    let mut count = 0;
    while let Some(entry) = parser.next_entry()? {
        count += usize::from(matches!(entry, Entry::Sample(_)));
    }
    Ok(count)
}

fn check_cases(directory: &Path) -> Result<(), Box<dyn Error>> {
    let mut accepted = 0;
    let mut refused = 0;
    let mut tolerated = 0;
    let mut failures = Vec::new();
    for case in std::fs::read_dir(directory)? {
        let case = case?;
        let name = case.file_name().to_string_lossy().into_owned();
        let is_valid = std::fs::read_to_string(case.path().join("test.json"))?.contains("true");
        match count_samples(&std::fs::read(case.path().join("metrics"))?, Format::OpenMetrics) {
            Ok(_) if is_valid => accepted += 1,
            Ok(_) if UNCHECKED_RULES.iter().any(|rule| name.starts_with(rule)) => tolerated += 1,
            Ok(_) => failures.push(format!("{name} is accepted")),
            Err(error) if is_valid => failures.push(format!("{name}: {error}")),
            Err(_) => refused += 1,
        }
    }
    println!("{accepted} valid cases accepted, {refused} invalid ones refused, {tolerated} invalid ones tolerated");
    if failures.is_empty() { Ok(()) } else { Err(failures.join("; ").into()) }
}
