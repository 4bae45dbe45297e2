//! `_site`: the name of the node that ingested an event. It follows from the event's log, so no sender can set it.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::{NodeId, Timestamp, Value};

use crate::Fields;

/// The name that users write.
pub const SITE_FIELD: &str = "_site";
/// The name after binding.
pub const SITE: &str = "_site()";
/// The warning for a filter in the settings that tests `_site`. It stays valid, since senders may have such a field.
pub const SITE_WARNING: &str =
    "here `_site` is a stored field, not the node that ingested the event; write literal(_site) if you mean that field";

/// The names of all nodes that are or were members.
pub type Sites = Arc<BTreeMap<NodeId, String>>;

/// An event together with its site, if that is known.
pub struct Sited<'a, E> {
    pub event: E,
    pub site: Option<&'a str>,
}

impl<E: Fields> Fields for Sited<'_, E> {
    fn event_time(&self) -> Option<Timestamp> {
        self.event.event_time()
    }

    #[inline]
    fn value(&self, name: &str) -> Option<Value<'_>> {
        if name == SITE { self.site.map(Value::Str) } else { self.event.value(name) }
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        self.event.some(holds)
    }

    fn raw(&self) -> Option<&[u8]> {
        self.event.raw()
    }
}
