//! Reports the problems and metrics of plugins, and stops them. The inputs start them, as they read the settings.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use vigil_backend::Metrics;
use vigil_data_dir::PLUGINS_DIR;
use vigil_plugins::{PluginState, PluginStatus, Plugins, Storage};
use vigil_respond::MemberProblem;
use vigil_settings::Settings;

use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::health::Problem;
use crate::base::shared::Shared;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::crdt::retention::RetentionTracker;

const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// Without plugins, only an operator can bring a quarantine file.
const IDLE_INTERVAL: Duration = Duration::from_secs(10);

/// Returns where cursors and quarantined events are kept.
pub(crate) fn storage(settings: &Settings, members: Arc<Members>) -> Storage {
    let is_declared = move || {
        let control = members.snapshot();
        control.may_quarantine(&members.me()) || control.active_members().all(|member| *member == members.me())
    };
    Storage {
        directory: settings.data_dir.join(PLUGINS_DIR),
        is_encrypted: settings.storage.keys.key.is_some(),
        is_declared: Arc::new(is_declared),
    }
}

#[derive(Clone)]
pub(crate) struct PluginMonitor {
    shared: Arc<Shared>,
    /// Retention declares to the cluster whether this node may quarantine events.
    retention: Arc<RetentionTracker>,
    /// `None` until the plugins are configured.
    may_quarantine: Option<bool>,
}

impl PluginMonitor {
    pub(crate) fn new(shared: Arc<Shared>, retention: Arc<RetentionTracker>) -> PluginMonitor {
        PluginMonitor { shared, retention, may_quarantine: None }
    }
}

impl Worker for PluginMonitor {
    async fn round(&mut self) -> Outcome {
        let plugins = &self.shared.plugins;
        if !plugins.is_configured() {
            return Ok(Next::OnChange);
        }
        self.shared.health.report(MemberProblem::Plugin, problems(plugins));
        let may_quarantine = plugins.may_quarantine();
        if self.may_quarantine.replace(may_quarantine) != Some(may_quarantine) {
            self.retention.wake_up();
        }
        let is_idle = !may_quarantine && plugins.statuses().is_empty();
        Ok(Next::Poll(if is_idle { IDLE_INTERVAL } else { REPORT_INTERVAL }))
    }
}

impl Subsystem for PluginMonitor {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        tasks.worker(Plan::new("plugins").wake_on(tasks.settings_changes()), self.clone());
        Ok(())
    }

    fn stop(&self) {
        self.shared.plugins.stop();
    }

    fn metrics(&self, metrics: &mut Metrics) {
        for plugin in self.shared.plugins.statuses() {
            let labels = &[("plugin", plugin.name.as_str())];
            let is_up = plugin.state == PluginState::Running;
            metrics.labelled_gauge("vigil_plugin_up", "1 while the plugin takes requests.", labels, is_up);
            let help = "Resident memory of the plugin's processes.";
            metrics.labelled_gauge("vigil_plugin_memory_bytes", help, labels, plugin.memory_bytes);
            let help = "Events that the plugin has produced, transformed or delivered.";
            metrics.labelled_counter("vigil_plugin_events_total", help, labels, plugin.events);
            let help = "Events that the plugin has dropped.";
            metrics.labelled_counter("vigil_plugin_dropped_total", help, labels, plugin.dropped);
            let help = "Events that went on untransformed, because the plugin failed.";
            metrics.labelled_counter("vigil_plugin_untransformed_total", help, labels, plugin.untransformed);
            let help = "Events that were written to the plugin's quarantine file.";
            metrics.labelled_counter("vigil_plugin_quarantined_total", help, labels, plugin.quarantined);
            let help = "Crashes, exceeded limits, invalid answers and reported errors of the plugin.";
            metrics.labelled_counter("vigil_plugin_failures_total", help, labels, plugin.failures);
            let help = "Starts of the plugin's program.";
            metrics.labelled_counter("vigil_plugin_starts_total", help, labels, plugin.starts);
        }
    }
}

/// Returns a status in the form of the API.
pub(crate) fn describe(plugin: PluginStatus) -> vigil_backend::PluginStatus {
    let state = match plugin.state {
        PluginState::Starting => vigil_backend::PluginState::Starting,
        PluginState::Running => vigil_backend::PluginState::Running,
        PluginState::Failing => vigil_backend::PluginState::Failing,
    };
    vigil_backend::PluginStatus {
        name: plugin.name,
        kind: plugin.kind.to_string(),
        state,
        events: plugin.events,
        dropped: plugin.dropped,
        untransformed: plugin.untransformed,
        quarantined: plugin.quarantined,
        failures: plugin.failures,
        starts: plugin.starts,
        memory_bytes: plugin.memory_bytes,
        problem: plugin.problem,
        quarantine: plugin.quarantine,
    }
}

fn problems(plugins: &Plugins) -> Vec<Problem> {
    let quarantines = plugins.quarantines().into_iter().map(|(file, name)| quarantine_problem(&file, &name));
    plugins.statuses().iter().filter_map(process_problem).chain(quarantines).collect()
}

/// Problems reach every member, so they leave out the reason, in which a plugin may quote events.
fn process_problem(plugin: &PluginStatus) -> Option<Problem> {
    let PluginStatus { name, kind, .. } = plugin;
    let fix = "`vigil plugin list` gives the reason, and the node's log has the plugin's stderr";
    if plugin.state == PluginState::Failing {
        Some(Problem::failure(format!("the {kind} plugin `{name}` is failing"), fix))
    } else if plugin.problem.is_some() {
        Some(Problem::warning(format!("the {kind} plugin `{name}` has not accepted its new data"), fix))
    } else {
        None
    }
}

fn quarantine_problem(file: &Path, name: &str) -> Problem {
    let file = file.display();
    Problem::warning(
        format!(
            "events that break the plugin `{name}` are in quarantine, unencrypted and out of reach of queries and \
             erasures"
        ),
        format!("mend it with `vigil plugin test {name} --events {file}`; then move the file away and ingest it"),
    )
}
