//! Ollama's own chat API. Its OpenAI-compatible one cannot set the context size, and silently cuts long prompts.

use serde_json::{Value, json};

use super::{Completion, HttpApi, chat_messages, total};
use crate::{ModelError, ModelSettings, Prompt};

pub(super) struct Ollama;

impl HttpApi for Ollama {
    fn endpoint(&self, base: &str) -> String {
        format!("{}/api/chat", base.trim_end_matches("/api/chat").trim_end_matches("/v1"))
    }

    fn request(&self, prompt: &Prompt, settings: &ModelSettings) -> Value {
        json!({
            "model": settings.model,
            "messages": chat_messages(prompt),
            "format": if settings.json_schema { prompt.schema.clone() } else { json!("json") },
            "stream": false,
            "truncate": false,
            "shift": false,
            "options": {"num_ctx": settings.context_tokens, "num_predict": settings.output_tokens, "temperature": 0},
        })
    }

    fn response(&self, body: &Value, settings: &ModelSettings) -> Result<Completion, ModelError> {
        let tokens = total(&body["prompt_eval_count"], &body["eval_count"]);
        // Older servers ignore `truncate` and `shift`. A full context is then the only sign of a loss.
        let filled_context = tokens.is_some_and(|tokens| tokens >= settings.context_tokens);
        if body["done"] == false || body["done_reason"] == "length" || filled_context {
            return Err(ModelError::Truncated);
        }
        let text = body["message"]["content"].as_str().ok_or(ModelError::Malformed)?.to_owned();
        Ok(Completion { text, tokens })
    }
}
