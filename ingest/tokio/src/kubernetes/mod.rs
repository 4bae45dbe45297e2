//! Describes the pod that a log file of the kubelet belongs to. Field names follow OpenTelemetry's conventions.

mod cache;

use std::path::Path;
use std::sync::Arc;

use vigil_model::Cause;

pub(crate) use cache::{Lookup, Pods};

const NODE_FIELD: &str = "k8s.node.name";
const LABEL_PREFIX: &str = "k8s.pod.label.";
/// How the fields from the API server start. A program may not supply one, also where the server has none.
pub(crate) const API_FIELD_PREFIXES: [&str; 2] = [NODE_FIELD, LABEL_PREFIX];

/// Fields that are added to every event of a file.
pub(crate) type Fields = Arc<[(String, String)]>;

/// Returns the field that marks the events of a pod whose labels are unknown, so that filters can include them.
fn missing_labels() -> Fields {
    Arc::new([("k8s.pod.labels_missing".to_owned(), "true".to_owned())])
}

/// Identifies a pod. Its parts contain only characters that are safe in a URL's path.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pod {
    pub namespace: String,
    pub name: String,
    /// Distinguishes pods that had the same name. For a static pod, it is the hash of its manifest.
    pub uid: String,
}

/// What only the API server knows about a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PodDetails {
    /// The name of the Kubernetes node that runs it.
    pub node: Option<String>,
    pub labels: Vec<(String, String)>,
}

/// A client of the Kubernetes API server.
pub trait PodApi: Send {
    /// Returns the pod's details, or `None` if it no longer exists. Blocks for a limited time.
    fn details(&mut self, pod: &Pod) -> Result<Option<PodDetails>, Cause>;
}

/// The container that writes a log file.
pub(crate) struct Container {
    pub(crate) pod: Pod,
    name: String,
}

impl Container {
    /// Returns the container of a file in the kubelet's `pods`, or of a link to one in its `containers`.
    pub(crate) fn of_log(path: &str) -> Option<Container> {
        let of_target = || Container::of_path(std::fs::read_link(path).ok()?.to_str()?);
        Container::of_path(path).or_else(of_target).or_else(|| Container::of_link_name(path))
    }

    /// Parses `…/POD_NAMESPACE_CONTAINER-ID.log`, which is all that is left of a deleted link. It lacks the pod's uid.
    fn of_link_name(path: &str) -> Option<Container> {
        let (names, id) = Path::new(path).file_stem()?.to_str()?.rsplit_once('-')?;
        let [pod_name, namespace, name] = names.split('_').collect::<Vec<_>>()[..] else { return None };
        let is_id = id.len() == 64 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        if !is_id || ![namespace, pod_name, name].into_iter().all(is_name) {
            return None;
        }
        let pod = Pod { namespace: namespace.to_owned(), name: pod_name.to_owned(), uid: String::new() };
        Some(Container { pod, name: name.to_owned() })
    }

    /// Parses `…/NAMESPACE_POD_UID/CONTAINER/FILE`. None of the names can contain an underscore.
    fn of_path(path: &str) -> Option<Container> {
        let mut directories = Path::new(path).parent()?.iter().rev().map(|directory| directory.to_str());
        let name = directories.next()??;
        let pod = directories.next()??;
        let [namespace, pod_name, uid] = pod.split('_').collect::<Vec<_>>()[..] else { return None };
        if ![namespace, pod_name, uid, name].into_iter().all(is_name) {
            return None;
        }
        let pod = Pod { namespace: namespace.to_owned(), name: pod_name.to_owned(), uid: uid.to_owned() };
        Some(Container { pod, name: name.to_owned() })
    }

    /// Returns the fields from the path, followed by `details`.
    pub(crate) fn fields(&self, details: &[(String, String)]) -> Vec<(String, String)> {
        let of_path = [
            ("k8s.namespace.name", &self.pod.namespace),
            ("k8s.pod.name", &self.pod.name),
            ("k8s.pod.uid", &self.pod.uid),
            ("k8s.container.name", &self.name),
        ];
        let known = of_path.into_iter().filter(|(_, value)| !value.is_empty());
        let of_path = known.map(|(name, value)| (name.to_owned(), value.clone()));
        of_path.chain(details.iter().cloned()).collect()
    }
}

fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.'))
}

impl PodDetails {
    fn into_fields(self) -> Fields {
        let node = self.node.map(|node| (NODE_FIELD.to_owned(), node));
        let labels = self.labels.into_iter().map(|(key, value)| (format!("{LABEL_PREFIX}{key}"), value));
        node.into_iter().chain(labels).collect()
    }
}

impl std::fmt::Display for Pod {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}
