//! One transaction of nftables as octets. All of its changes happen at the same moment, or none
//! does.

use crate::downstream;
use crate::instruction::{self, DATA_VALUE, OBJECT_COUNTER};
use crate::netlink_message::{
    CREATE, DUMP, NetlinkMessage, NetlinkWriter, attribute, attributes, field, text,
};
use crate::passing::Difference;
use crate::rules::{self, CHAINS, COUNTERS, FIRST_CHAIN, Rule, Set};
use crate::source::{INTERFACE_NAME_LEN, InterfaceName, PacketSource};
use crate::{GuardedInterface, Ruleset, Vlan};
use std::fmt;
use std::net::Ipv4Addr;

/// The number of nftables among the parts of netfilter, in the high octet of a message's type.
const NFTABLES: u16 = 10;
/// NFPROTO_NETDEV: rules at the interfaces, before routing and bridging.
const FAMILY_NETDEV: u8 = 5;
/// NFPROTO_IPV4: the family of the table for [`downstream`].
pub(crate) const FAMILY_IP: u8 = 2;
/// The hooks of [`FAMILY_NETDEV`].
const INGRESS: u32 = 0;
const EGRESS: u32 = 1;
/// The hooks of [`FAMILY_IP`].
const IP_HOOKS: [(&str, u32); 2] = [("on_prerouting", 0), ("on_output", 3)];
/// Types of messages that begin and end a transaction.
const BEGIN: u16 = 16;
const END: u16 = 17;
/// Types of messages of nftables (NFT_MSG_*).
const NEW_TABLE: u16 = 0;
const GET_TABLES: u16 = 1;
const DELETE_TABLE: u16 = 2;
const NEW_CHAIN: u16 = 3;
const NEW_RULE: u16 = 6;
const GET_RULES: u16 = 7;
const NEW_SET: u16 = 9;
const GET_SETS: u16 = 10;
const NEW_ELEMENTS: u16 = 12;
const GET_ELEMENTS: u16 = 13;
const DELETE_ELEMENTS: u16 = 14;
const NEW_OBJECT: u16 = 18;
const GET_OBJECT: u16 = 19;

/// Attribute of every message of nftables: the name of the table.
const TABLE: u16 = 1;
/// NLM_F_APPEND: the new rule follows the existing ones.
const APPEND: u16 = 0x800;
/// Octets of the header of netfilter's messages.
pub(crate) const FAMILY_HEADER_LEN: usize = 4;
/// The priority makes the kernel call our chains before those of other programs with usual
/// priorities.
const PRIORITY: i32 = -300;
/// An attribute has less than 64 KiB, and an element at most 52 octets.
const ELEMENTS_PER_MESSAGE: usize = 1000;
/// Interfaces share chains, because the kernel visits every chain in every transaction. The
/// description of a chain must fit into one page when it is listed.
const INTERFACES_PER_CHAIN: usize = 128;

/// The part of a transaction that a message is. Errors name it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TransactionStep {
    Transaction,
    Table,
    Counter,
    Set(&'static str),
    Chain,
    InterfaceChain,
    EgressChain,
    Rule(String),
    Elements(&'static str),
}

impl fmt::Display for TransactionStep {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TransactionStep::Transaction => formatter.write_str("an nftables update"),
            TransactionStep::Table => formatter.write_str("the table"),
            TransactionStep::Counter => formatter.write_str("a counter"),
            TransactionStep::Set(name) => write!(formatter, "the set `{name}`"),
            TransactionStep::Chain | TransactionStep::EgressChain => formatter.write_str("a chain"),
            TransactionStep::InterfaceChain => formatter.write_str("a chain for the interfaces"),
            TransactionStep::Rule(text) => write!(formatter, "the rule `{text}`"),
            TransactionStep::Elements(set) => write!(formatter, "elements of the set `{set}`"),
        }
    }
}

/// The header of netfilter's messages. `resource` has a meaning for some of them.
pub(crate) fn family_header(family: u8, resource: u16) -> [u8; FAMILY_HEADER_LEN] {
    let [high, low] = resource.to_be_bytes();
    [family, 0, high, low]
}

/// Writes a transaction.
#[derive(Debug)]
pub(crate) struct Transaction<'t> {
    table: &'t str,
    /// The family of the next messages.
    family: u8,
    writer: NetlinkWriter,
    /// The step of each message, by its sequence number.
    steps: Vec<TransactionStep>,
    rule_count: usize,
}

