//! Finds the header of a table, and what its columns mean.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::Kind;
use crate::asset::{folded, quoted};
use crate::limits::TITLE_LINES_MAX;

const SEPARATORS: [u8; 4] = *b",;\t|";

// The names of each column, best first and as `folded` returns them.
const NAME: [&str; 9] =
    ["name", "assetname", "asset", "ciname", "hostname", "host", "username", "servicename", "service"];
const KIND: [&str; 6] = ["kind", "type", "assettype", "class", "ciclass", "sysclassname"];
const OWNER: [&str; 6] = ["owner", "assetowner", "ownedby", "managedby", "supportgroup", "team"];
const CRITICALITY: [&str; 4] = ["criticality", "businesscriticality", "importance", "priority"];
// All of these columns count, the last three only for some rows.
const ALIASES: [&str; 2] = ["aliases", "alias"];
const OF_MACHINES: [&str; 10] =
    ["hostname", "fqdn", "dnsname", "ip", "ips", "ipaddress", "ipaddresses", "ipv4", "ipv6", "url"];
const OF_USERS: [&str; 3] = ["username", "email", "emailaddress"];
const NETWORKS: [&str; 2] = ["network", "networks"];
const TAGS: [&str; 3] = ["tags", "tag", "labels"];

/// The header row, and the positions of the columns.
pub(super) struct Header {
    /// The number of lines above it.
    pub(super) lines_above: usize,
    pub(super) separator: u8,
    pub(super) titles: Vec<String>,
    pub(super) name: usize,
    pub(super) kind: Option<usize>,
    pub(super) owner: Option<usize>,
    pub(super) criticality: Option<usize>,
    aliases: Vec<usize>,
    of_machines: Vec<usize>,
    of_users: Vec<usize>,
    /// Beside an address, these say where a host is, not what it is.
    pub(super) networks: Vec<usize>,
    pub(super) tags: Vec<usize>,
}

impl Header {
    /// Takes the first line with the most known titles. Returns `None` if that has no column for the name.
    pub(super) fn find(text: &str) -> Option<Header> {
        let lines = text.lines().take(TITLE_LINES_MAX + 1).enumerate();
        let candidates = lines.flat_map(|(above, line)| SEPARATORS.map(|it| (cells(line, it), above, it)));
        let (titles, lines_above, separator) = candidates.min_by_key(|(cells, ..)| Reverse(known_titles(cells)))?;
        // One known title among many cells may be a value, as in the row `host,db1`.
        let is_value = titles.len() > 1 && known_titles(&titles) == 1 && titles.iter().any(|it| is_kind(it));
        if is_value { None } else { Header::of(titles, lines_above, separator) }
    }

    fn of(titles: Vec<String>, lines_above: usize, separator: u8) -> Option<Header> {
        let keys: Vec<String> = titles.iter().map(|title| folded(title)).collect();
        let best = |names: &[&str]| names.iter().find_map(|name| keys.iter().position(|key| key == name));
        let name = best(&NAME)?;
        let all = |names: &[&str]| -> Vec<usize> {
            (0..keys.len()).filter(|column| *column != name && names.contains(&keys[*column].as_str())).collect()
        };
        Some(Header {
            lines_above,
            separator,
            name,
            kind: best(&KIND),
            owner: best(&OWNER),
            criticality: best(&CRITICALITY),
            aliases: all(&ALIASES),
            of_machines: all(&OF_MACHINES),
            of_users: all(&OF_USERS),
            networks: all(&NETWORKS),
            tags: all(&TAGS),
            titles,
        })
    }

    /// Returns the kind of the assets if no column says it.
    pub(super) fn usual_kind(&self) -> Kind {
        match folded(&self.titles[self.name]).as_str() {
            "username" => Kind::User,
            "servicename" | "service" => Kind::Service,
            "name" if self.of_machines.is_empty() && !self.of_users.is_empty() => Kind::User,
            _ => Kind::Host,
        }
    }

    /// Returns the columns with aliases. The user of a laptop is not another name of it.
    pub(super) fn aliases_of(&self, kind: Kind) -> Vec<usize> {
        [&self.aliases[..], if kind == Kind::User { &self.of_users } else { &self.of_machines }].concat()
    }

    /// Returns the titles of the columns that are read for none of these kinds.
    pub(super) fn ignored(&self, kinds: &BTreeSet<Kind>) -> Vec<String> {
        let mut used: Vec<usize> =
            [Some(self.name), self.kind, self.owner, self.criticality].into_iter().flatten().collect();
        used.extend(self.tags.iter().chain(&self.networks));
        used.extend(kinds.iter().flat_map(|kind| self.aliases_of(*kind)));
        let ignored = self.titles.iter().enumerate().filter(|(at, title)| !used.contains(at) && !title.is_empty());
        ignored.map(|(_, title)| quoted(title)).collect()
    }
}

fn cells(line: &str, separator: u8) -> Vec<String> {
    let record = reader(line, separator).into_records().flatten().next().unwrap_or_default();
    record.iter().map(str::to_owned).collect()
}

fn known_titles(cells: &[String]) -> usize {
    let known = [&NAME[..], &KIND, &OWNER, &CRITICALITY, &ALIASES, &OF_MACHINES, &OF_USERS, &NETWORKS, &TAGS].concat();
    cells.iter().filter(|cell| known.contains(&folded(cell).as_str())).count()
}

fn is_kind(cell: &str) -> bool {
    cell.parse::<Kind>().is_ok()
}

pub(super) fn reader(text: &str, separator: u8) -> csv::Reader<&[u8]> {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(separator).has_headers(false).flexible(true).trim(csv::Trim::All);
    builder.from_reader(text.as_bytes())
}
