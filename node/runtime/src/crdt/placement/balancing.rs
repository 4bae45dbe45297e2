//! Collects what the members report about their disks, and writes the moves that even out their shares.
//!
//! The reports travel in calls, so nothing is recorded unless copies move. Of the members that can reach each other, the
//! first by key does this. If two do, the later record for an author wins, and handovers keep that safe.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use vigil_fate::Volumes;
use vigil_model::{Class, NodeId};
use vigil_node::{DiskUse, balancing_moves};
use vigil_settings::Settings;

use super::{DATA, PlacementService};
use crate::base::calls::{CallRefusal, Kind};
use crate::base::clock;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};
use crate::crdt::retention::FreeSpace;

/// The request is empty, and the reply is the member's latest [`Report`], if it has one yet.
const KIND: Kind = "disk-use/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(5);
/// Interval between two reports, and between two plans.
const BALANCE_EVERY: Duration = Duration::from_secs(15);

/// This node's disk and its limits.
pub(super) struct Disk {
    dir: PathBuf,
    /// `storage.max_disk`
    max_disk: Option<u64>,
    /// `storage.min_free`
    min_free: u64,
    volumes: Mutex<Volumes>,
    latest: Mutex<Option<Report>>,
}

/// A [`DiskUse`] as it is sent.
#[derive(Clone, Serialize, Deserialize)]
struct Report {
    used: u64,
    room: u64,
    stored: BTreeMap<(Class, NodeId), u64>,
}

impl Disk {
    pub(super) fn new(settings: &Settings) -> Disk {
        Disk {
            dir: settings.data_dir.clone(),
            max_disk: settings.storage.max_disk,
            min_free: settings.storage.min_free,
            volumes: Mutex::default(),
            latest: Mutex::default(),
        }
    }
}

impl PlacementService {
    pub(super) fn serve_disk_use(&self) {
        let disk = self.disk.clone();
        self.calls.register(KIND, move |call| {
            let reply = postcard::to_vec(&*disk.latest.lock());
            async move { call.replies.send(reply.map_err(|error| CallRefusal::Failed(error.to_string()))?).await }
        });
    }

    /// Whether `retention.free_disk` would soon delete what this node fetched again.
    pub(super) fn is_close_to_free_disk(&self) -> bool {
        let Some(rule) = self.retention.rules().free_disk else { return false };
        let space = FreeSpace::of(&self.disk.dir, Some(rule));
        space.is_some_and(|FreeSpace { free, required }| free < required.saturating_add(required / 2))
    }

    /// Returns `None` if the file system does not tell its free space. It may block.
    fn measure_disk(&self) -> Option<Report> {
        let Disk { dir, max_disk, min_free, volumes, .. } = &*self.disk;
        let stored = volumes.lock().measure(&*self.store, DATA);
        let used = self.shared.disk_usage.measure(dir, clock::now());
        let FreeSpace { free, required } = FreeSpace::of(dir, self.retention.rules().free_disk)?;
        let on_disk = free.saturating_sub(required.max(*min_free));
        let within_budget = max_disk.map_or(u64::MAX, |max| max.saturating_sub(used));
        Some(Report { used, room: on_disk.min(within_budget), stored })
    }

    async fn report_of(&self, member: NodeId) -> Option<Report> {
        if member == self.members.me() {
            return self.disk.latest.lock().clone();
        }
        self.calls.exchange::<Option<Report>>(member, KIND, &(), ANSWER_TIME_LIMIT).await.ok()?
    }

    /// Whether no full member before this one is able to balance.
    async fn is_first_to_balance(&self) -> bool {
        let me = self.members.me();
        let control = self.members.snapshot();
        let earlier: Vec<NodeId> = control.full_members().copied().filter(|member| *member < me).collect();
        for member in earlier {
            if self.report_of(member).await.is_some() {
                return false;
            }
        }
        control.is_full(&me)
    }

    async fn collect_reports(&self) -> BTreeMap<NodeId, DiskUse> {
        let control = self.members.snapshot();
        let members: Vec<NodeId> = control.active_members().copied().collect();
        let answers = join_all(members.iter().map(|member| self.report_of(*member))).await;
        let mut reports = BTreeMap::new();
        for (member, answer) in members.into_iter().zip(answers) {
            let Some(Report { used, room, stored }) = answer else { continue };
            // A restricted member's figures are not trusted. Its answer only shows that it follows moves.
            let report = if control.is_full(&member) { DiskUse { used, room, stored } } else { DiskUse::default() };
            reports.insert(member, report);
        }
        reports
    }
}

pub(super) struct Balancing(pub(super) PlacementService);

impl Worker for Balancing {
    async fn round(&mut self) -> Outcome {
        let service = &self.0;
        let has_rules = service.members.snapshot().placement_rules().next().is_some();
        if !has_rules {
            *service.disk.latest.lock() = None;
            return Ok(Next::OnChange);
        }
        let measuring = service.clone();
        let report = blocking(move || measuring.measure_disk()).await?;
        *service.disk.latest.lock() = report;

        if service.is_first_to_balance().await {
            let reports = service.collect_reports().await;
            let control = service.members.snapshot();
            for op in blocking(move || balancing_moves(&control, &reports)).await? {
                tracing::info!("evening out the members' shares: {}", op.describe());
                if let Err(failure) = service.admin.change(op).await {
                    tracing::debug!(?failure, "cannot record a move of copies; the next round plans anew");
                    break;
                }
            }
        }
        Ok(Next::After(BALANCE_EVERY))
    }
}
