//! Hostile leasequery requestors over UDP.

use anyhow::Result;
use tests::packet::Packet;
use tests::requestor::{Key, query};

use crate::{FLOODING_RELAY, victim};

/// One requestor sends almost without pauses and reads no answers.
#[test]
fn a_flood_of_queries_leaves_clients_and_other_requestors_served() -> Result<()> {
    victim()?.withstands(|victim, scale| {
        let asked = Packet { giaddr: FLOODING_RELAY, ..query(&Key::Mac([2; 6])) };
        let least = scale.of(200_000) as u32;
        victim.flood(scale, least, move |xid| Packet { xid, ..asked.clone() }.encode())
    })
}
