//! The access subsystem: tokens, accounts, and the warning about secrets in audit events.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use vigil_backend::{Access, Boxed, ClusterFailure, SecurityStatus, Status, TokenBackend, TokenRequest, TokenStatus};
use vigil_settings::{Settings, Tls};

use super::accounts::Accounts;
use super::free_access::{EndOnCredentials, FreeAccess};
use super::leaked_secrets;
use super::offline::{OfflineLimit, OfflineWatch};
use super::tokens::Tokens;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::worker::Plan;
use crate::crdt::retention::RetentionTracker;
use crate::node::briefing::Briefing;

#[derive(Clone)]
pub(crate) struct AccessService {
    pub(super) tokens: Arc<Tokens>,
    pub(crate) accounts: Arc<Accounts>,
    /// Number of audit events that contain token secrets.
    pub(crate) leaks: Arc<AtomicU64>,
    offline_limit: Option<Arc<OfflineLimit>>,
    /// The part that is fixed at the start.
    security: SecurityStatus,
}

impl AccessService {
    pub(crate) fn new(
        foundation: &Foundation,
        retention: Arc<RetentionTracker>,
        briefing: Arc<Briefing>,
    ) -> AccessService {
        let Foundation { members, admin, settings, rows, .. } = foundation;
        let free_access = Arc::new(FreeAccess::open(foundation));
        AccessService {
            tokens: Arc::new(Tokens {
                members: members.clone(),
                admin: admin.clone(),
                free_access,
                rows: foundation.rows.clone(),
                used: Default::default(),
            }),
            accounts: Accounts::new(foundation, retention, briefing),
            leaks: Arc::default(),
            offline_limit: settings.max_offline.map(|limit| Arc::new(OfflineLimit::new(rows.clone(), limit))),
            security: security_of(settings),
        }
    }

    /// Returns what the settings and the credentials say about hardening.
    pub(crate) fn security(&self) -> SecurityStatus {
        SecurityStatus { requires_credentials: self.tokens.any(), ..self.security.clone() }
    }

    /// Whether the node has been unable to check credentials for longer than `accounts.max_offline`.
    pub(crate) fn is_offline_too_long(&self) -> bool {
        self.offline_limit.as_ref().is_some_and(|limit| limit.is_exceeded())
    }
}

fn security_of(settings: &Settings) -> SecurityStatus {
    SecurityStatus {
        loopback: settings.http.ip().is_loopback(),
        tls: settings.tls != Tls::Off,
        public_url: settings.public_url.as_ref().map(ToString::to_string),
        second_factor_required: settings.second_factor_required,
        max_offline_s: settings.max_offline.map(|limit| limit.as_secs()),
        runs_as_root: rustix::process::geteuid().is_root(),
        encrypted: settings.storage.keys.key.is_some(),
        accepts_fleet_settings: settings.fleet.enabled,
        ..SecurityStatus::default()
    }
}

impl Subsystem for AccessService {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        self.accounts.start(tasks);
        let plan = Plan::new("free-access").wake_on(tasks.control_changes());
        tasks.worker(plan, EndOnCredentials(self.tokens.free_access.clone()));
        if let Some(limit) = self.offline_limit.clone() {
            tasks.worker(Plan::new("offline-limit"), OfflineWatch { limit, was_exceeded: false });
        }
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.sessions = self.accounts.status();
        let leaks = self.leaks.load(Ordering::Relaxed);
        if leaks > 0 {
            status.warnings.push(leaked_secrets::warning(leaks));
        }
    }
}

impl TokenBackend for AccessService {
    fn create_token(&self, request: TokenRequest, _: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>> {
        let tokens = self.tokens.clone();
        Box::pin(async move { tokens.create(request).await })
    }

    fn tokens(&self) -> Vec<TokenStatus> {
        self.tokens.list()
    }

    fn revoke_token(&self, token: String, _: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>> {
        let tokens = self.tokens.clone();
        Box::pin(async move { tokens.revoke(&token).await })
    }

    fn access(&self, secret: &str) -> Option<Access> {
        self.tokens.access(secret)
    }

    fn has_tokens(&self) -> bool {
        self.tokens.any()
    }

    fn member_with_literal_filters(&self) -> Option<String> {
        self.tokens.rows.members_with_literal_filters().first().map(|member| self.tokens.members.name(member))
    }

    fn filter_to_store(&self, written: &str) -> Result<String, ClusterFailure> {
        self.tokens.filter_to_store(written)
    }

    fn withholds_audit_log(&self) -> bool {
        self.tokens.withholds_audit_log()
    }
}
