//! Request and response types for access tokens, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_crdt::control::{Role, Scope};
use vigil_crdt::limits::{NAME_BYTES_MAX, TOKEN_FILTER_BYTES_MAX};
use vigil_model::{Class, ClassSet, Timestamp};
use vigil_query::Permission;
use vigil_query::common::possible_difference;

use crate::access::{INGESTED_CLASSES, READER_CLASSES};
use crate::open_enum::open_enum;
use crate::{Access, Boxed, ClassName, ClusterFailure, FailureKind, RoleName};

/// Maximum lifetime of a token.
const EXPIRY_SECONDS_MAX: u64 = 100 * 366 * 86_400;

const ROLES: &str = "reader, writer, operator or admin";

const CLASSES: &str = "control, audit, findings, logs, metrics or traces; leave it out for those of the role";

/// Request of `POST /v1/tokens`, validated by [`TokenRequest::read`].
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TokenRequest {
    /// The token's name.
    pub name: String,
    /// The role that it grants.
    pub role: RoleName,
    /// Validity in seconds. If absent, the token never expires.
    #[serde(default)]
    pub for_s: Option<u64>,
    /// Classes that the token may query and write. By default it writes all, and queries all except `control` and, for a
    /// reader of a new cluster, `audit`. With a filter it queries only `logs` by default, because a filter such as
    /// `NOT team:red` would match every audit event.
    #[serde(default)]
    #[schemars(with = "Option<Vec<ClassName>>")]
    pub classes: Option<Vec<String>>,
    /// VQL filter without pipes, applied to each of the token's queries. Relative times such as `_time:7d` are
    /// evaluated on each request.
    #[serde(default)]
    pub filter: String,
}

/// A token as listed. The secret is shown only once, on creation.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct TokenStatus {
    /// The token's id.
    pub id: String,
    /// The token's name.
    pub name: String,
    /// The role that it grants.
    pub role: RoleName,
    /// Classes that it may query.
    pub classes: Vec<String>,
    /// Classes that it may write. Earlier releases do not say.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub writable: Option<Vec<String>>,
    /// Filter applied to each of its queries.
    pub filter: String,
    /// Whether the filter also limits the events that the token may write.
    #[serde(default)]
    pub limits_writes: bool,
    /// Creation time, RFC 3339.
    pub created: String,
    /// Expiry time, RFC 3339.
    pub expires: Option<String>,
    /// When it was last used on this node, RFC 3339.
    pub last_used: Option<String>,
    pub state: TokenState,
    /// Present if the scope may be wider or narrower than intended.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub warning: Option<String>,
    /// The secret. Only present in the response to its creation.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub secret: Option<String>,
}

impl TokenStatus {
    /// Returns the names of the classes that a token may write.
    pub fn writable_by(role: Role, scope: &Scope) -> Vec<String> {
        let classes = if role == Role::Reader { ClassSet::NONE } else { scope.writable.unwrap_or(INGESTED_CLASSES) };
        classes.iter().map(|class| class.name().to_owned()).collect()
    }
}

open_enum! {
    /// Whether a token is accepted.
    pub enum TokenState {
        Good = "good",
        Expired = "expired",
        Revoked = "revoked",
    }
}

/// A parsed and validated [`TokenRequest`].
#[derive(Clone, Debug, PartialEq)]
pub struct TokenOrder {
    pub name: String,
    pub role: Role,
    /// The classes and filter that it is limited to.
    pub scope: Scope,
    /// Expiry time, if any.
    pub expires: Option<Timestamp>,
}

impl TokenOrder {
    /// Takes the audit log from a reader for whom no classes were named.
    pub fn withhold_audit_log(&mut self) {
        if self.role == Role::Reader && !self.scope.named {
            self.scope.classes = READER_CLASSES;
            self.scope.named = true;
        }
    }
}

