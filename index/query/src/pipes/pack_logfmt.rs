//! `pack_logfmt fields (a, b) as all`: serializes fields as `name=value` pairs.

use std::fmt;

use super::{Syntax, pack};
use crate::parse::{Parser, Result};
use crate::{Pack, Pipe};

pub(super) const SYNTAX: Syntax = Syntax::one(&["pack_logfmt"], parse);

fn parse(parser: &mut Parser<'_>) -> Result<Pipe> {
    pack::parse(parser).map(Pipe::PackLogfmt)
}

pub(super) fn write(pack: &Pack, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    pack::write("pack_logfmt", pack, f)
}
