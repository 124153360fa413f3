//! The rules for IPv6 packets of subscribers. `rules6.nft` lists them.
//!
//! Each prefix length in use has a hash set, and rules that mask an address before they look it up.
//! One set of intervals would do the same, but the kernel fills it far more slowly.

use super::prefix::mask;
use crate::instruction::Instruction::{
    Accept, Count, Equals, Field, Goto, In, Jump, Mask, NotIn, Property,
};
use crate::instruction::{Instruction, PacketHeader, Property as Of, Register};
use crate::rules::{
    self, BUDGET, DHCP_TO, ETHERNET_TYPE, FIRST_CHAIN, IS_ETHERNET, IS_UDP, LEARN, OWN, REPORTED,
    Rule, Set, TAKEN, TRUSTED, TYPE_INTERFACE, UDP_DESTINATION, VLANS, rule,
};
use crate::{GuardedInterface, InterfaceName, Vlan};
use std::net::Ipv6Addr;
use std::sync::LazyLock;

/// The settings of a guard for IPv6.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ruleset6 {
    /// The access interfaces.
    pub interfaces: Vec<GuardedInterface>,
    /// The VLANs whose frames pass their parent.
    pub vlans: Vec<Vlan>,
    /// The addresses of this machine on each interface. No subscriber may claim them.
    pub own: Vec<(InterfaceName, Ipv6Addr)>,
    /// The /64s in which hosts may choose any address that is not leased.
    pub slaac: Vec<(InterfaceName, Ipv6Addr)>,
    /// The DHCPv6 servers. Only relay agents behind trusted interfaces may send DHCPv6 to them.
    pub dhcp_to: Vec<Ipv6Addr>,
    /// The group of [`crate::RefusedSources`].
    pub log_group: u16,
    /// The most permitted sources.
    pub bound_max: u32,
}

/// The counters of refused packets: the sender has no lease for the source, a DHCPv6 or neighbour
/// discovery message is forged, the packet would return to its sender, or it has a foreign VLAN tag.
pub const COUNTERS6: [&str; 5] = ["no_lease", "forged_dhcp", "forged_nd", "looped", "other_frame"];
pub(super) const CHAINS: [&str; 7] =
    [FIRST_CHAIN, "guard_ip6", "guard_target", "guard_link", "loops", "leases", "refuse"];
/// The set of [`Ruleset6::slaac`].
pub(super) const SLAAC: &str = "slaac";

/// The types of keys for `nft`, with their lengths in octets.
const ADDRESS: (u32, u32) = (8, 16);
const ON_INTERFACE: (u32, u32) = (TYPE_INTERFACE << 6 | ADDRESS.0, 32);
const SOURCE: (u32, u32) = (ON_INTERFACE.0 << 6 | 9, 40);

/// The name of the set and the mask for each prefix length.
static LENGTHS: LazyLock<Vec<(String, [u8; 16])>> = LazyLock::new(|| {
    (0..=128).map(|length| (format!("bound{length}"), mask(length).to_be_bytes())).collect()
});

/// Returns the set of the permitted sources with this prefix length.
pub(super) fn bound(length: u8) -> Set {
    set(&LENGTHS[usize::from(length)].0, SOURCE)
}

/// Returns a set without a limit. With one, the kernel would allocate all its buckets at once.
fn set(name: &'static str, (key_type, key_len): (u32, u32)) -> Set {
    Set { name, key_type, key_len, flags: 0, size: 0, timeout_ms: 0 }
}

/// Returns the sets that do not depend on the prefix lengths.
pub(super) fn sets() -> Vec<Set> {
    let shared = rules::sets(0).into_iter().filter_map(|set| match set.name {
        TRUSTED | LEARN | VLANS | BUDGET => Some(set),
        REPORTED => Some(Set { key_type: SOURCE.0, key_len: SOURCE.1, ..set }),
        _ => None,
    });
    let own = [(TAKEN, ADDRESS), (DHCP_TO, ADDRESS), (OWN, ON_INTERFACE), (SLAAC, ON_INTERFACE)];
    shared.chain(own.map(|(name, key)| set(name, key))).collect()
}

