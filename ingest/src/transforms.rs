//! What decoded events still have to pass if their pipeline ends in plugins, and the checks of what those return.

use std::sync::Arc;

use vigil_model::{Class, Records};

use crate::stages::scrub::Harmless;
use crate::{Batch, Counts, DecoderConfig, Event, Pipeline, Refusal, Sources, WriteFilter};

/// The plugins of a source. Its events must not be stored before they have passed them.
#[derive(Clone, Debug)]
pub struct Transforms {
    pipeline: Arc<Pipeline>,
    write_filter: Option<Arc<WriteFilter>>,
    counts: Option<Arc<Counts>>,
}

/// What plugins have made of one chunk of events.
#[derive(Debug, Default)]
pub struct Transformed {
    /// Each fits one submission. Events may grow, so there can be several.
    pub chunks: Vec<Records>,
    /// For each event of `chunks`, its position in the original chunk. The other events were dropped.
    pub origins: Vec<usize>,
}

impl Default for Transforms {
    /// No plugins, and the default scrubbing.
    fn default() -> Transforms {
        Transforms { pipeline: Pipeline::usual(), write_filter: None, counts: None }
    }
}

impl Transforms {
    /// Returns `None` if no plugin applies. Spans pass none, since that could tear traces apart.
    pub fn of(decoder_config: &DecoderConfig, class: Class) -> Option<Transforms> {
        let DecoderConfig { pipeline, write_filter, counts, .. } = decoder_config;
        if pipeline.plugins().is_empty() || class != Class::Logs {
            return None;
        }
        Some(Transforms { pipeline: Arc::clone(pipeline), write_filter: write_filter.clone(), counts: counts.clone() })
    }

    /// Returns the names of the plugins, in order.
    pub fn plugins(&self) -> &[String] {
        self.pipeline.plugins()
    }

    /// Returns what applies to the same source after a reload, so that taking a broken plugin out of the settings
    /// releases the events that wait for it.
    pub fn reloaded(self, sources: &Sources) -> Option<Transforms> {
        // Only the counters of a source outlast a reload.
        let is_same = |counts| self.counts.as_ref().is_some_and(|own| Arc::ptr_eq(own, counts));
        match sources.all().find(|source| is_same(source.counts())) {
            Some(source) => Transforms::of(&source.decoder_config, Class::Logs),
            None => Some(self),
        }
    }

    /// Returns the same without the filter of the sender's token, for what the node itself writes.
    #[must_use]
    pub fn without_filter(&self) -> Transforms {
        Transforms { write_filter: None, ..self.clone() }
    }

    /// Starts collecting the events of one answer.
    pub fn collector(&self) -> Collector<'_> {
        let harmless = self.pipeline.scrubbers().map(|_| Harmless::default()).collect();
        Collector { transforms: self, harmless, batch: Batch::new(Class::Logs) }
    }
}

/// Scrubs what a plugin returns, and holds it to the same limits as the source's input.
pub struct Collector<'t> {
    transforms: &'t Transforms,
    harmless: Vec<Harmless>,
    batch: Batch,
}

impl Collector<'_> {
    /// Adds an event. A sender must not get around its token's filter through a plugin that parses its text.
    pub fn push(&mut self, event: &mut Event<'_>) -> Result<(), Refusal> {
        event.fields.settle();
        for (scrubber, harmless) in self.transforms.pipeline.scrubbers().zip(&mut self.harmless) {
            scrubber.next_event(event.fields, harmless);
        }
        if let Some(filter) = &self.transforms.write_filter
            && !filter.admits(&*event, event.now)
        {
            return Err(Refusal::OutsideFilter(filter.text().to_owned()));
        }
        Ok(self.batch.push(event.fields, event.time, event.time_assumed, 0)?)
    }

    /// Appends the events to `out`.
    pub fn finish(mut self, out: &mut Records) {
        self.batch.take_rest().iter().for_each(|chunk| out.append(chunk));
    }
}
