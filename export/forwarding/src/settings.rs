//! Parses the section `forwarders`.

use std::time::Duration;

use vigil_ingest::NatsInput;
use vigil_ingest::endpoint::{Endpoint, Schemes};
use vigil_model::Class;
use vigil_model::tree::{Entry, Fault, Node, Options};
use vigil_subscriptions::Topic;

use crate::limits::{BATCH_EVENTS_DEFAULT, BATCH_EVENTS_MAX, FORWARDERS_MAX, TIMEOUT_DEFAULT, TIMEOUT_MAX};
use crate::protocols::elastic::Elastic;
use crate::protocols::hec::Hec;
use crate::protocols::otlp::Signal;
use crate::protocols::{Api, syslog};

const HTTP: Schemes = [("http", 80), ("https", 443)];
const SYSLOG: Schemes = [("tcp", 514), ("tls", 6514)];
const RELP: Schemes = [("tcp", 2514), ("tls", 2514)];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forwarder {
    pub name: String,
    pub class: Topic,
    /// VQL.
    pub filter: String,
    /// Whether a new forwarder also sends the events that are already stored.
    pub from_start: bool,
    /// The number of events that are read at once.
    pub batch: usize,
    pub timeout: Duration,
    pub to: Destination,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Destination {
    Http(Endpoint, Http),
    Syslog(Endpoint, syslog::Format),
    Relp(Endpoint, syslog::Format),
    Nats { endpoint: Endpoint, subject: String },
    Plugin(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Http {
    pub api: Api,
    pub gzip: bool,
    pub headers: Vec<(String, String)>,
}

impl Destination {
    /// Returns the value of `to`.
    pub fn kind(&self) -> &'static str {
        match self {
            Destination::Http(_, Http { api: Api::Hec(_), .. }) => "hec",
            Destination::Http(_, Http { api: Api::Elastic(_), .. }) => "elastic",
            Destination::Http(_, Http { api: Api::Otlp(_), .. }) => "otlp",
            Destination::Syslog(..) => "syslog",
            Destination::Relp(..) => "relp",
            Destination::Nats { .. } => "nats",
            Destination::Plugin(_) => "plugin",
        }
    }

    /// Whether the target confirms the events that it takes.
    pub fn acknowledges(&self) -> bool {
        !matches!(self, Destination::Syslog(..))
    }

    /// Identifies where the events end up. It is a hash, since the path of a URL may hold a secret.
    pub fn fingerprint(&self) -> [u8; 32] {
        let place = match self {
            Destination::Http(endpoint, Http { api, .. }) => {
                let index = match api {
                    Api::Hec(hec) => hec.index.as_deref().unwrap_or_default(),
                    Api::Elastic(elastic) => &elastic.index,
                    Api::Otlp(_) => "",
                };
                format!("{} {index}", api.url(&endpoint.address))
            }
            Destination::Nats { subject, .. } => format!("{} {subject}", self.shown()),
            Destination::Syslog(..) | Destination::Relp(..) | Destination::Plugin(_) => self.shown(),
        };
        blake3::hash(format!("{} {place}", self.kind()).as_bytes()).into()
    }

    /// Returns the host that it connects to; `None` for a plugin.
    pub fn host(&self) -> Option<&str> {
        match self {
            Destination::Http(endpoint, _)
            | Destination::Syslog(endpoint, _)
            | Destination::Relp(endpoint, _)
            | Destination::Nats { endpoint, .. } => Some(&endpoint.address.host),
            Destination::Plugin(_) => None,
        }
    }

    /// Names the target without any secret.
    pub fn shown(&self) -> String {
        match self {
            Destination::Http(endpoint, _)
            | Destination::Syslog(endpoint, _)
            | Destination::Relp(endpoint, _)
            | Destination::Nats { endpoint, .. } => endpoint.address.origin(),
            Destination::Plugin(name) => name.clone(),
        }
    }
}

/// Returns the forwarders. `is_output` says whether the node has an output plugin of some name.
pub fn read(section: &Node, is_output: &dyn Fn(&str) -> bool, faults: &mut Vec<Fault>) -> Vec<Forwarder> {
    let entries = Options::of(section, "forwarders", faults).rest();
    if entries.len() > FORWARDERS_MAX {
        faults.push(Fault { at: section.at, message: format!("a node has at most {FORWARDERS_MAX} forwarders") });
    }
    entries.into_iter().filter_map(|entry| forwarder(entry, is_output, faults)).collect()
}

fn forwarder(entry: &Entry, is_output: &dyn Fn(&str) -> bool, faults: &mut Vec<Fault>) -> Option<Forwarder> {
    let name = entry.key.clone();
    let mut options = Options::of(&entry.value, format!("forwarder `{name}`"), faults);
    if name.len() > 40 || !is_word(&name) {
        options.fault(entry.at, "a name has 1 to 40 letters, digits, `-` and `_`");
    }
    let class = options.read("class", str::parse::<Topic>).unwrap_or(Topic::Class(Class::Logs));
    let forwarder = Forwarder {
        name,
        filter: options.read("filter", crate::filter::check).unwrap_or_else(|| "*".to_owned()),
        from_start: options.flag("from_start", false),
        batch: options.number("batch", 1, BATCH_EVENTS_MAX).unwrap_or(BATCH_EVENTS_DEFAULT) as usize,
        timeout: options.duration("timeout", TIMEOUT_MAX).unwrap_or(TIMEOUT_DEFAULT),
        to: destination(class, &mut options)?,
        class,
    };
    if forwarder.timeout < Duration::from_secs(1) {
        options.fault(entry.at, "`timeout` is at least 1s");
    }
    if let Destination::Plugin(plugin) = &forwarder.to
        && !is_output(plugin)
    {
        options.fault(entry.at, format_args!("the section `plugins` has no `{plugin}` with `kind: output`"));
    }
    options.finish();
    Some(forwarder)
}

fn destination(class: Topic, options: &mut Options<'_, '_>) -> Option<Destination> {
    let (at, kind) = options.required("to")?;
    match kind {
        "hec" => {
            http(Api::Hec(Hec { index: text(options, "index"), sourcetype: text(options, "sourcetype") }), options)
        }
        "elastic" => {
            let resend_as_text = options.flag("resend_as_text", true);
            http(Api::Elastic(Elastic { index: options.required("index")?.1.to_owned(), resend_as_text }), options)
        }
        "otlp" if class == Topic::Class(Class::Metrics) => {
            options.fault(at, "metrics cannot be forwarded with `otlp`; the other targets get one event per sample");
            None
        }
        "otlp" if class == Topic::Class(Class::Traces) => http(Api::Otlp(Signal::Traces), options),
        "otlp" => http(Api::Otlp(Signal::Logs), options),
        "syslog" => Some(Destination::Syslog(anonymous(options, SYSLOG)?, syslog_format(options))),
        "relp" => Some(Destination::Relp(anonymous(options, RELP)?, syslog_format(options))),
        "nats" => nats(options),
        "plugin" => Some(Destination::Plugin(options.required("plugin")?.1.to_owned())),
        _ => {
            options.fault(
                at,
                format_args!("`{kind}` is not a target; there are: hec, elastic, otlp, syslog, relp, nats, plugin"),
            );
            None
        }
    }
}

fn http(api: Api, options: &mut Options<'_, '_>) -> Option<Destination> {
    let gzip = options.read("compression", |name| match name {
        "gzip" => Ok(true),
        "none" => Ok(false),
        _ => Err("expected gzip or none"),
    });
    let mut headers = Vec::new();
    for (name, value) in options.pairs("headers") {
        if !is_word(name) || value.contains(char::is_control) {
            options.fault(options.at(), format_args!("the header `{name}` has a character that HTTP does not allow"));
        }
        headers.push((name.to_owned(), value.to_owned()));
    }
    Some(Destination::Http(Endpoint::read(options, HTTP)?, Http { api, gzip: gzip.unwrap_or(true), headers }))
}

fn anonymous(options: &mut Options<'_, '_>, schemes: Schemes) -> Option<Endpoint> {
    let endpoint = Endpoint::read(options, schemes)?;
    if endpoint.login.is_some() {
        options.fault(options.at(), "syslog has no tokens or passwords; use `cert_file` and `key_file`");
    }
    Some(endpoint)
}

fn syslog_format(options: &mut Options<'_, '_>) -> syslog::Format {
    let format = options.read("format", |name| match name {
        "json" => Ok(syslog::Format::Json),
        "message" => Ok(syslog::Format::Message),
        _ => Err("expected json or message"),
    });
    format.unwrap_or(syslog::Format::Json)
}

fn nats(options: &mut Options<'_, '_>) -> Option<Destination> {
    let endpoint = Endpoint::read(options, NatsInput::SCHEMES);
    let (at, subject) = options.required("subject")?;
    if subject.contains(char::is_whitespace) || subject.split('.').any(|part| ["", "*", ">"].contains(&part)) {
        options.fault(at, "expected a subject without wildcards, such as vigil.logs");
    }
    Some(Destination::Nats { endpoint: endpoint?, subject: subject.to_owned() })
}

fn text(options: &mut Options<'_, '_>, key: &'static str) -> Option<String> {
    options.text(key).map(|(_, text)| text.to_owned())
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}
