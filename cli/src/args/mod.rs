//! The global options and the arguments that several commands share.

pub(crate) mod env_file;
pub(crate) mod process;
pub(crate) mod query;
pub(crate) mod value_error;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser};
use vigil_client::{Credentials, Failure, Fingerprint, Token, Trust};
use vigil_model::units::parse_duration;

use crate::commands::Command;
use crate::output::ColorChoice;

/// Help template that shows the examples first.
const TEMPLATE: &str = "{about-with-newline}\n{before-help}{usage-heading} {usage}\n\n{all-args}{after-help}";

/// The `vigil` command line.
#[derive(Debug, Parser)]
#[command(
    name = "vigil",
    bin_name = "vigil",
    version,
    about = "Vigil: a log store that runs where you are",
    before_help = "Examples:\n  \
        vigil demo                                try it with sample data\n  \
        vigil up                                  start a node on this machine\n  \
        vigil ingest /var/log/app.log             send a file to it\n  \
        vigil query 'level:error' --from -1h      find events\n  \
        vigil query '* | stats count() by host'   count them\n  \
        vigil tail                                follow what comes in\n  \
        vigil shell                               run queries interactively\n  \
        vigil alerts                              list open incidents\n  \
        vigil invite                              a ticket for a second node\n  \
        vigil peers                               show replication status\n",
    after_help = "`vigil help COMMAND` shows details; `vigil help exit-codes` lists the exit codes.",
    help_template = TEMPLATE,
    disable_help_subcommand = true,
    max_term_width = 100
)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Options common to all commands.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Global {
    /// Address of the node [default: VIGIL_ADDR, else http://127.0.0.1:8080]
    #[arg(long, global = true, env = "VIGIL_URL", hide_env_values = true)]
    url: Option<String>,
    /// File that holds the secret of a token
    #[arg(long, global = true, env = "VIGIL_TOKEN_FILE", hide_env_values = true, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Trusted certificate authorities for https, PEM [default: the system's]
    #[arg(long, global = true, env = "VIGIL_CA_FILE", hide_env_values = true, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// Accept only the https certificate with this SHA-256 fingerprint
    #[arg(long, global = true, env = "VIGIL_FINGERPRINT", hide_env_values = true, value_name = "AB:CD:…")]
    fingerprint: Option<Fingerprint>,
    /// Read NAME=VALUE lines as environment variables, unless they are set already
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) env_file: Vec<PathBuf>,
    /// Print JSON on stdout
    #[arg(long, global = true)]
    pub(crate) json: bool,
    /// When to use colour
    #[arg(long, global = true, value_enum, default_value_t = ColorChoice::Auto, hide_possible_values = true, value_name = "auto|always|never")]
    pub(crate) color: ColorChoice,
    /// Print only errors on stderr
    #[arg(short, long, global = true)]
    pub(crate) quiet: bool,
    /// Timeout for each request
    #[arg(long, global = true, default_value = "60s", value_parser = parse_duration, value_name = "DURATION")]
    pub(crate) timeout: Duration,
}

impl Global {
    /// Returns the token and the TLS trust.
    pub(crate) fn credentials(&self) -> Result<Credentials, Failure> {
        let file = self.token_file.as_deref().filter(|file| !file.as_os_str().is_empty());
        Ok(Credentials { token: file.map(Token::read).transpose()?, trust: self.trust() })
    }

    /// Returns the TLS trust: a fingerprint takes precedence over a CA file, and that over the system's roots.
    pub(crate) fn trust(&self) -> Trust {
        match (&self.fingerprint, &self.ca_file) {
            (Some(fingerprint), _) => Trust::Pinned(fingerprint.clone()),
            (None, Some(file)) => Trust::File(file.clone()),
            (None, None) => Trust::System,
        }
    }

    /// Returns the URL given by the flag or `VIGIL_URL`, if any.
    pub(crate) fn named_url(&self) -> Option<String> {
        self.url.clone().filter(|url| !url.is_empty())
    }

    /// Returns the node's URL: the flag, else `VIGIL_URL` (which clap reads), else `VIGIL_ADDR`, else the default.
    pub(crate) fn url(&self, variable: &dyn Fn(&str) -> Option<String>) -> String {
        let set = |text: &String| !text.is_empty();
        let address = || variable("VIGIL_ADDR").filter(set);
        self.named_url().or_else(address).unwrap_or_else(|| "http://127.0.0.1:8080".into())
    }
}

/// The flag that selects the settings file.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ConfigFlag {
    /// Settings file [default: ./vigil.yaml, then ~/.config/vigil/config.yaml, then /etc/vigil/vigil.yaml]
    #[arg(long, env = "VIGIL_CONFIG", hide_env_values = true, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
}

/// See [`TEMPLATE`].
pub(crate) const fn template() -> &'static str {
    TEMPLATE
}
