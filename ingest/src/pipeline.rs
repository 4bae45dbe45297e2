//! The ordered stages that an event passes through, and their counters.
//!
//! An unlisted `scrub` counts as listed first, after a leading `normalise`. It is then moved or repeated:
//!
//! - `scrub, geoip, normalise` runs as `scrub, geoip, normalise, scrub`.
//! - `normalise, decolorize` runs as `normalise, decolorize, scrub`.
//! - `scrub, parse, drop` runs as `scrub, parse, scrub, drop`.
//! - `scrub, rename` runs as `scrub, rename, scrub`.
//!
//! Stages see an oversized event whole. It is truncated after the last stage, so secrets are found first.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use vigil_model::tree::{Content, Fault, Node};
use vigil_model::{Hash, RecordBuilder, Timestamp, Value};

use crate::attempt::{Attempt, Pass, Unfinished};
use crate::event::MESSAGE;
use crate::limits::STAGES_MAX;
use crate::span_structure::SpanStructure;
use crate::stage::{Event, Stage, StageContext, StageOutcome, Summary, SummaryValue};
use crate::stages;
use crate::stages::key::locked;
use crate::stages::normalise::Normalise;
use crate::stages::scrub::{Harmless, Scrubber};
use crate::{DecoderConfig, ThreatList};

/// The stages of one source. Nothing leaves `ingest` unscrubbed: a list without a scrubbing stage gets the default one,
/// unless it says `scrub: off`. Scrubbing runs after the last stage that writes text, and after `normalise`.
pub struct Pipeline {
    steps: Vec<Step>,
    /// The plugins that events pass after all steps.
    plugins: Vec<String>,
    /// What the steps have decided for requests that may be retried. It lasts as long as their own state.
    unfinished: Mutex<Unfinished>,
}

struct Step {
    name: &'static str,
    stage: Arc<dyn Stage>,
    /// Its index in the settings, if it is listed there.
    item: Option<usize>,
    dropped: AtomicU64,
}

impl Pipeline {
    /// Returns the default pipeline: `normalise`, then `scrub`.
    pub fn usual() -> Arc<Pipeline> {
        static USUAL: OnceLock<Arc<Pipeline>> = OnceLock::new();
        Arc::clone(USUAL.get_or_init(|| {
            let mut making = StageContext::bare();
            let steps = ["normalise", "scrub"].map(|name| Step::bare(name, &mut making));
            Arc::new(Pipeline { steps: steps.into(), plugins: Vec::new(), unfinished: Mutex::default() })
        }))
    }

    /// Returns an empty pipeline, for data that is already scrubbed and for parser tests.
    pub fn none() -> Arc<Pipeline> {
        Arc::new(Pipeline { steps: Vec::new(), plugins: Vec::new(), unfinished: Mutex::default() })
    }

    /// Parses a list of stages, each a name with optional options. Errors go to `making.faults`.
    pub fn read(node: &Node, making: &mut StageContext<'_>) -> Pipeline {
        Pipeline::read_sharing(node, &[], making)
    }

    /// Parses the list of this pipeline again. The result has its own state and counters, but the same tables.
    pub(crate) fn read_again(&self, node: &Node, making: &mut StageContext<'_>) -> Pipeline {
        Pipeline::read_sharing(node, &self.steps, making)
    }

    fn read_sharing(node: &Node, earlier: &[Step], making: &mut StageContext<'_>) -> Pipeline {
        let items = match &node.content {
            Content::List(items) => items.as_slice(),
            Content::Nothing => &[],
            _ => {
                let message = "a pipeline must be a list of stages such as `- scrub`".to_owned();
                making.faults.push(Fault { at: node.at, message });
                &[]
            }
        };
        if items.len() > STAGES_MAX {
            let message = format!("{} stages are more than {STAGES_MAX}", items.len());
            making.faults.push(Fault { at: node.at, message });
        }
        let Pipeline { mut steps, plugins, .. } = Pipeline::as_listed(items, earlier, making);
        if !steps.iter().any(|step| step.stage.scrubs()) {
            let position = usize::from(steps.first().is_some_and(|step| step.name == "normalise"));
            steps.insert(position, Step::bare("scrub", making));
        }
        let mut steps = scrubbing_after_normalise(scrubbing_last(steps));
        let mut later: Vec<Arc<dyn Stage>> = Vec::new();
        for step in steps.iter_mut().rev() {
            if step.name == "normalise" {
                step.stage = Arc::new(Normalise { later: later.clone() });
            }
            later.insert(0, Arc::clone(&step.stage));
        }
        Pipeline { steps, plugins, unfinished: Mutex::default() }
    }

