//! Tests what the providers make of addresses and of unusable responses.

use super::Provider::{Anthropic, Ollama, OpenAi};
use super::*;

#[test]
fn an_address_may_end_at_any_usual_place() {
    for (provider, paths, expected) in [
        (OpenAi, &["", "/v1", "/v1/chat/completions"][..], "/v1/chat/completions"),
        (OpenAi, &["/gateway"], "/gateway/chat/completions"),
        (Anthropic, &["", "/v1", "/v1/messages"], "/v1/messages"),
        (Ollama, &["", "/v1", "/api/chat"], "/api/chat"),
    ] {
        for path in paths {
            let endpoint = provider.http().expect("a server").endpoint(&format!("http://a.example{path}"));
            assert_eq!(endpoint, format!("http://a.example{expected}"));
        }
    }
}

#[test]
fn cut_and_refused_answers_are_errors() {
    let settings = ModelSettings { context_tokens: 100, ..ModelSettings::default() };
    let message = json!({"content": "{}"});
    for (provider, body, expected) in [
        (OpenAi, json!({"choices": [{"message": message, "finish_reason": "length"}]}), ModelError::Truncated),
        (OpenAi, json!({"choices": [{"message": {"refusal": "no"}}]}), ModelError::Declined),
        (OpenAi, json!([]), ModelError::Malformed),
        (Anthropic, json!({"content": [], "stop_reason": "max_tokens"}), ModelError::Truncated),
        (Anthropic, json!({"content": [], "stop_reason": "refusal"}), ModelError::Declined),
        (Ollama, json!({"message": message, "done_reason": "length"}), ModelError::Truncated),
        (Ollama, json!({"message": message, "prompt_eval_count": 99, "eval_count": 5}), ModelError::Truncated),
    ] {
        let error = provider.http().expect("a server").response(&body, &settings).expect_err("unusable");
        assert_eq!(error.to_string(), expected.to_string(), "{body}");
    }
    assert!(matches!(local::response("{\"summary\": ["), Err(ModelError::Truncated)));
}
