//! Common fields in queries. `vigil_model::common` defines their values.
//!
//! To the engine a plain name is never a common field. A search, a rule or a `search(…)` in a stored filter is
//! [bound](crate::Query::with_common_fields) first, which replaces `level` with `common(level)`. Binding leaves
//! `literal(level)` alone, and binding twice changes no result.

mod bind;
mod level;
mod policy;
mod site;
mod stored;

use vigil_model::common::CommonField;
use vigil_model::roles;

pub(crate) use level::{bound as bound_level, levels_in_range, with_level_names};
pub(crate) use policy::Meaning;
pub use policy::{
    Effect, SEARCH_MARK, as_search, as_written, comparable, difference_from_search, guarded, parse_policy,
    possible_difference,
};
pub use site::{SITE, SITE_FIELD, SITE_WARNING, Sited, Sites};
pub use stored::portable_text;
pub(crate) use stored::{is_on_scale, spelled_as};

/// The name of the stored field `level`.
pub const STORED_LEVEL: &str = "literal(level)";

/// The common level, in a column of this name. It can thus be grouped by together with the stored `level`.
pub(crate) const LEVEL_COLUMN: &str = "common_level()";

/// What a field name refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reference<'a> {
    /// The stored field or the column of this name.
    Stored(&'a str),
    Common(CommonField),
}

impl Reference<'_> {
    #[inline]
    pub fn of(name: &str) -> Reference<'_> {
        let Some(call) = name.strip_suffix(')') else { return Reference::Stored(name) };
        match call.strip_prefix("common(").and_then(CommonField::named) {
            Some(field) => Reference::Common(field),
            None if name == LEVEL_COLUMN => Reference::Common(CommonField::Level),
            None => Reference::Stored(call.strip_prefix("literal(").filter(|inner| is_bound(inner)).unwrap_or(name)),
        }
    }
}

/// Returns the name that refers to a common field everywhere.
pub fn common_name(field: CommonField) -> String {
    format!("common({})", field.name())
}

/// Returns the stored fields that may hold the message. The first that is not empty does.
pub fn message_names() -> impl Iterator<Item = &'static str> {
    roles::MESSAGE.iter().chain(&roles::RARER_MESSAGES).copied()
}

/// Returns the name that refers to a stored field everywhere.
pub fn literal_name(name: &str) -> String {
    if is_bound(name) { format!("literal({name})") } else { name.to_owned() }
}

/// Returns the name under which to read a field as a number. The common level would turn 50 into `error`.
pub fn numeric_name(name: &str) -> &str {
    if name == CommonField::Level.name() { STORED_LEVEL } else { name }
}

/// Returns a name as it was before binding, which is what its column is called in a result.
pub fn column_name(name: &str) -> &str {
    match Reference::of(name) {
        Reference::Common(_) if name == LEVEL_COLUMN => name,
        Reference::Common(field) => field.name(),
        Reference::Stored(SITE) => SITE_FIELD,
        Reference::Stored(_) => name,
    }
}

/// Whether a name has the form `common(…)` or `literal(…)`.
pub(crate) fn is_qualified(name: &str) -> bool {
    name != LEVEL_COLUMN && Reference::of(name) != Reference::Stored(name)
}

/// Whether binding replaces this name.
fn is_bound(name: &str) -> bool {
    name == SITE_FIELD || CommonField::named(name).is_some()
}
