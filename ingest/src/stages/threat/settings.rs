//! Parses the settings of indicator lists, and loads those that are files.

use std::sync::Arc;
use std::time::Duration;

use vigil_model::tree::{Content, Fault, Node, Options, Place};

use super::KIND;
use super::indicator::Kind;
use super::list::{Feed, ThreatList};
use crate::limits::INDICATOR_LISTS_MAX;
use crate::stage::StageContext;
use crate::stages::read;

/// How often a feed is fetched. Publishers such as Spamhaus block those who ask more than once an hour.
const EVERY_DEFAULT: Duration = Duration::from_secs(3_600);
const EVERY_MAX: Duration = Duration::from_secs(30 * 86_400);

/// A list as configured.
struct Spec<'t> {
    list: ThreatList,
    file: Option<(Place, &'t str)>,
}

/// Returns the lists of a section. Errors go to `making.faults`.
pub(super) fn lists(node: &Node, key: &str, making: &mut StageContext<'_>) -> Vec<Arc<ThreatList>> {
    let single = std::slice::from_ref(node);
    let items = if let Content::List(items) = &node.content { items.as_slice() } else { single };
    if items.len() > INDICATOR_LISTS_MAX {
        let message = format!("{}: `{key}`: {} lists are more than {INDICATOR_LISTS_MAX}", KIND.name, items.len());
        making.faults.push(Fault { at: node.at, message });
        return Default::default();
    }
    let specs: Vec<Spec<'_>> = items.iter().filter_map(|item| spec(item, key, making)).collect();
    specs.iter().for_each(|spec| load_file(spec, making));
    specs.into_iter().map(|spec| Arc::new(spec.list)).collect()
}

/// Parses `bad.txt`, `{name: bad, file: bad.txt, type: ip}` or `{url: …, every: 1h}`.
fn spec<'t>(item: &'t Node, key: &str, making: &mut StageContext<'_>) -> Option<Spec<'t>> {
    if let Content::Scalar(file) = &item.content {
        return Some(Spec { list: ThreatList::new(stem(file), None, None), file: Some((item.at, file)) });
    }
    let mut options = Options::of(item, format!("{}: a list of `{key}`", KIND.name), &mut making.faults);
    let name = options.text("name").map(|(_, name)| name.to_owned());
    let feed = feed(&mut options);
    let file = if feed.is_none() { options.required("file") } else { None };
    let kind = options.read("type", Kind::read).flatten();
    options.finish();
    let path = match &feed {
        Some(feed) => feed.url.split(['?', '#']).next()?.trim_end_matches('/').rsplit('@').next()?,
        None => file?.1,
    };
    let name = name.unwrap_or_else(|| stem(path));
    Some(Spec { list: ThreatList::new(name, kind, feed), file })
}

fn feed(options: &mut Options<'_, '_>) -> Option<Feed> {
    let (at, url) = options.text("url")?;
    if !url.starts_with("https://") && !url.starts_with("http://") {
        options.fault(at, "`url` must begin with https:// or http://");
    }
    Some(Feed { url: url.to_owned(), every: options.duration("every", EVERY_MAX).unwrap_or(EVERY_DEFAULT) })
}

/// Returns a file name without directories and extension.
fn stem(path: &str) -> String {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    (if stem.is_empty() { name } else { stem }).to_owned()
}

fn load_file(spec: &Spec<'_>, making: &mut StageContext<'_>) {
    let Some((at, file)) = spec.file else { return };
    let Some(bytes) = read::text_file(at, file, KIND.name, making) else { return };
    let fault = |why: String| Fault { at, message: format!("{}: `{file}`: {why}", KIND.name) };
    match spec.list.load(&bytes) {
        Ok(content) => making.warnings.extend(content.warning().map(fault)),
        Err(why) => making.faults.push(fault(why.to_string())),
    }
}
