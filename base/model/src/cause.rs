//! An error of another crate, kept as the cause of one's own.

use std::error::Error;
use std::fmt;
use std::sync::Arc;

/// An error whose type the receiver cannot name, such as that of a trait's implementor. Unlike most errors of
/// libraries it can be cloned and compared, so the error that contains it can be too. Equal messages make causes equal.
#[derive(Clone, Debug)]
pub struct Cause(Arc<dyn Error + Send + Sync>);

impl Cause {
    /// Wraps an error. Its message and its own source stay as they are.
    pub fn new(error: impl Into<Box<dyn Error + Send + Sync>>) -> Cause {
        Cause(Arc::from(error.into()))
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Error for Cause {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.0.source()
    }
}

impl PartialEq for Cause {
    fn eq(&self, other: &Cause) -> bool {
        self.to_string() == other.to_string()
    }
}

impl Eq for Cause {}
