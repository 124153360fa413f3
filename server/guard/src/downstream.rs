//! The rules for packets towards an address that no subscriber has.
//!
//! A second table of the same name, in the family `ip`, reports the address before the packet is
//! routed. The ARP request for it is dropped, because the guard would refuse the reply. The kernel
//! holds the packet for 3 s, and sends it when it gets a neighbour entry.

use crate::instruction::Instruction::{
    AddTo, Drop, Equals, Field, In, Limit, Log, NotIn, Property,
};
use crate::instruction::{PacketHeader, Property as Of};
use crate::rules::{
    self, ATTACHED, ETHERNET_TYPE, IP_DESTINATION, LEARN, OWN, REPORT_LEN, REPORTED, Rule, Set,
    TAKEN, TYPE_ADDRESS, rule,
};

/// The most reports. Anybody upstream can send to unused addresses, and each report may cause a
/// leasequery.
const REPORTS_PER_SECOND: u64 = 200;
const REPORTS_BURST: u32 = 400;

/// Returns the sets of the second table.
pub(crate) fn sets(bound_max: u32) -> impl Iterator<Item = Set> {
    let all = rules::sets(bound_max).into_iter();
    let wanted = all.filter(|set| [ATTACHED, TAKEN, OWN, REPORTED].contains(&set.name));
    wanted.map(|set| Set { key_type: TYPE_ADDRESS, key_len: 4, ..set })
}

/// Returns the rule of the second table.
pub(crate) fn report_rule(log_group: u16) -> Rule {
    rule(
        "destination",
        &format!(
            "ip daddr @attached ip daddr != @taken ip daddr != @own ip daddr != @reported limit \
             rate {REPORTS_PER_SECOND}/second burst {REPORTS_BURST} packets add @reported {{ ip \
             daddr }} log group {log_group} snaplen {REPORT_LEN} queue-threshold 1"
        ),
        &[
            &[IP_DESTINATION, In(ATTACHED), IP_DESTINATION, NotIn(TAKEN)],
            &[IP_DESTINATION, NotIn(OWN), IP_DESTINATION, NotIn(REPORTED)],
            &[Limit { per_second: REPORTS_PER_SECOND, burst: REPORTS_BURST }],
            &[IP_DESTINATION, AddTo(REPORTED), Log { group: log_group, len: REPORT_LEN }],
        ],
    )
}

/// Returns the rule for frames that leave an access interface. Announcements of this machine's own
/// addresses pass, and so does all on an interface that learns.
pub(crate) fn arp_rule() -> Rule {
    let field = |offset, len| Field { header: PacketHeader::Network, offset, len, register: 1 };
    let (operation, sender, target) = (field(6, 2), field(14, 4), field(24, 4));
    rule(
        "resolve",
        "@ll,96,16 0x806 @nh,48,16 0x1 @nh,112,32 @own @nh,192,32 != @own @nh,192,32 @attached \
         @nh,192,32 != @taken oifname != @learn drop",
        &[
            &[ETHERNET_TYPE, Equals(&[8, 6]), operation, Equals(&[0, 1])],
            &[sender, In(OWN), target, NotIn(OWN), target, In(ATTACHED), target, NotIn(TAKEN)],
            &[Property(Of::OutputInterfaceName, 1), NotIn(LEARN), Drop],
        ],
    )
}
