//! Stops a change that would take addresses from more clients than its caller expects.

use crate::http::error::ApiError;

/// The most leases that a change may end. `None`: any number.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Brake(pub(crate) Option<u64>);

impl Brake {
    pub(crate) fn check(self, count: u64) -> Result<(), ApiError> {
        match self.0 {
            Some(max) if count > max => Err(ApiError::TooManyLeases { count, max }),
            _ => Ok(()),
        }
    }

    /// Returns the warning of a dry run, which is never refused: its caller wants to see the count.
    pub(crate) fn warning(self, count: u64) -> Option<String> {
        let max = self.0.filter(|max| count > *max)?;
        Some(format!(
            "the change would be refused: {count} leases would be revoked or not renewed, but the \
             limit (`max_leases_ended`) is {max}"
        ))
    }
}
