//! Fuzzes the text formats of metrics: every sample has a name and distinct labels, and every error names a line.
#![no_main]

use std::collections::BTreeSet;

use libfuzzer_sys::fuzz_target;
use vigil_metrics::exposition::{Entry, Format, ParseError, Parser};

fn check(body: &[u8], format: Format) -> Result<(), ParseError> {
    let mut parser = Parser::new(body, format)?;
    while let Some(entry) = parser.next_entry()? {
        let Entry::Sample(sample) = entry else { continue };
        let names: BTreeSet<&str> = sample.labels.iter().map(|(name, _)| &**name).collect();
        assert!(!sample.name.is_empty() && !names.contains(""));
        assert_eq!(names.len(), sample.labels.len());
    }
    Ok(())
}

fuzz_target!(|body: &[u8]| {
    let lines = body.split(|byte| *byte == b'\n').count();
    for format in [Format::Text, Format::OpenMetrics] {
        if let Err(error) = check(body, format) {
            assert!((1..=lines).contains(&error.line), "{error}");
        }
    }
});
