//! `/v1/sso/ldap`: sign-in with the directory password, or with cached credentials while the directory is unreachable.
//!
//! With `offline_sign_in`, each sign-in stores an Argon2 hash of the password and the mapped groups as personal data.
//! They are accepted for `max_age`, or up to an eighth less, after the directory last confirmed them. If the directory
//! does not respond, such a sign-in takes 10 seconds. Disabling the user always takes precedence.

use std::net::IpAddr;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use data_encoding::HEXLOWER;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_accounts::{Method, PersonId};
use vigil_signin::login_limits::Attempt;
use vigil_signin::sso::admission::mapped_groups;
use vigil_signin::sso::ldap::{Directory, Ldap, PROVIDER};
use vigil_signin::sso::{Identity, SsoError};
use vigil_signin::{SignInError, device_token, random};

use super::{SignIn, account, not_set_up, now_s, session_response};
use crate::app::App;
use crate::auth::cookies::Jar;
use crate::auth::device_tokens;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{json_body, public_url};
use crate::limits::CLUSTER_REQUEST_BYTES_MAX;
use crate::routes::accounts::sign_in_failed;
use crate::schemas::json_text;

/// Topics of the personal data store, written only with `offline_sign_in`.
const HASH: &str = "secret-ldap";
const GROUPS: &str = "ldap-groups";
/// The topic of the secret from which a user's device tokens are derived.
const DEVICE: &str = "secret-device";
const NAME_BYTES_MAX: usize = 256;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/sso/ldap", Need::Nothing, sign_in, |op| {
        op.id("ldapLogin").summary("Sign in with an LDAP password");
        op.body().json::<Login>().example(json_text!({ "name": "grace", "password": "…" }));
        op.with(session_response);
        op.errors(&[401, 403, 404, 429, 502, 503]);
    });
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "LdapLogin")]
struct Login {
    name: String,
    password: String,
    /// Device token from an earlier sign-in; with it, failed attempts by others do not rate-limit this client.
    device: Option<String>,
    /// Set session cookies instead of returning the secret.
    #[serde(default)]
    cookie: bool,
}

/// The cached result of the last directory lookup for a user.
#[derive(Deserialize, Serialize)]
struct LastKnown {
    groups: Vec<String>,
    /// Unix time, rounded down.
    checked: i64,
}

/// `POST /v1/sso/ldap`
async fn sign_in(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let ldap = app.options.sso.ldap.as_ref().ok_or_else(|| not_set_up("ldap"))?;
    let mut sign_in = SignIn::begin(&app, &request, Method::Ldap)?;
    let jar = Jar::of(&app, &request);
    let address = public_url::client(&request);
    // The parser's error message may quote the password.
    let login = json_body::read_within::<Login>(&app, request, CLUSTER_REQUEST_BYTES_MAX).await.ok();
    let login = login.filter(|login| (1..=NAME_BYTES_MAX).contains(&login.name.trim().len()));
    let login =
        login.ok_or_else(|| Failure::Request("expected a JSON object with `name` and `password`".to_owned()))?;
    let mut check =
        Check { app: &app, ldap, address, name: login.name.trim(), password: &login.password, device: None };
    sign_in.claimed = check.namesakes()?.first().copied();
    let accounts = app.accounts()?;
    let secret = |person| accounts.read::<String>(person, DEVICE).ok().flatten();
    if let (Some(person), Some(token)) = (sign_in.claimed, login.device.or_else(|| jar.get(device_tokens::NAME))) {
        let is_valid = || secret(person).is_some_and(|secret| device_token::is_of(&token, &secret));
        // These tokens outlive a password, so all tokens of one user share one limit.
        check.device = app.attempts.is_known(app.options.clock.now(), address, is_valid).then(|| person.to_string());
    }
    let account = check.run().await;
    let person = account.as_ref().ok().map(|(person, _)| *person);
    let signed_in = sign_in.finish_as(account).await?;
    let person = person.ok_or_else(sign_in_failed)?;
    let secret = secret(person).unwrap_or(HEXLOWER.encode(&random::<32>()?));
    // If it cannot be stored, the device stays unknown, which is no reason to refuse the sign-in.
    let _ = accounts.write(person, DEVICE, &secret).await;
    device_tokens::answer(&jar, signed_in, login.cookie, &secret)
}

/// The check of one name and password.
struct Check<'a> {
    app: &'a App,
    ldap: &'a Ldap,
    address: Option<IpAddr>,
    name: &'a str,
    password: &'a str,
    /// The key under which failures are counted if the device is known.
    device: Option<String>,
}

