//! Asks for confirmation before an irreversible action.

use std::io::{BufRead, IsTerminal, Write};

use vigil_client::{Exit, Failure};

/// Succeeds if the user answers yes or passed `-y`.
pub(crate) fn confirm(question: &str, yes: bool) -> Result<(), Failure> {
    let stdin = std::io::stdin();
    if yes {
        return Ok(());
    }
    if !stdin.is_terminal() {
        let failure = Failure::new(Exit::Usage, format!("{question} Cannot ask: stdin is not a terminal"));
        return Err(failure.hint("pass -y to skip the confirmation"));
    }
    ask(question, &mut stdin.lock(), &mut std::io::stderr())
}

fn ask(question: &str, input: &mut impl BufRead, out: &mut impl Write) -> Result<(), Failure> {
    write!(out, "{question} [y/N] ")?;
    out.flush()?;
    let mut answer = String::new();
    input.read_line(&mut answer)?;
    match answer.trim().to_ascii_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(Failure::new(Exit::No, "nothing was done")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_explicit_yes_confirms() {
        let confirms = |answer: &str| {
            let mut out = Vec::new();
            let went_on = ask("Remove site-b?", &mut answer.as_bytes(), &mut out).is_ok();
            assert_eq!(String::from_utf8(out).expect("text"), "Remove site-b? [y/N] ");
            went_on
        };
        assert!(confirms("y\n") && confirms("YES\n"));
        assert!(!confirms("\n") && !confirms("n\n") && !confirms("") && !confirms("yeah\n"));
    }
}
