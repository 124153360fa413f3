//! The newest events of the cluster, except those of single leases.
//!
//! The loss of a member and its return become one entry, with the leases that it made meanwhile.
//! These arrive when they are merged, with their own times.

use ops_api::console::ClusterEvent;
use ops_api::events::EventEntry;
use replication_ledger::{Event, EventId, Holding, MemberId};
use std::collections::VecDeque;

/// The number of events about members that are kept, and also that of all other events. Separate
/// limits keep a burst of reservation changes from displacing a failover.
const LEN_MAX: usize = 200;

/// The events, the oldest first.
#[derive(Debug, Default)]
pub(crate) struct RecentEvents(VecDeque<ClusterEvent>);

impl RecentEvents {
    /// Takes an event. They must come in their order. Calls `show` if it is to be kept: most are
    /// about single leases, and there may be thousands in a second.
    pub(crate) fn take(&mut self, event: &Event, show: impl FnOnce() -> EventEntry) {
        match event {
            Event::LeaseBegan(lease) => {
                if let Some(loss) = self.loss_during(lease) {
                    loss.merged += 1;
                }
                return;
            }
            Event::LeaseEnded(..) => return,
            Event::Conflict(lease) => {
                if let Some(loss) = self.loss_during(lease) {
                    loss.conflicts += 1;
                }
            }
            Event::MemberBack(member) => {
                let loss = self.losses_of(*member).next();
                if let Some(loss) = loss.filter(|known| known.until.is_none()) {
                    loss.until = Some(show().at);
                    return;
                }
            }
            _ => {}
        }
        if !event.kind().is_of_lease() {
            self.add(show());
        }
    }

    /// Adds an event that is not about a single lease. Hosts that were changed together are one
    /// event.
    pub(crate) fn add(&mut self, event: EventEntry) {
        if event.host.is_some()
            && let Some(last) = self.0.back_mut()
            && last.event.kind == event.kind
            && log_entry(&last.event) == log_entry(&event)
        {
            last.hosts += 1;
            return;
        }
        let restored = self.0.back().is_some_and(|last| is_restore(&last.event, &event));
        let is_alike =
            |known: &ClusterEvent| is_about_members(&known.event) == is_about_members(&event);
        if self.0.iter().filter(|known| is_alike(known)).count() >= LEN_MAX
            && let Some(oldest) = self.0.iter().position(is_alike)
        {
            self.0.remove(oldest);
        }
        let hosts = u64::from(event.host.is_some());
        self.0.push_back(ClusterEvent {
            event,
            member_name: None,
            until: None,
            merged: 0,
            conflicts: 0,
            hosts,
            restored,
            backup_time: None,
        });
    }

    /// Returns true if a member is lost, or was lost at this time or later, in seconds since 1970.
    pub(crate) fn has_loss_since(&self, time: u64) -> bool {
        let mut losses = self.0.iter().filter(|known| known.event.kind == "member_lost");
        losses.any(|known| known.until.is_none_or(|until| until >= time))
    }

    /// Returns when a member was shut down, unless it has started since.
    pub(crate) fn stopped_at(&self, member: MemberId) -> Option<u64> {
        let mut events = self.0.iter().rev().map(|known| &known.event);
        let newest = events.find(|event| {
            event.member == Some(member.0)
                && matches!(&*event.kind, "member_started" | "member_stopped")
        })?;
        (newest.kind == "member_stopped").then_some(newest.at)
    }

    /// The losses of this member, the newest first.
    fn losses_of(&mut self, member: MemberId) -> impl Iterator<Item = &mut ClusterEvent> {
        let is_loss = move |known: &&mut ClusterEvent| {
            known.event.kind == "member_lost" && known.event.member == Some(member.0)
        };
        self.0.iter_mut().rev().filter(is_loss)
    }

    /// Returns the loss of the member that made this lease, if the lease was made during the loss.
    fn loss_during(&mut self, lease: &Holding) -> Option<&mut ClusterEvent> {
        let begin = lease.begin.seconds();
        self.losses_of(lease.member)
            .find(|known| known.event.at <= begin && known.until.is_none_or(|until| begin <= until))
    }

    /// Returns all events, the newest first.
    pub(crate) fn newest_first(&self) -> Vec<ClusterEvent> {
        self.0.iter().rev().cloned().collect()
    }
}

/// A restore is stored as a partner-down whose survivor was enrolled by the previous log entry. In
/// a real partner-down, the new membership always lies between the two.
fn is_restore(previous: &EventEntry, event: &EventEntry) -> bool {
    let index = |event: &EventEntry| event.id.parse::<EventId>().ok().map(|id| id.index);
    (&*previous.kind, &*event.kind) == ("member_joined", "partner_down")
        && previous.member == event.member
        && index(previous).is_some_and(|joined| index(event) == Some(joined + 1))
}

/// A gap counts, because it may hide such events.
fn is_about_members(event: &EventEntry) -> bool {
    event.member.is_some() || event.kind == "gap"
}

/// Returns the time from which a list, newest first, has every event about members.
pub(crate) fn complete_since(events: &[ClusterEvent]) -> Option<u64> {
    let mut events = events.iter().map(|known| &known.event);
    let newest_gap = events.clone().find(|event| event.kind == "gap");
    newest_gap.or_else(|| events.rfind(|event| is_about_members(event))).map(|event| event.at)
}

