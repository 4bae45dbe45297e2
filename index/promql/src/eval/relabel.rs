//! `label_replace` and `label_join`.

use vigil_query::series::{Steps, replace_in, set_label};

use super::{Evaluator, Result, Sink};
use crate::ast::{Expr, ExprKind};
use crate::labels::{DROPS_NAME, value_of};
use crate::limits::LABEL_BYTES_MAX;
use crate::{EvalErrorKind, LabelSet, METRIC_NAME};

impl Evaluator<'_> {
    pub(super) fn label_replace(&self, arguments: &[Expr], steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let [inner, target, replacement, source, regex] = arguments else { unreachable!("arguments are counted") };
        let ExprKind::Regex(regex) = &*regex.kind else { unreachable!("the parser has compiled this argument") };
        let replacement = replacement.text();
        let reference_count = replacement.matches('$').count();
        self.relabel(inner, target.text(), steps, sink, &|labels| {
            check_length(replacement.len() + reference_count * value_of(labels, source.text()).len())?;
            Ok(replace_in(labels, target.text(), replacement, source.text(), regex.pattern().regex()))
        })
    }

    pub(super) fn label_join(&self, arguments: &[Expr], steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let [inner, target, separator, sources @ ..] = arguments else { unreachable!("arguments are counted") };
        self.relabel(inner, target.text(), steps, sink, &|labels| {
            let parts: Vec<&str> = sources.iter().map(|source| value_of(labels, source.text())).collect();
            check_length(parts.iter().map(|part| part.len() + separator.text().len()).sum())?;
            let joined = parts.join(separator.text());
            set_label(labels, target.text(), joined);
            Ok(true)
        })
    }

    /// Streams `inner` after `change` has had the labels of each series. It returns whether it has set `target`.
    fn relabel(
        &self,
        inner: &Expr,
        target: &str,
        steps: &Steps,
        sink: Sink<'_>,
        change: &dyn Fn(&mut LabelSet) -> Result<bool>,
    ) -> Result<()> {
        let mut vector = self.vector(inner, steps)?;
        for series in &mut vector.series {
            let is_set = change(&mut series.labels)?;
            if is_set && target == METRIC_NAME {
                series.labels.remove(DROPS_NAME);
            }
            vector.reservation.grow(target.len() + value_of(&series.labels, target).len())?;
        }
        vector.merged()?.emit(sink)
    }
}

fn check_length(bytes: usize) -> Result<()> {
    if bytes <= LABEL_BYTES_MAX { Ok(()) } else { Err(EvalErrorKind::LabelTooLong.into()) }
}
