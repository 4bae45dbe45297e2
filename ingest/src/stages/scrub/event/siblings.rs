//! Finds fields that are secret, or are not, because of a sibling field.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use vigil_model::RecordBuilder;

use super::edit::{Edit, text};
use super::value::Sequence;
use super::{Edits, audit};
use crate::stages::scrub::bytes::is_one_of;
use crate::stages::scrub::finding::{Cut, Kind};
use crate::stages::scrub::judge::{ValueContext, is_secret};
use crate::stages::scrub::names::{NameClass, is_label, is_labelled_by, is_value_key, last_word};
use crate::stages::scrub::scrubber::Scrubber;
use crate::stages::scrub::{aws, card, private_key};

/// The longest word in the name of a Kubernetes object, and the longest generated suffix.
const WORD_BYTES_MAX: usize = 20;
const SUFFIX_BYTES_MAX: usize = 10;

/// What is done with a key, or what it is for. `admin`, `test` and the like are left out, since they are weak secrets.
#[rustfmt::skip]
const KEY_PURPOSES: &[&str] = &[
    "access", "create", "decrypt", "delete", "deploy", "encrypt", "encryption", "exchange", "get", "id", "input",
    "issue", "list", "lookup", "output", "primary", "read", "refresh", "renew", "revoke", "rotate", "secondary",
    "session", "sign", "signing", "update", "validate", "verify", "write",
];
/// The other words of such a name.
const KEY_NOUNS: &[&str] = &["api", "cookie", "credential", "key", "keys", "only", "secret", "token", "tokens"];

/// What a field reveals about its siblings.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Clue {
    /// Its value is a secret name: `name: DB_PASSWORD`, `cs1Label: password`.
    Label(NameClass),
    /// `kind: Secret`.
    KubernetesSecret,
    AwsKeyId,
    /// `kty`.
    JsonWebKey,
    /// `a0`, the program in a Linux audit record.
    Program,
    /// A command line or a piece of an argument in such a record, in hexadecimal.
    Encoded,
}

impl Scrubber {
    #[inline]
    pub(super) fn clue(&self, name: &[u8], value: &[u8]) -> Option<Clue> {
        match name {
            _ if value.len() == 20 && matches!(value, [b'A', b'K' | b'S', b'I', b'A', ..]) => {
                self.switches.wants(&Kind::Token).then_some(Clue::AwsKeyId)
            }
            [.., b'k', b't', b'y'] => self.switches.wants(&Kind::PrivateKey).then_some(Clue::JsonWebKey),
            b"a0" | [.., b'.', b'a', b'0'] => Some(Clue::Program),
            _ if name.ends_with(b"proctitle") || matches!(name, b"cmd" | [b'a', b'0'..=b'9', .., b']']) => {
                (self.switches.wants(&Kind::Command) && audit::decode(value).is_some()).then_some(Clue::Encoded)
            }
            _ if is_label(name) => match self.classify_as_name(value) {
                NameClass::Secret if value == b"Secret" && name.ends_with(b"kind") => Some(Clue::KubernetesSecret),
                name_class => name_class.may_be_secret().then_some(Clue::Label(name_class)),
            },
            _ => None,
        }
    }

    pub(super) fn follow_clues(&self, fields: &RecordBuilder, clues: &[(usize, Clue)], edits: &mut Edits) {
        if clues.is_empty() {
            return;
        }
        let names: Vec<&[u8]> = fields.names().collect();
        let by_name: BTreeMap<&[u8], usize> =
            names.iter().copied().zip(0..).filter(|(name, _)| !self.names.keeps(name)).collect();
        let mut followed = BTreeSet::new();
        for &(n, clue) in clues {
            let (parent, label) =
                names[n].split_at(names[n].iter().rposition(|byte| *byte == b'.').map_or(0, |dot| dot + 1));
            if clue == Clue::Program {
                let arguments =
                    (0..).map_while(|n| by_name.get([parent, format!("a{n}").as_bytes()].concat().as_slice()));
                let arguments: Vec<usize> = arguments.copied().collect();
                self.arguments(fields, arguments.iter().copied(), edits);
                self.audit_fields(fields, &arguments, edits);
                continue;
            }
            if clue == Clue::Encoded {
                self.audit_fields(fields, &[n], edits);
                continue;
            }
            // A CEF label names one field. Other clues concern all siblings, so equal ones are followed only once.
            let single = names[n].strip_suffix(b"Label").filter(|base| base.len() > parent.len());
            if single.is_none() && !followed.insert((parent, clue, is_labelled_by(b"to", label))) {
                continue;
            }
            let from = single.unwrap_or(parent);
            let below = by_name.range::<[u8], _>((Bound::Included(from), Bound::Unbounded));
            for (name, sibling) in
                below.take_while(|(name, _)| name.starts_with(from)).take(single.map_or(usize::MAX, |_| 1))
            {
                let edit = fields
                    .nth(*sibling)
                    .and_then(|value| sibling_edit(clue, label, &name[parent.len()..], &text(&value)));
                edits.extend(edit.map(|edit| (*sibling, edit)));
            }
        }
    }

