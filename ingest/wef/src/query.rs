//! Writes and reads the `QueryList` that selects the events of a subscription.

use quick_xml::escape::{escape, unescape};
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use crate::xpath;

/// Why a `query` cannot be sent.
#[derive(Debug, thiserror::Error)]
pub(crate) enum QueryError {
    #[error("it is not well-formed XML: {}", std::error::Error::source(.0).unwrap_or(.0))]
    Xml(#[from] quick_xml::Error),
    #[error("expected one <QueryList> with a <Select>, as the Event Viewer shows it; an expression belongs in `xpath`")]
    NoList,
}

/// One expression of a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clause {
    pub effect: Effect,
    /// Empty if neither the clause nor its `Query` names one.
    pub channel: String,
    pub xpath: String,
}

/// What becomes of the events that a clause matches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    Select,
    Suppress,
}

/// Returns the clauses that select the same events in each channel.
pub(crate) fn selects(channels: &[&str], xpath: &str) -> Vec<Clause> {
    let shares = xpath::split(xpath.trim());
    let select = |channel: &str, xpath: &String| Clause {
        effect: Effect::Select,
        channel: channel.to_owned(),
        xpath: xpath.clone(),
    };
    channels.iter().flat_map(|channel| shares.iter().map(|share| select(channel, share))).collect()
}

/// Writes the result of [`selects`].
pub(crate) fn write(selects: &[Clause]) -> String {
    let select = |Clause { channel, xpath, .. }: &Clause| {
        format!("<Select Path=\"{}\">{}</Select>", escape(channel.as_str()), escape(xpath.as_str()))
    };
    let selects: String = selects.iter().map(select).collect();
    format!("<QueryList><Query Id=\"0\">{selects}</Query></QueryList>")
}

/// Returns the clauses of a query. A malformed one would keep a machine from reading any of its subscriptions.
pub(crate) fn read(query: &str) -> Result<Vec<Clause>, QueryError> {
    let mut reader = Reader::from_str(query);
    if !matches!(reader.read_event()?, Event::Start(list) if list.name().as_ref() == "QueryList") {
        return Err(QueryError::NoList);
    }
    let mut clauses = Vec::new();
    let mut channel_of_query = String::new();
    let mut depth = 1;
    while depth > 0 {
        match reader.read_event()? {
            Event::Start(element) => {
                let path = attribute(&element, "Path")?;
                let effect = match element.name().as_ref() {
                    "Select" => Effect::Select,
                    "Suppress" => Effect::Suppress,
                    _ => {
                        channel_of_query = path.unwrap_or_default();
                        depth += 1;
                        continue;
                    }
                };
                let channel = path.unwrap_or_else(|| channel_of_query.clone());
                let content = reader.read_text(element.name())?.into_inner();
                clauses.push(Clause { effect, channel, xpath: text_of(&content)? });
            }
            Event::End(_) => depth -= 1,
            Event::Eof => return Err(QueryError::NoList),
            _ => {}
        }
    }
    let selects = clauses.iter().any(|clause| clause.effect == Effect::Select);
    if selects && reader.read_event()? == Event::Eof { Ok(clauses) } else { Err(QueryError::NoList) }
}

/// Returns the value of an attribute. It fails if any attribute of the element is malformed.
pub(crate) fn attribute(element: &BytesStart<'_>, name: &str) -> Result<Option<String>, quick_xml::Error> {
    let mut found = None;
    for attribute in element.attributes() {
        let attribute = attribute?;
        let value = attribute.normalized_value(XmlVersion::Implicit1_0)?;
        if attribute.key.as_ref() == name {
            found = Some(value.into_owned());
        }
    }
    Ok(found)
}

/// Returns the content of an element without its comments and escapes.
fn text_of(content: &str) -> Result<String, quick_xml::Error> {
    let mut reader = Reader::from_str(content);
    let mut text = String::new();
    loop {
        match reader.read_event()? {
            Event::Text(part) => text.push_str(&part),
            Event::CData(part) => text.push_str(&part),
            Event::GeneralRef(name) => text.push_str(&unescape(&format!("&{};", &*name))?),
            Event::Eof => return Ok(text.trim().to_owned()),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clause_without_a_path_has_that_of_its_query() {
        let query = "<QueryList><Query Path='A'><Select> <!-- all & more --> * </Select>\
                     <Suppress Path='B'>*[a &lt; 1<![CDATA[ or b < 2]]>]</Suppress></Query></QueryList>";
        let clause =
            |effect, channel: &str, xpath: &str| Clause { effect, channel: channel.into(), xpath: xpath.into() };
        let expected = [clause(Effect::Select, "A", "*"), clause(Effect::Suppress, "B", "*[a < 1 or b < 2]")];
        assert_eq!(read(query).unwrap(), expected);
    }
}
