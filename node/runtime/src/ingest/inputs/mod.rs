//! Manages the inputs of a running node: opens them at startup, reloads them when their settings change, and collects
//! their stages' summaries once a second.

mod certificates;
mod error;
mod host;
mod http_sockets;
mod intake;
mod kubernetes;
mod nats;
mod own_file;
mod plugins;
pub(crate) mod reverse_dns;
mod rollout;
pub mod scrubbed;
mod state;
mod stored_lines;
mod switch;
mod threat_feeds;
pub mod trace;
pub(crate) mod upkeep;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::signal::unix::Signal;
use vigil_api::{Server, Tls};
use vigil_backend::Backend;
use vigil_data_dir::POSITIONS_DIR;
use vigil_ingest::{Resolver, Sources};
use vigil_ingest_tokio::Running;
use vigil_settings::fleet::OwnFile;
use vigil_settings::{Layers, Loaded, Problem, Settings, Severity, alerts, forwarders, inputs, load, scrape};

use self::certificates::Certificates;
pub(crate) use self::error::InputError;
pub(crate) use self::host::HostInput;
use self::http_sockets::ExtraSockets;
use self::intake::NodeIntake;
use self::nats::NatsInputs;
use self::plugins::PluginInputs;
use self::reverse_dns::Names;
use self::rollout::Progress;
pub(crate) use self::state::InputState;
pub(crate) use self::stored_lines::StoredLines;
use self::switch::Selection;
use crate::alerts::state::AlertState;
use crate::base::clock;
use crate::base::defaults;
use crate::base::endpoint::Surroundings;
use crate::base::os::files::FileVersion;
use crate::base::os::reload_outcome::ReloadOutcome;
use crate::base::os::service_manager;
use crate::base::shared::Shared;
use crate::crdt::retention::RetentionTracker;
use crate::export::forwarding::Forwarding;
use crate::index::scraping::Scraping;
use crate::ingest::fleet::FleetService;

/// Timeout for storing what listeners have read at shutdown, and for storing stage summaries.
const TIME_LIMIT: Duration = Duration::from_secs(3);

/// The warning about changed settings that cannot be reloaded.
const NEEDS_RESTART: &str = "settings other than `sources`, `pipeline`, `plugins`, `scrape`, `forwarders`, \
    `retention`, `fleet`, `checks`, `status_page` and `alerts` have changed; they take effect at the next start";

/// The open inputs, and the settings files that they were read from.
pub(crate) struct Inputs {
    layers: Layers,
    /// The settings that the node was started with.
    settings: Settings,
    shared: Arc<Shared>,
    state: Arc<InputState>,
    alert_state: Arc<AlertState>,
    retention: Arc<RetentionTracker>,
    scraping: Scraping,
    forwarding: Forwarding,
    nats: NatsInputs,
    host: HostInput,
    backend: Arc<dyn Backend>,
    resolver: Arc<dyn Resolver>,
    watched: Vec<Watched>,
    own: Arc<OwnFile>,
    own_at_start: Arc<OwnFile>,
    fleet: FleetService,
    selection: Selection,
    /// The edition of the data directory's defaults.
    own_defaults: u32,
    progress: Progress,
    /// Whether the running sources have the default of detecting the format of pushed lines.
    detects_pushed_lines: bool,
    /// Whether the last poll found other defaults in the cluster.
    differs_from_founder: bool,
    /// The files that the stages of fleet settings read.
    fleet_files: Vec<Watched>,
    /// Why a change of those files was not taken up.
    stale_files: Option<String>,
    listeners: Running,
    plugin_inputs: PluginInputs,
    sockets: ExtraSockets,
    plugin_storage: vigil_plugins::Storage,
    certificates: Certificates,
    reload_requests: Signal,
}

