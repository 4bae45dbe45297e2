//! Reports the problems and metrics of plugins, and stops them. The inputs start them, as they read the settings.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{Metrics, PluginState, PluginStatus};
use vigil_plugins::{Plugins, Storage};
use vigil_respond::MemberProblem;
use vigil_settings::Settings;

use crate::RunError;
use crate::membership::members::Members;
use crate::monitoring::health::Problem;
use crate::shared::Shared;
use crate::subsystem::{Subsystem, Tasks};

const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// Returns where cursors and quarantined events are kept.
pub(crate) fn storage(settings: &Settings, members: Arc<Members>) -> Storage {
    let is_declared = move || {
        let control = members.snapshot();
        control.may_quarantine(&members.me()) || control.active_members().all(|member| *member == members.me())
    };
    Storage {
        directory: settings.data_dir.join("plugins"),
        is_encrypted: settings.storage.keys.key.is_some(),
        is_declared: Arc::new(is_declared),
    }
}

pub(crate) struct PluginMonitor(pub(crate) Arc<Shared>);

impl Subsystem for PluginMonitor {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let shared = Arc::clone(&self.0);
        tasks.task(async move {
            loop {
                shared.health.report(MemberProblem::Plugin, problems(&shared.plugins));
                tokio::time::sleep(REPORT_INTERVAL).await;
            }
        });
        Ok(())
    }

    fn stop(&self) {
        self.0.plugins.stop();
    }

    fn metrics(&self, metrics: &mut Metrics) {
        for plugin in self.0.plugins.statuses() {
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