/// Returns the part of the id that all events of one log entry have.
fn log_entry(event: &EventEntry) -> Option<&str> {
    event.id.rsplit_once('-').map(|(entry, _)| entry)
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::{ClientKey, HardwareAddress, LeaseEnd, Octets, Timestamp, VpnAddress};
    use std::net::Ipv4Addr;

    fn take(recent: &mut RecentEvents, event: Event, at: u64) {
        let member = match event {
            Event::MemberLost(member) | Event::MemberBack(member) | Event::PartnerDown(member) => {
                Some(member.0)
            }
            _ => None,
        };
        let kind = event.kind().as_str().to_owned();
        recent.take(&event, || EventEntry { kind, at, member, ..EventEntry::default() });
    }

    fn lease(begin: u64, member: u64) -> Holding {
        Holding {
            address: VpnAddress::global([10, 0, 0, 1].into()),
            begin: Timestamp::from_seconds(begin),
            end: Timestamp::NEVER,
            client: ClientKey::from_identifier(&[1]),
            hardware: HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]),
            giaddr: Ipv4Addr::UNSPECIFIED,
            relay_agent_information: Octets::default(),
            host_name: Octets::default(),
            assigned_name: Default::default(),
            ipv6: None,
            member: MemberId(member),
        }
    }

    #[test]
    fn a_restore_is_distinguished_from_a_partner_down() {
        for (survivor, index, restored) in [(4, 18, true), (4, 19, false), (1, 18, false)] {
            let mut recent = RecentEvents::default();
            for (kind, member, index) in
                [("member_joined", 4, 17), ("partner_down", survivor, index)]
            {
                let (id, kind) = (format!("1000-{index}-0"), kind.to_owned());
                recent.add(EventEntry { id, kind, member: Some(member), ..EventEntry::default() });
            }
            assert_eq!(recent.newest_first()[0].restored, restored, "{survivor} at {index}");
        }
    }

    #[test]
    fn a_loss_says_how_long_it_took_and_what_happened_meanwhile() {
        let mut recent = RecentEvents::default();
        let began = |begin, member| Event::LeaseBegan(lease(begin, member));
        take(&mut recent, began(90, 2), 90);
        take(&mut recent, Event::MemberLost(MemberId(2)), 100);
        take(&mut recent, began(105, 1), 105);
        take(&mut recent, Event::MemberBack(MemberId(2)), 220);
        // These were made without a quorum, and are merged now.
        take(&mut recent, began(150, 2), 221);
        take(&mut recent, began(220, 2), 221);
        take(&mut recent, Event::Conflict(lease(160, 2)), 221);
        take(&mut recent, began(221, 2), 221);
        take(&mut recent, Event::LeaseEnded(lease(150, 2), LeaseEnd::Expired), 250);
        let shown = recent.newest_first();
        let kinds: Vec<&str> = shown.iter().map(|known| known.event.kind.as_str()).collect();
        assert_eq!(kinds, ["conflict", "member_lost"]);
        let loss = &shown[1];
        assert_eq!((loss.until, loss.merged, loss.conflicts), (Some(220), 2, 1));
    }

    #[test]
    fn hosts_that_were_changed_together_are_one_event() {
        let mut recent = RecentEvents::default();
        for (kind, id) in [
            ("host_changed", "7-1-0"),
            ("host_changed", "7-1-1"),
            ("host_changed", "7-2-0"),
            ("host_removed", "8-3-0"),
            ("host_removed", "8-3-1"),
            ("host_removed", "8-3-2"),
        ] {
            let (id, kind, host) = (id.to_owned(), kind.to_owned(), Some("a host".to_owned()));
            recent.add(EventEntry { id, kind, host, ..EventEntry::default() });
        }
        let counts: Vec<u64> = recent.newest_first().iter().map(|known| known.hosts).collect();
        assert_eq!(counts, [3, 1, 2]);
    }

    #[test]
    fn other_events_do_not_displace_a_failover() {
        let mut recent = RecentEvents::default();
        take(&mut recent, Event::MemberLost(MemberId(2)), 100);
        (101..1000).for_each(|at| take(&mut recent, Event::Conflict(lease(at, 1)), at));
        assert_eq!(recent.newest_first().len(), LEN_MAX + 1);
        assert_eq!(complete_since(&recent.newest_first()), Some(100));
        recent.add(EventEntry { kind: "gap".to_owned(), at: 2000, ..EventEntry::default() });
        assert_eq!(complete_since(&recent.newest_first()), Some(2000));
    }

    #[test]
    fn a_return_without_a_known_loss_is_an_event() {
        let mut recent = RecentEvents::default();
        take(&mut recent, Event::MemberBack(MemberId(2)), 100);
        take(&mut recent, Event::MemberLost(MemberId(2)), 200);
        take(&mut recent, Event::MemberBack(MemberId(3)), 300);
        assert_eq!(recent.newest_first().len(), 3);
        (0..1000).for_each(|at| take(&mut recent, Event::PartnerDown(MemberId(1)), at));
        assert_eq!(recent.newest_first().len(), LEN_MAX);
    }
}
