//! Inputs that once broke a property.

use vigil_ingest::scrub::Scrubber;

use crate::{TARGETS, seeds};

fn run(name: &str, input: impl AsRef<[u8]>) {
    TARGETS.iter().find(|target| target.name == name).expect("the target exists").run(input.as_ref());
}

#[test]
fn every_target_has_seeds_and_takes_an_empty_input() {
    for target in TARGETS {
        assert!(seeds::of(target).is_ok_and(|seeds| !seeds.is_empty()), "{}", target.name);
        target.run(b"");
    }
}

#[test]
fn a_document_with_a_long_key_is_written_as_valid_yaml() {
    for length in 1_020..1_030 {
        for value in ["1", "[1, 2]", "{a: 1, b: [2]}", r#""a\nb\n""#] {
            run("document", format!("? {}\n: {value}", "k".repeat(length)));
        }
    }
}

#[test]
fn a_template_may_name_a_dotted_filter_or_test_that_never_runs() {
    run("jinja_template", "{% if m.b %}{{ n|a.b }}{{ n|a.b(1) is c.d }}{% endif %}text");
}

#[test]
fn an_apostrophe_does_not_end_a_passphrase() {
    let scrubber = Scrubber::usual();
    for word in ["horse's", "horse's1", "rock'n'roll"] {
        assert_eq!(scrubber.text(&format!("password=correct {word} battery")), "password=***REDACTED***");
    }
}

#[test]
fn a_template_ends_a_number_where_the_library_does() {
    for number in ["1.. fn", "1 . a", "'a'. b", "1.a", "1. if n", "1.e1", "1.5e_-1", "[l].0.1"] {
        run("jinja_template", format!("{{{{ {number} }}}}"));
    }
}
