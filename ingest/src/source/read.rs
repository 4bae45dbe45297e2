//! Parses the `sources` section of the settings, collecting all errors.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use jiff::tz::TimeZone;
use vigil_model::tree::{Entry, Node};

use super::{InputKind, Kubernetes, Listen, NatsInput, Source, Sources, Spec, Transport};
use crate::event::SOURCE;
use crate::limits::{SOURCE_CONNECTIONS_MAX, SOURCES_MAX};
use crate::multiline::Multiline;
use crate::option_error::OptionError;
use crate::pipeline::Pipeline;
use crate::stage::StageContext;
use crate::{Counts, DateOrder, Dates, DecoderConfig, Format, UserFormat, pattern};
use vigil_model::tree::Options;

/// Parses `sources:` (a map by name) and `pipeline:` (the stages of every source that lists none). Errors go to
/// `making.faults`; if there are any, do not use the result.
pub fn read_sources(sources: Option<&Node>, pipeline: Option<&Node>, making: &mut StageContext<'_>) -> Sources {
    // Parse it once to report errors, then again for each source, because stages keep state and counters per source.
    let usual = Usual(pipeline.map(|node| (node, Pipeline::read(node, making))));
    let entries = sources.map(|node| entries(node, making)).unwrap_or_default();
    let mut read: Vec<Source> = entries.iter().filter_map(|entry| source(entry, &usual, making)).collect();
    if let Some(second) = read.iter().filter(|source| source.spec.host.is_some() && source.spec.enabled).nth(1)
        && let Some(entry) = entries.iter().find(|entry| entry.key == second.spec.name)
    {
        let message = format!("source `{}`: a node has only one source with the input `host`", entry.key);
        making.faults.push(vigil_model::tree::Fault { at: entry.at, message });
    }
    let mentioned: BTreeSet<InputKind> = read.iter().map(|source| source.spec.input_kind).collect();
    for (_, input_kind) in
        super::INPUT_KINDS.iter().filter(|(_, input_kind)| input_kind.is_http() && !mentioned.contains(input_kind))
    {
        let plain = Source::usual(*input_kind);
        if !read.iter().any(|source| source.spec.name == plain.spec.name) {
            let decoder_config = DecoderConfig { pipeline: usual.pipeline(making), ..plain.decoder_config };
            read.push(Source { decoder_config, ..plain });
        }
    }
    read.iter_mut().for_each(|source| source.decoder_config.formats = Arc::clone(&making.formats));
    Sources::of(read)
}

/// The stages of every source that lists none.
struct Usual<'t>(Option<(&'t Node, Pipeline)>);

impl Usual<'_> {
    fn pipeline(&self, making: &mut StageContext<'_>) -> Arc<Pipeline> {
        let Some((node, first)) = &self.0 else { return Pipeline::usual() };
        let known = (making.faults.len(), making.warnings.len());
        let pipeline = first.read_again(node, making);
        making.faults.truncate(known.0);
        making.warnings.truncate(known.1);
        Arc::new(pipeline)
    }
}

fn entries<'t>(node: &'t Node, making: &mut StageContext<'_>) -> Vec<&'t Entry> {
    let entries = Options::of(node, "sources", &mut making.faults).rest();
    if entries.len() > SOURCES_MAX {
        let message = format!("{} sources are more than {SOURCES_MAX}", entries.len());
        making.faults.push(vigil_model::tree::Fault { at: node.at, message });
    }
    entries
}

