//! Enums that appear in JSON as a name, and to which another release may add names.

/// Defines an enum with the JSON name of each variant.
///
/// A client must read the answers of older and newer nodes, so any other name becomes `Other` and is shown and written
/// again unchanged. A missing value defaults to `Other` with an empty name. A node itself never produces `Other`.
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
    };
}

pub(crate) use open_enum;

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
