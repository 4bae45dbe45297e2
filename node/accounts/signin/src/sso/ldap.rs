//! An LDAP client: searches for a user with the service account, then binds as that user to check the password.

mod ber;
mod groups;
mod link;
mod responses;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use ldap3::{LdapConnAsync, LdapConnSettings, LdapError, LdapResult, Scope, SearchEntry, SearchOptions, ldap_escape};
use rustls::ClientConfig;
use tokio::task::JoinSet;
use vigil_model::Timestamp;
use vigil_net::Secret;

use self::link::LinkError;
use super::identity::{Identity, SsoError, Tested};
use super::{NANOS, TIME_LIMIT};

/// The namespace of user ids. It does not include the server, since each site may have its own replica.
pub const PROVIDER: &str = "ldap";
/// Result codes of RFC 4511.
const SUCCESS: u32 = 0;
const SIZE_LIMIT_EXCEEDED: u32 = 4;
const REFERRAL: u32 = 10;
const ADMIN_LIMIT_EXCEEDED: u32 = 11;
const NO_SUCH_OBJECT: u32 = 32;
const INVALID_DN_SYNTAX: u32 = 34;
const INVALID_CREDENTIALS: u32 = 49;
const BUSY: u32 = 51;
const UNAVAILABLE: u32 = 52;
/// Each write leaves a permanent control record, so unchanged groups are refreshed only this many times per `max_age`.
const CONFIRMATIONS: i64 = 8;
/// A name that no entry has.
const NO_SUCH_USER: &str = "vigil-no-such-entry";

/// Settings for connecting to the directory and finding users.
pub struct Ldap {
    pub(super) url: String,
    /// For `ldaps` or StartTLS. Optional only for a server on this machine.
    pub(super) tls: Option<Arc<ClientConfig>>,
    /// The service account's DN and password. If absent, the search is anonymous.
    pub(super) service: Option<(String, Secret)>,
    pub(super) user_base: String,
    pub(super) user_filter: String,
    pub(super) id_attribute: String,
    /// Base and filter of the group search. If absent, `memberOf` is used.
    pub(super) group_search: Option<(String, String)>,
    /// How long the directory's data about a user is trusted.
    pub(super) max_age: Duration,
    /// Allow sign-in with the last known password and groups while the directory is unreachable.
    pub offline_sign_in: bool,
}

/// A connection, bound as the service account.
pub struct Directory<'a> {
    settings: &'a Ldap,
    ldap: ldap3::Ldap,
    /// Dropping it closes the connection.
    _driver: JoinSet<()>,
}

/// A user's directory entry.
pub struct Entry {
    dn: String,
    pub identity: Identity,
    /// The user has more groups than the server lists, so the identity may have only the mapped ones.
    has_more_groups: bool,
}