impl Transaction<'_> {
    pub(crate) fn new(table: &str) -> Transaction<'_> {
        let mut writer = NetlinkWriter::default();
        writer.message((BEGIN, 0, 0), &family_header(0, NFTABLES), |_| {});
        let steps = vec![TransactionStep::Transaction];
        Transaction { table, family: FAMILY_NETDEV, writer, steps, rule_count: 0 }
    }

    /// Returns the messages, and the step of each one by its sequence number.
    pub(crate) fn finish(mut self) -> (Vec<u8>, Vec<TransactionStep>) {
        self.writer.acknowledge_last();
        let sequence = self.next_sequence();
        self.writer.message((END, 0, sequence), &family_header(0, NFTABLES), |_| {});
        self.steps.push(TransactionStep::Transaction);
        (self.writer.finish(), self.steps)
    }

    fn next_sequence(&self) -> u32 {
        u32::try_from(self.steps.len()).expect("each message has more than one octet")
    }

    fn add(
        &mut self,
        kind: u16,
        step: TransactionStep,
        attributes: impl FnOnce(&mut NetlinkWriter),
    ) {
        let head = (NFTABLES << 8 | kind, CREATE | APPEND, self.next_sequence());
        self.writer.message(head, &family_header(self.family, 0), |writer| {
            writer.text(TABLE, self.table);
            attributes(writer);
        });
        self.steps.push(step);
        self.rule_count += usize::from(kind == NEW_RULE);
    }

    /// Adds messages about the table for [`downstream`].
    fn in_ip_table(&mut self, write: impl FnOnce(&mut Self)) {
        self.family = FAMILY_IP;
        write(self);
        self.family = FAMILY_NETDEV;
    }

    /// The number of rules that were created.
    pub(crate) fn rule_count(&self) -> usize {
        self.rule_count
    }

    /// Deletes the table, which need not exist.
    pub(crate) fn delete_table(&mut self) {
        // Deleting a missing table is an error, and making an existing one is none.
        let delete = |transaction: &mut Self| {
            transaction.add(NEW_TABLE, TransactionStep::Table, |_| {});
            transaction.add(DELETE_TABLE, TransactionStep::Table, |_| {});
        };
        delete(self);
        self.in_ip_table(delete);
    }

    /// Creates the table with all sets and rules. The sources in `all` are permitted. Only
    /// the `present` interfaces are guarded. Counters start at `counters`. `has_egress` is false for
    /// a kernel that cannot filter frames that leave.
    pub(crate) fn create_table(
        &mut self,
        ruleset: &Ruleset,
        all: &Difference,
        counters: [u64; 5],
        present: &[InterfaceName],
        has_egress: bool,
    ) {
        self.create_parts(
            COUNTERS.into_iter().zip(counters),
            &rules::sets(ruleset.bound_max),
            &CHAINS,
        );
        rules::rules(ruleset.log_group).iter().for_each(|rule| self.create_rule(rule));
        self.add_interfaces(&ruleset.interfaces);
        let dhcp_to: Vec<_> = ruleset.dhcp_to.iter().map(Ipv4Addr::octets).collect();
        self.add_elements(rules::DHCP_TO, &dhcp_to);
        self.in_ip_table(|transaction| transaction.create_ip_table(ruleset));
        self.set_links(ruleset);
        self.change_sources(all);
        let arp = downstream::arp_rule();
        self.create_chain_of(&arp);
        self.guard_interfaces(present);
        if has_egress {
            self.hook_interfaces(&TransactionStep::EgressChain, "to", (EGRESS, present), arp.chain);
        }
    }

    /// Creates a table with these counters, empty sets and empty chains.
    pub(crate) fn create_parts(
        &mut self,
        counters: impl Iterator<Item = (&'static str, u64)>,
        sets: &[Set],
        chains: &[&str],
    ) {
        self.add(NEW_TABLE, TransactionStep::Table, |_| {});
        counters.for_each(|(name, packets)| self.create_counter(name, packets));
        sets.iter().for_each(|set| self.create_set(set));
        for name in chains {
            self.add(NEW_CHAIN, TransactionStep::Chain, |writer| writer.text(3, name));
        }
    }

    /// Fills the sets with the settings of interfaces.
    pub(crate) fn add_interfaces(&mut self, interfaces: &[GuardedInterface]) {
        let names = |is_wanted: fn(&GuardedInterface) -> bool| {
            let wanted = interfaces.iter().filter(move |interface| is_wanted(interface));
            wanted.map(|interface| interface.name.padded()).collect::<Vec<_>>()
        };
        self.add_elements(rules::TRUSTED, &names(|interface| interface.may_set_giaddr));
        self.add_elements(rules::LEARN, &names(|interface| interface.learns));
    }

    pub(crate) fn set_vlans(&mut self, vlans: &[Vlan]) {
        self.replace_elements(rules::VLANS, &vlans.iter().map(vlan_key).collect::<Vec<_>>());
    }

    /// Sends the frames that arrive at these interfaces through the first chain.
    pub(crate) fn guard_interfaces(&mut self, names: &[InterfaceName]) {
        self.hook_interfaces(&TransactionStep::InterfaceChain, "on", (INGRESS, names), FIRST_CHAIN);
    }

    fn hook_interfaces(
        &mut self,
        step: &TransactionStep,
        prefix: &str,
        (hook, names): (u32, &[InterfaceName]),
        target: &'static str,
    ) {
        for (number, names) in names.chunks(INTERFACES_PER_CHAIN).enumerate() {
            self.create_hook(step.clone(), &format!("{prefix}_{number}"), (hook, names), target);
        }
    }

    fn create_ip_table(&mut self, ruleset: &Ruleset) {
        self.add(NEW_TABLE, TransactionStep::Table, |_| {});
        downstream::sets(ruleset.bound_max).for_each(|set| self.create_set(&set));
        let rule = downstream::report_rule(ruleset.log_group);
        self.create_chain_of(&rule);
        for (chain, hook) in IP_HOOKS {
            self.create_hook(TransactionStep::Chain, chain, (hook, &[]), rule.chain);
        }
    }

    /// Replaces the sets that follow the addresses and VLANs of the interfaces.
    pub(crate) fn set_links(&mut self, ruleset: &Ruleset) {
        let keys = |all: &[Ipv4Addr]| all.iter().map(Ipv4Addr::octets).collect::<Vec<_>>();
        self.set_vlans(&ruleset.vlans);
        self.replace_elements(rules::RELAY, &keys(&ruleset.relay));
        let set_addresses = |transaction: &mut Self| {
            transaction.replace_elements(rules::OWN, &keys(&ruleset.own));
            transaction.flush(rules::ATTACHED);
            transaction.add_networks(&ruleset.attached);
        };
        set_addresses(self);
        self.in_ip_table(set_addresses);
    }

    /// Creates a chain with its only rule.
    fn create_chain_of(&mut self, rule: &Rule) {
        self.add(NEW_CHAIN, TransactionStep::Chain, |writer| writer.text(3, rule.chain));
        self.create_rule(rule);
    }

    fn create_counter(&mut self, name: &str, packets: u64) {
        self.add(NEW_OBJECT, TransactionStep::Counter, |writer| {
            writer.text(2, name);
            writer.number(3, OBJECT_COUNTER);
            writer.nested(4, |writer| writer.octets(COUNTED_PACKETS, &packets.to_be_bytes()));
        });
    }

    pub(crate) fn create_set(&mut self, set: &Set) {
        let id = self.next_sequence();
        self.add(NEW_SET, TransactionStep::Set(set.name), |writer| {
            writer.text(2, set.name);
            writer.number(3, set.flags);
            writer.number(4, set.key_type);
            writer.number(5, set.key_len);
            writer.number(10, id);
            if set.size > 0 {
                writer.nested(9, |writer| writer.number(1, set.size));
            }
            if set.timeout_ms > 0 {
                writer.octets(11, &set.timeout_ms.to_be_bytes());
            }
        });
    }

    pub(crate) fn create_rule(&mut self, rule: &Rule) {
        self.add(NEW_RULE, TransactionStep::Rule(rule.text.clone()), |writer| {
            writer.text(2, rule.chain);
            instruction::write(writer, 4, &rule.instructions);
        });
    }

    /// Creates a chain that sends the packets at a hook through the chain `target`.
    fn create_hook(
        &mut self,
        step: TransactionStep,
        chain: &str,
        (hook, interfaces): (u32, &[InterfaceName]),
        target: &'static str,
    ) {
        self.add(NEW_CHAIN, step.clone(), |writer| {
            writer.text(3, chain);
            writer.text(7, "filter");
            // Packets that reach the end are accepted.
            writer.number(5, 1);
            writer.nested(4, |writer| {
                writer.number(1, hook);
                writer.octets(2, &PRIORITY.to_be_bytes());
                if !interfaces.is_empty() {
                    writer.nested(4, |writer| {
                        interfaces.iter().for_each(|name| writer.octets(1, &name.padded()));
                    });
                }
            });
        });
        self.add(NEW_RULE, step, |writer| {
            writer.text(2, chain);
            instruction::write(writer, 4, &[instruction::Instruction::Jump(target)]);
        });
    }

    /// Adds networks, which may overlap, as intervals: the second element of each ends it.
    fn add_networks(&mut self, networks: &[(Ipv4Addr, u8)]) {
        let intervals = intervals(networks);
        self.elements(NEW_ELEMENTS, rules::ATTACHED, &intervals, |writer, (start, end)| {
            element(writer, &start.octets(), false);
            if let Some(end) = end {
                element(writer, &end.octets(), true);
            }
        });
    }

    /// Changes the permitted sources, and their addresses.
    pub(crate) fn change_sources(&mut self, difference: &Difference) {
        let source = |writer: &mut NetlinkWriter, source: &PacketSource| {
            element(writer, &source_key(source), false);
        };
        let address = |writer: &mut NetlinkWriter, address: &Ipv4Addr| {
            element(writer, &address.octets(), false);
        };
        self.elements(DELETE_ELEMENTS, rules::BOUND, &difference.removed, source);
        self.elements(NEW_ELEMENTS, rules::BOUND, &difference.added, source);
        let change_addresses = |transaction: &mut Self| {
            transaction.elements(DELETE_ELEMENTS, rules::TAKEN, &difference.freed, address);
            transaction.elements(NEW_ELEMENTS, rules::TAKEN, &difference.taken, address);
        };
        change_addresses(self);
        self.in_ip_table(change_addresses);
    }

    pub(crate) fn add_elements<const N: usize>(&mut self, set: &'static str, keys: &[[u8; N]]) {
        self.elements(NEW_ELEMENTS, set, keys, |writer, key| element(writer, key, false));
    }

    pub(crate) fn replace_elements<const N: usize>(&mut self, set: &'static str, keys: &[[u8; N]]) {
        self.flush(set);
        self.add_elements(set, keys);
    }

    fn flush(&mut self, set: &'static str) {
        self.add(DELETE_ELEMENTS, TransactionStep::Elements(set), |writer| writer.text(2, set));
    }

    /// Deletes elements. One that is missing fails the whole transaction.
    pub(crate) fn delete_elements<const N: usize>(&mut self, set: &'static str, keys: &[[u8; N]]) {
        self.elements(DELETE_ELEMENTS, set, keys, |writer, key| element(writer, key, false));
    }

    fn elements<T>(
        &mut self,
        kind: u16,
        set: &'static str,
        items: &[T],
        write: impl Fn(&mut NetlinkWriter, &T),
    ) {
        for items in items.chunks(ELEMENTS_PER_MESSAGE) {
            self.add(kind, TransactionStep::Elements(set), |writer| {
                writer.text(2, set);
                writer.nested(ELEMENTS, |writer| {
                    items.iter().for_each(|item| write(writer, item));
                });
            });
        }
    }
}

