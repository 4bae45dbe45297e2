//! Accepts the secrets that a source's settings list for Splunk's HTTP event collector (HEC).

use vigil_backend::Access;
use vigil_crdt::control::{Role, Scope, TokenId};
use vigil_ingest::{InputKind, Source};
use vigil_model::{ClassSet, Hash};

use crate::app::App;

const PREFIX: &str = "/services/collector";

/// Hash domain for comparing a source's secret with a presented one.
const SECRET_DOMAIN: &str = "vigil 2026 secret of a hec source";

/// Returns whether a path belongs to the HEC input.
pub(crate) fn is_path(path: &str) -> bool {
    path.strip_prefix(PREFIX).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the access granted by a secret from a source's settings. It is not a token and only allows ingest through
/// this input.
pub(crate) fn access(app: &App, path: &str, secret: &str) -> Option<Access> {
    if !is_path(path) {
        return None;
    }
    let shown = Hash::of(SECRET_DOMAIN, secret.as_bytes());
    let sources = app.backend.ingest().sources();
    let source = sources.all().find(|source| knows(source, shown))?;
    let token = shown.0.first_chunk().copied().map(TokenId);
    let scope = Scope { classes: ClassSet::NONE, ..Scope::default() };
    Some(Access { token, session: None, name: source.spec.name.clone(), role: Role::Writer, scope })
}

/// Returns whether `shown` is the hash of one of the source's secrets, which are separated by spaces or commas.
fn knows(source: &Source, shown: Hash) -> bool {
    if source.spec.input_kind != InputKind::Hec {
        return false;
    }
    let secrets = source.spec.secret.as_deref().unwrap_or_default();
    let mut secrets = secrets.split([' ', ',', '\n']).filter(|secret| !secret.is_empty());
    secrets.any(|secret| Hash::of(SECRET_DOMAIN, secret.as_bytes()) == shown)
}

#[cfg(test)]
mod tests {
    use vigil_ingest::{DecoderConfig, Spec};

    use super::*;

    #[test]
    fn only_hec_sources_accept_their_secrets() {
        let source = |input_kind, secret: Option<&str>| {
            let spec = Spec { secret: secret.map(str::to_owned), ..Spec::of("old-agents", input_kind) };
            Source { spec, decoder_config: DecoderConfig::default() }
        };
        let shows = |source: &Source, secret: &str| knows(source, Hash::of(SECRET_DOMAIN, secret.as_bytes()));
        let agents = source(InputKind::Hec, Some("one, two"));
        assert!(shows(&agents, "one") && shows(&agents, "two"));
        assert!(!shows(&agents, "one, two") && !shows(&agents, "") && !shows(&agents, "One"));
        assert!(!shows(&source(InputKind::Forward, Some("one")), "one"));
        assert!(!shows(&source(InputKind::Hec, None), ""));
    }

    #[test]
    fn only_collector_paths_match() {
        assert!(is_path("/services/collector") && is_path("/services/collector/event/1.0"));
        assert!(!is_path("/services/collectors") && !is_path("/v1/services/collector"));
    }
}