impl Ldap {
    /// Connects; a server that refuses StartTLS is sent no password.
    pub async fn connect(&self) -> Result<Directory<'_>, SsoError> {
        let unreachable = |error: LinkError| match error {
            LinkError::StartTlsRefused => SsoError::Unreachable(format!("{} refuses StartTLS", self.url)),
            other => SsoError::Unreachable(format!("{}: {other}", self.url)),
        };
        let mut driver = JoinSet::new();
        let opened = tokio::time::timeout(TIME_LIMIT, link::open(&self.url, self.tls.clone(), &mut driver)).await;
        let socket = opened.map_err(|elapsed| self.broken(elapsed.into()))?.map_err(unreachable)?;
        let settings = LdapConnSettings::new().set_std_stream(ldap3::StdStream::Unix(socket));
        let connected = LdapConnAsync::with_settings(settings, "ldapi:///").await;
        let (connection, mut ldap) = connected.map_err(|error| self.broken(error))?;
        // The pending operation reports any error.
        driver.spawn(async move { drop(connection.drive().await) });
        if let Some((dn, password)) = &self.service {
            let bound = ldap.with_timeout(TIME_LIMIT).simple_bind(dn, password.reveal()).await;
            match bound.map_err(|error| self.broken(error))?.rc {
                SUCCESS => {}
                code => return Err(self.unexpected("the bind as `bind_dn`", code)),
            }
        }
        Ok(Directory { settings: self, ldap, _driver: driver })
    }

    /// Connects, searches for `user` if given, and describes the result.
    pub async fn test(&self, user: Option<&str>, mapped: &BTreeSet<String>) -> Result<Tested, SsoError> {
        let entry = self.connect().await?.find(user.unwrap_or(NO_SUCH_USER), mapped).await?;
        match (user, entry) {
            (None, _) => {
                Ok(format!("{} answers {} TLS", self.url, if self.tls.is_some() { "over" } else { "without" }).into())
            }
            (Some(_), Some(entry)) => {
                let detail = format!("found, in the groups: {}", entry.identity.groups.join("; "));
                let warning = "the user has more groups than can be listed; of the others, only mapped ones are shown";
                Ok(Tested { detail, warnings: Vec::from_iter(entry.has_more_groups.then(|| warning.to_owned())) })
            }
            (Some(_), None) => Err(SsoError::refused("`user_filter` finds no entry for this name, or more than one")),
        }
    }

    fn max_age_s(&self) -> i64 {
        self.max_age.as_secs().try_into().unwrap_or_default()
    }

    /// Returns when the result of a directory lookup expires.
    pub fn expiry(&self, checked_s: i64) -> Timestamp {
        Timestamp(checked_s.saturating_add(self.max_age_s()).saturating_mul(NANOS))
    }

    /// Returns the time to store for a lookup at `now_s`, which is rounded down.
    pub fn confirmed_at(&self, now_s: i64) -> i64 {
        let step = (self.max_age_s() / CONFIRMATIONS).max(1);
        now_s - now_s % step
    }

    /// Converts an LDAP error. Errors other than socket errors may quote entries, so their text is omitted.
    fn broken(&self, error: LdapError) -> SsoError {
        SsoError::Unreachable(match error {
            LdapError::Io { source } => format!("{}: {source}", self.url),
            LdapError::Timeout { .. } => format!("{}: no answer within {} s", self.url, TIME_LIMIT.as_secs()),
            _ => format!("{}: the connection broke", self.url),
        })
    }

    fn unexpected(&self, operation: &str, code: u32) -> SsoError {
        let url = &self.url;
        match code {
            BUSY | UNAVAILABLE => SsoError::Unreachable(format!("{url} is busy or unavailable")),
            NO_SUCH_OBJECT => SsoError::Provider(format!("{url}: {operation} failed: no such entry")),
            INVALID_CREDENTIALS => SsoError::Provider(format!("{url}: {operation} failed: invalid credentials")),
            _ => SsoError::Provider(format!("{url}: {operation} failed with result code {code}")),
        }
    }
}

