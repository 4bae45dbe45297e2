//! Writes and reads classic checkpoints: all actions of a snapshot as the rows of one Parquet file.

use parquet::basic::Repetition;
use parquet::column::writer::ColumnWriter;
use parquet::data_type::ByteArray;
use parquet::errors::ParquetError;
use parquet::record::Field;
use parquet::schema::types::Type;
use serde_json::{Value, json};
use vigil_lake::Action;

use crate::TableError;
use crate::data::{open, records};

/// The content of a group that maps texts to texts.
const MAP: &str =
    "(MAP) { repeated group key_value { required binary key (STRING); optional binary value (STRING); } }";

fn schema() -> String {
    format!(
        "message checkpoint {{
            optional group protocol {{ optional int32 minReaderVersion; optional int32 minWriterVersion; }}
            optional group metaData {{
                optional binary id (STRING);
                optional binary name (STRING);
                optional binary description (STRING);
                optional group format {{ optional binary provider (STRING); optional group options {MAP} }}
                optional binary schemaString (STRING);
                optional group partitionColumns (LIST) {{ repeated group list {{ optional binary element (STRING); }} }}
                optional int64 createdTime;
                optional group configuration {MAP}
            }}
            optional group txn {{ optional binary appId (STRING); optional int64 version; }}
            optional group add {{
                optional binary path (STRING);
                optional group partitionValues {MAP}
                optional int64 size;
                optional int64 modificationTime;
                optional boolean dataChange;
                optional binary stats (STRING);
                optional group tags {MAP}
            }}
            optional group remove {{
                optional binary path (STRING); optional int64 deletionTimestamp; optional boolean dataChange;
            }}
        }}"
    )
}

/// Returns the file of a checkpoint.
pub(crate) fn write(actions: &[Action]) -> Result<Vec<u8>, ParquetError> {
    let rows: Vec<Value> = actions.iter().map(|action| json!(action)).collect();
    let mut writer = open(Vec::new(), &schema())?;
    let root = writer.schema_descr().root_schema_ptr();
    let mut group = writer.next_row_group()?;
    for path in leaves(&root) {
        let mut leaf = Leaf::default();
        rows.iter().for_each(|row| leaf.add(&path, row, 0, 0));
        let mut column = group.next_column()?.expect("there is one for each leaf of the schema");
        leaf.write(column.untyped())?;
        column.close()?;
    }
    group.close()?;
    writer.into_inner()
}

/// Returns the fields that lead from a group to each of its columns.
fn leaves(group: &Type) -> Vec<Vec<&Type>> {
    let mut paths = Vec::new();
    for field in group.get_fields() {
        let below = if field.is_primitive() { vec![Vec::new()] } else { leaves(field) };
        paths.extend(below.into_iter().map(|rest| [vec![&**field], rest].concat()));
    }
    paths
}

/// One column of nested data, with Parquet's definition and repetition levels.
#[derive(Default)]
struct Leaf {
    values: Vec<Value>,
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
}

impl Leaf {
    /// Adds what lies at `path` below `parent`. No path has more than one repeated field.
    fn add(&mut self, path: &[&Type], parent: &Value, definition: i16, repetition: i16) {
        let Some((field, rest)) = path.split_first() else {
            self.values.push(parent.clone());
            return self.add_levels(definition, repetition);
        };
        let kind = field.get_basic_info().repetition();
        if kind == Repetition::REPEATED {
            let entries = entries(parent);
            if entries.is_empty() {
                self.add_levels(definition, repetition);
            }
            for (n, entry) in entries.iter().enumerate() {
                self.add(rest, entry, definition + 1, i16::from(n > 0));
            }
            return;
        }
        match &parent[field.name()] {
            Value::Null => self.add_levels(definition, repetition),
            child => self.add(rest, child, definition + i16::from(kind == Repetition::OPTIONAL), repetition),
        }
    }

    fn add_levels(&mut self, definition: i16, repetition: i16) {
        self.definitions.push(definition);
        self.repetitions.push(repetition);
    }

    fn write(&self, column: &mut ColumnWriter<'_>) -> Result<usize, ParquetError> {
        let definitions = Some(self.definitions.as_slice());
        let repetitions = Some(self.repetitions.as_slice());
        match column {
            ColumnWriter::BoolColumnWriter(column) => {
                column.write_batch(&self.typed(Value::as_bool), definitions, repetitions)
            }
            ColumnWriter::Int32ColumnWriter(column) => {
                column.write_batch(&self.typed(|value| value.as_i64()?.try_into().ok()), definitions, repetitions)
            }
            ColumnWriter::Int64ColumnWriter(column) => {
                column.write_batch(&self.typed(Value::as_i64), definitions, repetitions)
            }
            ColumnWriter::ByteArrayColumnWriter(column) => {
                column.write_batch(&self.typed(|value| value.as_str().map(ByteArray::from)), definitions, repetitions)
            }
            _ => unreachable!("the schema has no other type"),
        }
    }

    fn typed<T>(&self, convert: impl Fn(&Value) -> Option<T>) -> Vec<T> {
        self.values.iter().filter_map(convert).collect()
    }
}

/// Returns the repeated groups of a map or a list.
fn entries(collection: &Value) -> Vec<Value> {
    match collection {
        Value::Object(map) => map.iter().map(|(key, value)| json!({"key": key, "value": value})).collect(),
        Value::Array(items) => items.iter().map(|item| json!({"element": item})).collect(),
        _ => Vec::new(),
    }
}

/// Parses the file of a checkpoint.
pub(crate) fn read(name: &str, bytes: Vec<u8>) -> Result<Vec<Action>, TableError> {
    let read = move || {
        let action = |record: Result<_, ParquetError>| {
            let json = to_json(&Field::Group(record?));
            serde_json::from_value(json).map_err(|source| TableError::Malformed { name: name.to_owned(), source })
        };
        records(bytes)?.map(action).collect()
    };
    // Unlike a data file, a checkpoint has no hash, and the library panics on some malformed files.
    std::panic::catch_unwind(read).unwrap_or_else(|_| Err(TableError::Damaged(name.to_owned())))
}

fn to_json(field: &Field) -> Value {
    match field {
        Field::Bool(value) => json!(value),
        Field::Int(value) => json!(value),
        Field::Long(value) => json!(value),
        Field::Str(value) => json!(value),
        Field::Group(group) => group.get_column_iter().map(|(name, field)| (name.clone(), to_json(field))).collect(),
        Field::ListInternal(list) => list.elements().iter().map(to_json).collect(),
        Field::MapInternal(map) => {
            let entry = |(key, value): &(Field, Field)| Some((to_json(key).as_str()?.to_owned(), to_json(value)));
            map.entries().iter().filter_map(entry).collect()
        }
        _ => Value::Null,
    }
}