impl TokenRequest {
    /// Parses and validates the request. Its lifetime counts from `now`.
    pub fn read(&self, now: Timestamp) -> Result<TokenOrder, ClusterFailure> {
        let role = Role::parse(self.role.as_str())
            .ok_or_else(|| wrong("role", format!("`{}` is not a valid role", self.role), ROLES))?;
        let order = TokenOrder { name: self.name()?, role, scope: self.scope(role, now)?, expires: self.expires(now)? };
        if role == Role::Admin && (order.scope.classes != Scope::default().classes || !order.scope.filter.is_empty()) {
            let hint = "leave classes and filter out, or make it an operator";
            return Err(wrong("scope", "an admin can make any token, so a scope would not limit it".to_owned(), hint));
        }
        Ok(order)
    }

    fn name(&self) -> Result<String, ClusterFailure> {
        // The same rule as for all names in the control log.
        let good = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
        match (1..=NAME_BYTES_MAX).contains(&self.name.len()) && self.name.bytes().all(good) {
            true => Ok(self.name.clone()),
            false => Err(wrong(
                "name",
                format!("`{}` is not a valid name", self.name),
                "1 to 63 ASCII letters, digits, `-`, `_` or `.`",
            )),
        }
    }

    fn scope(&self, role: Role, now: Timestamp) -> Result<Scope, ClusterFailure> {
        let filter = self.filter.trim().to_owned();
        let (classes, named) = match &self.classes {
            Some(names) => (classes(names)?, true),
            None if filter.is_empty() => (Scope::default().classes, false),
            // Matches `Scope::visible`, and is explicit so that nodes of earlier releases apply it too.
            None => (ClassSet::one(Class::Logs), true),
        };
        if filter.len() > TOKEN_FILTER_BYTES_MAX {
            let message = format!("the filter has {} bytes, at most {TOKEN_FILTER_BYTES_MAX}", filter.len());
            return Err(wrong("filter", message, "shorten it"));
        }
        Permission::new(classes, &filter, now).map_err(|error| {
            wrong("filter", error.render(&filter), "a filter is the part of a query before the first `|`")
        })?;
        if vigil_query::parse_stored(&filter, now).is_ok_and(|query| query.filter.tests_site()) {
            return Err(wrong(
                "filter",
                "`_site` is not part of an event".to_owned(),
                "test a field that the site adds; literal(_site) is a stored field of that name",
            ));
        }
        let limits_writes = role != Role::Reader && !filter.is_empty();
        // A filter alone narrows reading to logs, but an agent with one also sends its metrics and spans.
        let writable = if self.classes.is_some() { classes.common(INGESTED_CLASSES) } else { INGESTED_CLASSES };
        Ok(Scope { classes, named, filter, limits_writes, writable: Some(writable) })
    }

    fn expires(&self, now: Timestamp) -> Result<Option<Timestamp>, ClusterFailure> {
        let Some(seconds) = self.for_s else { return Ok(None) };
        let nanos = i64::try_from(seconds).ok().and_then(|seconds| seconds.checked_mul(1_000_000_000));
        let until = nanos.and_then(|nanos| now.0.checked_add(nanos));
        match until {
            Some(until) if (1..=EXPIRY_SECONDS_MAX).contains(&seconds) => Ok(Some(Timestamp(until))),
            _ => Err(wrong(
                "for_s",
                format!("{seconds} s is not a valid lifetime"),
                "from 1 s to 100 years, or leave it out",
            )),
        }
    }
}

/// Returns a warning if the scope may not do what its creator expects.
pub fn scope_warning(role: Role, scope: &Scope, now: Timestamp) -> Option<String> {
    let writes_anything = role != Role::Reader && !scope.filter.is_empty() && !scope.limits_writes;
    let unenforced = writes_anything.then(|| {
        let what = "it was created by an earlier release, so its filter does not limit what it writes";
        format!("{what}; the filter of a new token does")
    });
    let reading = if role == Role::Writer { meaning_warning(scope) } else { reading_warning(scope, now) };
    joined([unenforced, class_warning(role, scope), reading])
}