fn source(entry: &Entry, usual: &Usual<'_>, making: &mut StageContext<'_>) -> Option<Source> {
    let name = entry.key.as_str();
    let mut stages = None;
    let formats = Arc::clone(&making.formats);
    let mut source = {
        let mut options = Options::of(&entry.value, format!("source `{name}`"), &mut making.faults);
        if name.is_empty()
            || name.len() > 64
            || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        {
            options.fault(entry.at, "a name has 1 to 64 letters, digits, `-`, `_` and `.`");
        }
        let input_kind = input_kind(name, &mut options);
        let source = input_kind.map(|input_kind| described(name, input_kind, &formats, &mut stages, &mut options));
        if input_kind.is_some() {
            options.finish();
        }
        source?
    };
    for warning in source.spec.wef.iter().flat_map(vigil_wef::Settings::warnings) {
        let message = format!("source `{name}`: {warning}");
        making.warnings.push(vigil_model::tree::Fault { at: entry.at, message });
    }
    source.decoder_config.pipeline = match stages {
        Some(node) => Arc::new(Pipeline::read(node, making)),
        None => usual.pipeline(making),
    };
    Some(source)
}

/// Returns the input from the `input` key, formerly `door`, or else from the source's name if that is an input's name.
fn input_kind(name: &str, options: &mut Options<'_, '_>) -> Option<InputKind> {
    let input = options.text("input");
    let former = options.former_text("door");
    if input.is_some()
        && let Some((at, _)) = former
    {
        options.fault(at, format_args!("`door` is the former name of `input`; remove it"));
    }
    match input.or(former) {
        Some((at, text)) => {
            let input_kind = InputKind::of_name(text);
            if input_kind.is_none() {
                let known: Vec<&str> = InputKind::names().collect();
                options.fault(at, format_args!("`{text}` is not an input; there are: {}", known.join(", ")));
            }
            input_kind
        }
        None => {
            let input_kind = InputKind::of_name(name);
            if input_kind.is_none() {
                let at = options.at();
                let known: Vec<&str> = InputKind::names().collect();
                options.fault(at, format_args!("`input` is missing: one of {}", known.join(", ")));
            }
            input_kind
        }
    }
}

