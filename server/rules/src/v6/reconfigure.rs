//! Reconfigure (RFC 9915 sections 18.3.11 and 20.4): tells a client to renew now.
//!
//! The key of a client follows from its DUID and a secret of the servers, so each of them can sign a
//! message, and the ledger has no keys. The message takes the way of the client's last one back.

use super::request::Request;
use crate::context::DecisionContext;
use crate::limits::{RECONFIGURE_ATTEMPTS, RECONFIGURE_SECONDS, RECONFIGURES_MAX};
use replication_ledger::{
    Binding, BindingState, Details6, HardwareAddress, LeaseKey, LedgerView, Octets, Prefix6,
    Timestamp, VpnNumber,
};
use server_wire::v6::authentication::{ReconfigureKey, derive_key};
use server_wire::v6::{MessageType, OptionCode, RelayLayers, Writer};
use std::collections::BTreeMap;
use std::net::{Ipv6Addr, SocketAddrV6};

/// The reason why a client cannot be told to renew.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoReconfigure {
    /// Its lease is over.
    NoLease,
    /// It has got no key.
    NoKey,
    /// This member has no quorum, so its replay value may be too low.
    NoQuorum,
    /// This member has no socket that leads to it.
    NoPath,
    /// [`RECONFIGURES_MAX`] clients have not answered yet.
    TooMany,
}

/// A message that is ready to be sent.
#[derive(Debug)]
pub struct Reconfigure {
    /// The datagram, with its Relay-reply layers.
    pub octets: Vec<u8>,
    /// The sender of the client's last datagram: a relay agent, or the client itself.
    pub sender: SocketAddrV6,
    /// The client's hardware address. Empty if it is unknown.
    pub hardware: HardwareAddress,
    /// The subnets of the client's link.
    pub link: Vec<Prefix6>,
}

/// Returns the replay value and the key for a Reply, if client and operator want Reconfigure.
// [V-48]
pub(super) fn key_for<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> Option<(u64, ReconfigureKey)> {
    let is_wanted = request.link.named.clients.reconfigure
        && request.message.options.has(OptionCode::RECONFIGURE_ACCEPT);
    let key = is_wanted.then(|| key_of(request.link.vpn, request.duid, context))??;
    Some((replay_value(context), key))
}

fn key_of<V>(
    vpn: VpnNumber,
    duid: &[u8],
    context: &DecisionContext<'_, V>,
) -> Option<ReconfigureKey> {
    let secret = context.index.v6.reconfigure_secret.as_ref()?;
    Some(derive_key(secret, &[&vpn.0.to_be_bytes(), duid].concat()))
}

/// Returns an even value, so that a Reconfigure in the millisecond of a Reply can have a higher one.
// [V-49] The lease clock never goes back within an epoch, and no member's is behind its ledger.
fn replay_value<V: LedgerView>(context: &DecisionContext<'_, V>) -> u64 {
    context.globals().epoch << 48 | context.now.0 << 1
}

/// Returns a lease that its client may still use. One that was ended early is among them.
fn in_use<'a, V: LedgerView>(
    key: LeaseKey,
    context: &DecisionContext<'a, V>,
) -> Result<(&'a Binding, &'a Details6), NoReconfigure> {
    let binding = context.view.binding(key).filter(|it| {
        matches!(it.state, BindingState::Active | BindingState::Reset) && it.until > context.now
    });
    binding.and_then(|it| Some((it, it.ipv6()?))).ok_or(NoReconfigure::NoLease)
}

