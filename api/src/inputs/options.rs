//! Parses the per-request ingest options: the VictoriaLogs parameters and headers, which every input here supports.

use axum::http::request::Parts;
use vigil_ingest::{Asked, DecoderConfig};
use vigil_model::limits::FIELD_NAME_BYTES_MAX;

use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::limits::REQUEST_FIELD_NAMES_MAX;
use crate::schemas::Operation;

/// The requested options, and whether this is a dry run that stores nothing.
pub(super) struct RequestOptions {
    pub(super) field_options: Asked,
    pub(super) debug: bool,
}

impl RequestOptions {
    /// Parses a request's options. Unset ones default to `usual`, unless the source's settings define them.
    pub(super) fn read(parts: &Parts, decoder_config: &DecoderConfig, usual: Asked) -> Result<RequestOptions, Failure> {
        let given = Given { parts, params: Params::of_uri(&parts.uri) };
        let or_usual = |given: Vec<String>, usual: Vec<String>, set: bool| match given.is_empty() && !set {
            true => usual,
            false => given,
        };
        let field_options = Asked {
            times: or_usual(
                given.names("_time_field", "vl-time-field")?,
                usual.times,
                decoder_config.time_field.is_some(),
            ),
            messages: or_usual(
                given.names("_msg_field", "vl-msg-field")?,
                usual.messages,
                decoder_config.message_field.is_some(),
            ),
            ignore: given.names("ignore_fields", "vl-ignore-fields")?,
            decolorize: given.names("decolorize_fields", "vl-decolorize-fields")?,
            extra: given.pairs("extra_fields", "vl-extra-fields")?,
            stream: given.names("_stream_fields", "vl-stream-fields")?,
        };
        let debug = given.text("debug", "vl-debug").is_some_and(|text| matches!(text.as_str(), "1" | "true"));
        Ok(RequestOptions { field_options, debug })
    }
}

struct Given<'r> {
    parts: &'r Parts,
    params: Params,
}

impl Given<'_> {
    /// Returns the parameter, or else the header. An empty value counts as absent.
    fn text(&self, argument: &str, header: &str) -> Option<String> {
        let argument = self.params.peek(argument).filter(|text| !text.is_empty());
        let header = self.parts.headers.get(header).and_then(|value| value.to_str().ok());
        argument.or(header).filter(|text| !text.is_empty()).map(str::to_owned)
    }

    /// Parses a comma-separated list.
    fn names(&self, argument: &str, header: &str) -> Result<Vec<String>, Failure> {
        let text = self.text(argument, header).unwrap_or_default();
        let names: Vec<String> =
            text.split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect();
        match names.len() > REQUEST_FIELD_NAMES_MAX || names.iter().any(|name| name.len() > FIELD_NAME_BYTES_MAX) {
            true => Err(Failure::parameter(
                argument,
                format!(
                    "is more than {REQUEST_FIELD_NAMES_MAX} names, or one is longer than {FIELD_NAME_BYTES_MAX} bytes"
                ),
            )),
            false => Ok(names),
        }
    }

    /// Parses comma-separated `name=value` pairs.
    fn pairs(&self, argument: &str, header: &str) -> Result<Vec<(String, String)>, Failure> {
        let pair = |text: &String| {
            let pair = text.split_once('=').filter(|(name, _)| !name.is_empty());
            let (name, value) =
                pair.ok_or_else(|| Failure::parameter(argument, format!("`{text}` is not `name=value`")))?;
            Ok((name.to_owned(), value.to_owned()))
        };
        self.names(argument, header)?.iter().map(pair).collect()
    }
}

pub(crate) fn source_parameter(op: &mut Operation) {
    op.query("source")
        .about("Name of the configured source of this input that receives the events")
        .named("Asked.source");
}

pub(crate) fn field_parameters(op: &mut Operation) {
    op.query("_msg_field")
        .about(
            "Candidate message fields. The first with text is used, and another `message` becomes `message_`. \
             Header: VL-Msg-Field",
        )
        .named("Asked.msg_field");
    op.query("_time_field")
        .about("Candidate time fields; `0`, `-` and an empty value mean now. Header: VL-Time-Field")
        .named("Asked.time_field");
    op.query("_stream_fields")
        .about("Comma-separated fields that are the stream labels. Header: VL-Stream-Fields")
        .named("Asked.stream_fields");
    op.query("ignore_fields")
        .about("Fields to drop, as `name` or `prefix*`. Header: VL-Ignore-Fields")
        .named("Asked.ignore_fields");
    op.query("decolorize_fields")
        .about("Fields to strip of terminal colours. Header: VL-Decolorize-Fields")
        .named("Asked.decolorize_fields");
    op.query("extra_fields")
        .about("`name=value,…` to set on every event, replacing fields of the same name. Header: VL-Extra-Fields")
        .named("Asked.extra_fields");
    op.query("debug")
        .about("`1` writes the events to the node's own log instead of storing them. Header: VL-Debug")
        .named("Asked.debug");
}
