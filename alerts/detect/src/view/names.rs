//! Resolves a rule's field name to the places where an event may have it.

use std::cell::OnceCell;
use std::sync::LazyLock;

use vigil_model::common::CommonField;
use vigil_model::{Reader, Value};
use vigil_query::common::{Reference, SITE, SITE_FIELD};

use super::expression::Expression;
use super::table::{FieldLine, TABLE};
use crate::LogSource;

/// The context in which a field name is used.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Scope<'s> {
    /// A rule of this source.
    Rule(&'s LogSource),
    /// A correlation, whose events may be of any source.
    Correlation,
    /// A test in the source table.
    Table,
}

/// One place to look for a field.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Lookup {
    Stored(String),
    Computed(&'static Expression),
}

static COMMON: LazyLock<[Expression; 5]> = LazyLock::new(|| CommonField::ALL.map(Expression::Common));
static IN_LISTS: Expression = Expression::InLists;

/// Returns the lookups in order of preference. The first that is present wins.
pub(crate) fn lookups(scope: Scope<'_>, name: &str) -> Vec<Lookup> {
    let name = match Reference::of(name) {
        Reference::Common(field) => field.name(),
        Reference::Stored(stored) if stored != name => return vec![Lookup::Stored(stored.to_owned())],
        Reference::Stored(SITE_FIELD | SITE) => return vec![Lookup::Stored(SITE.to_owned())],
        Reference::Stored(name) => name,
    };
    // The table recognises a sender by the names that it uses.
    let own = match CommonField::named(name) {
        Some(field) if !matches!(scope, Scope::Table) => Lookup::Computed(&COMMON[field as usize]),
        _ => Lookup::Stored(name.to_owned()),
    };
    let applies = move |line: &&FieldLine| match scope {
        Scope::Rule(source) => line.sources.iter().any(|of| of.takes(source)),
        Scope::Correlation => !line.overrides,
        Scope::Table => line.sources == [LogSource::default()],
    };
    let lines = |name: &str| TABLE.fields.get(name).into_iter().flatten().filter(applies);
    let of = |overrides: bool| {
        let lines = lines(name).filter(move |line| line.overrides == overrides);
        lines.flat_map(|line| &line.lookups).map(|lookup| match lookup {
            Expression::Stored(stored) => Lookup::Stored(stored.clone()),
            computed => Lookup::Computed(computed),
        })
    };
    let wildcard_lines = if matches!(scope, Scope::Table) { None } else { Some(lines("*")) };
    let any_field = wildcard_lines.into_iter().flatten().flat_map(|line| &line.lookups);
    let any_field = any_field.filter_map(|lookup| match lookup {
        // A dotted name is already a path, not a Windows field name.
        Expression::Stored(stored) => (!name.contains('.')).then(|| Lookup::Stored(stored.replace('*', name))),
        computed => Some(Lookup::Computed(computed)),
    });
    let mut all: Vec<Lookup> = of(true).chain([own]).collect();
    let mut others: Vec<Lookup> = of(false).chain(any_field).collect();
    // Stored values are better and cheaper than computed ones.
    others.sort_by_key(|lookup| matches!(lookup, Lookup::Computed(_)));
    all.append(&mut others);
    if name.contains('.') && !matches!(scope, Scope::Table) {
        all.push(Lookup::Computed(&IN_LISTS));
    }
    all
}

/// Cache of the computed fields of one event. It grows through a shared reference, so values can stay borrowed.
pub(crate) struct Computed<K>(OnceCell<Box<Entry<K>>>);

struct Entry<K> {
    key: K,
    value: OnceCell<Option<Vec<u8>>>,
    next: Computed<K>,
}

impl<K> Default for Computed<K> {
    fn default() -> Computed<K> {
        Computed(OnceCell::new())
    }
}

impl<K: PartialEq + Clone> Computed<K> {
    /// Returns the value for `key`, calling `encode` only the first time.
    pub(crate) fn get(&self, key: &K, encode: impl FnOnce() -> Option<Vec<u8>>) -> Option<Value<'_>> {
        let new = || Box::new(Entry { key: key.clone(), value: OnceCell::new(), next: Computed::default() });
        let mut entry = self.0.get_or_init(new);
        while entry.key != *key {
            entry = entry.next.0.get_or_init(new);
        }
        Value::decode(&mut Reader(entry.value.get_or_init(encode).as_deref()?))
    }
}
