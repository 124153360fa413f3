//! Encrypts the secrets of network.toml for the log, and decrypts them.

use ops_config::{compress, replace_secrets, value};
use replication_ledger::Settings;
use replication_raft::ClusterKey;

/// Encrypts every secret of the settings, and adds their text with encrypted secrets.
pub fn encrypt_secrets(settings: &mut Settings, text: &str, key: &ClusterKey) {
    key.encrypt_settings(settings);
    let encrypted = replace_secrets(text, |secret| {
        let octets = key.encrypt(&place_in_text(secret.number), secret.written.as_bytes());
        Some(format!("\"0x{octets}\""))
    });
    // The settings were read from this text, so it is valid.
    settings.source = compress(&encrypted.unwrap_or_default());
}

/// Returns the text of a configuration as the operator wrote it. `None` if its secrets were
/// encrypted with another key.
pub fn with_secrets(text: &str, key: &ClusterKey) -> Option<String> {
    replace_secrets(text, |secret| {
        let encrypted = value::identifier(secret.written.trim_matches('"')).ok()?;
        let written = key.decrypt(&place_in_text(secret.number), &encrypted)?;
        String::from_utf8(written.to_vec()).ok()
    })
}

fn place_in_text(number: usize) -> Vec<u8> {
    format!("network.toml {number}").into_bytes()
}
