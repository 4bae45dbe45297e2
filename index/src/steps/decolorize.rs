//! The `decolorize` pipe: strips terminal control sequences from a text.

use vigil_query::decolorize;

use super::Step;
use super::replace::{Edited, edit};
use crate::view::View;

pub(crate) struct Decolorize(pub(crate) String);

impl Step for Decolorize {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        edit(view, Some(&self.0), |text| decolorize(text).map_or(Edited::Same, Edited::New));
        true
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_query::Pipe;

    use crate::steps::testing::check;

    #[test]
    fn colour_codes_are_removed_and_text_stays() {
        let pipe = [Pipe::Decolorize("t".into())];
        check(&pipe, r#"{"t":"\u001b[1;31mérror\u001b[0m: \u001b[2K\u001b[?25lx"}"#, expect![[r#"{"t":"érror: x"}"#]]);
        check(&pipe, r#"{"t":"a\u001b[1é \u001b["}"#, expect![[r#"{"t":"a\u001b[1é \u001b["}"#]]);
        check(&pipe, r#"{"t":7}"#, expect![[r#"{"t":7}"#]]);
    }
}
