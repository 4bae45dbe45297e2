//! `/v1/rules`: lists, edits, enables and disables detection rules, which are replicated documents.

mod change;
mod inspect;

use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    inspect::routes(api);
    change::routes(api);
}