const IS_IP6: [Instruction; 2] = [Property(Of::Protocol, 1), Equals(&[0x86, 0xdd])];
const IS_ICMP: [Instruction; 2] = [Property(Of::TransportProtocol, 1), Equals(&[58])];
const ICMP_TYPE: Instruction =
    Field { header: PacketHeader::Transport, offset: 0, len: 1, register: 1 };
const INTERFACE: Instruction = Property(Of::InterfaceName, 1);
const TO_CLIENTS: [Instruction; 2] = [UDP_DESTINATION, Equals(&546_u16.to_be_bytes())];
const TO_SERVERS: [Instruction; 2] = [UDP_DESTINATION, Equals(&547_u16.to_be_bytes())];
const IS_LINK_LOCAL: Instruction = Equals(&(0xfe80_u128 << 112).to_be_bytes());

/// The position of an address in a packet.
#[derive(Clone, Copy)]
struct Address(PacketHeader, u32);

const FROM: Address = Address(PacketHeader::Network, 8);
const TO: Address = Address(PacketHeader::Network, 24);
/// The address that a neighbour advertisement claims.
const TARGET: Address = Address(PacketHeader::Transport, 8);

impl Address {
    /// Loads the first `length` bits.
    fn load(self, length: u8, register: Register) -> Vec<Instruction> {
        let field = Field { header: self.0, offset: self.1, len: 16, register };
        let mask = Mask { register, bits: &LENGTHS[usize::from(length)].1 };
        if length == 128 { vec![field] } else { vec![field, mask] }
    }

    /// Loads a key of the type [`ON_INTERFACE`].
    fn on_interface(self, length: u8) -> Vec<Instruction> {
        [vec![INTERFACE], self.load(length, 2)].concat()
    }

    /// Loads a key of the type [`SOURCE`].
    fn with_sender(self, length: u8) -> Vec<Instruction> {
        let sender = Field { header: PacketHeader::Link, offset: 6, len: 6, register: 3 };
        [&IS_ETHERNET[..], &self.on_interface(length), &[sender]].concat()
    }
}

/// Returns a rule that counts and refuses the packets that match.
fn refusal(
    chain: &'static str,
    counter: &'static str,
    text: &str,
    matches: &[&[Instruction]],
) -> Rule {
    let text = format!("{text} counter name \"{counter}\" goto refuse");
    rule(chain, text.trim_start(), &[&matches.concat(), &[Count(counter), Goto("refuse")]])
}

/// Returns the rules that do not depend on the prefix lengths. They need the set for addresses.
pub(super) fn rules(log_group: u16) -> Vec<Rule> {
    let is_type = |octets| [IS_ETHERNET[0], IS_ETHERNET[1], ETHERNET_TYPE, Equals(octets)];
    let mut all = vec![
        rule(
            FIRST_CHAIN,
            "ether type ip6 goto guard_ip6",
            &[&is_type(&[0x86, 0xdd]), &[Goto("guard_ip6")]],
        ),
        // A frame with the VLAN tag 0 could bring in any packet, if IPv4 is not guarded.
        rules::vlan_rule(),
        refusal(FIRST_CHAIN, "other_frame", "ether type 8021q", &[&is_type(&[0x81, 0])]),
        refusal(FIRST_CHAIN, "other_frame", "ether type 8021ad", &[&is_type(&[0x88, 0xa8])]),
    ];
    all.extend(forgery_rules());
    all.extend(target_rules());
    all.extend(source_rules(log_group));
    all.extend(rules::refuse_rules());
    all
}

/// Refuses messages with which a subscriber would act as router, server or relay agent.
fn forgery_rules() -> [Rule; 6] {
    let chain = "guard_ip6";
    let is_icmp = |number| [IS_IP6, IS_ICMP, [ICMP_TYPE, Equals(number)]].concat();
    [
        refusal(chain, "forged_nd", "icmpv6 type nd-router-advert", &[&is_icmp(&[134])]),
        refusal(chain, "forged_nd", "icmpv6 type nd-redirect", &[&is_icmp(&[137])]),
        refusal(
            chain,
            "forged_nd",
            "iifname . ip6 saddr @own",
            &[&IS_IP6, &FROM.on_interface(128), &[In(OWN)]],
        ),
        rule(
            chain,
            "icmpv6 type nd-neighbor-advert jump guard_target",
            &[&is_icmp(&[136]), &[Jump("guard_target")]],
        ),
        refusal(chain, "forged_dhcp", "udp dport 546", &[&IS_UDP, &TO_CLIENTS]),
        // The servers would trust the line that a forged Relay-forward names.
        refusal(
            chain,
            "forged_dhcp",
            "udp dport 547 ip6 daddr @dhcp_to iifname != @trusted",
            &[
                &IS_UDP,
                &TO_SERVERS,
                &IS_IP6,
                &TO.load(128, 1),
                &[In(DHCP_TO), INTERFACE, NotIn(TRUSTED)],
            ],
        ),
    ]
}

