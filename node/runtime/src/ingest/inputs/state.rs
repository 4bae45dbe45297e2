//! What the inputs and their reloading report in the node's status.
//!
//! The inputs open after all other subsystems and close before them, together with the HTTP server.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use vigil_backend::{CertificateStatus, Metrics, ProblemStatus, Status};
use vigil_settings::{AmbiguousAge, Problem};

use super::NEEDS_RESTART;
use super::host::HostState;
use super::threat_feeds::ThreatFeeds;
use crate::base::metrics;
use crate::base::subsystem::Subsystem;

#[derive(Default)]
pub(crate) struct InputState {
    /// Why changed settings were not applied; empty if they were.
    pub(super) settings_problem: Mutex<String>,
    /// The settings files have changes that only a restart applies.
    pub(super) needs_restart: AtomicBool,
    /// The node was restored, and has resumed its files before any member returned its later events.
    pub(super) may_repeat_lines: AtomicBool,
    /// Warnings about the sources that could not resume after a restore.
    pub(super) skipped_lines: Mutex<Vec<String>>,
    /// Those that the node started with. Retention reports its own.
    pub(super) ambiguous_ages: Mutex<BTreeSet<AmbiguousAge>>,
    /// The certificates that listeners present.
    pub(super) certificates: Mutex<Vec<CertificateStatus>>,
    /// Set while the node's certificate does not cover its public name.
    pub(super) uncovered_name: Mutex<Option<ProblemStatus>>,
    /// The settings file that takes precedence.
    pub(super) config_file: Mutex<Option<PathBuf>>,
    pub(super) host: Arc<HostState>,
    pub(super) threat_feeds: ThreatFeeds,
    /// What is amiss with the stages of the node's own file, such as skipped entries of a list.
    stage_warnings: Mutex<Vec<String>>,
}

impl InputState {
    pub(super) fn note_stage_warnings(&self, problems: &[Problem]) {
        *self.stage_warnings.lock() = problems.iter().map(|problem| problem.message.clone()).collect();
    }
}

impl Subsystem for Arc<InputState> {
    fn status(&self, status: &mut Status) {
        let why = self.settings_problem.lock().clone();
        if !why.is_empty() {
            let problem = format!("the settings were not reloaded, the previous ones stay in force: {why}");
            status.warnings.push(problem.clone());
            status.settings_problem = Some(problem);
        }
        if self.needs_restart.load(Ordering::Relaxed) {
            status.warnings.push(NEEDS_RESTART.to_owned());
        }
        if self.may_repeat_lines.load(Ordering::Relaxed) {
            let warning = "no member answered in time after the restore, so the lines of followed files that were read \
                           after the backup may be stored twice";
            status.warnings.push(warning.to_owned());
        }
        status.warnings.extend(self.skipped_lines.lock().iter().cloned());
        status.warnings.extend(self.ambiguous_ages.lock().iter().map(AmbiguousAge::warning));
        status.warnings.extend(self.stage_warnings.lock().iter().cloned());
        status.warnings.extend(self.threat_feeds.warnings());
        self.host.add_status(status);
        status.certificates.clone_from(&self.certificates.lock());
        status.add_problems(self.uncovered_name.lock().clone());
        status.config_file = self.config_file.lock().as_ref().map(|file| file.display().to_string());
    }

    fn metrics(&self, metrics: &mut Metrics) {
        metrics::collect_certificates(metrics, &self.certificates.lock());
        self.host.add_metrics(metrics);
    }
}