/// The arguments for opening the inputs.
pub(crate) struct Opening<'a> {
    pub(crate) loaded: &'a Loaded,
    pub(crate) layers: Layers,
    pub(crate) settings: Settings,
    pub(crate) shared: &'a Arc<Shared>,
    pub(crate) plugin_storage: vigil_plugins::Storage,
    pub(crate) state: Arc<InputState>,
    pub(crate) alert_state: Arc<AlertState>,
    /// Takes the reloaded rules of `retention`.
    pub(crate) retention: Arc<RetentionTracker>,
    pub(crate) fleet: FleetService,
    pub(crate) scraping: Scraping,
    pub(crate) forwarding: Forwarding,
    pub(crate) host: HostInput,
    pub(crate) stored_lines: StoredLines,
    pub(crate) backend: &'a Arc<dyn Backend>,
    /// Serves the additional HTTP sockets.
    pub(crate) server: &'a Server,
    /// The node's own certificate.
    pub(crate) tls: Option<Tls>,
    /// Receives SIGHUP.
    pub(crate) reload_requests: Signal,
}

/// A file with its version when it was read.
struct Watched {
    path: PathBuf,
    seen: Option<FileVersion>,
}

impl Watched {
    fn now(path: PathBuf) -> Watched {
        let seen = FileVersion::of(&path);
        Watched { path, seen }
    }

    fn has_changed(&self) -> bool {
        FileVersion::of(&self.path) != self.seen
    }
}

impl Inputs {
    /// Opens all configured inputs, or reports which cannot be opened.
    pub(crate) async fn open(opening: Opening<'_>) -> Result<Inputs, InputError> {
        let Opening {
            loaded,
            layers,
            settings,
            shared,
            plugin_storage,
            state,
            alert_state,
            retention,
            scraping,
            forwarding,
            fleet,
            host,
            stored_lines,
            backend,
            server,
            tls,
            reload_requests,
        } = opening;
        let resolver: Arc<dyn Resolver> = Arc::new(Names::default());
        let read = inputs(&loaded.sections, Arc::clone(&resolver));
        let mut alerts = alerts(&loaded.sections);
        let scrape = scrape(&loaded.sections, &layers.variables);
        let files = read.files.into_iter().chain(std::mem::take(&mut alerts.files)).chain(scrape.files);
        let watched = watch_all(loaded, files.collect());
        if read.problems.iter().any(|problem| problem.severity == Severity::Error) {
            return Err(InputError::Settings(read.problems));
        }
        if scrape.problems.iter().any(|problem| problem.severity == Severity::Error) {
            return Err(InputError::Settings(scrape.problems));
        }
        let own = Arc::new(OwnFile::of(loaded, scrape.settings));
        *alert_state.checks.write() = own.checks.clone();
        state.note_stage_warnings(&[&read.problems[..], &loaded.literal_filters].concat());
        alert_state.alerting.replace(alerts, settings.fleet.delegate.secrets);
        *state.ambiguous_ages.lock() = loaded.fixed_ambiguous_ages();
        let mut sockets = ExtraSockets::new(server.clone(), tls, settings.insecure_http);
        let status_pages = sockets.plan_status_pages(settings.status_page.as_ref()).await?;
        sockets.serve_status_pages(status_pages).await?;
        let shared = Arc::clone(shared);
        let backend = Arc::clone(backend);
        let skipped_lines = stored_lines.skipped_lines(&read.sources);
        skipped_lines.iter().for_each(|warning| tracing::warn!("{warning}"));
        *state.skipped_lines.lock() = skipped_lines;
        let node_intake = Arc::new(NodeIntake { backend: Arc::clone(&backend), stored_lines });
        let positions = settings.data_dir.join(POSITIONS_DIR);
        let listeners = vigil_ingest_tokio::start(&Sources::usual(), node_intake, &positions)
            .await
            .map_err(InputError::Listeners)?;
        let certificates = Certificates::new(&settings);
        fleet.local.node.get_or_init(|| Arc::downgrade(&backend));
        let mut inputs = Inputs {
            own_at_start: Arc::clone(&own),
            own,
            selection: Selection::default(),
            own_defaults: defaults::edition_of(&settings.data_dir),
            progress: Progress::new(fleet.ledger.me()),
            detects_pushed_lines: false,
            differs_from_founder: false,
            fleet_files: Vec::new(),
            stale_files: None,
            plugin_inputs: PluginInputs::default(),
            plugin_storage,
            fleet,
            layers,
            settings,
            shared,
            state,
            alert_state,
            retention,
            scraping,
            forwarding,
            nats: NatsInputs::new(positions),
            host,
            backend,
            resolver,
            watched,
            listeners,
            sockets,
            certificates,
            reload_requests,
        };
        // What the node last reported to run, whichever version is active by now.
        inputs.selection.versions = inputs.known_fleet().running(inputs.fleet.ledger.me());
        inputs.detects_pushed_lines = inputs.should_detect_pushed_lines();
        let prepared = inputs.prepare_own(&inputs.own, read.sources).await?;
        inputs.configure_plugins(loaded);
        inputs.configure_connections(loaded);
        inputs.shared.settings_changed.raise();
        inputs.switch_to(prepared).await;
        inputs.publish();
        inputs.publish_file_condition();
        inputs.refresh_certificates();
        Ok(inputs)
    }

