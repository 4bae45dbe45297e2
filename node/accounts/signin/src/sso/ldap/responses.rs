//! Reads the parts of an LDAP response for which the client library would panic if they were malformed.

use ldap3::asn1::{StructureTag, parse_tag};
use ldap3::controls::{Control, ControlType};
use ldap3::{LdapResult, ResultEntry, SearchEntry};

/// The application tag of a search result entry in RFC 4511.
const SEARCH_RESULT_ENTRY: u64 = 4;
/// That of the response to an extended operation.
const EXTENDED_RESPONSE: u64 = 24;

/// Returns `None` if the entry is malformed. An attribute is binary if one of its values is not UTF-8.
pub(super) fn entry(found: ResultEntry) -> Option<SearchEntry> {
    let [dn, attributes] = first_two(found.0.match_id(SEARCH_RESULT_ENTRY)?)?;
    let mut entry = SearchEntry { dn: text(dn)?, attrs: Default::default(), bin_attrs: Default::default() };
    for attribute in attributes.expect_constructed()? {
        let [name, values] = first_two(attribute)?;
        let values = values.expect_constructed()?.into_iter().map(StructureTag::expect_primitive);
        let values: Vec<Vec<u8>> = values.collect::<Option<_>>()?;
        match values.iter().cloned().map(String::from_utf8).collect() {
            Ok(texts) => drop(entry.attrs.insert(text(name)?, texts)),
            Err(_) => drop(entry.bin_attrs.insert(text(name)?, values)),
        }
    }
    Some(entry)
}

/// Returns the cookie for the next page, or `None` if the paging control is malformed. The cookie is empty after the
/// last page, and from a server without paging.
pub(super) fn next_page(result: &LdapResult) -> Option<Vec<u8>> {
    let paging = result.ctrls.iter().find_map(|control| match control {
        Control(Some(ControlType::PagedResults), raw) => raw.val.as_deref(),
        _ => None,
    });
    let Some(paging) = paging else { return Some(Vec::new()) };
    if !super::ber::is_shallow(paging) {
        return None;
    }
    let (_, value) = parse_tag(paging).ok()?;
    let [_size, cookie] = first_two(value)?;
    cookie.expect_primitive()
}

/// Returns whether a whole message reports the success of an extended operation.
pub(super) fn is_extended_success(message: &[u8]) -> bool {
    let code = || {
        let [_id, response] = first_two(parse_tag(message).ok()?.1)?;
        let [code, _dn] = first_two(response.match_id(EXTENDED_RESPONSE)?)?;
        code.expect_primitive()
    };
    code().is_some_and(|code| code == [0])
}

fn first_two(sequence: StructureTag) -> Option<[StructureTag; 2]> {
    let mut elements = sequence.expect_constructed()?.into_iter();
    Some([elements.next()?, elements.next()?])
}

fn text(tag: StructureTag) -> Option<String> {
    String::from_utf8(tag.expect_primitive()?).ok()
}
