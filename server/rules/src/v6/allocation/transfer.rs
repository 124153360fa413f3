//! Lets a lease follow its device to a new DUID or IAID [AV-Q13], or to another link [AV-Q14].

use super::search::{Choice, Search};
use crate::allocation::offers::Offers;
use crate::allocation::transfer::transferable;
use crate::v6::association::registration_iaid;
use replication_ledger::{
    Binding, BindingState, Details6, Device, LedgerView, MacSource, ReservationKey,
};
use server_wire::v6::MessageType;

/// The sources of the sending interface's own MAC address. Others may be shared by several devices.
const OBSERVED: [MacSource; 3] = [MacSource::Relay, MacSource::Frame, MacSource::LinkLocal];

impl<'a, V: LedgerView> Search<'_, 'a, V> {
    /// Returns the lease as transferred, if the IA may take it over.
    pub(super) fn transferred(&self, choice: Choice<'a>) -> Option<Choice<'a>> {
        let earlier =
            transferable(self.claim(&choice), self.starting_device()?.into(), self.context)?;
        let is_taken = self.is_given_already(choice.key)
            || self.is_of_sibling(earlier)
            || self.stays_elsewhere(&choice, earlier);
        (!is_taken).then_some(Choice { transferred: Some(earlier), ..choice })
    }

    /// Offers the device's oldest lease, if its MAC address, line or key value is at its limit.
    /// Prefixes of the preferred length come first.
    pub(in crate::v6) fn transfer_at_limit(&self, offers: &mut Offers) -> Option<Choice<'a>> {
        let device = self.starting_device().filter(|_| !self.ia.is_surplus)?;
        let rank = |it: &Choice<'_>| {
            let is_preferred = self.ia.preferred_length() == Some(it.prefix.len);
            (!is_preferred, it.transferred.map(|earlier| earlier.cltt), it.key)
        };
        let oldest = self
            .quota()
            .others_with_mac()
            .filter(|it| {
                it.vpn() == self.request.link.vpn && device.holds(it, self.request.settings)
            })
            // The device uses a registered address whatever its DUID is.
            .filter_map(|it| it.ipv6().filter(|it| it.iaid != registration_iaid(it.prefix.address)))
            .filter_map(|it| self.transferred(self.configured(it.prefix).ok()?))
            .min_by_key(rank)?;
        if !self.is_key_full(&Choice { transferred: None, ..oldest }, offers) {
            self.check_mac_and_line(&oldest, self.circuit(), offers).err()?;
        }
        self.offer(&oldest, offers).ok()?;
        self.context.refused_by(None);
        Some(oldest)
    }

    /// Returns the client's device if it asks for new leases. If a renewal could take a lease back,
    /// two running clients would both keep it.
    fn starting_device(&self) -> Option<Device<'_>> {
        let (request, parsed) = (self.request, self.request.parsed);
        let is_starting =
            matches!(request.message.message_type, MessageType::SOLICIT | MessageType::REQUEST);
        let is_observed =
            OBSERVED.iter().any(|it| parsed.hardware_from(&[*it]) == request.hardware);
        let device = Device::new(&request.hardware, request.line(), parsed.subscriber_id);
        device.filter(|_| is_starting && is_observed)
    }

    /// True if another IA of this message has the lease.
    pub(in crate::v6) fn is_of_sibling(&self, binding: &Binding) -> bool {
        let (request, own) = (self.request, &self.ia.sent);
        let is_sibling = |held: &Details6| {
            held.iaid != own.iaid
                && held.duid() == request.duid
                && request.message.ias().any(|it| (it.ia_type, it.iaid) == (own.ia_type, held.iaid))
        };
        binding.ipv6().is_some_and(is_sibling)
            && binding.state == BindingState::Active
            && binding.client != self.ia.client
    }

    /// True if this prefix is leased on another link, and may not follow the client from there.
    // [AV-Q14] Links may share a prefix pool, and routers with cloned DUIDs exist.
    pub(super) fn stays_elsewhere(&self, choice: &Choice<'_>, binding: &Binding) -> bool {
        let follows = |held| {
            self.context.mode.commits()
                && !self.claim(choice).has_other_interface(binding)
                && choice.reservation.is_some_and(|key| self.has_subscriber_of(held, key))
        };
        binding.ipv6().is_some_and(|held| {
            !held.prefix.is_address() && self.request.link.is_elsewhere(held) && !follows(held)
        })
    }

    /// True if the relay agents of both links name the same subscriber.
    fn has_subscriber_of(&self, held: &Details6, key: &ReservationKey) -> bool {
        let (parsed, path) = (self.request.parsed, held.path());
        // The codes are those of the same sub-options of option 82.
        let [interface_id, remote_id, subscriber_id] =
            [1, 2, 6].map(|code| path.sub_option(code).filter(|id| !id.is_empty()));
        // Many subscribers may share one Remote-ID.
        if let Some((stored, sent)) = subscriber_id.zip(parsed.subscriber_id) {
            return stored == sent;
        }
        // A Remote-ID that one relay agent sends for two ports may be the name of that agent.
        let is_neighbour = !matches!(key, ReservationKey::RemoteId(_))
            && path.sender().is_some_and(|it| *it.ip() == parsed.arrival.source)
            && interface_id != parsed.interface_id();
        remote_id.is_some() && remote_id == parsed.remote_id() && !is_neighbour
    }
}
