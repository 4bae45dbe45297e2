//! Tests of reading and writing CSV.

use expect_test::expect;
use proptest::prelude::*;

use super::{read, write};
use crate::tests::Site;
use crate::{Edit, Kind};

const PLAIN: &str = "kind,name,aliases,owner,criticality,tags\n\
    host,db1,\"10.0.0.5, db1.example.org\",Zoë,critical,\"pci, prod\"\n\
    user,anna,,,,\n";

fn errors(text: &str) -> String {
    read(text.as_bytes(), None).errors.iter().map(|(line, problem)| format!("{line}: {problem}\n")).collect()
}

#[test]
fn files_of_spreadsheets_mean_the_same_as_the_plain_one() {
    let utf16 =
        |text: &str| -> Vec<u8> { format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect() };
    let german = "sep=;\r\nInventory;;;\r\n\r\nTags;OWNER;Asset Name;IP address;FQDN;Type;Business criticality;Room;Email\r\n\
        prod|pci; Zoë ;db1;10.0.0.5;db1.example.org;Linux Server;1 - most critical;4\r\n;;;;;;;\r\n;;anna;;;Person;;;\r\n";
    let variants = [
        format!("\u{feff}{}", PLAIN.replace('\n', "\r\n")).into_bytes(),
        PLAIN.replace('\n', "\r").into_bytes(),
        PLAIN.trim_end().as_bytes().to_vec(),
        PLAIN.replace('ë', "e\u{308}").into_bytes(),
        PLAIN.repeat(2).into_bytes(),
        PLAIN.chars().map(|letter| letter as u8).collect(),
        utf16(&german.replace("sep=;", "").replace(';', "\t")),
        german.as_bytes().to_vec(),
    ];
    let plain = read(PLAIN.as_bytes(), None);
    assert_eq!((plain.edits.len(), plain.warnings.len()), (2, 0));
    for variant in variants {
        let table = read(&variant, None);
        assert_eq!((&table.errors, &table.edits), (&vec![], &plain.edits), "{}", String::from_utf8_lossy(&variant));
    }
    assert_eq!(read(german.as_bytes(), None).warnings, ["these columns are ignored: Room"]);
}

#[test]
fn each_error_names_its_line() {
    let text = "Title\r\nname,kind,criticality,aliases\r\n\
        a,host,1,\r\n\r\n\r\nb,toaster,,\r\nc,host,,\"x\r\ny\"\r\n,host,,\r\nC,host,,\r\n\
        d,host,,10.0.0.256\r\ne,host,,10.0.0.1,10.0.0.2\r\nf,host,,\"x\r\ng,host,,\r\n";
    expect![[r#"
        3: `1` is not a criticality; write low, medium, high or critical
        6: `toaster` is not a kind of asset; write host, user or service
        9: the name is empty
        10: host `C` is also on line 7, with other values
        11: `10.0.0.256` is not a valid address or network
        12: the row has more cells than the header; put quotes around a cell that contains ','
        13: a cell begins with a quote, but does not end with one
    "#]]
    .assert_eq(&errors(text));
    for without_name in ["db1,ops\n", "host,db1\nhost,db2\n", "kind,owner\nhost,ops\nhost,dba\n"] {
        assert!(errors(without_name).contains("no header row"), "{without_name}");
    }
    assert!(errors("name,owner\n").contains("no assets"));
    assert!(errors("PK\u{3}\u{4}\u{0}name").contains("save the sheet as CSV"));
}

#[test]
fn a_stray_quote_does_not_swallow_the_rows_up_to_the_next_one() {
    assert!(
        errors("name,notes\na,\nb,\"19 inch rack\nc,\nd,\"spare\"\ne,\n").starts_with("3: a cell begins with a quote")
    );
    assert_eq!(errors("name,notes\na,19\" rack\nb,\"say \"\"b\"\"\" \nc,\"\""), "");
}

#[test]
fn a_host_is_not_known_by_its_user_or_its_subnet() {
    let first = |text: &str| {
        let edit = read(text.as_bytes(), None).edits.remove(0);
        format!("{} {}", edit.kind, edit.aliases.unwrap_or_default().join(" "))
    };
    assert_eq!(first("Hostname,Username,Email,IP,Network\npc1,anna,a@x,10.0.0.5,10.0.0.0/24\n"), "host 10.0.0.5");
    assert_eq!(first("Name,IP,Network\noffice,,10.0.0.0/24\n"), "host 10.0.0.0/24");
    assert_eq!(first("Name,Username,Email\nAnna B,anna,a@x\n"), "user a@x anna");
}

proptest! {
    #[test]
    fn an_export_holds_no_formula_and_is_imported_unchanged(
        name in "[-=+@'\"a-cé,# ]{0,5}[a-c]",
        owner in "[-=+@'\"a-c, ]{0,5}",
        list in prop::collection::vec("[-=+@'\"a-c ]{0,4}", 0..4),
    ) {
        let mut edit = Edit::new(Kind::Service, &name)?;
        edit.set_owner(&owner)?;
        edit.set_criticality("")?;
        edit.set_aliases(list.iter().map(String::as_str))?;
        edit.set_tags(list.iter().map(String::as_str))?;
        let mut site = Site::default();
        site.apply(std::slice::from_ref(&edit), &[], 1);
        let file = write(site.inventory().assets());
        for record in csv::Reader::from_reader(file.as_slice()).records() {
            prop_assert!(record?.iter().all(|cell| !cell.trim_start().starts_with(['=', '+', '-', '@'])));
        }
        prop_assert_eq!(read(&file, None).edits, [edit]);
    }
}

#[test]
fn a_huge_row_is_refused_even_if_it_has_many_lines() {
    for row in [",".repeat(300_000), ",,,,,,,\"\n\"".repeat(30_000)] {
        let table = super::read(format!("name\ndb1\n{row}").as_bytes(), None);
        assert_eq!(table.errors, [(3, super::Problem::RowTooLong)]);
    }
}
