//! An asset, and the rules for its values.

use std::borrow::Cow;
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use icu_normalizer::ComposingNormalizerBorrowed;
use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use crate::limits::{LIST_BYTES_MAX, TEXT_BYTES_MAX};

/// What separates the aliases or tags in a cell of a table.
pub(crate) const LIST_SEPARATORS: [char; 4] = [',', ';', '|', '\n'];

/// A host, user or service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asset {
    pub kind: Kind,
    /// With the kind, it identifies the asset. Case does not matter.
    pub name: String,
    /// Addresses, networks and other names, sorted.
    pub aliases: Vec<String>,
    /// A user, group, schedule or receiver; may be empty.
    pub owner: String,
    pub criticality: Option<Criticality>,
    /// Sorted.
    pub tags: Vec<String>,
}

/// What an asset is. Pages store the position of a variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Kind {
    Host,
    Service,
    User,
}

/// How much depends on an asset. Pages store the position of a variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Criticality {
    Low,
    Medium,
    High,
    Critical,
}

/// New values for an asset, which is created if necessary. What is `None` stays as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    pub(crate) kind: Kind,
    pub(crate) name: String,
    pub(crate) aliases: Option<Vec<String>>,
    pub(crate) owner: Option<String>,
    pub(crate) criticality: Option<Option<Criticality>>,
    pub(crate) tags: Option<Vec<String>>,
}

