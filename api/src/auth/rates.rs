//! The rate limits of requests.

use vigil_signin::rate_limits::Rate;

/// The request rate limits. Local programs that need no token are exempt.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rates {
    /// Per token, across all addresses.
    pub token: Rate,
    /// Per address (per /64 for IPv6), across all tokens.
    pub address: Rate,
    /// Per address, for requests refused for an invalid token or insufficient role. Refusals within this rate are
    /// audited; the rest are not.
    pub refusals: Rate,
}

impl Default for Rates {
    fn default() -> Rates {
        Rates {
            token: Rate::per_second(50_000),
            address: Rate::per_second(100_000),
            refusals: Rate { per_second: 0.2, burst: 20.0 },
        }
    }
}
