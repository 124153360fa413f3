//! The rules with which the kernel filters the access interfaces, and the sets that they use.
//!
//! Each packet of an access interface starts in the chain `guard`. The comments and the field
//! `text` have a rule as `nft list table netdev leasehold` prints it. `rules.nft` has all of them,
//! and `tests/namespaces/guard.sh` compares it with the rules in the kernel.

use crate::instruction::Instruction::{
    Accept, AddAboveRate, AddTo, Count, Drop, Equals, Field, Goto, In, IsBelow, Log, Mask, NotIn,
    Property,
};
use crate::instruction::{Instruction, PacketHeader, Property as Of};

/// The first chain of every access interface.
pub(crate) const FIRST_CHAIN: &str = "guard";
/// All chains, the first one excepted.
pub(crate) const CHAINS: [&str; 5] = [FIRST_CHAIN, "guard_arp", "guard_ip", "guard_dhcp", "refuse"];
/// Counters of refused packets, in the order of [`crate::GuardCounters`].
pub(crate) const COUNTERS: [&str; 5] =
    ["spoofed", "foreign", "unknown", "forged_dhcp", "other_frames"];

/// The permitted sources.
pub(crate) const BOUND: &str = "bound";
/// The addresses of the permitted sources.
pub(crate) const TAKEN: &str = "taken";
/// The networks of the access interfaces.
pub(crate) const ATTACHED: &str = "attached";
/// The addresses of the relay agent.
pub(crate) const RELAY: &str = "relay";
/// The addresses of this machine.
pub(crate) const OWN: &str = "own";
/// The DHCP servers.
pub(crate) const DHCP_TO: &str = "dhcp_to";
/// Interfaces with relay agents behind them.
pub(crate) const TRUSTED: &str = "trusted";
/// Interfaces on which nothing is dropped.
pub(crate) const LEARN: &str = "learn";
/// Interfaces, each with the tag of a VLAN that is permitted there.
pub(crate) const VLANS: &str = "vlans";
/// Refused sources that were reported within [`REPORT_INTERVAL_MS`].
pub(crate) const REPORTED: &str = "reported";
/// Interfaces with refused sources. This limits their reports.
pub(crate) const BUDGET: &str = "budget";

const REPORT_INTERVAL_MS: u64 = 2000;
/// The most reports of one interface.
const REPORTS_PER_SECOND: u64 = 100;
const REPORTS_BURST: u32 = 200;
/// The reported octets of a refused packet. An ARP message for Ethernet and IPv4 has 28.
pub(crate) const REPORT_LEN: u32 = 64;

/// The types of keys, with which `nft` prints elements. The numbers are its own.
pub(crate) const TYPE_ADDRESS: u32 = 7;
pub(crate) const TYPE_INTERFACE: u32 = 41;
/// Interface, Ethernet type and a number of 16 bits.
const TYPE_VLAN: u32 = TYPE_INTERFACE << 12 | 10 << 6 | 13;
/// Interface, address and hardware address: 6 bits for each.
const TYPE_SOURCE: u32 = TYPE_INTERFACE << 12 | TYPE_ADDRESS << 6 | 9;

/// Flags of a set (NFT_SET_INTERVAL, NFT_SET_TIMEOUT, NFT_SET_EVAL).
const HAS_INTERVALS: u32 = 0x4;
const CHANGED_BY_RULES: u32 = 0x30;

/// A set and its settings.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Set {
    pub(crate) name: &'static str,
    pub(crate) key_type: u32,
    pub(crate) key_len: u32,
    pub(crate) flags: u32,
    /// The most elements, 0 for no limit.
    pub(crate) size: u32,
    /// Elements are deleted after this time in milliseconds. 0 means never.
    pub(crate) timeout_ms: u64,
}

