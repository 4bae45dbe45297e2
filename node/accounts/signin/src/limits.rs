//! Limits of what signing in keeps in memory.

/// Rate-limit keys (tokens, addresses) tracked at once; beyond this, the least active are evicted.
pub(crate) const RATE_KEYS_MAX: usize = 4_096;
/// Bytes of one response of an OpenID provider.
pub(crate) const PROVIDER_ANSWER_BYTES_MAX: u64 = 1 << 20;
/// Groups of one user that are listed from an LDAP directory; beyond this, only the mapped groups are looked up.
pub(crate) const LDAP_GROUPS_MAX: usize = 5_000;
/// Bytes that an LDAP directory sends for one request.
pub(crate) const LDAP_ANSWER_BYTES_MAX: usize = 8 << 20;
/// Nesting of the elements in an LDAP message. An entry needs five levels.
pub(crate) const LDAP_DEPTH_MAX: usize = 16;
