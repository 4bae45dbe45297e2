//! The request of an HTTP check, and what its response must be like.

use std::ops::RangeInclusive;

use encoding_rs::{Encoding, WINDOWS_1252};
use url::Url;
use vigil_model::tree::{Content, Node, Options};

use super::read_map;

const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
/// Headers that a reader of the document could use to sign in.
const CREDENTIALS: [&str; 4] = ["authorization", "proxy-authorization", "cookie", "x-api-key"];
/// Headers that say where a request ends, or how a response is encoded.
const FRAMING: [&str; 5] = ["accept-encoding", "connection", "content-length", "transfer-encoding", "upgrade"];

#[derive(Clone, Debug)]
pub struct Http {
    pub url: Url,
    pub method: &'static str,
    /// By their names in lower case.
    pub headers: Vec<(String, HeaderValue)>,
    pub body: String,
    /// The status codes that count as success.
    pub status: Vec<RangeInclusive<u16>>,
    /// Texts that the response must have.
    pub contains: Vec<String>,
    /// Texts that it must not have.
    pub lacks: Vec<String>,
    pub follows_redirects: bool,
    /// Whether the server's certificate must be valid.
    pub verifies: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HeaderValue {
    Open(String),
    /// The name of a secret in the node's own file.
    Secret(String),
}

impl Http {
    pub(super) fn read(options: &mut Options<'_, '_>) -> Option<Http> {
        let url = options.read("http", parse_url)?;
        let method = options.read("method", |text| {
            let known = METHODS.into_iter().find(|name| name.eq_ignore_ascii_case(text));
            known.ok_or_else(|| format!("`{text}` is not one of {}", METHODS.join(", ")))
        });
        let mut status = Vec::new();
        for (at, text) in options.texts("status") {
            match parse_status(text) {
                Some(range) => status.push(range),
                None => options.fault(at, format_args!("`status`: `{text}` is not like 200, 2xx or 200-399")),
            }
        }
        if status.is_empty() {
            status.push(200..=299);
        }
        let mut keywords = |key| {
            let texts = options.texts(key);
            if let Some((at, _)) = texts.first().filter(|_| method == Some("HEAD")) {
                options.fault(*at, format_args!("`{key}` needs a body, which the response to HEAD does not have"));
            }
            texts.into_iter().filter(|(_, text)| !text.is_empty()).map(|(_, text)| text.to_owned()).collect()
        };
        let contains = keywords("contains");
        let lacks = keywords("lacks");
        Some(Http {
            url,
            method: method.unwrap_or("GET"),
            headers: read_headers(options),
            body: options.text("body").map(|(_, body)| body.to_owned()).unwrap_or_default(),
            status,
            contains,
            lacks,
            follows_redirects: options.flag("follow_redirects", true),
            verifies: options.flag("verify", true),
        })
    }

    pub fn accepts_status(&self, status: u16) -> bool {
        self.status.iter().any(|range| range.contains(&status))
    }

    pub fn has_keywords(&self) -> bool {
        !self.contains.is_empty() || !self.lacks.is_empty()
    }
}

/// Looks for the keywords of a check in a body that arrives in pieces, without keeping it.
pub struct KeywordSearch<'h> {
    http: &'h Http,
    /// Those that have not occurred yet.
    unseen: Vec<&'h String>,
    /// The end of what has arrived, in which a keyword may begin.
    tail: Vec<u8>,
    /// Keywords are looked for in UTF-8 and in this encoding, since servers often declare the wrong one.
    encoding: &'static Encoding,
}

