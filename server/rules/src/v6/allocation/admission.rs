//! Checks that a class and a line may have one more lease, and keeps the lease for its IA.

use super::pools::{pools, pools_len};
use super::search::{Choice, Search};
use crate::allocation::offers::{CircuitKey, Offers};
use crate::allocation::quota::{DefaultLimit, has};
use crate::limits::{ADDRESSES_PER_LINE_MAX, OFFERS_PER_CIRCUIT_MAX, PREFIXES_PER_LINE};
use crate::why::drop_reason::DropReason;
use replication_ledger::{BindingState, Class, IaType, LedgerView, Line, VpnNumber};

impl<V: LedgerView> Search<'_, '_, V> {
    /// Keeps the lease from other clients until it is committed, or the offer has run out.
    ///
    /// # Errors
    /// The client's class or line has as many leases as it may.
    pub(in crate::v6) fn offer(
        &self,
        choice: &Choice<'_>,
        offers: &mut Offers,
    ) -> Result<(), DropReason> {
        let mut classes = self.request.classes.of(self.request.settings);
        if classes.any(|class| self.is_class_full(class, choice)) && !self.has(choice) {
            return Err(DropReason::ClassLimit);
        }
        let circuit = self.circuit();
        if choice.reservation.is_none()
            && let Some((max, default_limit)) = self.line_limit(choice)
            && !self.has(choice)
            && self.is_line_full(max, circuit, offers)
        {
            self.context.refused_by(default_limit);
            return Err(DropReason::LineLimit);
        }
        offers.insert(choice.key, &self.ia.client, circuit, self.context.now);
        Ok(())
    }

    /// True if other IAs have all leases of this type that the class permits, as far as this member knows.
    fn is_class_full(&self, class: &Class, choice: &Choice<'_>) -> bool {
        let ia_type = IaType::of(choice.prefix);
        let (Some(number), Some(max)) = (class.limited6(ia_type), class.ipv6.limits(ia_type).total)
        else {
            return false;
        };
        let earlier = self.earlier.iter().filter_map(|ia| ia.lease.as_ref()).filter(|it| {
            IaType::of(it.choice.prefix) == ia_type && !has(&it.client, it.choice.key, self.context)
        });
        let own = self
            .own_records()
            .filter(|(it, _)| it.state == BindingState::Active && it.classes.contains(number));
        let all = self.context.view.held_in_class(number) + earlier.count() as u64;
        all.saturating_sub(own.count() as u64) >= u64::from(max)
    }

    /// Returns the limit for lines of the client's first class that has one.
    fn line_limit_of_class(&self) -> Option<u32> {
        let mut classes = self.request.classes.of(self.request.settings);
        classes.find_map(|class| class.ipv6.limits(self.ia.client.ia_type()?).per_line)
    }

    /// Returns the line as the table of offers knows it. Addresses and prefixes count separately.
    fn circuit(&self) -> CircuitKey {
        let (request, ia_type) = (self.request, self.ia.sent.ia_type);
        let mut place = [u8::from(self.ia.is_for_addresses()); 21];
        place[..4].copy_from_slice(&request.link.vpn.0.to_be_bytes());
        place[4..20].copy_from_slice(&request.link_address().octets());
        // Most relay agents send one Interface-Id for a whole link, whose clients need many offers.
        let rules = &request.link.named.clients;
        let remote_id = request.parsed.remote_id();
        let is_line = remote_id.is_some()
            || self.line_limit_of_class().is_some()
            || rules.addresses_per_line_max.or(rules.prefixes_per_line_max).is_some();
        let interface_id = request.parsed.interface_id().filter(|_| is_line);
        CircuitKey::new(&place, interface_id, remote_id, pools_len(request.link, ia_type))
    }

    /// Returns the most leases of the line, and the name of that limit unless the operator has set it.
    fn line_limit(&self, choice: &Choice<'_>) -> Option<(u32, Option<DefaultLimit>)> {
        let rules = &choice.subnet.clients;
        let (configured, default, name) = match self.ia.is_for_addresses() {
            true => (
                rules.addresses_per_line_max,
                ADDRESSES_PER_LINE_MAX,
                DefaultLimit::AddressesPerLine,
            ),
            false => {
                (rules.prefixes_per_line_max, PREFIXES_PER_LINE, DefaultLimit::PrefixesPerLine)
            }
        };
        let configured = self.line_limit_of_class().or(configured);
        let max = match self.request.line() {
            Line::Unnamed6(_) => None,
            Line::Circuit6(..) => configured,
            _ => configured.or(Some(default)),
        };
        Some((max.filter(|max| *max < u32::MAX)?, configured.is_none().then_some(name)))
    }

    /// True if other IAs of the line have `max` leases or offers of this type.
    fn is_line_full(&self, max: u32, circuit: CircuitKey, offers: &Offers) -> bool {
        let (context, line) = (self.context, self.request.line());
        let offered =
            offers.on_circuit(circuit).take(OFFERS_PER_CIRCUIT_MAX).filter(|(key, client)| {
                **client != self.ia.client
                    && offers.is_offered(*key, context.now)
                    && !has(client, *key, context)
            });
        let offered = offered.count();
        // The ledger counts a line in each space.
        let pools = pools(self.request.link, self.ia.sent.ia_type);
        let keys = pools.filter_map(|pool| pool.keys(&context.globals().spaces).next());
        let mut spaces: Vec<VpnNumber> = keys.map(|(keys, _)| keys.vpn).collect();
        spaces.sort_unstable();
        spaces.dedup();
        let leased =
            spaces.iter().map(|space| context.view.counts_of_line(*space, line).active as usize);
        let all = leased.sum::<usize>() + offered;
        // The new lease replaces one of the IA's own.
        let replaces = || {
            self.own_records().any(|(it, _)| {
                it.state == BindingState::Active
                    && spaces.contains(&it.address.vpn)
                    && it.line() == line
            })
        };
        // One more offer would displace an older one, which then would not count.
        offered >= OFFERS_PER_CIRCUIT_MAX
            || all > max as usize
            || all == max as usize && !replaces()
    }
}
