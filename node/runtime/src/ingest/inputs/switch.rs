//! Changes the sources in two steps: first acquires all that they need, and then switches without a way to fail.
//!
//! A new version of fleet settings is applied whole or not at all. One that the node already runs must never keep it from
//! starting or from obeying its own file, so there only the parts that no longer work are left out.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::task::block_in_place;
use vigil_fleet::Document;
use vigil_ingest::Sources;
use vigil_settings::fleet::{OwnFile, only_scrubbing};
use vigil_settings::{ScrapeSettings, Severity};

use super::http_sockets::SocketPlan;
use super::{InputError, Inputs, Watched, summarise};
use crate::ingest::fleet::Versions;

/// The fleet settings that a node runs.
#[derive(Clone, Default)]
pub(super) struct Selection {
    pub(super) versions: Versions,
    /// What is left out of them, and why.
    pub(super) omitted: BTreeMap<Part, String>,
}

/// A part of a document.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Part {
    pub(super) document: String,
    piece: Piece,
}

/// In the order in which they are tried.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Piece {
    /// The formats and the pipeline, without which nothing else of the document runs.
    Base,
    Source(String),
    ScrapeJobs,
}

/// Sources with their sockets open. Dropping this changes nothing.
pub(super) struct Prepared {
    selection: Selection,
    sources: Sources,
    scrape: ScrapeSettings,
    fleet_files: Vec<Watched>,
    sockets: SocketPlan,
    listeners: vigil_ingest_tokio::Plan,
}

impl Selection {
    fn omits(&self, document: &str, piece: Piece) -> bool {
        self.omitted.contains_key(&Part { document: document.to_owned(), piece })
    }

    fn documents(&self) -> Vec<Document> {
        let mut documents = Vec::new();
        for (id, version) in &self.versions {
            let whole = &version.document;
            let mut document = if self.omits(id, Piece::Base) { only_scrubbing(whole) } else { whole.clone() };
            document.sources.retain(|source| !self.omits(id, Piece::Source(source.key.clone())));
            if self.omits(id, Piece::ScrapeJobs) {
                document.scrape = None;
            }
            documents.push(document);
        }
        documents
    }

    fn omit_all(&mut self) {
        for (id, version) in &self.versions {
            let sources = version.document.sources.iter().map(|source| Piece::Source(source.key.clone()));
            let jobs = version.document.scrape.as_ref().map(|_| Piece::ScrapeJobs);
            let parts = sources.chain(jobs).chain([Piece::Base]).map(|piece| Part { document: id.clone(), piece });
            self.omitted.extend(parts.map(|part| (part, String::new())));
        }
    }

    /// Describes what is left out, by document.
    pub(super) fn omissions(&self) -> BTreeMap<String, String> {
        let mut sentences: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (Part { document, piece }, why) in &self.omitted {
            let sentence = match piece {
                Piece::Base => format!("only its scrubbing and retention run: {why}"),
                _ if self.omits(document, Piece::Base) => continue,
                Piece::ScrapeJobs => format!("runs without its scrape jobs: {why}"),
                Piece::Source(name) => format!("runs without `{name}`: {why}"),
            };
            sentences.entry(document.clone()).or_default().push(sentence);
        }
        sentences.into_iter().map(|(document, sentences)| (document, sentences.join("; "))).collect()
    }
}

impl Inputs {
    /// Prepares exactly this selection.
    pub(super) async fn prepare(&self, own: &OwnFile, selection: Selection) -> Result<Prepared, InputError> {
        let documents = if own.fleet.enabled { selection.documents() } else { Vec::new() };
        let mut read = block_in_place(|| own.inputs(&documents, Arc::clone(&self.resolver)))?;
        read.problems.retain(|problem| problem.severity == Severity::Error);
        if !read.problems.is_empty() {
            return Err(InputError::Settings(read.problems));
        }
        let scrape = block_in_place(|| own.scrape(&documents))?;
        let fleet_files = read.files.into_iter().map(Watched::now).collect();
        Ok(Prepared { selection, fleet_files, ..self.prepare_sources(read.sources, scrape).await? })
    }

    async fn prepare_sources(&self, sources: Sources, scrape: ScrapeSettings) -> Result<Prepared, InputError> {
        let sources = if self.detects_pushed_lines { sources.detecting_pushed_lines() } else { sources };
        let sources = sources.counting_on(&self.sources());
        let from_listeners = self.listeners.spare_sockets(&sources);
        let sockets = self.sockets.plan(&sources, from_listeners).await?;
        let from_sockets = self.sockets.spare_sockets(&sources);
        let listeners = self.listeners.plan(&sources, from_sockets).map_err(InputError::Listeners)?;
        Ok(Prepared { selection: Selection::default(), sources, scrape, fleet_files: Vec::new(), sockets, listeners })
    }

    /// Prepares an own file that was just read, with the fleet settings that the node runs.
    pub(super) async fn prepare_own(&self, own: &OwnFile, own_sources: Sources) -> Result<Prepared, InputError> {
        if self.selection.versions.is_empty() {
            return self.prepare_sources(own_sources, own.scrape(&[])?).await;
        }
        self.prepare_what_works(own, self.selection.versions.clone()).await
    }

    /// Prepares as much of these versions as works. It fails only because of the node's own file.
    pub(super) async fn prepare_what_works(&self, own: &OwnFile, versions: Versions) -> Result<Prepared, InputError> {
        let mut selection = Selection { versions, omitted: BTreeMap::new() };
        if let Ok(prepared) = self.prepare(own, selection.clone()).await {
            return Ok(prepared);
        }
        selection.omit_all();
        let selection = self.readmit(own, selection).await;
        self.prepare(own, selection).await
    }

    /// Tries the omitted parts one by one, and returns the selection with those that work.
    pub(super) async fn readmit(&self, own: &OwnFile, mut selection: Selection) -> Selection {
        for part in selection.omitted.clone().into_keys() {
            if part.piece != Piece::Base && selection.omits(&part.document, Piece::Base) {
                continue;
            }
            let known = selection.omitted.remove(&part);
            if let Err(error) = self.prepare(own, selection.clone()).await {
                if known != Some(error.public()) {
                    tracing::warn!(part.document, settings_problem = %error, "a part of the fleet settings is left out");
                }
                selection.omitted.insert(part, error.public());
            }
        }
        selection
    }

    pub(super) async fn switch_to(&mut self, prepared: Prepared) {
        let Prepared { selection, sources, scrape, fleet_files, sockets, listeners } = prepared;
        self.selection = selection;
        self.fleet_files = fleet_files;
        self.stale_files = None;
        let sources = Arc::new(sources);
        tokio::task::block_in_place(|| self.state.threat_feeds.configure(&sources, &self.settings));
        self.shared.plugins.scrub_like(&sources);
        // First, so that no new socket takes events before its pipeline is known.
        let before = std::mem::replace(&mut *self.shared.sources.write(), Arc::clone(&sources));
        self.sockets.apply(sockets).await;
        self.listeners.apply(listeners).await;
        self.scraping.configure(scrape);
        self.host.configure(&sources).await;
        self.nats.configure(&sources, &self.backend);
        self.plugin_inputs.configure(&sources, &self.shared.plugins, &self.backend).await;
        // Otherwise about a second of the old stages' counts is lost.
        summarise(&before, &*self.backend, true).await;
    }
}
