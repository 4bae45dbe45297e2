//! Statistics that take their values one at a time, for aggregations and for functions over time.

mod floats;
mod total;

pub(crate) use floats::{Spread, Sum, max, min, quantile, quantile_out_of_range};
pub(crate) use total::Total;
