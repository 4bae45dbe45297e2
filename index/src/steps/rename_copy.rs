//! The `rename` and `copy` pipes: give columns other names.

use super::Step;
use crate::view::View;

/// `rename a as b`. All renames apply at once, so two columns can be swapped. A missing source column leaves its target
/// unchanged.
pub(crate) struct Rename(pub(crate) Vec<(String, String)>);

impl Step for Rename {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        let pairs = expanded(&self.0, view).into_iter().filter(|(old, new)| old != new);
        let there: Vec<_> = pairs.filter_map(|(old, new)| Some((old, new, view.get(old)?))).collect();
        there.iter().for_each(|(old, ..)| view.remove(old));
        there.into_iter().for_each(|(_, new, cell)| view.set(new, cell));
        true
    }
}

/// `copy a as b`. All copies apply at once, so two columns can be swapped. A missing source column leaves its target
/// unchanged.
pub(crate) struct Copy(pub(crate) Vec<(String, String)>);

impl Step for Copy {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        let pairs = expanded(&self.0, view);
        let copies: Vec<_> = pairs.into_iter().filter_map(|(from, into)| Some((into, view.get(from)?))).collect();
        copies.into_iter().for_each(|(into, cell)| view.set(into, cell));
        true
    }
}

/// Returns the old and new names, with `a* as b*` expanded for the columns of this row.
fn expanded<'a>(pairs: &'a [(String, String)], view: &View<'a>) -> Vec<(&'a str, &'a str)> {
    let mut names = Vec::with_capacity(pairs.len());
    for (old, new) in pairs {
        match (old.strip_suffix('*'), new.strip_suffix('*')) {
            (Some(old), Some(new)) => view.for_each(&mut |name, _| {
                names.extend(name.strip_prefix(old).map(|rest| (name, view.scratch().text(&format!("{new}{rest}")))));
            }),
            _ => names.push((old.as_str(), new.as_str())),
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_query::Pipe;

    use crate::steps::testing::{check, pairs};

    const ROW: &str = r#"{"a":1,"b.x":"two","b.y":3,"c":null}"#;

    #[test]
    fn names_change_and_copies_are_made_at_once() {
        let rename = Pipe::Rename(pairs(&[("a", "b.y"), ("b.y", "z"), ("none", "c"), ("c", "c")]));
        check(&[rename], ROW, expect![[r#"{"b.x":"two","c":null,"b.y":1,"z":3}"#]]);
        let swap = Pipe::Rename(pairs(&[("a", "b.y"), ("b.y", "a")]));
        check(&[swap], ROW, expect![[r#"{"b.x":"two","c":null,"b.y":1,"a":3}"#]]);
        check(
            &[Pipe::Copy(pairs(&[("a", "b.x"), ("b.x", "n")]))],
            ROW,
            expect![[r#"{"a":1,"b.x":1,"b.y":3,"c":null,"n":"two"}"#]],
        );
        let swap = Pipe::Copy(pairs(&[("a", "b.y"), ("b.y", "a")]));
        check(&[swap], ROW, expect![[r#"{"a":3,"b.x":"two","b.y":1,"c":null}"#]]);
        let chain = Pipe::Copy(pairs(&[("a", "new"), ("new", "newer")]));
        check(&[chain], ROW, expect![[r#"{"a":1,"b.x":"two","b.y":3,"c":null,"new":1}"#]]);
    }
}