/// Returns all sets. At most `bound_max` sources can be permitted.
pub(crate) fn sets(bound_max: u32) -> [Set; 11] {
    let set = |name, key_type, size| {
        let key_len = match key_type {
            TYPE_ADDRESS => 4,
            TYPE_INTERFACE => 16,
            // Each part is padded to 4 octets.
            TYPE_VLAN => 24,
            _ => 28,
        };
        Set { name, key_type, key_len, flags: 0, size, timeout_ms: 0 }
    };
    let dynamic = |set, timeout_ms| Set { flags: CHANGED_BY_RULES, timeout_ms, ..set };
    [
        set(BOUND, TYPE_SOURCE, bound_max),
        set(TAKEN, TYPE_ADDRESS, bound_max),
        Set { flags: HAS_INTERVALS, ..set(ATTACHED, TYPE_ADDRESS, 0) },
        set(RELAY, TYPE_ADDRESS, 0),
        set(OWN, TYPE_ADDRESS, 0),
        set(DHCP_TO, TYPE_ADDRESS, 0),
        set(TRUSTED, TYPE_INTERFACE, 0),
        set(LEARN, TYPE_INTERFACE, 0),
        set(VLANS, TYPE_VLAN, 0),
        dynamic(set(REPORTED, TYPE_SOURCE, 65_536), REPORT_INTERVAL_MS),
        dynamic(set(BUDGET, TYPE_INTERFACE, 4096), 60_000),
    ]
}

/// One rule.
#[derive(Clone, Debug)]
pub(crate) struct Rule {
    pub(crate) chain: &'static str,
    pub(crate) text: String,
    pub(crate) instructions: Vec<Instruction>,
}

pub(crate) fn rule(chain: &'static str, text: &str, instructions: &[&[Instruction]]) -> Rule {
    Rule { chain, text: text.to_owned(), instructions: instructions.concat() }
}

/// ARPHRD_ETHER.
pub(crate) const ETHERNET: [u8; 2] = 1_u16.to_ne_bytes();
pub(crate) const IS_ETHERNET: [Instruction; 2] =
    [Property(Of::InterfaceType, 1), Equals(&ETHERNET)];
// The chains are entered by the Ethernet type. `nft` needs it in each rule to print field names.
const IS_IP: [Instruction; 2] = [Property(Of::Protocol, 1), Equals(&[0x08, 0x00])];
const IS_ARP: [Instruction; 2] = [Property(Of::Protocol, 1), Equals(&[0x08, 0x06])];
pub(crate) const IS_UDP: [Instruction; 2] = [Property(Of::TransportProtocol, 1), Equals(&[17])];

const LINK_DESTINATION: Instruction =
    Field { header: PacketHeader::Link, offset: 0, len: 6, register: 1 };
pub(crate) const ETHERNET_TYPE: Instruction =
    Field { header: PacketHeader::Link, offset: 12, len: 2, register: 1 };
pub(crate) const IP_DESTINATION: Instruction =
    Field { header: PacketHeader::Network, offset: 16, len: 4, register: 1 };
const UDP_PORTS: Instruction =
    Field { header: PacketHeader::Transport, offset: 0, len: 4, register: 1 };
pub(crate) const UDP_DESTINATION: Instruction =
    Field { header: PacketHeader::Transport, offset: 2, len: 2, register: 1 };
/// ciaddr is after 8 octets of UDP and 12 of DHCP.
const CIADDR: Instruction =
    Field { header: PacketHeader::Transport, offset: 20, len: 4, register: 1 };
/// giaddr is after 8 octets of UDP and 24 of DHCP.
const GIADDR: Instruction =
    Field { header: PacketHeader::Transport, offset: 32, len: 4, register: 1 };
const TO_DHCP_SERVERS: Instruction = Equals(&[0, 67]);
const FROM_SERVER_TO_CLIENT: Instruction = Equals(&[0, 67, 0, 68]);

/// The position of a packet's source in its headers.
struct SourceFields {
    chain: &'static str,
    /// The field of the address in the language of `nft`.
    address_text: &'static str,
    hardware_text: &'static str,
    protocol: &'static [Instruction],
    /// Loads the address into the first register.
    address: Instruction,
    /// Loads the source into the registers from the first one on.
    source: &'static [Instruction],
}

