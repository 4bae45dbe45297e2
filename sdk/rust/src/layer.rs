//! A `tracing` layer that queues each event on a sender.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fmt, thread};

use serde_json::{Number, Value};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber, span};
use tracing_subscriber::layer::{Context, Layer};
use tracing_subscriber::registry::LookupSpan;

use crate::sender::THREAD_NAME;
use crate::sender::queue::{Queue, unix_nanos};
use crate::types::Row;
use crate::{Error, Loss, LossKind, Sender};

/// Sends each `tracing` event with its `level`, its `target`, the name of its `span`, and the fields of all its spans.
///
/// Of two fields with one name, the inner one wins. A field with a name that the layer sets gets the suffix `_extracted`.
pub struct VigilLayer {
    queue: Arc<Queue>,
    reported_closed: AtomicBool,
}

impl Sender {
    /// Returns a layer that sends through this sender. Keep the sender until the program ends.
    pub fn layer(&self) -> VigilLayer {
        VigilLayer { queue: Arc::clone(&self.queue), reported_closed: AtomicBool::new(false) }
    }
}

impl<S: Subscriber + for<'a> LookupSpan<'a>> Layer<S> for VigilLayer {
    fn on_new_span(&self, attributes: &span::Attributes<'_>, id: &span::Id, context: Context<'_, S>) {
        let Some(span) = context.span(id) else { return };
        let mut fields = Fields::default();
        attributes.record(&mut fields);
        span.extensions_mut().replace(fields);
    }

    fn on_record(&self, id: &span::Id, values: &span::Record<'_>, context: Context<'_, S>) {
        let Some(span) = context.span(id) else { return };
        // Formatted before the span is locked, because a value's `Debug` may itself log.
        let mut recorded = Fields::default();
        values.record(&mut recorded);
        if let Some(fields) = span.extensions_mut().get_mut::<Fields>() {
            fields.0.extend(recorded.0);
        }
    }

    fn on_event(&self, event: &Event<'_>, context: Context<'_, S>) {
        // The HTTP library logs too, so each request would otherwise cause the next.
        if thread::current().name() == Some(THREAD_NAME) {
            return;
        }
        let mut fields = Fields::default();
        for span in context.event_scope(event).into_iter().flat_map(|scope| scope.from_root()) {
            if let Some(Fields(of_span)) = span.extensions().get() {
                fields.0.extend(of_span.clone());
            }
        }
        event.record(&mut fields);
        fields.set_own("_time", unix_nanos());
        fields.set_own("level", event.metadata().level().as_str().to_lowercase());
        fields.set_own("target", event.metadata().target());
        if let Some(span) = context.event_span(event) {
            fields.set_own("span", span.name());
        }
        // A full queue reports itself. A closed one is reported once, since the report may be a `tracing` event.
        if let Err(reason @ Error::Closed) = self.queue.push(fields.0)
            && !self.reported_closed.swap(true, Ordering::Relaxed)
        {
            self.queue.report(Loss { kind: LossKind::Dropped, events: 1, reason });
        }
    }
}

#[derive(Default)]
struct Fields(Row);

impl Fields {
    fn set(&mut self, field: &Field, value: impl Into<Value>) {
        self.0.insert(field.name().to_owned(), value.into());
    }

    fn set_own(&mut self, name: &str, value: impl Into<Value>) {
        if let Some(displaced) = self.0.insert(name.to_owned(), value.into()) {
            self.0.insert(format!("{name}_extracted"), displaced);
        }
    }
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.set(field, format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.set(field, value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.set(field, value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.set(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.set(field, value);
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        match Number::from_f64(value) {
            Some(number) => self.set(field, number),
            None => self.set(field, value.to_string()),
        }
    }
}
