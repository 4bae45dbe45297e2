//! Tests of merging, erasing and matching, on a model of the store.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use proptest::prelude::*;
use vigil_model::Timestamp;

use crate::limits::{CHANGE_PAGES_MAX, PAGE_BYTES_USUAL};
use crate::{Edit, Inventory, Kind, Outcome, Page, Rewrite, table};

/// A member's view of the store.
#[derive(Clone, Default)]
pub(crate) struct Site {
    name: &'static str,
    written: BTreeMap<String, Vec<u8>>,
    removed: BTreeSet<String>,
}

impl Site {
    fn of(text: &str) -> Site {
        let mut site = Site::default();
        site.import(text, 1);
        site
    }

    fn split(&self) -> (Site, Site) {
        (Site { name: "a", ..self.clone() }, Site { name: "b", ..self.clone() })
    }

    fn current(&self) -> impl Iterator<Item = (&String, &Vec<u8>)> {
        self.written.iter().filter(|(name, _)| !self.removed.contains(*name))
    }

    pub(crate) fn inventory(&self) -> Inventory {
        let page = |bytes: &Vec<u8>| Arc::new(Page::decode(bytes).expect("a page"));
        Inventory::new(self.current().map(|(name, bytes)| (name.clone(), page(bytes))).collect())
    }

    fn store(&mut self, rewrite: Rewrite) {
        for page in rewrite.pages {
            self.written.insert(format!("{}{}", self.name, self.written.len()), page);
        }
        self.removed.extend(rewrite.replaced);
    }

    pub(crate) fn apply(&mut self, edits: &[Edit], deletions: &[(Kind, String)], at: i64) {
        let plan = self.inventory().plan(edits, deletions, Timestamp::from_millis(at)).expect("it is small");
        self.store(plan.rewrite);
    }

    fn import(&mut self, text: &str, at: i64) {
        let table = table::read(text.as_bytes(), None);
        assert_eq!(table.errors, []);
        self.apply(&table.edits, &[], at);
    }

    fn receive(&mut self, other: &Site) {
        self.written.extend(other.written.clone());
        self.removed.extend(other.removed.clone());
    }

    fn renew(&mut self) {
        let inventory = self.inventory();
        self.store(inventory.renewal(&inventory.outdated_pages()));
    }

    fn rows(&self) -> Vec<String> {
        let file = String::from_utf8(table::write(self.inventory().assets())).expect("text");
        file.lines().skip(1).map(str::to_owned).collect()
    }

    fn holds(&self, text: &str) -> bool {
        self.current().any(|(_, bytes)| String::from_utf8_lossy(bytes).to_lowercase().contains(text))
    }
}

#[test]
fn edits_on_both_sides_of_a_partition_are_merged() {
    let (mut a, mut b) =
        Site::of("name,owner,criticality,tags\ndb1,ops,low,old|prod\nweb1,ops,,\nweb2,ops,,\n").split();
    a.import("name,owner,criticality,tags\ndb1,dba,low,pci|prod\n", 10);
    b.import("name,owner,criticality,tags\nDB1,ops,high,eu|old|prod\n", 20);
    a.import("name,owner\nweb1,later\n", 40);
    b.import("name,owner\nweb1,earlier\n", 30);
    a.apply(&[], &[(Kind::Host, "web2".to_owned())], 50);
    b.import("name,owner\nweb2,edited\nnew,\n", 60);
    a.receive(&b);
    assert_eq!(a.rows(), ["host,db1,,dba,high,\"eu, pci, prod\"", "host,new,,,,", "host,web1,,later,,"]);
}

#[test]
fn an_edit_wins_over_what_its_author_saw_even_with_a_slow_clock() {
    let (mut a, mut b) = Site::of("name,owner\ndb1,ops\n").split();
    a.import("name,owner\ndb1,fast\n", 9_000);
    b.receive(&a);
    a.import("name\nother\n", 9_001);
    b.import("name,owner\ndb1,slow\n", 5);
    b.receive(&a);
    assert_eq!(b.rows()[0], "host,db1,,slow,,");
}

#[test]
fn an_erasure_also_reaches_what_a_member_wrote_while_it_was_cut_off() {
    let text = "kind,name,aliases,owner\nuser,anna,anna@x.example|desk,\nuser,ben,desk,Anna\nhost,db1,,user:anna\n";
    let (mut a, mut b) = Site::of(text).split();
    b.import("kind,name,owner,tags\nuser,anna,,vip\nhost,db2,ANNA@x.example,\n", 10);
    let inventory = a.inventory();
    let traces = inventory.traces_of(&["Anna@x.example".to_owned()]);
    assert_eq!((traces.assets.len(), traces.owned), (1, 2));
    a.store(inventory.erasure(&traces, Timestamp::from_millis(20)));
    assert!(!a.holds("anna"));

    b.receive(&a);
    assert_eq!(b.rows(), ["user,ben,desk,,,", "host,db1,,,,", "host,db2,,,,"]);
    assert!(b.holds("anna"));
    b.renew();
    assert!(!b.holds("anna"));

    b.import("kind,name\nuser,anna\n", 30);
    assert_eq!(b.rows()[0], "user,anna,,,,", "a namesake can be entered later");
}