const ARP: SourceFields = SourceFields {
    chain: "guard_arp",
    address_text: "arp saddr ip",
    hardware_text: "arp saddr ether",
    protocol: &IS_ARP,
    address: Field { header: PacketHeader::Network, offset: 14, len: 4, register: 1 },
    source: &[
        Property(Of::InterfaceName, 1),
        Field { header: PacketHeader::Network, offset: 14, len: 4, register: 12 },
        Field { header: PacketHeader::Network, offset: 8, len: 6, register: 13 },
    ],
};
const IP: SourceFields = SourceFields {
    chain: "guard_ip",
    address_text: "ip saddr",
    hardware_text: "ether saddr",
    protocol: &IS_IP,
    address: Field { header: PacketHeader::Network, offset: 12, len: 4, register: 1 },
    source: &[
        // The link header of other interfaces has no hardware address there.
        IS_ETHERNET[0],
        IS_ETHERNET[1],
        Property(Of::InterfaceName, 1),
        Field { header: PacketHeader::Network, offset: 12, len: 4, register: 12 },
        Field { header: PacketHeader::Link, offset: 6, len: 6, register: 13 },
    ],
};

/// Returns all rules in their order. Refused sources are reported to the receiver of `log_group`.
pub(crate) fn rules(log_group: u16) -> Vec<Rule> {
    let forged = [Count("forged_dhcp"), Goto("refuse")];
    let is_type = |octets| [IS_ETHERNET[0], IS_ETHERNET[1], ETHERNET_TYPE, Equals(octets)];
    let mut rules = vec![
        rule("guard", "ether type arp goto guard_arp", &[&is_type(&[8, 6]), &[Goto("guard_arp")]]),
        rule("guard", "ether type ip goto guard_ip", &[&is_type(&[8, 0]), &[Goto("guard_ip")]]),
        // IPv6 has a table of its own.
        rule("guard", "ether type ip6 accept", &[&is_type(&[0x86, 0xdd]), &[Accept]]),
        // These messages are for the port itself: authentication (IEEE 802.1X), LLDP, and spanning
        // trees, which prevent loops. All other types are refused. Otherwise a frame with the VLAN
        // tag 0 could bring in an IP packet, which the kernel would receive.
        rule("guard", "ether type 0x888e accept", &[&is_type(&[0x88, 0x8e]), &[Accept]]),
        rule("guard", "ether type 0x88cc accept", &[&is_type(&[0x88, 0xcc]), &[Accept]]),
        rule(
            "guard",
            "ether daddr 01:80:c2:00:00:00 ether type < 0x0600 accept",
            &[
                &IS_ETHERNET,
                &[LINK_DESTINATION, Equals(&[1, 0x80, 0xc2, 0, 0, 0])],
                &[ETHERNET_TYPE, IsBelow(&[6, 0]), Accept],
            ],
        ),
        // Any other VLAN could lead to an interface that is not meant for subscribers.
        vlan_rule(),
        rule(
            "guard",
            "counter name \"other_frames\" goto refuse",
            &[&[Count("other_frames"), Goto("refuse")]],
        ),
        // A host sends this to check whether an address is free (RFC 5227).
        rule(
            "guard_arp",
            "arp saddr ip 0.0.0.0 accept",
            &[&IS_ARP, &[ARP.address, Equals(&[0; 4]), Accept]],
        ),
    ];
    rules.extend(source_rules(&ARP, log_group));
    rules.extend([
        // The packet socket of the relay agent has received it already.
        rule(
            "guard_ip",
            "ip daddr 255.255.255.255 udp dport 67 drop",
            &[
                &IS_IP,
                &[IP_DESTINATION, Equals(&[255; 4])],
                &IS_UDP,
                &[UDP_DESTINATION, TO_DHCP_SERVERS, Drop],
            ],
        ),
        // The packet socket has received this message, too. So a flood of such messages does not
        // reach the socket to which servers answer.
        rule(
            "guard_ip",
            "ip daddr @relay udp dport 67 drop",
            &[
                &IS_IP,
                &[IP_DESTINATION, In(RELAY)],
                &IS_UDP,
                &[UDP_DESTINATION, TO_DHCP_SERVERS, Drop],
            ],
        ),
        rule(
            "guard_ip",
            "ip daddr @dhcp_to udp dport 67 goto guard_dhcp",
            &[
                &IS_IP,
                &[IP_DESTINATION, In(DHCP_TO)],
                &IS_UDP,
                &[UDP_DESTINATION, TO_DHCP_SERVERS, Goto("guard_dhcp")],
            ],
        ),
        // A subscriber runs a DHCP server.
        rule(
            "guard_ip",
            "udp sport 67 udp dport 68 counter name \"forged_dhcp\" goto refuse",
            &[&IS_UDP, &[UDP_PORTS, FROM_SERVER_TO_CLIENT], &forged],
        ),
    ]);
    rules.extend(source_rules(&IP, log_group));
    // DHCP messages are permitted without an entry, but not from or about the address of a
    // neighbour, because its lease could be released. A giaddr is not permitted either, because the
    // servers would trust a forged option 82.
    let has_no_giaddr = [GIADDR, Equals(&[0; 4])];
    let client = [
        IS_ETHERNET[0],
        IS_ETHERNET[1],
        Property(Of::InterfaceName, 1),
        Field { header: PacketHeader::Transport, offset: 20, len: 4, register: 12 },
        Field { header: PacketHeader::Link, offset: 6, len: 6, register: 13 },
    ];
    rules.extend([
        rule(
            "guard_dhcp",
            "iifname @trusted accept",
            &[&[Property(Of::InterfaceName, 1), In(TRUSTED), Accept]],
        ),
        rule(
            "guard_dhcp",
            "ip saddr @taken iifname . ip saddr . ether saddr != @bound counter name \
             \"forged_dhcp\" goto refuse",
            &[&IS_IP, &[IP.address, In(TAKEN)], IP.source, &[NotIn(BOUND)], &forged],
        ),
        rule(
            "guard_dhcp",
            "@th,256,32 0x0 iifname . @th,160,32 . ether saddr @bound accept",
            &[&has_no_giaddr, &client, &[In(BOUND), Accept]],
        ),
        rule(
            "guard_dhcp",
            "@th,256,32 0x0 @th,160,32 != @taken accept",
            &[&has_no_giaddr, &[CIADDR, NotIn(TAKEN), Accept]],
        ),
        rule("guard_dhcp", "counter name \"forged_dhcp\" goto refuse", &[&forged]),
    ]);
    rules.extend(refuse_rules());
    rules
}

