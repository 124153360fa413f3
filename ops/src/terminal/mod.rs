//! Input and output of commands: tables, progress, confirmation and passwords.

pub(crate) mod confirmation;
pub(crate) mod exit_code;
pub(crate) mod output;
pub(crate) mod plural;
pub(crate) mod progress;
pub(crate) mod secret_input;
