//! `vigil fields` and `vigil values`: list the fields of events and the values of a field, with counts.

use clap::Args;
use vigil_backend::Missing;
use vigil_client::{Exit, Failure, read_json, segment};
use vigil_index::limits::ANSWER_ROWS_DEFAULT;

use crate::Context;
use crate::args::query::QuerySelection;
use crate::args::template;
use crate::output::missing_data::report_gaps;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};

/// Arguments of `vigil fields`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil fields\n  vigil fields level:error --from -1h\n  vigil fields --json\n",
    help_template = template()
)]
pub(crate) struct FieldsArgs {
    #[command(flatten)]
    question: QuerySelection,
    /// Maximum number of fields, most frequent first
    #[arg(short = 'n', long, default_value_t = 1_000, value_name = "FIELDS")]
    limit: usize,
}

/// Arguments of `vigil values`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil values host\n  vigil values level 'service:pay*' --from -1d\n  vigil values user.name -n 10 --json\n",
    help_template = template()
)]
pub(crate) struct ValuesArgs {
    /// Field whose values are listed
    #[arg(value_name = "FIELD")]
    field: String,
    #[command(flatten)]
    question: QuerySelection,
    /// Maximum number of values, most frequent first
    #[arg(short = 'n', long, default_value_t = ANSWER_ROWS_DEFAULT, value_name = "VALUES")]
    limit: usize,
}

/// Runs `vigil fields`.
pub(crate) fn fields(context: &Context, args: &FieldsArgs) -> Result<Exit, Failure> {
    show(context, "/v1/fields", &args.question, args.limit, Listed { list: "fields", column: "name", head: "field" })
}

/// Runs `vigil values`.
pub(crate) fn values(context: &Context, args: &ValuesArgs) -> Result<Exit, Failure> {
    let path = format!("/v1/values/{}", segment(&args.field));
    show(context, &path, &args.question, args.limit, Listed { list: "values", column: "value", head: &args.field })
}

/// JSON keys of the list in the response, and the heading of its column.
struct Listed<'a> {
    list: &'a str,
    column: &'a str,
    head: &'a str,
}

fn show(
    context: &Context,
    path: &str,
    question: &QuerySelection,
    limit: usize,
    listed: Listed<'_>,
) -> Result<Exit, Failure> {
    let mut parameters = question.parameters();
    parameters.push(("limit", limit.to_string()));
    let bytes = context.client()?.fetch(path, &parameters)?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let answer: serde_json::Value = read_json(&bytes)?;
    let mut table = Table::new([listed.head, "events"]);
    for item in answer[listed.list].as_array().into_iter().flatten() {
        let name = item[listed.column].as_str().map_or_else(|| item[listed.column].to_string(), str::to_owned);
        table.push(vec![Cell::text(&name).paint(Paint::Cyan), Cell::number(&item["hits"].to_string())]);
    }
    table.print(&context.style)?;
    let missing: Vec<Missing> = serde_json::from_value(answer["missing"].clone()).unwrap_or_default();
    report_gaps(&context.style, &missing, &[]);
    if answer["complete"] == false {
        let why = answer["partial_reason"].as_str().unwrap_or("the node may lack events of other nodes");
        context.style.note(&context.style.paint_error(Paint::Yellow, &format!("incomplete: {why}")));
        return Ok(Exit::Partial);
    }
    Ok(Exit::Ok)
}