/// Accepts the frames of VLANs whose own interfaces decide about them.
pub(crate) fn vlan_rule() -> Rule {
    rule(
        "guard",
        "iifname . ether type . @ll,112,16 & 0xfff @vlans accept",
        &[
            &IS_ETHERNET,
            &[
                Property(Of::InterfaceName, 1),
                Field { header: PacketHeader::Link, offset: 12, len: 2, register: 12 },
                Field { header: PacketHeader::Link, offset: 14, len: 2, register: 13 },
                Mask { register: 13, bits: &[0x0f, 0xff] },
                In(VLANS),
                Accept,
            ],
        ],
    )
}

/// Returns the chain in which all refused packets end.
pub(crate) fn refuse_rules() -> [Rule; 2] {
    [
        rule(
            "refuse",
            "iifname @learn accept",
            &[&[Property(Of::InterfaceName, 1), In(LEARN), Accept]],
        ),
        rule("refuse", "drop", &[&[Drop]]),
    ]
}

/// Accepts permitted sources. Counts all others, reports some of them and refuses them.
fn source_rules(fields: &SourceFields, log_group: u16) -> Vec<Rule> {
    let SourceFields { chain, address_text, hardware_text, protocol, address, source } = fields;
    let source_text = format!("iifname . {address_text} . {hardware_text}");
    let rule = |text: &str, instructions: &[&[Instruction]]| rule(chain, text, instructions);
    let mut rules = vec![
        rule(&format!("{source_text} @bound accept"), &[protocol, source, &[In(BOUND), Accept]]),
        rule(
            &format!("{address_text} != @attached counter name \"foreign\" goto refuse"),
            &[protocol, &[*address, NotIn(ATTACHED), Count("foreign"), Goto("refuse")]],
        ),
        rule(
            &format!("{address_text} @taken counter name \"spoofed\""),
            &[protocol, &[*address, In(TAKEN), Count("spoofed")]],
        ),
        rule(
            &format!("{address_text} != @taken counter name \"unknown\""),
            &[protocol, &[*address, NotIn(TAKEN), Count("unknown")]],
        ),
    ];
    rules.extend(report_rules(chain, &source_text, [protocol, source], log_group));
    rules
}

