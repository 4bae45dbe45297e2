//! Parses subqueries such as `(level:error | fields user)`.

use crate::parse::{Parser, Result};
use crate::{Filter, Query};

impl Parser<'_> {
    /// Parses a parenthesized query. It shares `now` and the nesting limit with the enclosing query.
    pub(crate) fn subquery(&mut self) -> Result<Query> {
        self.skip_space();
        let open = self.here();
        if !self.eat("(") {
            let hint = "write (level:error | fields user)";
            return self.fail(open, "a query between parentheses is missing here", hint);
        }
        let query = self.nested(open.start, Parser::query)?;
        if self.eat(")") {
            return Ok(query);
        }
        self.fail(open, "this parenthesis is never closed", "add the missing `)`")
    }

    /// Parses a filter and its pipes, up to the closing `)` or the end of the text. An omitted filter matches every
    /// event, but filter and pipes cannot both be omitted.
    pub(crate) fn query(&mut self) -> Result<Query> {
        self.skip_options();
        if matches!(self.peek(), None | Some(')')) {
            return self.fail(self.here(), "a query is missing here", "write * for every event");
        }
        let filter = if self.peek() == Some('|') { Filter::All } else { self.or_chain(None)? };
        let pipes = self.pipes()?;
        Ok(Query { time: filter.time_range(), filter, pipes })
    }
}
