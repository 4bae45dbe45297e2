//! Posts events to Splunk, Elasticsearch or an OTLP receiver.

use std::io::{self, Write};
use std::time::Duration;

use data_encoding::BASE64;
use flate2::Compression;
use flate2::write::GzEncoder;
use ureq::Agent;
use vigil_forwarding::limits::RESPONSE_BYTES_MAX;
use vigil_forwarding::protocols::hec::{self, AckId};
use vigil_forwarding::protocols::otlp::{self, Signal};
use vigil_forwarding::protocols::{Api, Response};
use vigil_forwarding::settings::Http;
use vigil_forwarding::{Event, Message, Reply, SendError, Target};
use vigil_ingest::endpoint::{Address, Endpoint, Login};

use super::socket::SocketError;
use crate::base::endpoint::Surroundings;
use crate::base::retry_after;
use crate::base::wait::Attempts;

/// The pause between two questions whether Splunk has indexed a request.
const ACK_POLL: Duration = Duration::from_millis(250);

pub(super) struct HttpTarget {
    agent: Agent,
    address: Address,
    /// Its headers include those of the protocol.
    http: Http,
    timeout: Duration,
}

impl HttpTarget {
    pub(super) fn new(
        endpoint: &Endpoint,
        http: &Http,
        surroundings: &Surroundings,
        timeout: Duration,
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
        if let Api::Hec(_) = http.api {
            // A token with indexer acknowledgement requires a channel, and the others ignore it.
            let mut random = [0; 16];
            getrandom::fill(&mut random).map_err(SendError::transport)?;
            http.headers.push(("X-Splunk-Request-Channel".to_owned(), vigil_lake::uuid(random)));
        }
        let agent = surroundings.outbound.agent_with(timeout, surroundings.tls(endpoint)?);
        Ok(HttpTarget { agent, address: endpoint.address.clone(), http, timeout })
    }

    fn post(&self, url: &str, body: &[u8], encoding: Option<&str>) -> Result<Response, SendError> {
        let mut request = self.agent.post(url).content_type(self.http.api.content_type());
        for (name, value) in &self.http.headers {
            request = request.header(name, value);
        }
        if let Some(encoding) = encoding {
            request = request.header("Content-Encoding", encoding);
        }
        let response = request.config().timeout_global(Some(self.timeout)).build().send(body).map_err(failure)?;
        let status = response.status().as_u16();
        let retry_after = retry_after::read(response.headers());
        let body = response.into_body().into_with_config().limit(RESPONSE_BYTES_MAX).read_to_vec().map_err(failure)?;
        Ok(Response { status, retry_after, body })
    }

    fn await_indexing(&self, id: AckId) -> Result<(), SendError> {
        let url = hec::url(&self.address, "ack");
        let attempts = Attempts::every(ACK_POLL).within(self.timeout);
        while !id.is_confirmed_by(&self.post(&url, id.request().as_bytes(), None)?)? {
            if !attempts.another_blocking() {
                return Err(SendError::Unconfirmed);
            }
        }
        Ok(())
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
        let Http { api, gzip, .. } = &self.http;
        let mut body = Vec::new();
        messages.iter().for_each(|message| body.extend_from_slice(&message.bytes));
        if *gzip {
            body = compressed(&body).map_err(SendError::transport)?;
        }
        let response = self.post(&api.url(&self.address), &body, gzip.then_some("gzip"))?;
        let reply = api.reply(&response, messages.len())?;
        if let (Api::Hec(_), Reply::Accepted) = (api, &reply)
            && let Some(id) = AckId::of(&response)
        {
            self.await_indexing(id)?;
        }
        Ok(reply)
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
