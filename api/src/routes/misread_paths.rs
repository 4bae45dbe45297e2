//! Refuses a filter whose paths lead into lists, while a member runs a release that would not follow them.
//!
//! Most dotted names are plain fields, which every release reads alike. Only the events can tell.

use vigil_backend::FailureKind;
use vigil_model::Class;
use vigil_query::{Permission, Query, list_paths};

use super::query::{Deadline, Pager};
use crate::app::App;
use crate::http::failure::{Failure, refusal};

/// An invalid filter passes, for its reader to refuse.
pub(super) async fn check(app: &App, filter: &str) -> Result<(), Failure> {
    let now = app.backend.now();
    let Some(older) = app.backend.token_store().member_with_literal_filters() else { return Ok(()) };
    let Ok(query) = vigil_query::parse(filter, now) else { return Ok(()) };
    let deadline = Deadline::within(app.options.query_timeout);
    for path in query.paths() {
        let Some(filter) = list_paths::may_have(&path) else { continue };
        for class in [Class::Logs, Class::Traces, Class::Audit] {
            let probe = Query { time: query.time, filter: filter.clone(), pipes: Vec::new() };
            let mut pager = Pager::new(Permission::everything().allow(probe, class)?, now, Some(1));
            if pager.next(app, deadline).await?.is_some_and(|page| !page.answer.rows.is_empty()) {
                let message = format!("{older} runs an earlier release, for which `{path}` does not lead into lists");
                return Err(refusal(
                    FailureKind::Conflict,
                    "outdated_members",
                    &message,
                    "upgrade it, or use another field",
                ));
            }
        }
    }
    Ok(())
}
