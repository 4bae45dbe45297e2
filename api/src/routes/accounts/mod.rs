//! User accounts: people, groups and roles, their personal data, and their sessions.

mod grant;
mod groups;
mod names;
mod service;
mod session_list;
mod sessions;
mod users;

pub(crate) use self::names::{add_names, json_with_names, with_names};
pub(crate) use self::service::Accounts;
pub(crate) use self::sessions::{Proof, SignInClient, session_of, sign_in, sign_in_failed};
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    users::routes(api);
    sessions::routes(api);
    session_list::routes(api);
    groups::routes(api);
}
