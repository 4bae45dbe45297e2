//! Enums that appear in JSON as a name, and to which another release may add names.

/// Defines an enum with the JSON name of each variant.
///
/// A client must read the answers of older and newer nodes, so any other name becomes `Other` and is shown and written
/// again unchanged. A missing value defaults to `Other` with an empty name. The schema does not list `Other`; a field
/// that a node may leave empty says so with [`or_empty`].
macro_rules! open_enum {
    (
        $(#[doc = $doc:literal])+
        pub enum $name:ident { $($(#[doc = $variant_doc:literal])* $variant:ident = $text:literal,)+ }
    ) => {
        $(#[doc = $doc])+
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum $name {
            $($(#[doc = $variant_doc])* $variant,)+
            /// A value that this release does not know.
            Other(String),
        }

        impl $name {
            /// The names of the known values.
            pub const NAMES: &[&str] = &[$($text),+];

            /// Returns the name of the value.
            pub fn as_str(&self) -> &str {
                match self {
                    $($name::$variant => $text,)+
                    $name::Other(name) => name,
                }
            }
        }

        impl From<&str> for $name {
            fn from(name: &str) -> $name {
                match name {
                    $($text => $name::$variant,)+
                    other => $name::Other(other.to_owned()),
                }
            }
        }

        impl Default for $name {
            fn default() -> $name {
                $name::Other(String::new())
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.as_str())
            }
        }

        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<$name, D::Error> {
                let name = <String as serde::Deserialize>::deserialize(deserializer)?;
                Ok($name::from(name.as_str()))
            }
        }

        impl schemars::JsonSchema for $name {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                let variants = [$(($text, concat!($($variant_doc),*))),+];
                $crate::open_enum::schema(concat!($($doc),+), &variants)
            }
        }
    };
}

pub(crate) use open_enum;

/// Returns the schema of an enum, given its doc comment and the name and doc comment of each variant.
pub(crate) fn schema(doc: &str, variants: &[(&str, &str)]) -> schemars::Schema {
    let mut description = doc.trim().to_owned();
    for (name, meaning) in variants {
        if !meaning.is_empty() {
            description.push_str(&format!(" `{name}`:{meaning}"));
        }
    }
    let names: Vec<&str> = variants.iter().map(|(name, _)| *name).collect();
    schemars::json_schema!({ "type": "string", "enum": names, "description": description })
}

/// Returns the schema of a name of `T` or an empty string, for `#[schemars(schema_with = "or_empty::<T>")]`.
pub(crate) fn or_empty<T: schemars::JsonSchema>(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
    schemars::json_schema!({ "anyOf": [generator.subschema_for::<T>(), { "const": "" }] })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::{IncidentState, IncidentStatus, PeerState};

    #[test]
    fn known_name_is_read_as_its_variant() {
        let state: PeerState = serde_json::from_value(json!("in step")).expect("a state");
        assert_eq!(state, PeerState::InStep);
        assert_eq!(json!(state), "in step");
    }

    #[test]
    fn name_from_another_release_is_kept() {
        let incident: IncidentStatus = serde_json::from_value(json!({"state": "escalated"})).expect("an incident");
        assert_eq!(incident.state, IncidentState::Other("escalated".to_owned()));
        assert_eq!(incident.state.to_string(), "escalated");
        assert_eq!(json!(incident)["state"], "escalated");
    }
}
