//! E-mail subscriptions with double opt-in.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use vigil_model::{Hash, Timestamp};

use crate::limits::{REQUEST_LIFE_MS, REQUESTS_MAX, SUBSCRIBERS_MAX};

/// A request to subscribe, or a confirmed subscription, as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subscription {
    pub page: String,
    /// `None` in a request that leads to no mail, because its address has had one or is subscribed.
    pub address: Option<String>,
    /// The secret in the links that confirm and end it.
    pub token: String,
    /// When it was requested or confirmed.
    pub at: Timestamp,
}

impl Subscription {
    pub(crate) fn has_expired(&self, now: Timestamp) -> bool {
        now >= self.at.plus_millis(REQUEST_LIFE_MS)
    }

    /// Whether it has this address, in any case.
    pub fn is_of(&self, address: &str) -> bool {
        self.address.as_deref().is_some_and(|own| own.eq_ignore_ascii_case(address))
    }
}

/// Returns the id of the subscription with this token. Ids appear in logs, and do not reveal the token.
pub fn subscriber_id(token: &str) -> String {
    Hash::of("vigil status subscriber v1", token.as_bytes()).to_hex()[..32].to_owned()
}

/// The subscriptions to all pages, by their ids.
#[derive(Clone, Debug, Default)]
pub struct Subscribers {
    pub requests: BTreeMap<String, Subscription>,
    pub confirmed: BTreeMap<String, Subscription>,
}

/// Why a request is not taken. Neither reason depends on who is subscribed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("this is not an e-mail address such as ann@example.com")]
    Address,
    #[error("this page takes no more subscriptions at the moment")]
    Full,
}

impl Subscribers {
    /// Returns the request to store. There is one for a known address too, so that neither the time of the answer nor
    /// the room that is left tells whether an address is subscribed.
    pub fn request(&self, page: &str, address: &str, token: String, now: Timestamp) -> Result<Subscription, Refusal> {
        let address = address.trim();
        if !is_address(address) {
            return Err(Refusal::Address);
        }
        if self.is_full(page, now) {
            return Err(Refusal::Full);
        }
        let wanted = mailbox(address);
        let mut asked = self.waiting(page, now).filter_map(|(_, request)| request.address.as_deref());
        let was_asked = asked.any(|other| mailbox(other) == wanted);
        let is_subscribed = self.confirmed.values().any(|it| it.page == page && it.is_of(address));
        let address = if was_asked || is_subscribed { None } else { Some(address.to_owned()) };
        Ok(Subscription { page: page.to_owned(), address, token, at: now })
    }

    /// Whether a page takes no request now.
    pub fn is_full(&self, page: &str, now: Timestamp) -> bool {
        let waiting = self.waiting(page, now).count();
        waiting >= REQUESTS_MAX
            || waiting + self.confirmed.values().filter(|it| it.page == page).count() >= SUBSCRIBERS_MAX
    }

    /// Returns the subscription that a token confirms, if its request is still open.
    pub fn confirm(&self, token: &str, now: Timestamp) -> Option<Subscription> {
        let request = self.requests.get(&subscriber_id(token))?;
        if request.has_expired(now) || request.address.is_none() {
            return None;
        }
        Some(Subscription { at: now, ..request.clone() })
    }

    /// Returns the requests of a page that have not expired.
    pub fn waiting(&self, page: &str, now: Timestamp) -> impl Iterator<Item = (&String, &Subscription)> {
        self.requests.iter().filter(move |(_, request)| request.page == page && !request.has_expired(now))
    }

    /// Returns the confirmed subscriptions of a page, the oldest first and one for each address. Disconnected sites may
    /// have taken several.
    pub fn of_page(&self, page: &str) -> Vec<(&String, &Subscription)> {
        let mut all: Vec<_> = self.confirmed.iter().filter(|(_, subscription)| subscription.page == page).collect();
        all.sort_by_key(|(_, subscription)| subscription.at);
        let mut seen = BTreeSet::new();
        all.retain(|(_, it)| it.address.as_ref().is_some_and(|address| seen.insert(address.to_lowercase())));
        all
    }

    /// Returns all requests and subscriptions.
    pub fn all(&self) -> impl Iterator<Item = (&String, &Subscription)> {
        self.requests.iter().chain(&self.confirmed)
    }

    /// Returns the ids of everything that has the page and the address of this id.
    pub fn duplicates(&self, id: &str) -> BTreeSet<String> {
        let Some(given) = self.confirmed.get(id).or(self.requests.get(id)) else { return BTreeSet::new() };
        let address = given.address.as_deref().unwrap_or_default();
        let same = self.all().filter(|(_, it)| it.page == given.page && it.is_of(address));
        same.map(|(id, _)| id.clone()).collect()
    }
}

/// Whether it is a bare address at a domain name. `%` and `!`, by which old servers route mail onwards, are refused.
fn is_address(text: &str) -> bool {
    let Some((local, domain)) = text.split_once('@') else { return false };
    let are_words = |part: &str, signs: &str| {
        part.split('.')
            .all(|word| !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c)))
    };
    text.len() <= 254
        && local.len() <= 64
        && are_words(local, "'+-=_")
        && domain.contains('.')
        && are_words(domain, "-")
}

/// Returns what the spellings of one mailbox have in common. Most providers ignore a `+tag`, but only Gmail ignores dots.
fn mailbox(address: &str) -> String {
    let address = address.to_lowercase();
    let (local, domain) = address.split_once('@').unwrap_or((&address, ""));
    let untagged = local.split('+').next().unwrap_or(local);
    match domain {
        "gmail.com" | "googlemail.com" => format!("{}@gmail.com", untagged.replace('.', "")),
        _ => format!("{untagged}@{domain}"),
    }
}
