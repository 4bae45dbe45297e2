//! Receivers that are documents.
//!
//! They have the form of a receiver in a settings file, but any member can write them. So they run no program, read no
//! file or variable, and hold no secret: `token: {secret: NAME}` refers to one that the node declares, or to a stored
//! one. Every node enforces this when it puts a document in force, whatever the author's node has checked.

use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_model::Cause;
use vigil_model::tree::{Content, Entry, Fault, Node, Place};

use super::secrets::SecretError;
use super::{Checked, Routing, START, no_such_receiver, yaml};
use crate::channel::{Receiver, Receivers, is_name, with_main_key};

/// The keys whose value must be a reference.
const SECRET_KEYS: [&str; 7] =
    ["token", "key", "secret", "password", "client_secret", "refresh_token", "authorization"];
/// The kinds of channel whose URL is the credential.
const SECRET_URLS: [&str; 4] = ["slack", "teams", "discord", "mattermost"];
/// These stand for secrets while the form of a document is checked.
const ANY_URL: &str = "https://secret.invalid/";
const ANY_TOKEN: &str = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// Why this node cannot send through a channel of a document.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unusable {
    #[error(transparent)]
    Secret(#[from] SecretError),
    #[error("{}", .0.first().map_or("it is invalid", |fault| fault.message.as_str()))]
    Invalid(Vec<Fault>),
}

/// A `{secret: NAME}` in a channel.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Reference {
    pub(super) name: String,
    /// Where it stands, such as `token` or `headers.authorization`.
    pub(super) key: String,
}

impl Reference {
    pub(super) fn is_url(&self) -> bool {
        self.key == "url"
    }

    /// The [`Resolve`] with which the form of a document is checked.
    pub(super) fn placeholder(&self) -> Result<String, SecretError> {
        Ok(if self.is_url() { ANY_URL } else { ANY_TOKEN }.to_owned())
    }
}

/// Returns the text that replaces a reference.
type Resolve<'r> = &'r dyn Fn(&Reference) -> Result<String, SecretError>;

/// A channel whose secrets have not yet been checked against its destinations.
pub(super) struct Built {
    pub(super) channel: Arc<Receiver>,
    pub(super) references: BTreeSet<Reference>,
    has_plain_http: bool,
}

impl Built {
    pub(super) fn urls(&self) -> impl Iterator<Item = &str> {
        self.channel.urls().iter().map(vigil_net::Secret::reveal)
    }
}

impl Routing {
    pub(super) fn add_receiver(&mut self, name: &str, text: &str) -> Checked {
        if self.local.contains(name) {
            let errors = Routing::default().add_receiver(name, text).errors;
            let message = "this node uses the receiver of the same name in its own file instead".to_owned();
            return Checked { errors, warnings: vec![Fault { at: START, message }] };
        }
        let (value, errors) = yaml(text);
        let mut checked = Checked { errors, warnings: Vec::new() };
        let entry = Entry { key: name.to_owned(), at: START, value };
        for (id, section) in self.settings.add_receiver_document(&entry, &mut checked.errors) {
            // The form is checked without secrets first, so that all nodes find the same errors.
            let usable = match build(&id, &section, &Reference::placeholder) {
                Ok(form) => {
                    for reference in form.references {
                        self.receivers_by_secret.entry(reference.name).or_default().insert(name.to_owned());
                    }
                    self.usable_channel(&id, &section).inspect_err(|why| {
                        checked.warnings.push(Fault { at: section.at, message: why.to_string() });
                    })
                }
                Err(why) => {
                    if let Unusable::Invalid(faults) = &why {
                        checked.errors.extend_from_slice(faults);
                    }
                    Err(why)
                }
            };
            match usable {
                Ok(channel) => Arc::make_mut(&mut self.receivers).insert(channel),
                Err(why) => self.mark_unavailable(&id, why.to_string()),
            }
        }
        checked
    }

    /// Builds a channel with its secrets, if each may be sent to all of its destinations.
    pub(super) fn usable_channel(&self, id: &str, section: &Node) -> Result<Arc<Receiver>, Unusable> {
        let built = build(id, section, &|reference| self.secret_value(reference))?;
        for Reference { name, .. } in &built.references {
            if self.secrets.is_declared(name) {
                built.urls().try_for_each(|url| self.secrets.permit(name, url, !built.has_plain_http))?;
            } else {
                self.permit_stored(name, &built)?;
            }
        }
        Ok(built.channel)
    }

    pub(super) fn unknown_fallback(&self, name: &str) -> Option<String> {
        let channel = self.settings.names.get(name)?.first()?;
        let fallback = self.settings.receivers.get(channel)?.fallback.as_ref()?;
        if self.settings.names.contains_key(fallback) {
            None
        } else {
            Some(format!("`fallback`: {}", no_such_receiver(fallback)))
        }
    }

