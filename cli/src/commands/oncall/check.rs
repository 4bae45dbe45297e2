//! `vigil oncall check`: lists what would keep a node from delivering a page.

use vigil_backend::RoutingStatus;
use vigil_client::{Exit, Failure, read_json};

use crate::Context;
use crate::commands::documents::print_text;
use crate::output::{one_line, print_json};

pub(super) fn run(context: &Context) -> Result<Exit, Failure> {
    let response = context.client()?.fetch("/v1/oncall/routing", &[])?;
    let status: RoutingStatus = read_json(&response)?;
    let mut lines: Vec<String> = status.problems.iter().map(ToString::to_string).collect();
    if !status.complete {
        lines.push("this node cannot read some documents or contacts; a new member can once it is in sync".to_owned());
    }
    if context.style.json {
        print_json(&response)?;
    } else if lines.is_empty() {
        context.style.note("this node finds no problem in receivers, routes, policies, schedules and contacts");
    } else {
        lines.iter().try_for_each(|line| print_text(&(one_line(line) + "\n")))?;
    }
    Ok(if lines.is_empty() { Exit::Ok } else { Exit::No })
}
