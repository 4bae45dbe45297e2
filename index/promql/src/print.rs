//! Prints a query in a canonical form that parses to the same tree.

use std::fmt::{self, Display, Formatter, Write};

use vigil_query::series::{Cardinality, Matching};

use crate::ast::{Aggregation, At, Binary, Edges, Expr, ExprKind, Modifiers, Operator, Selector, Shift, Subquery};
use crate::duration::Duration;
use crate::value::seconds;
use crate::{LabelMatcher, Query, TextTest, Value};

impl Display for Query {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.root.fmt(f)
    }
}

impl Display for Expr {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &*self.kind {
            ExprKind::Number(f64::INFINITY) => f.write_str("Inf"),
            ExprKind::Number(number) => number.fmt(f),
            ExprKind::String(_) | ExprKind::Regex(_) => Quoted(self.text()).fmt(f),
            ExprKind::Selector(selector) => selector.fmt(f),
            ExprKind::Subquery(subquery) => subquery.fmt(f),
            ExprKind::Call(call) => write!(f, "{}({})", call.signature.name, List(call.arguments.iter())),
            ExprKind::Aggregation(aggregation) => aggregation.fmt(f),
            ExprKind::Binary(binary) => binary.fmt(f),
            ExprKind::Negation(inner) => write!(f, "-{}", Operand(inner, Operator::POWER.precedence())),
        }
    }
}

/// An expression, in parentheses if it binds less tightly than the given precedence.
struct Operand<'a>(&'a Expr, u8);

impl Display for Operand<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Operand(expr, precedence_min) = self;
        let precedence = match &*expr.kind {
            ExprKind::Binary(binary) => binary.operator.precedence(),
            ExprKind::Negation(_) => Operator::POWER.precedence(),
            _ => u8::MAX,
        };
        if precedence < *precedence_min { write!(f, "({expr})") } else { expr.fmt(f) }
    }
}

impl Display for Binary {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let left = Operand(&self.left, self.operator.left_precedence());
        let right = Operand(&self.right, self.operator.right_precedence());
        write!(f, "{left} {}{} {right}", self.operator.sign(), self.modifiers)
    }
}

impl Display for Modifiers {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        if self.returns_bool {
            f.write_str(" bool")?;
        }
        if self.matching != Matching::default() {
            write!(f, " {} ({})", if self.matching.on { "on" } else { "ignoring" }, names(&self.matching.labels))?;
        }
        match &self.matching.cardinality {
            Cardinality::One => {}
            Cardinality::Left(labels) => write!(f, " group_left ({})", names(labels))?,
            Cardinality::Right(labels) => write!(f, " group_right ({})", names(labels))?,
        }
        self.fill.left.iter().try_for_each(|value| write!(f, " fill_left({})", Value::Float(*value)))?;
        self.fill.right.iter().try_for_each(|value| write!(f, " fill_right({})", Value::Float(*value)))
    }
}

impl Display for Aggregation {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(self.aggregator.name())?;
        if let Some(grouping) = &self.grouping {
            write!(f, " {} ({}) ", if grouping.without { "without" } else { "by" }, names(&grouping.labels))?;
        }
        write!(f, "({})", List(self.parameter.iter().chain([&self.inner])))
    }
}

impl Display for Selector {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        // A name inside the braces is valid whatever its characters, and also where only matchers may stand.
        write!(f, "{{{}}}", List(self.matchers.iter().map(Matcher)))?;
        self.range.iter().try_for_each(|range| write!(f, "[{range}]"))?;
        if self.edges != Edges::Plain {
            write!(f, " {}", self.edges.keyword())?;
        }
        self.shift.fmt(f)
    }
}

struct Matcher<'a>(&'a LabelMatcher);

impl Display for Matcher<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let name = Name(&self.0.label);
        match &self.0.test {
            TextTest::Equal(value) if self.0.label == crate::METRIC_NAME => Quoted(value).fmt(f),
            TextTest::Equal(value) => write!(f, "{name}={}", Quoted(value)),
            TextTest::NotEqual(value) => write!(f, "{name}!={}", Quoted(value)),
            TextTest::Matches(regex) => write!(f, "{name}=~{}", Quoted(regex.text())),
            TextTest::NotMatches(regex) => write!(f, "{name}!~{}", Quoted(regex.text())),
            TextTest::Listed(list) => write!(f, "{name}=~{}", Quoted(list.text())),
            TextTest::NotListed(list) => write!(f, "{name}!~{}", Quoted(list.text())),
        }
    }
}

impl Display for Subquery {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}[{}:", Operand(&self.inner, u8::MAX), self.range)?;
        self.step.iter().try_for_each(|step| step.fmt(f))?;
        write!(f, "]{}", self.shift)
    }
}

impl Display for Shift {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self.at {
            None => {}
            Some(At::Start) => f.write_str(" @ start()")?,
            Some(At::End) => f.write_str(" @ end()")?,
            Some(At::Milliseconds(time)) => write!(f, " @ {}", seconds(time))?,
        }
        self.offset.iter().try_for_each(|offset| write!(f, " offset {}", Term(offset)))
    }
}

impl Display for Duration {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Duration::Seconds(seconds) => seconds.fmt(f),
            Duration::Step => f.write_str("step()"),
            Duration::Range => f.write_str("range()"),
            Duration::Negation(inner) => write!(f, "-{}", Term(inner)),
            Duration::Min(operands) => write!(f, "min_of({})", List(operands.iter())),
            Duration::Max(operands) => write!(f, "max_of({})", List(operands.iter())),
            Duration::Arithmetic(operator, operands) => {
                write!(f, "{} {} {}", Term(&operands[0]), operator.sign(), Term(&operands[1]))
            }
        }
    }
}

/// A duration, in parentheses if it has an operator.
struct Term<'a>(&'a Duration);

impl Display for Term<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self.0 {
            Duration::Negation(_) | Duration::Arithmetic(..) => write!(f, "({})", self.0),
            plain => plain.fmt(f),
        }
    }
}

fn names(labels: &[String]) -> impl Display {
    List(labels.iter().map(|label| Name(label)))
}

/// The name of a label, in quotes if it needs them.
struct Name<'a>(&'a str);

impl Display for Name<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let is_plain = self.0.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            && !self.0.starts_with(|c: char| c.is_ascii_digit());
        if is_plain { f.write_str(self.0) } else { Quoted(self.0).fmt(f) }
    }
}

struct Quoted<'a>(&'a str);

impl Display for Quoted<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_char('"')?;
        for c in self.0.chars() {
            match c {
                '"' | '\\' => write!(f, "\\{c}")?,
                _ if c.is_control() => write!(f, "\\u{:04x}", u32::from(c))?,
                _ => f.write_char(c)?,
            }
        }
        f.write_char('"')
    }
}

/// Items separated by commas.
struct List<I>(I);

impl<I: Iterator<Item: Display> + Clone> Display for List<I> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for (index, item) in self.0.clone().enumerate() {
            write!(f, "{}{item}", if index == 0 { "" } else { ", " })?;
        }
        Ok(())
    }
}
