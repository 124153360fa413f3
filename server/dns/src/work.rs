//! Does the DNS updates for one entry of the ledger.

use crate::dhcid::owners;
use crate::exchange::{ExchangeError, Fence, NameServers, Response, exchange};
use crate::limits;
use crate::procedure::{NextStep, Subject, UpdateRequest, is_mark_of_dhcpd};
use crate::rivals::Rivals;
use crate::update::{RecordType, Update};
use domain::base::iana::Rcode;
use replication_ledger::{
    ClientDnsNames, ClientKey, DnsResult, DnsSettings, DnsZone, LeaseKey, NameEntry, NameOwnership,
    Octets, TakeOver, VpnNumber,
};

/// The VPN and the name of a zone. Two VPNs may have zones of the same name.
pub(crate) type ZoneKey = (VpnNumber, Octets);

/// Returns the key of a zone.
pub(crate) fn key_of(zone: &DnsZone) -> ZoneKey {
    (zone.vpn, zone.name.clone())
}

/// The result of the updates for one entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WorkResult {
    /// The result for the ledger. The text has the reason if an update failed.
    Concluded(DnsResult, String),
    /// No server of this zone answers, so there is no result.
    Away(ZoneKey),
    /// This member no longer leads, or has lost a GSS-TSIG session. The entry stays due.
    Postponed,
}

/// The reason why an entry could not be updated.
enum Trouble {
    Taken,
    Denied(String),
    Away(ZoneKey),
    Postponed,
}

/// Deletes the old records and adds the requested ones. If a deletion fails, the others are still
/// done.
pub(crate) async fn work(
    entry: &NameEntry,
    rivals: &Rivals,
    settings: &DnsSettings,
    fence: &impl Fence,
    servers: &NameServers,
) -> WorkResult {
    let doing = Doing { key: entry.address, vpn: entry.vpn(), settings, fence, servers };
    let mut denied = None;
    for old in entry.to_remove() {
        match doing.remove(old).await {
            Ok(()) => {}
            Err(Trouble::Denied(reason)) => denied = Some(reason),
            // A deletion never has this result.
            Err(Trouble::Taken) => {}
            Err(Trouble::Away(zone)) => return WorkResult::Away(zone),
            Err(Trouble::Postponed) => return WorkResult::Postponed,
        }
    }
    let added = match entry.to_add() {
        Some(requested) => doing.add(requested, rivals).await,
        None => Ok(true),
    };
    let zoneless = || {
        WorkResult::Concluded(DnsResult::NoZone, "no zone is configured for this name".to_owned())
    };
    match (added, denied) {
        (Err(Trouble::Away(zone)), _) => WorkResult::Away(zone),
        (Err(Trouble::Postponed), _) => WorkResult::Postponed,
        (Err(Trouble::Denied(reason)), _) | (_, Some(reason)) => {
            WorkResult::Concluded(DnsResult::Denied, reason)
        }
        (Err(Trouble::Taken), None) => {
            let reason = "the name belongs to another client, or was not added by this cluster";
            WorkResult::Concluded(DnsResult::Conflict, reason.to_owned())
        }
        (Ok(false), None) => zoneless(),
        (Ok(true), None) => WorkResult::Concluded(DnsResult::Done, String::new()),
    }
}

/// Returns the zones that an entry needs now.
pub(crate) fn zones<'s>(entry: &NameEntry, settings: &'s DnsSettings) -> Vec<&'s DnsZone> {
    let all = entry.to_remove().chain(entry.to_add());
    let needed = all.flat_map(|names| {
        let records = &names.records;
        let forward = settings.forward_zone(entry.vpn(), &records.name).filter(|_| records.forward);
        let reverse =
            settings.pointer_zone(entry.vpn(), names.ip(entry.address)).filter(|_| records.reverse);
        [forward, reverse]
    });
    needed.flatten().collect()
}

struct Doing<'a, F> {
    key: LeaseKey,
    vpn: VpnNumber,
    settings: &'a DnsSettings,
    fence: &'a F,
    servers: &'a NameServers,
}

