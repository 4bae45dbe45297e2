//! Anthropic's Messages API.

use serde_json::{Value, json};

use super::{Completion, HttpApi, total};
use crate::{ModelError, ModelSettings, Prompt};

pub(super) struct Anthropic;

impl HttpApi for Anthropic {
    fn endpoint(&self, base: &str) -> String {
        format!("{}/v1/messages", base.trim_end_matches("/messages").trim_end_matches("/v1"))
    }

    fn headers(&self, api_key: Option<&str>) -> Vec<(&'static str, String)> {
        let mut headers = vec![("anthropic-version", "2023-06-01".to_owned())];
        headers.extend(api_key.map(|key| ("x-api-key", key.to_owned())));
        headers
    }

    fn request(&self, prompt: &Prompt, settings: &ModelSettings) -> Value {
        let mut body = json!({
            "model": settings.model,
            "max_tokens": settings.output_tokens,
            "system": prompt.instructions(),
            "messages": [{"role": "user", "content": prompt.data()}],
        });
        if settings.json_schema {
            let mut schema = prompt.schema.clone();
            describe_maximums(&mut schema);
            body["output_config"] = json!({"format": {"type": "json_schema", "schema": schema}});
        }
        body
    }

    fn response(&self, body: &Value, _: &ModelSettings) -> Result<Completion, ModelError> {
        match body["stop_reason"].as_str() {
            Some("max_tokens" | "model_context_window_exceeded") => return Err(ModelError::Truncated),
            Some("refusal") => return Err(ModelError::Declined),
            _ => {}
        }
        // Blocks of thinking have no `text`.
        let blocks = body["content"].as_array().ok_or(ModelError::Malformed)?;
        let text = blocks.iter().filter_map(|block| block["text"].as_str()).collect();
        Ok(Completion { text, tokens: total(&body["usage"]["input_tokens"], &body["usage"]["output_tokens"]) })
    }
}

/// Turns maximums into descriptions, because the API refuses these keywords.
fn describe_maximums(schema: &mut Value) {
    let Value::Object(members) = schema else { return };
    for (keyword, unit) in [("maxItems", "entries"), ("maxLength", "characters")] {
        if let Some(most) = members.remove(keyword) {
            members.insert("description".to_owned(), json!(format!("At most {most} {unit}.")));
        }
    }
    members.values_mut().for_each(describe_maximums);
}
