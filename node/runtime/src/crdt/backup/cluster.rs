//! Backs up all members at once, and verifies their newest backups as a set.
//!
//! A call names no path and deletes nothing. Each member uses the directory that its own settings name.

use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use vigil_backend::{BackupRequest, BackupSet, BackupSetTask};
use vigil_backup::{Contribution, Manifest, Verifier, judge_set};
use vigil_model::NodeId;

use super::create::BackupRun;
use super::service::BackupService;
use crate::base::calls::{CallError, Kind};
use crate::base::task::blocking;
use crate::base::wait::Attempts;

/// The request is empty, and the reply is a [`Report`] in JSON.
const MAKE: Kind = "backup-make/1";
/// The same.
const VERIFY: Kind = "backup-verify/1";
/// How often to look whether another backup has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// What a member says about its backup.
#[derive(Serialize, Deserialize)]
struct Report {
    path: Option<String>,
    /// Without the list of files. An error is the reason why the backup is of no use.
    manifest: Result<Manifest, String>,
}

impl Report {
    fn none(why: impl ToString) -> Report {
        Report { path: None, manifest: Err(why.to_string()) }
    }
}

fn kind(task: BackupSetTask) -> Kind {
    match task {
        BackupSetTask::Make => MAKE,
        BackupSetTask::Verify => VERIFY,
    }
}

impl BackupService {
    /// Answers the members that ask.
    pub(super) fn serve_members(&self) {
        for task in [BackupSetTask::Make, BackupSetTask::Verify] {
            let service = self.clone();
            self.calls.register(kind(task), move |call| {
                let service = service.clone();
                async move {
                    tracing::info!(member = %call.caller, ?task, "a member asks about this node's backup");
                    let report = service.do_own_part(task).await;
                    call.replies.send(serde_json::to_vec(&report).expect("plain data")).await
                }
            });
        }
    }

    /// Lets all members do a task at the same time, and judges their backups together.
    pub(super) async fn work_on_set(&self, task: BackupSetTask) -> BackupSet {
        let members: Vec<NodeId> = self.members.snapshot().active_members().copied().collect();
        let contribution = |member: NodeId| async move {
            let Report { path, manifest } = match member == self.members.me() {
                true => self.clone().do_own_part(task).await,
                false => self.ask(member, task).await.unwrap_or_else(|error| Report::none(format!("it {error}"))),
            };
            Contribution { node: member.to_string(), name: self.members.name(&member), path, manifest }
        };
        judge_set(&join_all(members.into_iter().map(contribution)).await)
    }

    /// A backup may take hours, so only the loss of the link ends the wait.
    async fn ask(&self, member: NodeId, task: BackupSetTask) -> Result<Report, CallError> {
        let reply = self.calls.call(member, kind(task), &[]).await?.only_reply().await?;
        let report: Report = serde_json::from_slice(&reply).map_err(|error| CallError::Malformed(error.to_string()))?;
        if report.manifest.as_ref().is_ok_and(|manifest| manifest.node != member.to_string()) {
            return Err(CallError::Malformed("the backup of another node".to_owned()));
        }
        Ok(report)
    }

    async fn do_own_part(self, task: BackupSetTask) -> Report {
        let Some(directory) = self.schedule.as_ref().map(|schedule| schedule.to.clone()) else {
            return Report::none("backup.to is not set on it");
        };
        // A backup made earlier could hold events that were erased while this node was away.
        self.shared.startup_barrier.wait().await;
        Attempts::every(POLL_INTERVAL).until(|| self.running.lock().is_none()).await;
        let work = move || match task {
            BackupSetTask::Make => self.make_in(&directory),
            BackupSetTask::Verify => self.verify_newest_in(&directory),
        };
        let mut report = blocking(work).await.unwrap_or_else(Report::none);
        if let Ok(manifest) = &mut report.manifest {
            manifest.files.clear();
        }
        report
    }

    fn make_in(&self, directory: &Path) -> Report {
        let request = BackupRequest { path: directory.display().to_string(), with_identity: false, keep: None };
        let done = match (BackupRun { service: self }).run(&request) {
            Ok(done) => done,
            Err(failure) => return Report::none(failure.message),
        };
        let manifest = match done.warning {
            Some(warning) => Err(warning),
            None => self.stores.open(done.path.as_ref()).and_then(|it| it.manifest).map_err(|error| error.to_string()),
        };
        Report { path: Some(done.path), manifest }
    }

    fn verify_newest_in(&self, directory: &Path) -> Report {
        let backups = match self.stores.list(directory) {
            Ok(backups) => backups,
            Err(error) => return Report::none(error),
        };
        // Members may share a directory.
        let me = self.members.me().to_string();
        let readable = backups.iter().filter_map(|backup| Some((backup, backup.manifest.as_ref().ok()?)));
        let Some((backup, manifest)) = readable.rev().find(|(_, manifest)| manifest.node == me) else {
            return Report::none(format!("it has no backup in {}", directory.display()));
        };
        let path = &backup.path;
        let verdict = match Verifier::default().verify(backup, manifest, |_| ()) {
            Ok(damaged) => {
                if let Err(error) = backup.note_verified(&damaged) {
                    tracing::warn!(%error, path = %path.display(), "cannot record the result of verifying a backup");
                }
                damaged.first().map_or(Ok(manifest.clone()), |damage| Err(format!("its backup is damaged, {damage}")))
            }
            Err(error) => Err(error.to_string()),
        };
        Report { path: Some(path.display().to_string()), manifest: verdict }
    }
}