/// Attribute of a message about elements: all of them.
const ELEMENTS: u16 = 3;
/// Attribute of an element: its key.
const KEY: u16 = 1;
/// Attribute of a counter.
const COUNTED_PACKETS: u16 = 2;

fn element(writer: &mut NetlinkWriter, key: &[u8], ends_interval: bool) {
    writer.nested(1, |writer| {
        if ends_interval {
            writer.number(3, 1);
        }
        writer.nested(KEY, |writer| writer.octets(DATA_VALUE, key));
    });
}

/// Returns the first address of each interval and the first one after it, without overlaps.
fn intervals(networks: &[(Ipv4Addr, u8)]) -> Vec<(Ipv4Addr, Option<Ipv4Addr>)> {
    let range = |(address, prefix_len): &(Ipv4Addr, u8)| {
        let len = 1_u64 << (32 - u32::from(*prefix_len).min(32));
        let start = u64::from(u32::from(*address)) & !(len - 1);
        (start, start + len)
    };
    let mut ranges: Vec<_> = networks.iter().map(range).collect();
    ranges.sort_unstable();
    let mut merged: Vec<(u64, u64)> = Vec::new();
    for (start, end) in ranges {
        match merged.last_mut() {
            Some(last) if start <= last.1 => last.1 = last.1.max(end),
            _ => merged.push((start, end)),
        }
    }
    let address = |number| u32::try_from(number).ok().map(Ipv4Addr::from);
    merged.into_iter().filter_map(|(start, end)| Some((address(start)?, address(end)))).collect()
}

