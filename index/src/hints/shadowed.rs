//! Hints for queries in which a name means a common field or the site, although events have a stored field of that name.

use vigil_query::common::{Reference, SITE, SITE_FIELD, literal_name};
use vigil_query::{Field, FieldTest, Filter, PermittedQuery};

use super::{Ask, newest};

/// Reports that `_site` does not read the field that some senders have.
pub(super) fn stored_site(permitted: &PermittedQuery, ask: &mut Ask<'_>) -> Option<String> {
    let query = permitted.query();
    if !query.to_string().contains(SITE) {
        return None;
    }
    newest(permitted, query.time, Filter::field(SITE_FIELD, FieldTest::Exists), 1, ask)?.first()?;
    Some(
        "`_site` is the node that ingested an event; for the stored field that some events have, write literal(_site)"
            .to_owned(),
    )
}

/// Reports that a filter without matches would have some if its names meant the stored fields, as `host:""` may.
pub(super) fn stored_names(permitted: &PermittedQuery, ask: &mut Ask<'_>) -> Option<String> {
    let query = permitted.query();
    if query.filter.has_subqueries() {
        return None;
    }
    let mut filter = query.filter.clone();
    let mut names = Vec::new();
    unbind(&mut filter, &mut names);
    names.first()?;
    // Pipes may be the reason why nothing matched.
    let only_stored = filter.and(query.filter.clone().negated());
    newest(permitted, query.time, only_stored, 1, ask)?.first()?;
    Some(format!("common fields also read other names and spellings; some events match with {}", names.join(" and ")))
}

/// Replaces common fields with the stored ones, and collects their names.
fn unbind(filter: &mut Filter, names: &mut Vec<String>) {
    match filter {
        Filter::Not(inner) => unbind(inner, names),
        Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().for_each(|part| unbind(part, names)),
        Filter::Field { field: Field::Named(name), .. } => {
            let Reference::Common(field) = Reference::of(name) else { return };
            *name = literal_name(field.name());
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        Filter::All | Filter::Field { .. } | Filter::Fields { .. } => {}
    }
}
