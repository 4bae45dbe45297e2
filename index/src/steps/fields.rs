//! The `fields` pipe: keeps the named columns, in order.

use super::Step;
use crate::view::{View, put_column};

/// `fields a, b*`
pub(crate) struct Select {
    names: Vec<String>,
    /// Whether any name is a prefix pattern.
    has_patterns: bool,
}

impl Select {
    pub(crate) fn new(names: &[String]) -> Select {
        let mut once: Vec<String> = Vec::new();
        names.iter().filter(|name| !names_before(names, name)).for_each(|name| once.push(name.clone()));
        Select { has_patterns: once.iter().any(|name| name.ends_with('*')), names: once }
    }
}

/// Whether the same name occurs earlier in the list.
fn names_before(names: &[String], name: &String) -> bool {
    names.iter().take_while(|other| !std::ptr::eq(*other, name)).any(|other| other == name)
}

impl Step for Select {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        if !self.has_patterns {
            view.keep_named(&self.names);
            return true;
        }
        let mut kept = Vec::new();
        for pattern in &self.names {
            if let Some(column) = view.derived(pattern) {
                put_column(&mut kept, column);
            }
            view.for_each(&mut |name, cell| {
                if is_meant(name, pattern) && !kept.iter().any(|(known, _)| *known == name) {
                    kept.push((name, cell));
                }
            });
        }
        view.keep(kept);
        true
    }
}

/// Whether the column `name` matches `pattern`, an exact name or a prefix followed by `*`.
pub(crate) fn is_meant(name: &str, pattern: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(start) => name.starts_with(start),
        None => name == pattern,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_query::Pipe;

    use crate::steps::testing::{check, names};

    const ROW: &str = r#"{"a":1,"b.x":"two","b.y":3,"c":null}"#;

    #[test]
    fn columns_are_kept_in_the_order_asked_for() {
        let fields = |list: &[&str]| Pipe::Fields(names(list));
        check(&[fields(&["c", "a", "none", "a"])], ROW, expect![[r#"{"c":null,"a":1}"#]]);
        check(&[fields(&["b.*", "a", "b.y"])], ROW, expect![[r#"{"b.x":"two","b.y":3,"a":1}"#]]);
        check(&[fields(&["a", "c"]), fields(&["c", "b.x"])], ROW, expect![[r#"{"c":null}"#]]);
        check(&[fields(&["*"])], ROW, expect![[r#"{"a":1,"b.x":"two","b.y":3,"c":null}"#]]);
    }
}
