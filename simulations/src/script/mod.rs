//! Stories: text files of cluster commands, each followed by what the nodes did.
//!
//! A story is both a tutorial and a test. Lines that start with `> ` are the commands of `parse.rs`. `--bless` writes
//! each command's output below it, indented by two spaces, and any later difference fails the test. Everything else is
//! prose.
//!
//! In the output, `a1` is node a's first log, `a2` the log after its first restart, and `a1.4` a block. `show frontier`
//! has a row per node and a column per log, with marks such as `-2` (two bodies missing), `fork@1` and `end@4`.

pub(crate) mod parse;
mod show;
pub(crate) mod stage;

use crate::error::SimError;
use crate::trace::{Trace, Tracing};

use stage::Stage;

/// Runs a story and returns its text with the actual output in place of the recorded one. Fails with the line number if
/// a line cannot be parsed or an invariant is violated.
pub fn play(text: &str) -> Result<String, SimError> {
    let mut trace = Trace::new(Tracing::Off);
    let mut stage = Stage::new(&mut trace);
    let mut played = String::new();
    for (n, line) in text.lines().enumerate() {
        if line.starts_with("  ") {
            continue;
        }
        played.push_str(line);
        played.push('\n');
        if let Some(command) = line.strip_prefix("> ") {
            let at_line = |error: SimError| error.at(format!("line {}", n + 1));
            let command = parse::parse(command).map_err(at_line)?;
            let output = stage.act(command).map_err(at_line)?;
            output.iter().for_each(|line| {
                played.push_str(format!("  {line}").trim_end());
                played.push('\n');
            });
        }
    }
    Ok(played)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_story_matches_its_transcript() {
        for path in crate::stories::files().expect("readable") {
            let text = std::fs::read_to_string(&path).expect("readable");
            let played = play(&text).expect("no promise is broken");
            assert_eq!(played, text, "{}: `cargo xtask sim stories --bless` rewrites it", path.display());
        }
    }

    #[test]
    fn a_mistake_is_named_with_its_line() {
        assert_eq!(play("# x\n> jump\n").expect_err("a mistake").to_string(), "line 2: no command: `jump`");
        assert_eq!(play("> nodes 2\n> crash z\n").expect_err("a mistake").to_string(), "line 2: there is no node `z`");
    }
}
