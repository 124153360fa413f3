//! Finds the lease that a DHCPv4 client takes over from its earlier client identifier [AV-Q13], or
//! from the device that it replaces [AV-Q16].

use crate::allocation::free_search::is_available;
use crate::allocation::offers::{Offers, ProbeState};
use crate::allocation::transfer::transferable;
use crate::context::DecisionContext;
use crate::intent::Intent;
use crate::v4::allocation::allocator::{self, Choice};
use crate::v4::allocation::{admission, line_leases};
use crate::v4::request::Request;
use crate::v4::subnet_selection::Link;
use replication_ledger::{
    Binding, BindingState, Claim, Command, Device, LedgerView, Line, Successor, VpnAddress,
    VpnNumber,
};
use std::net::Ipv4Addr;

/// An address that the client's device or line has under another client identifier.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer<'a> {
    pub(crate) choice: Choice<'a>,
    pub(crate) earlier: &'a Binding,
}

impl<'a> Transfer<'a> {
    /// Returns the transfer of a reserved address, unless the client can get one without it.
    pub(crate) fn of_reservation<V: LedgerView>(
        request: &Request<'a>,
        link: Link<'a>,
        context: &DecisionContext<'a, V>,
        offers: &Offers,
    ) -> Option<Transfer<'a>> {
        let relay = request.has_reservation.then_some(&request.relay)?;
        let transfer = allocator::reserved_addresses(request, link, relay, context)
            .filter_map(|ip| Transfer::at(ip, request, link, context, offers))
            .filter(|it| it.choice.reservation.is_some())
            .find(|it| is_available(it.choice.address, &request.client, context, offers))?;
        allocator::reserved(request, link, relay, context, offers).is_none().then_some(transfer)
    }

    /// Returns the transfer of the pool address that belongs to the client's line, unless the client
    /// has an address of its own.
    pub(crate) fn of_line<V: LedgerView>(
        request: &Request<'a>,
        link: Link<'a>,
        context: &DecisionContext<'a, V>,
        offers: &Offers,
    ) -> Option<Transfer<'a>> {
        // Of several devices, the one that has been silent for longest is most likely gone.
        let transfer = line_leases::of_line(request, link, context)
            .into_iter()
            .filter_map(|record| Transfer::at(record.address.ip, request, link, context, offers))
            .filter(|transfer| transfer.choice.reservation.is_none())
            .filter(|transfer| {
                is_available(transfer.choice.address, &request.client, context, offers)
            })
            .min_by_key(|transfer| (transfer.earlier.cltt, transfer.earlier.address))?;
        let has_own = allocator::held(request, link, context, offers).is_some()
            || allocator::reserved(request, link, &request.relay, context, offers).is_some();
        (!has_own).then_some(transfer)
    }

    /// Returns the transfer of the device's oldest lease, if its MAC address, line or key value is at
    /// its limit.
    pub(crate) fn at_limit<V: LedgerView>(
        request: &Request<'a>,
        link: Link<'a>,
        context: &DecisionContext<'a, V>,
        offers: &Offers,
    ) -> Option<Transfer<'a>> {
        let (device, quota) = (device(request)?, admission::quota(request, context));
        let oldest = quota
            .others_with_mac()
            .filter(|it| device.holds(it, context.settings()))
            .filter_map(|lease| Transfer::at(lease.address.ip, request, link, context, offers))
            .filter(|it| {
                it.choice.reservation.is_none() && it.earlier.state == BindingState::Active
            })
            .min_by_key(|it| (it.earlier.cltt, it.earlier.address))?;
        let address = oldest.choice.address;
        let is_at_limit = admission::is_key_full(address, request, None, context, offers)
            || admission::check_mac_and_line(
                &oldest.choice,
                request,
                &request.relay,
                context,
                offers,
            )
            .is_err();
        (is_at_limit && is_available(address, &request.client, context, offers)).then_some(oldest)
    }

    /// Returns the transfer of an address that this member has offered to the client.
    pub(crate) fn offered<V: LedgerView>(
        address: VpnAddress,
        request: &Request<'a>,
        link: Link<'a>,
        context: &DecisionContext<'a, V>,
        offers: &Offers,
    ) -> Option<Transfer<'a>> {
        let is_offered = !context.view.is_free(address)
            && offers.client_of(address, context.now) == Some(&request.client)
            && (offers.probe_of(address) == ProbeState::Done || address.vpn != VpnNumber::GLOBAL);
        let transfer =
            is_offered.then(|| Transfer::at(address.ip, request, link, context, offers))??;
        offers.offers_transfer_of(transfer.earlier).then_some(transfer)
    }

    fn at<V: LedgerView>(
        ip: Ipv4Addr,
        request: &Request<'a>,
        link: Link<'a>,
        context: &DecisionContext<'a, V>,
        offers: &Offers,
    ) -> Option<Transfer<'a>> {
        let successor = Successor { device: device(request), location: Some(request.location()) };
        let choice = allocator::configured(ip, request, link, &request.relay)?;
        let key = choice.reservation.and_then(|it| it.key_of(&request.client, &request.hardware));
        let claim = Claim::ipv4(choice.address, &request.client, key);
        let earlier = transferable(claim, successor, context)?;
        let is_full = admission::is_class_full(request, Some(earlier), context)
            || choice.reservation.is_none()
                && admission::is_key_full(choice.address, request, Some(earlier), context, offers);
        (!is_full).then_some(Transfer { choice, earlier })
    }
}

fn device<'r>(request: &'r Request<'_>) -> Option<Device<'r>> {
    let relay = &request.relay;
    let line = Line::new(request.message.header.giaddr, relay.remote_id, relay.circuit_id);
    Device::new(&request.hardware, line, relay.subscriber_id)
}

/// Turns the promise of an address into its transfer, if there is one.
pub(crate) fn with_transfer<'m>(intent: Intent<'m>, transfer: Option<Transfer<'_>>) -> Intent<'m> {
    let Some(Transfer { earlier, .. }) = transfer else { return intent };
    let Intent::Promise { command: Command::Bind(bind), ack, pending } = intent else {
        return intent;
    };
    let command = Command::Transfer { bind, base_index: earlier.changed_index };
    Intent::Promise { command, ack, pending }
}

/// True if another client identifier with the client's MAC address, or a replacement for its device,
/// may have taken over the address.
pub(crate) fn is_superseded<V: LedgerView>(
    address: VpnAddress,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let lease = context.view.binding(address).filter(|it| it.state == BindingState::Active);
    lease.filter(|lease| lease.client != request.client).is_some_and(|lease| {
        lease.hardware == request.hardware && lease.device().is_some()
            || context.globals().former_holder_until(address, &request.client).is_some()
    })
}