/// Why a value is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AssetError {
    #[error("the name is empty")]
    NoName,
    #[error("the kind is empty; write host, user or service")]
    NoKind,
    #[error("`{0}` is not a kind of asset; write host, user or service")]
    Kind(String),
    #[error("`{0}` is not a criticality; write low, medium, high or critical")]
    Criticality(String),
    #[error("`{0}` is not a valid address or network")]
    Address(String),
    #[error("the {0} is longer than {TEXT_BYTES_MAX} bytes")]
    TooLong(&'static str),
    #[error("the {what} cannot contain {character:?}")]
    Character { what: &'static str, character: char },
    #[error("the {0} list is longer than {LIST_BYTES_MAX} bytes")]
    ListTooLong(&'static str),
}

impl Kind {
    pub fn name(self) -> &'static str {
        match self {
            Kind::Host => "host",
            Kind::Service => "service",
            Kind::User => "user",
        }
    }
}

/// Also reads the words that other inventories use.
impl FromStr for Kind {
    type Err = AssetError;

    fn from_str(text: &str) -> Result<Kind, AssetError> {
        let text = text.trim();
        if text.is_empty() {
            return Err(AssetError::NoKind);
        }
        // The last word decides, as in `Linux Server` and `cmdb_ci_server`.
        let last_word = text.rsplit([' ', '_']).next().unwrap_or(text);
        match last_word.to_lowercase().as_str() {
            "host" | "server" | "computer" | "workstation" | "laptop" | "desktop" | "machine" | "vm" | "device"
            | "router" | "switch" | "firewall" | "printer" | "network" | "subnet" => Ok(Kind::Host),
            "service" | "application" | "app" | "database" | "website" => Ok(Kind::Service),
            "user" | "person" | "account" | "identity" | "employee" => Ok(Kind::User),
            _ => Err(AssetError::Kind(quoted(text))),
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Criticality {
    pub fn name(self) -> &'static str {
        match self {
            Criticality::Low => "low",
            Criticality::Medium => "medium",
            Criticality::High => "high",
            Criticality::Critical => "critical",
        }
    }

    /// Returns the factor by which it weighs a risk score.
    pub fn weight(self) -> f64 {
        match self {
            Criticality::Low => 0.5,
            Criticality::Medium => 1.0,
            Criticality::High => 1.5,
            Criticality::Critical => 2.0,
        }
    }
}

/// Also reads ranks such as `1 - most critical`. A bare number is refused, because scales run both ways.
impl FromStr for Criticality {
    type Err = AssetError;

    fn from_str(text: &str) -> Result<Criticality, AssetError> {
        let words = text.trim_start_matches(|letter: char| !letter.is_alphabetic());
        match folded(words).as_str() {
            "low" | "verylow" | "notcritical" => Ok(Criticality::Low),
            "medium" | "moderate" | "normal" | "lesscritical" => Ok(Criticality::Medium),
            "high" | "somewhatcritical" => Ok(Criticality::High),
            "critical" | "veryhigh" | "extreme" | "mostcritical" | "missioncritical" => Ok(Criticality::Critical),
            _ => Err(AssetError::Criticality(quoted(text.trim()))),
        }
    }
}

impl Edit {
    /// Returns an edit that only makes sure that the asset exists.
    pub fn new(kind: Kind, name: &str) -> Result<Edit, AssetError> {
        // A spreadsheet that splits lines at semicolons would make a cell, and perhaps a formula, of what follows one.
        let name = checked("name", name, &[';'])?;
        if name.is_empty() {
            return Err(AssetError::NoName);
        }
        Ok(Edit { kind, name, aliases: None, owner: None, criticality: None, tags: None })
    }

    pub fn kind(&self) -> Kind {
        self.kind
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn owner(&self) -> Option<&str> {
        self.owner.as_deref()
    }

    /// An empty text removes the owner.
    pub fn set_owner(&mut self, owner: &str) -> Result<(), AssetError> {
        self.owner = Some(checked("owner", owner, &[';'])?);
        Ok(())
    }

    /// An empty text removes the criticality.
    pub fn set_criticality(&mut self, text: &str) -> Result<(), AssetError> {
        self.criticality = Some(if text.trim().is_empty() { None } else { Some(text.parse()?) });
        Ok(())
    }

    pub fn set_aliases<'a>(&mut self, aliases: impl IntoIterator<Item = &'a str>) -> Result<(), AssetError> {
        let aliases = checked_list("alias", aliases)?;
        if let Some(mistyped) = aliases.iter().find(|alias| looks_like_network(alias) && network(alias).is_none()) {
            return Err(AssetError::Address(mistyped.clone()));
        }
        self.aliases = Some(aliases);
        Ok(())
    }

    pub fn set_tags<'a>(&mut self, tags: impl IntoIterator<Item = &'a str>) -> Result<(), AssetError> {
        self.tags = Some(checked_list("tag", tags)?);
        Ok(())
    }
}

fn checked(what: &'static str, text: &str, forbidden: &[char]) -> Result<String, AssetError> {
    let text = composed(text.trim());
    if text.len() > TEXT_BYTES_MAX {
        return Err(AssetError::TooLong(what));
    }
    match text.chars().find(|letter| letter.is_control() || forbidden.contains(letter)) {
        Some(character) => Err(AssetError::Character { what, character }),
        None => Ok(text.into_owned()),
    }
}

fn checked_list<'a>(what: &'static str, texts: impl IntoIterator<Item = &'a str>) -> Result<Vec<String>, AssetError> {
    let mut list = Vec::new();
    let mut bytes = 0;
    for text in texts {
        let text = checked(what, text, &LIST_SEPARATORS)?;
        if text.is_empty() {
            continue;
        }
        // Each also takes the room of its stamp.
        bytes += text.len() + size_of::<u64>();
        if bytes > LIST_BYTES_MAX {
            return Err(AssetError::ListTooLong(what));
        }
        list.push(text);
    }
    list.sort_unstable();
    list.dedup();
    Ok(list)
}

/// Reads a network, or an address as the network of only itself. `10.0.0.5/24` is an address with its netmask.
pub(crate) fn network(text: &str) -> Option<IpNet> {
    match text.parse::<IpAddr>() {
        Ok(address) => Some(address.to_canonical().into()),
        Err(_) => text.parse::<IpNet>().ok().map(|it| if it == it.trunc() { it } else { it.addr().into() }),
    }
}

/// Whether a text is meant as an address, a network or a range. As a name, it would silently match nothing.
fn looks_like_network(text: &str) -> bool {
    let is_ipv4 = text.matches('.').count() >= 3 && text.chars().all(|it| it.is_ascii_digit() || "./-* ".contains(it));
    let has_prefix_length = text.split_once('/').is_some_and(|(address, _)| address.parse::<IpAddr>().is_ok());
    is_ipv4 || has_prefix_length
}

/// Some systems write `ë` as one character, and others as two.
fn composed(text: &str) -> Cow<'_, str> {
    if text.is_ascii() { Cow::Borrowed(text) } else { ComposingNormalizerBorrowed::new_nfc().normalize(text) }
}

/// Returns a name in the form in which names are compared.
pub(crate) fn comparable(name: &str) -> String {
    composed(name.trim()).to_lowercase()
}

/// Returns the letters and digits of a text in lower case, so that `IP address` and `ip_address` are equal.
pub(crate) fn folded(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Shortens a value for an error message.
pub(crate) fn quoted(text: &str) -> String {
    text.chars().take(60).collect()
}
