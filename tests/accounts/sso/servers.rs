//! Test servers for single sign-on: an OpenID provider and OpenLDAP, as fetched by `scripts/providers`, and a
//! certificate authority.

use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use vigil_tests::{eventually, input};

/// A server on loopback that is killed when it is dropped.
pub(super) struct Server(Child);

impl Server {
    fn start(command: &mut Command, port: u16, log: &Path) -> Server {
        let errors = std::fs::File::create(log).expect("a log");
        let mut server = Server(command.stdout(Stdio::null()).stderr(errors).spawn().expect("it can be run"));
        let logged = || std::fs::read_to_string(log).unwrap_or_default();
        eventually("the server listens", || {
            assert_eq!(server.0.try_wait().expect("a child"), None, "{}", logged());
            TcpStream::connect(("127.0.0.1", port)).map_err(|error| format!("{error}: {}", logged()))
        });
        server
    }

    /// With HTTPS it uses `server.crt` and `server.key` in `place`.
    pub(super) fn oidc(place: &Path, port: u16, redirect_uri: &str, https: bool) -> Server {
        let mut command = Command::new("node");
        command.current_dir(place).env("NODE_PATH", fetched().join("node_modules"));
        command.arg(input("accounts/sso/provider.cjs")).args([&port.to_string(), redirect_uri]);
        command.args(if https { &["server.crt", "server.key"][..] } else { &[] });
        Server::start(&mut command, port, &place.join("oidc.log"))
    }

    /// Serves the entries of `ldif`. With `starttls` it uses `server.crt` and `server.key` in `place`, and accepts
    /// nothing unencrypted. Like Active Directory, it treats a bind with an empty password as a successful anonymous
    /// bind.
    pub(super) fn ldap(place: &Path, port: u16, ldif: &str, starttls: bool) -> Server {
        Server::ldap_with(place, port, ldif, starttls, "")
    }

    /// `more` are further lines of the database's settings.
    pub(super) fn ldap_with(place: &Path, port: u16, ldif: &str, starttls: bool, more: &str) -> Server {
        Server::ldap_by("ldap", place, port, ldif, starttls, more)
    }

    /// With the scheme `ldaps`, a connection begins with TLS.
    pub(super) fn ldap_by(scheme: &str, place: &Path, port: u16, ldif: &str, has_tls: bool, more: &str) -> Server {
        let root = fetched().join("root");
        let data = tempfile::tempdir_in(place).expect("a directory").keep();
        let include = |schema| format!("include \"{}/etc/ldap/schema/{schema}.schema\"\n", root.display());
        let mut settings = ["core", "cosine", "inetorgperson"].map(include).concat();
        settings +=
            &format!("modulepath \"{}/usr/lib/ldap\"\nmoduleload back_mdb\nmoduleload memberof\n", root.display());
        if has_tls {
            settings += "TLSCertificateFile ../server.crt\nTLSCertificateKeyFile ../server.key\nsecurity tls=1\n";
        }
        settings += "allow bind_anon_dn\ndatabase mdb\nsuffix dc=corp\ndirectory .\n";
        settings += more;
        settings += "access to * by users read by anonymous auth\n";
        std::fs::write(data.join("slapd.conf"), settings).expect("a file");
        std::fs::write(data.join("entries.ldif"), ldif).expect("a file");
        let program = |name: &str| {
            let mut command = Command::new(root.join("usr/sbin").join(name));
            let libraries = root.join(format!("usr/lib/{}-linux-gnu", std::env::consts::ARCH));
            command.current_dir(&data).env("LD_LIBRARY_PATH", libraries).args(["-f", "slapd.conf"]);
            command
        };
        let added = program("slapadd").args(["-q", "-l", "entries.ldif"]).output().expect("slapadd can be run");
        assert!(added.status.success(), "{}", String::from_utf8_lossy(&added.stderr));
        let url = format!("{scheme}://127.0.0.1:{port}");
        Server::start(program("slapd").args(["-d", "none", "-h", &url]), port, &data.join("log"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn fetched() -> &'static Path {
    static PLACE: OnceLock<PathBuf> = OnceLock::new();
    PLACE.get_or_init(|| {
        let output = Command::new(input("../scripts/providers")).output().expect("a script can be run");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        PathBuf::from(String::from_utf8_lossy(&output.stdout).trim())
    })
}

/// A certificate authority. Writes what it issues to `NAME.crt` and `NAME.key`.
pub(super) struct Authority {
    pub(super) issuer: CertifiedIssuer<'static, KeyPair>,
    place: PathBuf,
}

impl Authority {
    /// Its own certificate is `NAME.crt`.
    pub(super) fn new(place: &Path, name: &str) -> Authority {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, name);
        let issuer = CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key")).expect("signed");
        std::fs::write(place.join(format!("{name}.crt")), issuer.pem()).expect("a file");
        Authority { issuer, place: place.to_owned() }
    }

    pub(super) fn issue(&self, name: &str, params: &CertificateParams) {
        let key = KeyPair::generate().expect("a key");
        let certificate = params.signed_by(&key, &self.issuer).expect("signed");
        std::fs::write(self.place.join(format!("{name}.crt")), certificate.pem()).expect("a file");
        std::fs::write(self.place.join(format!("{name}.key")), key.serialize_pem()).expect("a file");
    }

    /// Issues `server.crt` for loopback.
    pub(super) fn with_server(self) -> Authority {
        self.issue("server", &CertificateParams::new(["127.0.0.1".to_owned()]).expect("an address"));
        self
    }
}
