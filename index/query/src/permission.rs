//! Access control for queries: no query runs without a [`Permission`].
//!
//! The index only runs a [`PermittedQuery`], and converts an event to a row only with a [`Permission`], so code that
//! forgets to check a token's scope does not compile.

use vigil_model::{Class, ClassSet, Record, RecordBuilder, Records, Timestamp};

use crate::common::{Sites, parse_policy};
use crate::list_paths::lists_above;
use crate::{Field, FieldTest, Filter, Matcher, ParseError, Pipe, Query};

/// Defines which events a client may see.
#[derive(Clone, Debug)]
pub struct Permission {
    classes: ClassSet,
    filter: Filter,
    /// The filter's source text. It identifies the permission even if the filter is relative to the time of parsing.
    text: String,
    matcher: Matcher,
    /// Replaces `matcher` for spans.
    span_matcher: Option<Box<Matcher>>,
    /// Records that stay hidden although `filter` admits them, by class.
    withheld: Vec<(Class, Filter)>,
    /// Fields that the events of a class seem not to have.
    hidden: Vec<(Class, &'static str)>,
}

/// A query restricted to the events that a permission admits.
#[derive(Clone, Debug)]
pub struct PermittedQuery {
    query: Query,
    class: Class,
    name: String,
    permission: Permission,
    sites: Sites,
}

/// The permission does not allow querying this class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("events of class `{class}` are not for this token, only {}", listed(.classes))]
pub struct Denied {
    /// The requested class.
    pub class: Class,
    /// The permitted classes.
    pub classes: ClassSet,
}

impl Permission {
    /// Returns an unrestricted permission, for the node itself and for clients without a scope.
    pub fn everything() -> Permission {
        Permission {
            classes: ClassSet::ALL,
            filter: Filter::All,
            text: String::new(),
            matcher: Matcher::new(&Filter::All),
            span_matcher: None,
            withheld: Vec::new(),
            hidden: Vec::new(),
        }
    }

    /// Permits events of these classes that match `filter`, which is VQL without pipes; an empty filter matches
    /// everything. Relative times such as `_time:7d` are resolved against `now`, which must be the time of the request
    /// and never client-controlled.
    pub fn new(classes: ClassSet, filter: &str, now: Timestamp) -> Result<Permission, ParseError> {
        let text = filter.trim();
        if text.is_empty() {
            return Ok(Permission { classes, ..Permission::everything() });
        }
        let query = parse_policy(text, now)?;
        if !query.pipes.is_empty() {
            let bar = text.find('|').unwrap_or(0);
            let error = ParseError::new(bar..text.len(), "a scope cannot contain pipes");
            return Err(error.hint("remove `|` and everything after it"));
        }
        let matcher = Matcher::for_query(&query);
        Ok(Permission { classes, matcher, ..Permission::of_filter(query.filter, text)? })
    }

    /// Like [`Permission::new`], for the filter of an erasure or a legal hold. [`Permission::admits`] then also tests
    /// the [attributes of spans](Filter::with_span_attributes).
    pub fn with_span_attributes(classes: ClassSet, filter: &str, now: Timestamp) -> Result<Permission, ParseError> {
        let mut permission = Permission::new(classes, filter, now)?;
        if !permission.text.is_empty() {
            let mut query = parse_policy(&permission.text, now)?;
            query.filter = query.filter.with_span_attributes();
            permission.span_matcher = Some(Box::new(Matcher::for_query(&query)));
        }
        Ok(permission)
    }

    /// Creates a permission from a parsed filter. Subqueries are rejected: no permission would cover them, and the
    /// filter would admit or deny everything until they had run.
    pub(crate) fn of_filter(filter: Filter, text: &str) -> Result<Permission, ParseError> {
        if filter.has_subqueries() {
            let error = ParseError::new(0..text.len(), "a scope cannot contain a subquery");
            return Err(error.hint("write the values out: `in(a, b)`"));
        }
        Ok(Permission { matcher: Matcher::new(&filter), filter, text: text.to_owned(), ..Permission::everything() })
    }

    /// Also hides the records of `class` that match `filter`.
    #[must_use]
    pub fn withholding(mut self, class: Class, filter: Filter) -> Permission {
        self.withheld.push((class, filter));
        self
    }

    /// Shows the events of `class` without this field, so that it can be neither read nor searched.
    #[must_use]
    pub fn hiding(mut self, class: Class, field: &'static str) -> Permission {
        self.hidden.push((class, field));
        self
    }

    /// Withholds the events that have a hidden field, for uses that cannot leave it out, such as a proof.
    #[must_use]
    pub fn for_whole_events(mut self) -> Permission {
        for (class, field) in std::mem::take(&mut self.hidden) {
            self.withheld.push((class, Filter::field(field, FieldTest::Exists)));
        }
        self
    }

    /// Returns the fields that must be left out of an admitted event.
    pub fn hidden_fields(&self, class: Class) -> impl Iterator<Item = &'static str> {
        self.hidden.iter().filter(move |(of, _)| *of == class).map(|(_, field)| *field)
    }

    fn withheld_of(&self, class: Class) -> impl Iterator<Item = &Filter> {
        self.withheld.iter().filter(move |(of, _)| *of == class).map(|(_, filter)| filter)
    }

