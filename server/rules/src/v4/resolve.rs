//! Resolves a message into a [`Request`]: its client and VPN first, then its host and classes.

use crate::context::{Arrival, DecisionContext};
use crate::policy::classes::ExpressionInputs;
use crate::policy::given_names::GivenNames;
use crate::policy::hosts::host_keys;
use crate::policy::keys::KeyValues;
use crate::v4::parsed_message::{ParsedMessage, RelayOptions};
use crate::v4::request::Request;
use crate::v4::{identity, subnet_selection};
use crate::why::drop_reason::DropReason;
use replication_ledger::{Host, LedgerView, Settings, Subnet, VpnNumber};
use std::net::Ipv4Addr;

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
            preferred_server: None,
            host: None,
            keys: KeyValues::default(),
            has_reservation: false,
            given_names: None,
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
        self.inputs.subnet = link.iter().min().and_then(|lowest| settings.subnets.get(*lowest));
        let inputs = &self.inputs;
        self.keys = KeyValues::new(settings, |key| {
            key.family.has_ipv4().then(|| key.value_for(inputs, |when| inputs.satisfies(when)))?
        });
        let keys = host_keys(&self.client, &self.hardware, relay);
        let subnets = link.iter().filter_map(|place| settings.subnets.get(*place));
        let prefixes = subnets.map(|subnet| subnet.prefix);
        let vpn = subnet.map_or(VpnNumber::GLOBAL, |subnet| subnet.vpn.number());
        self.host = self.keys.find_host(context.view.hosts(), vpn, &keys, prefixes);
        self.given_names = Some(GivenNames { hosts: context.view.hosts(), index: context.index });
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
        self.inputs.locate(context, subnet, self.host, &self.keys);
        match self.inputs.classes.of(settings).any(|class| class.is_ignored) {
            true => Err(DropReason::IgnoredClass),
            false => Ok(()),
        }
    }
}