    fn as_listed(items: &[Node], earlier: &[Step], making: &mut StageContext<'_>) -> Pipeline {
        let mut steps = Vec::new();
        let mut plugins = Vec::new();
        for (index, item) in items.iter().enumerate() {
            let shared = earlier.iter().find(|step| step.item == Some(index) && step.stage.holds_tables());
            let Some(mut step) = shared.map(Step::again).or_else(|| read_step(item, making)) else { continue };
            step.item = Some(index);
            if let Some(name) = step.stage.plugin() {
                plugins.push(name.to_owned());
            } else if plugins.is_empty() || step.stage.scrubs() {
                // Scrubbing runs both before and after plugins, wherever it is listed.
                steps.push(step);
            } else {
                let message = format!("plugins run last, so list `{}` before them", step.name);
                making.faults.push(Fault { at: item.at, message });
            }
        }
        Pipeline { steps, plugins, unfinished: Mutex::default() }
    }

    /// Returns the names of the plugins that events pass after the stages.
    pub fn plugins(&self) -> &[String] {
        &self.plugins
    }

    /// Begins an attempt at the request with this idempotency key and hash. Returns `None` if no stage has a memory.
    pub fn attempt(&self, key: Hash, request: Hash) -> Option<Arc<Attempt>> {
        let remembers = self.steps.iter().any(|step| step.stage.remembers());
        remembers.then(|| Arc::new(locked(&self.unfinished).attempt([key, request])))
    }

    /// Runs an event through the stages. `gains` are the fields that its client will not get back. `harmless` holds
    /// what each scrubbing stage of this pipeline knows from the input's earlier events.
    pub(crate) fn run(
        &self,
        event: &mut Event<'_>,
        config: &DecoderConfig,
        gains: &mut RecordBuilder,
        harmless: &mut Vec<Harmless>,
    ) -> StageOutcome {
        harmless.resize_with(self.steps.len(), Harmless::default);
        let mut run = |pass| {
            let steps = self.steps.iter().zip(&mut *harmless);
            let mut may_drop = pass != Pass::Kept;
            for (step, harmless) in steps.filter(|(step, _)| pass == Pass::First || !step.stage.counts_events()) {
                let may_have_answered_otherwise = pass == Pass::Uncounted && step.stage.remembers();
                if may_have_answered_otherwise {
                    // The earlier attempt may then have kept the event.
                    may_drop = false;
                }
                if let Some(scrubber) = step.stage.scrubber() {
                    scrubber.next_event(event.fields, harmless);
                } else if step.apply_with_gains(event, config, gains) == StageOutcome::Drop && may_drop {
                    step.dropped.fetch_add(1, Ordering::Relaxed);
                    return StageOutcome::Drop;
                }
            }
            StageOutcome::Keep
        };
        match &config.attempt {
            Some(attempt) => attempt.decide(run),
            None => run(Pass::First),
        }
    }

    /// Runs a span through the stages that apply to spans.
    pub(crate) fn run_span(&self, span: &mut Event<'_>) -> StageOutcome {
        let structure = SpanStructure::of(span.fields);
        for step in self.steps.iter().filter(|step| step.stage.applies_to_spans()) {
            if step.stage.apply_to_span(span) == StageOutcome::Drop {
                step.dropped.fetch_add(1, Ordering::Relaxed);
                return StageOutcome::Drop;
            }
            structure.restore(span.fields);
        }
        StageOutcome::Keep
    }

    /// Like [`Pipeline::run`], but calls `after` with the event after every stage, including one that drops it.
    pub(crate) fn run_shown(
        &self,
        event: &mut Event<'_>,
        config: &DecoderConfig,
        after: &mut dyn FnMut(&'static str, &Event<'_>, StageOutcome),
    ) -> StageOutcome {
        for step in &self.steps {
            let outcome = step.apply(event, config);
            after(step.name, event, outcome);
            if outcome == StageOutcome::Drop {
                return outcome;
            }
        }
        StageOutcome::Keep
    }

    /// Runs only the scrubbing stages, for data that is shown and not stored.
    pub fn scrub(&self, event: &mut Event<'_>) {
        for step in self.steps.iter().filter(|step| step.stage.scrubs()) {
            step.stage.apply(event);
        }
    }

