//! Grants: a role with its scope, and how several are combined.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use vigil_crdt::control::{Role, Scope};
use vigil_model::{Class, ClassSet};
use vigil_query::common::comparable;

/// A role and the events that it is limited to, as in a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Written", try_from = "Written")]
pub struct Grant {
    pub role: Role,
    /// The classes that may be queried.
    pub classes: ClassSet,
    /// A VQL filter that is joined to every query; empty for none.
    pub filter: String,
}

/// The JSON form of a grant. A grant with unknown fields is rejected, since a later release may add restrictions.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    role: String,
    classes: Vec<String>,
    filter: String,
}

impl From<Grant> for Written {
    fn from(grant: Grant) -> Written {
        let classes = grant.classes.iter().map(|class| class.name().to_owned()).collect();
        Written { role: grant.role.name().to_owned(), classes, filter: grant.filter }
    }
}

impl TryFrom<Written> for Grant {
    type Error = &'static str;

    fn try_from(written: Written) -> Result<Grant, &'static str> {
        let classes = written.classes.iter().filter_map(|name| name.parse::<Class>().ok()).collect();
        Ok(Grant { role: Role::parse(&written.role).ok_or("unknown role")?, classes, filter: written.filter })
    }
}

impl Grant {
    /// Returns the grant of an admin token.
    pub fn admin() -> Grant {
        Grant { role: Role::Admin, classes: Scope::default().classes, filter: String::new() }
    }

    /// Returns the scope for requests.
    pub fn scope(&self) -> Scope {
        Scope { classes: self.classes, named: true, filter: self.filter.clone(), ..Scope::default() }
    }

    /// Returns what both allow, for grants that were set concurrently. A reader and a writer have nothing in common.
    pub(crate) fn intersection(self, other: Grant) -> Option<Grant> {
        let role = match (self.role.min(other.role), self.role.max(other.role)) {
            (Role::Reader, Role::Writer) => return None,
            (lower, _) => lower,
        };
        let filters = [self.filter.as_str(), other.filter.as_str()].into_iter().filter(|filter| !filter.is_empty());
        Some(Grant { role, classes: self.classes.common(other.classes), filter: join(&filters.collect(), "AND") })
    }

    /// Returns what any of the grants allows, and never more. A request has one filter for all classes: that of the log
    /// events is used, and a class for which it would be too permissive is excluded.
    pub fn union(grants: &[&Grant]) -> Option<Grant> {
        let role = grants.iter().map(|grant| grant.role).max()?;
        // The filters under which a class is readable. The empty filter allows all of it.
        let filters = |class: Class| -> BTreeSet<&str> {
            grants.iter().filter(|grant| grant.classes.has(class)).map(|grant| grant.filter.as_str()).collect()
        };
        let mut candidates = [Class::Logs].into_iter().chain(Class::ALL).map(filters);
        let mut chosen = candidates.find(|filters| !filters.is_empty()).unwrap_or_default();
        if chosen.contains("") {
            chosen = BTreeSet::from([""]);
        }
        let is_open = |class: &Class| {
            let own = filters(*class);
            // A filter of an earlier release and a new one may be written alike, but stored differently.
            let has = |filter: &&str| own.contains(filter) || own.iter().any(|it| comparable(it) == comparable(filter));
            !own.is_empty() && (own.contains("") || chosen.iter().all(has))
        };
        Some(Grant { role, classes: Class::ALL.into_iter().filter(is_open).collect(), filter: join(&chosen, "OR") })
    }
}

fn join(filters: &BTreeSet<&str>, operator: &str) -> String {
    if filters.len() < 2 {
        return filters.first().copied().unwrap_or_default().to_owned();
    }
    // The line break ends a comment at the end of a filter.
    filters.iter().map(|filter| format!("({filter}\n)")).collect::<Vec<_>>().join(&format!(" {operator} "))
}
