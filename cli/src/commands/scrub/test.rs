//! `vigil scrub test`: shows which rule masks what in a text or an event.

use std::io::{BufRead, Write};

use clap::Args;
use vigil_client::{Exit, Failure};
use vigil_runtime::scrubbed::{Scrubbed, rule_name};

use super::rules::RuleFlags;
use crate::Context;
use crate::output::{OutputStyle, Paint, one_line, stdout};

#[derive(Debug, Args)]
pub(super) struct TestArgs {
    /// Texts to scrub; if none are given, the lines of stdin
    #[arg(value_name = "TEXT")]
    texts: Vec<String>,
    /// Read each text as a JSON event, so that the rules for fields apply
    #[arg(long)]
    events: bool,
    #[command(flatten)]
    rules: RuleFlags,
}

pub(super) fn run(context: &Context, args: &TestArgs) -> Result<Exit, Failure> {
    let rules = args.rules.load()?;
    let mut out = stdout();
    let mut show = |input: &str| -> Result<(), Failure> {
        let is_event = args.events && !input.trim().is_empty();
        let scrubbed = if is_event {
            Scrubbed::event(rules.of(None), input)
                .map_err(|why| Failure::new(Exit::Usage, format!("--events: {why}")))?
        } else {
            Scrubbed::text(rules.of(None), input)
        };
        Ok(writeln!(out, "{}", shown(scrubbed, &context.style))?)
    };
    if args.texts.is_empty() {
        for line in std::io::stdin().lock().lines() {
            show(&line.map_err(|error| Failure::new(Exit::Usage, format!("stdin: {error}")))?)?;
        }
    }
    args.texts.iter().try_for_each(|text| show(text))?;
    out.flush()?;
    Ok(Exit::Ok)
}

fn shown(scrubbed: Scrubbed, style: &OutputStyle) -> String {
    if style.json {
        return serde_json::json!(scrubbed.report()).to_string();
    }
    let mut out = scrubbed.text;
    for (field, finding) in &scrubbed.findings {
        let rule = style.paint(Paint::Yellow, &format!("{:<20}", rule_name(finding)));
        let field = field.as_ref().map(|field| format!("{}, ", one_line(field))).unwrap_or_default();
        let place = format!("{field}bytes {} to {}", finding.span.start, finding.span.end);
        out += &format!("\n  {rule} {} -> {}", style.paint(Paint::Dim, &place), finding.with);
    }
    out
}