    /// Whether a scrubbing pattern from the settings, such as `account=\d+`, matches in a line but not in its fields.
    pub(crate) fn masks_only_line(&self, line: &str, fields: &RecordBuilder) -> bool {
        self.steps.iter().filter_map(|step| step.stage.scrubber()).any(|scrubber| {
            let texts = (0..fields.len()).filter_map(|n| fields.nth_text(n));
            let in_line = scrubber.custom_matches(line.as_bytes());
            in_line > 0 && texts.map(|text| scrubber.custom_matches(text)).sum::<usize>() < in_line
        })
    }

    /// Scrubs a text as if it were the message of an event.
    pub fn scrubbed_text(&self, text: &str, now: Timestamp) -> String {
        let mut fields = RecordBuilder::new();
        fields.push(MESSAGE, Value::Str(text));
        let mut event = Event { fields: &mut fields, time: now, time_assumed: true, now };
        self.scrub(&mut event);
        event.text(MESSAGE).unwrap_or_default().to_owned()
    }

    /// Returns the scrubbers that an event passes, in order.
    pub fn scrubbers(&self) -> impl Iterator<Item = &Scrubber> {
        self.steps.iter().filter_map(|step| step.stage.scrubber())
    }

    /// Returns each stage's name and the number of events it dropped.
    pub fn dropped(&self) -> impl Iterator<Item = (&'static str, u64)> {
        self.steps.iter().map(|step| (step.name, step.dropped.load(Ordering::Relaxed)))
    }

    /// Emits the stages' summaries that are due, or all of them if `last`. They are scrubbed, since they may quote
    /// events that never reached the scrubbing stage.
    pub fn summaries(&self, now: Timestamp, last: bool, each: &mut dyn FnMut(Summary)) {
        for step in &self.steps {
            step.stage.summaries(now, last, &mut |summary| each(self.scrubbed(&summary, now)));
        }
    }

    /// Returns the lists of its `threat` stages.
    pub fn threat_lists(&self) -> impl Iterator<Item = Arc<ThreatList>> {
        self.steps.iter().flat_map(|step| step.stage.threat_lists())
    }

    fn scrubbed(&self, summary: &Summary, now: Timestamp) -> Summary {
        let mut fields = RecordBuilder::new();
        for (name, value) in &summary.fields {
            match value {
                SummaryValue::Text(text) => fields.push(name, Value::Str(text)),
                SummaryValue::Number(number) => fields.push(name, Value::Int(*number)),
            }
        }
        self.scrub(&mut Event { fields: &mut fields, time: now, time_assumed: true, now });
        let value = |value| match value {
            Value::Int(number) => SummaryValue::Number(number),
            other => SummaryValue::Text(other.to_string()),
        };
        Summary { fields: fields.iter().map(|(name, of)| (name.to_owned(), value(of))).collect() }
    }

    /// Whether it has a scrubbing stage, even a partly disabled one.
    pub fn scrubs(&self) -> bool {
        self.steps.iter().any(|step| step.stage.scrubs())
    }
}

/// Moves scrubbing after the last stage that writes text. If that moves it past a stage that removes names, it also
/// runs before that stage, while the names still identify secrets.
fn scrubbing_last(mut steps: Vec<Step>) -> Vec<Step> {
    let rest = steps.split_off(steps.iter().rposition(|step| step.stage.writes_text()).map_or(0, |last| last + 1));
    let mut ordered = Vec::new();
    let mut moved = Vec::new();
    for step in steps {
        if step.stage.scrubs() {
            moved.push(step);
            continue;
        }
        if step.stage.removes_names() {
            ordered.extend(moved.iter().map(Step::again));
        }
        ordered.push(step);
    }
    ordered.into_iter().chain(moved).chain(rest).collect()
}

/// Repeats scrubbing after a later `normalise`, which decodes hexadecimal arguments and XML. The first run stays,
/// because the stages in between rely on seeing masked values.
fn scrubbing_after_normalise(mut steps: Vec<Step>) -> Vec<Step> {
    let rest = steps.split_off(steps.iter().rposition(|step| step.name == "normalise").map_or(0, |last| last + 1));
    let again: Vec<Step> = steps.iter().filter(|step| step.stage.scrubs()).map(Step::again).collect();
    steps.into_iter().chain(again).chain(rest).collect()
}

