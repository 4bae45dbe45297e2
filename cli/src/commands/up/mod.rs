//! `vigil up`: loads the settings from all sources and runs a node in the foreground.

mod flags;

use std::fmt::Write as _;
use std::io::Write as _;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};

use vigil_client::{Exit, Failure};
use vigil_crdt::StoreError;
use vigil_model::units::events_text;
use vigil_runtime::{DAMAGE_REMEDY, Ended, RunError, Started};
use vigil_settings::{Layers, load};

use crate::Context;
use crate::output::{OutputStyle, Paint, stdout};

pub(crate) use flags::UpArgs;

/// Runs a node until it receives a stop signal.
pub(crate) fn run(context: &Context, args: UpArgs) -> Result<Exit, Failure> {
    if let Some(file) = &args.test_clock {
        vigil_runtime::use_test_clock(file).map_err(|error| Failure::new(Exit::Config, error.to_string()))?;
    }
    if let Some(socket) = &args.test_barrier {
        vigil_runtime::use_test_barrier(socket);
    }
    let flags = args.flags();
    run_node(context, Layers::of_process(args.config_file(), flags))
}

/// Like [`run`], with the settings from `layers`.
pub(super) fn run_node(context: &Context, layers: Layers) -> Result<Exit, Failure> {
    let loaded = load(&layers);
    crate::commands::config::report(&loaded)?;
    let http = loaded.settings().http;
    match vigil_runtime::run(&loaded, layers, |started| banner(started, context.style))
        .map_err(|error| failure(&error, http))?
    {
        Ended::Stopped => {
            context.style.note("stopped");
            Ok(Exit::Ok)
        }
        Ended::Moved => Err(restart()),
    }
}

/// Replaces this process with a fresh one with the same arguments, since the node now writes a new log in another
/// cluster. Returns only on failure.
fn restart() -> Failure {
    let error = crate::args::process::same_command().exec();
    let message = format!("the node cannot restart itself: {error}");
    Failure::new(Exit::No, message).hint("start it again: vigil up")
}

fn failure(error: &RunError, http: SocketAddr) -> Failure {
    let (exit, hint) = match error {
        RunError::Bind(..) => (
            Exit::Config,
            Some(format!(
                "another program, perhaps another node, is listening on {http}, or the address is not this machine's"
            )),
        ),
        RunError::Exposed(_)
        | RunError::File { .. }
        | RunError::OtherOwner { .. }
        | RunError::Key(_)
        | RunError::Restoring(_)
        | RunError::Join(_)
        | RunError::Bootstrap(_)
        | RunError::Encryption(_) => (Exit::Config, None),
        RunError::Inputs(_) | RunError::Home(_) | RunError::Invites(..) | RunError::Peers(_) => (Exit::Config, None),
        RunError::Store(StoreError::Corrupt { .. }) => (Exit::Integrity, Some(DAMAGE_REMEDY.to_owned())),
        RunError::Store(StoreError::Damaged(_)) => (Exit::Config, Some(DAMAGE_REMEDY.to_owned())),
        RunError::Store(_) => (Exit::Config, None),
        _ => (Exit::No, None),
    };
    Failure { exit, code: String::new(), message: error.to_string(), hint }
}

/// Prints that the node is ready, with example commands. Write errors are ignored.
fn banner(started: &Started, style: OutputStyle) {
    let text = match (style.json, style.quiet) {
        (true, _) => serde_json::to_string(started).expect("plain fields have a JSON form") + "\n",
        (false, true) => return,
        (false, false) => text(started, &style),
    };
    let mut out = stdout();
    let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
}

fn text(started: &Started, style: &OutputStyle) -> String {
    let mut out = String::new();
    let title = style.paint(Paint::Bold, &format!("Vigil {}", env!("CARGO_PKG_VERSION")));
    let age = match started {
        Started { just_joined: true, .. } => "joined",
        Started { new: true, .. } => "new",
        _ => "resumed",
    };
    let _ = writeln!(out, "{title}   node \"{}\" ({age}), ready in {} ms", started.name, started.took_ms);
    let mut line = |name: &str, text: &str| {
        let _ = writeln!(out, "  {} {text}", style.paint(Paint::Dim, &format!("{name:<8}")));
    };
    line("data", &data(started));
    started.cut.iter().for_each(|cut| line("cut", cut));
    line("http", &format!("{}/", url(started)));
    started.fingerprint.iter().for_each(|pin| line("", &format!("certificate {pin}")));
    started.certificate_warning.iter().for_each(|warning| line("warning", warning));
    line("index", index(started));
    line("peers", &format!("{}/udp (QUIC), as {}", started.listen, started.node_id));
    line("cluster", &cluster(started));
    out + &web_interface(started) + &next_commands(started)
}

