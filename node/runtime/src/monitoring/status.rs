//! Builds the node status and its warnings.

use std::sync::atomic::Ordering;

use crate::backend::LiveNode;
use vigil_backend::{Backend, IndexStatus, IngestStatus, ModeCode, SourceStatus, StorageStatus};
use vigil_crdt::StoreStats;
use vigil_model::Class;
use vigil_node::Mode;
use vigil_respond::MemberProblem;
use vigil_settings::Sync;

impl LiveNode {
    pub(crate) fn mode(&self) -> String {
        if self.shared.stopping.load(Ordering::Relaxed) {
            return "stopping".to_owned();
        }
        let machine = self.shared.machine.lock();
        match (&machine.mode, &machine.unproven) {
            (Mode::Ok, Some(why)) => format!("store: {why}; trying again"),
            (mode, _) => mode.to_string(),
        }
    }

    pub(crate) fn mode_code(&self) -> ModeCode {
        if self.shared.stopping.load(Ordering::Relaxed) {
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

    /// Says why the last change of the settings was not applied, if it was not.
    pub(crate) fn settings_problem(&self) -> Option<String> {
        let why = self.shared.settings_problem.lock().clone();
        (!why.is_empty()).then(|| format!("the settings were not reloaded, the previous ones stay in force: {why}"))
    }

    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        let index = self.shared.index_problem.lock().clone();
        if !index.is_empty() {
            warnings.push(format!("the index does not follow the log: {index}; retrying automatically"));
        }
        let rebuilt = self.shared.rebuilt.load(Ordering::Relaxed);
        if rebuilt < 100 {
            warnings.push(format!(
                "index: rebuilding, {rebuilt} %; answers are exact, and slow where they read the log instead"
            ));
        }
        if self.mode() != "ok" {
            warnings.push(format!("events are refused: {}", self.mode()));
        }
        if let Some(why) = self.shared.sync_failure.lock().as_ref() {
            warnings.push(format!("acknowledged events would not survive a power loss, because fsync fails: {why}"));
        }
        if let Err(why) = self.serving() {
            warnings.push(format!("no data is served: {why}"));
        }
        // A node that was not connected at its removal never receives the signed record, so it is not fenced.
        if self.admin_service.rows.tracker.removal_reported() && self.shared.fenced.lock().is_empty() {
            warnings.push(
                "a member reports that this node was removed from the cluster, so new events reach no other node; export \
                 them if you need them, then join again with a new data directory"
                    .to_owned(),
            );
        }
        warnings.extend(self.shared.join_warning.lock().clone());
        warnings.extend(self.privacy.warnings());
        if self.settings.insecure_http {
            warnings.push("HTTP is open beyond loopback without protection (--insecure-http)".to_owned());
        }
        let leaks = self.shared.leaks.load(Ordering::Relaxed);
        if leaks > 0 {
            warnings.push(crate::access::leaked_secrets::warning(leaks));
        }
        if !self.recovered.cut.is_empty() {
            warnings.push(format!("{} torn blocks were cut at the last start", self.recovered.cut.len()));
        }
        warnings.extend(self.shared.evidence.warnings());
        warnings.extend(self.shared.overflow.warnings());
        let of_retention = [&self.shared.retention.problem, &self.shared.retention.last_cleanup];
        warnings.extend(of_retention.map(|text| text.lock().clone()).into_iter().filter(|text| !text.is_empty()));
        warnings.extend(self.admin_service.rows.restored().map(|until| {
            format!(
                "restored from a backup: events that were erased after {until} may be shown until this node syncs \
                 with a member"
            )
        }));
        warnings.extend(Some(self.queries.cold_storage.warning()).filter(|text| !text.is_empty()));
        let damage = self.shared.damage.lock().clone();
        if !damage.is_empty() && !self.shared.health.kinds().contains(&MemberProblem::Damaged) {
            warnings.push(format!("a query skipped damaged data: {damage}; see `vigil audit verify`"));
        }
        warnings.extend(self.shared.health.status().into_iter().map(|problem| problem.detail));
        warnings.extend(self.settings_problem());
        if self.shared.needs_restart.load(Ordering::Relaxed) {
            warnings.push(crate::inputs::NEEDS_RESTART.to_owned());
        }
        warnings.extend(crate::os::open_files::warning());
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
            disk_bytes: self.shared.disk_usage.measure(&self.settings.data_dir),
            max_disk: self.settings.storage.max_disk,
            sync: match self.settings.storage.sync {
                Sync::Always => "always",
                Sync::Interval => "interval",
            }
            .to_owned(),
            encryption: self.shared.encryption.text(),
            cut: self.recovered.cut.iter().map(|(log, seq, why)| format!("block {seq} of {log}: {why}")).collect(),
        }
    }

    pub(crate) fn index_status(&self) -> IndexStatus {
        IndexStatus {
            local_seq: self.shared.indexed.load(Ordering::Relaxed),
            lag_bytes: self.buffer.bytes(),
            rebuilds: self.shared.rebuilds.load(Ordering::Relaxed),
            partitions: self.shared.partitions.load(Ordering::Relaxed),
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
}