/// Returns the key of [`rules::VLANS`]: interface, type and number, each with padding.
fn vlan_key(vlan: &Vlan) -> [u8; INTERFACE_NAME_LEN + 8] {
    let mut key = [0; INTERFACE_NAME_LEN + 8];
    key[..16].copy_from_slice(&vlan.parent.padded());
    key[16..18].copy_from_slice(&vlan.tag[..2]);
    key[20..22].copy_from_slice(&vlan.tag[2..]);
    key
}

/// Octets of the key of [`rules::BOUND`]: interface, address, hardware address with padding.
const SOURCE_KEY_LEN: usize = INTERFACE_NAME_LEN + 4 + 8;

fn source_key(source: &PacketSource) -> [u8; SOURCE_KEY_LEN] {
    let mut key = [0; SOURCE_KEY_LEN];
    key[..16].copy_from_slice(&source.interface.padded());
    key[16..20].copy_from_slice(&source.address.octets());
    key[20..26].copy_from_slice(&source.hardware);
    key
}

fn read_source_key(key: &[u8]) -> Option<PacketSource> {
    if key.len() != SOURCE_KEY_LEN {
        return None;
    }
    Some(PacketSource {
        interface: InterfaceName::from_kernel(&key[..INTERFACE_NAME_LEN])?,
        address: Ipv4Addr::from(field::<4>(key, 16)?),
        hardware: field(key, 20)?,
    })
}

