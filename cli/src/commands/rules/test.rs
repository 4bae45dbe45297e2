//! `vigil rules test`: shows which events of a file a rule matches, and which incidents a window rule raises. Needs no
//! node.

use std::collections::BTreeMap;
use std::io::Write;

use clap::Args;
use serde_json::json;
use vigil_client::row::json_of;
use vigil_client::{Exit, Failure};
use vigil_detect::window::{Trial, TrialOutcome};
use vigil_detect::{Rule, RuleKind, RuleSet};
use vigil_ingest::{Batch, Decoder};
use vigil_model::units::count_text;
use vigil_model::{Class, Record, Records, Timestamp, Value};
use vigil_runtime::backtest;
use vigil_watch::forwarded::RuleEvaluator;

use super::coverage::FileCoverage;
use super::{incidents, load, test_files};
use crate::Context;
use crate::args::ConfigFlag;
use crate::commands::ingest::input::{Chunk, open_all};
use crate::commands::parse::decoder_config;
use crate::output::stdout;

#[derive(Debug, Args)]
pub(super) struct TestArgs {
    /// Files of test cases; with --events, one rule: a file, or the id of a stored one
    #[arg(required = true, value_name = "FILE|RULE")]
    pub(super) files: Vec<String>,
    /// Files with events, as accepted by `vigil ingest`; - is stdin
    #[arg(long, num_args = 1.., value_name = "FILE")]
    events: Vec<String>,
    /// Format of the files [default: the source's, else auto]
    #[arg(long, value_name = "FORMAT")]
    format: Option<String>,
    /// Source whose settings are used: format, labels, stages
    #[arg(long, value_name = "NAME")]
    source: Option<String>,
    #[command(flatten)]
    config: ConfigFlag,
}

impl TestArgs {
    pub(super) fn decoder(&self) -> Result<Decoder, Failure> {
        Ok(Decoder::new(decoder_config(&self.config, self.source.as_deref(), self.format.as_deref())?))
    }
}

/// Exits with 1 when nothing is found.
pub(super) fn run(context: &Context, args: &TestArgs) -> Result<Exit, Failure> {
    if args.events.is_empty() {
        return test_files::run(context, args);
    }
    let [rule] = &args.files[..] else { return Err(Failure::new(Exit::Usage, "--events takes one rule at a time")) };
    let rules = load::read(&load::of_one(context, rule)?)?;
    if rules.iter().all(|rule| matches!(rule.kind, RuleKind::Correlation(_))) {
        return Err(Failure::new(Exit::No, "a correlation does not match events, but the findings of other rules")
            .hint("test the rules that it names: vigil rules explain lists them"));
    }
    let mut test = Test::new(&rules);
    for input in open_all(&args.events, args.format.is_none(), None)? {
        let mut chunks = input.into_chunks();
        let mut decoder = args.decoder()?;
        let mut batch = Batch::new(Class::Logs);
        loop {
            match chunks.next(None).map_err(|error| Failure::new(Exit::Usage, format!("cannot read: {error}")))? {
                Chunk::Bytes(bytes) => decoder.feed(&bytes, vigil_runtime::now(), &mut batch),
                Chunk::Idle => {}
                Chunk::End => break,
            }
            test.print_matches(&batch.take_full())?;
        }
        decoder.finish(vigil_runtime::now(), &mut batch);
        test.print_matches(&batch.take_rest())?;
    }
    if rules.iter().any(|rule| matches!(rule.kind, RuleKind::Match(_))) {
        context.style.note(&format!("{} of {} events found", count_text(test.found), count_text(test.events)));
    }
    if test.found == 0
        && let Some(reason) = test.unseen.as_ref().and_then(FileCoverage::reason)
    {
        context.style.note(&reason);
    }
    for rule in &rules {
        let Some((outcome, events)) = test.judge(rule) else { continue };
        let mut out = stdout();
        for incident in backtest::incidents(rule, &outcome) {
            test.found += 1;
            writeln!(out, "{}", json!({ "rules": [rule.id], "incident": incident }))?;
        }
        out.flush()?;
        incidents::summarise(&context.style, rule, &outcome, events);
    }
    Ok(if test.found > 0 { Exit::Ok } else { Exit::No })
}

pub(super) struct Test<'r> {
    judge: RuleEvaluator,
    /// Evaluation state of the window rules, by id.
    trials: BTreeMap<&'r str, Trial<'r>>,
    unseen: Option<FileCoverage<'r>>,
    /// Time of the latest event, matching or not. A group only counts as silent up to the end of the files.
    latest: Timestamp,
    events: u64,
    found: u64,
}

impl<'r> Test<'r> {
    pub(super) fn new(rules: &'r [Rule]) -> Test<'r> {
        let trials = rules.iter().filter_map(|rule| Some((rule.id.as_str(), Trial::of(rule)?))).collect();
        let judge = RuleEvaluator::new(RuleSet::new(rules.to_vec()));
        Test { judge, trials, unseen: FileCoverage::of(rules), latest: Timestamp::MIN, events: 0, found: 0 }
    }

    /// Counts an event for the window rules, and returns the ids of the other rules that match it.
    pub(super) fn observe(&mut self, record: Record<'_>) -> Vec<String> {
        self.events += 1;
        self.latest = self.latest.max(record.time());
        if self.found == 0
            && let Some(unseen) = &mut self.unseen
        {
            unseen.observe(record);
        }
        let mut ids = Vec::new();
        self.judge.each(record, |rule, record| match self.trials.get_mut(rule.id.as_str()) {
            Some(trial) => trial.count(record),
            None => ids.push(rule.id.clone()),
        });
        ids
    }

    /// Returns what a window rule makes of the events, and how many it has counted.
    pub(super) fn judge(&mut self, rule: &Rule) -> Option<(TrialOutcome, u64)> {
        let trial = self.trials.remove(rule.id.as_str())?;
        let events = trial.events();
        let end = trial.complete_at(self.latest);
        Some((trial.judge(end), events))
    }

    /// Prints a line for each matching event: the rules that match, and the event.
    fn print_matches(&mut self, batches: &[Records]) -> Result<(), Failure> {
        let mut out = stdout();
        for record in batches.iter().flat_map(|records| records.iter().flatten()) {
            let ids = self.observe(record);
            if !ids.is_empty() {
                self.found += 1;
                writeln!(out, "{}", json!({ "rules": ids, "event": event(&record) }))?;
            }
        }
        Ok(out.flush()?)
    }
}

fn event(record: &Record<'_>) -> serde_json::Map<String, serde_json::Value> {
    let field = |(name, value): (&str, Value<'_>)| (name.to_owned(), json_of(&value));
    std::iter::once(("_time".to_owned(), record.time().to_string().into())).chain(record.fields().map(field)).collect()
}
