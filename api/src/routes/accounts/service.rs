//! Account operations shared by all handlers, independent of the sign-in method.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Mutex;
use vigil_accounts::{
    Directory, Edit, FACTS_KIND, Grant, GroupId, MARKS_KIND, Mark, PASSWORD_TOPIC, PROFILE_TOPIC, Person, PersonId,
    Profile, Session, SessionId,
};
use vigil_backend::{
    AccountReport, AccountStore, Backend, FailureKind, RoleName, SignedIn, TokenRequest, TokenState, TokenStatus,
    UserStatus,
};
use vigil_crdt::control::Role;
use vigil_model::RequestId;
use vigil_signin::random;
use vigil_signin::rate_limits::{Limiter, Rate};

use crate::auth::access;
use crate::http::failure::{Failure, refusal};
use crate::routes::paging::ContactLimits;

/// Prefix of topics that are never shown.
const SECRET_TOPIC: &str = "secret-";

/// Rate limit on successful sign-ins per person, since each may end in a sign-out that stays in the control log
/// forever.
const SIGN_INS: Rate = Rate { per_second: 1.0 / 60.0, burst: 60.0 };

/// A person's initial data, as JSON by topic.
type Data = Vec<(&'static str, Vec<u8>)>;

/// The accounts of a node.
pub(crate) struct Accounts {
    pub(super) store: Arc<dyn AccountStore>,
    backend: Arc<dyn Backend>,
    /// Held from a check until the write that depends on it has taken effect.
    writing: Mutex<()>,
    pub(super) sign_ins: Limiter,
    pub(crate) contact_limits: ContactLimits,
}

impl Accounts {
    pub(crate) fn of(backend: &Arc<dyn Backend>) -> Option<Accounts> {
        Some(Accounts {
            store: backend.accounts()?,
            backend: backend.clone(),
            writing: Mutex::default(),
            sign_ins: Limiter::new(SIGN_INS),
            contact_limits: ContactLimits::default(),
        })
    }

    pub(crate) fn directory(&self) -> Arc<Directory> {
        self.store.directory()
    }

    /// Finds the person with this id, login name or e-mail address.
    pub(crate) fn find(&self, text: &str) -> Result<Person, Failure> {
        let directory = self.directory();
        let is_called =
            |profile: &Profile| [&profile.name, &profile.email].iter().any(|it| it.eq_ignore_ascii_case(text));
        let mut found: Vec<&Person> = match text.parse() {
            Ok(id) => directory.person(&id).into_iter().collect(),
            Err(_) => directory.people().filter(|person| person.profile.as_ref().is_some_and(is_called)).collect(),
        };
        found.sort_by_key(|person| (person.created, person.id));
        let unknown =
            || refusal(FailureKind::NotFound, "unknown_user", "there is no such user", "see: vigil user list");
        if text.is_empty() {
            return Err(unknown());
        }
        let first = *found.first().ok_or_else(unknown)?;
        let same = directory.duplicates(first);
        if found.iter().any(|person| !same.contains(&person.id)) {
            return Err(refusal(
                FailureKind::Conflict,
                "ambiguous",
                "several users have this name",
                "name one by its id: vigil user list",
            ));
        }
        Ok(first.clone())
    }

    /// Creates a local account.
    pub(crate) async fn create(
        &self,
        profile: Profile,
        grant: Option<Grant>,
        groups: &[GroupId],
    ) -> Result<PersonId, Failure> {
        let _writing = self.writing.lock().await;
        self.check(&profile, None)?;
        // No one can sign in to a new account before it is invited, and inviting requires an administrator.
        self.check_guarded()?;
        self.add(profile, grant, groups, Vec::new()).await
    }

    /// Creates the first user, an administrator, together with their sign-in data.
    pub(crate) async fn create_first(&self, profile: Profile, data: Data) -> Result<PersonId, Failure> {
        let _writing = self.writing.lock().await;
        if !self.directory().is_empty() {
            return Err(refusal(
                FailureKind::Conflict,
                "already_set_up",
                "there are users already",
                "sign in: vigil login",
            ));
        }
        self.check(&profile, None)?;
        let id = self.add(profile, Some(Grant::admin()), &[], data).await?;
        if self.backend.token_store().tokens().is_empty() {
            // Earlier releases have no users and require credentials only once a token has existed. This token's secret
            // is discarded.
            let name = "ends-free-access".to_owned();
            let role = Role::Writer.into();
            let token = TokenRequest { name, role, for_s: Some(1), classes: None, filter: String::new() };
            if let Err(failure) = self.backend.token_store().create_token(token, access::local()).await {
                tracing::warn!(
                    why = failure.message,
                    "members that run earlier releases need no credentials until a token is created"
                );
            }
        }
        Ok(id)
    }

    /// Returns the account of a company identity, creating it at the first sign-in. It is never matched by name or
    /// e-mail address, since anyone who can choose those at the provider could take over another account.
    pub(crate) async fn provision(&self, profile: Profile) -> Result<PersonId, Failure> {
        let _writing = self.writing.lock().await;
        let profile = profile.cleaned();
        let directory = self.directory();
        let known = profile.external.as_ref().and_then(|external| directory.external(external));
        if self.backend.membership().is_restricted() {
            // It can neither create an account nor update one.
            return known.map(|person| person.id).ok_or_else(super::sign_in_failed);
        }
        if let Some(known) = known {
            if !known.disabled {
                self.write(known.id, PROFILE_TOPIC, &profile).await?;
            }
            return Ok(known.id);
        }
        // An unreadable account may be this person's, and may be disabled.
        if directory.people().any(|person| person.profile.is_none() && !person.erased) {
            let hint = "wait until it is in sync; or erase the accounts that `vigil user list` shows as unreadable";
            return Err(refusal(
                FailureKind::Unavailable,
                "account_unreadable",
                "this node cannot read all accounts",
                hint,
            ));
        }
        self.check_guarded()?;
        self.add(profile, None, &[], Vec::new()).await
    }

    /// Fails unless an administrator exists, because the first user ends access without credentials.
    fn check_guarded(&self) -> Result<(), Failure> {
        let hint = "make one with `vigil user setup`, or a token with `vigil token create NAME --role admin`";
        let refused = refusal(FailureKind::Conflict, "first_user", "there is no administrator yet", hint);
        if self.backend.token_store().has_tokens() { Ok(()) } else { Err(refused) }
    }

    fn check(&self, profile: &Profile, own: Option<PersonId>) -> Result<(), Failure> {
        profile.check().map_err(|why| refusal(FailureKind::Invalid, "bad_profile", why, "nothing was changed"))?;
        if self.directory().local(&profile.name).is_some_and(|other| Some(other.id) != own) {
            return Err(refusal(
                FailureKind::Conflict,
                "name_taken",
                "another user has this login name",
                "choose another name",
            ));
        }
        Ok(())
    }

    async fn add(
        &self,
        profile: Profile,
        grant: Option<Grant>,
        groups: &[GroupId],
        data: Data,
    ) -> Result<PersonId, Failure> {
        let id = PersonId(random()?);
        // The person exists once the profile is written, so a crash in between leaves no person without their role.
        let role = grant.map(|grant| Edit::Role(id, Some(grant)));
        self.apply(role.into_iter().chain(groups.iter().map(|group| Edit::Member(*group, id, true))).collect()).await?;
        let all = data.into_iter().chain([(PROFILE_TOPIC, json(&profile)?)]);
        self.store.write(id, all.map(|(topic, value)| (topic.to_owned(), Some(value))).collect()).await?;
        Ok(id)
    }

    /// Changes the profile of a local account.
    pub(super) async fn set_profile(&self, person: PersonId, profile: &Profile) -> Result<(), Failure> {
        let _writing = self.writing.lock().await;
        self.check(profile, Some(person))?;
        self.write(person, PROFILE_TOPIC, profile).await
    }

    /// Applies the edits that `plan` derives from the current state, unless they would leave no administrator.
    pub(crate) async fn edit(
        &self,
        plan: impl FnOnce(&Directory) -> Result<Vec<Edit>, Failure>,
    ) -> Result<(), Failure> {
        let _writing = self.writing.lock().await;
        let edits = plan(&self.directory())?;
        self.apply(edits).await
    }

    async fn apply(&self, edits: Vec<Edit>) -> Result<(), Failure> {
        let before = self.directory();
        let mut changes = Vec::new();
        for edit in &edits {
            // 48 bits, which every JSON parser represents exactly.
            changes.push(before.change(edit, u64::from_le_bytes(random()?) >> 16));
        }
        let after = (*before).clone().with(changes.iter().map(|change| (change.document.as_str(), &*change.bytes)));
        let is_admin = |token: &TokenStatus| token.role == RoleName::Admin && token.state == TokenState::Good;
        if self.has_admin(&before)
            && !self.has_admin(&after)
            && !self.backend.token_store().tokens().iter().any(is_admin)
        {
            let hint = "make another first: `vigil user role USER admin`, or `vigil token create NAME --role admin`";
            return Err(refusal(FailureKind::Conflict, "last_admin", "this would leave no administrator", hint));
        }
        Ok(self.store.change(FACTS_KIND, changes).await?)
    }

    /// Returns whether an administrator can sign in. One who has not accepted the invitation cannot.
    pub(crate) fn has_admin(&self, directory: &Directory) -> bool {
        let is_external = |id| directory.person(&id).and_then(|it| it.profile.as_ref()?.external.as_ref()).is_some();
        directory.admins().any(|id| is_external(id) || self.store.topics(id).iter().any(|it| it == PASSWORD_TOPIC))
    }

    /// Disables a person and erases their personal data on every member. Returns the erasure requests.
    pub(crate) async fn erase(&self, person: &Person, reason: &str) -> Result<Vec<RequestId>, Failure> {
        let ids = self.directory().duplicates(person);
        let mut requests = Vec::new();
        self.edit(|_| Ok(ids.iter().map(|id| Edit::Disabled(*id, true)).collect())).await?;
        // This comes first, because a retry could no longer read the names.
        if let Some((assets, profile)) = self.backend.assets().zip(person.profile.clone()) {
            let names = vec![person.id.to_string(), profile.name, profile.full_name, profile.email];
            requests.extend(assets.erase_person(names, reason.to_owned()).await?);
        }
        for id in ids {
            requests.extend(self.store.erase(id, reason.to_owned()).await?);
        }
        Ok(requests)
    }

    /// Reads personal data. An error means that data exists, so it must not be treated as absent.
    pub(crate) fn read<T: DeserializeOwned>(&self, person: PersonId, topic: &str) -> Result<Option<T>, Failure> {
        let unknown = |_| {
            refusal(
                FailureKind::Unavailable,
                "account_unreadable",
                "this account was written by a newer release",
                "upgrade this node",
            )
        };
        self.store.read(person, topic)?.map(|bytes| serde_json::from_slice(&bytes).map_err(unknown)).transpose()
    }

    /// Sets personal data. Among concurrent writes the latest wins.
    pub(crate) async fn write<T: Serialize>(&self, person: PersonId, topic: &str, value: &T) -> Result<(), Failure> {
        self.put(person, topic, Some(json(value)?)).await
    }

    pub(crate) async fn remove(&self, person: PersonId, topic: &str) -> Result<(), Failure> {
        self.put(person, topic, None).await
    }

    async fn put(&self, person: PersonId, topic: &str, value: Option<Vec<u8>>) -> Result<(), Failure> {
        if self.store.read(person, topic).is_ok_and(|known| known == value) {
            return Ok(());
        }
        Ok(self.store.write(person, vec![(topic.to_owned(), value)]).await?)
    }

    /// Returns everything stored about a person, without secrets.
    pub(crate) fn report(&self, person: &Person) -> AccountReport {
        let value = |topic: String| {
            let shown = (!topic.starts_with(SECRET_TOPIC)).then(|| self.read::<Value>(person.id, &topic).ok()?);
            (topic, shown.flatten().unwrap_or_default())
        };
        AccountReport {
            user: self.status(person.id),
            data: self.store.topics(person.id).into_iter().map(value).collect(),
            warnings: Vec::new(),
        }
    }

    /// Returns the current status of a person.
    pub(crate) fn status(&self, person: PersonId) -> UserStatus {
        let directory = self.directory();
        directory
            .person(&person)
            .map(|person| UserStatus::of(person, &directory, self.backend.now()))
            .unwrap_or_default()
    }

    /// Consumes a single-use value. Returns false if it was already used. `what` identifies it and is not a secret.
    pub(crate) async fn spend(&self, person: PersonId, what: &str) -> Result<bool, Failure> {
        let _writing = self.writing.lock().await;
        if self.is_spent(person, what) {
            return Ok(false);
        }
        self.store.change(MARKS_KIND, vec![Mark::spent(person, what).change()]).await?;
        Ok(true)
    }

    pub(crate) fn is_spent(&self, person: PersonId, what: &str) -> bool {
        self.store.is_set(&Mark::spent(person, what))
    }

    /// Ends every session of a person.
    pub(crate) async fn end_sessions(&self, person: PersonId) -> Result<(), Failure> {
        self.edit(|_| Ok(vec![Edit::EndSessions(person)])).await
    }

    /// Ends one session.
    pub(crate) async fn end_session(&self, person: PersonId, session: SessionId) -> Result<(), Failure> {
        Ok(self.store.change(MARKS_KIND, vec![Mark::signed_out(person, session).change()]).await?)
    }

    /// Signs a session and builds the response for its holder.
    pub(super) fn issue(&self, session: &Session) -> SignedIn {
        SignedIn {
            session: self.store.sign(session),
            user: session.person.to_string(),
            expires: session.expires.to_string(),
            ends: session.ends.to_string(),
        }
    }
}

fn json(value: &impl Serialize) -> Result<Vec<u8>, Failure> {
    serde_json::to_vec(value).map_err(|_| Failure::Internal("personal data cannot be written as JSON".to_owned()))
}
