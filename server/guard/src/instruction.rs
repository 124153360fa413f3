//! The instructions of the kernel's packet filter (`linux/netfilter/nf_tables.h`).
//!
//! A rule loads fields of the packet into registers, and compares them or searches them in sets.
//! The first instruction that does not match ends the rule.

use crate::netlink_message::NetlinkWriter;

/// A register. Number 1 has 16 octets and overlaps with 8 to 11, which have 4 octets each, like all
/// further ones.
pub(crate) type Register = u32;

/// The first register. All comparisons and lookups begin there.
const FIRST: Register = 1;

/// Headers of a packet.
#[derive(Clone, Copy, Debug)]
pub(crate) enum PacketHeader {
    Link = 0,
    Network = 1,
    Transport = 2,
}

/// Properties of a packet that are in none of its headers.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Property {
    /// The Ethernet type, without VLAN tags.
    Protocol = 1,
    InterfaceName = 6,
    OutputInterfaceName = 7,
    InterfaceType = 8,
    TransportProtocol = 16,
}

/// One instruction.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Instruction {
    Property(Property, Register),
    Field {
        header: PacketHeader,
        offset: u32,
        len: u32,
        register: Register,
    },
    /// Clears all other bits of a register.
    Mask {
        register: Register,
        bits: &'static [u8],
    },
    /// Matches if the first register has these octets.
    Equals(&'static [u8]),
    /// Matches if the first register is a lower number than these octets.
    IsBelow(&'static [u8]),
    /// Matches if the registers are an element of this set.
    In(&'static str),
    NotIn(&'static str),
    Count(&'static str),
    /// Makes the registers an element of this set. Matches if the set has room or has the element.
    AddTo(&'static str),
    /// Does the same, but matches only if the rate for the same element is higher than this.
    AddAboveRate {
        set: &'static str,
        per_second: u64,
        burst: u32,
    },
    /// Matches at most at this rate.
    Limit {
        per_second: u64,
        burst: u32,
    },
    /// Sends the first octets of the packet to the receiver of this group.
    Log {
        group: u16,
        len: u32,
    },
    Accept,
    Drop,
    Jump(&'static str),
    Goto(&'static str),
}

/// NFTA_LIST_ELEM.
const LIST_ELEMENT: u16 = 1;
/// NFTA_DATA_VALUE, NFTA_DATA_VERDICT.
pub(crate) const DATA_VALUE: u16 = 1;
const DATA_VERDICT: u16 = 2;
/// NFT_OBJECT_COUNTER.
pub(crate) const OBJECT_COUNTER: u32 = 1;

/// Adds the attribute with all instructions of a rule.
pub(crate) fn write(writer: &mut NetlinkWriter, kind: u16, instructions: &[Instruction]) {
    writer.nested(kind, |writer| {
        for expression in instructions {
            writer.nested(LIST_ELEMENT, |writer| expression.write(writer));
        }
    });
}

impl Instruction {
    /// The attributes of each kind of instruction are numbered from 1 on.
    fn write(self, writer: &mut NetlinkWriter) {
        match self {
            Instruction::Property(property, register) => instruction(writer, "meta", |writer| {
                writer.number(1, register);
                writer.number(2, property as u32);
            }),
            Instruction::Field { header, offset, len, register } => {
                instruction(writer, "payload", |writer| {
                    writer.number(1, register);
                    writer.number(2, header as u32);
                    writer.number(3, offset);
                    writer.number(4, len);
                });
            }
            Instruction::Mask { register, bits } => instruction(writer, "bitwise", |writer| {
                writer.number(1, register);
                writer.number(2, register);
                // A register has at most 16 octets.
                writer.number(3, bits.len() as u32);
                writer.nested(4, |writer| writer.octets(DATA_VALUE, bits));
                // These bits are inverted.
                writer.nested(5, |writer| writer.octets(DATA_VALUE, &vec![0; bits.len()]));
            }),
            Instruction::Equals(octets) => compare(writer, 0, octets),
            Instruction::IsBelow(octets) => compare(writer, 2, octets),
            Instruction::In(set) => lookup(writer, set, false),
            Instruction::NotIn(set) => lookup(writer, set, true),
            Instruction::Count(counter) => instruction(writer, "objref", |writer| {
                writer.number(1, OBJECT_COUNTER);
                writer.text(2, counter);
            }),
            Instruction::AddTo(set) => add(writer, set, |_| {}),
            Instruction::AddAboveRate { set, per_second, burst } => add(writer, set, |writer| {
                writer.nested(7, |writer| limit(writer, per_second, burst, true));
            }),
            Instruction::Limit { per_second, burst } => limit(writer, per_second, burst, false),
            Instruction::Log { group, len } => instruction(writer, "log", |writer| {
                writer.octets(1, &group.to_be_bytes());
                writer.number(3, len);
                // Each packet is sent immediately.
                writer.octets(4, &1_u16.to_be_bytes());
            }),
            Instruction::Accept => verdict(writer, 1, None),
            Instruction::Drop => verdict(writer, 0, None),
            Instruction::Jump(chain) => verdict(writer, -3, Some(chain)),
            Instruction::Goto(chain) => verdict(writer, -4, Some(chain)),
        }
    }
}

fn instruction(writer: &mut NetlinkWriter, name: &str, data: impl FnOnce(&mut NetlinkWriter)) {
    writer.text(1, name);
    writer.nested(2, data);
}

fn compare(writer: &mut NetlinkWriter, operator: u32, octets: &[u8]) {
    instruction(writer, "cmp", |writer| {
        writer.number(1, FIRST);
        writer.number(2, operator);
        writer.nested(3, |writer| writer.octets(DATA_VALUE, octets));
    });
}

fn lookup(writer: &mut NetlinkWriter, set: &str, is_inverted: bool) {
    instruction(writer, "lookup", |writer| {
        writer.text(1, set);
        writer.number(2, FIRST);
        if is_inverted {
            writer.number(5, 1);
        }
    });
}

fn add(writer: &mut NetlinkWriter, set: &str, condition: impl FnOnce(&mut NetlinkWriter)) {
    instruction(writer, "dynset", |writer| {
        writer.text(1, set);
        // The operation is "add". An existing element keeps its end.
        writer.number(3, 0);
        writer.number(4, FIRST);
        condition(writer);
    });
}

fn limit(writer: &mut NetlinkWriter, per_second: u64, burst: u32, matches_above: bool) {
    instruction(writer, "limit", |writer| {
        writer.octets(1, &per_second.to_be_bytes());
        // The unit is one second.
        writer.octets(2, &1_u64.to_be_bytes());
        writer.number(3, burst);
        // The unit is one packet.
        writer.number(4, 0);
        writer.number(5, matches_above.into());
    });
}

fn verdict(writer: &mut NetlinkWriter, code: i32, chain: Option<&str>) {
    instruction(writer, "immediate", |writer| {
        // The register of the verdict.
        writer.number(1, 0);
        writer.nested(2, |writer| {
            writer.nested(DATA_VERDICT, |writer| {
                writer.octets(1, &code.to_be_bytes());
                if let Some(chain) = chain {
                    writer.text(2, chain);
                }
            });
        });
    });
}
