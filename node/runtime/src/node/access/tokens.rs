//! Creates, lists, revokes and authenticates tokens. Only the hash of a secret is ever stored.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_backend::{
    Access, ClusterFailure, FailureKind, TOKEN_PREFIX, TokenOrder, TokenRequest, TokenState, TokenStatus, fail,
    scope_warning, token_hash,
};
use vigil_crdt::control::{Op, Scope, Token, TokenId};
use vigil_encryption::random;
use vigil_model::Timestamp;
use vigil_query::common::{as_search, as_written, difference_from_search};

use super::free_access::FreeAccess;
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::task::blocking;
use crate::base::writing::admin::Admin;

/// The token service.
pub(crate) struct Tokens {
    pub(crate) members: Arc<Members>,
    pub(crate) admin: Admin,
    pub(super) free_access: Arc<FreeAccess>,
    pub(super) rows: Arc<PeerRows>,
    /// When this process last saw each token.
    pub(crate) used: Mutex<BTreeMap<TokenId, Timestamp>>,
}

impl Tokens {
    /// Creates a token. The secret appears only in the response.
    pub(crate) async fn create(&self, request: TokenRequest) -> Result<TokenStatus, ClusterFailure> {
        let order = request.read(clock::now())?;
        let bytes: [u8; 32] =
            random().map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?;
        let secret = format!("{TOKEN_PREFIX}{}", vigil_model::ClusterId(bytes));
        self.create_with(order, secret).await
    }

    /// Creates a token with a given secret.
    pub(super) async fn create_with(
        &self,
        mut order: TokenOrder,
        secret: String,
    ) -> Result<TokenStatus, ClusterFailure> {
        if self.withholds_audit_log() {
            order.withhold_audit_log();
        }
        order.scope.filter = self.filter_to_store(&order.scope.filter)?;
        let TokenOrder { name, role, scope, expires } = order;
        let hash = token_hash(&secret);
        let id = TokenId::of(&hash);
        let op = Op::CreateToken { id, hash, name: name.clone(), role, scope: scope.clone(), expires };
        self.admin.change(op).await?;
        // The token exists now, so its secret is returned whatever becomes of this. A worker repeats it.
        let free_access = self.free_access.clone();
        let _ = blocking(move || free_access.end()).await;
        // Built from the request, because the record may be applied a moment later.
        let by = self.members.me();
        let created = clock::now();
        let made = Token { id, hash, name, role, scope, created, by, expires, revoked: false };
        Ok(TokenStatus { secret: Some(secret), ..self.status(&made) })
    }

    /// An earlier release cannot read a filter with the meaning of a search. While a member runs one, a filter without
    /// common fields is stored in the form that it knows.
    pub(super) fn filter_to_store(&self, written: &str) -> Result<String, ClusterFailure> {
        let Some(older) = self.rows.members_with_literal_filters().pop() else { return Ok(as_search(written)) };
        let unreadable = written.contains("search(").then(|| "`search(…)` is invalid".to_owned());
        let Some(difference) = unreadable.or_else(|| difference_from_search(written)) else {
            return Ok(written.to_owned());
        };
        let message = format!("{} runs an earlier release, for which {difference}", self.members.name(&older));
        let hint = "upgrade it, or say which you mean, as in common(service):=shop or literal(service):=shop";
        Err(fail(FailureKind::Conflict, "outdated_members", &message, hint))
    }

    /// Returns all tokens, oldest first.
    pub(crate) fn list(&self) -> Vec<TokenStatus> {
        let snapshot = self.members.snapshot();
        let mut tokens: Vec<&Token> = snapshot.tokens().values().collect();
        tokens.sort_by_key(|token| (token.created, token.id));
        tokens.into_iter().map(|token| self.status(token)).collect()
    }

    fn status(&self, token: &Token) -> TokenStatus {
        let state = match (token.revoked, token.good_at(clock::now())) {
            (true, _) => TokenState::Revoked,
            (false, true) => TokenState::Good,
            (false, false) => TokenState::Expired,
        };
        TokenStatus {
            id: token.id.to_string(),
            name: token.name.clone(),
            role: token.role.into(),
            classes: token.scope.visible().iter().map(|class| class.name().to_owned()).collect(),
            writable: Some(TokenStatus::writable_by(token.role, &token.scope)),
            filter: as_written(&token.scope.filter),
            limits_writes: token.scope.limits_writes,
            created: token.created.to_string(),
            expires: token.expires.map(|at| at.to_string()),
            last_used: self.used.lock().get(&token.id).map(ToString::to_string),
            state,
            warning: scope_warning(token.role, &token.scope, clock::now()),
            secret: None,
        }
    }

    /// Revokes a token by id or name.
    pub(crate) async fn revoke(&self, text: &str) -> Result<TokenStatus, ClusterFailure> {
        let found = self.find(text)?;
        self.admin.change(Op::RevokeToken { id: found }).await?;
        let revoked = self.list().into_iter().find(|token| token.id == found.to_string());
        Ok(revoked.unwrap_or_default())
    }

    fn find(&self, text: &str) -> Result<TokenId, ClusterFailure> {
        let snapshot = self.members.snapshot();
        let fits = |token: &&Token| token.id.to_string() == text || (token.name == text && !token.revoked);
        let mut found = snapshot.tokens().values().filter(fits);
        match (found.next(), found.next()) {
            (Some(token), None) => Ok(token.id),
            (Some(_), Some(_)) => Err(fail(
                FailureKind::Conflict,
                "ambiguous",
                &format!("several tokens are called `{text}`"),
                "name one by its id: vigil token list",
            )),
            (None, _) => Err(fail(
                FailureKind::NotFound,
                "unknown_token",
                &format!("there is no token `{text}`"),
                "see: vigil token list",
            )),
        }
    }

    /// Returns the access that a secret currently grants.
    pub(crate) fn access(&self, secret: &str) -> Option<Access> {
        let snapshot = self.members.snapshot();
        let now = clock::now();
        let token = snapshot.token_by_hash(&token_hash(secret)).filter(|token| token.good_at(now))?;
        self.used.lock().insert(token.id, now);
        let scope = Scope { classes: token.scope.visible(), ..token.scope.clone() };
        Some(Access { token: Some(token.id), session: None, name: token.name.clone(), role: token.role, scope })
    }

    /// Returns whether any token or user was ever created, or may have been.
    pub(crate) fn any(&self) -> bool {
        !self.free_access.applies()
    }

    /// A cluster has the default of the release that made its first token, which the first user also comes with.
    pub(super) fn withholds_audit_log(&self) -> bool {
        let snapshot = self.members.snapshot();
        let first = snapshot.tokens().values().min_by_key(|token| (token.created, token.id));
        first.is_none_or(|token| !token.scope.is_of_earlier_release())
    }
}
