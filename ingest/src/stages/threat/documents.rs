//! Extracts indicators from JSON lists: STIX 2.1 bundles, MISP events, responses and warning lists, plain arrays,
//! and records with a member such as `ip_address` or `cidr`.
//!
//! The document is walked as text, because a tree of its values can take a hundred times its size.

use std::cmp::Reverse;
use std::fmt;

use serde::Deserializer;
use serde::de::{MapAccess, Visitor};
use serde_json::value::RawValue;
use vigil_model::Timestamp;

use super::indicator::names_indicators;
use crate::limits::LINE_BYTES_MAX;
use crate::protocols::elements::each;

/// Maximum nesting depth searched. The supported formats are shallower.
const DEPTH_MAX: usize = 16;

/// Takes an entry and its expiry. One that is no indicator is counted as skipped.
type Found<'f> = dyn FnMut(&str, Timestamp) + 'f;

/// What documents say besides their indicators.
#[derive(Debug, Default)]
pub(super) struct Remarks {
    /// Whether they have an indicator that is revoked, deleted or only proposed.
    pub(super) has_withdrawn: bool,
    /// Whether the last one is a page of TAXII after which more follow.
    pub(super) is_partial: bool,
}

/// What a page of a TAXII collection says about the next one.
#[derive(Debug, PartialEq, Eq)]
pub enum NextPage {
    /// There is none, or the text is no such page.
    None,
    /// The server names it by this token.
    Named(String),
    /// It has the objects that were added after those of this page.
    Later,
}

impl NextPage {
    /// Reads the members `more` and `next` of a response.
    pub fn after(page: &str) -> NextPage {
        let known = Known::of(page);
        if known.more != "true" || known.objects.is_empty() {
            return NextPage::None;
        }
        text(known.next).filter(|token| !token.is_empty()).map_or(NextPage::Later, NextPage::Named)
    }
}

/// Passes every string that may be an indicator to `found`. The text has one document, or several in a row.
pub(super) fn indicators(text: &str, found: &mut Found<'_>) -> serde_json::Result<Remarks> {
    let mut search = Search { found, versions: Vec::new(), remarks: Remarks::default() };
    let mut last = "";
    for document in serde_json::Deserializer::from_str(text).into_iter::<&RawValue>() {
        let document = document?.get();
        let mut is_plain_list = document.starts_with('[');
        each_item(document, |item| is_plain_list &= item.starts_with('"'));
        if is_plain_list {
            texts(document, search.found);
        } else {
            search.gather(document, 0);
        }
        last = document;
    }
    search.take_latest_versions();
    Ok(Remarks { is_partial: NextPage::after(last) != NextPage::None, ..search.remarks })
}

/// The members that give an object its meaning, as JSON. A missing one is empty.
#[derive(Default)]
struct Known<'t> {
    kind: &'t str,
    value: &'t str,
    to_ids: &'t str,
    deleted: &'t str,
    id: &'t str,
    modified: &'t str,
    pattern: &'t str,
    pattern_type: &'t str,
    revoked: &'t str,
    valid_until: &'t str,
    list: &'t str,
    error: &'t str,
    objects: &'t str,
    more: &'t str,
    next: &'t str,
}

impl<'t> Known<'t> {
    fn of(object: &'t str) -> Known<'t> {
        let mut known = Known::default();
        each_member(object, |name, json| match name {
            "type" => known.kind = json,
            "value" => known.value = json,
            "to_ids" => known.to_ids = json,
            "deleted" => known.deleted = json,
            "id" => known.id = json,
            "modified" => known.modified = json,
            "pattern" => known.pattern = json,
            "pattern_type" => known.pattern_type = json,
            "revoked" => known.revoked = json,
            "valid_until" => known.valid_until = json,
            "list" => known.list = json,
            "error" => known.error = json,
            "objects" => known.objects = json,
            "more" => known.more = json,
            "next" => known.next = json,
            _ => {}
        });
        known
    }
}

/// One version of a STIX indicator.
struct Version<'t> {
    id: &'t str,
    modified: Timestamp,
    is_revoked: bool,
    object: &'t str,
}

/// A walk through all documents of a list.
struct Search<'t, 's, 'f> {
    found: &'s mut Found<'f>,
    /// They wait until the end, because a later version may be anywhere.
    versions: Vec<Version<'t>>,
    remarks: Remarks,
}

