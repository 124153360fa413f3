//! Keys for DNS updates.

/// The algorithms of `[[dns.key]]`.
const ALGORITHMS: [&str; 6] =
    ["hmac-md5", "hmac-sha1", "hmac-sha224", "hmac-sha256", "hmac-sha384", "hmac-sha512"];
/// The end of the full name of HMAC-MD5 (RFC 8945 section 6).
const MD5_SUFFIX: &str = ".sig-alg.reg.int";

/// The advice for a key that cannot be imported.
pub(crate) const NEW_KEY: &str = "The TSIG key is missing or incomplete, or uses an unsupported \
    algorithm. Create a new key with `tsig-keygen -a hmac-sha256`, configure it on the DNS \
    server, and add it as a [[dns.key]]. Then add a [[dns.zone]] for each zone that uses the key.";

/// Returns the name of an algorithm such as `HMAC-SHA256` in network.toml.
pub(crate) fn algorithm(name: &str) -> Option<&'static str> {
    let name = name.trim_end_matches('.').to_ascii_lowercase();
    let name = name.strip_suffix(MD5_SUFFIX).unwrap_or(&name);
    ALGORITHMS.into_iter().find(|known| *known == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn algorithms_are_known_by_all_their_names() {
        let check = |name: &str, expected: Option<&str>| assert_eq!(algorithm(name), expected);
        check("HMAC-MD5", Some("hmac-md5"));
        check("HMAC-MD5.SIG-ALG.REG.INT.", Some("hmac-md5"));
        check("hmac-sha224", Some("hmac-sha224"));
        check("hmac-md4", None);
    }
}
