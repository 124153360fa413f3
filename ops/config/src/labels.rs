//! Labels, which put subnets and hosts into groups.

use crate::limits::{LABEL_LEN_MAX, LABELS_MAX};

/// Checks a label.
///
/// # Errors
/// How to write one.
pub fn check(label: &str) -> Result<(), String> {
    let is_good = |c: char| c.is_ascii_alphanumeric() || "-_.:".contains(c);
    let begins_well = label.starts_with(|c: char| c.is_ascii_alphanumeric());
    if begins_well && label.len() <= LABEL_LEN_MAX && label.chars().all(is_good) {
        return Ok(());
    }
    let shown: String = label.chars().take(LABEL_LEN_MAX).flat_map(char::escape_debug).collect();
    Err(format!(
        "`{shown}` is not a valid label; use 1 to {LABEL_LEN_MAX} letters, digits or the \
         characters `-_.:`, starting with a letter or a digit"
    ))
}

/// Checks the labels of one subnet or host.
pub(crate) fn check_all(labels: &[String]) -> Result<(), String> {
    if labels.len() > LABELS_MAX {
        return Err(format!("{} labels are listed; the limit is {LABELS_MAX}", labels.len()));
    }
    labels.iter().enumerate().try_for_each(|(position, label)| {
        check(label)?;
        match labels[..position].contains(label) {
            true => Err(format!("`{label}` is listed twice; remove the duplicate")),
            false => Ok(()),
        }
    })
}