impl<'t> Search<'t, '_, '_> {
    fn gather(&mut self, json: &'t str, depth: usize) {
        if depth > DEPTH_MAX {
            return;
        }
        if !json.starts_with('{') {
            return each_item(json, |item| self.gather(item, depth + 1));
        }
        let known = Known::of(json);
        // MISP deletes attributes, and whole objects of them.
        if flag(known.deleted) == Some(true) {
            self.remarks.has_withdrawn = true;
            return;
        }
        let is_revoked = flag(known.revoked) == Some(true);
        match text(known.kind).as_deref() {
            Some("indicator") if is_revoked || known.pattern.starts_with('"') => {
                let modified = time(known.modified).unwrap_or(Timestamp::MIN);
                // An object without an id is no version of another.
                let id = if known.id.is_empty() { json } else { known.id };
                self.versions.push(Version { id, modified, is_revoked, object: json });
            }
            Some(_) if !known.value.is_empty() && flag(known.to_ids) == Some(false) => {
                self.remarks.has_withdrawn = true;
            }
            Some(kind) if !known.value.is_empty() => misp(&known, kind, self.found),
            _ => self.gather_members(json, &known, depth),
        }
    }

    fn gather_members(&mut self, object: &'t str, known: &Known<'t>, depth: usize) {
        texts(known.list, self.found);
        // Deeper down and in typed objects, a `url` is that of a report. An error may name the caller's address.
        let is_record = depth <= 2 && known.kind.is_empty() && known.list.is_empty() && text(known.error).is_none();
        each_member(object, |name, member| match text(member) {
            Some(value) if is_record && names_indicators(name) && !value.is_empty() => {
                (self.found)(&value, Timestamp::MAX)
            }
            // What others have proposed to the owner of an event in MISP.
            _ if name == "ShadowAttribute" => self.remarks.has_withdrawn |= member.contains('{'),
            _ => self.gather(member, depth + 1),
        });
    }

    /// A revocation is final. Otherwise the latest version counts, or several if a publisher reuses an id.
    fn take_latest_versions(&mut self) {
        self.versions.sort_by_key(|version| (version.id, Reverse(version.modified)));
        for versions in self.versions.chunk_by(|one, other| one.id == other.id) {
            if versions.iter().any(|version| version.is_revoked) {
                self.remarks.has_withdrawn = true;
                continue;
            }
            for latest in versions.iter().take_while(|version| version.modified == versions[0].modified) {
                stix(&Known::of(latest.object), self.found);
            }
        }
    }
}

/// Visits the items, if this is a list.
fn each_item<'t>(json: &'t str, visit: impl FnMut(&'t str)) {
    if json.starts_with('[') {
        // The whole document has been validated.
        let _ = each(json, visit);
    }
}

fn each_member<'t>(object: &'t str, visit: impl FnMut(&str, &'t str)) {
    // A text that is not valid JSON is refused as a whole, by `indicators`.
    let _ = serde_json::Deserializer::from_str(object).deserialize_map(Members(visit));
}

struct Members<F>(F);

impl<'t, F: FnMut(&str, &'t str)> Visitor<'t> for Members<F> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'t>>(mut self, mut members: A) -> Result<(), A::Error> {
        while let Some((name, value)) = members.next_entry::<&'t RawValue, &'t RawValue>()? {
            (self.0)(&text(name.get()).unwrap_or_default(), value.get());
        }
        Ok(())
    }
}

fn texts(list: &str, found: &mut Found<'_>) {
    each_item(list, |item| {
        if let Some(text) = text(item) {
            found(&text, Timestamp::MAX);
        }
    });
}

fn text(json: &str) -> Option<String> {
    if json.starts_with('"') { serde_json::from_str(json).ok() } else { None }
}

fn time(json: &str) -> Option<Timestamp> {
    text(json)?.parse().ok()
}

/// Some exports of MISP write their booleans as digits.
fn flag(json: &str) -> Option<bool> {
    match json.trim_matches('"') {
        "true" | "1" => Some(true),
        "false" | "0" => Some(false),
        _ => None,
    }
}

/// Extracts a MISP attribute. Each part of a composite such as `domain|ip` is an indicator.
fn misp(attribute: &Known<'_>, kind: &str, found: &mut Found<'_>) {
    let Some(value) = text(attribute.value) else { return };
    // A file's name looks like a domain.
    for (kind, part) in kind.split('|').zip(value.splitn(kind.split('|').count(), '|')) {
        match kind {
            "filename" if part == value => found(&format!("the file name {part}"), Timestamp::MAX),
            "port" | "filename" => {}
            _ => found(part, Timestamp::MAX),
        }
    }
}

/// Extracts the compared values of a pattern such as `[ipv4-addr:value = '1.2.3.4' OR url:value = 'http://x']`. If
/// several conditions must hold together, no value is an indicator by itself.
fn stix(indicator: &Known<'_>, found: &mut Found<'_>) {
    let pattern = text(indicator.pattern).unwrap_or_default();
    let until = time(indicator.valid_until).unwrap_or(Timestamp::MAX);
    let is_readable = text(indicator.pattern_type).is_none_or(|kind| kind == "stix") && pattern.len() <= LINE_BYTES_MAX;
    match is_readable.then(|| compared_values(&pattern)).flatten() {
        Some(values) => values.iter().for_each(|value| found(value, until)),
        None => found(&format!("the pattern {pattern}"), until),
    }
}

