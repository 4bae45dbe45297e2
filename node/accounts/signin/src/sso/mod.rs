//! Signing in with a company account, by OpenID Connect, LDAP or a client certificate.
//!
//! The provider is contacted once, at sign-in. Its response becomes an [`Identity`], which is exchanged for an ordinary
//! session.

pub mod admission;
mod certificate;
mod identity;
mod jwt;
pub mod ldap;
pub mod oidc;
mod settings;
mod shown_settings;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use rustls::server::danger::ClientCertVerifier;
use tokio::sync::{Semaphore, SemaphorePermit};

pub use self::certificate::{AuthorityError, Certificates, ClientChain};
pub use self::identity::{Identity, SsoError, Tested};
use self::ldap::Ldap;
use self::oidc::Oidc;
pub use self::settings::SsoEnvironment;
pub use self::shown_settings::SsoSettings;
use crate::SignInError;
use crate::rate_limits::{Limiter, Rate};

/// Timeout of one request to a provider.
const TIME_LIMIT: Duration = Duration::from_secs(10);
/// Maximum number of concurrent sign-ins waiting on one provider.
const CALLS_MAX: usize = 32;
/// Rate limit per address; most requests cause a request to a provider.
const RATE: Rate = Rate { per_second: 5.0, burst: 100.0 };
const NANOS: i64 = 1_000_000_000;

/// The single sign-on methods configured on this node; none by default.
pub struct Sso {
    pub oidc: Option<Arc<Oidc>>,
    pub ldap: Option<Ldap>,
    pub certificates: Option<Certificates>,
    pub oidc_calls: Calls,
    pub ldap_calls: Calls,
    pub addresses: Limiter,
}

impl Default for Sso {
    fn default() -> Sso {
        let [oidc_calls, ldap_calls] = [(); 2].map(|()| Calls(Semaphore::new(CALLS_MAX)));
        Sso { oidc: None, ldap: None, certificates: None, oidc_calls, ldap_calls, addresses: Limiter::new(RATE) }
    }
}

impl Sso {
    /// Whether clients should be asked for a certificate.
    pub fn takes_certificates(&self) -> bool {
        self.certificates.is_some()
    }

    /// Returns the verifier of client certificates for the TLS handshake.
    pub fn handshake_verifier(&self) -> Result<Option<Arc<dyn ClientCertVerifier>>, AuthorityError> {
        self.certificates.as_ref().map(Certificates::handshake_verifier).transpose()
    }
}

/// Prints no fields, because the settings contain secrets.
impl fmt::Debug for Sso {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sso").finish_non_exhaustive()
    }
}

/// Bounds the threads and sockets that unauthenticated clients can make a node hold open to a provider.
pub struct Calls(Semaphore);

impl Calls {
    pub async fn place(&self) -> Result<SemaphorePermit<'_>, SignInError> {
        let place = tokio::time::timeout(TIME_LIMIT, self.0.acquire()).await;
        place.ok().and_then(Result::ok).ok_or(SignInError::Busy)
    }
}
