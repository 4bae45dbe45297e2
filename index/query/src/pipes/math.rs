//! `math a / b as share, rounded = round(share, 0.1)`: computes numeric columns.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Name, Syntax};
use crate::parse::{Parser, Result, ends_name, is_name, is_quote};
use crate::{Expression, Pipe};

/// One computed column.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MathStep {
    pub expression: Expression,
    /// Output column.
    pub into: String,
}

pub(super) const SYNTAX: Syntax = Syntax::one(&["math", "eval"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    let mut steps = vec![step(parser)?];
    while parser.eat_after_space(",") {
        steps.push(step(parser)?);
    }
    Ok(Pipe::Math(steps))
}

/// Parses `expression as name`, `name = expression`, or a bare expression, whose text becomes the column name.
fn step(parser: &mut Parser<'_>) -> Result<MathStep> {
    if let Some(into) = assigned(parser)? {
        let expression = parser.expression()?;
        parser.skip_space();
        if parser.peek().is_some_and(|next| next == '.' || is_quote(next)) {
            return parser.fail(
                parser.here(),
                "`math` cannot concatenate strings",
                "write | format \"<host>:<port>\" as address",
            );
        }
        return Ok(MathStep { expression, into });
    }
    let expression = parser.expression()?;
    let into = if parser.eat_word("as") || !parser.at_item_end() {
        parser.name("the name of a column")?
    } else {
        expression.to_string()
    };
    Ok(MathStep { expression, into })
}

/// Parses the name before a `=`, if there is one.
fn assigned(parser: &mut Parser<'_>) -> Result<Option<String>> {
    parser.skip_space();
    let start = parser.at;
    let name = match parser.quoted()? {
        Some(name) => Some(name),
        None => Some(parser.run(ends_name)).filter(|name| is_name(name)).map(str::to_owned),
    };
    if name.is_some() && parser.eat_after_space("=") {
        return Ok(name);
    }
    parser.at = start;
    Ok(None)
}

pub(super) fn write(steps: &[MathStep], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    for (n, step) in steps.iter().enumerate() {
        let before = if n > 0 { "," } else { "math" };
        write!(f, "{before} {} as {}", step.expression, Name(&step.into))?;
    }
    Ok(())
}
