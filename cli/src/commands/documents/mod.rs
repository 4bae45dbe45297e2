//! `vigil documents KIND …`: the same subcommands for every kind of document.
//!
//! A kind gets a command of its own with [`DocumentCommand`] as its subcommands, as `vigil dashboards` does.

mod change;
pub(crate) mod editor;
mod inspect;
pub(crate) mod left_behind;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use vigil_client::{Exit, Failure, segment};

pub(crate) use self::change::read;
pub(crate) use self::inspect::{print_text, report};
use crate::Context;
use crate::args::template;

/// Arguments of `vigil documents`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil documents                                           the kinds\n  \
        vigil documents dashboards list\n  \
        vigil documents dashboards edit checkout\n  \
        vigil documents dashboards export > dashboards.yaml\n  \
        vigil documents rules diff tries\n  \
        vigil documents rules rollback tries 4f2a\n",
    after_help = "A document saved on one node replicates to all. Edits made on disconnected nodes are merged unless \
        they change the same value.",
    help_template = template()
)]
pub(crate) struct DocumentsArgs {
    /// Kind of document, such as dashboards or rules [default: list the kinds]
    kind: Option<String>,
    #[command(subcommand)]
    command: Option<DocumentCommand>,
}

/// What can be done with the documents of any kind. A version is given by a prefix of its name.
#[derive(Debug, Subcommand)]
pub(crate) enum DocumentCommand {
    /// List the documents
    List,
    /// Print a document as YAML
    Get {
        /// Id of the document
        id: String,
        /// Print this version [default: the latest]
        #[arg(long, value_name = "VERSION")]
        version: Option<String>,
    },
    /// Create or replace a document from a file
    Save {
        /// Id of the document
        id: String,
        /// Its content as YAML or JSON; - reads stdin
        file: PathBuf,
        /// Activate the new version
        #[arg(long)]
        activate: bool,
    },
    /// Edit a document in VISUAL or EDITOR
    Edit {
        /// Id of the document
        id: String,
        /// Activate the new version
        #[arg(long)]
        activate: bool,
    },
    /// Check a file without saving it
    Validate {
        /// The content of one document; - reads stdin
        file: PathBuf,
    },
    /// List the versions of a document
    History {
        /// Id of the document
        id: String,
    },
    /// Compare two versions of a document
    Diff {
        /// Id of the document
        id: String,
        /// The earlier version [default: the one before TO]
        from: Option<String>,
        /// The later version [default: the latest]
        to: Option<String>,
    },
    /// Put a version in force on every node
    Activate {
        /// Id of the document
        id: String,
        /// The version [default: the latest]
        version: Option<String>,
    },
    /// Leave no version of a document in force
    Deactivate {
        /// Id of the document
        id: String,
    },
    /// Save an earlier version again, and activate it if the document is active
    Rollback {
        /// Id of the document
        id: String,
        /// The version to return to
        version: String,
    },
    /// Delete a document
    Delete {
        /// Id of the document
        id: String,
        /// Do not ask for confirmation
        #[arg(short, long)]
        yes: bool,
    },
    /// Print a line whenever a document changes
    Watch,
    /// Print all documents as one YAML file
    Export,
    /// Save all documents of an exported file, or none if one is invalid
    Import {
        /// The exported file; - reads stdin
        file: PathBuf,
        /// Activate the new versions
        #[arg(long)]
        activate: bool,
    },
}

/// Runs `vigil documents`.
pub(crate) fn run(context: &Context, args: DocumentsArgs) -> Result<Exit, Failure> {
    match (args.kind, args.command) {
        (Some(kind), command) => Collection::new(context, &kind).run(command.unwrap_or(DocumentCommand::List)),
        (None, None) => inspect::kinds(context),
        (None, Some(_)) => {
            Err(Failure::new(Exit::Usage, "the kind of document is missing").hint("see the kinds: vigil documents"))
        }
    }
}

/// The documents of one kind on the node.
pub(crate) struct Collection<'c> {
    context: &'c Context,
    kind: &'c str,
}

impl<'c> Collection<'c> {
    pub(crate) fn new(context: &'c Context, kind: &'c str) -> Collection<'c> {
        Collection { context, kind }
    }

    /// Runs a subcommand.
    pub(crate) fn run(&self, command: DocumentCommand) -> Result<Exit, Failure> {
        match command {
            DocumentCommand::List => self.list(),
            DocumentCommand::Get { id, version } => self.get(&id, version.as_deref()),
            DocumentCommand::Save { id, file, activate } => self.save(&id, change::read(&file)?, None, activate),
            DocumentCommand::Edit { id, activate } => self.edit(&id, activate),
            DocumentCommand::Validate { file } => self.validate(&file),
            DocumentCommand::History { id } => self.history(&id),
            DocumentCommand::Diff { id, from, to } => self.diff(&id, from, to),
            DocumentCommand::Activate { id, version } => self.switch(&id, "activate", version),
            DocumentCommand::Deactivate { id } => self.switch(&id, "deactivate", None),
            DocumentCommand::Rollback { id, version } => self.switch(&id, "rollback", Some(version)),
            DocumentCommand::Delete { id, yes } => self.delete(&id, yes),
            DocumentCommand::Watch => self.watch(),
            DocumentCommand::Export => self.export(),
            DocumentCommand::Import { file, activate } => self.import(&file, activate),
        }
    }

    fn path(&self) -> String {
        format!("/v1/documents/{}", segment(self.kind))
    }

    /// Returns the route of one document.
    pub(crate) fn path_of(&self, id: &str) -> String {
        format!("{}/{}", self.path(), segment(id))
    }
}

/// Returns the short form of a version name.
pub(crate) fn short(version: &str) -> &str {
    version.get(..10).unwrap_or(version)
}