/// Returns the values of which each alone satisfies a pattern, if there are any.
fn compared_values(pattern: &str) -> Option<Vec<String>> {
    let mut values = Vec::new();
    let mut outside = String::new();
    let mut after_key = false;
    let mut is_value = false;
    let mut rest = pattern;
    while let Some((before, after)) = rest.split_once('\'') {
        let (value, after_value) = quoted(after)?;
        is_value = is_equal(before, after_key) || is_value && before.trim() == ",";
        if is_value {
            values.push(value);
        }
        // In `file:hashes.'SHA-256'` the quoted text is part of the property name.
        after_key = before.ends_with(":hashes.");
        outside.push_str(before);
        outside.push(' ');
        rest = after_value;
    }
    outside.push_str(rest);
    let count = |wanted| outside.split_whitespace().filter(|word| *word == wanted).count();
    // The type of an address adds nothing to it, and nor do a file's other properties to its hash.
    let is_of_file =
        outside.matches(':').count() == outside.matches("file:").count() && outside.matches('[').count() == 1;
    let is_narrowed = count("AND") > outside.matches("_ref.type").count() && !is_of_file;
    (!values.is_empty() && !is_narrowed && count("FOLLOWEDBY") + count("NOT") == 0).then_some(values)
}

/// Returns whether the text before a quoted string tests that a value or hash is equal to it, or within it.
fn is_equal(before: &str, after_key: bool) -> bool {
    let before = before.trim_end_matches([' ', '(']);
    let path = ["=", " IN", " ISSUBSET"].into_iter().find_map(|operator| before.strip_suffix(operator));
    path.filter(|path| !path.ends_with(['!', '<', '>'])).is_some_and(|path| match path.trim() {
        "" => after_key,
        path => path.ends_with(":value") || path.ends_with("_ref.value") || path.contains(":hashes."),
    })
}

/// Reads a single-quoted string from after its opening quote. Returns it and the remaining text.
fn quoted(text: &str) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut chars = text.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '\'' => return Some((value, &text[at + 1..])),
            '\\' => value.extend(chars.next().map(|(_, c)| c)),
            c => value.push(c),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use proptest::prelude::*;

    use super::indicators;

    fn read(json: &str) -> String {
        let mut found = Vec::new();
        indicators(json, &mut |text, _| {
            found.push(if text.starts_with("the pattern") { "skipped" } else { text }.to_owned())
        })
        .expect("JSON");
        found.join(" ")
    }

    #[test]
    fn documents_of_every_kind() {
        let output = [
            r#"{"type":"bundle","objects":[
                {"type":"indicator","id":"1","pattern_type":"stix","pattern":"[ipv4-addr:value = '1.2.3.4' OR url:value='http://a\\'b/']"},
                {"type":"indicator","id":"2","pattern":"[file:hashes.'SHA-256' = 'aa' OR file:hashes.MD5 = 'bb']"},
                {"type":"indicator","id":"3","pattern":"[domain-name:value = 'x.example' AND ipv4-addr:value = '5.6.7.8']"},
                {"type":"indicator","id":"4","pattern":"[domain-name:value != 'good.example']"},
                {"type":"indicator","id":"5","pattern":"[file:name = 'a.exe']"},
                {"type":"indicator","id":"6","revoked":true,"pattern":"[ipv4-addr:value = '9.9.9.9']"},
                {"type":"indicator","id":"7","pattern_type":"yara","pattern":"rule x { 'y' }"},
                {"type":"malware","name":"evil"}]}"#,
            r#"{"response":[{"Event":{"info":"x","Attribute":[
                {"type":"ip-dst","value":"1.2.3.4","to_ids":true},{"type":"domain|ip","value":"bad.example|5.6.7.8"},
                {"type":"comment","value":"no","to_ids":false}],
                "Object":[{"name":"file","Attribute":[{"type":"sha256","value":"cc"}]}]}}]}"#,
            r#"{"name":"warninglist","type":"hostname","list":["good.example","1.1.1.1"]}"#,
            r#"["a.example","b.example"]"#,
            "7",
        ];
        let output: String = output.iter().map(|json| format!("{}\n", read(json))).collect();
        expect![[r#"
            1.2.3.4 http://a'b/ aa bb skipped skipped skipped skipped
            1.2.3.4 bad.example 5.6.7.8 cc
            good.example 1.1.1.1
            a.example b.example

        "#]]
        .assert_eq(&output);
    }

    proptest! {
        #[test]
        fn no_pattern_causes_a_panic(pattern in "(\\[|\\]|'|\\\\|=|!|é|:value|AND | |[a-z]){0,30}") {
            read(&serde_json::json!({ "type": "indicator", "pattern": pattern }).to_string());
        }
    }
}
