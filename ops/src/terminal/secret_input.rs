//! Reads secrets for commands. No secret is an argument, because every user of a machine can list
//! the arguments of all processes.

use anyhow::{Context, Result, bail};
use std::io::{self, IsTerminal};
use std::path::Path;

/// Reads a secret from the terminal without showing it, or from standard input.
pub(crate) fn from_stdin(name: &str) -> Result<String> {
    let text = match io::stdin().is_terminal() {
        true => rpassword::prompt_password(format!("{name}: ")),
        false => ops_config::input::read_stdin(),
    };
    let text = text.with_context(|| format!("cannot read the {name}"))?;
    not_empty(&text).with_context(|| format!("no {name} was provided on standard input"))
}

/// Reads a password from a file, or from the terminal. `argument` names the file.
pub(crate) fn password(argument: &str, file: Option<&Path>) -> Result<String> {
    if let Some(path) = file {
        let text = ops_config::input::read_secret(path)
            .with_context(|| format!("{argument}: cannot read {}", path.display()))?;
        return not_empty(&text)
            .with_context(|| format!("{argument}: {} is empty", path.display()));
    }
    if !io::stdin().is_terminal() {
        bail!(
            "cannot ask for the password without a terminal; specify a password file with \
             {argument}"
        );
    }
    let text = rpassword::prompt_password("password: ").context("cannot read the password")?;
    not_empty(&text).context("the password is empty")
}

/// Does the same as [`password`]. On the terminal it must be typed twice.
pub(crate) fn new_password(argument: &str, file: Option<&Path>) -> Result<String> {
    let password = self::password(argument, file)?;
    if file.is_none() {
        let again = rpassword::prompt_password("repeat the password: ");
        if again.context("cannot read the password")? != password {
            bail!("the passwords do not match; nothing was written");
        }
    }
    Ok(password)
}

fn not_empty(text: &str) -> Option<String> {
    let text = text.trim_end_matches(['\r', '\n']);
    Some(text.to_owned()).filter(|text| !text.is_empty())
}
