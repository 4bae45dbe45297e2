//! Bounds the time and memory that compiling regular expressions takes.
//!
//! The library's size limit applies to one expression, and only after it has expanded every class and folded its case. That
//! can take minutes or gigabytes, so the cost is first estimated from the syntax. Its unit is one compiled state.

use std::cell::Cell;
use std::convert::Infallible;

use regex_syntax::ast::{self, Ast, ClassPerl, ClassPerlKind, ClassSetBinaryOp, ClassSetItem, Flag, Flags};

use crate::ast::pattern::{parsed, states};
use crate::limits::{REGEX_BYTES_MAX, REQUEST_REGEX_COST_MAX, RULES_REGEX_COST_MAX};
use crate::{BadPattern, Pattern};

const BYTES_PER_STATE: usize = 170;
/// The cost of the smallest expression.
const BASE_COST: usize = 50;
/// The cost of a class such as `\w` or `\pL`, and of one such as `\d`.
const LARGE_CLASS_COST: usize = 400;
const SMALL_CLASS_COST: usize = 40;
/// The library gives up before it has compiled this many states.
const STATES_MAX: usize = 30_000;
/// Folding the case of this many characters takes as long as compiling a state.
const FOLDED_PER_STATE: usize = 100;
const ALL_CHARACTERS: usize = char::MAX as usize;
/// Expressions of a request that get the largest cache for matching.
const FULL_CACHES: usize = 16;
/// The others get this much, and more for each state.
const SMALL_CACHE_BYTES: usize = 64 * 1024;

thread_local! {
    /// A request or a rule passes through many parsers, which have no state in common.
    static IN_FORCE: Cell<Option<RegexBudget>> = const { Cell::new(None) };
}

/// What many regular expressions may cost together.
#[derive(Clone, Copy, Debug)]
pub struct RegexBudget {
    limit: usize,
    spent: usize,
    full_caches: usize,
}

impl RegexBudget {
    /// For all parameters of one request.
    pub fn of_request() -> RegexBudget {
        RegexBudget { limit: REQUEST_REGEX_COST_MAX, spent: 0, full_caches: FULL_CACHES }
    }

    /// For rules that are read together.
    pub fn of_rules() -> RegexBudget {
        RegexBudget { limit: RULES_REGEX_COST_MAX, spent: 0, full_caches: usize::MAX }
    }

    /// Charges every expression that `work` compiles on this thread, instead of an enclosing budget.
    pub fn cover<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let _enclosing = Restore(IN_FORCE.replace(Some(*self)));
        let result = work();
        *self = IN_FORCE.get().unwrap_or(*self);
        result
    }

    /// Returns the fraction that is spent.
    pub fn load(&self) -> f64 {
        self.spent as f64 / self.limit as f64
    }

    /// Estimates the memory of what has been compiled.
    pub fn bytes(&self) -> usize {
        self.spent.min(self.limit) * BYTES_PER_STATE
    }
}

/// Puts a budget back in force, also after a panic.
struct Restore(Option<RegexBudget>);

impl Drop for Restore {
    fn drop(&mut self) {
        IN_FORCE.set(self.0);
    }
}

/// Must precede the compilation of a user's expression, as it does in [`crate::Pattern::new`]. Returns the bytes that its
/// cache for matching may take.
pub fn charge_regex(text: &str) -> Result<usize, BadPattern> {
    let too_large = |message: &str| BadPattern { message: message.to_owned(), span: 0..text.len(), is_too_large: true };
    let budget = IN_FORCE.get();
    if budget.is_some_and(|budget| budget.spent > budget.limit) {
        return Err(too_large("the regular expressions are too large together; use fewer or simpler ones"));
    }
    let of_syntax = syntax_cost(text);
    if of_syntax > REQUEST_REGEX_COST_MAX {
        return Err(too_large("a regular expression that is too long, or has too many Unicode classes"));
    }
    let states = parsed(text).map(|tree| states(&tree).min(STATES_MAX));
    let Some(budget) = budget else { return states.map(|_| REGEX_BYTES_MAX) };
    // An invalid one has taken its time too.
    let spent = budget.spent + BASE_COST + states.as_ref().map_or(of_syntax, |states| of_syntax.max(*states));
    IN_FORCE.set(Some(RegexBudget { spent, full_caches: budget.full_caches.saturating_sub(1), ..budget }));
    let small_cache = REGEX_BYTES_MAX.min(SMALL_CACHE_BYTES + states? * BYTES_PER_STATE);
    Ok(if budget.full_caches > 0 { REGEX_BYTES_MAX } else { small_cache })
}

