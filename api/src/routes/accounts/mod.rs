//! User accounts: people, groups and roles, their personal data, and their sessions.

mod grant;
pub(crate) mod groups;
mod names;
mod service;
mod session_list;
pub(crate) mod sessions;
pub(crate) mod users;

pub(crate) use self::names::{add_names, json_with_names, with_names};
pub(crate) use self::service::Accounts;
pub(crate) use self::sessions::{Proof, SignInClient, session_of, sign_in, sign_in_failed};
use crate::auth::need::Need;
use crate::http::methods::{delete, get, post, put};
use crate::router::{Needs, Route};

const ACT: Needs = &[("post", Need::Administer)];
const OWN: Needs = &[("post", Need::Person)];
const SET: Needs = &[("put", Need::Administer), ("delete", Need::Administer)];

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/me", &[("get", Need::Person)], get(users::me)),
        ("/v1/auth/renew", OWN, post(sessions::renew)),
        ("/v1/auth/logout", OWN, post(sessions::logout)),
        ("/v1/account/sessions", &[("get", Need::Person)], get(session_list::list_own)),
        ("/v1/account/sessions/{session}", &[("delete", Need::Person)], delete(session_list::end_own)),
        ("/v1/users", &[("get", Need::Administer), ("post", Need::Administer)], get(users::list).post(users::create)),
        (
            "/v1/users/{user}",
            &[("get", Need::Administer), ("delete", Need::Administer)],
            get(users::show).delete(users::erase),
        ),
        ("/v1/users/{user}/disable", ACT, post(users::disable)),
        ("/v1/users/{user}/enable", ACT, post(users::enable)),
        ("/v1/users/{user}/logout", ACT, post(users::logout)),
        ("/v1/users/{user}/sessions", &[("get", Need::Administer)], get(session_list::list)),
        ("/v1/users/{user}/sessions/{session}", &[("delete", Need::Administer)], delete(session_list::end)),
        ("/v1/users/{user}/role", ACT, post(users::role)),
        ("/v1/users/{user}/profile", ACT, post(users::profile)),
        ("/v1/groups", &[("get", Need::Administer)], get(groups::list)),
        ("/v1/groups/{group}", SET, put(groups::set).delete(groups::delete)),
        ("/v1/groups/{group}/members/{user}", SET, put(groups::member).delete(groups::member)),
    ]
}