fn url(started: &Started) -> String {
    format!("{}://{}", if started.fingerprint.is_some() { "https" } else { "http" }, started.http)
}

fn cluster(started: &Started) -> String {
    if started.just_joined {
        return format!("{}, fetching its members and events", started.cluster);
    }
    let plural = if started.members == 1 { "" } else { "s" };
    format!("{}, {} member{plural}", started.cluster, started.members)
}

fn data(started: &Started) -> String {
    let dir = tilde(&started.data_dir, std::env::var_os("HOME").map(PathBuf::from).as_deref());
    let joined_empty = started.just_joined && started.events == 0;
    if started.new || joined_empty {
        format!("{dir}   new")
    } else {
        format!("{dir}   resumed, {}", events_text(started.events))
    }
}

fn index(started: &Started) -> &'static str {
    if started.rebuilding_index {
        "is being rebuilt from the log; answers are exact, and slower until then"
    } else {
        "up to date"
    }
}

/// Where a browser finds the web interface.
fn web_interface(started: &Started) -> String {
    let own = || match started.http.ip().is_unspecified() {
        true => url(started).replace(&started.http.to_string(), &format!("localhost:{}", started.http.port())),
        false => url(started),
    };
    let base = started.public_url.clone().unwrap_or_else(own);
    match &started.setup_code {
        Some(code) => format!("Open     {base}/setup#code={code}   in a browser; a secret, valid for an hour\n"),
        None => format!("Open     {base}/   in a browser\n"),
    }
}

/// Returns suggested next commands. Local clients need no TLS, and `--url` is only included if the node is not at the
/// default address.
fn next_commands(started: &Started) -> String {
    let ip = started.http.ip();
    let port = started.http.port();
    let here = ip.is_loopback() || ip.is_unspecified();
    let local = if ip.is_unspecified() { format!("127.0.0.1:{port}") } else { started.http.to_string() };
    let base = if here { format!("http://{local}") } else { url(started) };
    let pin = match &started.fingerprint {
        Some(fingerprint) if !here => format!(" --fingerprint {fingerprint}"),
        _ => String::new(),
    };
    let usual = base == "http://127.0.0.1:8080";
    let node = if usual { String::new() } else { format!(" --url {base}{pin}") };
    let line = |name: &str, command: &str| format!("{name:<8} {command}\n");
    let mut out = String::new();
    if started.needs_credentials {
        out += &line("Sign in", &format!("vigil login{node}   or set VIGIL_TOKEN_FILE"));
    }
    out += &line("Try", &format!("echo '{{\"level\":\"info\",\"message\":\"hello\"}}' | vigil ingest{node}"));
    out += &line("", &format!("vigil query hello{node}"));
    out += &line("", &format!("vigil tail{node}"));
    let event = "{\"level\":\"warn\",\"message\":\"from curl\"}";
    let header = if started.needs_credentials { " -H \"Authorization: Bearer SECRET\"" } else { "" };
    out += &line("", &format!("curl{header} -d '{event}' {base}/v1/ingest"));
    if started.just_joined || started.members > 1 {
        out + &format!("Its peers:   vigil peers{node}\n")
    } else {
        out + &format!("Add a node:  vigil invite{node}\n")
    }
}

