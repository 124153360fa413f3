//! Asks the operator to confirm the consequences of a command.

use anyhow::{Result, bail};
use std::io::{self, IsTerminal, Write};

/// Prints the consequences of a harmless command. Asks for confirmation only on a terminal and
/// without `--yes`.
pub(crate) fn explain(yes: bool, consequences: &str) -> Result<()> {
    explain_request(yes, consequences, || Ok(()))
}

/// Like [`explain`], and sends a request. If there is no question to ask, the consequences are
/// printed only after the request has been accepted.
pub(crate) fn explain_request<T>(
    yes: bool,
    consequences: &str,
    request: impl FnOnce() -> Result<T>,
) -> Result<T> {
    if will_ask(yes) {
        confirm(yes, consequences)?;
        return request();
    }
    request().inspect(|_| eprintln!("{consequences}"))
}

/// True if [`explain`] asks for confirmation.
pub(crate) fn will_ask(yes: bool) -> bool {
    !yes && io::stdin().is_terminal()
}

/// Prints the consequences and asks for confirmation, unless `--yes` is given.
pub(crate) fn confirm(yes: bool, consequences: &str) -> Result<()> {
    if yes {
        return Ok(());
    }
    if !io::stdin().is_terminal() {
        bail!(
            "cannot ask for confirmation without a terminal; add --yes to proceed:\n{consequences}"
        );
    }
    if !ask(&format!("{consequences}\nContinue?"))? {
        bail!("nothing was changed");
    }
    Ok(())
}

/// Asks a question. Without a terminal, the answer is no.
pub(crate) fn ask(question: &str) -> Result<bool> {
    if !io::stdin().is_terminal() {
        return Ok(false);
    }
    print!("{question} [y/N] ");
    io::stdout().flush()?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}
