//! Finds the user accounts that a report or an erasure applies to.

use vigil_accounts::Person;
use vigil_backend::{Access, AccountReport};
use vigil_crdt::control::Role;
use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_query::Matcher;

use super::search::Search;
use crate::app::App;
use crate::routes::documents::mentions::{self, Mention};

/// Returns the accounts whose id, name or e-mail address appears literally in the filter. Only for administrators, and
/// only without a time range or classes, since accounts have neither.
pub(super) fn named(app: &App, search: &Search, by: &Access) -> Vec<Person> {
    if by.role != Role::Admin || search.is_narrowed {
        return Vec::new();
    }
    let Ok(accounts) = app.accounts() else { return Vec::new() };
    let is_named = |person: &&Person| values(person).iter().any(|value| search.texts.contains(&value.to_lowercase()));
    accounts.directory().people().filter(|person| !person.erased).filter(is_named).cloned().collect()
}

/// Returns the named accounts that the filter matches through a `user.` field: erasing events with the word `admin`
/// must not erase an account.
pub(super) fn to_erase(app: &App, search: &Search, by: &Access) -> Vec<Person> {
    let Some(permitted) = search.queries.first() else { return Vec::new() };
    let matcher = Matcher::new(&permitted.query().filter);
    named(app, search, by).into_iter().filter(|person| matches_as_user(&matcher, &values(person))).collect()
}

/// Whether the filter matches an id, a name, a full name and an e-mail address only in the fields of a user.
pub(super) fn matches_as_user(matcher: &Matcher, values: &[String; 4]) -> bool {
    let matches = |prefix: &str| {
        let mut fields = RecordBuilder::new();
        let mut records = Records::new();
        for (name, value) in ["id", "name", "full_name", "email"].iter().zip(values) {
            fields.push(&format!("{prefix}.{name}"), Value::Str(value));
        }
        let written = records.push(&mut fields, Timestamp(0), false).is_ok();
        written && records.get(0).is_some_and(|record| matcher.matches(&record))
    };
    matches("user") && !matches("other")
}

/// Returns the report of each account, and what a receipt says about the places that mention them.
pub(super) async fn reports(
    app: &App,
    people: &[Person],
    erased_silences: &[String],
) -> (Vec<AccountReport>, Vec<String>) {
    let Ok(accounts) = app.accounts() else { return Default::default() };
    let mut reports = Vec::new();
    let mut all_summaries = Vec::new();
    for person in people {
        let (warnings, summaries) = Mention::split(mentions::of_account(app, person, erased_silences.to_vec()).await);
        reports.push(AccountReport { warnings, ..accounts.report(person) });
        all_summaries.extend(summaries);
    }
    (reports, all_summaries)
}

pub(super) fn values(person: &Person) -> [String; 4] {
    let profile = person.profile.clone().unwrap_or_default();
    [person.id.to_string(), profile.name, profile.full_name, profile.email]
}
