//! Validates the role and scope that a request gives to a user or a group.

use vigil_accounts::Grant;
use vigil_backend::{FailureKind, TokenRequest};
use vigil_query::common::as_written;

use crate::app::App;
use crate::http::failure::{Failure, refusal};

/// Validates a role and its scope with the same rules as for tokens. A filter that is that of the `replaced` grant keeps
/// its meaning, since a form sends it along with any other change.
pub(super) async fn grant(
    app: &App,
    role: Option<&str>,
    classes: Option<Vec<String>>,
    filter: String,
    replaced: Option<Grant>,
) -> Result<Option<Grant>, Failure> {
    let Some(role) = role.filter(|role| *role != "none") else {
        let needless =
            refusal(FailureKind::Invalid, "bad_scope", "`classes` and `filter` require a role", "name a role");
        return if classes.is_none() && filter.is_empty() { Ok(None) } else { Err(needless) };
    };
    let request = TokenRequest { name: "-".to_owned(), role: role.into(), for_s: None, classes, filter };
    let mut order = request.read(app.backend.now())?;
    if app.backend.token_store().withholds_audit_log() {
        order.withhold_audit_log();
    }
    let filter = match replaced {
        Some(replaced) if as_written(&replaced.filter) == order.scope.filter => replaced.filter,
        _ => {
            crate::routes::misread_paths::check(app, &order.scope.filter).await?;
            app.backend.token_store().filter_to_store(&order.scope.filter)?
        }
    };
    Ok(Some(Grant { role: order.role, classes: order.scope.visible(), filter }))
}
