//! Confines the examples of a page to a temporary directory and to free ports of this machine.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::TempDir;

pub(crate) struct Sandbox {
    root: TempDir,
    /// Maps each port in the text to the one actually used.
    ports: BTreeMap<String, u16>,
}

impl Sandbox {
    pub(crate) fn new() -> Sandbox {
        let sandbox = Sandbox { root: tempfile::tempdir().expect("a place for tests"), ports: BTreeMap::new() };
        // Takes precedence over the machine's own settings.
        sandbox.write("vigil.yaml", "");
        sandbox
    }

    pub(crate) fn root(&self) -> &Path {
        self.root.path()
    }

    pub(crate) fn write(&self, name: &str, text: &str) -> PathBuf {
        let path = self.root().join(name);
        std::fs::create_dir_all(path.parent().expect("within the root")).expect("writable");
        std::fs::write(&path, text).expect("writable");
        path
    }

    /// Returns a command whose defaults all point into the sandbox.
    pub(crate) fn command(&mut self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.current_dir(self.root()).stdin(Stdio::null()).env_clear();
        command.env("PATH", std::env::var_os("PATH").unwrap_or_default()).env("TZ", "UTC");
        command.env("HOME", self.root()).env("TMPDIR", self.root()).env("VIGIL_DATA_DIR", self.root().join("data"));
        command.env("VIGIL_URL", self.confine("http://127.0.0.1:8080"));
        command.env("VIGIL_HTTP", self.confine("127.0.0.1:8080")).env("VIGIL_LISTEN", self.confine("127.0.0.1:7701"));
        command
    }

    /// Gives the paths and ports in a text the values that they had before [`Sandbox::confine`].
    pub(crate) fn restore(&self, text: &str) -> String {
        let mut restored = text.replace(&*self.root().to_string_lossy(), "");
        for (original, used) in &self.ports {
            let (_, port) = original.split_once(':').expect("a machine and a port");
            restored = restored.replace(&format!("127.0.0.1:{used}"), &format!("127.0.0.1:{port}"));
        }
        restored
    }

    /// Rewrites absolute paths to lie below the root, and `HOST:PORT` and `--port PORT` to use loopback.
    pub(crate) fn confine(&mut self, text: &str) -> String {
        let mut confined = String::new();
        let mut rest = text;
        while let Some(next) = rest.chars().next() {
            let is_path = rest.strip_prefix('/').is_some_and(|path| {
                path.starts_with(|letter: char| letter.is_ascii_lowercase()) && !path.starts_with("dev/")
            });
            if is_path && (confined.ends_with([' ', '[']) || confined.ends_with("file://")) {
                confined.push_str(&self.root().to_string_lossy());
            }
            let is_host = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '.' | '-');
            let host = confined.trim_end_matches(is_host).len();
            let (before, name) = confined.split_at(host);
            let is_address = next == ':' && (before.ends_with("://") || matches!(name, "127.0.0.1" | "0.0.0.0"));
            let is_flag = next == ' ' && name == "--port";
            let after = &rest[next.len_utf8()..];
            let digits = after.len() - after.trim_start_matches(|letter: char| letter.is_ascii_digit()).len();
            if digits > 0 && (is_address || is_flag) {
                // Hosts of this domain are separate machines, so they get separate ports.
                let machine = if name.ends_with(".example.org") { name } else { "" };
                let original = format!("{machine}:{}", &after[..digits]);
                if is_address {
                    confined.replace_range(host.., "127.0.0.1");
                }
                let port = self.ports.entry(original).or_insert_with(vigil_tests::free_port);
                confined.push_str(&format!("{next}{port}"));
                rest = &after[digits..];
            } else {
                confined.push(next);
                rest = after;
            }
        }
        confined
    }
}
