//! The people who can be paged, and the channels through which each is reached.
//!
//! Records name a person only by the id of a channel, `person/ACCOUNT/VIA`, which holds neither a name nor an address.

mod contacts;
mod workload;

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Severity, Timestamp};

use crate::settings::Times;
pub use contacts::{Contacts, Method};
pub use workload::{Paged, Tally, Workload};

const CHANNEL_PREFIX: &str = "person/";

/// Everybody whom schedules and policies can name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct People {
    by_id: BTreeMap<String, Person>,
    /// The id for each name or address, in lower case.
    ids: BTreeMap<String, String>,
    /// The ids of the members, by the group's name in lower case.
    groups: BTreeMap<String, Vec<String>>,
    /// The groups with further members that only an identity provider knows, in lower case.
    external_groups: BTreeSet<String>,
}

/// A user, or a receiver that stands for someone without an account.
#[derive(Clone, Debug, PartialEq)]
pub struct Person {
    /// The random id of the account, or the name of the receiver.
    pub id: String,
    pub name: String,
    reach: Reach,
}

#[derive(Clone, Debug, PartialEq)]
enum Reach {
    /// All of these channels at once, at any time.
    Channels(Vec<String>),
    Contacts(Contacts),
}

/// One of the notifications with which a person is paged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    pub channel: String,
    /// Milliseconds after the first one.
    pub after_ms: i64,
}

impl People {
    pub(crate) fn with_quiet_hours(&self) -> impl Iterator<Item = (&Person, &Times)> {
        self.by_id.values().filter_map(|person| match &person.reach {
            Reach::Contacts(contacts) => Some((person, contacts.quiet_times()?)),
            Reach::Channels(_) => None,
        })
    }

    /// Adds a person. Of two with the same name, the first keeps it.
    pub fn insert(&mut self, person: Person) {
        self.add_alias(&person.name, &person.id);
        self.by_id.entry(person.id.clone()).or_insert(person);
    }

    /// Lets a person also be found by another name, unless that is taken.
    pub fn add_alias(&mut self, alias: &str, id: &str) {
        if !alias.is_empty() {
            self.ids.entry(alias.to_lowercase()).or_insert_with(|| id.to_owned());
        }
    }

    /// Adds people, given by their ids, to a group.
    pub fn insert_group(&mut self, name: &str, ids: Vec<String>) {
        self.groups.entry(name.to_lowercase()).or_default().extend(ids);
    }

    /// Returns the person with this login name, e-mail address or id, ignoring case.
    pub fn find(&self, name: &str) -> Option<&Person> {
        let id = self.ids.get(&name.to_lowercase()).map_or(name, String::as_str);
        self.by_id.get(id)
    }

    pub fn with_id(&self, id: &str) -> Option<&Person> {
        self.by_id.get(id)
    }

    /// Returns the members of a group.
    pub fn group(&self, name: &str) -> Option<Vec<&Person>> {
        let ids = self.groups.get(&name.to_lowercase())?;
        Some(ids.iter().filter_map(|id| self.by_id.get(id)).collect())
    }

    pub(crate) fn has_group(&self, name: &str) -> bool {
        self.groups.contains_key(&name.to_lowercase())
    }

    pub(crate) fn mark_external(&mut self, group: &str) {
        self.external_groups.insert(group.to_lowercase());
    }

    /// Whether a group has members that cannot be paged because only an identity provider knows them.
    pub(crate) fn has_external_members(&self, group: &str) -> bool {
        self.external_groups.contains(&group.to_lowercase())
    }

    /// Returns the user whose contact method a channel is.
    pub fn of_channel(&self, channel: &str) -> Option<&Person> {
        self.by_id.get(split_channel(channel)?.0)
    }
}

/// Returns the id of the channel for a contact method.
pub fn channel_id(account: &str, via: &str) -> String {
    format!("{CHANNEL_PREFIX}{account}/{via}")
}

/// Returns the account and the method of a personal channel; `None` for the channel of a receiver.
pub fn split_channel(channel: &str) -> Option<(&str, &str)> {
    channel.strip_prefix(CHANNEL_PREFIX)?.split_once('/')
}

impl Person {
    /// Creates a person who is paged through all of these channels at once.
    pub fn with_channels(id: &str, name: &str, channels: Vec<String>) -> Person {
        Person { id: id.to_owned(), name: name.to_owned(), reach: Reach::Channels(channels) }
    }

    /// Creates a user who is paged as their contacts say.
    pub fn with_contacts(id: &str, name: &str, contacts: Contacts) -> Person {
        Person { id: id.to_owned(), name: name.to_owned(), reach: Reach::Contacts(contacts) }
    }

