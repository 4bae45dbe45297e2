//! Turns accounts into people, and each contact method into a channel that sends through a *provider*: the channel of a
//! receiver, with the person's address as its recipient.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Part, Replicated, Routing};
use crate::Receiver;
use crate::channel::{AddressError, lacks_recipient};
use crate::people::{Contacts, Method, People, Person, channel_id};

/// A user.
#[derive(Clone, Default, PartialEq)]
pub struct Account {
    pub id: String,
    pub name: String,
    /// May be empty.
    pub email: String,
    /// A disabled user is not paged.
    pub is_disabled: bool,
    /// It comes from an identity provider, where its holder may be able to choose the name.
    pub is_external: bool,
    pub groups: Vec<String>,
    pub contacts: Contacts,
    /// The contacts were edited on two nodes at once, and only the later edit counts.
    pub has_lost_edit: bool,
}

/// A group of users.
#[derive(Clone, PartialEq, Eq)]
pub struct Group {
    pub name: String,
    /// It includes groups of an identity provider, whose members are known only while they sign in.
    pub has_external_members: bool,
}

/// Why a contact method does not work.
#[derive(Debug, thiserror::Error)]
pub enum MethodError {
    #[error("no receiver provides `{0}`; name a receiver, or add one with such a channel and no recipient")]
    NoProvider(String),
    #[error("`{0}`: {1}")]
    Address(String, AddressError),
}

impl Routing {
    /// Returns the channels without a recipient, which anybody may use, by the `via` that selects each: its kind, or the
    /// name of its receiver.
    pub fn providers(&self) -> BTreeMap<String, String> {
        let mut by_kind = BTreeMap::new();
        let mut providers = BTreeMap::new();
        for (name, ids) in &self.settings.names {
            for (id, receiver) in ids.iter().filter_map(|id| self.settings.receivers.get_key_value(id)) {
                if !lacks_recipient(&receiver.channel) {
                    continue;
                }
                by_kind.entry(receiver.kind().to_owned()).or_insert_with(|| id.clone());
                if ids.len() == 1 {
                    providers.insert(name.clone(), id.clone());
                }
            }
        }
        providers.append(&mut by_kind);
        providers
    }

    /// Checks that a method has a provider, and that the provider accepts its address.
    pub fn check_method(&self, method: &Method) -> Result<(), MethodError> {
        self.provider_of(method, &self.providers()).map(drop)
    }

    fn provider_of(&self, method: &Method, providers: &BTreeMap<String, String>) -> Result<String, MethodError> {
        let provider = providers.get(&method.via).or_else(|| self.settings.names.get(&method.via)?.first());
        let provider = provider.ok_or_else(|| MethodError::NoProvider(method.via.clone()))?;
        if let Some(channel) = self.channel_for_checks(provider) {
            channel.check_address(&method.address).map_err(|error| MethodError::Address(method.via.clone(), error))?;
        }
        Ok(provider.clone())
    }

    pub(super) fn add_accounts(&mut self, replicated: &Replicated) {
        let providers = self.providers();
        let mut people = People::default();
        for group in &replicated.groups {
            people.insert_group(&group.name, Vec::new());
            if group.has_external_members {
                people.mark_external(&group.name);
            }
        }
        // These come first, so that nobody gets the pages of another by choosing a name at an identity provider.
        for account in replicated.accounts.iter().filter(|account| !account.is_external) {
            people.add_alias(&account.name, &account.id);
        }
        for account in &replicated.accounts {
            people.add_alias(&account.email, &account.id);
        }
        for account in &replicated.accounts {
            people.insert(self.add_account(account, &providers));
            for group in &account.groups {
                people.insert_group(group, vec![account.id.clone()]);
            }
        }
        for (name, channels) in &self.settings.names {
            people.insert(Person::with_channels(name, name, channels.clone()));
        }
        self.settings.people = Arc::new(people);
    }

    fn add_account(&mut self, account: &Account, providers: &BTreeMap<String, String>) -> Person {
        if account.is_disabled {
            return Person::with_channels(&account.id, &account.name, Vec::new());
        }
        if account.has_lost_edit {
            let why = "edited on two nodes at once, and only the later edit counts; check them and save them again";
            self.report(Part::Contacts, &account.name, [why.to_owned()]);
        }
        let mut contacts = account.contacts.clone();
        if contacts.methods.is_empty() {
            // Getting an account must not end the pages of someone who had none.
            let namesake = self.settings.names.iter().find(|(name, _)| name.eq_ignore_ascii_case(&account.name));
            if let Some((_, channels)) = namesake {
                return Person::with_channels(&account.id, &account.name, channels.clone());
            }
            if !account.email.is_empty() && providers.contains_key("email") {
                contacts.methods.push(Method { via: "email".to_owned(), address: account.email.clone() });
            }
        }
        for method in &contacts.methods {
            let id = channel_id(&account.id, &method.via);
            match self.provider_of(method, providers) {
                Ok(provider) => self.add_personal_channel(&id, &provider, &method.address),
                Err(why) => {
                    self.report(Part::Contacts, &account.name, [why.to_string()]);
                    self.mark_unavailable(&id, why.to_string());
                }
            }
        }
        Person::with_contacts(&account.id, &account.name, contacts)
    }

    fn add_personal_channel(&mut self, id: &str, provider: &str, address: &str) {
        if let Some(settings) = self.settings.receivers.get(provider).cloned() {
            // A fallback would not know the address. The person's next method takes its place.
            self.settings.receivers.insert(id.to_owned(), Receiver { fallback: None, ..settings });
        }
        match self.settings.unavailable.get(provider).cloned() {
            Some(why) => self.mark_unavailable(id, why),
            None => Arc::make_mut(&mut self.receivers).insert_personal(id, provider, address),
        }
    }
}
