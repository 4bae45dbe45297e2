//! Posts events to Splunk, Elasticsearch or an OTLP receiver.

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use flate2::Compression;
use flate2::write::GzEncoder;
use parking_lot::Mutex;
use ureq::Agent;
use ureq::http::header::SET_COOKIE;
use vigil_forwarding::limits::RESPONSE_BYTES_MAX;
use vigil_forwarding::protocols::hec::{self, AckId};
use vigil_forwarding::protocols::otlp::{self, Signal};
use vigil_forwarding::protocols::{Api, Response};
use vigil_forwarding::settings::Http;
use vigil_forwarding::{Channel, Event, Message, Reply, SendError, Target};
use vigil_ingest::endpoint::{Address, Endpoint, Login};

use super::socket::SocketError;
use crate::base::endpoint::Surroundings;
use crate::base::retry_after;

pub(super) struct HttpTarget {
    agent: Agent,
    address: Address,
    /// Its headers include those of the protocol.
    http: Http,
    timeout: Duration,
    /// Only Splunk has one.
    channel: Option<Arc<Mutex<Channel>>>,
}

impl HttpTarget {
    pub(super) fn new(
        endpoint: &Endpoint,
        http: &Http,
        surroundings: &Surroundings,
        timeout: Duration,
        channel: &Arc<Mutex<Channel>>,
    ) -> Result<HttpTarget, SendError> {
        let mut http = http.clone();
        let authorization = match &endpoint.login {
            None => None,
            Some(Login::Token(token)) => Some(format!("{} {}", http.api.token_scheme(), surroundings.reveal(token)?)),
            Some(Login::Password { username, password }) => {
                let login = format!("{username}:{}", surroundings.reveal(password)?);
                Some(format!("Basic {}", BASE64.encode(login.as_bytes())))
            }
        };
        http.headers.extend(authorization.map(|value| ("Authorization".to_owned(), value)));
        let channel = matches!(http.api, Api::Hec(_)).then(|| channel.clone());
        if let Some(channel) = &channel {
            // A token with indexer acknowledgement requires a channel, and the others ignore it.
            http.headers.push(("X-Splunk-Request-Channel".to_owned(), channel.lock().name().to_owned()));
        }
        let agent = surroundings.outbound.agent_with(timeout, surroundings.tls(endpoint)?);
        Ok(HttpTarget { agent, address: endpoint.address.clone(), http, timeout, channel })
    }

    fn post(&self, url: &str, body: &[u8], encoding: Option<&str>) -> Result<Response, SendError> {
        let mut request = self.agent.post(url).content_type(self.http.api.content_type());
        let mut cookies = Vec::new();
        for (name, value) in &self.http.headers {
            if name.eq_ignore_ascii_case("cookie") {
                cookies.push(value.clone());
            } else {
                request = request.header(name, value.as_bytes());
            }
        }
        if let Some(channel) = &self.channel {
            cookies.extend(channel.lock().cookies());
        }
        if !cookies.is_empty() {
            request = request.header("Cookie", cookies.join("; ").into_bytes());
        }
        if let Some(encoding) = encoding {
            request = request.header("Content-Encoding", encoding);
        }
        let response = request.config().timeout_global(Some(self.timeout)).build().send(body).map_err(failure)?;
        if let Some(channel) = &self.channel {
            let headers = response.headers().get_all(SET_COOKIE).iter().filter_map(|header| header.to_str().ok());
            headers.for_each(|header| channel.lock().set_cookie(header));
        }
        let status = response.status().as_u16();
        let retry_after = retry_after::read(response.headers());
        let body = response.into_body().into_with_config().limit(RESPONSE_BYTES_MAX).read_to_vec().map_err(failure)?;
        Ok(Response { status, retry_after, body })
    }

    fn post_events(&self, messages: &[&Message<'_>]) -> Result<Reply, SendError> {
        let Http { api, gzip, .. } = &self.http;
        let mut body = Vec::new();
        messages.iter().for_each(|message| body.extend_from_slice(&message.bytes));
        if *gzip {
            body = compressed(&body).map_err(SendError::transport)?;
        }
        let response = self.post(&api.url(&self.address), &body, gzip.then_some("gzip"))?;
        let reply = api.reply(&response, messages.len())?;
        if let (Some(channel), Reply::Accepted) = (&self.channel, &reply)
            && let Some(id) = AckId::of(&response)
        {
            channel.lock().issue(id);
        }
        Ok(reply)
    }
}

impl Target for HttpTarget {
    fn encode(&self, event: &Event<'_>) -> Result<Vec<u8>, SendError> {
        match &self.http.api {
            Api::Hec(hec) => Ok(hec.encode(event)),
            Api::Elastic(elastic) => Ok(elastic.encode(event)),
            Api::Otlp(Signal::Logs) => Ok(otlp::encode(event)),
            Api::Otlp(Signal::Traces) => vigil_api::span_as_otlp(&event.span_row()).ok_or(SendError::NotASpan),
        }
    }

    fn encode_as_text(&self, event: &Event<'_>, refusal: &str) -> Option<Vec<u8>> {
        let Api::Elastic(elastic) = &self.http.api else { return None };
        elastic.encode_as_text(event, refusal)
    }

    fn send(&mut self, messages: &[&Message<'_>]) -> Result<Reply, SendError> {
        let reply = self.post_events(messages);
        if let (Some(channel), Err(_)) = (&self.channel, &reply) {
            channel.lock().leave_indexer();
        }
        reply
    }

    fn ask_for_acks(&mut self) -> Result<(), SendError> {
        let Some(channel) = &self.channel else { return Ok(()) };
        let url = hec::url(&self.address, "ack");
        let mut ids = channel.lock().owed();
        while !ids.is_empty() {
            let response = self.post(&url, hec::question(&ids).as_bytes(), None)?;
            let reported = hec::acknowledged(&ids, &response)?;
            ids = channel.lock().acknowledge(&reported);
        }
        Ok(())
    }
}

fn compressed(body: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(body)?;
    encoder.finish()
}

fn failure(error: ureq::Error) -> SendError {
    match error {
        ureq::Error::Timeout(_) => SocketError::TimedOut.into(),
        other => SocketError::Io(other.into_io()).into(),
    }
}
