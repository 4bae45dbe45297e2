//! Parses `value_type(int)`, which tests the type that a value was ingested with.

use super::{Call, Syntax};
use crate::error::shown;
use crate::eval::TYPES;
use crate::parse::value::about;
use crate::parse::{Parser, Result};
use crate::{FieldTest, Filter, ParseError};
use vigil_model::nearest;

pub(super) const TYPE: Syntax = Syntax { names: &["value_type"], opens: "(", example: "field:value_type(int)", read };

fn read(parser: &mut Parser<'_>, call: &Call<'_>) -> Result<Filter> {
    let (name, span) = parser.one_argument(call)?;
    if TYPES.contains(&name.as_str()) {
        return Ok(about(call.field(), FieldTest::ValueType(name)));
    }
    let hint = match nearest(&name, TYPES.into_iter()) {
        Some(near) => format!("did you mean `{near}`?"),
        None => format!("types are {}", TYPES.join(", ")),
    };
    Err(ParseError::new(span, format!("`{}` is not a value type", shown(&name))).hint(hint))
}