/// Compiles an expression only to validate it. A valid one is free, since the caller then pays for its anchored form.
pub(crate) fn validate_alone(compile: impl FnOnce() -> Result<Pattern, BadPattern>) -> Result<Pattern, BadPattern> {
    let before = IN_FORCE.get();
    compile().inspect(|_| IN_FORCE.set(before))
}

fn syntax_cost(text: &str) -> usize {
    let of_length = text.len() / 2;
    if of_length > REQUEST_REGEX_COST_MAX {
        return of_length;
    }
    let Ok(tree) = ast::parse::Parser::new().parse(text) else { return of_length };
    let Ok(of_classes) = ast::visit(&tree, Classes::default());
    of_length + of_classes
}

/// Adds up the cost of the classes in an expression.
#[derive(Default)]
struct Classes {
    cost: usize,
    /// Whether the flag `i` has been seen.
    folds_case: bool,
}

impl Classes {
    fn note_flags(&mut self, flags: &Flags) {
        self.folds_case |= flags.flag_state(Flag::CaseInsensitive) == Some(true);
    }

    fn add_perl(&mut self, class: &ClassPerl) {
        self.cost += if class.kind == ClassPerlKind::Word { LARGE_CLASS_COST } else { SMALL_CLASS_COST };
    }

    fn add_unicode(&mut self) {
        self.cost += LARGE_CLASS_COST;
        self.add_folding(ALL_CHARACTERS);
    }

    fn add_folding(&mut self, characters: usize) {
        if self.folds_case {
            self.cost += characters / FOLDED_PER_STATE;
        }
    }
}

impl ast::Visitor for Classes {
    type Output = usize;
    type Err = Infallible;

    fn finish(self) -> Result<usize, Infallible> {
        Ok(self.cost)
    }

    fn visit_pre(&mut self, node: &Ast) -> Result<(), Infallible> {
        match node {
            Ast::Flags(set) => self.note_flags(&set.flags),
            Ast::Group(group) => group.flags().into_iter().for_each(|flags| self.note_flags(flags)),
            Ast::ClassPerl(class) => self.add_perl(class),
            Ast::ClassUnicode(_) => self.add_unicode(),
            _ => {}
        }
        Ok(())
    }

    /// What stands in brackets is folded character by character.
    fn visit_class_set_item_pre(&mut self, item: &ClassSetItem) -> Result<(), Infallible> {
        match item {
            ClassSetItem::Range(range) => self.add_folding(range.end.c as usize - range.start.c as usize),
            ClassSetItem::Unicode(_) => self.add_unicode(),
            ClassSetItem::Perl(class) => {
                self.add_perl(class);
                self.add_folding(if class.negated { ALL_CHARACTERS } else { 0 });
            }
            ClassSetItem::Ascii(class) if class.negated => self.add_folding(ALL_CHARACTERS),
            ClassSetItem::Bracketed(_) => self.add_folding(ALL_CHARACTERS),
            _ => {}
        }
        Ok(())
    }

    fn visit_class_set_binary_op_pre(&mut self, _: &ClassSetBinaryOp) -> Result<(), Infallible> {
        self.add_folding(ALL_CHARACTERS);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn costly_classes_are_refused_before_they_are_expanded() {
        for class in [r"\W", r"(?i)\p{Any}", r"(?i:[\s\S])", r"(?i)[\x00-\x{10ffff}]", r"(?i)[a[^b]]"] {
            assert!(Pattern::new(&class.repeat(2)).is_ok(), "{class}");
            assert!(Pattern::new(&class.repeat(1_000)).unwrap_err().message.contains("Unicode classes"), "{class}");
        }
    }

    #[test]
    fn a_budget_covers_several_calls_and_nothing_outside_them() {
        let mut budget = RegexBudget::of_request();
        let fitting = (0..1_000).take_while(|_| budget.cover(|| charge_regex(r"\pL{18}")).is_ok()).count();
        assert!((40..60).contains(&fitting), "{fitting}");
        assert!(budget.cover(|| Pattern::built_in("a")).is_ok());
        assert!(Pattern::new("a").is_ok());
    }

    #[test]
    fn an_anchored_expression_is_charged_once() {
        let spent = |compile: fn(&str) -> bool| {
            let mut budget = RegexBudget::of_request();
            assert!(budget.cover(|| compile("a{500}")));
            budget.spent
        };
        let plain = spent(|text| Pattern::new(text).is_ok());
        let once = plain..plain + BASE_COST;
        assert!(once.contains(&spent(|text| Pattern::whole(text).is_ok())));
        assert!(once.contains(&spent(|text| crate::logql::Whole::new(text).is_ok())));
        assert!(once.contains(&spent(|text| crate::logql::Whole::with_ascii_classes(text).is_ok())));
    }
}