fn described<'t>(
    name: &str,
    input_kind: InputKind,
    formats: &[UserFormat],
    stages: &mut Option<&'t Node>,
    options: &mut Options<'t, '_>,
) -> Source {
    let usual = Source::usual(input_kind);
    let mut spec = Spec { name: name.to_owned(), usual: false, ..usual.spec };
    spec.enabled = options.flag("enabled", true);
    if input_kind == InputKind::Host {
        // It has no sockets and no format, so those keys are reported as unknown.
        spec.host = Some(vigil_host::InputSettings::read(options));
        *stages = options.node("pipeline");
        return Source { spec, decoder_config: labelled(name, usual.decoder_config, options) };
    }
    if input_kind == InputKind::Plugin {
        spec.plugin = options.required("plugin").map(|(_, plugin)| plugin.to_owned());
        *stages = options.node("pipeline");
        return Source { spec, decoder_config: labelled(name, usual.decoder_config, options) };
    }
    if input_kind == InputKind::Nats {
        spec.nats = NatsInput::read(name, options);
    }
    spec.listen = listens(input_kind, options);
    spec.tls = certificate(options);
    spec.client_ca = options.text("client_ca").map(|(_, path)| path.to_owned());
    spec.proxy_protocol = options.flag("proxy_protocol", false);
    spec.paths = options.texts("paths").into_iter().map(|(_, path)| path.to_owned()).collect();
    if input_kind == InputKind::File {
        spec.exclude = options.texts("exclude").into_iter().map(|(_, glob)| glob.to_owned()).collect();
    }
    spec.from_end = options.flag("from_end", false);
    spec.kubernetes = Kubernetes::read(input_kind, options);
    spec.connections = options
        .number("connections", 1, SOURCE_CONNECTIONS_MAX as u64)
        .map_or(spec.connections, |connections| connections as usize);
    spec.secret = options.text("secret").map(|(_, secret)| secret.to_owned());
    check(&spec, options);
    if input_kind == InputKind::RemoteWrite {
        // The other keys concern events, so they are reported as unknown.
        return Source { spec, decoder_config: usual.decoder_config };
    }
    if input_kind == InputKind::Wef {
        // Its events have a fixed format, so the keys about parsing are reported as unknown.
        spec.wef = Some(vigil_wef::Settings::read(spec.from_end, options));
        *stages = options.node("pipeline");
        return Source { spec, decoder_config: labelled(name, usual.decoder_config, options) };
    }
    let format = options.read("format", |name| {
        let own = formats.iter().zip(0..).find(|(own, _)| own.name == name);
        let known: Vec<&str> = Format::names().chain(formats.iter().map(|own| own.name)).collect();
        own.map(|(own, n)| Format::Own(n, own.name))
            .or_else(|| Format::of_name(name))
            .ok_or_else(|| format!("`{name}` is not a known format; there are: {}", known.join(", ")))
    });
    let time_field = options.text("time_field").map(|(_, name)| name.to_owned());
    let usual_format = if spec.kubernetes.is_some() { Format::Cri } else { usual.decoder_config.format };
    let detects_pushed_lines = format == Some(Format::Detect);
    let format = format.unwrap_or(usual_format);
    let time_form = options.text("time_format");
    let pattern = pattern::read(format, time_field.is_some(), time_form, options);
    let text = |found: Option<(_, &str)>| found.map(|(_, text)| text.to_owned());
    let labelled = labelled(name, usual.decoder_config, options);
    let mut decoder_config = DecoderConfig {
        format,
        detects_pushed_lines,
        time_field,
        pattern,
        time_form: time_form.map(|(_, form)| form.into()),
        original: options.flag("original", false),
        message_field: text(options.text("message_field")),
        ..labelled
    };
    decoder_config.zone = options.read("zone", crate::read_zone).unwrap_or(TimeZone::UTC);
    decoder_config.dates = match options.read("date_order", str::parse::<DateOrder>) {
        Some(order) => Dates::Stated(order),
        None if input_kind == InputKind::File => Dates::Remembered(Arc::default()),
        None => Dates::Guessed,
    };
    // The protocols of the other inputs prescribe UTF-8.
    if matches!(
        input_kind,
        InputKind::File | InputKind::Stdin | InputKind::Socket | InputKind::Syslog | InputKind::Relp
    ) {
        decoder_config.encoding = options.read("encoding", crate::read_encoding);
    }
    decoder_config.multiline = multiline(decoder_config.format, options);
    *stages = options.node("pipeline");
    Source { spec, decoder_config }
}

/// Gives a decoder config the source's name, its `labels`, and counters of its own.
fn labelled(name: &str, usual: DecoderConfig, options: &mut Options<'_, '_>) -> DecoderConfig {
    let labels = options.pairs("labels");
    let renamed = labels.iter().find(|(label, _)| *label == SOURCE).map(|(_, value)| *value);
    DecoderConfig {
        source: Some(renamed.unwrap_or(name).to_owned()),
        source_is_configured: true,
        labels: labels.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        counts: Some(Arc::new(Counts::default())),
        ..usual
    }
}

/// Parses `multiline`, which only line formats support.
fn multiline(format: Format, options: &mut Options<'_, '_>) -> Option<Multiline> {
    let node = options.node("multiline")?;
    if !format.joins_lines() {
        options.fault(node.at, format_args!("`multiline` does not apply to the format `{}`", format.name()));
        return None;
    }
    Multiline::read(node, options)
}

fn listens(input_kind: InputKind, options: &mut Options<'_, '_>) -> Vec<Listen> {
    let mut listens = Vec::new();
    for (at, text) in options.texts("listen") {
        match listen(text) {
            Ok(listen)
                if matches!(input_kind, InputKind::File | InputKind::Stdin | InputKind::Nats)
                    || (input_kind.is_http() && listen.transport == Transport::Udp) =>
            {
                options
                    .fault(at, format_args!("a source with input `{}` cannot listen on `{text}`", input_kind.name()));
            }
            Ok(listen) => listens.push(listen),
            Err(why) => options.fault(at, why),
        }
    }
    listens
}

