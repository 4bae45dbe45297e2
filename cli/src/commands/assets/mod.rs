//! `vigil assets`: lists and edits the inventory of hosts, users and services.

mod import;

use std::io::Write;

use clap::{Args, Subcommand};
use vigil_backend::{Asset, AssetCriticality, AssetEdit, AssetList};
use vigil_client::{Exit, Failure, read_json};

use crate::Context;
use crate::args::template;
use crate::commands::documents::report;
use crate::commands::user::or_dash;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, stdout};

const PATH: &str = "/v1/assets";
const KINDS: [&str; 3] = ["host", "service", "user"];

/// Arguments of `vigil assets`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil assets import inventory.csv --dry-run\n  \
        vigil assets set host db1 --owner dba --criticality critical --alias 10.0.0.5 --tag pci\n  \
        vigil assets list --tag pci\n  \
        vigil assets match instance=10.0.0.5:9100\n  \
        vigil assets export > assets.csv\n",
    help_template = template()
)]
pub(crate) struct AssetsArgs {
    #[command(subcommand)]
    action: Option<AssetsCommand>,
}

#[derive(Debug, Subcommand)]
enum AssetsCommand {
    /// List assets; this is the default
    List(ListArgs),
    /// Show the assets of an incident with these labels; exits with 1 if there are none
    Match {
        /// Labels of the hypothetical incident
        #[arg(required = true, value_name = "LABEL=VALUE")]
        labels: Vec<String>,
    },
    /// Create an asset, or change some of its fields
    Set(SetArgs),
    /// Delete an asset
    Delete(Which),
    /// Add and update assets from a CSV file: all of them, or none
    Import(import::ImportArgs),
    /// Write all assets to stdout as CSV
    Export,
}

#[derive(Debug, Default, Args)]
struct ListArgs {
    /// Words in the name, the owner, an alias or a tag
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Only assets of this kind
    #[arg(long, value_parser = KINDS)]
    kind: Option<String>,
    /// Only assets of this criticality: low, medium, high, critical
    #[arg(long)]
    criticality: Option<String>,
    /// Only assets of this owner
    #[arg(long, value_name = "NAME")]
    owner: Option<String>,
    /// Only assets with this tag
    #[arg(long)]
    tag: Option<String>,
    /// Maximum number of assets [default: 100]
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
}

#[derive(Debug, Args)]
struct Which {
    /// Kind of the asset
    #[arg(value_parser = KINDS)]
    kind: String,
    /// Name of the asset
    name: String,
}

#[derive(Debug, Args)]
struct SetArgs {
    #[command(flatten)]
    which: Which,
    /// Addresses, networks and other names, which replace the present ones; '' removes all
    #[arg(long = "alias", value_delimiter = ',', value_name = "ALIAS,…")]
    aliases: Option<Vec<String>>,
    /// A user, group, schedule or receiver; '' removes the owner
    #[arg(long, value_name = "NAME")]
    owner: Option<String>,
    /// low, medium, high or critical; '' removes the criticality
    #[arg(long)]
    criticality: Option<String>,
    /// Tags, which replace the present ones; '' removes all
    #[arg(long = "tag", value_delimiter = ',', value_name = "TAG,…")]
    tags: Option<Vec<String>>,
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: AssetsArgs) -> Result<Exit, Failure> {
    let print_one = |asset: Asset| table(&[asset]).print(&context.style);
    match args.action.unwrap_or_else(|| AssetsCommand::List(ListArgs::default())) {
        AssetsCommand::List(args) => list(context, &args.query()).map(|(exit, _)| exit),
        AssetsCommand::Match { labels } => {
            let query: Vec<_> = labels.into_iter().map(|label| ("label", label)).collect();
            let (exit, matching) = list(context, &query)?;
            Ok(if matching == 0 && matches!(exit, Exit::Ok) { Exit::No } else { exit })
        }
        AssetsCommand::Set(SetArgs { which, aliases, owner, criticality, tags }) => {
            let edit =
                AssetEdit { kind: which.kind, name: which.name, aliases, owner, criticality, tags, create: false };
            report(context, &context.client()?.post_json(PATH, &[], &edit)?, print_one)
        }
        AssetsCommand::Delete(Which { kind, name }) => {
            report(context, &context.client()?.delete(PATH, &[("kind", kind), ("name", name)])?, print_one)
        }
        AssetsCommand::Import(args) => import::run(context, &args),
        AssetsCommand::Export => {
            let mut out = stdout();
            out.write_all(&context.client()?.fetch("/v1/assets/export", &[])?)?;
            out.flush()?;
            Ok(Exit::Ok)
        }
    }
}

impl ListArgs {
    fn query(self) -> Vec<(&'static str, String)> {
        let given = [
            ("q", Some(self.words.join(" "))),
            ("kind", self.kind),
            ("criticality", self.criticality),
            ("owner", self.owner),
            ("tag", self.tag),
            ("limit", self.limit.map(|limit| limit.to_string())),
        ];
        given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}

/// Prints the assets, and returns how many match.
fn list(context: &Context, query: &[(&str, String)]) -> Result<(Exit, u64), Failure> {
    let bytes = context.client()?.fetch(PATH, query)?;
    let list: AssetList = read_json(&bytes)?;
    if context.style.json {
        print_json(&bytes)?;
    } else if list.total == 0 {
        context.style.note("there are no assets; add some with: vigil assets import FILE.csv");
    } else if list.assets.is_empty() {
        context.style.note("no asset matches");
    } else {
        table(&list.assets).print(&context.style)?;
        if list.matching > list.assets.len() as u64 {
            context.style.note(&format!("{} match; raise --limit, or use `vigil assets export`", list.matching));
        }
    }
    if !list.complete {
        context.style.note("incomplete: this node cannot read a part of the inventory yet");
    }
    Ok((if list.complete { Exit::Ok } else { Exit::Partial }, list.matching))
}

pub(super) fn table(assets: &[Asset]) -> Table {
    let mut table = Table::new(["KIND", "NAME", "CRITICALITY", "OWNER", "TAGS", "ALIASES"]);
    for asset in assets {
        let paint = match asset.criticality {
            Some(AssetCriticality::Critical) => Paint::Red,
            Some(AssetCriticality::High) => Paint::Yellow,
            _ => Paint::Plain,
        };
        let doubt = if asset.owner.is_empty() || asset.owner_known { "" } else { " (unknown)" };
        table.push(vec![
            Cell::text(asset.kind.as_str()),
            Cell::text(&asset.name).paint(Paint::Bold),
            Cell::text(asset.criticality.as_ref().map_or("-", AssetCriticality::as_str)).paint(paint),
            Cell::text(&format!("{}{doubt}", or_dash(&asset.owner))),
            Cell::text(or_dash(&asset.tags.join(", "))),
            Cell::text(or_dash(&asset.aliases.join(", "))),
        ]);
    }
    table
}

/// Describes an asset in a few words: `db1 (critical, owner dba)`.
pub(super) fn summary(asset: &Asset) -> String {
    let criticality = asset.criticality.as_ref().map(ToString::to_string);
    let owner = (!asset.owner.is_empty()).then(|| format!("owner {}", asset.owner));
    let facts: Vec<String> = criticality.into_iter().chain(owner).collect();
    if facts.is_empty() { asset.name.clone() } else { format!("{} ({})", asset.name, facts.join(", ")) }
}
