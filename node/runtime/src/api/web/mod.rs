//! The node's side of the web interface: its files, and what its routes ask for.

mod backtest;
mod watch;

use std::sync::{Arc, OnceLock};

use data_encoding::BASE32_NOPAD;
use vigil_api::{Assets, EmbeddedFiles};
use vigil_backend::{
    BacktestOrder, BacktestResult, Boxed, ClusterFailure, FailureKind, FairShare, Provenance, ScrubRequest, ScrubTest,
    Watcher, WebBackend, fail,
};
use vigil_ingest::{InputKind, Refusal, Sources};
use vigil_model::EventId;
use vigil_settings::Settings;

use crate::alerts::state::AlertState;
use crate::base::cluster::members::Members;
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;
use crate::base::task::{blocking, flat};
use crate::crdt::integrity::evidence::{self, EvidenceService};
use crate::index::search::queries::Queries;
use crate::ingest::inputs::scrubbed::{Scrubbed, with_option};

/// Backtests that run at once; others wait. Each takes a thread, and the memory of a window rule.
const BACKTESTS_MAX: usize = 2;

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

static WEB_FILES: OnceLock<EmbeddedFiles> = OnceLock::new();

/// Sets the pages and the manual that this process serves. The program hands them in, so that editing them does not recompile
/// this crate.
pub fn use_web_files(files: EmbeddedFiles) {
    WEB_FILES.get_or_init(|| files);
}

/// The embedded files, and for contributors the directory `VIGIL_UI_DIR`.
pub(crate) fn assets() -> Assets {
    let directory = std::env::var_os("VIGIL_UI_DIR").filter(|directory| !directory.is_empty());
    Assets { embedded: WEB_FILES.get().copied().unwrap_or_default(), directory: directory.map(Into::into) }
}

/// A new setup code, if browsers of other machines can reach the node and would be refused without one.
pub(crate) fn setup_code(settings: &Settings, is_open: bool, has_tokens: bool) -> Option<String> {
    let is_reachable = !settings.http.ip().is_loopback() || settings.public_url.is_some();
    if !is_reachable || is_open || has_tokens {
        return None;
    }
    let bytes = vigil_encryption::random::<20>().ok()?;
    Some(BASE32_NOPAD.encode(&bytes).to_ascii_lowercase())
}

pub(crate) struct Web {
    members: Arc<Members>,
    shared: Arc<Shared>,
    alert_state: Arc<AlertState>,
    evidence: EvidenceService,
    queries: Arc<Queries>,
    backtests: FairShare,
}

impl Web {
    pub(crate) fn new(
        foundation: &Foundation,
        queries: Arc<Queries>,
        alert_state: Arc<AlertState>,
        evidence: EvidenceService,
    ) -> Arc<Web> {
        Arc::new(Web {
            members: foundation.members.clone(),
            shared: foundation.shared.clone(),
            alert_state,
            evidence,
            queries,
            backtests: FairShare::new(BACKTESTS_MAX),
        })
    }
}

impl WebBackend for Web {
    fn watch(&self) -> Watcher {
        watch::watcher(self.members.clone(), self.alert_state.clone())
    }

    fn backtest(&self, order: BacktestOrder) -> Answer<Vec<BacktestResult>> {
        Box::pin(backtest::run(self.queries.clone(), self.backtests.clone(), self.members.names(), order))
    }

    fn scrub_test(&self, request: ScrubRequest) -> Answer<ScrubTest> {
        let sources = self.shared.sources.read().clone();
        Box::pin(async move { flat(blocking(move || scrub_test(&sources, &request)).await) })
    }

    fn provenance(&self, id: EventId) -> Answer<Option<Provenance>> {
        Box::pin(evidence::provenance(self.evidence.clone(), id))
    }
}

fn scrub_test(sources: &Sources, request: &ScrubRequest) -> Result<ScrubTest, ClusterFailure> {
    let unknown =
        || fail(FailureKind::NotFound, "unknown_source", "there is no source of this name", "/v1/status lists them");
    let source = match &request.source {
        Some(name) => sources.all().find(|source| source.spec.name == *name).ok_or_else(unknown)?.clone(),
        None => sources.at(InputKind::Ingest, None),
    };
    let strict = request.strict.then(|| with_option("preset", "strict"));
    let scrubbers: Vec<_> = match &strict {
        Some(strict) => vec![strict],
        None => source.decoder_config.pipeline.scrubbers().collect(),
    };
    let scrubbed = if request.event {
        let invalid =
            |why: Refusal| fail(FailureKind::Invalid, "bad_event", &why.to_string(), "an event is one JSON object");
        Scrubbed::event(scrubbers.iter().copied(), &request.text).map_err(invalid)?
    } else {
        Scrubbed::text(scrubbers.iter().copied(), &request.text)
    };
    Ok(ScrubTest { scrubbed: scrubbed.report(), enabled: !scrubbers.is_empty() })
}
