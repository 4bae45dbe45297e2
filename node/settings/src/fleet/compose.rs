//! Builds the sources of a node from its own file and the documents that it runs.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use vigil_fate::rules::Rules;
use vigil_fleet::{Document, format_name};
use vigil_host::Subject;
use vigil_ingest::{Confinement, Files, InputKind, NoFiles, NoNames, Resolver, Source, Sources, Spec, StageContext};
use vigil_model::tree::{Content, Entry, Node};

use super::paths::{ConfinedFiles, check_paths, private_paths, resolved};
use super::validate::{forbidden, input_name, without_secrets};
use super::{FleetSettings, Refusal, Validation, entries, items, made, retention, scalars, scrubbing, text};
use crate::sections::{RelativeFiles, host_facts};
use crate::{CheckSettings, InputConfig, Loaded, ScrapeSettings, Sections, Values};

/// In a document, this key of a source stands for `secret`.
pub(super) const SECRET_NAME: &str = "secret_name";

/// What a node's own file means for fleet settings.
pub struct OwnFile {
    pub fleet: FleetSettings,
    pub retention: Rules,
    pub checks: CheckSettings,
    pub(super) scrape: ScrapeSettings,
    /// The sections that a document can also have.
    overrides: Document,
    pub(super) sections: Sections,
    pub(super) values: Values,
    /// The node's keys and secrets, which no entry of `fleet.directories` opens up.
    private: Vec<PathBuf>,
}

impl OwnFile {
    /// Call this only if the settings have no errors.
    pub fn of(loaded: &Loaded, scrape: ScrapeSettings) -> OwnFile {
        let settings = loaded.settings();
        let section = |name: &str| loaded.sections.get(name).map(|section| &section.node);
        let overrides = Document {
            formats: section("formats").map(items).unwrap_or_default().to_vec(),
            sources: section("sources").map(entries).unwrap_or_default().to_vec(),
            pipeline: section("pipeline").cloned(),
            retention: section("retention").cloned(),
            ..Document::default()
        };
        OwnFile {
            fleet: settings.fleet,
            retention: settings.retention,
            checks: settings.checks,
            scrape,
            overrides,
            sections: loaded.sections.clone(),
            values: loaded.values.clone(),
            private: private_paths(loaded),
        }
    }

    /// Returns the [keys](Document::keys) that documents cannot set on this node.
    pub fn keys(&self) -> BTreeSet<String> {
        let mut keys = self.overrides.keys();
        keys.extend(self.scrape.jobs.iter().map(|job| format!("scrape.{}", job.name)));
        if !self.retention.is_empty() {
            keys.insert("retention.free_disk".to_owned());
        }
        keys
    }