    /// Returns a channel for checking addresses, even if this node lacks its secrets.
    pub(super) fn channel_for_checks(&self, id: &str) -> Option<Arc<Receiver>> {
        self.receivers.shared(id).or_else(|| {
            let section = &self.settings.receivers.get(id)?.channel;
            Some(build(id, section, &Reference::placeholder).ok()?.channel)
        })
    }
}

/// Builds one channel.
pub(super) fn build(id: &str, section: &Node, resolve: Resolve<'_>) -> Result<Built, Unusable> {
    let mut section = section.clone();
    let mut binder =
        Binder { resolve, is_url_secret: false, used: BTreeSet::new(), has_plain_http: false, faults: Vec::new() };
    if let Content::Map(channels) = &mut section.content {
        for channel in channels {
            binder.channel(channel)?;
        }
    }
    let Binder { mut faults, used, has_plain_http, .. } = binder;
    if !faults.is_empty() {
        return Err(Unusable::Invalid(faults));
    }
    let no_files = |_: &str| Err(Cause::new("a document cannot name a file"));
    let built = Receivers::read([(id, &section)], &no_files, &mut faults).shared(id);
    match built {
        Some(channel) if faults.is_empty() => Ok(Built { channel, references: used, has_plain_http }),
        _ => Err(Unusable::Invalid(faults)),
    }
}

/// Replaces the references in a channel's settings, and refuses what a document must not have.
struct Binder<'s> {
    resolve: Resolve<'s>,
    is_url_secret: bool,
    used: BTreeSet<Reference>,
    has_plain_http: bool,
    faults: Vec<Fault>,
}

impl Binder<'_> {
    fn channel(&mut self, channel: &mut Entry) -> Result<(), SecretError> {
        if channel.key == "command" {
            self.fault(channel.at, "a `command` channel can only be defined in a node's own file".to_owned());
            return Ok(());
        }
        self.is_url_secret = SECRET_URLS.contains(&channel.key.as_str());
        if matches!(channel.value.content, Content::Scalar(_)) || reference(&channel.value).is_some() {
            let Some(spelled_out) = with_main_key(&channel.key, &channel.value) else { return Ok(()) };
            channel.value = spelled_out;
        }
        self.value(&mut channel.value, false)
    }

    fn value(&mut self, node: &mut Node, are_headers: bool) -> Result<(), SecretError> {
        match &mut node.content {
            Content::Map(entries) => entries.iter_mut().try_for_each(|entry| self.entry(entry, are_headers))?,
            Content::List(items) => items.iter_mut().try_for_each(|item| self.value(item, false))?,
            // `${{ amount }}` is a template.
            Content::Scalar(text) if text.replace("${{", "").contains("${") => {
                self.fault(node.at, "a document cannot use `${…}`; write `{secret: NAME}`".to_owned());
            }
            Content::Scalar(text) => self.has_plain_http |= text.starts_with("http://"),
            Content::Nothing => {}
        }
        Ok(())
    }

    fn entry(&mut self, entry: &mut Entry, is_header: bool) -> Result<(), SecretError> {
        let key = entry.key.to_ascii_lowercase();
        let must_be_secret = SECRET_KEYS.contains(&key.as_str()) || (key == "url" && self.is_url_secret);
        // Anywhere else, a secret could end up in the text of a message or of an error.
        let may_be_secret = must_be_secret || is_header || key == "url";
        let refusal = match reference(&entry.value) {
            _ if is_header && key == "host" => "a document cannot set the header `host`".to_owned(),
            _ if key.ends_with("_file") => format!("`{key}`: a document cannot name a file; write `{{secret: NAME}}`"),
            Some(name) if !is_name(name) => {
                "the name of a secret has 1 to 64 letters, digits, `-`, `_` and `.`".to_owned()
            }
            Some(name) if may_be_secret => {
                let key = if is_header { format!("headers.{key}") } else { key };
                entry.value.content = Content::Scalar(self.secret(Reference { name: name.to_owned(), key })?);
                return Ok(());
            }
            Some(_) => format!("`{key}` cannot be a secret"),
            None if must_be_secret => format!(
                "a document holds no secrets; write `{key}: {{secret: NAME}}`, and enter the value in the form or with `vigil secrets set NAME`"
            ),
            None => return self.value(&mut entry.value, key == "headers"),
        };
        self.fault(entry.at, refusal);
        Ok(())
    }

    fn secret(&mut self, reference: Reference) -> Result<String, SecretError> {
        let value = (self.resolve)(&reference)?;
        self.used.insert(reference);
        self.has_plain_http |= value.starts_with("http://");
        Ok(value)
    }

    fn fault(&mut self, at: Place, message: String) {
        self.faults.push(Fault { at, message });
    }
}

/// Returns the name in `{secret: NAME}`.
pub fn reference(node: &Node) -> Option<&str> {
    let Content::Map(entries) = &node.content else { return None };
    match entries.as_slice() {
        [Entry { key, value: Node { content: Content::Scalar(name), .. }, .. }] if key == "secret" => Some(name),
        _ => None,
    }
}
