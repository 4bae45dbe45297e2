//! Ends loops, through the list of the forwarders that an event has passed.
//!
//! Any sender can write that list, so the name of a forwarder in it proves nothing. An event that claims to come from
//! this cluster is sent on with a secret *seal*, and is left out only when it returns with that. Other events carry no
//! seal, so a copy of their list hides nothing. Each member has its own seals, and a loop ends at the first that sees
//! its seal again.

use vigil_index::{OwnedValue, Row};

use crate::limits::VIA_BYTES_MAX;

/// The field with the list, separated by commas.
pub(crate) const VIA: &str = "vigil.via";
/// Where Vigil's inputs store it.
pub(crate) const VIA_FIELDS: [&str; 2] = [VIA, "log.syslog.structured_data.vigil@32473.via"];

/// What one forwarder adds to the list.
#[derive(Clone, Debug)]
pub struct Mark {
    /// The start of the names of all forwarders of this cluster.
    prefix: String,
    /// The same on every member.
    pub(crate) name: String,
    seal: String,
}

impl Mark {
    pub fn new(cluster: &str, forwarder: &str, random: [u8; 16]) -> Mark {
        // Only letters, so that no scrubber on the way takes it for a key or a card number.
        let letters: String = random.iter().map(|byte| char::from(b'a' + byte % 26)).collect();
        let prefix = format!("{cluster:.8}/");
        Mark { name: format!("{prefix}{forwarder}"), prefix, seal: format!("loop-{letters}") }
    }

    /// Returns the list with which an event leaves, or `None` if it has come back with the seal.
    pub(crate) fn extend(&self, row: &Row) -> Option<String> {
        let lists = VIA_FIELDS.iter().filter_map(|name| match row.get(name) {
            Some(OwnedValue::Str(list)) => Some(list),
            _ => None,
        });
        let mut entries: Vec<&str> = lists.flat_map(|list| list.split(',')).collect();
        if entries.contains(&self.seal.as_str()) {
            return None;
        }
        let may_be_looping = entries.iter().any(|entry| entry.starts_with(&self.prefix));
        entries.push(&self.name);
        if may_be_looping {
            entries.push(&self.seal);
        }
        Some(newest(&entries).join(","))
    }
}

/// Drops repeated and old entries. A target may cut a long list, and so lose the seal or the message after it.
fn newest<'a>(entries: &[&'a str]) -> Vec<&'a str> {
    let mut kept = Vec::new();
    let mut bytes = 0;
    for entry in entries.iter().rev() {
        bytes += entry.len() + 1;
        if bytes > VIA_BYTES_MAX {
            break;
        }
        if !kept.contains(entry) {
            kept.push(*entry);
        }
    }
    kept.reverse();
    kept
}
