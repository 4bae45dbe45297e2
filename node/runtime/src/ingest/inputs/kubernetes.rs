//! Asks the Kubernetes API server about pods, with the credentials of a service account.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use vigil_client::{Client, Credentials, Failure, NoAnswer, Token, Trust};
use vigil_ingest::Kubernetes;
use vigil_ingest_tokio::{Pod, PodApi, PodDetails};
use vigil_model::Cause;

use crate::base::os::pod;

/// Timeout of a request.
const TIME_LIMIT: Duration = Duration::from_secs(10);
/// The annotation of a static pod that holds the id by which the kubelet names its log directory.
const STATIC_POD_ID: &str = "kubernetes.io/config.mirror";

/// Why the details of a pod are not known.
#[derive(Debug, thiserror::Error)]
enum ApiError {
    #[error("KUBERNETES_SERVICE_HOST is not set; outside a pod, set `kubernetes.api`")]
    NoAddress,
    #[error("{path}: {source}")]
    Unreadable { path: PathBuf, source: io::Error },
    /// The address, the token or the certificate authority is invalid.
    #[error("{}", .0.message)]
    Client(Failure),
    #[error("{server} {source}")]
    Request { server: String, source: RequestError },
}

/// What the server did instead of describing the pod. Each message follows the server's address.
#[derive(Debug, thiserror::Error)]
enum RequestError {
    #[error("{}", describe(.0))]
    NoAnswer(NoAnswer),
    #[error("answers with something that is not a pod")]
    NotAPod(#[from] serde_json::Error),
    #[error("rejects the service account's token (401)")]
    TokenRejected,
    #[error("refuses (403): allow the service account to `get` `pods`")]
    Forbidden,
    #[error("answers {0}")]
    Status(u16),
}

fn describe(why: &NoAnswer) -> String {
    match why {
        NoAnswer::Absent(why) | NoAnswer::Gone(why) => format!("does not answer: {why}"),
        NoAnswer::TimedOut => "does not answer in time".to_owned(),
        NoAnswer::Distrusted(why) => format!("is not trusted by ca.crt: {why}"),
    }
}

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
            url: settings.api.clone().or_else(pod::api_server_url),
            token_file: account.join("token"),
            ca_file: account.join("ca.crt"),
            connection: None,
            is_failing: false,
        }
    }

    /// Returns a client with the current credentials. The kubelet replaces the token about every hour.
    fn client(&mut self) -> Result<&Client, ApiError> {
        let url = self.url.as_ref().ok_or(ApiError::NoAddress)?;
        let read =
            |file: &Path| std::fs::read(file).map_err(|source| ApiError::Unreadable { path: file.to_owned(), source });
        let made_from = [read(&self.token_file)?, read(&self.ca_file)?];
        let connection = match self.connection.take() {
            Some(connection) if connection.made_from == made_from => connection,
            _ => {
                let token = Token::read(&self.token_file).map_err(ApiError::Client)?;
                let credentials = Credentials { token: Some(token), trust: Trust::File(self.ca_file.clone()) };
                let client = Client::new(url, TIME_LIMIT, &credentials).map_err(ApiError::Client)?;
                Connection { client, made_from }
            }
        };
        Ok(&self.connection.insert(connection).client)
    }

    fn fetch(&mut self, pod: &Pod) -> Result<Option<PodDetails>, ApiError> {
        let client = self.client()?;
        request_pod(client, pod).map_err(|source| ApiError::Request { server: client.base().to_string(), source })
    }
}

fn request_pod(client: &Client, pod: &Pod) -> Result<Option<PodDetails>, RequestError> {
    let path = format!("/api/v1/namespaces/{}/pods/{}", pod.namespace, pod.name);
    // Version 0 lets the server answer from its cache instead of asking etcd.
    let reply = client.get(&path, &[("resourceVersion", "0".to_owned())]).map_err(RequestError::NoAnswer)?;
    match reply.status {
        200 => Ok(serde_json::from_slice::<PodObject>(&reply.body)?.details_if_it_is(pod)),
        404 => Ok(None),
        401 => Err(RequestError::TokenRejected),
        403 => Err(RequestError::Forbidden),
        status => Err(RequestError::Status(status)),
    }
}

impl PodApi for ApiServer {
    fn details(&mut self, pod: &Pod) -> Result<Option<PodDetails>, Cause> {
        let fetched = self.fetch(pod);
        match (&fetched, self.is_failing) {
            (Err(why), false) => tracing::warn!(%pod, "cannot get pod labels, so events may lack them: {why}"),
            (Ok(_), true) => tracing::info!("the Kubernetes API server answers again"),
            _ => {}
        }
        self.is_failing = fetched.is_err();
        fetched.map_err(Cause::new)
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
