//! Parses the members of a JSON object. Names and strings without escapes are borrowed from the text.

use std::borrow::Cow;
use std::fmt;

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::Value as Json;

/// Most logged objects have no more members.
const MEMBERS_USUAL: usize = 12;

/// The value of a member.
pub(super) enum Member<'a> {
    Text(Cow<'a, str>),
    Int(i64),
    /// Boxed, because members are moved and sorted.
    Other(Box<Json>),
}

type Members<'a> = Vec<(Cow<'a, str>, Member<'a>)>;

/// Returns the members sorted by name; of several with one name, the last. Returns `None` if the text is no object.
pub(super) fn members_of(text: &str) -> Option<Members<'_>> {
    let mut parser = serde_json::Deserializer::from_str(text);
    let mut members = parser.deserialize_map(ObjectVisitor).ok()?;
    parser.end().ok()?;
    members.reverse();
    members.sort_by(|(a, _), (b, _)| a.bytes().cmp(b.bytes()));
    members.dedup_by(|(a, _), (b, _)| a == b);
    Some(members)
}

struct ObjectVisitor;

impl<'a> Visitor<'a> for ObjectVisitor {
    type Value = Members<'a>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut object: A) -> Result<Members<'a>, A::Error> {
        let mut members = Vec::with_capacity(MEMBERS_USUAL);
        while let Some((Member::Text(name), value)) = object.next_entry()? {
            members.push((name, value));
        }
        Ok(members)
    }
}

impl<'a> Deserialize<'a> for Member<'a> {
    #[inline]
    fn deserialize<D: Deserializer<'a>>(parser: D) -> Result<Member<'a>, D::Error> {
        parser.deserialize_any(MemberVisitor)
    }
}

struct MemberVisitor;

impl<'a> Visitor<'a> for MemberVisitor {
    type Value = Member<'a>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_borrowed_str<E>(self, text: &'a str) -> Result<Member<'a>, E> {
        Ok(Member::Text(Cow::Borrowed(text)))
    }

    fn visit_str<E>(self, text: &str) -> Result<Member<'a>, E> {
        Ok(Member::Text(Cow::Owned(text.to_owned())))
    }

    fn visit_unit<E>(self) -> Result<Member<'a>, E> {
        Ok(Member::Other(Box::new(Json::Null)))
    }

    fn visit_bool<E>(self, value: bool) -> Result<Member<'a>, E> {
        Ok(Member::Other(Box::new(value.into())))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Member<'a>, E> {
        Ok(Member::Int(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Member<'a>, E> {
        Ok(i64::try_from(value).map_or_else(|_| Member::Other(Box::new(value.into())), Member::Int))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Member<'a>, E> {
        Ok(Member::Other(Box::new(value.into())))
    }

    fn visit_seq<A: SeqAccess<'a>>(self, items: A) -> Result<Member<'a>, A::Error> {
        Box::deserialize(SeqAccessDeserializer::new(items)).map(Member::Other)
    }

    fn visit_map<A: MapAccess<'a>>(self, object: A) -> Result<Member<'a>, A::Error> {
        Box::deserialize(MapAccessDeserializer::new(object)).map(Member::Other)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_those_of_a_parsed_object() {
        let json = |member| match member {
            Member::Text(text) => Json::from(text),
            Member::Int(value) => Json::from(value),
            Member::Other(value) => *value,
        };
        for text in [
            r#" {"b":1,"a":"x\ty","\u0062":{"c":[1,{"d":null}]},"e":-2.5,"f":true,"g":null,"h":[],"i":-3} "#,
            r#"{"a":1} x"#,
            r#"{"a":1,}"#,
            "{}",
        ] {
            let found =
                members_of(text).map(|all| all.into_iter().map(|(name, member)| (name, json(member))).collect());
            assert_eq!(found, serde_json::from_str::<Json>(text).ok(), "{text}");
        }
    }
}
