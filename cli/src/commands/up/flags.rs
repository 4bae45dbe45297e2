//! The flags of `vigil up` that override settings. All other settings come from files and the environment.

use std::path::PathBuf;

use clap::Args;

use crate::args::{ConfigFlag, template};

/// Arguments of `vigil up`. Each flag sets the setting of the same name.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil up\n  \
        vigil up --data-dir ./data --http 127.0.0.1:9000 --listen 0.0.0.0:7801 --name site-a\n  \
        vigil up --http 0.0.0.0:8080 --tls\n  \
        vigil up --delegate\n  \
        vigil up --profile edge\n  \
        vigil up --config vigil.yaml --env-file vigil.env\n",
    help_template = template()
)]
pub(crate) struct UpArgs {
    /// Directory for the log, the index and the key [default: ~/.local/share/vigil, as root /var/lib/vigil]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<String>,
    /// HTTP listen address [default: 127.0.0.1:8080]
    #[arg(long, value_name = "HOST:PORT")]
    http: Option<String>,
    /// UDP listen address for peers; the bulk lane uses the next port [default: 0.0.0.0:7701]
    #[arg(long, value_name = "HOST:PORT")]
    listen: Option<String>,
    /// Name of the node [default: the one it has, else one is made up]
    #[arg(long)]
    name: Option<String>,
    /// Where the node runs, for copies at different sites [default: a site of its own]
    #[arg(long)]
    site: Option<String>,
    /// Defaults for unset options: full, or edge, which stores only the events that it ingests itself [default: full]
    #[arg(long)]
    profile: Option<String>,
    /// Allow set-up from the browser: stored secrets, checks of public addresses, scrape targets, files in /var/log
    #[arg(long)]
    delegate: bool,
    /// For tests: a file with the number of seconds by which the clock is ahead
    #[arg(long, hide = true, value_name = "FILE")]
    pub(super) test_clock: Option<PathBuf>,
    /// For tests: a Unix socket to create, on which they can wait until the node has settled
    #[arg(long, hide = true, value_name = "SOCKET")]
    pub(super) test_barrier: Option<PathBuf>,
    #[command(flatten)]
    config: ConfigFlag,
    #[command(flatten)]
    tls: TlsFlags,
    #[command(flatten)]
    peers: PeerFlags,
}

#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Beyond this machine")]
struct TlsFlags {
    /// Serve HTTPS with a certificate that the node generates and stores; its fingerprint is shown
    #[arg(long)]
    tls: bool,
    /// Serve HTTPS with this certificate (PEM)
    #[arg(long, value_name = "FILE")]
    tls_cert: Option<String>,
    /// Private key of the certificate (PEM)
    #[arg(long, value_name = "FILE")]
    tls_key: Option<String>,
    /// Serve plain HTTP beyond loopback: anyone on the network path can read events and tokens
    #[arg(long)]
    insecure_http: bool,
}

#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Peers")]
struct PeerFlags {
    /// Addresses at which peers reach this node, as written in tickets [default: the addresses of this machine]
    #[arg(long, value_name = "HOST:PORT,…")]
    advertise: Option<String>,
    /// Maximum bytes per second sent to all peers combined: 2MiB [default: none]
    #[arg(long, value_name = "SIZE")]
    bandwidth: Option<String>,
    /// How new events are compressed for peers: fast, best [default: fast, or best on an edge node]
    #[arg(long, value_name = "MODE")]
    compression: Option<String>,
    /// Transport for large block ranges: auto, streams, bulk [default: auto]
    #[arg(long, value_name = "TRANSPORT")]
    pull_transport: Option<String>,
    /// Former name of --pull-transport
    #[arg(long, hide = true)]
    lane: Option<String>,
    /// Classes whose bodies are fetched from other nodes: all, none, or some of logs,metrics,traces [default: all]
    #[arg(long, value_name = "CLASS,…")]
    classes: Option<String>,
    /// Nodes whose bodies are fetched: all, or names [default: all]
    #[arg(long, value_name = "NODE,…")]
    nodes: Option<String>,
    /// Find members on the local network
    #[arg(long)]
    mdns: bool,
    /// Find addresses of members by asking members
    #[arg(long)]
    kademlia: bool,
    /// Relay for members behind NAT, and use members as relays
    #[arg(long)]
    relay: bool,
    /// Announce through a gossipsub mesh too
    #[arg(long)]
    gossipsub: bool,
}

impl UpArgs {
    /// Returns the path and value of each setting that a flag sets.
    pub(super) fn flags(&self) -> Vec<(&'static str, String)> {
        let tls = &self.tls;
        let peers = &self.peers;
        let texts = [
            ("data_dir", &self.data_dir),
            ("http", &self.http),
            ("listen", &self.listen),
            ("name", &self.name),
            ("site", &self.site),
            ("profile", &self.profile),
            ("tls_cert", &tls.tls_cert),
            ("tls_key", &tls.tls_key),
            ("peers.advertise", &peers.advertise),
            ("peers.bandwidth", &peers.bandwidth),
            ("peers.compression", &peers.compression),
            ("peers.pull_transport", &peers.pull_transport),
            ("peers.lane", &peers.lane),
            ("peers.classes", &peers.classes),
            ("peers.nodes", &peers.nodes),
        ];
        let switches = [
            (vigil_settings::fleet::DELEGATE, self.delegate),
            ("tls", tls.tls),
            ("insecure_http", tls.insecure_http),
            ("peers.mdns", peers.mdns),
            ("peers.kademlia", peers.kademlia),
            ("peers.relay", peers.relay),
            ("peers.gossipsub", peers.gossipsub),
        ];
        let given = texts.into_iter().filter_map(|(path, text)| Some((path, text.clone()?)));
        let on = switches.into_iter().filter(|(_, on)| *on).map(|(path, _)| (path, "true".to_owned()));
        given.chain(on).collect()
    }

    /// Returns the file given with `--config`.
    pub(super) fn config_file(&self) -> Option<PathBuf> {
        self.config.config.clone()
    }
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, Parser};

    use crate::args::Cli;
    use crate::commands::Command;
    use vigil_settings::SETTINGS;

    #[test]
    fn every_flag_of_the_table_exists_and_is_read() {
        let mut command = Cli::command();
        let up = command.find_subcommand_mut("up").expect("a command");
        for setting in SETTINGS {
            let Some(flag) = setting.flag() else { continue };
            let known = up.get_arguments().find(|arg| arg.get_long() == flag.strip_prefix("--"));
            let takes = known.unwrap_or_else(|| panic!("{flag}")).get_action().takes_values();
            let line = if takes { vec!["vigil", "up", &flag, "x"] } else { vec!["vigil", "up", &flag] };
            let Command::Up(args) = Cli::try_parse_from(line).expect("a flag").command else { panic!("up") };
            let wanted = if takes { "x" } else { "true" };
            assert_eq!(args.flags(), [(setting.path, wanted.to_owned())]);
        }
    }
}
