//! One message of a client, and everything else that the decision about it depends on.

use crate::intent::DropReason;
use crate::network_index::NetworkIndex;
use crate::policy::classes::{ClassSet, ExpressionInputs};
use crate::v4::identity;
use crate::v4::parsed_message::{ParsedMessage, RelayOptions};
use crate::v4::subnet_selection;
use replication_ledger::{
    ClientKey, DraftNumbers, Globals, HardwareAddress, Host, HostKey, LedgerView, MemberId, Prefix,
    Settings, Subnet, Timestamp, VpnNumber,
};
use replication_member::Mode;
use server_wire::{Message, MessageType, Op};
use std::cell::Cell;
use std::net::Ipv4Addr;

/// The addresses of a received datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arrival {
    /// Its IP source address.
    pub source: Ipv4Addr,
    /// Its UDP source port.
    pub source_port: u16,
    /// The local address to which it was sent.
    pub local: Ipv4Addr,
    /// For a broadcast of a direct client: the address of the interface on which it arrived. `None`
    /// for unicast.
    pub link: Option<Ipv4Addr>,
}

/// The identity and addresses of this member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberFacts {
    /// Its id.
    pub id: MemberId,
    /// Option 54 of its replies. Other members may use the same.
    pub server_identifier: Ipv4Addr,
    /// Its other addresses. Each is valid as option 54 of a request.
    pub addresses: Vec<Ipv4Addr>,
}

/// The inputs of a decision beside the message.
#[derive(Debug)]
pub struct DecisionContext<'a, V> {
    /// The ledger as this member has applied it.
    pub view: &'a V,
    /// The index of the settings in this view.
    pub index: &'a NetworkIndex,
    /// This member.
    pub me: &'a MemberFacts,
    /// The mode of this member.
    pub mode: Mode,
    /// Its clock.
    pub now: Timestamp,
    /// The other members that are reachable and serve clients.
    pub serving: &'a [MemberId],
    /// The results for `leasehold why`. The caller takes them after each message.
    pub findings: Cell<Findings>,
}

/// The subnet and the classes that a decision found for its client, for `leasehold why`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    pub(crate) subnet: Option<(VpnNumber, Prefix)>,
    pub(crate) classes: ClassSet,
}

impl<'a, V: LedgerView> DecisionContext<'a, V> {
    pub(crate) fn globals(&self) -> &'a Globals {
        self.view.globals()
    }

    pub(crate) fn settings(&self) -> &'a Settings {
        &self.view.globals().settings
    }

    /// Stores the subnet and the classes of the client.
    pub(crate) fn found(&self, subnet: Option<&Subnet>, classes: ClassSet) {
        let subnet = subnet.map(|subnet| (subnet.vpn.number(), subnet.prefix));
        self.findings.set(Findings { subnet, classes });
    }
}

/// A message of a client, with the values that are needed often.
#[derive(Debug)]
pub(crate) struct Request<'m> {
    pub(crate) message: &'m Message<'m>,
    pub(crate) client: ClientKey,
    pub(crate) hardware: HardwareAddress,
    pub(crate) relay: RelayOptions<'m>,
    pub(crate) arrival: Arrival,
    /// The VPN that the message names. `None` if it is not configured.
    pub(crate) vpn: Option<VpnNumber>,
    /// The host of this client. It is known after its link.
    pub(crate) host: Option<&'m Host>,
    /// True if an address on the client's link is reserved for it.
    pub(crate) has_reservation: bool,
    /// The inputs of class expressions. The classes are known after the link.
    pub(crate) inputs: ExpressionInputs<'m>,
}

impl<'m> Request<'m> {
    pub(crate) fn new(
        parsed: &ParsedMessage<'m>,
        arrival: Arrival,
        settings: &Settings,
    ) -> Result<Request<'m>, DropReason> {
        let ParsedMessage { message, hardware, relay, .. } = *parsed;
        let client = identity::client_of(parsed).ok_or(DropReason::NoClientIdentity)?;
        let inputs = ExpressionInputs::new(message, relay);
        let vpn = subnet_selection::vpn_of(message, relay.vss, settings);
        Ok(Request {
            message,
            client,
            hardware,
            relay,
            arrival,
            vpn,
            host: None,
            has_reservation: false,
            inputs,
        })
    }

    /// Finds the host and the classes of a client on the link of this subnet.
    ///
    /// # Errors
    /// The operator has blocked them, or ignores their messages.
    pub(crate) fn locate<V: LedgerView>(
        &mut self,
        context: &DecisionContext<'m, V>,
        subnet: Option<&Subnet>,
        relay: &RelayOptions<'m>,
    ) -> Result<(), DropReason> {
        let settings = context.settings();
        let place = subnet.and_then(|subnet| settings.subnet_position(subnet.first_address()));
        let link = place.map_or(&[][..], |place| context.index.link(place));
        let keys = [
            HostKey::of_client(&self.client),
            Some(HostKey::Hardware(&self.hardware)),
            relay.circuit_id.map(HostKey::CircuitId),
            relay.remote_id.map(HostKey::RemoteId),
            relay.subscriber_id.map(HostKey::SubscriberId),
            relay.relay_id.map(HostKey::RelayId),
        ];
        let subnets = link.iter().filter_map(|place| settings.subnets.get(*place));
        let prefixes = subnets.map(|subnet| subnet.prefix);
        let vpn = subnet.map_or(VpnNumber::GLOBAL, |subnet| subnet.vpn.number());
        self.host = context.view.hosts().find(vpn, &keys, prefixes);
        let is_reserved = context.index.reservations(settings, link, self, relay).next().is_some();
        let has_address = |host: &Host| {
            let mut subnets = link.iter().filter_map(|place| settings.subnets.get(*place));
            subnets.any(|subnet| {
                let is_inside = |address: &Ipv4Addr| subnet.prefix.contains(*address);
                host.counts_in(subnet) && host.addresses.iter().any(is_inside)
            })
        };
        self.has_reservation = is_reserved || self.host.is_some_and(has_address);
        self.inputs.is_known = self.has_reservation || self.host.is_some();
        self.inputs.locate(context, subnet, self.host);
        match self.inputs.classes.of(settings).any(|class| class.is_ignored) {
            true => Err(DropReason::IgnoredClass),
            false => Ok(()),
        }
    }

    /// True if the operator has blocked this client.
    pub(crate) fn is_blocked(&self) -> bool {
        self.host.is_some_and(|host| host.is_blocked)
    }

    /// True if the message came through a relay agent.
    pub(crate) fn is_relayed(&self) -> bool {
        !self.message.header.giaddr.is_unspecified()
    }

    /// True if other members may have received the message too. Relay agents forward it to all
    /// members, and a broadcast reaches all members on the link.
    pub(crate) fn came_to_several(&self) -> bool {
        self.is_relayed() || self.arrival.link.is_some()
    }
}

/// Returns the type of a request that a server may answer. `None` for BOOTP. `numbers` are those of
/// the drafts.
pub(crate) fn type_of(
    message: &Message<'_>,
    numbers: &DraftNumbers,
) -> Result<Option<MessageType>, DropReason> {
    if message.header.op != Op::BootRequest {
        return Err(DropReason::NotRequest);
    }
    match (message.message_type(), message.message_type_number()) {
        (Some(assigned), _) => Ok(Some(assigned)),
        (None, None) if message.is_bootp() => Ok(None),
        (None, Some(number)) if number == numbers.lease_query => {
            Ok(Some(MessageType::DraftLeaseQuery))
        }
        _ => Err(DropReason::UnexpectedType),
    }
}
