//! The setup code. A new node trusts only its own machine; this code, which it prints when it starts, lets its operator
//! set it up from another.

use std::time::Duration;

use vigil_signin::is_same;

use crate::app::App;

/// The start-up message may end up in a log that others read.
const CODE_LIFETIME: Duration = Duration::from_secs(3_600);

/// All that the code is good for.
const CODE_PATHS: [&str; 2] = ["/v1/auth/setup", "/v1/join"];

/// Whether `secret` is the setup code, and still good for this path.
pub(crate) fn is_setup_code(app: &App, path: &str, secret: &str) -> bool {
    app.options.setup_code.as_ref().is_some_and(|code| is_same(code, secret))
        && CODE_PATHS.contains(&path)
        && app.options.clock.now() < CODE_LIFETIME
        && !app.backend.token_store().has_tokens()
}
