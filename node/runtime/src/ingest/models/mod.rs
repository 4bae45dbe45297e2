//! Models that score events: keeps their files, and tells the runner which of them to use.
//!
//! The documents say what should be. The [keeper](keeper) makes it so on this node, and publishes a [`Report`]. Files
//! are [fetched](transfer) apart from that, so that a slow link does not delay a rollback.

mod catalog;
mod files;
mod keeper;
mod service;
mod survey;
mod transfer;
mod trial;
mod validator;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, watch};
use vigil_backend::{Metrics, Status};
use vigil_crdt::control::Profile;
use vigil_data_dir::MODELS_DIR;
use vigil_model::cipher::Cipher;
use vigil_models::PLUGIN;
use vigil_node::Mode;
use vigil_plugins::{Kind, Plugins};

use self::files::Files;
use self::keeper::Keeper;
pub(crate) use self::service::ModelService;
use crate::base::calls::Calls;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::node::documents::control_log::ControlLog;

const NO_RUNNER: &str = "this node has no runner, so the events that it takes in get no score; install \
    vigil-model-runner, and add it to its settings as the plugin `models`";

/// The subsystem.
pub(crate) struct Models {
    log: Arc<ControlLog>,
    calls: Calls,
    plugins: Plugins,
    shared: Arc<Shared>,
    files: Files,
    report: watch::Sender<Report>,
    /// The hashes of the files that this node should have and lacks.
    missing: watch::Sender<BTreeSet<String>>,
    /// By hash: why the last attempt to fetch a missing file failed.
    fetch_failures: Mutex<BTreeMap<String, transfer::FetchError>>,
    wake_keeper: Notify,
}

/// How the models are doing on one member.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Report {
    /// See [`catalog::Catalog::revision`].
    revision: String,
    has_runner: bool,
    /// A file is missing, and the first attempt to fetch it has not ended.
    is_fetching: bool,
    /// The runner has neither accepted nor refused the latest versions.
    is_switching: bool,
    /// How many events have passed through the runner.
    events: u64,
    versions_loaded: usize,
    /// Each with the name of its model.
    problems: Vec<(String, String)>,
    /// What the supervisor of plugins says about the runner.
    runner_problem: Option<String>,
    /// The active models, if the node has no runner. That is no failure, since a member may take in no such events.
    #[serde(skip)]
    unscored: Vec<String>,
}

impl Report {
    fn has_applied(&self, revision: &str) -> bool {
        self.revision == revision && !self.is_fetching && !self.is_switching
    }
}

impl Models {
    pub(crate) fn new(foundation: &Foundation, log: Arc<ControlLog>, cipher: Option<Arc<dyn Cipher>>) -> Arc<Models> {
        let models = Arc::new(Models {
            log,
            calls: foundation.calls.clone(),
            plugins: foundation.shared.plugins.clone(),
            shared: foundation.shared.clone(),
            files: Files::new(foundation.settings.data_dir.join(MODELS_DIR), cipher),
            report: watch::Sender::default(),
            missing: watch::Sender::default(),
            fetch_failures: Mutex::default(),
            wake_keeper: Notify::new(),
        });
        transfer::serve(&models);
        survey::serve(&models);
        models
    }

    fn has_runner(&self) -> bool {
        self.plugins.has(PLUGIN, Kind::Transform)
    }

    /// What is left on a full disk is reserved for control and audit records.
    fn is_disk_full(&self) -> bool {
        matches!(self.shared.machine.lock().mode, Mode::NoSpace(_))
    }

    /// Whether this node keeps every file, so that others can fetch it. Edge and restricted members do not.
    fn is_holder(&self) -> bool {
        let members = &self.log.members;
        let is_edge = members.snapshot().member(&members.me()).is_some_and(|member| member.profile == Profile::Edge);
        !is_edge && !members.is_restricted()
    }
}

impl Subsystem for Arc<Models> {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let mut keeper = Keeper::new(self.clone());
        // Before the inputs open, so that no event passes unscored.
        keeper.reconcile();
        keeper.start(tasks);
        transfer::fetch_missing(self.clone(), tasks);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        let report = self.report.borrow();
        status.warnings.extend(report.problems.iter().map(|(name, problem)| format!("model `{name}`: {problem}")));
        status.warnings.extend(report.unscored.iter().map(|name| format!("model `{name}`: {NO_RUNNER}")));
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let report = self.report.borrow();
        let help = "Active and candidate versions of models that this node's runner has loaded.";
        metrics.gauge("vigil_model_versions_loaded", help, report.versions_loaded as u64);
        let help = "Problems with models on this node, such as a file that is missing or cannot be loaded.";
        metrics.gauge("vigil_model_problems", help, report.problems.len() as u64);
    }
}