    /// Writes the stages' summaries as events.
    async fn summarise(&self, last: bool) {
        summarise(&self.sources(), &*self.backend, last).await;
    }

    /// Programs come only from the node's own file, never from fleet settings.
    fn configure_plugins(&self, loaded: &Loaded) {
        let definitions = vigil_settings::plugins(&loaded.sections).definitions;
        self.shared.plugins.configure(definitions, &self.plugin_storage);
    }

    /// Comes before the sources switch, so that a new forwarder gets the first events of a new source.
    fn configure_connections(&mut self, loaded: &Loaded) {
        let surroundings = |section| Surroundings {
            directory: vigil_settings::directory_of_section(&loaded.sections, section),
            outbound: self.settings.outbound.clone(),
        };
        self.nats.surroundings = surroundings("sources");
        // `load` has reported their problems.
        let (wanted, _) = forwarders(&loaded.sections);
        tokio::task::block_in_place(|| self.forwarding.configure(wanted, &surroundings("forwarders")));
    }

    fn sources(&self) -> Arc<Sources> {
        Arc::clone(&self.shared.sources.read())
    }

    /// Applies changes of the settings files and certificates.
    async fn poll(&mut self) {
        if self.adopt_new_file() || self.changed() {
            self.reload().await;
        }
        self.follow_founder().await;
        self.poll_fleet_files().await;
        self.state.threat_feeds.fetch_due();
        self.refresh_certificates();
    }

    /// A line must mean the same at every member, so one that joins takes the founder's defaults.
    async fn follow_founder(&mut self) {
        let detects = self.should_detect_pushed_lines();
        let differed_before = std::mem::replace(&mut self.differs_from_founder, detects != self.detects_pushed_lines);
        // The founder's first record arrives a moment before the one with its defaults, so one look proves nothing.
        if !(differed_before && self.differs_from_founder) {
            return;
        }
        self.detects_pushed_lines = detects;
        if let Err(why) = self.read_again().await {
            tracing::warn!(settings_problem = %why, "the cluster's defaults apply once the settings can be reloaded");
        }
    }

    fn should_detect_pushed_lines(&self) -> bool {
        defaults::edition_of_cluster(self.fleet.ledger.members(), self.own_defaults) >= defaults::DETECTS_PUSHED_LINES
    }

    fn refresh_certificates(&mut self) {
        self.certificates.refresh(&self.sockets, &self.listeners, &self.shared.health, &self.state);
    }

    /// Returns whether a watched file has changed.
    fn changed(&self) -> bool {
        self.watched.iter().any(Watched::has_changed)
    }

