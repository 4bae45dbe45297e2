//! The names of users, from `/etc/passwd`.

use std::collections::BTreeMap;

/// A user's number, and its name if the host's own file has one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    pub id: u32,
    /// The number as text if the name is unknown.
    pub name: String,
}

#[derive(Debug, Default)]
pub struct Users {
    names: BTreeMap<u32, String>,
}

impl Users {
    /// Parses `/etc/passwd`, or `/etc/group`, which begins with the same columns.
    pub fn parse(text: &str) -> Users {
        let mut names = BTreeMap::new();
        for line in text.lines() {
            let mut columns = line.split(':');
            if let (Some(name), Some(Ok(id))) = (columns.next(), columns.nth(1).map(str::parse)) {
                names.entry(id).or_insert_with(|| name.to_owned());
            }
        }
        Users { names }
    }

    pub fn by_id(&self, id: u32) -> User {
        User { id, name: self.names.get(&id).cloned().unwrap_or_else(|| id.to_string()) }
    }

    pub fn id_of(&self, name: &str) -> Option<u32> {
        self.names.iter().find(|(_, known)| *known == name).map(|(id, _)| *id)
    }
}
