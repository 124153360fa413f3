//! The rules of format 5 for members, partner-down, and the waits before an address is reused.

use super::Ledger;
use replication_ledger::{
    Assertion, ContactLoss, LossyRecovery, MemberId, MemberRecord, Ownership, PartnerDown, Role,
    Session, Timestamp, lease_seconds_max,
};
use std::net::Ipv4Addr;

impl Ledger {
    /// True for a server in contact that still has this session.
    pub(super) fn is_current(&self, sender: MemberId, session: Session) -> bool {
        let member = self.globals.members.get(&sender);
        member.is_some_and(|member| member.serves() && member.session == session)
    }

    pub(super) fn enroll(
        &mut self,
        id: MemberId,
        name: String,
        role: Role,
        server_identifier: Option<Ipv4Addr>,
    ) {
        if let Some(known) = self.globals.members.get_mut(&id) {
            if !known.removed && known.role == role && known.name == name {
                known.server_identifier = server_identifier;
            }
            return;
        }
        let member = MemberRecord {
            name,
            role,
            server_identifier,
            key: None,
            session: Session(0),
            settled_index: 0,
            lost: None,
            removed: false,
            merged_sequence: 0,
        };
        self.globals.members.insert(id, member);
        if self.globals.servers().map(|(server, _)| server).eq([id]) {
            self.adopt_pools();
        }
    }

    pub(super) fn remove(&mut self, id: MemberId) {
        let has_other = self.globals.servers().any(|(other, known)| other != id && !known.removed);
        let lost = Some(self.loss());
        if let Some(member) = self.globals.members.get_mut(&id)
            && !member.removed
            && (has_other || member.role != Role::Server)
        {
            (member.removed, member.lost) = (true, lost);
        }
    }

    pub(super) fn contact_lost(&mut self, id: MemberId) {
        let loss = self.loss();
        if let Some(member) = self.globals.members.get_mut(&id) {
            member.lost.get_or_insert(loss);
        }
    }

    fn loss(&self) -> ContactLoss {
        ContactLoss { at: self.stamp.latest, index: self.index() }
    }

    pub(super) fn contact_restored(&mut self, id: MemberId, session: Session) {
        if let Some(member) = self.globals.members.get_mut(&id)
            && !member.removed
            && session >= member.session
        {
            (member.session, member.lost) = (session, None);
            self.adopt_pools();
        }
    }

    pub(super) fn settle(&mut self, indexes: &[(MemberId, u64)]) {
        for (id, index) in indexes {
            if let Some(member) = self.globals.members.get_mut(id).filter(|m| m.lost.is_none()) {
                member.settled_index = member.settled_index.max(*index);
            }
        }
    }

    pub(super) fn assert_partner_down(&mut self, assertion: PartnerDown) {
        let PartnerDown { epoch, survivor, set_aside, ended, lossy, known_index } = assertion;
        let ContactLoss { at, index } = self.loss();
        let globals = &mut self.globals;
        let is_server = globals.servers().any(|(id, known)| id == survivor && !known.removed);
        if epoch <= globals.epoch || !is_server {
            return;
        }
        globals.epoch = epoch;
        for (_, member) in globals.members.iter_mut().filter(|(id, _)| **id != survivor) {
            (member.removed, member.lost) = (true, Some(ContactLoss { at, index }));
        }
        let settings = &globals.settings;
        let wait_until = lossy.map_or(at, |lossy| {
            let longest = lease_seconds_max(globals).max(settings.mclt_max_seconds);
            let longest = longest.max(lossy.lease_seconds_max);
            at.plus_seconds(longest.saturating_add(settings.margin_seconds))
        });
        let lacks_entries = lossy.is_some();
        globals.assertion = Some(Assertion {
            at,
            index,
            survivor,
            known_index,
            lossy,
            wait_until,
            lacks_entries,
            ipv6_wait_until: Default::default(),
        });
        for range in set_aside {
            self.change_ownership(range, |_| Some(Ownership::Disowned { last: None, index }));
        }
        ended.into_iter().for_each(|address| self.reset(address));
    }

    /// The beginning and the terms of a lossy recovery, while its wait lasts.
    pub(super) fn lossy_wait(&self) -> Option<(Timestamp, LossyRecovery)> {
        let assertion = self.globals.assertion.filter(|a| self.stamp.earliest < a.wait_until)?;
        Some((assertion.at, assertion.lossy?))
    }

    /// True if this member cannot have a running promise that the log lacks.
    pub(in crate::format::v5) fn is_authority_over(&self, member: &MemberRecord) -> bool {
        let settings = &self.globals.settings;
        let wait = settings.mclt_max_seconds.saturating_add(settings.margin_seconds);
        member.lost.is_some_and(|lost| self.stamp.earliest >= lost.at.plus_seconds(wait))
    }

    /// True if this member, or with `None` every server, cannot act on a state before `index`.
    pub(super) fn is_settled(&self, by: Option<MemberId>, index: u64) -> bool {
        let is_bound =
            |member: &MemberRecord| member.settled_index >= index || self.is_authority_over(member);
        self.lossy_wait().is_none()
            && match by {
                Some(id) => self.globals.members.get(&id).is_none_or(is_bound),
                None => self.globals.servers().all(|(_, member)| is_bound(member)),
            }
    }
}