impl Step {
    fn new(name: &'static str, stage: Arc<dyn Stage>) -> Step {
        Step { name, stage, item: None, dropped: AtomicU64::new(0) }
    }

    fn apply(&self, event: &mut Event<'_>, config: &DecoderConfig) -> StageOutcome {
        if config.time_field.is_some() && !event.time_assumed {
            self.stage.apply_without_guessing_time(event)
        } else {
            self.stage.apply(event)
        }
    }

    /// Applies the stage to an event that has gained fields from its line. What `normalise` derives is a gain too, and
    /// what a configured stage overwrites no longer is.
    fn apply_with_gains(
        &self,
        event: &mut Event<'_>,
        config: &DecoderConfig,
        gains: &mut RecordBuilder,
    ) -> StageOutcome {
        if gains.is_empty() {
            return self.apply(event, config);
        }
        let is_normalise = self.name == "normalise";
        let mut before = RecordBuilder::new();
        event.fields.iter().for_each(|(name, value)| before.push(name, value));
        let outcome = self.apply(event, config);
        for (name, value) in event.fields.iter() {
            match before.get(name) {
                None if is_normalise => gains.push(name, value),
                earlier if !is_normalise && earlier != Some(value) => _ = gains.remove(name),
                _ => {}
            }
        }
        outcome
    }

    /// Returns a second run of the same stage.
    fn again(&self) -> Step {
        Step::new(self.name, Arc::clone(&self.stage))
    }

    /// Creates a stage without options.
    fn bare(name: &'static str, making: &mut StageContext<'_>) -> Step {
        let nothing = Node { at: Default::default(), content: Content::Nothing };
        let kind = stages::kind(name).expect("the usual stages exist");
        let stage = (kind.make)(&nothing, making).expect("the usual stages need no options");
        Step::new(name, stage.into())
    }
}

/// Parses one stage: `scrub`, or `scrub: …`.
fn read_step(item: &Node, making: &mut StageContext<'_>) -> Option<Step> {
    let nothing = Node { at: item.at, content: Content::Nothing };
    let (name, options) = match &item.content {
        Content::Scalar(name) => (name.as_str(), &nothing),
        Content::Map(entries) if entries.len() == 1 => (entries[0].key.as_str(), &entries[0].value),
        _ => {
            let message = "a stage is its name, or its name with options: `- drop: level:debug`".to_owned();
            making.faults.push(Fault { at: item.at, message });
            return None;
        }
    };
    let Some(kind) = stages::kind(name) else {
        let near = vigil_model::nearest(name, stages::names());
        let names: Vec<&str> = stages::names().collect();
        let hint = near.map_or_else(|| names.join(", "), |near| format!("did you mean `{near}`?"));
        making.faults.push(Fault { at: item.at, message: format!("there is no stage `{name}`; {hint}") });
        return None;
    };
    let stage = (kind.make)(options, making)?;
    Some(Step::new(kind.name, stage.into()))
}

impl fmt::Debug for Pipeline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.steps.iter().map(|step| step.name)).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Summarizer;

    impl Stage for Summarizer {
        fn apply(&self, _: &mut Event<'_>) -> StageOutcome {
            StageOutcome::Keep
        }

        fn summaries(&self, _: Timestamp, _: bool, each: &mut dyn FnMut(Summary)) {
            let text = SummaryValue::Text("the secret".to_owned());
            each(Summary { fields: vec![("message".to_owned(), text), ("n".to_owned(), SummaryValue::Number(4))] });
        }
    }

    struct Scrubs;

    impl Stage for Scrubs {
        fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
            event.fields.set("message", Value::Str("nothing"));
            StageOutcome::Keep
        }

        fn scrubs(&self) -> bool {
            true
        }
    }

    #[test]
    fn summaries_are_scrubbed_whatever_the_stage_order() {
        let pipeline = Pipeline {
            steps: vec![Step::new("says", Arc::new(Summarizer)), Step::new("scrubs", Arc::new(Scrubs))],
            plugins: Vec::new(),
            unfinished: Mutex::default(),
        };
        let mut emitted = Vec::new();
        pipeline.summaries(Timestamp(0), true, &mut |summary| emitted.extend(summary.fields));
        let nothing = SummaryValue::Text("nothing".to_owned());
        assert_eq!(emitted, [("n".to_owned(), SummaryValue::Number(4)), ("message".to_owned(), nothing)]);
    }
}
