//! Sources: the inputs that the settings open, and how each processes what it receives.

mod confinement;
pub mod endpoint;
mod kubernetes;
mod nats;
mod read;

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::{Class, RecordBuilder, Timestamp, Value};

use crate::counts::Counts;
use crate::limits::{SOURCE_CONNECTIONS_MAX, SOURCE_CONNECTIONS_USUAL};
use crate::stage::{Summary, SummaryValue};
use crate::{Batch, DecoderConfig, Format, Transforms};

pub use confinement::Confinement;
pub use kubernetes::Kubernetes;
pub use nats::NatsInput;
pub use read::read_sources;

/// A kind of input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum InputKind {
    /// `POST /v1/ingest`.
    Ingest,
    /// Loki's push API.
    Loki,
    /// Elasticsearch's `_bulk`.
    Elastic,
    /// OpenTelemetry, over HTTP and gRPC.
    Otlp,
    /// Splunk's HTTP Event Collector.
    Hec,
    /// Datadog's log intake.
    Datadog,
    /// Prometheus alerts, sent as to an Alertmanager.
    Alertmanager,
    /// Prometheus's remote write, which carries metrics only.
    RemoteWrite,
    /// VictoriaLogs' `/insert/jsonline`.
    Victoria,
    /// `systemd-journal-upload`.
    Journald,
    /// Syslog over UDP, TCP and TLS.
    Syslog,
    /// Syslog with acknowledgements: rsyslog's RELP, over TCP and TLS.
    Relp,
    /// GELF over UDP and TCP.
    Gelf,
    /// Fluentd's forward protocol.
    Forward,
    /// Lines, or any format, over a raw UDP or TCP socket.
    Socket,
    /// NetFlow and IPFIX over UDP.
    Netflow,
    /// Windows Event Forwarding over HTTPS.
    Wef,
    /// Tailed files.
    File,
    /// Data piped into `vigil up`.
    Stdin,
    /// Metrics and events of the machine that the node runs on.
    Host,
    /// A stream of NATS JetStream.
    Nats,
    /// A program of the section `plugins`.
    Plugin,
}

const INPUT_KINDS: [(&str, InputKind); 22] = [
    ("ingest", InputKind::Ingest),
    ("loki", InputKind::Loki),
    ("elastic", InputKind::Elastic),
    ("otlp", InputKind::Otlp),
    ("hec", InputKind::Hec),
    ("datadog", InputKind::Datadog),
    ("alertmanager", InputKind::Alertmanager),
    ("remote_write", InputKind::RemoteWrite),
    ("victoria", InputKind::Victoria),
    ("journald", InputKind::Journald),
    ("syslog", InputKind::Syslog),
    ("relp", InputKind::Relp),
    ("gelf", InputKind::Gelf),
    ("forward", InputKind::Forward),
    ("socket", InputKind::Socket),
    ("netflow", InputKind::Netflow),
    ("wef", InputKind::Wef),
    ("file", InputKind::File),
    ("stdin", InputKind::Stdin),
    ("host", InputKind::Host),
    ("nats", InputKind::Nats),
    ("plugin", InputKind::Plugin),
];

impl InputKind {
    /// Returns its name in the settings.
    pub fn name(self) -> &'static str {
        INPUT_KINDS.iter().find(|(_, input_kind)| *input_kind == self).expect("every input has a name").0
    }

    /// Looks up an input by name.
    pub fn of_name(name: &str) -> Option<InputKind> {
        INPUT_KINDS.iter().find(|(known, _)| *known == name).map(|(_, input_kind)| *input_kind)
    }

    /// Returns all input names.
    pub fn names() -> impl Iterator<Item = &'static str> {
        INPUT_KINDS.iter().map(|(name, _)| *name)
    }

    /// Whether it is a path of the HTTP server, which is enabled unless the settings disable it.
    pub fn is_http(self) -> bool {
        self <= InputKind::Journald
    }
}

/// The transport of a socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// Datagrams.
    Udp,
    /// A stream.
    Tcp,
    /// A stream over TLS.
    Tls,
}

/// A socket to listen on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listen {
    pub transport: Transport,
    /// The address, such as `0.0.0.0:514`.
    pub address: std::net::SocketAddr,
}

impl std::fmt::Display for Listen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let scheme = match self.transport {
            Transport::Udp => "udp",
            Transport::Tcp => "tcp",
            Transport::Tls => "tls",
        };
        write!(f, "{scheme}://{}", self.address)
    }
}

