//! Witnesses: evidence that a rule may match an event, either a text in a field or the presence of a field.

/// A cheaply testable property of an event.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Witness {
    pub(super) field: Where,
    pub(super) test: WitnessTest,
}

/// The field that a witness refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Where {
    /// The field with this number.
    Field(u32),
    /// Any field.
    Anywhere,
}

/// What a witness tests in its field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum WitnessTest {
    /// The field is present, with any value.
    Present,
    /// A non-empty, case-folded text. The flags anchor it to the start and end of the value.
    Text { text: String, begins: bool, ends: bool },
}

impl WitnessTest {
    /// Creates a test for `text`. Returns `None` for the empty string, which filters nothing.
    pub(super) fn text(text: &str, begins: bool, ends: bool) -> Option<WitnessTest> {
        let text: String = text.chars().map(vigil_query::words::fold).collect();
        (!text.is_empty()).then_some(WitnessTest::Text { text, begins, ends })
    }
}
