//! Applies the enrolment, loss, return and removal of members, their settled indexes, and the
//! bucket map.

use super::{Applied, Applying};
use crate::view::LedgerTable;
use crate::{
    BucketMap, ContactLoss, Event, Fingerprint, MemberChange, MemberId, MemberRecord, Outcome,
    Refusal, Role, Session,
};
use std::net::Ipv4Addr;

impl<T: LedgerTable> Applying<'_, T> {
    pub(super) fn enroll(
        &mut self,
        member: MemberId,
        name: String,
        role: Role,
        server_identifier: Option<Ipv4Addr>,
        key: Option<Fingerprint>,
    ) -> Applied {
        let globals = self.table.globals_mut();
        if let Some(known) = globals.members.get_mut(&member) {
            // The member is enrolled already: its proposer did not receive the outcome, or its
            // address has changed.
            if known.removed || (known.role, known.key) != (role, key) || known.name != name {
                return Err(Refusal::MemberIdUsed);
            }
            known.server_identifier = server_identifier;
            return Ok(Outcome::Done { count: 0 });
        }
        let member_now = MemberRecord {
            name,
            role,
            server_identifier,
            key,
            session: Session(0),
            settled_index: 0,
            lost: None,
            removed: false,
            merged_sequence: 0,
        };
        globals.members.insert(member, member_now);
        // The first server owns every pool, because no other server can have promised an address.
        let servers: Vec<MemberId> = globals.servers().map(|(id, _)| id).collect();
        if servers == [member] {
            globals.buckets = globals.buckets.shared_by(&servers);
            self.adopt_pools();
        }
        self.member_changed(member, MemberChange::Joined);
        Ok(Outcome::Done { count: 1 })
    }

    pub(super) fn member_changed(&mut self, member: MemberId, change: MemberChange) {
        if self.table.globals().version >= MemberChange::SINCE {
            self.table.record_event(Event::MemberChanged(member, change));
        }
    }

    // [AV-Q9] A member that is removed counts as lost from then on, until its authority is over.
    pub(super) fn remove(&mut self, member: MemberId) -> Applied {
        let (index, at) = (self.index, self.now);
        let globals = self.table.globals_mut();
        let others = globals.servers().filter(|(id, m)| *id != member && !m.removed);
        let (has_others, others_serve) = others
            .fold((false, false), |(_, serve), (_, other)| (true, serve || other.lost.is_none()));
        let resumed_index = globals.resumed.as_ref().map_or(0, |resumed| resumed.base_index);
        let leaving = globals.members.get_mut(&member).ok_or(Refusal::NoSuchMember)?;
        if leaving.removed {
            return Ok(Outcome::Done { count: 0 });
        }
        // Without another server in contact, no client would be served.
        let is_needed = !has_others || leaving.serves() && !others_serve;
        if leaving.role == Role::Server && is_needed {
            return Err(Refusal::LastServer);
        }
        leaving.removed = true;
        // [AV-W3] A member that was stated to be switched off is not waited for again.
        let switched_off = leaving.lost.filter(|lost| lost.index <= resumed_index);
        leaving.lost = switched_off.or(Some(ContactLoss { at, index }));
        globals.draining.remove(&member);
        self.member_changed(member, MemberChange::Removed);
        Ok(Outcome::Done { count: 1 })
    }

    pub(super) fn contact_lost(&mut self, id: MemberId) -> Applied {
        let (index, at) = (self.index, self.now);
        let members = &mut self.table.globals_mut().members;
        let member = members.get_mut(&id).ok_or(Refusal::NoSuchMember)?;
        if member.lost.is_some() {
            return Ok(Outcome::Done { count: 0 });
        }
        member.lost = Some(ContactLoss { at, index });
        self.table.record_event(Event::MemberLost(id));
        Ok(Outcome::Done { count: 1 })
    }

    pub(super) fn contact_restored(&mut self, id: MemberId, session: Session) -> Applied {
        let members = &mut self.table.globals_mut().members;
        let member = members.get_mut(&id).ok_or(Refusal::NoSuchMember)?;
        if member.removed {
            return Err(Refusal::NotServer);
        }
        // Sessions only grow, so a lower one is a late copy of an earlier return and must change
        // nothing.
        if session < member.session {
            return Err(Refusal::StaleSession);
        }
        member.session = session;
        if member.lost.take().is_some() {
            self.table.record_event(Event::MemberBack(id));
        }
        // Pools that were configured while no server was in contact have no owner yet.
        self.adopt_pools();
        Ok(Outcome::Done { count: 1 })
    }

    /// Stores the settled indexes of members. That of a lost member does not change.
    pub(super) fn settle(&mut self, indexes: &[(MemberId, u64)]) -> Outcome {
        let members = &mut self.table.globals_mut().members;
        let mut count = 0;
        for (id, index) in indexes {
            if let Some(member) = members.get_mut(id)
                && member.lost.is_none()
                && *index > member.settled_index
            {
                member.settled_index = *index;
                count += 1;
            }
        }
        Outcome::Done { count }
    }

    pub(super) fn set_buckets(&mut self, buckets: BucketMap) -> Applied {
        let globals = self.table.globals_mut();
        let all_serve = buckets
            .owners()
            .iter()
            .all(|id| globals.members.get(id).is_some_and(|m| m.role == Role::Server));
        if !buckets.is_complete() || !all_serve {
            return Err(Refusal::BadBuckets);
        }
        globals.buckets = buckets;
        Ok(Outcome::Done { count: 1 })
    }
}