/// The settings of a source, apart from its decoder config.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spec {
    /// Its name, which becomes the `source` field of its events.
    pub name: String,
    /// The kind of input.
    pub input_kind: InputKind,
    /// Whether it accepts events.
    pub enabled: bool,
    /// Whether it is a default source that the settings do not mention.
    pub usual: bool,
    /// The sockets to listen on.
    pub listen: Vec<Listen>,
    /// The TLS certificate and key, in PEM.
    pub tls: Option<(String, String)>,
    /// CA certificates for verifying clients (mutual TLS).
    pub client_ca: Option<String>,
    /// Whether every connection begins with a PROXY protocol header, which names the real sender.
    pub proxy_protocol: bool,
    /// Glob patterns of the files to read.
    pub paths: Vec<String>,
    /// Glob patterns of files that `paths` is not meant to match.
    pub exclude: Vec<String>,
    /// Set if it may read only some directories, whatever its globs match.
    pub confinement: Option<Confinement>,
    /// Whether newly discovered files are read from their end.
    pub from_end: bool,
    /// Set if the files are logs of Kubernetes pods.
    pub kubernetes: Option<Kubernetes>,
    /// Set for the input `host`.
    pub host: Option<vigil_host::InputSettings>,
    /// Set for the input `nats`.
    pub nats: Option<NatsInput>,
    /// Set for the input `wef`.
    pub wef: Option<vigil_wef::Settings>,
    /// Set for the input `plugin`: its name.
    pub plugin: Option<String>,
    /// Maximum number of concurrent connections.
    pub connections: usize,
    /// The shared key (`forward`), or the accepted client tokens (`hec`).
    pub secret: Option<String>,
}

/// A running source.
#[derive(Debug)]
pub struct Source {
    /// Its settings.
    pub spec: Spec,
    /// Its decoder config, cloned for each body, connection and file.
    pub decoder_config: DecoderConfig,
}

impl Source {
    /// Returns its counters.
    pub fn counts(&self) -> &Arc<Counts> {
        self.decoder_config.counts.as_ref().expect("a source counts")
    }

    /// Whether it stores lines as they are only because its installation is older than their detection.
    pub fn has_unparsed_lines(&self) -> bool {
        use InputKind::{Datadog, Elastic, Forward, Hec, Loki, Otlp, Victoria};
        let is_of_agents = matches!(self.spec.input_kind, Datadog | Elastic | Forward | Hec | Loki | Otlp | Victoria);
        is_of_agents && self.decoder_config.format == Format::Detect && !self.decoder_config.detects_pushed_lines
    }

    /// Whether the lines of programs may reach it inside those of a container runtime or of syslog.
    fn has_enclosed_lines(&self) -> bool {
        matches!(
            (self.spec.input_kind, self.decoder_config.format),
            (InputKind::File, Format::Detect | Format::Cri | Format::Docker)
                | (InputKind::Syslog | InputKind::Relp, Format::Syslog)
        )
    }

    /// Writes a stage's summary as an event of this source.
    fn summary(&self, summary: &Summary, fields: &mut RecordBuilder) {
        let DecoderConfig { source, labels, .. } = &self.decoder_config;
        source.iter().for_each(|source| fields.push("source", Value::Str(source)));
        labels.iter().for_each(|(name, value)| fields.push(name, Value::Str(value)));
        for (name, value) in &summary.fields {
            match value {
                SummaryValue::Text(text) => fields.push(name, Value::Str(text)),
                SummaryValue::Number(number) => fields.push(name, Value::Int(*number)),
            }
        }
    }

    /// Returns the default source of an input.
    fn usual(input_kind: InputKind) -> Source {
        let spec = Spec::of(input_kind.name(), input_kind);
        let format = match input_kind {
            InputKind::Syslog | InputKind::Relp => Format::Syslog,
            InputKind::Gelf => Format::Gelf,
            InputKind::Journald => Format::Journal,
            InputKind::Host | InputKind::Plugin => Format::Ndjson,
            _ => Format::Detect,
        };
        // Events from the default `/v1/ingest` source get no `source` field, as before sources existed.
        let source = (input_kind != InputKind::Ingest).then(|| spec.name.clone());
        let counts = Some(Arc::new(Counts::default()));
        let decoder_config = DecoderConfig {
            format,
            source,
            counts,
            octets: input_kind == InputKind::Syslog,
            lenient: true,
            ..DecoderConfig::default()
        };
        Source { spec, decoder_config }
    }
}

impl Spec {
    /// Creates default settings with this name and input.
    pub fn of(name: &str, input_kind: InputKind) -> Spec {
        Spec {
            name: name.to_owned(),
            input_kind,
            enabled: true,
            usual: true,
            listen: Vec::new(),
            tls: None,
            client_ca: None,
            proxy_protocol: false,
            paths: Vec::new(),
            exclude: Vec::new(),
            confinement: None,
            from_end: false,
            kubernetes: None,
            host: None,
            nats: None,
            wef: None,
            plugin: None,
            connections: match input_kind {
                // Every machine keeps one open for each subscription.
                InputKind::Wef => SOURCE_CONNECTIONS_MAX,
                _ => SOURCE_CONNECTIONS_USUAL,
            },
            secret: None,
        }
    }
}

