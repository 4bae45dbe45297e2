//! `vigil models`: adds, compares, activates and deletes the ONNX models that score events.

mod comparison;
mod status;

use std::fs::File;
use std::io::Read;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use vigil_backend::ModelActivationRequest;
use vigil_client::{Client, Exit, Failure, segment};
use vigil_models::limits::FILE_BYTES_MAX;

use crate::Context;
use crate::args::template;
use crate::prompt::confirm;

const PATH: &str = "/v1/models";

/// Arguments of `vigil models`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil models add bots bots.onnx --features requests,errors\n  \
        vigil models compare bots          where the candidate and the active version disagree\n  \
        vigil models activate bots\n  \
        vigil models rollback bots\n",
    after_help = "A node scores events if its pipeline has vigil-model-runner as the plugin `models`. A change exits with 1 \
        if a member fails to apply it, and with 6 if one has not confirmed it yet.",
    help_template = template()
)]
pub(crate) struct ModelsArgs {
    #[command(subcommand)]
    command: Option<ModelsCommand>,
}

#[derive(Debug, Subcommand)]
enum ModelsCommand {
    /// List the models (the default)
    List,
    /// Show a model's versions, and its state on each member
    Show(Named),
    /// Add an ONNX file as the candidate, which scores events beside the active version
    Add(AddArgs),
    /// Show where the candidate and the active version disagree
    Compare(comparison::CompareArgs),
    /// Make a version the active one, if the members can load it
    Activate {
        #[command(flatten)]
        model: Named,
        /// Number of the version [default: the candidate]
        #[arg(value_name = "VERSION")]
        number: Option<u32>,
        /// Activate it even if a member cannot load it, or none has the runner
        #[arg(long)]
        force: bool,
    },
    /// Activate the previous version again
    Rollback(Named),
    /// Delete a version or the whole model, with its files on every member
    Delete {
        #[command(flatten)]
        model: Named,
        /// Number of the version [default: all]
        #[arg(value_name = "VERSION")]
        number: Option<u32>,
        /// Do not ask for confirmation
        #[arg(short, long)]
        yes: bool,
    },
}

#[derive(Debug, Args)]
struct Named {
    /// Name of the model
    name: String,
}

impl Named {
    fn path(&self, rest: &str) -> String {
        format!("{PATH}/{}{rest}", segment(&self.name))
    }
}

#[derive(Debug, Args)]
struct AddArgs {
    #[command(flatten)]
    model: Named,
    /// The ONNX file
    file: PathBuf,
    /// The fields that the model takes, in the order of its training
    #[arg(long, value_name = "FIELD,…")]
    features: String,
    /// The output that has the score [default: the only one with floating-point numbers]
    #[arg(long, value_name = "NAME")]
    output: Option<String>,
    /// The column of that output, from 0 [default: the last of one or two]
    #[arg(long, value_name = "N")]
    column: Option<u32>,
}

/// Runs `vigil models`.
pub(crate) fn run(context: &Context, args: ModelsArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let answer = match args.command.unwrap_or(ModelsCommand::List) {
        ModelsCommand::List => return status::print_list(context, &client.fetch(PATH, &[])?),
        ModelsCommand::Compare(args) => return comparison::run(context, &client, args),
        ModelsCommand::Show(model) => client.fetch(&model.path(""), &[])?,
        ModelsCommand::Add(args) => add(&client, args)?,
        ModelsCommand::Activate { model, number, force } => {
            client.post_json(&model.path("/activate"), &[], &ModelActivationRequest { version: number, force })?
        }
        ModelsCommand::Rollback(model) => client.post_json(&model.path("/rollback"), &[], &serde_json::json!({}))?,
        ModelsCommand::Delete { model, number: Some(number), yes } => {
            confirm(&format!("Delete version {number} of `{}` on every member?", model.name), yes)?;
            client.delete(&model.path(&format!("/versions/{number}")), &[])?
        }
        ModelsCommand::Delete { model, number: None, yes } => {
            confirm(&format!("Delete all versions of `{}` on every member?", model.name), yes)?;
            client.delete(&model.path(""), &[])?
        }
    };
    status::print_model(context, &answer)
}

fn add(client: &Client, args: AddArgs) -> Result<Vec<u8>, Failure> {
    let shown = args.file.display();
    let mut bytes = Vec::new();
    File::open(&args.file)
        .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| Failure::new(Exit::Usage, format!("cannot read {shown}: {error}")))?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(Failure::new(Exit::Usage, format!("{shown} exceeds the limit of {} MiB", FILE_BYTES_MAX >> 20)));
    }
    let mut query = vec![("features", args.features)];
    query.extend(args.output.map(|output| ("output", output)));
    query.extend(args.column.map(|column| ("column", column.to_string())));
    let headers = [("content-type", "application/octet-stream")];
    client.success(client.post(&args.model.path("/versions"), &query, &headers, &bytes))
}