    /// Returns the notifications of a page that begins `at`, in order. There are none if the person cannot be reached.
    pub fn pages(&self, severity: Severity, at: Timestamp) -> Vec<Page> {
        match &self.reach {
            Reach::Channels(channels) => {
                channels.iter().map(|channel| Page { channel: channel.clone(), after_ms: 0 }).collect()
            }
            Reach::Contacts(contacts) => {
                let page =
                    |(place, via)| Page { channel: channel_id(&self.id, via), after_ms: contacts.next_after * place };
                (0_i64..).zip(contacts.order_at(severity, at)).map(page).collect()
            }
        }
    }

    /// Whether quiet hours apply to a page of this severity.
    pub fn is_quiet(&self, severity: Severity, at: Timestamp) -> bool {
        matches!(&self.reach, Reach::Contacts(contacts) if contacts.quiet_at(severity, at).is_some())
    }

    /// Whether quiet hours keep a message of this severity from one of the person's channels.
    pub(crate) fn is_quiet_on(&self, channel: &str, severity: Severity, at: Timestamp) -> bool {
        self.is_quiet(severity, at) && self.pages(severity, at).iter().all(|page| page.channel != channel)
    }

    /// Returns all of the person's channels.
    pub fn channels(&self) -> Vec<String> {
        match &self.reach {
            Reach::Channels(channels) => channels.clone(),
            Reach::Contacts(contacts) => contacts.methods.iter().map(|it| channel_id(&self.id, &it.via)).collect(),
        }
    }

    /// Returns the channels that may carry a notice of a handover, the preferred one first.
    pub fn handover_channels(&self, at: Timestamp) -> Vec<String> {
        match &self.reach {
            Reach::Contacts(contacts) if !contacts.handover_notice => Vec::new(),
            _ => self.pages(Severity::Informational, at).into_iter().map(|page| page.channel).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::channel::testing::tree;

    const METHODS: &str =
        "methods: [{via: sms, address: '+1555'}, {via: voice, address: '+1555'}, {via: email, address: a@b}]\n";

    fn read(rest: &str) -> (Person, Vec<String>) {
        let mut faults = Vec::new();
        let contacts = Contacts::read(&tree(&format!("{METHODS}{rest}")), &mut faults);
        (Person::with_contacts("1", "Ana", contacts), faults.into_iter().map(|fault| fault.message).collect())
    }

    fn pages(person: &Person, severity: Severity, hour: &str) -> String {
        let at = format!("2026-12-18T{hour}:00:00Z").parse().expect("a time");
        let shown = |page: Page| format!("{}+{}", page.channel.replace("person/1/", ""), page.after_ms / 1_000);
        person.pages(severity, at).into_iter().map(shown).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_severity_without_an_order_uses_all_methods_as_listed() {
        let (ana, _) = read("order: {critical: [voice, sms], low: []}\nnext_after: 30s");
        assert_eq!(pages(&ana, Severity::Critical, "12"), "voice+0 sms+30");
        assert_eq!(pages(&ana, Severity::High, "12"), "sms+0 voice+30 email+60");
        assert_eq!(pages(&ana, Severity::Low, "12"), "");
    }

    #[test]
    fn quiet_hours_leave_only_quiet_methods_except_for_critical_incidents() {
        let (ana, _) = read("quiet_hours: {zone: Asia/Tokyo, from: '22:00', to: '07:00', methods: [email]}");
        assert_eq!(pages(&ana, Severity::High, "12"), "sms+0 voice+120 email+240");
        assert_eq!(pages(&ana, Severity::High, "13"), "email+0");
        assert_eq!(pages(&ana, Severity::Critical, "13"), "sms+0 voice+120 email+240");
    }

    #[test]
    fn an_order_may_name_only_listed_methods_and_each_once() {
        let (_, faults) = read("order: {high: [fax, sms, sms]}");
        assert_eq!(faults, ["order: `high`: there is no contact method `fax`", "order: `high` lists `sms` twice"]);
    }

    #[test]
    fn an_alias_never_takes_the_name_of_another_person() {
        let mut people = People::default();
        people.insert(read("").0);
        people.insert(Person::with_channels("2", "ben", Vec::new()));
        people.add_alias("ana", "2");
        people.add_alias("Ben@example.com", "2");
        let id_of = |name| people.find(name).map(|person| person.id.as_str());
        assert_eq!(["ANA", "ben@example.com", "2", "cy"].map(id_of), [Some("1"), Some("2"), Some("2"), None]);
    }
}