impl<F: Fence> Doing<'_, F> {
    /// Deletes records. Those outside all configured zones stay in DNS, because no server is
    /// configured that could delete them.
    async fn remove(&self, old: &ClientDnsNames) -> Result<(), Trouble> {
        let owners = owners(old);
        let names = self.subject(old, &owners[0]);
        if old.records.forward
            && let Some(zone) = self.settings.forward_zone(self.vpn, &old.records.name)
        {
            for client in &owners {
                self.run(UpdateRequest::RemoveAddress, zone, Subject { client, ..names }).await?;
            }
        }
        if old.records.reverse
            && let Some(zone) = self.settings.pointer_zone(self.vpn, names.address)
        {
            self.run(UpdateRequest::RemovePointer, zone, names).await?;
        }
        Ok(())
    }

    fn subject<'n>(&self, names: &'n ClientDnsNames, client: &'n ClientKey) -> Subject<'n> {
        Subject {
            records: &names.records,
            address: names.ip(self.key),
            client,
            displaced: &[],
            companion: None,
            has_twin: false,
        }
    }

    /// Adds records. Returns false if a zone is missing.
    async fn add(&self, requested: &ClientDnsNames, rivals: &Rivals) -> Result<bool, Trouble> {
        let (mut complete, owners) = (true, owners(requested));
        let names = Subject {
            displaced: &rivals.displaced,
            companion: rivals.companion,
            has_twin: rivals.has_twin,
            ..self.subject(requested, &owners[0])
        };
        if rivals.is_of_member {
            return Err(Trouble::Taken);
        }
        if requested.records.forward && rivals.roamed_to.is_none() {
            match self.settings.forward_zone(self.vpn, &requested.records.name) {
                // Otherwise the name would change hands at every refresh.
                Some(zone) if zone.take_over == TakeOver::All && rivals.has_later_owner => {}
                Some(zone) => self.claim(zone, names, &owners[1..], rivals).await?,
                None => complete = false,
            }
        }
        // This comes last, because an address must not lead to a name of another client.
        if requested.records.reverse {
            match self.settings.pointer_zone(self.vpn, names.address) {
                Some(zone) => self.run(UpdateRequest::SetPointer, zone, names).await?,
                None => complete = false,
            }
        }
        Ok(complete)
    }

    /// Adds the address record. If the name is taken, it is replaced as far as that is permitted.
    /// An IPv6 address may also have it under the DHCID of one of `ipv4_clients`.
    async fn claim(
        &self,
        zone: &DnsZone,
        names: Subject<'_>,
        ipv4_clients: &[ClientKey],
        rivals: &Rivals,
    ) -> Result<(), Trouble> {
        use UpdateRequest::{Claim, Join, RemovePointer, Renew};
        use UpdateRequest::{TakeAny, TakeFrom, TakeMarked, TakeUnowned};
        let holders = Vec::from_iter(rivals.evicted.iter().flat_map(|(_, holder)| owners(holder)));
        let mut attempts =
            Vec::from_iter(ipv4_clients.iter().map(|client| (Renew, Subject { client, ..names })));
        attempts.extend(rivals.ipv6_owners.iter().map(|twin| (Join(twin), names)));
        attempts.extend(holders.iter().map(|holder| (TakeFrom(holder), names)));
        let mut claimed = self.run(Claim, zone, names).await;
        for (request, subject) in attempts {
            if matches!(claimed, Err(Trouble::Taken)) {
                claimed = self.run(request, zone, subject).await;
            }
        }
        if matches!(claimed, Err(Trouble::Taken)) {
            claimed = match zone.take_over {
                TakeOver::Nothing => claimed,
                TakeOver::Dhcpd => {
                    let query = Update::query(&names.records.name, RecordType::Txt);
                    let texts = self.ask(zone, &query).await?.records;
                    match texts.iter().find(|text| is_mark_of_dhcpd(text)) {
                        Some(mark) => self.run(TakeMarked(mark), zone, names).await,
                        None => claimed,
                    }
                }
                TakeOver::Unowned => self.run(TakeUnowned, zone, names).await,
                TakeOver::All => self.run(TakeAny, zone, names).await,
            };
        }
        // The client may have had the name before.
        if matches!(claimed, Err(Trouble::Taken))
            && let Some(reverse) = self.settings.pointer_zone(self.vpn, names.address)
        {
            self.run(RemovePointer, reverse, names).await?;
        }
        claimed
    }

    async fn ask(&self, zone: &DnsZone, update: &Update) -> Result<Response, Trouble> {
        let answer = exchange(self.settings, zone, update, self.fence, self.servers).await;
        answer.map_err(|error| match error {
            ExchangeError::Away => Trouble::Away(key_of(zone)),
            ExchangeError::Fenced | ExchangeError::NoSession => Trouble::Postponed,
            refused => Trouble::Denied(refused.to_string()),
        })
    }

    async fn run(
        &self,
        first: UpdateRequest<'_>,
        zone: &DnsZone,
        names: Subject<'_>,
    ) -> Result<(), Trouble> {
        let mut request = first;
        for _ in 0..limits::MESSAGES_MAX {
            let answer = self.ask(zone, &request.update(zone, names)).await?.rcode;
            match request.next(answer) {
                NextStep::Ask(next) => request = next,
                NextStep::Done => return Ok(()),
                NextStep::Taken => return Err(Trouble::Taken),
                NextStep::Denied => return Err(denied(answer, zone)),
            }
        }
        Err(Trouble::Denied(
            "the records for this name kept changing on the DNS server during the update"
                .to_owned(),
        ))
    }
}

fn denied(answer: Rcode, zone: &DnsZone) -> Trouble {
    let may_be_samba = answer == Rcode::NOTIMP && zone.ownership == NameOwnership::Dhcid;
    let hint = if may_be_samba { "; for Samba, set ownership = \"txt\" in the zone" } else { "" };
    Trouble::Denied(format!("the DNS server returned {answer}{hint}"))
}
