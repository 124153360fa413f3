//! Helpers for the bad samples that show that each check can fail.

use anyhow::Result;
use std::fmt::Debug;

use crate::sources::SourceFile;

/// Returns a source tree that consists of one file.
pub(crate) fn one_file(path: &str, text: &str) -> [SourceFile; 1] {
    [(path.to_owned(), text.to_owned())]
}

/// Asserts that a check failed, and that it failed for the intended reason.
#[track_caller]
pub(crate) fn assert_rejected<T: Debug>(result: Result<T>, reason: &str) {
    let message = format!("{:#}", result.expect_err("the check accepted a bad sample"));
    assert!(message.contains(reason), "expected {reason:?}, but the check said: {message}");
}
