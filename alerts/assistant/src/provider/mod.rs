//! The kinds of model behind one interface. A provider only builds and parses bytes; the runtime sends them.

mod anthropic;
pub mod local;
mod ollama;
mod openai;
#[cfg(test)]
mod tests;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::prompt::estimate_tokens;
use crate::{ModelError, ModelSettings, Prompt};

/// How a model is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Provider {
    OpenAi,
    Anthropic,
    Ollama,
    /// A file that a program of llama.cpp runs.
    Local,
}

/// The protocol of a model's server.
pub trait HttpApi {
    /// Returns the address for requests, given `assistant.url` without a final slash or a query.
    fn endpoint(&self, base: &str) -> String;

    /// Returns the headers besides the content type.
    fn headers(&self, api_key: Option<&str>) -> Vec<(&'static str, String)> {
        Vec::from_iter(api_key.map(|key| ("authorization", format!("Bearer {key}"))))
    }

    /// Returns the body of a request.
    fn request(&self, prompt: &Prompt, settings: &ModelSettings) -> Value;

    /// Reads a successful response. An answer that was cut short is an error.
    fn response(&self, body: &Value, settings: &ModelSettings) -> Result<Completion, ModelError>;
}

impl Provider {
    pub fn named(name: &str) -> Option<Provider> {
        let all = [Provider::OpenAi, Provider::Anthropic, Provider::Ollama, Provider::Local];
        all.into_iter().find(|provider| provider.name() == name)
    }

    pub fn name(self) -> &'static str {
        match self {
            Provider::OpenAi => "openai",
            Provider::Anthropic => "anthropic",
            Provider::Ollama => "ollama",
            Provider::Local => "local",
        }
    }

    /// Returns its protocol, unless it is a program.
    pub fn http(self) -> Option<&'static dyn HttpApi> {
        match self {
            Provider::OpenAi => Some(&openai::OpenAi),
            Provider::Anthropic => Some(&anthropic::Anthropic),
            Provider::Ollama => Some(&ollama::Ollama),
            Provider::Local => None,
        }
    }
}

/// An encoded request. The preview shows it, the audit log gets its hash, and the provider gets exactly its body.
#[derive(Clone, Debug)]
pub struct Outgoing {
    prompt: Prompt,
    body: String,
}

impl Outgoing {
    pub fn new(prompt: &Prompt, settings: &ModelSettings) -> Outgoing {
        let body = match settings.provider.and_then(Provider::http) {
            Some(api) => api.request(prompt, settings).to_string(),
            None => prompt.data().to_owned(),
        };
        Outgoing { prompt: prompt.clone(), body }
    }

    /// Returns the body of the HTTP request, or the input of the program.
    pub fn body(&self) -> &str {
        &self.body
    }

    /// Returns the hash of the body in hexadecimal.
    pub fn sha256(&self) -> String {
        data_encoding::HEXLOWER.encode(&Sha256::digest(&self.body))
    }

    /// Returns an estimate of the input tokens, on the high side.
    pub fn tokens(&self) -> u64 {
        self.prompt.tokens()
    }
}

/// A model's complete response.
#[derive(Clone, Debug, PartialEq)]
pub struct Completion {
    pub text: String,
    /// Input and output together, if the provider counts them.
    tokens: Option<u64>,
}

impl Completion {
    /// Returns the tokens to charge for it.
    pub fn cost(&self, request: &Outgoing) -> u64 {
        self.tokens.unwrap_or_else(|| request.tokens() + estimate_tokens(&self.text))
    }
}

/// Returns the message of an error response, in the form of any provider.
pub fn error_message(body: &Value) -> &str {
    let places = [&body["error"]["message"], &body["error"], &body["message"]];
    places.into_iter().find_map(Value::as_str).unwrap_or("it gave no reason")
}

fn chat_messages(prompt: &Prompt) -> Value {
    json!([{"role": "system", "content": prompt.instructions()}, {"role": "user", "content": prompt.data()}])
}

/// Adds two counts of tokens. Some gateways report zeros, which must not make requests free.
fn total(input: &Value, output: &Value) -> Option<u64> {
    Some(input.as_u64()?.saturating_add(output.as_u64()?)).filter(|total| *total > 0)
}