    /// Keeps the labels of a metric that only name a secret: an object of Kubernetes, a kind of key or an operation.
    pub(super) fn spare_names_of_secrets(&self, fields: &RecordBuilder, edits: &mut Edits) {
        let Some(metric) = fields.get("__name__").and_then(|name| name.as_str()) else { return };
        edits.retain(|n, edit| {
            let (Edit::Cuts(cuts), Some(name), Some(value)) = (edit, fields.names().nth(*n), fields.nth_text(*n))
            else {
                return true;
            };
            let is_always_secret = self.names.adds(name) || self.names.classify(name) == NameClass::Password;
            is_always_secret || cuts.iter().any(|cut| cut.kind != Kind::Named) || !names_key_or_operation(value)
        });
        if !metric.starts_with("kube_") && !fields.contains("namespace") {
            return;
        }
        let is_word = |part: &[u8]| {
            part.iter().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9'))
                && part.len() <= if part.iter().any(u8::is_ascii_digit) { SUFFIX_BYTES_MAX } else { WORD_BYTES_MAX }
        };
        for (n, name) in fields.names().enumerate() {
            if matches!(name, b"secret" | b"tls_secret" | b"image_pull_secret")
                && !self.names.adds(name)
                && let Some(value) = fields.nth_text(n)
                && value.split(|byte| b"-.".contains(byte)).all(is_word)
                && self.cuts(name, value).is_empty()
            {
                edits.remove(&n);
            }
        }
    }

    fn arguments(&self, fields: &RecordBuilder, arguments: impl Iterator<Item = usize>, edits: &mut Edits) {
        let mut sequence = Sequence::default();
        for (n, value) in arguments.filter_map(|n| Some((n, fields.nth(n)?))) {
            let edit = self.next_item(&mut sequence, &value, edits.remove(&n));
            edits.extend(edit.map(|edit| (n, edit)));
        }
    }
}

/// A name that somebody has chosen looks like a passphrase, so only known words count.
fn names_key_or_operation(value: &[u8]) -> bool {
    let words = || value.split(|byte| b"-_:".contains(byte));
    words().any(|word| is_one_of(word, KEY_PURPOSES))
        && words().all(|word| is_one_of(word, KEY_PURPOSES) || is_one_of(word, KEY_NOUNS))
}

/// Digits that one field declares to be an id are no card number in the text of another, unless that speaks of cards.
pub(super) fn spare_ids(fields: &RecordBuilder, edits: &mut Edits) {
    let ids: LazyCell<BTreeSet<Vec<u8>>, _> = LazyCell::new(|| {
        let values = fields.iter().map(|(name, value)| (name.as_bytes(), text(&value).to_vec()));
        let is_id = |name, value: &[u8]| card::whole(value).is_some_and(|cut| card::is_named_as_id(&cut, name, value));
        values.filter(|(name, value)| is_id(name, value)).map(|(_, value)| value).collect()
    });
    edits.retain(|n, edit| {
        let (Edit::Cuts(cuts), Some(text)) = (edit, fields.nth_text(*n)) else { return true };
        let is_id =
            |cut: &Cut| cut.kind == Kind::Card && cut.span().len() < text.len() && ids.contains(&text[cut.span()]);
        if cuts.iter().any(is_id)
            && !card::is_mentioned(text)
            && !fields.names().nth(*n).is_some_and(card::is_mentioned)
        {
            cuts.retain(|cut| !is_id(cut));
        }
        !cuts.is_empty()
    });
}

/// Returns the edit that a clue implies for a sibling. `key` is relative to the clue's parent.
fn sibling_edit(clue: Clue, label: &[u8], key: &[u8], value: &[u8]) -> Option<Edit> {
    match clue {
        Clue::Label(name_class) => {
            // OTLP and others wrap a value: `value.stringValue`.
            let labelled = if key.contains(&b'.') {
                key.starts_with(b"value.") && is_value_key(last_word(key))
            } else {
                is_labelled_by(key, label)
            };
            (labelled && is_secret(name_class, value, ValueContext::Field))
                .then(|| Edit::whole(value, Kind::Named, "sibling"))?
        }
        Clue::KubernetesSecret if key.starts_with(b"data.") || key.starts_with(b"stringData.") => {
            Edit::whole(value, Kind::Named, "kubernetes secret")
        }
        Clue::AwsKeyId => {
            aws::secret_key_at(value, 0).filter(|cut| cut.end == value.len()).map(|cut| Edit::Cuts(vec![cut]))
        }
        Clue::JsonWebKey if private_key::is_private_member(key) => Edit::whole(value, Kind::PrivateKey, "jwk"),
        Clue::KubernetesSecret | Clue::JsonWebKey | Clue::Program | Clue::Encoded => None,
    }
}