    /// Reloads the settings. Either all of them take effect or none.
    async fn reload(&mut self) -> ReloadOutcome {
        service_manager::reloading("reloading the settings");
        self.adopt_new_file();
        let outcome = match self.read_again().await {
            Ok(()) => {
                self.state.settings_problem.lock().clear();
                tracing::info!("reloaded the settings");
                service_manager::ready("serving; reloaded the settings");
                if self.state.needs_restart.load(Ordering::Relaxed) {
                    ReloadOutcome::NeedsRestart
                } else {
                    ReloadOutcome::Applied
                }
            }
            Err(why) => {
                // A field, because it may quote a misplaced secret, and support bundles mask it by name.
                tracing::warn!(settings_problem = %why, "cannot reload the settings, they stay unchanged");
                *self.state.settings_problem.lock() = why.to_string();
                service_manager::ready(
                    "serving with the previous settings; `vigil status` shows why the reload failed",
                );
                ReloadOutcome::Refused
            }
        };
        self.publish_file_condition();
        outcome
    }

    async fn read_again(&mut self) -> Result<(), InputError> {
        let mut loaded = load(&self.layers);
        let in_force = self.state.ambiguous_ages.lock().union(&self.own.retention.ambiguous).cloned().collect();
        loaded.refuse_ambiguous_ages(&in_force);
        let mut read = inputs(&loaded.sections, Arc::clone(&self.resolver));
        let mut alerts = alerts(&loaded.sections);
        let scrape = scrape(&loaded.sections, &self.layers.variables);
        let files = std::mem::take(&mut read.files).into_iter().chain(std::mem::take(&mut alerts.files));
        self.watched = watch_all(&loaded, files.chain(scrape.files).collect());
        let is_error = |problem: &&Problem| problem.severity == Severity::Error;
        let mut wrong: Vec<Problem> = loaded.problems.iter().filter(is_error).cloned().collect();
        if wrong.is_empty() {
            // A file that the sections name may have changed since `load` checked it.
            wrong
                .extend(read.problems.iter().chain(&alerts.problems).chain(&scrape.problems).filter(is_error).cloned());
        }
        if !wrong.is_empty() {
            return Err(InputError::Settings(wrong));
        }
        self.check_adopted_files()?;
        let own = OwnFile::of(&loaded, scrape.settings);
        let settings = loaded.settings();
        let status_pages = self.sockets.plan_status_pages(settings.status_page.as_ref()).await?;
        let prepared = self.prepare_own(&own, read.sources).await?;

        // Nothing has changed so far, and from here on only moving the listener for status pages can fail.
        self.own = Arc::new(own);
        self.state.note_stage_warnings(&[&read.problems[..], &loaded.literal_filters].concat());
        self.alert_state.alerting.replace(alerts, settings.fleet.delegate.secrets);
        *self.alert_state.checks.write() = self.own.checks.clone();
        self.configure_plugins(&loaded);
        self.configure_connections(&loaded);
        self.shared.settings_changed.raise();
        self.switch_to(prepared).await;
        self.publish();
        let Settings { retention, fleet, checks, status_page, .. } = self.settings.clone();
        let needs_restart = (Settings { retention, fleet, checks, status_page, ..settings }) != self.settings;
        self.state.needs_restart.store(needs_restart, Ordering::Relaxed);
        if needs_restart {
            tracing::warn!("{NEEDS_RESTART}");
        }
        self.sockets.serve_status_pages(status_pages).await
    }
}

/// Writes the stages' summaries as events, with a timeout in case the node accepts none.
async fn summarise(sources: &Sources, backend: &dyn Backend, last: bool) {
    let mut batches = sources.summaries(clock::now(), last);
    let stored = futures::future::try_join_all(batches.iter_mut().map(|batch| intake::store(backend, batch)));
    if !matches!(tokio::time::timeout(TIME_LIMIT, stored).await, Ok(Ok(_))) {
        tracing::warn!("cannot store the summary of dropped events: the node is not accepting events");
    }
}

fn watch_all(loaded: &Loaded, of_stages: Vec<PathBuf>) -> Vec<Watched> {
    loaded.files.iter().cloned().chain(of_stages).map(Watched::now).collect()
}