#[test]
fn an_erasure_extends_to_names_that_only_the_other_side_knew() {
    let (mut a, mut b) = Site::of("name\nweb1\n").split();
    b.import("kind,name,aliases,owner\nuser,anna,anna@x,\nhost,db1,,CORP\\anna\n", 10);
    // A clock that is far ahead affects only the asset that it has changed.
    b.import("name,owner\nweb1,ops\n", 9_000);
    b.import("name,owner\ndb2,anna\n", 11);
    let inventory = a.inventory();
    a.store(inventory.erasure(&inventory.traces_of(&["anna@x".to_owned()]), Timestamp::from_millis(20)));
    let stale = b.clone();
    b.receive(&a);
    b.renew();
    assert!(!b.holds("anna"));

    let mut third = Site { name: "c", ..stale };
    third.import("name,owner\ndb3,anna\n", 12);
    b.receive(&third);
    assert_eq!(b.rows(), ["host,db1,,,,", "host,db2,,,,", "host,db3,,,,", "host,web1,,ops,,"]);
}

#[test]
fn a_large_import_takes_effect_at_once_and_an_edit_then_writes_little() {
    let row = |n: u32| {
        format!("host-{n:06},10.{}.{}.{}|host-{n:06}.dc.example.org,team,prod\n", n >> 16, (n >> 8) & 255, n & 255)
    };
    let text = format!("name,aliases,owner,tags\n{}", (0..100_000).map(row).collect::<String>());
    let site = Site::of(&text);
    assert!(site.written.len() <= CHANGE_PAGES_MAX);
    let inventory = site.inventory();
    assert_eq!(inventory.affected([("instance", "10.1.0.7:9100")])[0].asset.name, "host-065543");

    let edits = table::read(b"name,owner\nhost-000001,other\nhost-000002,team\n", None).edits;
    let plan = inventory.plan(&edits, &[], Timestamp(0)).expect("it is small");
    assert_eq!((plan.count(Outcome::Changed), plan.unchanged, plan.rewrite.replaced.len()), (1, 1, 1));
    assert!(plan.rewrite.pages.iter().all(|page| page.len() < 2 * PAGE_BYTES_USUAL));
}

#[test]
fn labels_name_assets_of_their_kind() {
    let text = "kind,name,aliases,criticality\n\
        host,db1,10.0.0.5|2001:db8::5,high\nhost,office,10.0.0.0/16,low\nhost,web1.example.org,,\nhost,www,,\n\
        host,app.eu.example,,\nhost,app.us.example,,\nhost,db2,10.0.0.6/24,critical\nservice,shop,https://shop.example.org/,critical\nuser,anna,anna@x.example,\n";
    let inventory = Site::of(text).inventory();
    let names = |labels: &[(&str, &str)]| {
        inventory.affected(labels.iter().copied()).into_iter().map(|it| it.asset.name).collect::<Vec<_>>().join(" ")
    };
    for (label, value, expected) in [
        ("host", "DB1", "db1"),
        ("host", "db1.example.org.", "db1"),
        ("host", "web1", "web1.example.org"),
        ("host", "web1.staging.example", ""),
        ("host", "app", ""),
        ("host", "shop", ""),
        ("instance", "db1:9100", "db1"),
        ("instance", "[2001:DB8:0::5]:9100", "db1"),
        ("instance", "https://user@shop.example.org:8443/health?x", "shop"),
        ("instance", "https://www.elsewhere.example/", ""),
        ("source.ip", "::ffff:10.0.0.5", "db1"),
        ("target", "www.elsewhere.example:443", ""),
        ("source.ip", "10.0.0.6", "db2"),
        ("source.ip", "10.0.0.7", "office"),
        ("source.ip", "10.0.3.4", "office"),
        ("source.ip", "10.1.0.5", ""),
        ("job", "shop", "shop"),
        ("TargetUserName", "CORP\\Anna", "anna"),
        ("user.email", "anna@x.example", "anna"),
        ("alertname", "db1", ""),
    ] {
        assert_eq!(names(&[(label, value)]), expected, "{label}={value}");
    }
    assert_eq!(names(&[("host", "db1"), ("instance", "db1:80"), ("user", "anna"), ("job", "shop")]), "shop db1 anna");
}

proptest! {
    /// Stamps follow the order of the steps here, so the last edit that changed a value where it was made must win.
    #[test]
    fn no_edit_is_lost_whenever_sites_exchange_and_renew_pages(
        steps in prop::collection::vec((0usize..2, 0u8..4, 0u8..3, 0u8..3), 1..30),
    ) {
        let mut sites = <[Site; 2]>::from(Site::default().split());
        let mut owners = BTreeMap::new();
        for (at, (site, action, host, value)) in (1..).zip(steps) {
            let name = format!("h{host}");
            let owner = format!("o{value}");
            match action {
                0 => sites[site].receive(&sites[1 - site].clone()),
                1 => sites[site].renew(),
                _ if sites[site].inventory().get(Kind::Host, &name).is_some_and(|it| it.owner == owner) => {}
                _ => {
                    sites[site].import(&format!("name,owner\n{name},{owner}\n"), at);
                    owners.insert(name, owner);
                }
            }
        }
        let [mut a, b] = sites;
        a.receive(&b);
        let expected: Vec<String> = owners.iter().map(|(name, owner)| format!("host,{name},,{owner},,")).collect();
        prop_assert_eq!(&a.rows(), &expected);
        a.renew();
        prop_assert_eq!(a.rows(), expected);
        prop_assert_eq!(a.inventory().outdated_pages(), Vec::<String>::new());
    }
}
