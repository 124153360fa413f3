//! What a server needs from the others to serve its clients. It is part of its report.

use crate::authority::BootTime;
use crate::limits;
use replication_ledger::LeaseKey;
use std::collections::BTreeMap;

/// The needs of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    /// It cannot serve some clients or is stopping, so others should answer its clients.
    pub is_deaf: bool,
    /// It is stopping. This implies `is_deaf`.
    pub is_leaving: bool,
    /// It will leave the quorum in a moment. This implies `is_leaving`.
    pub is_exiting: bool,
    /// The first addresses of the pools in which it has found nothing for a client, ascending.
    pub starved: Vec<LeaseKey>,
}

/// The needs of this member.
#[derive(Clone, Debug, Default)]
pub(crate) struct OwnNeeds {
    pub(crate) is_deaf: bool,
    pub(crate) is_leaving: bool,
    pub(crate) is_exiting: bool,
    starved_at: BTreeMap<LeaseKey, BootTime>,
}

impl OwnNeeds {
    /// True if the others should answer this member's clients.
    pub(crate) fn needs_stand_in(&self) -> bool {
        self.is_deaf || self.is_leaving || self.is_exiting
    }

    pub(crate) fn starved(&mut self, pool: LeaseKey, now: BootTime) {
        self.starved_at.retain(|_, at| now.millis_since(*at) < limits::KEPT_MILLIS);
        if self.starved_at.len() < limits::STARVED_POOLS_MAX || self.starved_at.contains_key(&pool)
        {
            self.starved_at.insert(pool, now);
        }
    }

    /// True if a client of this member may be about to ask again for an address of this pool. Two
    /// servers that both have such a client would otherwise pass the last address to and fro.
    pub(crate) fn expects_client(&self, pool: LeaseKey, now: BootTime) -> bool {
        self.starved_at.get(&pool).is_some_and(|at| now.millis_since(*at) < limits::KEPT_MILLIS)
    }

    pub(crate) fn at(&self, now: BootTime) -> Needs {
        let recent = self
            .starved_at
            .iter()
            .filter(|(_, at)| now.millis_since(**at) < limits::STARVED_MILLIS);
        Needs {
            is_deaf: self.needs_stand_in(),
            is_leaving: self.is_leaving || self.is_exiting,
            is_exiting: self.is_exiting,
            starved: recent.map(|(pool, _)| *pool).collect(),
        }
    }
}
