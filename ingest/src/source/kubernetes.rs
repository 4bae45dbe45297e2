//! The `kubernetes` setting of a file source.

use vigil_model::tree::{Content, Options, parse_flag};

use super::InputKind;

/// Where Kubernetes mounts a pod's service account.
const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// How a source that reads the kubelet's log files learns about their pods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kubernetes {
    /// Whether the API server is asked for labels. Otherwise only the path is used.
    pub labels: bool,
    /// The URL of the API server. By default, the one that Kubernetes names in the environment.
    pub api: Option<String>,
    /// The directory with `token` and `ca.crt`.
    pub service_account: String,
}

impl Kubernetes {
    /// Parses `kubernetes`, which is `true`, `false` or a map.
    pub(super) fn read(input_kind: InputKind, source: &mut Options<'_, '_>) -> Option<Kubernetes> {
        let node = source.node("kubernetes")?;
        let usual = Kubernetes { labels: true, api: None, service_account: SERVICE_ACCOUNT.to_owned() };
        let kubernetes = match &node.content {
            Content::Scalar(text) if parse_flag(text) == Some(false) => return None,
            Content::Scalar(text) if parse_flag(text) == Some(true) => usual,
            Content::Map(_) => usual.with(Options::of(node, "kubernetes", source.faults())),
            _ => {
                source
                    .fault(node.at, "`kubernetes` is true, false, or a map with `labels`, `api` and `service_account`");
                return None;
            }
        };
        if input_kind != InputKind::File {
            source.fault(node.at, "`kubernetes` applies only to the input `file`");
        }
        Some(kubernetes)
    }

    fn with(self, mut options: Options<'_, '_>) -> Kubernetes {
        let labels = options.flag("labels", self.labels);
        let api = options.read("api", |url| match url.strip_prefix("https://") {
            Some(rest) if !rest.is_empty() => Ok(url.to_owned()),
            _ => Err("expected a URL that starts with https://, since the token is sent there".to_owned()),
        });
        let service_account = options.text("service_account").map_or(self.service_account, |(_, path)| path.to_owned());
        options.finish();
        Kubernetes { labels, api, service_account }
    }
}