    /// Returns the classes that may be queried.
    pub fn classes(&self) -> ClassSet {
        self.classes
    }

    /// Whether this event may be seen.
    pub fn admits(&self, class: Class, record: &Record<'_>) -> bool {
        let matcher = self.span_matcher.as_deref().filter(|_| class == Class::Traces).unwrap_or(&self.matcher);
        self.classes.has(class) && matcher.matches(record) && !self.withheld_of(class).any(|it| it.matches(record))
    }

    /// Whether the caller may know of every event of this class that it exists, whatever its contents.
    pub fn admits_all(&self, class: Class) -> bool {
        self.classes.has(class) && self.filter == Filter::All
    }

    /// Whether the filter only excludes events, so that an event without any field is visible.
    pub fn only_excludes(&self) -> bool {
        let mut records = Records::new();
        let mut fields = RecordBuilder::new();
        let written = records.push(&mut fields, Timestamp::MIN, false).is_ok();
        let empty = if written { records.get(0) } else { None };
        self.filter != Filter::All && empty.is_some_and(|record| self.matcher.matches(&record))
    }

    /// Restricts a query on `class` to the permitted events.
    pub fn allow(&self, query: Query, class: Class) -> Result<PermittedQuery, Denied> {
        if !self.classes.has(class) {
            return Err(Denied { class, classes: self.classes });
        }
        let name = format!("{class} {query:?} {:?}", self.text);
        let query = without_fields(query, self.hidden_fields(class).map(str::to_owned).collect());
        let time = query.time.intersect(&self.filter.time_range());
        let scoped = query.filter.and(self.filter.clone());
        let filter = self.withheld_of(class).fold(scoped, |filter, withheld| filter.and(withheld.clone().negated()));
        let query = Query { time, filter, pipes: query.pipes };
        Ok(PermittedQuery { query, class, name, permission: self.clone(), sites: Sites::default() })
    }
}

impl PermittedQuery {
    /// Returns the query combined with the permission's filter.
    pub fn query(&self) -> &Query {
        &self.query
    }

    /// Returns the client's permission.
    pub fn permission(&self) -> &Permission {
        &self.permission
    }

    /// Wraps a subquery with the same class and permission.
    pub fn nested(&self, query: Query) -> PermittedQuery {
        let nested = self.permission.allow(query, self.class).expect("the class was permitted when this was");
        nested.with_sites(self.sites.clone())
    }

    /// Provides the values of `_site`.
    #[must_use]
    pub fn with_sites(self, sites: Sites) -> PermittedQuery {
        PermittedQuery { sites, ..self }
    }

    /// Returns the values of `_site`.
    pub fn sites(&self) -> &Sites {
        &self.sites
    }

    /// Returns this query with the subqueries in its filters replaced by values; see [`Query::fill_sets`]. Its name
    /// remains that of the original query.
    pub fn filled<E>(&self, values: &mut dyn FnMut(&Query) -> Result<Vec<String>, E>) -> Result<PermittedQuery, E> {
        let mut filled = self.clone();
        filled.query.fill_sets(values)?;
        Ok(filled)
    }

    /// Gives the `patterns` pipe at this position what it has learned.
    pub fn set_patterns(&mut self, position: usize, learned: vigil_patterns::Patterns) {
        if let Some(Pipe::Patterns(patterns)) = self.query.pipes.get_mut(position) {
            patterns.learned = Some(learned.into());
        }
    }

    /// Returns the queried class.
    pub fn class(&self) -> Class {
        self.class
    }

    /// Returns a key that identifies the query, class and permission. It is the same for repeated requests, even if the
    /// permission uses relative times.
    pub fn name(&self) -> &str {
        &self.name
    }
}

/// Rewrites a query so that it deletes these fields before anything reads them. The result is an ordinary query, so
/// members of any release can run it.
fn without_fields(query: Query, hidden: Vec<String>) -> Query {
    if hidden.is_empty() {
        return query;
    }
    // The other conditions stay in the filter, where the index helps them.
    let (deferred, direct): (Vec<Filter>, Vec<Filter>) =
        query.filter.into_and_parts().into_iter().partition(|part| may_read(part, &hidden));
    let mut pipes = vec![Pipe::Delete(hidden)];
    pipes.extend(deferred.into_iter().reduce(Filter::and).map(Pipe::Where));
    pipes.extend(query.pipes);
    Query { time: query.time, filter: direct.into_iter().fold(Filter::All, Filter::and), pipes }
}

fn may_read(filter: &Filter, fields: &[String]) -> bool {
    let reads = |name: &str| lists_above(name).chain([name]).any(|read| fields.iter().any(|field| field == read));
    match filter {
        Filter::All => false,
        Filter::Not(inner) => may_read(inner, fields),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(|part| may_read(part, fields)),
        Filter::Field { field: Field::Any, .. } => true,
        Filter::Field { field: Field::Named(name), .. } => reads(name),
        Filter::Fields { left, right, .. } => reads(left) || reads(right),
    }
}

fn listed(classes: &ClassSet) -> String {
    let names: Vec<&str> = classes.iter().map(Class::name).collect();
    if names.is_empty() { "none at all".to_owned() } else { names.join(", ") }
}