/// Returns a request to guard a nonexistent interface in a loaded table. The transaction has no
/// end, so the kernel only checks it, as for `nft --check`.
pub(crate) fn probe_missing_interface(table: &str) -> Vec<u8> {
    let (mut probe, hook) = (Transaction::new(table), (INGRESS, &[InterfaceName::IMPOSSIBLE][..]));
    probe.create_hook(TransactionStep::InterfaceChain, "probe", hook, FIRST_CHAIN);
    probe.writer.acknowledge_last();
    probe.writer.finish()
}

/// Returns a request for all tables.
pub(crate) fn request_tables() -> Vec<u8> {
    let mut writer = NetlinkWriter::default();
    let head = (NFTABLES << 8 | GET_TABLES, DUMP, 0);
    writer.message(head, &family_header(FAMILY_NETDEV, 0), |_| {});
    writer.finish()
}

/// Returns the name of the table in a part of the answer.
pub(crate) fn read_table(message: &NetlinkMessage) -> Option<String> {
    let attributes = message.body.get(FAMILY_HEADER_LEN..)?;
    attribute(attributes, TABLE).map(text)
}

/// Returns a request for all sets of a table.
pub(crate) fn request_sets(table: &str) -> Vec<u8> {
    request(GET_SETS, FAMILY_NETDEV, table, |_| {})
}

/// Returns the name of the set or counter in a part of an answer.
pub(crate) fn read_name(message: &NetlinkMessage) -> Option<String> {
    attribute(message.body.get(FAMILY_HEADER_LEN..)?, 2).map(text)
}

/// Returns a request for all elements of a set.
pub(crate) fn request_elements(table: &str, set: &str) -> Vec<u8> {
    request(GET_ELEMENTS, FAMILY_NETDEV, table, |writer| writer.text(2, set))
}

/// Returns the keys of the elements in a part of the answer.
pub(crate) fn read_keys<'m>(message: &NetlinkMessage<'m>) -> impl Iterator<Item = &'m [u8]> {
    let lists = message.attributes(FAMILY_HEADER_LEN).filter(|(kind, _)| *kind == ELEMENTS);
    let elements = lists.flat_map(|(_, elements)| attributes(elements));
    elements.filter_map(|(_, element)| attribute(attribute(element, KEY)?, DATA_VALUE))
}

/// Returns the sources in a part of the answer.
pub(crate) fn read_sources(message: &NetlinkMessage) -> impl Iterator<Item = PacketSource> {
    read_keys(message).filter_map(read_source_key)
}

/// Returns the requests for the rules of both tables with this name.
pub(crate) fn request_rules(table: &str) -> [Vec<u8>; 2] {
    [FAMILY_NETDEV, FAMILY_IP].map(|family| request(GET_RULES, family, table, |_| {}))
}

/// Returns a request for all counters.
pub(crate) fn request_counters(table: &str) -> Vec<u8> {
    request(GET_OBJECT, FAMILY_NETDEV, table, |writer| writer.number(3, OBJECT_COUNTER))
}

