//! The `delete` pipe: removes the named columns.

use super::{Step, is_meant};
use crate::view::View;

/// `delete a, b*`
pub(crate) struct Delete(pub(crate) Vec<String>);

impl Step for Delete {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        for pattern in &self.0 {
            if pattern.ends_with('*') {
                let mut names = Vec::new();
                view.for_each(&mut |name, _| names.extend(is_meant(name, pattern).then_some(name)));
                names.into_iter().for_each(|name| view.remove(name));
            } else {
                view.remove(pattern);
            }
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_query::Pipe;

    use crate::steps::testing::{check, names, pairs};

    const ROW: &str = r#"{"a":1,"b.x":"two","b.y":3,"c":null}"#;

    #[test]
    fn deleted_columns_are_recreated_at_the_end() {
        check(&[Pipe::Delete(names(&["b*", "none"]))], ROW, expect![[r#"{"a":1,"c":null}"#]]);
        let back = [Pipe::Delete(names(&["a"])), Pipe::Copy(pairs(&[("c", "a")]))];
        check(&back, ROW, expect![[r#"{"b.x":"two","b.y":3,"c":null,"a":null}"#]]);
    }
}
