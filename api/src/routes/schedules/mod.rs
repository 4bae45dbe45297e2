//! `/v1/oncall`: who is on call, overrides, imports and calendar feeds. A schedule itself is a document.

mod editor;
mod feeds;
mod import;
mod inspect;
mod overrides;

use vigil_accounts::Profile;
use vigil_backend::{DocumentDetails, FailureKind};
use vigil_model::Timestamp;
use vigil_oncall::{Schedule, Shift, same_person};

use crate::app::App;
use crate::http::failure::{Failure, refusal};
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    inspect::routes(api);
    overrides::routes(api);
    import::routes(api);
    feeds::routes(api);
}

/// Returns the time in whole seconds, which is how overrides and shifts are written.
fn now(app: &App) -> Timestamp {
    Timestamp::from_millis(app.backend.now().millis() / 1_000 * 1_000)
}

/// Reads a stored schedule. One that a later release has written may not be valid here.
fn schedule_of(document: &DocumentDetails) -> Result<Schedule, Failure> {
    Schedule::from_json(&document.content).map_err(|error| {
        let id = &document.status.id;
        let message = format!("this node cannot use the schedule `{id}`: {error}");
        refusal(FailureKind::Conflict, "bad_schedule", &message, &format!("see: vigil oncall schedules get {id}"))
    })
}

fn invalid(code: &str, error: impl ToString) -> Failure {
    refusal(FailureKind::Invalid, code, &error.to_string(), "")
}

/// Finds an active user by login name or address.
fn account(app: &App, name: &str) -> Option<Profile> {
    let directory = app.backend.accounts()?.directory();
    let profiles = || directory.people().filter(|person| person.is_active()).filter_map(|it| it.profile.as_ref());
    let by_address = || profiles().find(|profile| !name.is_empty() && same_person(&profile.email, name));
    profiles().find(|profile| same_person(&profile.name, name)).or_else(by_address).cloned()
}

fn gap_warning(schedule: &Schedule, gap: &Shift) -> String {
    format!("nobody is on call on {}", schedule.local().show(gap.from))
}
