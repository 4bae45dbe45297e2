//! What handlers know of a caller: its connection, its [`Access`], and checks of its scope.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::extract::Request;
use axum::http::Extensions;
use vigil_backend::{Access, ClusterFailure, FailureKind, run_blocking};
use vigil_crdt::control::{Role, Scope};
use vigil_ingest::WriteFilter;
use vigil_model::{Class, ClassSet, Timestamp};
use vigil_query::{FieldTest, Filter, ParseError, Permission};
use vigil_respond::EXCERPT_ACTION;

use crate::app::App;
use crate::auth::session::USER_PREFIX;
use crate::http::failure::{Failure, refusal};

/// The fields in which audit events hold data of other classes: the labels and rows of a workflow's run, and the
/// plan and output of an action. Its target stays, because that is what an auditor asks about.
const FIELDS_WITH_COPIES: [&str; 2] = ["workflow.detail", "action.data"];

/// The endpoints of a request's connection. [`crate::serve`] adds it to the extensions of every request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Connection {
    /// The client's address.
    pub remote: SocketAddr,
    /// The local address that the client connected to.
    pub local: IpAddr,
}

/// Request extension that identifies the receiving socket, if it is not the node's primary one.
#[derive(Clone, Debug)]
pub(crate) struct Socket {
    /// Whether it is bound to loopback, see [`crate::HttpOptions::loopback`].
    pub(crate) loopback: bool,
    /// The source that owns the socket.
    pub(crate) source: Option<Arc<str>>,
}

impl Connection {
    /// Returns whether the client is on this machine.
    pub(crate) fn is_of_this_machine(&self) -> bool {
        let remote = self.remote.ip().to_canonical();
        remote.is_loopback() || remote == self.local.to_canonical()
    }
}

/// Returns what the caller may see. A scope that this version cannot parse permits nothing.
pub(crate) fn permission(access: &Access, now: Timestamp) -> Result<Permission, Failure> {
    let permission = Permission::new(access.scope.classes, &access.scope.filter, now);
    let mut permission = permission.map_err(|error| unreadable_scope(access, &error))?;
    if !access.sees_incidents() {
        for field in FIELDS_WITH_COPIES {
            permission = permission.hiding(Class::Audit, field);
        }
        let labels_of_incidents = Filter::field("event.action", FieldTest::Exact(EXCERPT_ACTION.to_owned()));
        permission = permission.withholding(Class::Findings, labels_of_incidents);
    }
    if sees_hold_filters(access) {
        return Ok(permission);
    }
    // A control record holds a filter or the key to it. The first release also wrote the filter to the audit log.
    let of_token = Filter::field("control.kind", FieldTest::Exact("token.create".to_owned()));
    let in_control = Filter::field("control.filter", FieldTest::Exists).and(of_token.negated());
    let in_audit = Filter::field("hold.filter", FieldTest::Exists);
    Ok(permission.withholding(Class::Control, in_control).withholding(Class::Audit, in_audit))
}

/// Whether the caller may see the filters of legal holds, which tell who is under investigation.
pub(crate) fn sees_hold_filters(access: &Access) -> bool {
    access.role == Role::Admin
}

/// Fails unless the caller may write events of this class.
pub(crate) fn may_write(access: &Access, class: Class) -> Result<(), Failure> {
    if access.scope.writable.is_none_or(|writable| writable.has(class)) {
        return Ok(());
    }
    let message = format!("{} may not write events of class `{class}`", describe(access));
    let hint = format!("use a token whose classes include `{class}`");
    Err(refusal(FailureKind::Forbidden, "class_denied", &message, &hint))
}

/// Returns the filter that the caller's events must match, if any.
pub(crate) fn write_filter(access: &Access, now: Timestamp) -> Result<Option<WriteFilter>, Failure> {
    if !access.scope.limits_writes {
        return Ok(None);
    }
    WriteFilter::new(&access.scope.filter, now).map(Some).map_err(|error| unreadable_scope(access, &error))
}

