//! Maps trigger patterns to recognisers. A match is only a candidate; the recogniser decides.

use super::automaton::{Automaton, ending_number};
use super::finding::Kind;
use super::settings::Switches;
use super::tokens::Shape;
use super::{card, commands, decode, iban, links, named, names};

/// The recogniser that a pattern belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trigger {
    Name,
    Call,
    Login,
    Identified,
    Insert,
    Command,
    ShortOption,
    UserOption,
    PipedPassword,
    /// A Linux audit record, whose arguments may be in hexadecimal.
    Audit,
    Link,
    /// `@`: credentials in a URL, or an e-mail address.
    At,
    Jwt,
    Pem,
    EncodedPem,
    Putty,
    Jwk,
    /// The token shape with this index.
    Token(usize),
    CardGroups,
    CardDigits,
    Ssn,
    SsnLabel,
    Iban,
    /// An escape sequence that may hide a secret.
    Escape,
}

/// Builds the automaton for the enabled recognisers.
pub(crate) fn automaton(switches: &Switches, shapes: &[Shape]) -> Automaton<Trigger> {
    let of = |patterns: &[&str]| patterns.iter().map(|pattern| pattern.as_bytes().to_vec()).collect::<Vec<_>>();
    let table = [
        (Kind::Named, Trigger::Name, names::patterns()),
        (Kind::Named, Trigger::Call, of(named::calls::PATTERNS)),
        (Kind::Named, Trigger::Login, of(&[" login "])),
        (Kind::Named, Trigger::Identified, of(&[" identified "])),
        (Kind::Named, Trigger::Insert, of(&["insert into ", "replace into "])),
        (Kind::Command, Trigger::Command, commands::patterns()),
        (Kind::Command, Trigger::ShortOption, of(&[" -p"])),
        (Kind::Command, Trigger::UserOption, of(&[" -u "])),
        (Kind::Command, Trigger::PipedPassword, of(&[" chpasswd", " sudo -S ", " stdin "])),
        (Kind::Command, Trigger::Audit, of(&[" argc=", " proctitle=", " cmd=", " a0[0"])),
        (Kind::Link, Trigger::Link, of(links::PATTERNS)),
        (Kind::Url, Trigger::At, of(&["@"])),
        (Kind::Email, Trigger::At, of(&["@"])),
        (Kind::Jwt, Trigger::Jwt, of(&["eyJ"])),
        (Kind::PrivateKey, Trigger::Pem, of(&["PRIVATE KEY-"])),
        (Kind::PrivateKey, Trigger::EncodedPem, of(&["LS0tLS1CRUdJT"])),
        (Kind::PrivateKey, Trigger::Putty, of(&["Private-Lines:"])),
        (Kind::PrivateKey, Trigger::Jwk, of(&[" kty "])),
        (Kind::Card, Trigger::CardGroups, of(card::GROUP_PATTERNS)),
        (Kind::Card, Trigger::CardDigits, ending_number("0000000000000")),
        (Kind::Ssn, Trigger::Ssn, ending_number("000-00-0000")),
        (Kind::Ssn, Trigger::SsnLabel, of(&["ssn "])),
        (Kind::Iban, Trigger::Iban, iban::patterns()),
    ];
    let wanted = table.into_iter().filter(|(kind, ..)| switches.wants(kind));
    let fixed = wanted.flat_map(|(_, trigger, patterns)| patterns.into_iter().map(move |pattern| (pattern, trigger)));
    let tokens = shapes.iter().enumerate().map(|(n, shape)| (shape.pattern(), Trigger::Token(n)));
    let escapes = decode::patterns().map(|pattern| (pattern, Trigger::Escape));
    Automaton::new(fixed.chain(tokens).chain(escapes))
}
