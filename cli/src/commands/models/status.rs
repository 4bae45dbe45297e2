//! Prints models, and their state on each member.

use std::io::Write;

use vigil_backend::{ModelList, ModelNodeState, ModelStatus};
use vigil_client::{Exit, Failure, read_json};

use crate::Context;
use crate::commands::documents::short;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_json, stdout};

pub(super) fn print_list(context: &Context, answer: &[u8]) -> Result<Exit, Failure> {
    let ModelList { models } = read_json(answer)?;
    if context.style.json {
        print_json(answer)?;
    } else if models.is_empty() {
        context.style.note("there are no models; see `vigil models add --help`");
    } else {
        let mut table = Table::new(["MODEL", "ACTIVE", "CANDIDATE", "READY"]);
        for model in &models {
            let version = |number: Option<u32>| Cell::text(&number.map_or("-".to_owned(), |it| it.to_string()));
            let ready = model.nodes.iter().filter(|node| node.state == ModelNodeState::Ready).count();
            let ready = Cell::text(&format!("{ready} of {}", model.nodes.len()));
            let name = Cell::text(&model.name).paint(Paint::Bold);
            table.push(vec![name, version(model.active), version(model.candidate), ready]);
        }
        table.print(&context.style)?;
        models.iter().try_for_each(print_problems)?;
    }
    Ok(Exit::Ok)
}

/// The exit code tells whether every member has applied the model as it is now.
pub(super) fn print_model(context: &Context, answer: &[u8]) -> Result<Exit, Failure> {
    let model: ModelStatus = read_json(answer)?;
    if context.style.json {
        print_json(answer)?;
    } else {
        let style = context.style.uncut();
        let versions = match model.versions.is_empty() {
            true => format!("`{}` has no versions left\n", one_line(&model.name)),
            false => versions(&model).render(&style).0,
        };
        let mut out = stdout();
        write!(out, "{versions}\n{}", nodes(&model).render(&style).0)?;
        out.flush()?;
        print_problems(&model)?;
    }
    let any = |state: ModelNodeState| model.nodes.iter().any(|node| node.state == state);
    if any(ModelNodeState::Failing) {
        return Ok(Exit::No);
    }
    if any(ModelNodeState::Pending) || any(ModelNodeState::Unreachable) {
        context
            .style
            .note("some members have not confirmed this; they keep their earlier versions until they catch up");
        return Ok(Exit::Partial);
    }
    if !any(ModelNodeState::Ready) && !model.versions.is_empty() {
        context.style.note("no member has a plugin named `models`, so no file has been tried and no event is scored");
    }
    Ok(Exit::Ok)
}

fn versions(model: &ModelStatus) -> Table {
    let roles = [(model.active, "active"), (model.candidate, "candidate"), (model.previous, "previous")];
    let mut table = Table::new(["VERSION", "ROLE", "SHA-256", "FEATURES"]);
    for version in &model.versions {
        let role = roles.iter().find(|(number, _)| *number == Some(version.version)).map_or("-", |(_, role)| role);
        table.push(vec![
            Cell::text(&version.version.to_string()).paint(Paint::Bold),
            Cell::text(role),
            Cell::text(short(&version.sha256)),
            Cell::text(&version.features.join(",")),
        ]);
    }
    table
}

fn nodes(model: &ModelStatus) -> Table {
    let mut table = Table::new(["NODE", "STATE", "EVENTS"]);
    for node in &model.nodes {
        let paint = match node.state {
            ModelNodeState::Ready => Paint::Green,
            ModelNodeState::Failing | ModelNodeState::Unreachable => Paint::Red,
            _ => Paint::Yellow,
        };
        table.push(vec![
            Cell::text(&node.name),
            Cell::text(&node.state.as_str().replace('_', " ")).paint(paint),
            Cell::number(&node.events.map_or("-".to_owned(), |events| events.to_string())),
        ]);
    }
    table
}

fn print_problems(model: &ModelStatus) -> Result<(), Failure> {
    let mut out = stdout();
    for node in &model.nodes {
        for problem in &node.problems {
            writeln!(out, "{}", one_line(&format!("{} on {}: {problem}", model.name, node.name)))?;
        }
    }
    Ok(out.flush()?)
}
