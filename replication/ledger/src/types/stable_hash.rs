//! Hashes that are the same on every member and in every release.

/// FNV-1a with 32 bits. Stored keys contain its results, so the function must never change.
pub(crate) fn stable_hash(octets: &[u8]) -> u32 {
    const OFFSET_BASIS: u32 = 0x811c_9dc5;
    const PRIME: u32 = 0x0100_0193;
    octets.iter().fold(OFFSET_BASIS, |hash, octet| (hash ^ u32::from(*octet)).wrapping_mul(PRIME))
}

/// FNV-1a with 64 bits. The same holds for it.
pub fn stable_hash_64(octets: impl IntoIterator<Item = u8>) -> u64 {
    const OFFSET_BASIS: u64 = 0xcbf2_9ce4_8422_2325;
    const PRIME: u64 = 0x0100_0000_01b3;
    let absorb = |hash: u64, octet| (hash ^ u64::from(octet)).wrapping_mul(PRIME);
    octets.into_iter().fold(OFFSET_BASIS, absorb)
}

#[cfg(test)]
mod tests {
    #[test]
    fn it_is_the_published_function() {
        let check = |octets: &[u8], hash: u32| assert_eq!(super::stable_hash(octets), hash);
        check(b"", 0x811c_9dc5);
        check(b"a", 0xe40c_292c);
        check(b"foobar", 0xbf9c_f968);
        assert_eq!(super::stable_hash_64(*b"foobar"), 0x8594_4171_f739_67e8);
    }
}
