//! A mock of the Kubernetes API server: HTTPS on loopback, with its own certificate authority and one valid token.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};

/// The mock. It lives as long as the test process.
pub(super) struct ApiServer {
    pub(super) port: u16,
    /// The directory with `token` and `ca.crt`.
    pub(super) account: PathBuf,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
pub(super) struct State {
    token: String,
    /// Descriptions by path.
    pods: BTreeMap<String, Value>,
    /// The paths that were requested with the valid token.
    pub(super) requested: Vec<String>,
    /// While this is set, new connections are put here and never answered.
    pub(super) stalled: Option<Vec<TcpStream>>,
}

impl ApiServer {
    pub(super) fn start(place: &Path) -> ApiServer {
        let account = place.join("account");
        std::fs::create_dir(&account).expect("writable");
        let config = Arc::new(certify(&account.join("ca.crt")));
        let listener = TcpListener::bind("127.0.0.1:0").expect("loopback has a free port");
        let port = listener.local_addr().expect("it is bound").port();
        let server = ApiServer { port, account, state: Arc::default() };
        server.rotate_token("first-token");
        let state = Arc::clone(&server.state);
        std::thread::spawn(move || {
            for socket in listener.incoming().flatten() {
                let mut state = state.lock().expect("the lock is not poisoned");
                match &mut state.stalled {
                    Some(stalled) => stalled.push(socket),
                    // A client that distrusts the certificate gets no answer.
                    None => drop(serve(socket, &config, &mut state)),
                }
            }
        });
        server
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the lock is not poisoned")
    }

    /// Replaces the token, and accepts only the new one.
    pub(super) fn rotate_token(&self, token: &str) {
        std::fs::write(self.account.join("token"), token).expect("writable");
        token.clone_into(&mut self.state().token);
    }

    pub(super) fn add_pod(&self, namespace: &str, name: &str, metadata: &Value) {
        let pod = json!({"kind": "Pod", "metadata": metadata, "spec": {"nodeName": "worker-1"}});
        self.state().pods.insert(format!("/api/v1/namespaces/{namespace}/pods/{name}"), pod);
    }
}

/// Creates an authority, writes its certificate to `ca_file`, and returns a server that it has certified.
pub(super) fn certify(ca_file: &Path) -> ServerConfig {
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate().expect("a key")).expect("signed");
    std::fs::write(ca_file, authority.pem()).expect("writable");
    let key = KeyPair::generate().expect("a key");
    let server = CertificateParams::new(["127.0.0.1".to_owned()]).expect("an address");
    let certificate = server.signed_by(&key, &authority).expect("signed");
    ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("the provider knows TLS")
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], PrivateKeyDer::Pkcs8(key.serialize_der().into()))
        .expect("the key matches")
}

fn serve(socket: TcpStream, config: &Arc<ServerConfig>, state: &mut State) -> std::io::Result<()> {
    let connection = ServerConnection::new(Arc::clone(config)).map_err(std::io::Error::other)?;
    let mut stream = StreamOwned::new(connection, socket);
    let lines = BufReader::new(&mut stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let path = head.first().and_then(|line| line.split([' ', '?']).nth(1)).unwrap_or_default();
    let authorization = format!("authorization: Bearer {}", state.token);
    let (status, body) = if head.iter().any(|line| line.eq_ignore_ascii_case(&authorization)) {
        state.requested.push(path.to_owned());
        state.pods.get(path).map_or((404, "{}".to_owned()), |pod| (200, pod.to_string()))
    } else {
        (401, "{}".to_owned())
    };
    write!(stream, "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())?;
    stream.flush()
}