/// Returns a warning if a token writes other classes than its creator expects.
fn class_warning(role: Role, scope: &Scope) -> Option<String> {
    let unlisted: Vec<&str> = INGESTED_CLASSES.without(scope.classes).iter().map(Class::name).collect();
    // These are the classes of a filter alone, with which a new token writes the others too.
    let has_only_filter = !scope.filter.is_empty() && scope.classes == ClassSet::one(Class::Logs);
    match (role, scope.writable) {
        (Role::Writer | Role::Operator, None) if !unlisted.is_empty() && !has_only_filter => Some(format!(
            "it was created by an earlier release, so it can also write {}; `--class` limits what a new token writes",
            unlisted.join(", ")
        )),
        (Role::Writer, Some(writable)) if writable.is_empty() => {
            Some("it can write nothing, because clients send only logs, metrics and traces".to_owned())
        }
        _ => None,
    }
}

/// Returns a warning if the scope may show other events than its creator expects.
pub(crate) fn reading_warning(scope: &Scope, now: Timestamp) -> Option<String> {
    let narrowed = (scope.visible() != scope.classes).then(|| {
        let what = "it has a filter and no classes were named, so it sees log events alone";
        format!("{what}; recreate it with `--class logs,audit,findings` if it is to see others")
    });
    let only_excludes = Permission::new(scope.classes, &scope.filter, now).is_ok_and(|it| it.only_excludes());
    let excluding = only_excludes.then(|| {
        let what = "its filter says only what it must not see";
        format!("{what}, so it sees every event that lacks these fields; say what it may see, such as `team:=blue`")
    });
    joined([narrowed, excluding, meaning_warning(scope)])
}

/// Returns a warning if the filter is of an earlier release, and means something else than in a search.
fn meaning_warning(scope: &Scope) -> Option<String> {
    let difference = possible_difference(&scope.filter)?;
    Some(format!("in its filter {difference}; once all members are upgraded, save it as search(…) to change that"))
}

fn joined(warnings: impl IntoIterator<Item = Option<String>>) -> Option<String> {
    let warnings: Vec<String> = warnings.into_iter().flatten().collect();
    (!warnings.is_empty()).then(|| warnings.join(". Also, "))
}

fn classes(names: &[String]) -> Result<ClassSet, ClusterFailure> {
    let read =
        |name: &String| name.parse::<Class>().map_err(|error| wrong("classes", format!("`{name}`: {error}"), CLASSES));
    let classes = names.iter().map(read).collect::<Result<ClassSet, _>>()?;
    if classes.is_empty() { Err(wrong("classes", "none is named".to_owned(), CLASSES)) } else { Ok(classes) }
}

fn wrong(what: &str, message: String, hint: &str) -> ClusterFailure {
    ClusterFailure { code: format!("bad_{what}"), kind: FailureKind::Invalid, message, hint: hint.to_owned() }
}

/// Manages and checks API tokens.
pub trait TokenBackend: Send + Sync {
    /// Creates a token. Only this result contains the secret.
    fn create_token(&self, request: TokenRequest, by: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>>;

    /// Returns the text in which to store the new filter of a token or grant, so that it means the same on all members.
    fn filter_to_store(&self, written: &str) -> Result<String, ClusterFailure>;

    /// Returns the name of a member whose release gives filters their earlier meaning.
    fn member_with_literal_filters(&self) -> Option<String>;

    /// Returns all tokens, without secrets.
    fn tokens(&self) -> Vec<TokenStatus>;

    /// Revokes a token (by id or name).
    fn revoke_token(&self, token: String, by: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>>;

    /// Returns the access of the token with this secret, or `None` if it is unknown, expired or revoked.
    fn access(&self, secret: &str) -> Option<Access>;

    /// Returns whether any token or user was ever created. Until then loopback needs no credentials.
    fn has_tokens(&self) -> bool;

    /// Returns whether a new reader sees the audit log only if that class is named. Clusters of earlier releases keep
    /// their default, which includes it.
    fn withholds_audit_log(&self) -> bool;
}