/// Abbreviates the home directory in a path to `~`.
fn tilde(path: &Path, home: Option<&Path>) -> String {
    let below = home.filter(|home| *home != Path::new("/")).and_then(|home| path.strip_prefix(home).ok());
    below.map_or_else(|| path.display().to_string(), |rest| format!("~/{}", rest.display()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    fn started() -> Started {
        Started {
            name: "laptop-7f3a".into(),
            node_id: "k3x".into(),
            data_dir: "/var/lib/vigil".into(),
            http: SocketAddr::from(([127, 0, 0, 1], 8080)),
            listen: SocketAddr::from(([0, 0, 0, 0], 7701)),
            fingerprint: None,
            public_url: None,
            certificate_warning: None,
            setup_code: None,
            needs_credentials: false,
            new: true,
            just_joined: false,
            events: 0,
            cluster: "7f3a".into(),
            members: 1,
            cut: Vec::new(),
            rebuilding_index: false,
            took_ms: 120,
        }
    }

    #[test]
    fn the_banner_of_a_first_start() {
        expect![[r#"
            Vigil 0.3.0   node "laptop-7f3a" (new), ready in 120 ms
              data     /var/lib/vigil   new
              http     http://127.0.0.1:8080/
              index    up to date
              peers    0.0.0.0:7701/udp (QUIC), as k3x
              cluster  7f3a, 1 member
            Open     http://127.0.0.1:8080/   in a browser
            Try      echo '{"level":"info","message":"hello"}' | vigil ingest
                     vigil query hello
                     vigil tail
                     curl -d '{"level":"warn","message":"from curl"}' http://127.0.0.1:8080/v1/ingest
            Add a node:  vigil invite
        "#]]
        .assert_eq(&text(&started(), &OutputStyle::default()));
    }

    #[test]
    fn the_banner_after_a_crash_on_another_port() {
        let started = Started {
            new: false,
            events: 41_223,
            cut: vec!["block 17 was torn, nothing acknowledged was in it".into()],
            rebuilding_index: true,
            http: SocketAddr::from(([127, 0, 0, 1], 9000)),
            ..started()
        };
        expect![[r#"
            Vigil 0.3.0   node "laptop-7f3a" (resumed), ready in 120 ms
              data     /var/lib/vigil   resumed, 41 223 events
              cut      block 17 was torn, nothing acknowledged was in it
              http     http://127.0.0.1:9000/
              index    is being rebuilt from the log; answers are exact, and slower until then
              peers    0.0.0.0:7701/udp (QUIC), as k3x
              cluster  7f3a, 1 member
            Open     http://127.0.0.1:9000/   in a browser
            Try      echo '{"level":"info","message":"hello"}' | vigil ingest --url http://127.0.0.1:9000
                     vigil query hello --url http://127.0.0.1:9000
                     vigil tail --url http://127.0.0.1:9000
                     curl -d '{"level":"warn","message":"from curl"}' http://127.0.0.1:9000/v1/ingest
            Add a node:  vigil invite --url http://127.0.0.1:9000
        "#]]
        .assert_eq(&text(&started, &OutputStyle::default()));
    }

    #[test]
    fn a_node_that_has_just_joined_does_not_look_alone() {
        let banner = text(&Started { new: false, just_joined: true, ..started() }, &OutputStyle::default());
        assert!(banner.contains("(joined)") && banner.contains("Its peers:"), "{banner}");
        assert!(!banner.contains("resumed") && !banner.contains("1 member"), "{banner}");
    }

    #[test]
    fn the_banner_of_a_member_with_public_https() {
        let started = Started {
            new: false,
            http: SocketAddr::from(([0, 0, 0, 0], 8443)),
            fingerprint: Some("AB:CD".into()),
            setup_code: Some("abc".into()),
            members: 3,
            ..started()
        };
        expect![[r#"
            Vigil 0.3.0   node "laptop-7f3a" (resumed), ready in 120 ms
              data     /var/lib/vigil   resumed, 0 events
              http     https://0.0.0.0:8443/
                       certificate AB:CD
              index    up to date
              peers    0.0.0.0:7701/udp (QUIC), as k3x
              cluster  7f3a, 3 members
            Open     https://localhost:8443/setup#code=abc   in a browser; a secret, valid for an hour
            Try      echo '{"level":"info","message":"hello"}' | vigil ingest --url http://127.0.0.1:8443
                     vigil query hello --url http://127.0.0.1:8443
                     vigil tail --url http://127.0.0.1:8443
                     curl -d '{"level":"warn","message":"from curl"}' http://127.0.0.1:8443/v1/ingest
            Its peers:   vigil peers --url http://127.0.0.1:8443
        "#]]
        .assert_eq(&text(&started, &OutputStyle::default()));
    }

    #[test]
    fn the_home_directory_is_shown_as_a_tilde() {
        assert_eq!(tilde(Path::new("/home/u/x"), Some(Path::new("/home/u"))), "~/x");
        assert_eq!(tilde(Path::new("/srv/x"), Some(Path::new("/home/u"))), "/srv/x");
    }
}