/// Parses an address such as `udp://0.0.0.0:514`.
fn listen(text: &str) -> Result<Listen, OptionError> {
    let malformed = || OptionError::malformed(text, "an address such as udp://0.0.0.0:514, tcp://… or tls://…");
    let (scheme, address) = text.split_once("://").ok_or_else(malformed)?;
    let transport = match scheme {
        "udp" => Transport::Udp,
        "tcp" => Transport::Tcp,
        "tls" => Transport::Tls,
        _ => return Err(malformed()),
    };
    let address: SocketAddr = address.parse().map_err(|_| malformed())?;
    Ok(Listen { transport, address })
}

fn certificate(options: &mut Options<'_, '_>) -> Option<(String, String)> {
    let cert = options.text("tls_cert");
    let key = options.text("tls_key");
    match (cert, key) {
        (Some((_, cert)), Some((_, key))) => Some((cert.to_owned(), key.to_owned())),
        (None, None) => None,
        (Some((at, _)), None) | (None, Some((at, _))) => {
            options.fault(at, "`tls_cert` and `tls_key` go together");
            None
        }
    }
}

/// Validates combinations of settings.
fn check(spec: &Spec, options: &mut Options<'_, '_>) {
    let at = options.at();
    let sockets = matches!(
        spec.input_kind,
        InputKind::Syslog | InputKind::Relp | InputKind::Gelf | InputKind::Forward | InputKind::Socket
    );
    if sockets && spec.listen.is_empty() {
        options.fault(at, "`listen` is missing: the address to listen on, such as udp://0.0.0.0:514");
    }
    if spec.input_kind == InputKind::File && spec.paths.is_empty() {
        options.fault(at, "`paths` is missing: which files are read, such as /var/log/*.log");
    }
    let is_udp = |listen: &Listen| listen.transport == Transport::Udp;
    if matches!(spec.input_kind, InputKind::Forward | InputKind::Relp) && spec.listen.iter().any(is_udp) {
        options.fault(at, format_args!("the {} protocol requires tcp or tls", spec.input_kind.name()));
    }
    if spec.input_kind == InputKind::Netflow && (spec.listen.is_empty() || !spec.listen.iter().all(is_udp)) {
        options.fault(at, "the netflow input requires `listen` with udp, such as udp://0.0.0.0:2055");
    }
    let is_wef = spec.input_kind == InputKind::Wef;
    if is_wef {
        check_wef(spec, options);
    }
    if spec.proxy_protocol && (!(sockets || is_wef) || spec.listen.iter().all(is_udp)) {
        let inputs = "syslog, relp, gelf, forward, wef and socket";
        options.fault(at, format_args!("`proxy_protocol` applies to tcp and tls of the inputs {inputs}"));
    }
}