impl Reconfigure {
    /// Returns the message for the client of this lease.
    ///
    /// # Errors
    /// The reason why the client would not accept one.
    // [V-46]
    pub fn new<V: LedgerView>(
        key: LeaseKey,
        context: &DecisionContext<'_, V>,
    ) -> Result<Reconfigure, NoReconfigure> {
        let (binding, lease) = in_use(key, context)?;
        let secret =
            key_of(lease.vpn(), lease.duid(), context).filter(|_| lease.accepts_reconfigure);
        let secret = secret.ok_or(NoReconfigure::NoKey)?;
        if !context.mode.commits() {
            return Err(NoReconfigure::NoQuorum);
        }
        let sender = lease.path().sender().ok_or(NoReconfigure::NoPath)?;
        let path = lease.path().to_path();
        let (layers, _) =
            RelayLayers::decode(path.relay_message()).map_err(|_| NoReconfigure::NoPath)?;
        let message = |writer: &mut Writer<'_>| {
            writer.header(MessageType::RECONFIGURE, [0; 3]);
            writer.option(OptionCode::CLIENT_ID, lease.duid());
            writer.option(OptionCode::SERVER_ID, &context.globals().server_duid());
            writer.option(OptionCode::RECONFIGURE_MESSAGE, &[MessageType::RENEW.0]);
        };
        let signed =
            |writer: &mut Writer<'_>| writer.signed(replay_value(context) + 1, &secret, message);
        let (mut octets, is_vss_used) = (Vec::new(), lease.vpn() != VpnNumber::GLOBAL);
        Writer::append(&mut octets, |writer| layers.write_reply(writer, is_vss_used, signed))
            .map_err(|_| NoReconfigure::NoPath)?;
        let settings = &context.settings().ipv6;
        let subnet = settings.subnet_position(lease.vpn(), lease.link());
        let subnets = subnet.into_iter().flat_map(|subnet| context.index.v6.link(subnet));
        let link = subnets.filter_map(|it| Some(settings.subnets.get(*it)?.prefix)).collect();
        Ok(Reconfigure { octets, sender, hardware: binding.hardware, link })
    }
}

/// The clients that this member tells to renew, by DUID and link. A restart loses them.
#[derive(Debug, Default)]
pub struct Reconfigures(BTreeMap<(Octets, Ipv6Addr), Attempts>);

#[derive(Debug)]
struct Attempts {
    key: LeaseKey,
    /// The newest change of the lease at the start.
    base_index: u64,
    count: u32,
    due: Timestamp,
}

impl Reconfigures {
    /// Starts anew for the client of this lease.
    ///
    /// # Errors
    /// The lease is over, or too many clients wait.
    pub fn start<V: LedgerView>(
        &mut self,
        key: LeaseKey,
        context: &DecisionContext<'_, V>,
    ) -> Result<(), NoReconfigure> {
        let (binding, lease) = in_use(key, context)?;
        if self.0.len() >= RECONFIGURES_MAX {
            return Err(NoReconfigure::TooMany);
        }
        let attempts =
            Attempts { key, base_index: binding.changed_index, count: 0, due: context.now };
        self.0.insert((lease.duid().into(), lease.link()), attempts);
        Ok(())
    }

    /// True if no client waits.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Stops for the sender of a Renew, whichever member answers it.
    pub(super) fn renews(&mut self, request: &Request<'_>) {
        if !self.is_empty() {
            self.0.remove(&(request.duid.into(), request.link.named.prefix.address));
        }
    }

    /// Returns at most `limit` messages that are due, each with the number of earlier attempts.
    // [V-47] A change of the lease shows a Renew that only another member has received.
    pub fn due<V: LedgerView>(
        &mut self,
        limit: usize,
        context: &DecisionContext<'_, V>,
    ) -> Vec<(Reconfigure, u32)> {
        let mut due = Vec::new();
        self.0.retain(|_, attempts| {
            if attempts.due > context.now || due.len() >= limit {
                return true;
            }
            if !in_use(attempts.key, context)
                .is_ok_and(|(it, _)| it.changed_index == attempts.base_index)
            {
                return false;
            }
            due.extend(Reconfigure::new(attempts.key, context).map(|it| (it, attempts.count)));
            attempts.due = context.now.plus_seconds(RECONFIGURE_SECONDS << attempts.count);
            attempts.count += 1;
            attempts.count < RECONFIGURE_ATTEMPTS
        });
        due
    }
}
