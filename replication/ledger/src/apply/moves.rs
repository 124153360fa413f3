//! Moves free addresses from one owner to another, in two steps.

use super::{Applied, Applying};
use crate::leases::reuse;
use crate::{
    KeyRange, KeyUse, Layout, LedgerTable, MemberId, MemberRecord, Outcome, Ownership, Refusal,
    Session, clear_parts,
};

impl<T: LedgerTable> Applying<'_, T> {
    /// Takes free space from its owner: the first step of a move.
    // [AV-Q5] The owner may do it, because only the owner has the list of its offers. For an owner
    // whose authority is over, any member may do it.
    pub(super) fn disown(
        &mut self,
        sender: MemberId,
        session: Session,
        range: KeyRange,
    ) -> Applied {
        let globals = self.table.globals();
        let mine = self.check_session(sender, session).is_ok();
        let owned: Vec<_> = globals
            .ownership
            .within(range)
            .filter_map(|(part, ownership)| match ownership {
                Ownership::Owned(owner) => Some((part, owner)),
                _ => None,
            })
            .filter(|(_, owner)| {
                let over =
                    globals.members.get(owner).is_none_or(|m| reuse::authority_over(globals, m));
                over || (mine && *owner == sender)
            })
            .collect();
        if owned.is_empty() {
            return Err(Refusal::NotOwner);
        }
        let count = owned.len() as u64;
        for (part, owner) in owned {
            let ownership = Ownership::Disowned { last: Some(owner), index: self.index };
            self.table.globals_mut().ownership.set(part, Some(ownership));
        }
        Ok(Outcome::Done { count })
    }

    /// Gives disowned space to `owner`: the second step of a move. Without an owner, it is for
    /// addresses that are reserved or in no pool any more.
    // [AV-Q5] The last owner must have settled the first step. If any server might have promised
    // the address, all servers must have settled it.
    pub(super) fn grant(&mut self, range: KeyRange, owner: Option<MemberId>) -> Applied {
        let globals = self.table.globals();
        if let Some(owner) = owner
            && !globals.members.get(&owner).is_some_and(MemberRecord::serves)
        {
            return Err(Refusal::NotServer);
        }
        let ready: Vec<KeyRange> = globals
            .ownership
            .within(range)
            .filter(|(part, ownership)| reuse::may_grant(globals, *part, *ownership))
            .map(|(part, _)| part)
            .collect();
        if ready.is_empty() {
            return Err(Refusal::NotSettled);
        }
        let mut count = 0;
        for part in ready {
            count += self.give(part, owner);
        }
        Ok(Outcome::Done { count })
    }

    /// Gives one disowned range to `owner`; without an owner, only its reserved addresses and those
    /// outside pools change. Returns the number of parts that changed.
    fn give(&mut self, range: KeyRange, owner: Option<MemberId>) -> u64 {
        let parts = Layout::of(&*self.table).parts(range);
        let mut count = 0;
        for (part, kind) in parts {
            let ownership = match (kind, owner) {
                (KeyUse::Reserved, None) => Some(Ownership::Reserved),
                (KeyUse::Outside, None) => None,
                (KeyUse::Pool, Some(owner)) => Some(Ownership::Owned(owner)),
                _ => continue,
            };
            // [AV-S3] It is checked at every grant, whatever the keys were disowned for.
            let ready =
                if ownership.is_some() { clear_parts(self.table, part) } else { vec![part] };
            for part in ready {
                self.table.globals_mut().ownership.set(part, ownership);
                count += 1;
            }
        }
        count
    }
}
