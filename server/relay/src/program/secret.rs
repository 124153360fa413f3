//! Reads the secret with which leasequeries are authenticated (RFC 3118).

use crate::program::state_dir::octets_of;
use crate::settings::SecretFile;
use anyhow::{Context, Result};
use server_requestor::{Authenticator, Secret, TOKEN_LEN_MAX};
use std::time::{SystemTime, UNIX_EPOCH};

/// Returns what signs queries with the secret in this file.
///
/// # Errors
/// The file cannot be read, or has no secret. The error does not show its content.
pub(crate) fn authenticator(file: &SecretFile) -> Result<Authenticator> {
    let place = format!("leasequery.secret_file: {}", file.path.display());
    let text = ops_config_file::input::read_secret(&file.path).with_context(|| {
        format!("{place}: cannot read the file; check that the service account has read permission")
    })?;
    let secret = parse(&text, file.id).with_context(|| {
        format!("{place}: specify the secret as text, or as 0x followed by pairs of hex digits")
    })?;
    // The counter is higher than in every earlier run, unless the clock was set back.
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Authenticator::new(secret, since.as_nanos() as u64).with_context(|| {
        format!("{place}: an authentication token must not exceed {TOKEN_LEN_MAX} octets")
    })
}

fn parse(text: &str, id: Option<u32>) -> Option<Secret> {
    let text = text.trim_end_matches(['\r', '\n']);
    let octets = text.strip_prefix("0x").map_or_else(|| Some(text.into()), octets_of);
    let key = octets.filter(|octets| !octets.is_empty())?;
    Some(match id {
        Some(id) => Secret::Delayed { id, key },
        None => Secret::Token(key),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_text_or_hexadecimal() {
        assert_eq!(parse("a b\r\n", None), Some(Secret::Token(b"a b".to_vec())));
        assert_eq!(parse("0x00fF\n", Some(7)), Some(Secret::Delayed { id: 7, key: vec![0, 255] }));
        for wrong in ["", "\n", "0x", "0x123", "0xzz"] {
            assert_eq!(parse(wrong, None), None, "{wrong:?}");
        }
    }
}
