//! The lake as a subsystem: its thread, status, metrics and requests.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use vigil_backend::{
    Boxed, ClusterFailure, FailureKind, LakeBackend, LakeStatus, LakeTable, Metrics, OtherTable, Status, fail,
};
use vigil_crdt::control::{Op, TableStep};

use super::worker::Worker;
use super::{Lake, Summary};
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::task::{blocking, flat};

#[derive(Clone)]
pub(crate) struct LakeSubsystem(pub(crate) Arc<Lake>);

impl Subsystem for LakeSubsystem {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        if self.0.is_on() {
            Worker::start(self.0.clone(), tasks);
        }
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        let problem = self.0.tracker.problem.lock();
        if !problem.is_empty() {
            status.warnings.push(format!("lake: {problem}; events stay on this disk until they are exported"));
        }
    }

    fn metrics(&self, metrics: &mut Metrics) {
        if !self.0.is_on() {
            return;
        }
        let tracker = &self.0.tracker;
        for (class, summary) in &*tracker.summaries.lock() {
            let labels = &[("class", class.name())];
            metrics.labelled_gauge("vigil_lake_events", "Rows in a table of the lake.", labels, summary.events);
            metrics.labelled_gauge("vigil_lake_files", "Data files of a table of the lake.", labels, summary.files);
            metrics.labelled_gauge("vigil_lake_bytes", "Total size of those files.", labels, summary.bytes);
        }
        for (class, gaps) in &*tracker.gaps.lock() {
            let help = "Unexpired blocks that are neither in the lake nor on this node.";
            let blocks: u64 = gaps.iter().map(|gap| gap.blocks).sum();
            metrics.labelled_gauge("vigil_lake_gap_blocks", help, &[("class", class.name())], blocks);
        }
        let seconds = tracker.exported_at.lock().map_or(0, |time| time.millis().max(0).cast_unsigned() / 1_000);
        let help = "When the last successful export to the lake began; 0 if there was none since the start.";
        metrics.gauge("vigil_lake_last_export_timestamp_seconds", help, seconds);
        let counters = [
            ("vigil_lake_exported_events_total", "Events that this node has exported.", &tracker.exported_events),
            (
                "vigil_lake_removed_events_total",
                "Erased and expired rows that it has removed.",
                &tracker.removed_events,
            ),
            ("vigil_lake_failures_total", "Failed attempts to update the lake.", &tracker.failures),
        ];
        for (name, help, counter) in counters {
            metrics.counter(name, help, counter.load(Ordering::Relaxed));
        }
    }
}

impl LakeBackend for LakeSubsystem {
    fn describe(&self) -> Boxed<'static, Result<LakeStatus, ClusterFailure>> {
        let lake = self.0.clone();
        Box::pin(async move { Ok(blocking(move || lake.describe()).await?) })
    }

    fn flush(&self) -> Boxed<'static, Result<LakeStatus, ClusterFailure>> {
        let lake = self.0.clone();
        Box::pin(async move {
            if !lake.is_on() {
                return Err(fail(FailureKind::Conflict, "no_lake", "this node exports to no lake", "set lake.to"));
            }
            lake.waiter.shared.startup_barrier.wait().await;
            let flush = move || match lake.pass(&lake.everything(), true) {
                Ok(()) => Ok(lake.describe()),
                Err(why) => Err(fail(FailureKind::Upstream, "not_exported", &why, "the node keeps trying by itself")),
            };
            flat(blocking(flush).await)
        })
    }

    fn forget(&self, table: String) -> Boxed<'static, Result<LakeStatus, ClusterFailure>> {
        let lake = self.0.clone();
        Box::pin(async move {
            if !lake.members.snapshot().tables().any(|(id, _)| id == table) {
                let why = format!("there is no table `{table}`");
                return Err(fail(FailureKind::NotFound, "unknown_table", &why, "see: vigil lake status"));
            }
            lake.admin.change(Op::Table { table, step: TableStep::Forget }).await?;
            lake.hurry();
            Ok(blocking(move || lake.describe()).await?)
        })
    }
}

impl Lake {
    fn describe(&self) -> LakeStatus {
        let control = self.members.snapshot();
        let to = &self.settings.location.to;
        let mut summaries = self.tracker.summaries.lock().clone();
        summaries.retain(|_, summary| !control.has_forgotten_table(&summary.id));
        let mut tables = Vec::new();
        for (class, Summary { id, version, files, bytes, events, .. }) in summaries {
            tables.push(LakeTable {
                id,
                class: class.to_string(),
                location: format!("{}/{class}", to.trim_end_matches('/')),
                version,
                files,
                bytes,
                events,
                waiting: if self.exports(class) { self.waiting_events(class) } else { 0 },
                gaps: self.tracker.gaps.lock().get(&class).cloned().unwrap_or_default(),
            });
        }
        let mut other_tables = Vec::new();
        for (id, table) in control.tables().filter(|(id, _)| tables.iter().all(|own| own.id != *id)) {
            let members = table.writers().filter(|(node, _)| control.active(node));
            other_tables.push(OtherTable {
                id: id.to_owned(),
                class: table.class().to_string(),
                to: table.writers().next().map(|(_, location)| location.to_owned()).unwrap_or_default(),
                writers: members.map(|(node, _)| self.members.name(node)).collect(),
            });
        }
        let problem = self.tracker.problem.lock().clone();
        let exported_at = self.tracker.exported_at.lock().map(|time| time.to_string());
        LakeStatus { to: to.clone(), problem, exported_at, tables, other_tables }
    }
}
