//! Compares the arithmetic of keys with the real prefixes.

use super::*;
use proptest::prelude::*;

const VPN: VpnNumber = VpnNumber::GLOBAL;

fn prefix(text: &str) -> Prefix6 {
    text.parse().unwrap()
}

fn salted() -> Spaces {
    Spaces { salt: Salt(7), ..Spaces::default() }
}

#[test]
fn stored_keys_never_change_and_skip_the_numbers_of_vpns() {
    let mut spaces = salted();
    let mut key =
        |text| spaces.add(VPN, prefix(text), |vpn| vpn.0 == 0xffff_fffd).map(LeaseKey::to_bits);
    assert_eq!(key("2001:db8:100:700::/56"), Some(0xffff_fffe_b801_0007));
    assert_eq!(key("2001:db8:1::7"), Some(0xffff_fffc_ba0d_bca5));
    assert_eq!([key("2000::/15"), key("2001:db8::/65")], [None; 2]);
}

#[test]
fn reserved_interface_identifiers_are_never_chosen() {
    let (mut spaces, link) = (salted(), prefix("2001:db8::/64").range());
    for text in ["2001:db8::", "2001:db8::200:5eff:fe00:5213", "2001:db8::fdff:ffff:ffff:fffe"] {
        let reserved = prefix(text);
        let key = spaces.add(VPN, reserved, |_| false).unwrap();
        let chosen = spaces.prefix_in(key, link, block_of(reserved.address) as u64).unwrap();
        assert_ne!(chosen, reserved);
        assert_eq!(spaces.key_of(VPN, chosen), Some(key));
    }
}

proptest! {
    #[test]
    fn a_pool_has_exactly_the_keys_of_its_addresses(
        (start, bits, size) in (1u64 << 32..1 << 40, 28u32..64, any::<u64>()),
        (offset, number, draw) in any::<(u64, u32, u64)>(),
    ) {
        let (mut spaces, size) = (salted(), size >> bits);
        let at = |offset: u64| Ipv6Addr::from_bits(1 << 125 | u128::from(start + offset));
        let pool = Range6 { first: at(0), last: at(size) };
        let key = spaces.add(VPN, Prefix6::single(at(offset % (size + 1))), |_| false).unwrap();
        let keys = spaces.keys_of_pool(VPN, pool, 128);
        let has = |key| keys.iter().any(|range| range.contains(key));
        prop_assert!(has(key));
        for key in [key, LeaseKey::new(key.vpn, number)] {
            let chosen = spaces.prefix_in(key, pool, draw).and_then(|it| spaces.key_of(VPN, it));
            prop_assert_eq!(chosen, has(key).then_some(key));
        }
    }

    #[test]
    fn keys_of_two_lengths_overlap_if_their_prefixes_do(
        (bits, flipped) in (any::<u128>(), 50u32..128),
        lens in prop::array::uniform2(prop_oneof![4 => 16u8..=64, 1 => Just(128)]),
    ) {
        let mut spaces = salted();
        let one = Prefix6::new(bits.into(), lens[0]);
        let other = Prefix6::new((bits ^ 1 << flipped).into(), lens[1]);
        let keys = [one, other].map(|lease| spaces.add(VPN, lease, |_| false).unwrap());
        let foreign = spaces.add(VpnNumber(7), other, |_| false).unwrap();
        let meets = |key| spaces.overlapping(KeyRange::one(keys[0])).any(|it| it.contains(key));
        prop_assert_eq!(meets(keys[1]), one.len != other.len && one.overlaps(&other));
        prop_assert!(!meets(foreign));
        prop_assert_eq!(spaces.prefix_of(keys[0]), Some(one).filter(|it| !it.is_address()));
    }
}
