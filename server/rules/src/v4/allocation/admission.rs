//! Checks whether a client may have an address at all, by the settings of the operator.

use crate::allocation::offers::{CircuitKey, Offers};
use crate::allocation::quota::{DefaultLimit, has};
use crate::context::DecisionContext;
use crate::limits::{
    ADDRESSES_PER_LINE_MAX, ADDRESSES_PER_LINE_MIN, ADDRESSES_PER_MAC_WITH_ROOM,
    OFFERS_PER_CIRCUIT_MAX, SAME_HARDWARE_MAX,
};
use crate::records::recent;
use crate::v4::allocation::allocator::Choice;
use crate::v4::parsed_message::RelayOptions;
use crate::v4::request::Request;
use crate::v4::subnet_selection::{self, Link};
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    Binding, BindingState, BootpService, Class, ClientKey, LedgerView, Line, Subnet, VpnAddress,
};
use replication_member::Mode;

/// True if this subnet serves the client.
// [H-31] Administrative policy: a subnet may serve only known clients. Others are ignored.
pub(crate) fn serves(subnet: &Subnet, request: &Request<'_>) -> bool {
    let rules = &subnet.clients;
    match (request.message.is_bootp(), rules.bootp) {
        (true, BootpService::Refused) => false,
        // [H-57] The operator permits automatic addresses for BOOTP clients separately.
        (true, BootpService::Reserved) => request.has_reservation,
        (true, BootpService::Automatic) | (false, _) => {
            !rules.known_only || request.inputs.is_known
        }
    }
}

/// Checks that the client may have one more address.
///
/// Addresses that the client already has do not count. For a reserved address, only the limit of
/// its class counts.
///
/// Two clients may exceed a limit together if their promises are committed at the same time. That
/// cannot happen on one circuit, because offers and uncommitted promises count there.
///
/// # Errors
/// The limit that forbids it.
// [O-08] A device that forges hardware addresses gets only its share of the pool.
pub(crate) fn within_limit<V: LedgerView>(
    choice: &Choice<'_>,
    request: &Request<'_>,
    relay: &RelayOptions<'_>,
    context: &DecisionContext<'_, V>,
    offers: &Offers,
) -> Result<(), DropReason> {
    if has(&request.client, choice.address, context) {
        return Ok(());
    }
    let classes = request.inputs.classes;
    if classes.of(context.settings()).any(|class| is_class_full(class, request, context)) {
        return Err(DropReason::ClassLimit);
    }
    if choice.reservation.is_some() {
        return Ok(());
    }
    let subnet = choice.subnet;
    let rules = &subnet.clients;
    if has_hardware_enough(subnet, request, context) {
        context.refused_by(rules.has_default_mac_limit.then_some(DefaultLimit::Hardware));
        return Err(DropReason::HardwareLimit);
    }
    let of_class = |max: fn(&Class) -> Option<u32>| classes.of(context.settings()).find_map(max);
    let is_full = |line, max| is_line_full(line, max, subnet, request, context);
    let by_remote_id = of_class(|class| class.addresses_per_remote_id_max);
    let by_remote_id = by_remote_id.or(rules.addresses_per_remote_id_max);
    if let (Some(max), Some(remote_id)) = (by_remote_id, relay.remote_id)
        && is_full(Line::Remote(remote_id), max)
    {
        return Err(DropReason::RemoteIdLimit);
    }
    let by_circuit_id = of_class(|class| class.addresses_per_circuit_id_max);
    let by_circuit_id = by_circuit_id.or(rules.addresses_per_circuit_id_max);
    let (max, default_limit) = match (relay.remote_id, relay.circuit_id, by_circuit_id) {
        (_, Some(_), Some(max)) => (max, None),
        (Some(_), circuit_id, _) if by_remote_id.is_none() => {
            let limit = circuit_id.map_or(DefaultLimit::RemoteId, |_| DefaultLimit::Circuit);
            (usual_line_limit(subnet, context), Some(limit))
        }
        // Without a remote-id, the circuit may be the interface of a whole network.
        _ => return Ok(()),
    };
    let giaddr = request.message.header.giaddr;
    let line = Line::new(giaddr, relay.remote_id, relay.circuit_id);
    let pool_len = context.index.pool_len(context.settings(), subnet);
    let circuit = CircuitKey::from_relay_options(subnet.at(giaddr), relay, pool_len);
    let is_new = |(address, client): &(VpnAddress, &ClientKey)| {
        **client != request.client && !has(client, *address, context)
    };
    // These are at most the few offers of one circuit.
    let offered = offers.on_circuit(circuit).filter(is_new).count();
    if is_full(line, max.saturating_sub(offered as u32)) {
        context.refused_by(default_limit);
        return Err(DropReason::CircuitIdLimit);
    }
    // Offers end within seconds, so the operator need not hear of this.
    if offered >= OFFERS_PER_CIRCUIT_MAX { Err(DropReason::CircuitIdLimit) } else { Ok(()) }
}

