//! Replays concurrent edits on forks of one Automerge document, and lets Automerge merge them.
//!
//! The document is built here from values that were parsed as JSON, so no peer's bytes reach Automerge's decoder.

use automerge::transaction::Transactable;
use automerge::{ActorId, AutoCommit, AutomergeError, ObjId, ObjType, Prop, ROOT, ReadDoc};
use serde_json::Value;

use super::difference::{Effect, Operation, Step};

/// The key of the value in the root object.
const CONTENT: &str = "content";

/// Returns `base` with all edits applied. Their order decides between insertions at the same place.
pub(super) fn replay(base: &Value, edits: &[Vec<&Operation<'_>>]) -> Result<Value, AutomergeError> {
    // Fixed actors make the result the same on every node.
    let actor = |number: usize| ActorId::from((number as u64).to_be_bytes());
    let mut origin = AutoCommit::new().with_actor(actor(0));
    put(&mut origin, &ROOT, CONTENT.into(), base)?;
    let mut merged = origin.fork();
    for (index, edit) in edits.iter().enumerate() {
        let mut fork = origin.fork().with_actor(actor(index + 1));
        for operation in edit {
            apply(&mut fork, operation)?;
        }
        merged.merge(&mut fork)?;
    }
    read(&merged, &ROOT, CONTENT.into())
}

fn apply(document: &mut AutoCommit, operation: &Operation<'_>) -> Result<(), AutomergeError> {
    let mut parent = ROOT;
    let mut place = Prop::from(CONTENT);
    for step in &operation.path {
        parent = document.get(&parent, place)?.ok_or(AutomergeError::Fail)?.1;
        place = match step {
            Step::Key(key) => key.into(),
            Step::Item(index) | Step::Gap(index) => (*index).into(),
        };
    }
    match (&operation.effect, place) {
        (Effect::Put(value), place) => put(document, &parent, place, value),
        (Effect::Remove, place) => document.delete(&parent, place),
        (Effect::Insert(values), Prop::Seq(index)) => insert(document, &parent, index, values),
        (Effect::Replace { count, items }, Prop::Seq(index)) => {
            // After the old items, so that a concurrent insertion before them stays in front.
            insert(document, &parent, index + count, items)?;
            (0..*count).try_for_each(|_| document.delete(&parent, index))
        }
        (Effect::Insert(_) | Effect::Replace { .. }, Prop::Map(_)) => Err(AutomergeError::Fail),
    }
}

fn put(document: &mut AutoCommit, parent: &ObjId, place: Prop, value: &Value) -> Result<(), AutomergeError> {
    match value {
        Value::Object(fields) => {
            let object = document.put_object(parent, place, ObjType::Map)?;
            fields.iter().try_for_each(|(key, value)| put(document, &object, key.into(), value))
        }
        Value::Array(items) => {
            let list = document.put_object(parent, place, ObjType::List)?;
            insert(document, &list, 0, items)
        }
        // As JSON text, every number comes back exactly.
        scalar => document.put(parent, place, scalar.to_string()),
    }
}

fn insert(document: &mut AutoCommit, list: &ObjId, start: usize, items: &[Value]) -> Result<(), AutomergeError> {
    for (offset, item) in items.iter().enumerate() {
        document.insert(list, start + offset, ())?;
        put(document, list, (start + offset).into(), item)?;
    }
    Ok(())
}

fn read(document: &AutoCommit, parent: &ObjId, place: Prop) -> Result<Value, AutomergeError> {
    let (value, id) = document.get(parent, place)?.ok_or(AutomergeError::Fail)?;
    match value {
        automerge::Value::Object(ObjType::List) => {
            (0..document.length(&id)).map(|index| read(document, &id, index.into())).collect()
        }
        automerge::Value::Object(_) => {
            document.keys(&id).map(|key| Ok((key.clone(), read(document, &id, key.into())?))).collect()
        }
        scalar => scalar.as_str().and_then(|json| serde_json::from_str(json).ok()).ok_or(AutomergeError::Fail),
    }
}
