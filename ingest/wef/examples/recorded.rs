//! Reads the messages of real Windows machines that `doc/protocol.md` of cea-sec/openwec records.
//!
//! Usage: `cargo run -p vigil-wef --example recorded -- PATH_TO_CHECKOUT [FILE]`. `FILE` receives the XML of the events.

#![allow(clippy::print_stdout)]

use std::collections::BTreeSet;
use std::error::Error;
use std::path::PathBuf;

use quick_xml::events::Event;
use quick_xml::{Reader, XmlVersion};
use vigil_wef::{Bookmark, Item, Message, Offer, Origin, Request, Settings, Start, Subscription, decode};

type Outcome<T> = Result<T, Box<dyn Error>>;

/// What Windows's collector sends and Vigil does not: the machine chooses its own language, and gets no promise of a
/// robust connection.
const LEFT_OUT: [&str; 4] = ["Locale", "DataLocale", "OperationID", "SequenceId"];

fn main() -> Outcome<()> {
    let mut paths = std::env::args_os().skip(1).map(PathBuf::from);
    let page = std::fs::read_to_string(paths.next().ok_or("name the checkout")?.join("doc/protocol.md"))?;
    let (responses, requests): (Vec<String>, Vec<String>) =
        messages(&page)?.into_iter().partition(|text| text.contains("<a:RelatesTo>"));
    let mut events = String::new();
    let mut answered = 0;
    for text in &requests {
        let request = Request::parse(text)?;
        match &request.message {
            Message::Events(items) => {
                println!("Events: {}, with a bookmark: {}", items.len(), request.bookmark.is_some());
                events.extend(items.iter().filter_map(unquoted));
            }
            other => println!("{other:?}"),
        }
        let ours = decode(&respond(&request))?;
        if let Some(theirs) = responses.iter().find(|theirs| relation(theirs) == relation(&ours)) {
            compare(&ours, theirs)?;
            answered += 1;
        }
    }
    println!("{} requests were read, and {answered} responses have all that Windows's have", requests.len());
    if answered == 0 || events.is_empty() {
        return Err("the page no longer has the expected recordings".into());
    }
    paths.try_for_each(|file| std::fs::write(file, &events))?;
    Ok(())
}

/// Returns the envelopes of the page, which has some as text and some as hexadecimal bytes.
fn messages(page: &str) -> Outcome<Vec<String>> {
    let mut messages = Vec::new();
    for block in page.split("```").skip(1).step_by(2) {
        let block = block.trim_start_matches("xml").trim().trim_end_matches('\'');
        if block.starts_with("<s:Envelope") {
            messages.push(block.to_owned());
        } else if block.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            let byte = |at: usize| u8::from_str_radix(&block[at * 2..at * 2 + 2], 16);
            let text = decode(&(0..block.len() / 2).map(byte).collect::<Result<Vec<u8>, _>>()?)?;
            println!("{} bytes are {} characters", block.len() / 2, text.len());
            messages.push(text);
        }
    }
    Ok(messages)
}

/// The page shows events as Python quotes them.
fn unquoted(item: &Item<'_>) -> Option<String> {
    let Item::Event(xml) = item else { return None };
    Some(xml.replace("\\'", "'") + "\n")
}

fn respond(request: &Request<'_>) -> Vec<u8> {
    if request.message != Message::Enumerate {
        return request.acknowledgement();
    }
    let query = "<QueryList><Query Id='0'><Select Path='System'>*</Select></Query></QueryList>".to_owned();
    let subscription = Subscription { name: "main".to_owned(), query, is_filtered: true, clauses: Vec::new() };
    let bookmark = "<BookmarkList><Bookmark Channel='System' RecordId='1' IsCurrent='true'/></BookmarkList>";
    let offers = [Offer { subscription: &subscription, start: Start::After(Bookmark(bookmark.to_owned())) }];
    request.enumeration(&Settings::default(), Origin { authority: "logs:5986", issuer: "00" }, &offers)
}

fn relation(response: &str) -> Option<&str> {
    Some(response.split_once("<a:RelatesTo>")?.1.split_once('<')?.0)
}

fn compare(ours: &str, theirs: &str) -> Outcome<()> {
    let ours = outline(ours)?;
    let missing: Vec<String> = outline(theirs)?.difference(&ours).cloned().collect();
    if missing.is_empty() { Ok(()) } else { Err(format!("the response lacks {missing:#?}").into()) }
}

/// Returns the path of each element, and the namespaces, options and other constants in it.
fn outline(xml: &str) -> Outcome<BTreeSet<String>> {
    let mut reader = Reader::from_str(xml);
    reader.config_mut().expand_empty_elements = true;
    let mut path = Vec::new();
    let mut outline = BTreeSet::new();
    loop {
        match reader.read_event()? {
            Event::Start(element) if LEFT_OUT.contains(&element.local_name().as_ref()) => {
                reader.read_to_end(element.name())?;
            }
            Event::Start(element) => {
                path.push(element.name().as_ref().to_owned());
                outline.insert(path.join("/"));
                for attribute in element.attributes() {
                    let attribute = attribute?;
                    let name = attribute.key.as_ref();
                    let is_constant =
                        name.starts_with("xmlns") || ["Name", "Mode", "Dialect", "Policy"].contains(&name);
                    let value =
                        if is_constant { attribute.normalized_value(XmlVersion::Implicit1_0)? } else { "".into() };
                    outline.insert(format!("{} {name}={value}", path.join("/")));
                }
            }
            Event::Text(text) if text.starts_with("http://schemas.") => {
                outline.insert(format!("{} {}", path.join("/"), &*text));
            }
            Event::End(_) => drop(path.pop()),
            Event::Eof => return Ok(outline),
            _ => {}
        }
    }
}