/// Returns the most addresses for one line if the operator has set no limit for lines.
fn usual_line_limit<V: LedgerView>(subnet: &Subnet, context: &DecisionContext<'_, V>) -> u32 {
    let half = context.index.pool_len(context.settings(), subnet) / 2;
    // The upper limit has 32 bits.
    half.clamp(u64::from(ADDRESSES_PER_LINE_MIN), u64::from(ADDRESSES_PER_LINE_MAX)) as u32
}

/// True if other client identifiers with the client's hardware address have the permitted number of
/// addresses on this link.
fn has_hardware_enough<V: LedgerView>(
    subnet: &Subnet,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let max = subnet.clients.addresses_per_mac_max as usize;
    // Some links have no hardware addresses (RFC 4390).
    // At most `SAME_HARDWARE_MAX` records are read, so a higher limit is never reached.
    if request.hardware.octets().is_empty() || max > SAME_HARDWARE_MAX {
        return false;
    }
    let settings = context.settings();
    let on_link = |address| {
        let other = settings.subnet_of(address);
        other.is_some_and(|other| {
            let same_network = other.network.is_some() && other.network == subnet.network;
            other.vpn == subnet.vpn && (other.prefix == subnet.prefix || same_network)
        })
    };
    let held = first_active(
        context.view.bindings_of_hardware(&request.hardware).filter(|it| it.is_ipv4()),
        context.mode,
    );
    let others = held.filter(|b| b.client != request.client && on_link(b.address));
    if !subnet.clients.has_default_mac_limit {
        return others.take(max).count() >= max;
    }
    // A live system has a new identifier at each boot, and so has each container of a machine.
    let count = others.take(ADDRESSES_PER_MAC_WITH_ROOM).count();
    count >= ADDRESSES_PER_MAC_WITH_ROOM || count >= max && is_nearly_full(subnet, context)
}

/// True if less than a fifth of the pools on the subnet's link is free.
fn is_nearly_full<V: LedgerView>(subnet: &Subnet, context: &DecisionContext<'_, V>) -> bool {
    let subnets = subnet_selection::link_of(subnet, context).into_iter().flat_map(Link::subnets);
    let free_in = |pool| {
        context.globals().servers().map(move |(server, _)| context.view.free_count(server, pool))
    };
    let free: u64 = subnets.flat_map(Subnet::pool_ranges).flat_map(free_in).sum();
    5 * free < context.index.pool_len(context.settings(), subnet)
}

/// Returns the promises among the records of a hardware address, without reading its history.
fn first_active<'a>(
    records: impl Iterator<Item = &'a Binding>,
    mode: Mode,
) -> impl Iterator<Item = &'a Binding> {
    // Held records come first, unless the journal of an isolated member has changed some.
    let records = records.take_while(move |b| b.is_held() || mode == Mode::Isolated);
    // Faulty devices on many links may share one hardware address.
    records.take(SAME_HARDWARE_MAX).filter(|b| b.state == BindingState::Active)
}

/// True if other clients of this line have `max` addresses of the subnet's VPN, or more.
fn is_line_full<V: LedgerView>(
    line: Line<'_>,
    max: u32,
    subnet: &Subnet,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let vpn = subnet.vpn.number();
    let all = context.view.counts_of_line(vpn, line).active;
    if all < max {
        return false;
    }
    let own = recent(context.view.bindings_of_client(&request.client)).filter(|binding| {
        let is_active = binding.state == BindingState::Active && binding.address.vpn == vpn;
        is_active && binding.counted_lines().any(|of| of == line)
    });
    // The client's own addresses are among all.
    all.saturating_sub(own.count() as u32) >= max
}

/// True if the other clients of the class have as many addresses as the class permits.
///
/// The count is that of the whole cluster, as far as this member knows it. Members that are cut off
/// from each other count separately.
fn is_class_full<V: LedgerView>(
    class: &Class,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let (Some(number), Some(max)) = (class.limited(), class.addresses_max) else { return false };
    let view = context.view;
    let held = view.held_in_class(number);
    if held < u64::from(max) {
        return false;
    }
    let own = recent(view.bindings_of_client(&request.client)).filter(|binding| {
        binding.state == BindingState::Active && binding.classes.contains(number)
    });
    // On an isolated member, the two counts may be of different moments.
    held.saturating_sub(own.count() as u64) >= u64::from(max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::view::contract::sample;
    use std::iter::repeat_n;

    #[test]
    fn few_records_of_a_hardware_address_are_read() {
        let [active, free] =
            [BindingState::Active, BindingState::Free].map(|state| Binding { state, ..sample() });
        let found_and_read = |active_len, mode| {
            let mut read = 0;
            let records = repeat_n(&active, active_len).chain(repeat_n(&free, 100_000));
            (first_active(records.inspect(|_| read += 1), mode).count(), read)
        };
        assert_eq!(found_and_read(2, Mode::Quorum), (2, 3));
        assert_eq!(found_and_read(2, Mode::Isolated), (2, SAME_HARDWARE_MAX));
        assert_eq!(found_and_read(1000, Mode::Quorum), (SAME_HARDWARE_MAX, SAME_HARDWARE_MAX));
    }
}
