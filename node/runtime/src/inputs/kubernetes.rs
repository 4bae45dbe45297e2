//! Asks the Kubernetes API server about pods, with the credentials of a service account.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use vigil_client::{Client, Credentials, NoAnswer, Token, Trust};
use vigil_ingest::Kubernetes;
use vigil_ingest_tokio::{Pod, PodApi, PodDetails};

/// Timeout of a request.
const TIME_LIMIT: Duration = Duration::from_secs(10);
/// The annotation of a static pod that holds the id by which the kubelet names its log directory.
const STATIC_POD_ID: &str = "kubernetes.io/config.mirror";

/// The API server of one source.
pub(super) struct ApiServer {
    url: Option<String>,
    token_file: PathBuf,
    ca_file: PathBuf,
    connection: Option<Connection>,
    /// Whether the last request failed. An outage is logged once.
    is_failing: bool,
}

/// A client, and the contents of the token and CA files that it was made from.
struct Connection {
    client: Client,
    made_from: [Vec<u8>; 2],
}

/// The parts of a pod's description that are used.
#[derive(Deserialize)]
struct PodObject {
    metadata: Metadata,
    #[serde(default)]
    spec: PodSpec,
}

#[derive(Deserialize)]
struct Metadata {
    uid: String,
    #[serde(default)]
    labels: BTreeMap<String, String>,
    #[serde(default)]
    annotations: BTreeMap<String, String>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct PodSpec {
    node_name: Option<String>,
}

impl ApiServer {
    pub(super) fn new(settings: &Kubernetes) -> ApiServer {
        let account = Path::new(&settings.service_account);
        ApiServer {
            url: settings.api.clone().or_else(url_in_environment),
            token_file: account.join("token"),
            ca_file: account.join("ca.crt"),
            connection: None,
            is_failing: false,
        }
    }

    /// Returns a client with the current credentials. The kubelet replaces the token about every hour.
    fn client(&mut self) -> Result<&Client, String> {
        let url = self.url.as_ref().ok_or("KUBERNETES_SERVICE_HOST is not set; outside a pod, set `kubernetes.api`")?;
        let read = |file: &Path| std::fs::read(file).map_err(|error| format!("{}: {error}", file.display()));
        let made_from = [read(&self.token_file)?, read(&self.ca_file)?];
        let connection = match self.connection.take() {
            Some(connection) if connection.made_from == made_from => connection,
            _ => {
                let token = Token::read(&self.token_file).map_err(|failure| failure.message)?;
                let credentials = Credentials { token: Some(token), trust: Trust::File(self.ca_file.clone()) };
                let client = Client::new(url, TIME_LIMIT, &credentials).map_err(|failure| failure.message)?;
                Connection { client, made_from }
            }
        };
        Ok(&self.connection.insert(connection).client)
    }

    fn fetch(&mut self, pod: &Pod) -> Result<Option<PodDetails>, String> {
        let client = self.client()?;
        let path = format!("/api/v1/namespaces/{}/pods/{}", pod.namespace, pod.name);
        // Version 0 lets the server answer from its cache instead of asking etcd.
        let reply = client.get(&path, &[("resourceVersion", "0".to_owned())]);
        let server = client.base();
        let reply = reply.map_err(|why| match why {
            NoAnswer::Absent(why) | NoAnswer::Gone(why) => format!("{server} does not answer: {why}"),
            NoAnswer::TimedOut => format!("{server} does not answer in time"),
            NoAnswer::Distrusted(why) => format!("{server} is not trusted by ca.crt: {why}"),
        })?;
        match reply.status {
            200 => match serde_json::from_slice::<PodObject>(&reply.body) {
                Ok(object) => Ok(object.details_if_it_is(pod)),
                Err(_) => Err(format!("{server} answers with something that is not a pod")),
            },
            404 => Ok(None),
            401 => Err(format!("{server} rejects the service account's token (401)")),
            403 => Err(format!("{server} refuses (403): allow the service account to `get` `pods`")),
            status => Err(format!("{server} answers {status}")),
        }
    }
}

impl PodApi for ApiServer {
    fn details(&mut self, pod: &Pod) -> Result<Option<PodDetails>, String> {
        let fetched = self.fetch(pod);
        match (&fetched, self.is_failing) {
            (Err(why), false) => tracing::warn!(%pod, "cannot get pod labels, so events may lack them: {why}"),
            (Ok(_), true) => tracing::info!("the Kubernetes API server answers again"),
            _ => {}
        }
        self.is_failing = fetched.is_err();
        fetched
    }
}

impl PodObject {
    /// Returns `None` if this is a later pod of the same name, as in a StatefulSet.
    fn details_if_it_is(self, pod: &Pod) -> Option<PodDetails> {
        let Metadata { uid, labels, annotations } = self.metadata;
        let is_same = uid == pod.uid || annotations.get(STATIC_POD_ID) == Some(&pod.uid);
        is_same.then(|| PodDetails { node: self.spec.node_name, labels: labels.into_iter().collect() })
    }
}

/// Returns the address that Kubernetes gives to every container.
fn url_in_environment() -> Option<String> {
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    let host = variable("KUBERNETES_SERVICE_HOST")?;
    let port = variable("KUBERNETES_SERVICE_PORT").unwrap_or_else(|| "443".to_owned());
    let is_ipv6 = host.contains(':');
    Some(if is_ipv6 { format!("https://[{host}]:{port}") } else { format!("https://{host}:{port}") })
}
