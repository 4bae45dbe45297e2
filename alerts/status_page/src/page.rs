//! The document that defines a page.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use vigil_model::zone::Zone;

use crate::limits::{CHECKS_MAX, COMPONENTS_MAX, NAME_CHARS_MAX, TEXT_CHARS_MAX, URL_BYTES_MAX};

const FIELDS: [&str; 6] = ["title", "url", "description", "zone", "mail", "components"];
const FORMER_ZONE: &str = "timezone";

/// A status page.
#[derive(Clone, Debug)]
pub struct Page {
    pub title: String,
    /// Where the public reaches it. Links in mails and in the feed lead there.
    pub url: String,
    pub description: String,
    /// The zone of its days and times.
    pub zone: Zone,
    /// The receiver whose `email` channel writes to subscribers. Without one, nobody can subscribe.
    pub mail: Option<String>,
    pub components: Vec<Component>,
}

/// A part of a service, as its users know it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Component {
    pub name: String,
    pub description: String,
    /// The heading under which it is listed.
    pub group: String,
    /// The ids of the checks and heartbeats behind it. Without any, only notices change its state.
    pub checks: Vec<String>,
    /// Earlier names, by which notices may refer to it.
    pub formerly: Vec<String>,
}

/// Why a document is not a page.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct InvalidPage {
    /// The top-level field at fault; empty for the whole document.
    pub field: &'static str,
    pub message: String,
}

fn invalid(field: &'static str, why: impl std::fmt::Display) -> InvalidPage {
    InvalidPage { field, message: format!("`{field}`: {why}") }
}

fn read_zone(content: &Value) -> Result<Zone, InvalidPage> {
    let key = match (content.get("zone"), content.get(FORMER_ZONE)) {
        (_, None) => "zone",
        (None, Some(_)) => FORMER_ZONE,
        (Some(_), Some(_)) => return Err(invalid(FORMER_ZONE, "it is the former name of `zone`; set only one")),
    };
    match field::<Option<String>>(content, key)? {
        Some(name) => Zone::named(&name).map_err(|error| invalid(key, error)),
        None => Ok(Zone::utc()),
    }
}

impl Page {
    /// Reads the content of a document.
    pub fn from_json(content: &Value) -> Result<Page, InvalidPage> {
        let mut names = content.as_object().into_iter().flat_map(|fields| fields.keys());
        if let Some(name) = names.find(|name| !FIELDS.contains(&name.as_str()) && *name != FORMER_ZONE) {
            let message = format!("unknown field `{name}`; there are: {}", FIELDS.join(", "));
            return Err(InvalidPage { field: "", message });
        }
        let zone = read_zone(content)?;
        let page = Page {
            title: field(content, "title")?,
            url: field(content, "url")?,
            description: field(content, "description")?,
            zone,
            mail: field(content, "mail")?,
            components: field(content, "components")?,
        };
        check_name(&page.title).map_err(|why| invalid("title", why))?;
        check_text(&page.description).map_err(|why| invalid("description", why))?;
        if !is_url(&page.url) {
            return Err(invalid("url", "expected the public address, such as https://status.example.com"));
        }
        check_components(&page.components)?;
        Ok(page)
    }

    /// Returns the public address with a query or a fragment, such as `?format=rss`.
    pub fn link(&self, suffix: &str) -> String {
        let has_path = self.url.matches('/').count() > 2;
        format!("{}{}{suffix}", self.url, if has_path { "" } else { "/" })
    }

    /// Returns the host of the public address, with its port if it names one.
    pub fn authority(&self) -> &str {
        self.url.split('/').nth(2).unwrap_or_default()
    }
}

impl Component {
    /// Whether one of these names is, or was, its own.
    pub fn is_among(&self, names: &[String]) -> bool {
        names.contains(&self.name) || self.formerly.iter().any(|name| names.contains(name))
    }
}

fn field<T: DeserializeOwned + Default>(content: &Value, name: &'static str) -> Result<T, InvalidPage> {
    match &content[name] {
        Value::Null => Ok(T::default()),
        value => T::deserialize(value).map_err(|error| invalid(name, error)),
    }
}

fn check_components(components: &[Component]) -> Result<(), InvalidPage> {
    if !(1..=COMPONENTS_MAX).contains(&components.len()) {
        return Err(invalid("components", format_args!("a page has 1 to {COMPONENTS_MAX} components")));
    }
    let mut names = BTreeSet::new();
    for (index, component) in components.iter().enumerate() {
        let fault = |why: String| invalid("components", format_args!("number {}: {why}", index + 1));
        check_name(&component.name).map_err(|why| fault(format!("`name` {why}")))?;
        check_text(&component.description).map_err(|why| fault(format!("`description` {why}")))?;
        if !component.group.is_empty() {
            check_name(&component.group).map_err(|why| fault(format!("`group` {why}")))?;
        }
        if component.checks.len() > CHECKS_MAX {
            return Err(fault(format!("a component has at most {CHECKS_MAX} checks")));
        }
        for name in component.formerly.iter().chain([&component.name]) {
            if !names.insert(name.to_lowercase()) {
                return Err(fault(format!("the name `{name}` is used twice")));
            }
        }
    }
    Ok(())
}

/// What is wrong with a text that people wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TextFault {
    #[error("is required")]
    Empty,
    #[error("has more than {0} characters")]
    TooLong(usize),
    #[error("has a control character")]
    Control,
}

pub(crate) fn check_name(name: &str) -> Result<(), TextFault> {
    if name.trim().is_empty() {
        return Err(TextFault::Empty);
    }
    if name.chars().count() > NAME_CHARS_MAX {
        return Err(TextFault::TooLong(NAME_CHARS_MAX));
    }
    if name.chars().any(char::is_control) { Err(TextFault::Control) } else { Ok(()) }
}

pub(crate) fn check_text(text: &str) -> Result<(), TextFault> {
    if text.chars().count() > TEXT_CHARS_MAX {
        return Err(TextFault::TooLong(TEXT_CHARS_MAX));
    }
    if text.chars().any(|c| c.is_control() && !matches!(c, '\n' | '\t')) { Err(TextFault::Control) } else { Ok(()) }
}

/// Whether it is a web address without a login, a query or anything that needs escaping.
fn is_url(text: &str) -> bool {
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    let has_host = rest.is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '['));
    has_host && text.len() <= URL_BYTES_MAX && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~:/[]".contains(c))
}
