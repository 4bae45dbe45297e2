//! Creates the administrator and the tokens that the `bootstrap` settings name, before the node serves.
//!
//! Only the founder does, so that replicas with the same settings do not each make their own. The control log remembers
//! erased users and revoked tokens, so nothing is created twice.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use vigil_api::FirstAdminError;
use vigil_backend::{Backend, ClusterFailure, TOKEN_PREFIX, TokenOrder, TokenRequest, token_hash};
use vigil_crdt::control::Role;
use vigil_data_dir::{CLOSED_FILE, write_private};
use vigil_settings::{BootstrapSettings, Settings};

use super::accounts;
use super::service::AccessService;
use super::tokens::Tokens;
use crate::base::clock;
use crate::base::cluster::identity;
use crate::base::error::RunError;
use crate::base::os::files::read_secrets;
use crate::base::subsystem::Foundation;
use crate::gossip::membership::join::supervision::await_admission;
use crate::gossip::membership::service::Membership;

/// Allowed length of a token's secret, without the optional prefix.
const SECRET_CHARS: std::ops::RangeInclusive<usize> = 32..=256;
/// How long a durable record may take to come into effect.
const SHOW_TIMEOUT: Duration = Duration::from_secs(30);

/// Why the first credentials cannot be created.
#[derive(Debug, thiserror::Error)]
pub enum BootstrapError {
    #[error("no one could manage the cluster: set bootstrap.admin, or list a token with the role admin")]
    NoAdmin,
    #[error("{path}: {source}")]
    Unreadable { path: PathBuf, source: io::Error },
    #[error("{path}: {source}")]
    TokensFile { path: PathBuf, source: InvalidLine },
    #[error("bootstrap.admin: {0}")]
    Admin(#[from] FirstAdminError),
    #[error("token {name}: {source}")]
    Token { name: String, source: ClusterFailure },
    #[error("token {name} does not take effect")]
    TokenTimeout { name: String },
}

impl From<BootstrapError> for RunError {
    fn from(error: BootstrapError) -> RunError {
        RunError::Bootstrap(error.into())
    }
}

/// A mistake in the tokens file. It quotes nothing, because any word may be a misplaced secret.
#[derive(Debug, thiserror::Error)]
#[error("line {number}: {source}")]
pub struct InvalidLine {
    number: usize,
    source: LineError,
}

#[derive(Debug, thiserror::Error)]
enum LineError {
    #[error("expected NAME ROLE SECRET")]
    Words,
    #[error("a secret has {} to {} letters and digits", SECRET_CHARS.start(), SECRET_CHARS.end())]
    Secret,
    /// Only the refusal's hint is retained, because its message quotes the word.
    #[error("expected {hint}")]
    NameOrRole { hint: String },
    #[error("an earlier line has the same name or secret")]
    Duplicate,
}

/// A line of the tokens file.
struct WantedToken {
    order: TokenOrder,
    secret: String,
}

/// Returns whether the settings name any credentials.
pub(crate) fn is_asked_for(settings: &BootstrapSettings) -> bool {
    settings.admin.is_some() || settings.tokens_file.is_some()
}

/// Returns whether `bootstrap.closed` applies. An older data directory is exempt, because the senders of a container
/// without credentials would otherwise be refused after an upgrade of its image.
pub(crate) fn is_closed(settings: &Settings, is_store_empty: bool) -> Result<bool, RunError> {
    if !settings.bootstrap.closed {
        return Ok(false);
    }
    let mark = settings.data_dir.join(CLOSED_FILE);
    if is_store_empty {
        write_private(&mark, "")?;
    }
    mark.try_exists().map_err(|error| RunError::file("read", &mark, error))
}

/// Creates what the cluster never had. Resolves once it is in effect.
pub(crate) async fn apply(
    foundation: &Foundation,
    access: &AccessService,
    membership: &Membership,
    backend: &Arc<dyn Backend>,
) -> Result<(), RunError> {
    let Foundation { settings, identity: this_node, members, shared, .. } = foundation;
    let service = &*access.tokens;
    if !is_asked_for(&settings.bootstrap) {
        return Ok(());
    }
    // A node that has left keeps the cluster's events, but no longer knows which credentials were revoked.
    if identity::has_left(&settings.data_dir)? {
        tracing::warn!("`bootstrap` settings have no effect on a node that has left a cluster");
        return Ok(());
    }
    // A founder that was restored may not know yet what the other members have seen since.
    let may_be_stale = shared.restored.known_until().is_some() && members.snapshot().authors().len() > 1;
    if this_node.home.is_joined() || may_be_stale {
        tokio::spawn(warn_of_missing(settings.bootstrap.clone(), access.tokens.clone(), membership.clone()));
        return Ok(());
    }
    create(&settings.bootstrap, service, backend).await.map_err(RunError::from)
}

/// On a node that creates nothing, names the credentials that the cluster lacks, once the node knows those that it has.
async fn warn_of_missing(settings: BootstrapSettings, service: Arc<Tokens>, membership: Membership) {
    await_admission(membership).await;
    if !service.any() {
        tracing::warn!("the cluster has no user or token: `bootstrap` settings take effect only on its founder");
        return;
    }
    // Only the founder needs the file, and reports its mistakes.
    let Some(Ok(text)) = settings.tokens_file.as_deref().map(read_secrets) else { return };
    let control = service.members.snapshot();
    for WantedToken { order, secret } in parse_tokens(&text).unwrap_or_default() {
        if control.token_by_hash(&token_hash(&secret)).is_none() {
            tracing::warn!(
                name = order.name,
                "bootstrap.tokens_file: this token does not exist; only the founder \
                creates it, at its next start; if the founder has lost its data, use `vigil token create`"
            );
        }
    }
}

async fn create(
    settings: &BootstrapSettings,
    service: &Tokens,
    backend: &Arc<dyn Backend>,
) -> Result<(), BootstrapError> {
    let tokens = match &settings.tokens_file {
        Some(path) => read_tokens(path, service)?,
        None => Vec::new(),
    };
    let names_an_admin = settings.admin.is_some() || tokens.iter().any(|token| token.order.role == Role::Admin);
    if !names_an_admin && !service.any() {
        return Err(BootstrapError::NoAdmin);
    }
    // The administrator comes first: a weak password must not leave a cluster that has only a reader's token.
    if let Some((name, password_file)) = &settings.admin
        && !accounts::exist(&service.members.snapshot())
    {
        create_admin(name, password_file, service, backend).await?;
    }
    let (admins, others): (Vec<_>, Vec<_>) = tokens.into_iter().partition(|token| token.order.role == Role::Admin);
    for token in admins.into_iter().chain(others) {
        create_token(token, service).await?;
    }
    Ok(())
}

async fn create_admin(
    name: &str,
    password_file: &Path,
    service: &Tokens,
    backend: &Arc<dyn Backend>,
) -> Result<(), BootstrapError> {
    let unreadable = |source| BootstrapError::Unreadable { path: password_file.to_owned(), source };
    let text = read_secrets(password_file).map_err(unreadable)?;
    let password = text.trim_end_matches(['\r', '\n']);
    let id = vigil_api::create_first_admin(backend, name, password).await?.to_string();
    tracing::info!("created the administrator of bootstrap.admin");
    service.admin.audit("user.setup", &[("user.name", "bootstrap"), ("user.target.id", &id)]).await;
    Ok(())
}

async fn create_token(WantedToken { order, secret }: WantedToken, service: &Tokens) -> Result<(), BootstrapError> {
    let hash = token_hash(&secret);
    let name = order.name.clone();
    let role = order.role.name();
    let is_known = || service.members.snapshot().token_by_hash(&hash).is_some();
    if is_known() {
        return Ok(());
    }
    if service.members.snapshot().tokens().values().any(|token| token.name == name) {
        tracing::warn!(name, "bootstrap.tokens_file: this name was used with another secret, so the line is ignored");
        return Ok(());
    }
    let mut changes = service.members.changes();
    let created = service.create_with(order, secret).await;
    created.map_err(|source| BootstrapError::Token { name: name.clone(), source })?;
    let in_effect = async { while !is_known() && changes.changed().await.is_ok() {} };
    if tokio::time::timeout(SHOW_TIMEOUT, in_effect).await.is_err() {
        return Err(BootstrapError::TokenTimeout { name });
    }
    tracing::info!(name, role, "created a token of bootstrap.tokens_file");
    service
        .admin
        .audit("token.create", &[("user.name", "bootstrap"), ("token.name", &name), ("token.role", role)])
        .await;
    Ok(())
}

fn read_tokens(path: &Path, service: &Tokens) -> Result<Vec<WantedToken>, BootstrapError> {
    match read_secrets(path) {
        Ok(text) => parse_tokens(&text).map_err(|source| BootstrapError::TokensFile { path: path.to_owned(), source }),
        // An operator may delete the secrets once they have done their work.
        Err(error) if error.kind() == ErrorKind::NotFound && service.any() => {
            tracing::warn!(path = %path.display(), "bootstrap.tokens_file does not exist; no token is added");
            Ok(Vec::new())
        }
        Err(source) => Err(BootstrapError::Unreadable { path: path.to_owned(), source }),
    }
}

fn parse_tokens(text: &str) -> Result<Vec<WantedToken>, InvalidLine> {
    let mut tokens: Vec<WantedToken> = Vec::new();
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let token = parse_token(line).map_err(|source| InvalidLine { number, source })?;
        if tokens.iter().any(|earlier| earlier.order.name == token.order.name || earlier.secret == token.secret) {
            return Err(InvalidLine { number, source: LineError::Duplicate });
        }
        tokens.push(token);
    }
    Ok(tokens)
}

fn parse_token(line: &str) -> Result<WantedToken, LineError> {
    let [name, role, secret] = line.split_whitespace().collect::<Vec<_>>()[..] else {
        return Err(LineError::Words);
    };
    let random_part = secret.strip_prefix(TOKEN_PREFIX).unwrap_or(secret);
    if !SECRET_CHARS.contains(&random_part.len()) || !random_part.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return Err(LineError::Secret);
    }
    let request =
        TokenRequest { name: name.to_owned(), role: role.into(), for_s: None, classes: None, filter: String::new() };
    let order = request.read(clock::now()).map_err(|failure| LineError::NameOrRole { hint: failure.hint })?;
    Ok(WantedToken { order, secret: secret.to_owned() })
}
