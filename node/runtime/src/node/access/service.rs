//! The access subsystem: tokens, accounts, and the warning about secrets in audit events.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use vigil_backend::{Access, Boxed, ClusterFailure, Status, TokenBackend, TokenRequest, TokenStatus};

use super::accounts::Accounts;
use super::leaked_secrets;
use super::tokens::Tokens;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::crdt::retention::RetentionTracker;
use crate::node::briefing::Briefing;

#[derive(Clone)]
pub(crate) struct AccessService {
    pub(super) tokens: Arc<Tokens>,
    pub(crate) accounts: Arc<Accounts>,
    /// Number of audit events that contain token secrets.
    pub(crate) leaks: Arc<AtomicU64>,
}

impl AccessService {
    pub(crate) fn new(
        foundation: &Foundation,
        retention: Arc<RetentionTracker>,
        briefing: Arc<Briefing>,
    ) -> AccessService {
        let Foundation { members, admin, .. } = foundation;
        AccessService {
            tokens: Arc::new(Tokens { members: members.clone(), admin: admin.clone(), used: Default::default() }),
            accounts: Accounts::new(foundation, retention, briefing),
            leaks: Arc::default(),
        }
    }
}

impl Subsystem for AccessService {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        self.accounts.start(tasks);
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
}