fn check_wef(spec: &Spec, options: &mut Options<'_, '_>) {
    let at = options.at();
    if spec.listen.is_empty() || spec.listen.iter().any(|listen| listen.transport != Transport::Tls) {
        options.fault(at, "the wef input requires `listen` with tls, such as tls://0.0.0.0:5986");
    }
    if spec.tls.is_none() || spec.client_ca.is_none() {
        options
            .fault(at, "the wef input requires `tls_cert`, `tls_key` and `client_ca`, which identifies the machines");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stages::testing::tree;

    #[test]
    fn stages_of_all_sources_remember_by_source() {
        let sources = tree("{a: {door: loki}, b: {input: elastic}}");
        let pipeline = tree("[{limit: {rate: 1/s}}]");
        let read = read_sources(Some(&sources), Some(&pipeline), &mut StageContext::bare());
        let pipelines: Vec<_> = read.all().map(|source| Arc::as_ptr(&source.decoder_config.pipeline)).collect();
        let different: BTreeSet<_> = pipelines.iter().collect();
        assert_eq!(different.len(), pipelines.len());
    }

    #[test]
    fn files_of_the_common_stages_are_loaded_once() {
        struct Counted(std::cell::Cell<usize>);
        impl crate::Files for Counted {
            fn read(&self, _: &str) -> Result<Arc<Vec<u8>>, vigil_model::Cause> {
                self.0.update(|reads| reads + 1);
                Ok(Arc::new(b"ip,kind\n192.0.2.7,bot\n".to_vec()))
            }
        }
        let files = Counted(0.into());
        let mut making = StageContext { files: &files, ..StageContext::bare() };
        let pipeline = tree("[{threat: {lists: f}}, {limit: {rate: 1/s}}, {lookup: {file: f, key: ip, add: [kind]}}]");
        let read = read_sources(Some(&tree("{a: {input: loki}}")), Some(&pipeline), &mut making);
        assert_eq!((files.0.get(), making.faults), (2, vec![]));
        assert!(read.all().all(|source| source.decoder_config.pipeline.threat_lists().count() == 1));
    }

    #[test]
    fn an_xpath_that_windows_would_refuse_causes_a_warning() {
        let source = "{wef: {listen: 'tls://0.0.0.0:1', tls_cert: a, tls_key: b, client_ca: c, \
                      subscriptions: {logons: {channels: [Security, System], xpath: '*[System[EventID == 4624]]'}}}}";
        let mut making = StageContext::bare();
        read_sources(Some(&tree(source)), None, &mut making);
        assert_eq!((making.faults, making.warnings.len()), (vec![], 1));
        assert!(making.warnings[0].message.contains("subscription `logons`"), "{:?}", making.warnings);
    }

    #[test]
    fn a_long_list_of_event_ids_is_spread_over_several_selects() {
        let ids: Vec<String> = (1..=30).map(|id| format!("EventID={id}")).collect();
        let source = "{wef: {listen: 'tls://0.0.0.0:1', tls_cert: a, tls_key: b, client_ca: c, \
                      subscriptions: {logons: {channels: Security, xpath: '*[System[(IDS)]]'}}}}";
        let mut making = StageContext::bare();
        let read = read_sources(Some(&tree(&source.replace("IDS", &ids.join(" or ")))), None, &mut making);
        let settings = read.all().find_map(|source| source.spec.wef.as_ref()).unwrap();
        let query = &settings.subscriptions[0].query;
        assert_eq!((query.matches("<Select ").count(), query.matches("EventID=").count()), (2, 30), "{query}");
        assert_eq!(making.warnings, []);
    }

    #[test]
    fn the_former_key_door_is_accepted_but_not_beside_input() {
        let faults = |text: &str| {
            let mut making = StageContext::bare();
            read_sources(Some(&tree(text)), None, &mut making);
            making.faults.len()
        };
        assert_eq!(
            ["{a: {input: loki}}", "{a: {door: loki}}", "{a: {input: loki, door: loki}}"].map(faults),
            [0, 0, 1]
        );
    }

    #[test]
    fn flags_are_read_in_any_case() {
        let sources = tree("{loki: {enabled: FALSE}, file: {paths: a, kubernetes: True, pipeline: [{scrub: OFF}]}}");
        let mut making = StageContext::bare();
        let read = read_sources(Some(&sources), None, &mut making);
        assert!(making.faults.is_empty(), "{:?}", making.faults);
        assert!(!read.at(InputKind::Loki, None).spec.enabled);
    }

    #[test]
    fn a_fault_of_the_common_stages_is_reported_once() {
        let sources = tree("{a: {door: loki}, b: {door: elastic}}");
        let mut making = StageContext::bare();
        read_sources(Some(&sources), Some(&tree("[scrubb]")), &mut making);
        assert_eq!(making.faults.len(), 1, "{:?}", making.faults);
    }
}
