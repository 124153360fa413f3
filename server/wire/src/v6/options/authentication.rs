//! Option 11 with the Reconfiguration Key Authentication Protocol (RFC 9915 section 20.4).

use super::OptionCode;
use crate::v6::Writer;
use hmac::{Hmac, KeyInit, Mac};
use md5::Md5;

/// The key that a client gets in a Reply, and with which it checks a Reconfigure.
pub type ReconfigureKey = [u8; 16];

/// Protocol 3, the algorithm HMAC-MD5, and a counter against replays.
const METHOD: [u8; 3] = [3, 1, 0];
const TYPE_KEY: u8 = 1;
const TYPE_DIGEST: u8 = 2;

/// Returns the key of one client. It tells nothing about the secret, or about other clients' keys.
pub fn derive_key(secret: &[u8], client: &[u8]) -> ReconfigureKey {
    hmac_md5(secret, client)
}

fn hmac_md5(key: &[u8], octets: &[u8]) -> [u8; 16] {
    let hmac = Hmac::<Md5>::new_from_slice(key).expect("HMAC takes keys of any length");
    hmac.chain_update(octets).finalize().into_bytes().into()
}

impl Writer<'_> {
    /// Appends the option that gives the client its key.
    pub fn reconfigure_key(&mut self, replay: u64, key: &ReconfigureKey) {
        self.authentication(replay, TYPE_KEY, key);
    }

    /// Appends what `message` writes, and an option with the digest of both [V-48].
    pub fn signed(&mut self, replay: u64, key: &ReconfigureKey, message: impl FnOnce(&mut Self)) {
        let start = self.position();
        message(self);
        self.authentication(replay, TYPE_DIGEST, &[0; 16]);
        let signed = self.written_since(start);
        let digest = hmac_md5(key, signed);
        let digest_at = signed.len() - digest.len();
        signed[digest_at..].copy_from_slice(&digest);
    }

    fn authentication(&mut self, replay: u64, value_type: u8, value: &[u8; 16]) {
        self.nested(OptionCode::AUTHENTICATION, |option| {
            option.octets(&METHOD);
            option.octets(&replay.to_be_bytes());
            option.octets(&[value_type]);
            option.octets(value);
        });
    }
}