/// Refuses neighbour advertisements for the address of the router or of another subscriber.
fn target_rules() -> [Rule; 2] {
    let chain = "guard_target";
    [
        refusal(
            chain,
            "forged_nd",
            "iifname . @th,64,128 @own",
            &[&TARGET.on_interface(128), &[In(OWN)]],
        ),
        refusal(
            chain,
            "forged_nd",
            "@th,64,128 @taken iifname . @th,64,128 . ether saddr != @bound128",
            &[
                &TARGET.load(128, 1),
                &[In(TAKEN)],
                &TARGET.with_sender(128),
                &[NotIn(bound(128).name)],
            ],
        ),
    ]
}

/// Accepts permitted sources, and the messages that a host needs before it has a lease.
fn source_rules(log_group: u16) -> Vec<Rule> {
    let chain = "guard_ip6";
    let mut all = vec![
        rule(chain, "jump loops", &[&[Jump("loops")]]),
        rule(chain, "jump leases", &[&[Jump("leases")]]),
        rule(
            chain,
            "ip6 saddr fe80::/10 goto guard_link",
            &[&IS_IP6, &FROM.load(10, 1), &[IS_LINK_LOCAL, Goto("guard_link")]],
        ),
        rule(
            chain,
            "ip6 saddr :: goto guard_link",
            &[&IS_IP6, &FROM.load(128, 1), &[Equals(&[0; 16]), Goto("guard_link")]],
        ),
        rule(
            chain,
            "iifname . ip6 saddr & ffff:ffff:ffff:ffff:: @slaac ip6 saddr != @taken accept",
            &[
                &IS_IP6,
                &FROM.on_interface(64),
                &[In(SLAAC)],
                &FROM.load(128, 1),
                &[NotIn(TAKEN), Accept],
            ],
        ),
        rule(
            chain,
            "udp dport 547 iifname @trusted accept",
            &[&IS_UDP, &TO_SERVERS, &[INTERFACE, In(TRUSTED), Accept]],
        ),
        rule(chain, "counter name \"no_lease\"", &[&[Count("no_lease")]]),
        // No router forwards packets from these sources.
        rule("guard_link", "meta l4proto ipv6-icmp accept", &[&IS_ICMP, &[Accept]]),
        rule("guard_link", "udp dport 547 accept", &[&IS_UDP, &TO_SERVERS, &[Accept]]),
        refusal("guard_link", "no_lease", "", &[]),
    ];
    let (text, source) = ("iifname . ip6 saddr . ether saddr", FROM.with_sender(128));
    all.extend(rules::report_rules(chain, text, [&IS_IP6, &source], log_group));
    all
}

/// Returns the rules for the leases of one prefix length.
pub(super) fn length_rules(length: u8) -> [Rule; 2] {
    let set = bound(length).name;
    let masked = match length {
        128 => String::new(),
        _ => format!(" & {}", Ipv6Addr::from(mask(length))),
    };
    let text = |field| format!("iifname . ip6 {field}{masked} . ether saddr @{set}");
    [
        // [Z-18] The packet would go back and forth until its hop limit is reached.
        refusal("loops", "looped", &text("daddr"), &[&IS_IP6, &TO.with_sender(length), &[In(set)]]),
        // [Z-16]
        rule(
            "leases",
            &(text("saddr") + " accept"),
            &[&IS_IP6, &FROM.with_sender(length), &[In(set), Accept]],
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_of_rules_is_current() {
        let all = [&rules(101)[..], &length_rules(128), &length_rules(56)].concat();
        rules::tests::check_listing("rules6.nft", &CHAINS, &all);
    }
}