impl<'h> KeywordSearch<'h> {
    pub fn new(http: &'h Http, content_type: &str) -> KeywordSearch<'h> {
        let content_type = content_type.to_ascii_lowercase();
        let charset = content_type.split(';').find_map(|parameter| parameter.trim().strip_prefix("charset="));
        let declared = charset.and_then(|charset| Encoding::for_label(charset.trim_matches('"').as_bytes()));
        KeywordSearch {
            http,
            unseen: http.contains.iter().chain(&http.lacks).collect(),
            tail: Vec::new(),
            encoding: declared.unwrap_or(WINDOWS_1252),
        }
    }

    pub fn feed(&mut self, piece: &[u8]) {
        let Some(longest) = self.unseen.iter().map(|keyword| keyword.len()).max() else { return };
        self.tail.extend_from_slice(piece);
        let occurs = |bytes: &[u8]| memchr::memmem::find(&self.tail, bytes).is_some();
        self.unseen.retain(|keyword| !occurs(keyword.as_bytes()) && !occurs(&self.encoding.encode(keyword).0));
        // No encoding needs four times the bytes of UTF-8.
        self.tail.drain(..self.tail.len().saturating_sub(4 * longest));
    }

    /// Whether the rest of the body cannot change the result.
    pub fn is_decided(&self) -> bool {
        self.unseen.is_empty() || self.http.lacks.iter().any(|keyword| !self.unseen.contains(&keyword))
    }

    /// Returns what is wrong with the body, without quoting it.
    pub fn judge(&self) -> Result<(), String> {
        if let Some(found) = self.http.lacks.iter().find(|keyword| !self.unseen.contains(keyword)) {
            return Err(format!("the response contains `{found}`"));
        }
        match self.http.contains.iter().find(|keyword| self.unseen.contains(keyword)) {
            Some(missing) => Err(format!("the response lacks `{missing}`")),
            None => Ok(()),
        }
    }
}

fn parse_url(text: &str) -> Result<Url, &'static str> {
    let url = Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
    let url = url.ok_or("expected a URL such as https://example.com/health")?;
    if !url.username().is_empty() || url.password().is_some() {
        return Err("a document holds no passwords; use the header `Authorization: {secret: NAME}`");
    }
    Ok(url)
}

fn parse_status(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = match (text.strip_suffix("xx"), text.split_once('-')) {
        (Some(class), _) => (format!("{class}00"), format!("{class}99")),
        (None, Some((first, last))) => (first.to_owned(), last.to_owned()),
        (None, None) => (text.to_owned(), text.to_owned()),
    };
    let code = |text: String| text.parse().ok().filter(|code| (100..=599).contains(code));
    Some(code(first)?..=code(last)?).filter(|range| !range.is_empty())
}

fn read_headers(options: &mut Options<'_, '_>) -> Vec<(String, HeaderValue)> {
    let written = read_map(options, "headers");
    let names_host = written.iter().any(|(_, name, _)| name.eq_ignore_ascii_case("host"));
    let mut headers = Vec::new();
    for (at, name, value) in written {
        let lower_case = name.to_ascii_lowercase();
        match read_header(&lower_case, value) {
            // A shared proxy would pass the secret on to whoever owns that name.
            Ok(HeaderValue::Secret(_)) if names_host => options.fault(at, "a check with a secret cannot set `Host`"),
            Ok(value) => headers.push((lower_case, value)),
            Err(why) => options.fault(at, format_args!("the header `{name}`: {why}")),
        }
    }
    headers
}

fn read_header(name: &str, value: &Node) -> Result<HeaderValue, &'static str> {
    if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)) {
        return Err("a name has only letters, digits, `-`, `_` and `.`");
    }
    if FRAMING.contains(&name) {
        return Err("the node sets it itself");
    }
    match &value.content {
        Content::Scalar(_) if CREDENTIALS.contains(&name) => {
            Err("a document holds no secrets; write {secret: NAME}, and declare NAME in the node's own file")
        }
        Content::Scalar(text) if !text.contains(char::is_control) => Ok(HeaderValue::Open(text.clone())),
        Content::Map(entries) if entries.len() == 1 && entries[0].key == "secret" => match &entries[0].value.content {
            Content::Scalar(secret) => Ok(HeaderValue::Secret(secret.clone())),
            _ => Err("`secret` must be a name"),
        },
        _ => Err("expected one line of text, or {secret: NAME}"),
    }
}