    /// Checks that the retention of these documents fits the node's cold storage.
    pub fn check_retention<'d>(&self, documents: impl IntoIterator<Item = &'d Document>) -> Result<(), Refusal> {
        let problem = crate::check_cold_storage(&self.values, &retention(&self.retention, documents));
        problem.map_or(Ok(()), |problem| Err(Refusal::ColdStorage(problem.message)))
    }

    /// Returns the inputs of the node with these documents, of which a later one overrides an earlier one. Its `files`
    /// are only those that the documents name.
    pub fn inputs(&self, documents: &[Document], resolver: Arc<dyn Resolver>) -> Result<InputConfig, Refusal> {
        if documents.is_empty() {
            return Ok(InputConfig { files: Vec::new(), ..crate::inputs(&self.sections, resolver) });
        }
        if let Some(fault) = documents.iter().flat_map(forbidden).next() {
            return Err(Refusal::Invalid(fault));
        }
        let added = self.additions(documents)?;
        let all = Document {
            formats: [&self.overrides.formats[..], &added.formats].concat(),
            sources: [&self.overrides.sources[..], &self.behind_own_pipeline(&added.sources)?].concat(),
            pipeline: self.overrides.pipeline.clone().or_else(|| added.pipeline.clone()),
            ..Document::default()
        };
        let own_files = RelativeFiles::of_inputs(&self.sections);
        let config = self.parse_confined(&all, &added, &own_files, resolver)?;

        let specs = || config.sources.all().map(|source| &source.spec);
        let hosts = || specs().filter(|spec| spec.confinement.is_some()).filter_map(|spec| spec.host.as_ref());
        if !self.fleet.host_events && hosts().any(|host| host.scope.collect.iter().any(|it| *it != Subject::Metrics)) {
            return Err(Refusal::HostEvents);
        }
        specs().try_for_each(check_paths)?;
        let adds_http = specs().any(|spec| spec.confinement.is_some() && spec.input_kind.is_http());
        if adds_http && self.overrides.pipeline.is_some() && !specs().any(|spec| spec.usual) {
            return Err(Refusal::NoDefaultSource);
        }
        Ok(config)
    }

    /// Returns the sources of a valid draft as a node without overrides would run them. They must not be opened.
    pub fn preview(&self, draft: &Document) -> Result<Sources, Refusal> {
        let required = scrubbing::required(None, std::slice::from_ref(draft));
        let mut draft = without_secrets(draft);
        for pipeline in pipelines(&mut draft) {
            // One that weakens scrubbing runs as it is written, wherever it runs at all.
            if !items(pipeline).iter().any(scrubbing::weakens) {
                scrubbing::enforce(pipeline, &required)?;
            }
        }
        Ok(self.parse_confined(&draft, &draft, &NoFiles, Arc::new(NoNames))?.sources)
    }

    /// Returns what is not overridden of the documents, with this node's secrets and scrubbing.
    fn additions(&self, documents: &[Document]) -> Result<Document, Refusal> {
        let own = &self.overrides;
        let mut format_names: BTreeSet<Option<&str>> = own.formats.iter().map(format_name).collect();
        let mut source_names: BTreeSet<&str> = own.sources.iter().map(|source| source.key.as_str()).collect();
        let mut added = Document::default();
        for document in documents.iter().rev() {
            added.formats.extend(document.formats.iter().filter(|&it| format_names.insert(format_name(it))).cloned());
            added.sources.extend(document.sources.iter().filter(|&it| source_names.insert(&it.key)).cloned());
            if own.pipeline.is_none() && added.pipeline.is_none() {
                added.pipeline.clone_from(&document.pipeline);
            }
        }
        for option in options_named(&mut added.sources, SECRET_NAME) {
            let name = text(&option.value).unwrap_or_default();
            let secret = self.fleet.secrets.get(name).ok_or_else(|| Refusal::UnknownSecret(name.to_owned()))?;
            option.key = "secret".to_owned();
            option.value.content = Content::Scalar(secret.reveal().to_owned());
        }
        if !self.fleet.weaken_scrubbing {
            let required = scrubbing::required(own.pipeline.as_ref(), documents);
            pipelines(&mut added).try_for_each(|pipeline| scrubbing::enforce(pipeline, &required))?;
        }
        Ok(added)
    }

    /// A source of an HTTP input takes over clients that the node's own file has governed so far. It must not free them
    /// from that file's stages, or from a source's secret.
    fn behind_own_pipeline(&self, added: &[Entry]) -> Result<Vec<Entry>, Refusal> {
        let own_stages = self.overrides.pipeline.as_ref().map(items).unwrap_or_default();
        let mut sources = added.to_vec();
        for source in &mut sources {
            let Some(input) = InputKind::of_name(input_name(source)).filter(|input| input.is_http()) else { continue };
            if self.overrides.sources.iter().any(|own| input_name(own) == input.name()) {
                return Err(Refusal::InputTaken(input.name()));
            }
            for option in options_named(std::slice::from_mut(source), "pipeline") {
                if let Content::List(stages) = &mut option.value.content {
                    stages.retain(|stage| !own_stages.contains(stage));
                    stages.splice(..0, own_stages.iter().cloned());
                    // Plugins run last.
                    stages.sort_by_key(|stage| super::value(stage, "plugin").is_some());
                }
            }
        }
        Ok(sources)
    }

    /// Parses `all`, and confines the part of it that documents have `added`.
    fn parse_confined(
        &self,
        all: &Document,
        added: &Document,
        own_files: &dyn Files,
        resolver: Arc<dyn Resolver>,
    ) -> Result<InputConfig, Refusal> {
        let resolve = |paths: &[PathBuf]| paths.iter().map(|path| resolved(path)).collect();
        let confinement = Confinement { allowed: resolve(&self.fleet.directories), denied: resolve(&self.private) };
        let files = ConfinedFiles {
            own: own_files,
            of_documents: scalars(added).into_iter().map(|(_, text)| text).collect(),
            confinement: &confinement,
            requested: Default::default(),
            refusal: Default::default(),
            was_used: Default::default(),
        };
        let (sources, found) = parse(all, &files, resolver);
        if let Some(refusal) = files.refusal.take() {
            return Err(refusal);
        }
        if let Some(fault) = found.errors.into_iter().next() {
            return Err(if files.was_used.get() { Refusal::InvalidWithFiles(fault) } else { Refusal::Invalid(fault) });
        }
        let sources = sources.map(|source| {
            let is_added = added.sources.iter().any(|entry| entry.key == source.spec.name);
            let spec = Spec { confinement: is_added.then(|| confinement.clone()), ..source.spec.clone() };
            Source { spec, decoder_config: source.decoder_config.clone() }
        });
        Ok(InputConfig { sources, files: files.requested.take(), problems: Vec::new() })
    }
}

/// Parses the formats, sources and pipeline of a document.
pub(super) fn parse(document: &Document, files: &dyn Files, resolver: Arc<dyn Resolver>) -> (Sources, Validation) {
    let mut faults = Vec::new();
    let formats = vigil_ingest::read_formats(Some(&made(Content::List(document.formats.clone()))), &mut faults);
    let mut context = StageContext { files, resolver, host: host_facts(), formats, faults, warnings: Vec::new() };
    let sources = made(Content::Map(document.sources.clone()));
    let sources = vigil_ingest::read_sources(Some(&sources), document.pipeline.as_ref(), &mut context);
    (sources, Validation { errors: context.faults, warnings: context.warnings })
}

fn pipelines(document: &mut Document) -> impl Iterator<Item = &mut Node> {
    options_named(&mut document.sources, "pipeline").map(|option| &mut option.value).chain(&mut document.pipeline)
}

fn options_named<'s>(sources: &'s mut [Entry], key: &'static str) -> impl Iterator<Item = &'s mut Entry> {
    let options = sources.iter_mut().filter_map(|source| match &mut source.value.content {
        Content::Map(options) => Some(options),
        _ => None,
    });
    options.flatten().filter(move |option| option.key == key)
}
