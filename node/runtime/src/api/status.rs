//! Builds the node status and its warnings.

use std::sync::atomic::Ordering;

use vigil_backend::{Backend, IngestStatus, ModeCode, SecurityStatus, SourceStatus, StorageStatus, SyncMode};
use vigil_crdt::StoreStats;
use vigil_model::Class;
use vigil_node::Mode;
use vigil_respond::MemberProblem;
use vigil_settings::Sync;

use crate::api::backend::LiveNode;
use crate::base::clock;

impl LiveNode {
    pub(crate) fn mode(&self) -> String {
        if self.shared.is_stopping() {
            return "stopping".to_owned();
        }
        let machine = self.shared.machine.lock();
        match (&machine.mode, &machine.unproven) {
            (Mode::Ok, Some(why)) => format!("store: {why}; trying again"),
            (mode, _) => mode.to_string(),
        }
    }

    pub(crate) fn mode_code(&self) -> ModeCode {
        if self.shared.is_stopping() {
            return ModeCode::Stopping;
        }
        let machine = self.shared.machine.lock();
        match &machine.mode {
            Mode::Ok if machine.unproven.is_none() => ModeCode::Ok,
            Mode::Ok | Mode::Store(_) => ModeCode::Store,
            Mode::NoSpace(_) => ModeCode::NoSpace,
            Mode::Fenced(_) => ModeCode::Fenced,
            Mode::Stopping | Mode::Stopped => ModeCode::Stopping,
        }
    }

    /// Returns the warnings about the engine and the index. Each subsystem adds its own.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = self.index_progress.warnings();
        if self.mode_code() != ModeCode::Ok {
            warnings.push(format!("events are refused: {}", self.mode()));
        }
        if let Some(why) = self.shared.sync_failure.lock().as_ref() {
            warnings.push(format!("acknowledged events would not survive a power loss, because fsync fails: {why}"));
        }
        if let Err(why) = self.serving() {
            warnings.push(format!("no data is served: {why}"));
        }
        if self.settings.insecure_http {
            warnings.push("HTTP is open beyond loopback without protection (--insecure-http)".to_owned());
        }
        if !self.recovered.cut.is_empty() {
            warnings.push(format!("{} torn blocks were cut at the last start", self.recovered.cut.len()));
        }
        let damage = self.shared.damage.lock().clone();
        if !damage.is_empty() && !self.shared.health.kinds().contains(&MemberProblem::Damaged) {
            warnings.push(format!("a query skipped damaged data: {damage}; see `vigil audit verify`"));
        }
        warnings.extend(self.shared.health.status().into_iter().map(|problem| problem.detail));
        warnings.extend(crate::base::os::open_files::warning());
        for source in self.shared.sources.read().all() {
            let unread = source.counts().unread_paths();
            warnings.extend(unread.map(|paths| format!("source `{}`: {paths}", source.spec.name)));
            warnings.extend(vigil_ingest::protocols::wef::machine_warnings(source, crate::base::clock::now()));
        }
        warnings
    }

    pub(crate) fn storage_status(&self, stats: &StoreStats) -> StorageStatus {
        let logs = usize::from(Class::Logs.number());
        // The store counts a block slightly before queries see it, but only the store knows what was dropped or erased.
        let published = self.recovered.records[logs] + self.shared.logs.load(Ordering::Relaxed);
        StorageStatus {
            events: published.min(self.store.record_counts()[logs]),
            blocks: stats.blocks,
            local_seq: self.buffer.local_seq(),
            disk_bytes: self.shared.disk_usage.measure(&self.settings.data_dir, clock::now()),
            max_disk: self.settings.storage.max_disk,
            sync: match self.settings.storage.sync {
                Sync::Always => SyncMode::Always,
                Sync::Interval => SyncMode::Interval,
            },
            // The encryption subsystem fills this in.
            encryption: String::new(),
            cut: self.recovered.cut.iter().map(|(log, seq, why)| format!("block {seq} of {log}: {why}")).collect(),
        }
    }

    fn source_status(&self) -> Vec<SourceStatus> {
        let sources = self.shared.sources.read().clone();
        let rows = sources.all().map(|source| (SourceStatus::of(source), source.spec.usual));
        rows.filter(|(row, usual)| row.is_of_interest(*usual)).map(|(row, _)| row).collect()
    }

    pub(crate) fn ingest_status(&self) -> IngestStatus {
        let machine = self.shared.machine.lock();
        IngestStatus {
            accepted: self.shared.accepted.load(Ordering::Relaxed),
            refused: self.shared.refused.load(Ordering::Relaxed),
            pending: machine.pending.records,
            pending_bytes: machine.pending_bytes,
            sources: self.source_status(),
        }
    }

    pub(crate) fn security_status(&self) -> SecurityStatus {
        let sources = self.shared.sources.read().clone();
        let unscrubbed = sources.all().filter(|source| source.decoder_config.pipeline.scrubbers().next().is_none());
        SecurityStatus {
            plugins: self.shared.plugins.statuses().into_iter().map(|plugin| plugin.name).collect(),
            unscrubbed_sources: unscrubbed.map(|source| source.spec.name.clone()).collect(),
            ..self.access.security()
        }
    }
}