/// Names the caller in a message. The `name` of a user's access is an id.
fn describe(access: &Access) -> String {
    if access.name.starts_with(USER_PREFIX) {
        "your account".to_owned()
    } else {
        format!("the token `{}`", access.name)
    }
}

fn unreadable_scope(access: &Access, error: &ParseError) -> Failure {
    Failure::Scope { caller: describe(access), why: error.to_string() }
}

/// Fails unless the caller sees all log events and findings. Required for incidents, which expose values of both.
pub(crate) fn sees_all(access: &Access) -> Result<(), Failure> {
    sees_all_of(access, &[Class::Findings, Class::Logs])
}

/// Fails unless the caller sees everything of these classes.
pub(crate) fn sees_all_of(access: &Access, needed: &[Class]) -> Result<(), Failure> {
    let classes = access.scope.classes;
    if let Some(class) = needed.iter().copied().find(|class| !classes.has(*class)) {
        return Err(vigil_query::Denied { class, classes }.into());
    }
    if access.scope.filter.is_empty() { Ok(()) } else { Err(scope_limited(access)) }
}

/// Fails unless the caller sees all that the node reads on its own behalf. Required for making it read something, since
/// that does not keep to the caller's scope.
pub(crate) fn sees_everything(access: &Access) -> Result<(), Failure> {
    sees_all_of(access, &[Class::Findings, Class::Logs, Class::Metrics, Class::Traces, Class::Audit])
}

/// Fails if a text of rules would read series that the caller may not, whose values its alerts would then show.
pub(crate) async fn may_store_rules(access: &Access, texts: Vec<&str>) -> Result<(), Failure> {
    let Err(failure) = sees_everything(access) else { return Ok(()) };
    let texts: Vec<String> = texts.into_iter().map(str::to_owned).collect();
    let reads_series = move || texts.iter().any(|text| vigil_detect::MetricFile::occurs_in(text));
    if run_blocking(reads_series).await? { Err(failure) } else { Ok(()) }
}

/// Fails if the caller could not have stored some version of this rule.
pub(crate) async fn may_enable_rule(app: &App, access: &Access, id: &str) -> Result<(), Failure> {
    if sees_everything(access).is_ok() {
        return Ok(());
    }
    let versions = app.backend.detection().rule(id.to_owned()).await?.versions;
    may_store_rules(access, versions.iter().map(|version| version.text.as_str()).collect()).await
}

/// Fails if the caller sees less than a plain reader. Required for free text that may concern any event, such as the
/// reason of an erasure or a legal hold.
pub(crate) fn unscoped(access: &Access) -> Result<(), Failure> {
    if access.is_scoped() { Err(scope_limited(access)) } else { Ok(()) }
}

/// Fails if the caller sees only some events, counting the audit log. Required for changing what the cluster shares.
pub(crate) fn unlimited(access: &Access) -> Result<(), Failure> {
    if access.is_limited() { Err(scope_limited(access)) } else { Ok(()) }
}

fn scope_limited(access: &Access) -> Failure {
    Failure::Cluster(ClusterFailure {
        code: "scope_limited".to_owned(),
        kind: FailureKind::Forbidden,
        message: format!("this needs access to all events, and {} may see only some", describe(access)),
        hint: "use an account or a token without a filter and without classes".to_owned(),
    })
}

/// Returns the source that owns the socket on which a request arrived.
pub(crate) fn source_of(extensions: &Extensions) -> Option<&str> {
    extensions.get::<Socket>()?.source.as_deref()
}

/// Returns the [`Access`] set by the guard, which runs before every handler.
pub(crate) fn of(request: &Request) -> &Access {
    request.extensions().get::<Access>().expect("the guard sets it before every handler")
}

/// Returns the access of a local client while no credentials are required.
pub(crate) fn local() -> Access {
    let scope = Scope { classes: ClassSet::ALL, ..Scope::default() };
    Access { token: None, session: None, name: "local".to_owned(), role: Role::Admin, scope }
}