/// Refuses all packets, and reports the sources of some.
pub(crate) fn report_rules(
    chain: &'static str,
    source_text: &str,
    [protocol, source]: [&[Instruction]; 2],
    log_group: u16,
) -> [Rule; 4] {
    let rule = |text: &str, instructions: &[&[Instruction]]| rule(chain, text, instructions);
    let budget = AddAboveRate { set: BUDGET, per_second: REPORTS_PER_SECOND, burst: REPORTS_BURST };
    [
        rule(
            &format!("{source_text} @reported goto refuse"),
            &[protocol, source, &[In(REPORTED), Goto("refuse")]],
        ),
        rule(
            &format!(
                "add @budget {{ iifname limit rate over {REPORTS_PER_SECOND}/second burst \
                 {REPORTS_BURST} packets }} goto refuse"
            ),
            &[&[Property(Of::InterfaceName, 1), budget, Goto("refuse")]],
        ),
        // If `reported` is full, the rule ends here.
        rule(
            &format!(
                "add @reported {{ {source_text} }} log group {log_group} snaplen {REPORT_LEN} \
                 queue-threshold 1"
            ),
            &[protocol, source, &[AddTo(REPORTED), Log { group: log_group, len: REPORT_LEN }]],
        ),
        rule("goto refuse", &[&[Goto("refuse")]]),
    ]
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Compares a file with these rules. Write it again with UPDATE_DOCS=1.
    pub(crate) fn check_listing(name: &str, chains: &[&str], rules: &[Rule]) {
        let mut text = String::new();
        for chain in chains {
            text += &format!("\tchain {chain} {{\n");
            for rule in rules.iter().filter(|rule| rule.chain == *chain) {
                text += &format!("\t\t{}\n", rule.text);
            }
            text += "\t}\n";
        }
        let file = &format!("{}/{name}", env!("CARGO_MANIFEST_DIR"));
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::write(file, &text).expect("the folder is writable");
        }
        let found = std::fs::read_to_string(file).unwrap_or_default();
        assert_eq!(found, text, "{name} is stale: run this test with UPDATE_DOCS=1");
    }

    #[test]
    fn the_list_of_rules_is_current() {
        let more = vec![crate::downstream::arp_rule(), crate::downstream::report_rule(100)];
        let chains: Vec<_> = CHAINS.into_iter().chain(more.iter().map(|rule| rule.chain)).collect();
        check_listing("rules.nft", &chains, &[rules(100), more].concat());
    }

    #[test]
    fn rules_name_only_what_is_created() {
        let sets: Vec<_> = sets(1).iter().map(|set| set.name).collect();
        for rule in rules(100) {
            assert!(CHAINS.contains(&rule.chain), "{rule:?}");
            for expression in &rule.instructions {
                let is_known = match expression {
                    In(set) | NotIn(set) | AddTo(set) | AddAboveRate { set, .. } => {
                        sets.contains(set)
                    }
                    Count(counter) => COUNTERS.contains(counter),
                    Instruction::Jump(chain) | Goto(chain) => CHAINS.contains(chain),
                    _ => true,
                };
                assert!(is_known, "{rule:?}");
            }
        }
    }
}