/// Returns the name and the value of the counter in a part of the answer.
pub(crate) fn read_counter(message: &NetlinkMessage) -> Option<(String, u64)> {
    let data = attribute(message.body.get(FAMILY_HEADER_LEN..)?, 4)?;
    Some((read_name(message)?, u64::from_be_bytes(field(attribute(data, COUNTED_PACKETS)?, 0)?)))
}

fn request(
    kind: u16,
    family: u8,
    table: &str,
    attributes: impl FnOnce(&mut NetlinkWriter),
) -> Vec<u8> {
    let mut writer = NetlinkWriter::default();
    let head = (NFTABLES << 8 | kind, DUMP, 0);
    writer.message(head, &family_header(family, 0), |writer| {
        writer.text(TABLE, table);
        attributes(writer);
    });
    writer.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::netlink_message::messages;

    const SOURCE: PacketSource = PacketSource {
        address: Ipv4Addr::new(10, 9, 0, 7),
        interface: InterfaceName::FIRST,
        hardware: [2, 0, 0, 0, 0, 1],
    };

    fn source(number: u32) -> PacketSource {
        let interface = "sub0".parse().expect("a name");
        PacketSource { address: number.into(), interface, ..SOURCE }
    }

    #[test]
    fn networks_become_intervals_without_overlaps() {
        let check = |networks: &[([u8; 4], u8)], expected: &str| {
            let networks: Vec<_> = networks.iter().map(|(a, len)| ((*a).into(), *len)).collect();
            let found = intervals(&networks).into_iter().map(|(start, end)| {
                format!("{start}-{}", end.map_or_else(String::new, |end| end.to_string()))
            });
            assert_eq!(found.collect::<Vec<_>>().join(" "), expected);
        };
        check(&[], "");
        check(&[([10, 9, 0, 5], 24)], "10.9.0.0-10.9.1.0");
        check(&[([10, 9, 2, 0], 24), ([10, 9, 0, 0], 24)], "10.9.0.0-10.9.1.0 10.9.2.0-10.9.3.0");
        check(&[([10, 9, 0, 0], 24), ([10, 9, 1, 0], 24)], "10.9.0.0-10.9.2.0");
        check(&[([10, 0, 0, 0], 8), ([10, 9, 1, 0], 24)], "10.0.0.0-11.0.0.0");
        check(&[([0; 4], 0)], "0.0.0.0-");
        check(&[([255; 4], 32)], "255.255.255.255-");
    }

    #[test]
    fn an_element_is_these_octets() {
        let mut writer = NetlinkWriter::default();
        element(&mut writer, &source_key(&source(0x0a09_0007)), false);
        // Three headers: the element, its key, and the octets of the key.
        let header = |len: u16, kind: u16| [len.to_ne_bytes(), kind.to_ne_bytes()].concat();
        let expected = [
            header(40, 0x8001),
            header(36, 0x8001),
            header(32, 1),
            b"sub0\0\0\0\0\0\0\0\0\0\0\0\0".to_vec(),
            vec![10, 9, 0, 7, 2, 0, 0, 0, 0, 1, 0, 0],
        ];
        assert_eq!(writer.finish(), expected.concat());
    }

    #[test]
    fn sources_are_read_as_they_are_written() {
        let added: Vec<_> = (0..2500).map(source).collect();
        let mut transaction = Transaction::new("leasehold");
        transaction.change_sources(&Difference { added: added.clone(), ..Difference::default() });
        let (octets, steps) = transaction.finish();
        let elements =
            steps.iter().filter(|step| **step == TransactionStep::Elements(rules::BOUND));
        assert_eq!(elements.count(), 3);
        let written: Vec<_> = messages(&octets).collect();
        assert!(written.iter().map(|message| message.sequence).eq(0..steps.len() as u32));
        let read = written.iter().flat_map(read_sources).collect::<Vec<_>>();
        assert_eq!(read, added);
    }

    #[test]
    fn interfaces_share_chains() {
        let mut transaction = Transaction::new("leasehold");
        transaction.guard_interfaces(&vec![InterfaceName::FIRST; 4000]);
        assert_eq!(transaction.rule_count(), 32);
    }

    #[test]
    fn a_counter_is_read_as_it_is_written() {
        let mut transaction = Transaction::new("leasehold");
        transaction.create_counter("unknown", 7);
        let (octets, _) = transaction.finish();
        let counter = messages(&octets).find_map(|message| read_counter(&message));
        assert_eq!(counter, Some(("unknown".to_owned(), 7)));
    }
}
