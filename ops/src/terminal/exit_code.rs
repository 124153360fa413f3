//! `--exit-code`: tells a script whether a command has changed anything.

use anyhow::Result;
use clap::Args;

/// Ends a successful command with [`Changed::STATUS`], and without a message.
#[derive(Debug, thiserror::Error)]
#[error("the command made a change, or a dry run found a change to make")]
pub(crate) struct Changed;

impl Changed {
    /// 1 is a failure, and 2 wrong usage.
    pub(crate) const STATUS: u8 = 3;
}

#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct ExitCodeArgument {
    /// Exit with status 3 instead of 0 if the command changes anything (or would change anything,
    /// in a dry run)
    #[arg(long)]
    exit_code: bool,
}

impl ExitCodeArgument {
    /// Returns the result of a command that has succeeded.
    pub(crate) fn conclude(self, is_changed: bool) -> Result<()> {
        if self.exit_code && is_changed { Err(Changed.into()) } else { Ok(()) }
    }
}
