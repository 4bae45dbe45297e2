//! How one person wants to be reached: contact methods, their order for each severity, and quiet hours.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde_json::Value;
use vigil_model::tree::{Content, Entry, Fault, Node, Options, Place};
use vigil_model::{Severity, Timestamp};

use crate::channel::is_name;
use crate::limits::{CONTACT_ADDRESS_BYTES_MAX, CONTACT_METHODS_MAX};
use crate::settings::{Times, items, period_of};

const NEXT_AFTER_DEFAULT: i64 = 2 * 60_000;
const NEXT_AFTER_MAX: Duration = Duration::from_secs(3_600);

/// The contacts of one person.
#[derive(Clone, Debug, PartialEq)]
pub struct Contacts {
    pub methods: Vec<Method>,
    /// A severity without an entry uses all methods as they are listed.
    order: BTreeMap<Severity, Vec<String>>,
    /// Milliseconds from one method to the next.
    pub(super) next_after: i64,
    quiet_hours: Option<QuietHours>,
    pub(super) handover_notice: bool,
}

/// A way to reach a person. `Debug` hides the address.
#[derive(Clone, PartialEq, Eq)]
pub struct Method {
    /// A kind of channel, such as `sms`, or the name of a receiver. It is unique among a person's methods.
    pub via: String,
    pub address: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct QuietHours {
    times: Times,
    /// This severity and higher ones ignore the quiet hours.
    wake_for: Severity,
    /// The methods that are still used.
    methods: Vec<String>,
}

impl Default for Contacts {
    fn default() -> Contacts {
        Contacts {
            methods: Vec::new(),
            order: BTreeMap::new(),
            next_after: NEXT_AFTER_DEFAULT,
            quiet_hours: None,
            handover_notice: true,
        }
    }
}

impl Contacts {
    pub(super) fn quiet_times(&self) -> Option<&Times> {
        self.quiet_hours.as_ref().map(|quiet| &quiet.times)
    }

    /// Parses contacts, reporting each error and continuing. No error quotes an address.
    pub fn read(node: &Node, faults: &mut Vec<Fault>) -> Contacts {
        let mut options = Options::of(node, "contacts", faults);
        let next_after = options.duration("next_after", NEXT_AFTER_MAX);
        let handover_notice = options.flag("handover_notice", true);
        let [methods, order, quiet_hours] = ["methods", "order", "quiet_hours"].map(|key| options.node(key));
        options.finish();
        let methods = read_methods(methods, faults);
        Contacts {
            order: order.map(|node| read_order(node, &methods, faults)).unwrap_or_default(),
            quiet_hours: quiet_hours.map(|node| read_quiet_hours(node, &methods, faults)),
            next_after: next_after.map_or(NEXT_AFTER_DEFAULT, |span| span.as_millis() as i64),
            handover_notice,
            methods,
        }
    }

    /// Like [`Contacts::read`], for the stored form.
    pub fn of_json(stored: &Value, faults: &mut Vec<Fault>) -> Contacts {
        Contacts::read(&tree_of(stored), faults)
    }

    /// Returns the methods for a page, in order.
    pub(super) fn order_at(&self, severity: Severity, at: Timestamp) -> Vec<&str> {
        let while_quiet = self.quiet_at(severity, at).map(|quiet| &quiet.methods);
        match (self.order.get(&severity), while_quiet) {
            // What does not page by day does not page by night.
            (Some(order), _) if order.is_empty() => Vec::new(),
            (_, Some(order)) | (Some(order), None) => order.iter().map(String::as_str).collect(),
            (None, None) => self.methods.iter().map(|method| method.via.as_str()).collect(),
        }
    }

    pub(super) fn quiet_at(&self, severity: Severity, at: Timestamp) -> Option<&QuietHours> {
        self.quiet_hours.as_ref().filter(|quiet| severity < quiet.wake_for && quiet.times.contain(at))
    }
}

impl fmt::Debug for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.via)
    }
}

fn tree_of(value: &Value) -> Node {
    let at = Place::default();
    let entry = |(key, value): (&String, &Value)| Entry { key: key.clone(), at, value: tree_of(value) };
    let content = match value {
        Value::Null => Content::Nothing,
        Value::String(text) => Content::Scalar(text.clone()),
        Value::Bool(_) | Value::Number(_) => Content::Scalar(value.to_string()),
        Value::Array(items) => Content::List(items.iter().map(tree_of).collect()),
        Value::Object(fields) => Content::Map(fields.iter().map(entry).collect()),
    };
    Node { at, content }
}

fn read_methods(list: Option<&Node>, faults: &mut Vec<Fault>) -> Vec<Method> {
    let mut methods: Vec<Method> = Vec::new();
    for node in items(list) {
        let mut options = Options::of(node, "methods", faults);
        if methods.len() == CONTACT_METHODS_MAX {
            options.fault(node.at, format_args!("a person has at most {CONTACT_METHODS_MAX}"));
            break;
        }
        if let (Some((at, via)), Some((_, address))) = (options.required("via"), options.required("address")) {
            let fits = (1..=CONTACT_ADDRESS_BYTES_MAX).contains(&address.len()) && !address.contains(char::is_control);
            if !is_name(via) {
                options.fault(at, "`via` is a kind of channel, such as sms, or the name of a receiver");
            } else if methods.iter().any(|method| method.via == via) {
                options.fault(at, format_args!("`{via}` is listed twice"));
            } else if !fits {
                let rule = format!("one line of 1 to {CONTACT_ADDRESS_BYTES_MAX} bytes");
                options.fault(at, format_args!("the address for `{via}` must be {rule}"));
            } else {
                methods.push(Method { via: via.to_owned(), address: address.to_owned() });
            }
        }
        options.finish();
    }
    methods
}

fn read_order(node: &Node, methods: &[Method], faults: &mut Vec<Fault>) -> BTreeMap<Severity, Vec<String>> {
    // An empty list differs from an absent one.
    let written = Options::of(node, "order", &mut Vec::new()).rest();
    let mut options = Options::of(node, "order", faults);
    let mut order = BTreeMap::new();
    for severity in Severity::ALL {
        let names = method_names(&mut options, severity.name(), methods);
        if written.iter().any(|entry| entry.key == severity.name()) {
            order.insert(severity, names);
        }
    }
    options.finish();
    order
}

fn read_quiet_hours(node: &Node, methods: &[Method], faults: &mut Vec<Fault>) -> QuietHours {
    let mut options = Options::of(node, "quiet_hours", faults);
    let quiet_hours = QuietHours {
        times: Times(vec![period_of(&mut options)]),
        wake_for: options.read("wake_for", str::parse::<Severity>).unwrap_or(Severity::Critical),
        methods: method_names(&mut options, "methods", methods),
    };
    options.finish();
    quiet_hours
}

fn method_names(options: &mut Options<'_, '_>, key: &'static str, methods: &[Method]) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for (at, name) in options.texts(key) {
        if methods.iter().all(|method| method.via != name) {
            options.fault(at, format_args!("`{key}`: there is no contact method `{name}`"));
        } else if names.iter().any(|earlier| earlier == name) {
            options.fault(at, format_args!("`{key}` lists `{name}` twice"));
        } else {
            names.push(name.to_owned());
        }
    }
    names
}