/// All sources of a node: one for each HTTP input, and those that the settings add.
#[derive(Debug)]
pub struct Sources {
    /// Keyed by name.
    named: BTreeMap<String, Arc<Source>>,
    /// For each HTTP input, the source for requests that name none.
    inputs: BTreeMap<InputKind, Arc<Source>>,
}

impl Sources {
    /// Returns the default sources.
    pub fn usual() -> Sources {
        Sources::of(Vec::new())
    }

    /// Combines the configured sources with the default source of each HTTP input that they do not mention.
    pub fn of(sources: Vec<Source>) -> Sources {
        let mut named = BTreeMap::new();
        let mut inputs = BTreeMap::new();
        for source in sources.into_iter().map(Arc::new) {
            inputs.entry(source.spec.input_kind).or_insert_with(|| Arc::clone(&source));
            named.insert(source.spec.name.clone(), source);
        }
        for (_, input_kind) in INPUT_KINDS.iter().filter(|(_, input_kind)| input_kind.is_http()) {
            let usual = inputs.entry(*input_kind).or_insert_with(|| Arc::new(Source::usual(*input_kind)));
            named.entry(usual.spec.name.clone()).or_insert_with(|| Arc::clone(usual));
        }
        Sources { named, inputs }
    }

    /// Returns the source for a request to an HTTP input: the one that the client names if it belongs to this input,
    /// otherwise the input's first.
    ///
    /// # Panics
    ///
    /// If `input_kind` is not an HTTP input.
    pub fn at(&self, input_kind: InputKind, name: Option<&str>) -> Arc<Source> {
        assert!(input_kind.is_http(), "only HTTP inputs are looked up");
        let named = name.and_then(|name| self.named.get(name)).filter(|source| source.spec.input_kind == input_kind);
        Arc::clone(named.unwrap_or_else(|| &self.inputs[&input_kind]))
    }

    /// Whether the settings define a source of this name, for any input.
    pub fn is_configured(&self, name: &str) -> bool {
        self.named.get(name).is_some_and(|source| !source.spec.usual)
    }

    /// Returns all sources, ordered by name.
    pub fn all(&self) -> impl Iterator<Item = &Arc<Source>> {
        self.named.values()
    }

    /// Returns the stages' due summaries as events, in a batch for each source; all of them if `last`.
    pub fn summaries(&self, now: Timestamp, last: bool) -> Vec<Batch> {
        let mut batches = Vec::new();
        let mut fields = RecordBuilder::new();
        for source in self.all() {
            let mut out = Batch::new(Class::Logs);
            // A summary may quote what a plugin would have redacted.
            out.transforms = Transforms::of(&source.decoder_config, Class::Logs);
            source.decoder_config.pipeline.summaries(now, last, &mut |summary| {
                fields.clear();
                source.summary(&summary, &mut fields);
                // A summary has a few short fields, and one too large for a record is not worth reporting.
                drop(out.push(&mut fields, now, false, 0));
            });
            if out.accepted() > 0 {
                batches.push(out);
            }
        }
        batches
    }

    /// Carries over the counters of sources with the same name and input from before a settings change.
    #[must_use]
    pub fn counting_on(self, before: &Sources) -> Sources {
        self.map(|source| {
            let earlier =
                before.named.get(&source.spec.name).filter(|earlier| earlier.spec.input_kind == source.spec.input_kind);
            let counts = Some(Arc::clone(earlier.unwrap_or(source).counts()));
            Source {
                spec: source.spec.clone(),
                decoder_config: DecoderConfig { counts, ..source.decoder_config.clone() },
            }
        })
    }

    /// Lets the sources of agents, pods and syslog detect the format of lines, as a new installation does by default.
    #[must_use]
    pub fn detecting_pushed_lines(self) -> Sources {
        self.map(|source| {
            let detects_pushed_lines = source.decoder_config.detects_pushed_lines
                || source.has_unparsed_lines()
                || source.has_enclosed_lines();
            let decoder_config = DecoderConfig { detects_pushed_lines, ..source.decoder_config.clone() };
            Source { spec: source.spec.clone(), decoder_config }
        })
    }

    /// Replaces each source by one with the same name and input.
    #[must_use]
    pub fn map(self, replace: impl Fn(&Arc<Source>) -> Source) -> Sources {
        let named: BTreeMap<String, Arc<Source>> =
            self.named.iter().map(|(name, source)| (name.clone(), Arc::new(replace(source)))).collect();
        let inputs = self
            .inputs
            .iter()
            .map(|(input_kind, source)| (*input_kind, Arc::clone(&named[&source.spec.name])))
            .collect();
        Sources { named, inputs }
    }
}
