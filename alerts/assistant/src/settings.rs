//! The settings below `assistant`, which `docs/reference/settings.md` describes.

use std::path::PathBuf;
use std::time::Duration;

use vigil_model::Hash;

use crate::Provider;

/// Which model a node uses, and how much of it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ModelSettings {
    /// `None` until an operator enables a model.
    pub provider: Option<Provider>,
    /// The model's name, or the path of its file.
    pub model: String,
    pub url: String,
    pub api_key_file: Option<PathBuf>,
    pub program: PathBuf,
    pub runbooks: Option<PathBuf>,
    pub json_schema: bool,
    pub context_tokens: u64,
    pub output_tokens: u64,
    pub tokens_per_day: u64,
    pub max_lines: usize,
    pub sample_percent: u64,
    pub timeout: Duration,
}

impl ModelSettings {
    /// Whether an incident is summarised without being asked. Every node draws the same sample.
    pub fn samples(&self, incident: &str) -> bool {
        let hash = Hash::of("vigil assistant sample v1", incident.as_bytes());
        let draw = u16::from_le_bytes([hash.0[0], hash.0[1]]) % 100;
        self.provider.is_some() && u64::from(draw) < self.sample_percent
    }

    /// Returns the name to show, which for a file leaves out its directory.
    pub fn model_name(&self) -> &str {
        match (self.provider, self.model.rsplit_once('/')) {
            (Some(Provider::Local), Some((_, file))) => file,
            _ => &self.model,
        }
    }

    pub(crate) fn input_tokens(&self) -> u64 {
        self.context_tokens.saturating_sub(self.output_tokens)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sample_has_about_the_configured_share() {
        let sampled = |sample_percent| {
            let settings = ModelSettings { provider: Some(Provider::Ollama), sample_percent, ..Default::default() };
            (0..1_000).filter(|id| settings.samples(&id.to_string())).count()
        };
        assert_eq!([sampled(0), sampled(100)], [0, 1_000]);
        assert!((200..300).contains(&sampled(25)));
    }
}