impl Check<'_> {
    async fn run(&self) -> Result<(PersonId, Identity), Failure> {
        let attempt = self.attempt(self.name)?;
        let _place = self.app.options.sso.ldap_calls.place().await?;
        let account = match self.ldap.connect().await {
            Ok(directory) => self.online(directory).await?,
            Err(error @ SsoError::Unreachable(_)) if self.ldap.offline_sign_in => self.offline().await?.ok_or(error)?,
            Err(error) => {
                // No password was checked, so this does not count as a guess.
                attempt.succeeded();
                return Err(error.into());
            }
        };
        attempt.succeeded();
        Ok(account)
    }

    fn attempt(&self, name: &str) -> Result<Attempt<'_>, SignInError> {
        self.app.attempts.begin(
            self.app.options.clock.now(),
            self.address,
            &format!("ldap:{name}"),
            self.device.as_deref(),
        )
    }

    async fn online(&self, mut directory: Directory<'_>) -> Result<(PersonId, Identity), Failure> {
        let entry = directory.find(self.name, &mapped_groups(&self.app.accounts()?.directory())).await?;
        // A directory matches many spellings of a name; they all share one attempt limit.
        let proper = entry.as_ref().and_then(|entry| entry.identity.name.as_deref());
        let proper = proper.filter(|proper| proper.to_lowercase() != self.name.to_lowercase());
        let attempt = proper.map(|proper| self.attempt(proper)).transpose()?;
        let Some(identity) = directory.bind(entry, self.password).await? else {
            // If the directory rejects the cached password, it was changed or the account is closed.
            if self.ldap.offline_sign_in
                && let Some((person, _)) = self.offline().await?
            {
                self.forget(person).await?;
            }
            return Err(sign_in_failed());
        };
        attempt.into_iter().for_each(Attempt::succeeded);
        let person = account(self.app, &identity).await?;
        let now_s = now_s(self.app);
        let is_active = self.app.accounts()?.directory().person(&person).is_some_and(|person| person.is_active());
        match self.ldap.offline_sign_in && is_active {
            true => self.remember(person, &identity, now_s).await?,
            false => self.forget(person).await?,
        }
        Ok((person, Identity { not_after: Some(self.ldap.expiry(now_s)), ..identity }))
    }

    /// Returns the user last seen under this name, if the password matches and the cached data has not expired.
    async fn offline(&self) -> Result<Option<(PersonId, Identity)>, Failure> {
        let accounts = self.app.accounts()?;
        let mut known = Vec::new();
        for person in self.namesakes()? {
            known.extend(accounts.read::<LastKnown>(person, GROUPS)?.map(|last| (person, last)));
        }
        let latest = known.into_iter().max_by_key(|(_, last)| last.checked);
        let latest = latest.filter(|(_, last)| self.app.backend.now() < self.ldap.expiry(last.checked));
        let hash = latest.as_ref().map_or(Ok(None), |(person, _)| accounts.read::<String>(*person, HASH))?;
        let is_right = self.app.local.hasher.verify(self.password, hash.as_deref(), false).await?;
        if !is_right {
            return Ok(None);
        }
        let Some((person, last)) = latest else { return Ok(None) };
        let not_after = Some(self.ldap.expiry(last.checked));
        Ok(Some((person, Identity { groups: last.groups, not_after, ..Identity::default() })))
    }

    /// Returns the LDAP users with this name or e-mail address.
    fn namesakes(&self) -> Result<Vec<PersonId>, Failure> {
        let directory = self.app.accounts()?.directory();
        let named = directory.people().filter(|person| {
            person.profile.as_ref().is_some_and(|profile| {
                profile.external.as_ref().is_some_and(|external| external.provider == PROVIDER)
                    && [&profile.name, &profile.email].iter().any(|name| name.eq_ignore_ascii_case(self.name))
            })
        });
        Ok(named.map(|person| person.id).collect())
    }

    async fn remember(&self, person: PersonId, identity: &Identity, now_s: i64) -> Result<(), Failure> {
        let accounts = self.app.accounts()?;
        let hasher = &self.app.local.hasher;
        // Store only groups that grant something: a user may be in thousands.
        let directory = accounts.directory();
        let mut groups = identity.groups.clone();
        groups.retain(|group| !directory.known_groups(std::slice::from_ref(group)).is_empty());
        groups.sort();
        let hash = accounts.read::<String>(person, HASH).ok().flatten();
        if hash.is_none() || !hasher.verify(self.password, hash.as_deref(), true).await? {
            accounts.write(person, HASH, &hasher.hash(self.password).await?).await?;
        }
        accounts.write(person, GROUPS, &LastKnown { groups, checked: self.ldap.confirmed_at(now_s) }).await
    }

    async fn forget(&self, person: PersonId) -> Result<(), Failure> {
        let accounts = self.app.accounts()?;
        accounts.remove(person, HASH).await?;
        accounts.remove(person, GROUPS).await
    }
}
