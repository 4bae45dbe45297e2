//! OpenAI's Chat Completions, which llama.cpp's server, vLLM and most gateways also speak.

use serde_json::{Value, json};

use super::{Completion, HttpApi, chat_messages, total};
use crate::{ModelError, ModelSettings, Prompt};

pub(super) struct OpenAi;

impl HttpApi for OpenAi {
    fn endpoint(&self, base: &str) -> String {
        let has_path = base.matches('/').count() > 2;
        let version = if has_path { "" } else { "/v1" };
        format!("{}{version}/chat/completions", base.trim_end_matches("/chat/completions"))
    }

    fn request(&self, prompt: &Prompt, settings: &ModelSettings) -> Value {
        let mut body = json!({"model": settings.model, "messages": chat_messages(prompt)});
        // Reasoning models refuse `temperature` and `max_tokens`. Servers that predate schemas know only the latter name.
        if settings.json_schema {
            let schema = json!({"name": "answer", "strict": true, "schema": prompt.schema});
            body["response_format"] = json!({"type": "json_schema", "json_schema": schema});
            body["max_completion_tokens"] = json!(settings.output_tokens);
        } else {
            body["max_tokens"] = json!(settings.output_tokens);
        }
        body
    }

    fn response(&self, body: &Value, _: &ModelSettings) -> Result<Completion, ModelError> {
        let choice = &body["choices"][0];
        let has_refusal = choice["message"]["refusal"].as_str().is_some_and(|reason| !reason.is_empty());
        if has_refusal || choice["finish_reason"] == "content_filter" {
            return Err(ModelError::Declined);
        }
        if choice["finish_reason"] == "length" {
            return Err(ModelError::Truncated);
        }
        let text = choice["message"]["content"].as_str().ok_or(ModelError::Malformed)?.to_owned();
        Ok(Completion { text, tokens: total(&body["usage"]["prompt_tokens"], &body["usage"]["completion_tokens"]) })
    }
}
