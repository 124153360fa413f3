//! Hands the work of a member over to the others before it stops. docs/operate/maintenance.md has
//! the steps as an operator sees them.

use crate::running_member::RunningMember;
use replication_ledger::MemberChange;
use server_net::OfferTable;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const EVENT_DEADLINE: Duration = Duration::from_millis(500);
/// A DHCPv6 client collects Advertise messages for up to 1.1 s before it sends its Request.
const CLIENTS_DEADLINE: Duration = Duration::from_millis(1_700);
/// The time for the other servers to get the last free address of a pool.
const ADDRESSES_DEADLINE: Duration = Duration::from_secs(3);

/// Lets the others take over the clients, and waits until begun exchanges are complete. A step that
/// misses its deadline is abandoned, which is no worse than a crash.
pub(crate) async fn run(running: &RunningMember, offers: &OfferTable) {
    let member = &running.member;
    let _ = timeout(EVENT_DEADLINE, member.announce(MemberChange::Stopped)).await;
    let is_busy = || offers.has_offers(member.lease_time());
    let _ = timeout(CLIENTS_DEADLINE, member.hand_over_clients(is_busy)).await;
    // The remaining offers were not accepted, and must not keep addresses from the other servers.
    member.set_offered(Arc::new(|_| Vec::new()));
    let _ = timeout(ADDRESSES_DEADLINE, member.wait_until_last_addresses_have_moved()).await;
}
