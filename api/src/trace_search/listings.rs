//! Lists the attributes of spans and the values of one.

use std::collections::BTreeSet;

use vigil_query::{FieldTest, FieldValues, Filter, Pipe, TimeRange};
use vigil_traceql::{Attribute, Expression, Intrinsic, Pipeline, Subject, Value};

use super::SpanReader;
use super::scan::Consumer;
use crate::http::failure::Failure;
use crate::routes::discover;

/// A stored type, and how to read a value of it from the text by which the engine groups.
type StoredType = (&'static str, fn(&str) -> Option<Value<'static>>);

const TEXT: StoredType = ("string", |text| Some(Value::from(text.to_owned())));
const KEYWORD: StoredType = ("string", Value::keyword);
const SCALARS: [StoredType; 4] = [
    TEXT,
    ("int", |text| text.parse().ok().map(Value::Int)),
    ("float", |text| text.parse().ok().map(Value::float)),
    ("bool", Value::keyword),
];

impl SpanReader {
    /// Returns the attributes of the spans that the pipeline may select.
    pub(crate) async fn attributes(
        &self,
        pipeline: &Pipeline,
        time: TimeRange,
    ) -> Result<BTreeSet<Attribute>, Failure> {
        let mut pager = self.pager(time, pipeline.plan().candidates, vec![Pipe::FieldNames])?;
        let mut attributes = BTreeSet::new();
        while let Some(rows) = self.page(&mut pager).await? {
            attributes.extend(rows.iter().filter_map(|row| Attribute::of_field(&discover::text(row, "name"))));
        }
        Ok(attributes)
    }

    /// Returns the sorted values of an attribute in the matching spans. More than `limit` cause a warning.
    pub(crate) async fn values(
        &self,
        attribute: &Attribute,
        pipeline: &Pipeline,
        time: TimeRange,
        limit: usize,
    ) -> Result<Vec<Value<'static>>, Failure> {
        let mut having = pipeline.clone();
        having.narrow(Expression::Exists(Box::new(Expression::Attribute(attribute.clone()))));
        let mut plan = having.plan();
        let mut distinct = Distinct { attribute: attribute.clone(), values: BTreeSet::new(), limit, bytes: 0 };
        let types = stored_types(attribute);
        if pipeline.plan().is_exact && !types.is_empty() {
            let mut lists = Vec::new();
            for field in attribute.fields() {
                for stored in types {
                    self.add_stored(&mut distinct, &field, *stored, &plan.candidates, time).await?;
                }
                lists.push(of_type(&field, "list"));
            }
            // The engine does not take lists apart, so only the spans with one remain to be read.
            plan.candidates = plan.candidates.and(Filter::Or(lists));
        }
        let distinct = self.scan(&having, plan, time, distinct).await?;
        if distinct.is_full() {
            self.gaps.warn([format!("only {limit} values are listed")]);
        }
        Ok(distinct.values.into_iter().take(limit).collect())
    }

    /// Like [`Self::values`], without regard to type.
    pub(crate) async fn texts(
        &self,
        attribute: &Attribute,
        pipeline: &Pipeline,
        time: TimeRange,
        limit: usize,
    ) -> Result<Vec<String>, Failure> {
        let values = self.values(attribute, pipeline, time, limit).await?;
        Ok(values.iter().map(Value::to_string).collect::<BTreeSet<_>>().into_iter().collect())
    }

    /// Adds the values of one type, which the engine finds in the dictionaries of its columns.
    async fn add_stored(
        &self,
        distinct: &mut Distinct,
        field: &str,
        (type_name, read): StoredType,
        spans: &Filter,
        time: TimeRange,
    ) -> Result<(), Failure> {
        let filter = spans.clone().and(of_type(field, type_name)).and(of_type(field, "list").negated());
        let values = FieldValues { field: field.to_owned(), limit: Some(distinct.limit as u64 + 1) };
        let mut pager = self.pager(time, filter, vec![Pipe::FieldValues(values)])?;
        while let Some(rows) = self.page(&mut pager).await? {
            rows.iter().filter_map(|row| read(&discover::text(row, field))).for_each(|value| distinct.add(&value));
        }
        Ok(())
    }
}

fn of_type(field: &str, name: &str) -> Filter {
    Filter::field(field, FieldTest::ValueType(name.to_owned()))
}

/// Returns the types under which the engine can list an attribute's values.
fn stored_types(attribute: &Attribute) -> &'static [StoredType] {
    use Intrinsic as I;
    match attribute {
        Attribute::Intrinsic(I::Status | I::Kind) => &[KEYWORD],
        Attribute::Intrinsic(I::Name | I::StatusMessage | I::EventName | I::LibraryName | I::LibraryVersion) => &[TEXT],
        Attribute::Intrinsic(_) => &[],
        Attribute::Named(..) if *attribute == Attribute::service() => &[TEXT],
        Attribute::Named(..) => &SCALARS,
    }
}

/// Collects distinct values, up to one more than the limit.
struct Distinct {
    attribute: Attribute,
    values: BTreeSet<Value<'static>>,
    limit: usize,
    bytes: usize,
}

impl Distinct {
    fn add(&mut self, value: &Value<'_>) {
        for item in value.items().iter().filter(|item| **item != Value::from("")) {
            if !self.is_full() && self.values.insert(item.clone().into_owned()) {
                self.bytes += item.size();
            }
        }
    }
}

impl Consumer for Distinct {
    fn consume(&mut self, subject: Subject<'_>) -> Result<(), Failure> {
        self.add(&subject.get(&self.attribute));
        Ok(())
    }

    fn bytes(&self) -> usize {
        self.bytes
    }

    fn is_full(&self) -> bool {
        self.values.len() > self.limit
    }
}
