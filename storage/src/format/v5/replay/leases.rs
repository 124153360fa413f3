//! The rules of format 5 for the beginning and the end of a lease.

use super::Ledger;
use replication_ledger::BindingState::{Active, Declined, Expired, Free, Reset};
use replication_ledger::{
    Bind, Binding, BindingKey, BindingState, ClientKey, HeldSince, MemberId, Ownership, PastTime,
    ReservationKey, VpnAddress,
};

impl Ledger {
    pub(super) fn bind(&mut self, sender: MemberId, bind: &Bind) {
        if !self.may_bind(sender, bind) {
            return;
        }
        let now = self.stamp.latest;
        let mut binding = Binding {
            address: bind.address,
            state: Active,
            client: bind.client.clone(),
            hardware: bind.hardware,
            state_since: PastTime::at(now),
            held_since: HeldSince::at(now),
            until: now.plus_seconds(bind.lease_seconds),
            cltt: PastTime::at(now),
            end_index: 0,
            changed_index: self.index(),
            promised_by: sender,
            giaddr: bind.giaddr,
            details: bind.details.clone(),
            classes: bind.classes.clone(),
        };
        let is_continued = |earlier: &&Binding| {
            earlier.state != Free
                || earlier.client == bind.client && earlier.hardware == bind.hardware
        };
        if let Some(earlier) = self.bindings.get(&bind.address).filter(is_continued) {
            inherit(&mut binding, earlier);
            if earlier.state == Active {
                binding.until = binding.until.max(earlier.until);
            }
        }
        self.request_names(bind.address, &bind.client, bind.names.clone());
        self.put(binding);
    }

    fn may_bind(&self, sender: MemberId, bind: &Bind) -> bool {
        let settings = &self.globals.settings;
        let key = bind.reservation.as_ref();
        let is_reserved = match settings.reservation_of(bind.address) {
            Some(reservation) if key == Some(&reservation.key) => true,
            None if settings.in_pool(bind.address) => false,
            _ => return false,
        };
        match self.taken(bind.address) {
            Some(binding) => {
                binding.state != Declined
                    && self.is_holder(binding, &bind.client, key)
                    && self.may_renew(binding)
            }
            None => match self.globals.ownership.of(bind.address) {
                Some(Ownership::Owned(owner)) => owner == sender,
                Some(Ownership::Reserved) => is_reserved,
                _ => false,
            },
        }
    }

    /// The binding of an address, unless the address is free.
    pub(super) fn taken(&self, address: VpnAddress) -> Option<&Binding> {
        self.bindings.get(&address).filter(|binding| binding.state != Free)
    }

    /// True if the binding is this client's, or that of the machine which its reservation names.
    pub(super) fn is_holder(
        &self,
        binding: &Binding,
        client: &ClientKey,
        key: Option<&ReservationKey>,
    ) -> bool {
        let names_holder = |key: &ReservationKey| match key {
            ReservationKey::Hardware(hardware) => *hardware == binding.hardware,
            key => key.names_client(&binding.client, &binding.hardware),
        };
        binding.client == *client
            || self.is_reserved_for(binding.address, key) && key.is_some_and(names_holder)
    }

    pub(super) fn is_reserved_for(
        &self,
        address: VpnAddress,
        key: Option<&ReservationKey>,
    ) -> bool {
        let reservation = self.globals.settings.reservation_of(address);
        reservation.is_some_and(|reservation| Some(&reservation.key) == key)
    }

    fn may_renew(&self, binding: &Binding) -> bool {
        self.lossy_wait().is_none_or(|(since, lossy)| {
            binding.state == Active && (!lossy.authority_over || binding.cltt.log_time() > since)
        })
    }

    pub(super) fn put(&mut self, binding: Binding) {
        let earlier = self.bindings.get(&binding.address);
        if let Some(earlier) = earlier
            && earlier.details.relay_agent_information()
                != binding.details.relay_agent_information()
        {
            self.identifiers.extend(BindingKey::remembered_of(earlier));
        }
        self.bindings.insert(binding.address, binding);
    }

    /// Applies a DHCPRELEASE or DHCPDECLINE. No client gets the address for `seconds`.
    pub(super) fn end_for_client(
        &mut self,
        address: VpnAddress,
        client: &ClientKey,
        base_index: u64,
        state: BindingState,
        seconds: u32,
    ) {
        let now = self.stamp.latest;
        if let Some(binding) = self.bindings.get_mut(&address)
            && binding.state == Active
            && binding.client == *client
            && binding.changed_index <= base_index
        {
            (binding.cltt, binding.until) = (PastTime::at(now), now.plus_seconds(seconds));
            self.end(address, state);
        }
    }

    pub(super) fn reset(&mut self, address: VpnAddress) {
        if self.taken(address).is_some_and(|binding| binding.state == Active) {
            self.end(address, Reset);
        }
    }

    pub(super) fn expire(&mut self, address: VpnAddress) {
        let over = self.taken(address).filter(|binding| binding.until <= self.stamp.earliest);
        match over.map(|binding| binding.state) {
            Some(Active) => self.end(address, Expired),
            Some(Declined) => self.end(address, Reset),
            _ => {}
        }
    }

    pub(super) fn end(&mut self, address: VpnAddress, state: BindingState) {
        let (index, now) = (self.index(), self.stamp.latest);
        if let Some(binding) = self.bindings.get_mut(&address) {
            (binding.state, binding.state_since) = (state, PastTime::at(now));
            (binding.end_index, binding.changed_index) = (index, index);
        }
        self.set_requested(address, None);
    }

    pub(super) fn free(&mut self, address: VpnAddress) {
        let is_ready = self.taken(address).is_some_and(|binding| {
            binding.state.is_ended()
                && binding.until <= self.stamp.earliest
                && self.is_settled(None, binding.end_index)
        });
        let (index, now) = (self.index(), self.stamp.latest);
        if let Some(binding) = self.bindings.get_mut(&address).filter(|_| is_ready) {
            (binding.state, binding.state_since, binding.changed_index) =
                (Free, PastTime::at(now), index);
        }
    }
}

/// Lets a new, active binding continue an earlier one. It keeps the details that the client's last
/// message lacked.
pub(super) fn inherit(binding: &mut Binding, earlier: &Binding) {
    binding.details = std::mem::take(&mut binding.details).or(Some(&earlier.details));
    if binding.giaddr.is_unspecified() {
        binding.giaddr = earlier.giaddr;
    }
    binding.end_index = earlier.end_index;
    if earlier.state == Active {
        (binding.state_since, binding.held_since) = (earlier.state_since, earlier.held_since);
    }
}
