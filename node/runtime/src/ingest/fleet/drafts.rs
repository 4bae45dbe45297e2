//! Checks fleet settings before they are saved, and shows what they would do.

use std::sync::Arc;

use vigil_backend::{
    Boxed, ClusterFailure, DocumentValidation, FailureKind, FleetPreview, FleetPreviewEvent, FleetPreviewReject,
    FleetPreviewRequest, FleetRetentionRequest, RetentionStatus, RuleFault, fail,
};
use vigil_documents::kinds::fleet::KIND;
use vigil_fleet::Document;
use vigil_fleet::limits::{PREVIEW_EVENTS_MAX, SAMPLE_BYTES_MAX};
use vigil_ingest::{Batch, Decoder, DecoderConfig, InputKind, Source, Sources};
use vigil_model::Class;
use vigil_model::tree::Fault;
use vigil_settings::fleet::{OwnFile, renamed_file_sources, retention, validate};

use super::FleetService;
use super::health::Survey;
use crate::base::clock;
use crate::base::cluster::members::Found;
use crate::ingest::inputs::trace::{Trace, Tracer, Traces};
use crate::node::documents::Runner;
use crate::node::documents::control_log::ControlLog;

/// Bytes of a sample that are decoded at once. This bounds the traces in memory.
const PIECE_BYTES: usize = 256;

/// Checks documents for the document service.
pub(crate) struct Validator(pub(crate) Arc<ControlLog>);

impl Runner for Validator {
    fn check(&self, texts: &[(Option<&str>, &str)]) -> DocumentValidation {
        let mut all = DocumentValidation::default();
        let listing = self.0.listing(&KIND);
        for (id, text) in texts {
            let document = Document::read(text);
            let mut found = validate(&document);
            if let Some(active) = id.and_then(|id| listing.get(id)?.active.as_ref()) {
                found.warnings.extend(renamed_file_sources(&Document::read(&active.text), &document));
            }
            if let Some(name) = document.first.filter(|name| matches!(self.0.members.find(name), Found::NoMatch)) {
                let at = vigil_documents::Problem::Schema { field: "first".into(), message: String::new() }.place(text);
                found.warnings.push(Fault { at, message: format!("`first`: there is no member `{name}`") });
            }
            let named = |Fault { at, message }: Fault| {
                let name = id.unwrap_or_default().to_owned();
                RuleFault { name, line: at.line, column: at.column, message, ..RuleFault::default() }
            };
            all.errors.extend(found.errors.into_iter().map(named));
            all.warnings.extend(found.warnings.into_iter().map(named));
        }
        all
    }

    /// A rollout happens on other nodes, which may be offline, so an activation does not wait for it.
    fn apply(
        self: Arc<Self>,
        activation: Boxed<'static, Result<(), ClusterFailure>>,
    ) -> Boxed<'static, Result<(), ClusterFailure>> {
        activation
    }
}

/// Parses a text that could be saved. It may block.
pub(super) fn draft(text: &str) -> Result<Document, ClusterFailure> {
    KIND.text_to_store(&text.into()).map_err(invalid)?;
    let document = Document::read(text);
    validate(&document).errors.first().map_or(Ok(document), |error| Err(invalid(error)))
}

fn invalid(why: impl ToString) -> ClusterFailure {
    fail(FailureKind::Invalid, &KIND.code("bad"), &why.to_string(), "nothing was changed")
}

/// Parses sample lines by a draft. It may block.
pub(super) fn preview(
    own: &OwnFile,
    survey: &Survey,
    request: &FleetPreviewRequest,
) -> Result<FleetPreview, ClusterFailure> {
    if request.lines.len() > SAMPLE_BYTES_MAX {
        let message = format!("the sample has {} bytes; the limit is {SAMPLE_BYTES_MAX}", request.lines.len());
        return Err(fail(FailureKind::TooLarge, "too_large", &message, "send fewer lines"));
    }
    let draft = draft(&request.text)?;
    let source = source_named(&own.preview(&draft).map_err(invalid)?, request.source.as_deref())?;

    let mut preview = FleetPreview { nodes: survey.names(&draft.group, |_| true), ..FleetPreview::default() };
    let traces = Traces::default();
    let mut decoder = Decoder::new(DecoderConfig { counts: None, ..source.decoder_config.clone() });
    decoder.explain(Tracer::new(Arc::clone(&traces)).into_explain());
    let mut batch = Batch::new(Class::Logs);
    for piece in request.lines.as_bytes().chunks(PIECE_BYTES) {
        decoder.feed(piece, clock::now(), &mut batch);
        drop(batch.take_full());
        collect(&traces, &mut preview);
    }
    decoder.finish(clock::now(), &mut batch);
    collect(&traces, &mut preview);
    let rejects = batch.rejects().named().iter();
    preview.rejected = rejects.map(|it| FleetPreviewReject { line: it.line, reason: it.reason.clone() }).collect();
    Ok(preview)
}

fn source_named(sources: &Sources, name: Option<&str>) -> Result<Arc<Source>, ClusterFailure> {
    let Some(name) = name else { return Ok(sources.at(InputKind::Ingest, None)) };
    sources.all().find(|source| source.spec.name == name).cloned().ok_or_else(|| {
        let known: Vec<&str> = sources.all().map(|source| source.spec.name.as_str()).collect();
        let hint = format!("there are: {}", known.join(", "));
        fail(FailureKind::NotFound, "unknown_source", "the document has no source of this name", &hint)
    })
}

fn collect(traces: &Traces, preview: &mut FleetPreview) {
    let traces = std::mem::take(&mut *traces.lock());
    let room = PREVIEW_EVENTS_MAX - preview.events.len();
    preview.more += traces.len().saturating_sub(room);
    preview.events.extend(traces.into_iter().take(room).map(|trace: Trace| FleetPreviewEvent {
        event: trace.event().clone(),
        dropped_by: trace.stages.iter().find(|stage| !stage.kept).map(|stage| stage.name.to_owned()),
        line: trace.line,
        format: trace.format,
        parsed: trace.parsed,
    }));
}

impl FleetService {
    /// Returns what this node would delete once a draft had settled beside its other documents.
    pub(super) async fn dry_run_here(&self, request: FleetRetentionRequest) -> Result<RetentionStatus, ClusterFailure> {
        self.read(move |service, fleet| {
            let own = service.own_file()?;
            let draft = draft(&request.text)?;
            let mut me = fleet.members.get(&service.ledger.me()).cloned().ok_or_else(super::not_ready)?;
            Arc::make_mut(&mut me.reports).description = Some(super::describe(&own, fleet));
            let is_in_group = draft.group.includes(&me);
            let mut before = fleet.running(me.id);
            let mut after = request.id.as_ref().map(|id| before.split_off(id)).unwrap_or_default();
            after.retain(|id, _| Some(id) != request.id.as_ref());
            let up_to_draft = before.values().map(|version| &version.document).chain(is_in_group.then_some(&draft));
            let documents = up_to_draft.chain(after.values().map(|version| &version.document));
            own.check_retention(documents.clone()).map_err(invalid)?;
            let rules = retention(&own.retention, documents);
            let mut report = service.retention.dry_run(&rules).ok_or_else(super::not_ready)?;
            if !is_in_group {
                report.problem = format!("{} is not in the group, so this is its retention without the draft", me.name);
            } else if me.is_restricted {
                report.problem = format!("{} is restricted, so other members keep their copies of its events", me.name);
            }
            Ok(report)
        })
        .await
    }
}