impl Directory<'_> {
    /// Returns the entry and its groups if `user_filter` matches exactly one for this name. `mapped` are the groups that
    /// give access; the result never lacks one of those.
    pub async fn find(&mut self, name: &str, mapped: &BTreeSet<String>) -> Result<Option<Entry>, SsoError> {
        let settings = self.settings;
        let attributes =
            [&*settings.id_attribute, "uid", "sAMAccountName", "mail", "memberOf", "objectSid", "primaryGroupID"];
        let filter = fill(&settings.user_filter, name, "");
        self.ldap.with_search_options(SearchOptions::new().sizelimit(2));
        let (mut found, result) = self.search(&settings.user_base, Scope::Subtree, &filter, &attributes).await?;
        let code = result.rc;
        if ![SUCCESS, SIZE_LIMIT_EXCEEDED].contains(&code) {
            return Err(settings.unexpected("the search below `user_base`", code));
        }
        let is_ambiguous = found.len() > 1 || code == SIZE_LIMIT_EXCEEDED;
        if is_ambiguous {
            return Ok(None);
        }
        let Some(entry) = found.pop() else { return Ok(None) };
        let text = |attribute| values(&entry, attribute).into_iter().next();
        let missing = || SsoError::Provider(format!("an entry has no `{}`; set `id_attribute`", settings.id_attribute));
        let subject = text(&settings.id_attribute).ok_or_else(missing)?;
        let login = text("uid").or_else(|| text("sAMAccountName")).unwrap_or_else(|| name.to_owned());
        let groups = self.groups_of(&entry, &login, mapped).await?;
        let identity = Identity {
            provider: PROVIDER.to_owned(),
            subject,
            name: Some(login),
            email: text("mail"),
            groups: groups.names.into_iter().collect(),
            ..Identity::default()
        };
        Ok(Some(Entry { dn: entry.dn, identity, has_more_groups: groups.has_more }))
    }

    /// Returns the identity if the password is correct. An unknown name costs the same round trip as a wrong password.
    pub async fn bind(mut self, entry: Option<Entry>, password: &str) -> Result<Option<Identity>, SsoError> {
        // Servers treat an empty password or DN as an anonymous bind and report success.
        let entry = entry.filter(|entry| !password.is_empty() && !entry.dn.is_empty());
        let missing_dn = format!("cn={NO_SUCH_USER},{}", self.settings.user_base);
        let (dn, password) = entry.as_ref().map_or((&*missing_dn, "-"), |entry| (&entry.dn, password));
        let bound = self.ldap.with_timeout(TIME_LIMIT).simple_bind(dn, password).await;
        match bound.map_err(|error| self.settings.broken(error))?.rc {
            SUCCESS => Ok(entry.map(|entry| entry.identity)),
            code @ (BUSY | UNAVAILABLE) => Err(self.settings.unexpected("the bind", code)),
            // Locked and expired accounts have codes of their own.
            _ => Ok(None),
        }
    }

    async fn search(
        &mut self,
        base: &str,
        scope: Scope,
        filter: &str,
        attributes: &[&str],
    ) -> Result<(Vec<SearchEntry>, LdapResult), SsoError> {
        let found = self.ldap.with_timeout(TIME_LIMIT).search(base, scope, filter, attributes).await;
        let ldap3::SearchResult(entries, result) = found.map_err(|error| self.settings.broken(error))?;
        // Referrals are not followed: the password would go to a server that the settings do not name.
        let entries = entries.into_iter().filter(|entry| !entry.is_ref() && !entry.is_intermediate());
        let entries: Option<Vec<SearchEntry>> = entries.map(responses::entry).collect();
        Ok((entries.ok_or_else(|| self.malformed("entry"))?, result))
    }

    fn malformed(&self, what: &str) -> SsoError {
        SsoError::Provider(format!("{}: the server sent a malformed {what}", self.settings.url))
    }
}

/// Returns the values of an attribute, matched case-insensitively. Binary values such as `objectGUID` are hex-encoded.
fn values(entry: &SearchEntry, attribute: &str) -> Vec<String> {
    let texts = entry.attrs.iter().filter(|(name, _)| name.eq_ignore_ascii_case(attribute));
    let binary = entry.bin_attrs.iter().filter(|(name, _)| name.eq_ignore_ascii_case(attribute));
    let binary = binary.flat_map(|(_, values)| values).map(|value| HEXLOWER.encode(value));
    texts.flat_map(|(_, values)| values).cloned().chain(binary).collect()
}

/// Substitutes the escaped values for `{name}` and `{dn}` in one pass, since a value may itself contain a placeholder.
pub(super) fn fill(filter: &str, name: &str, dn: &str) -> String {
    let parts: Vec<String> = filter.split("{name}").map(|part| part.replace("{dn}", &ldap_escape(dn))).collect();
    parts.join(&ldap_escape(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_change_the_filter() {
        assert_eq!(fill("(uid={name})", "*)(uid=\\\0", ""), r"(uid=\2a\29\28uid=\5c\00)");
        assert_eq!(fill("(|(a={name})(b={dn}))", "{dn}", "cn={name}"), "(|(a={dn})(b=cn={name}))");
    }
}
