//! The hostnames of a lease, and what event consumers have been told about them.
//!
//! A lease has up to two: the one that its client sent, and the one that the configuration assigns.
//! Clients choose theirs, so events about changes are rate-limited per lease. A change that exceeds
//! the limit is deferred, not dropped: the lease remembers the names that were reported last.

use crate::{Octets, Timestamp, Version};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::sync::LazyLock;
use triomphe::Arc;

/// The number of changes of one lease that are reported without delay. A machine that is being
/// installed has a name each for its firmware, its installer and its system.
pub const RENAME_BURST_MAX: u32 = 4;
/// After a burst, one more change is reported per interval.
pub const RENAME_INTERVAL_SECONDS: u32 = 3600;

/// The hostname that the configuration gives a client in place of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum AssignedName {
    /// Not recorded: the lease was imported, or last renewed before [`AssignedName::SINCE`].
    #[default]
    Unknown,
    /// The client keeps its own name.
    Absent,
    /// The name in its reservation.
    Reserved(Box<str>),
    /// A computed name. It is empty if a message lacks the data to compute it from.
    Computed(Box<str>),
}

impl AssignedName {
    /// The first version that records it, and that has events for changed names.
    pub const SINCE: Version = Version(9);

    /// The name, if there is one.
    pub fn text(&self) -> Option<&str> {
        match self {
            AssignedName::Reserved(name) | AssignedName::Computed(name) if !name.is_empty() => {
                Some(name)
            }
            _ => None,
        }
    }

    /// True if the value of a newer message takes the place of this one.
    fn is_replaced_by(&self, newer: &AssignedName) -> bool {
        match (self, newer) {
            (_, AssignedName::Unknown) => false,
            (AssignedName::Computed(_), AssignedName::Computed(name)) if name.is_empty() => false,
            _ => self != newer,
        }
    }
}

/// Both hostnames of a lease.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Hostnames {
    /// The name that the client sent; empty if it has sent none.
    pub supplied: Octets,
    /// The name that the configuration assigns.
    pub assigned: AssignedName,
}

impl Hostnames {
    /// Returns these names as the previous ones of a change, or `None` if `current` is no change.
    pub(crate) fn changed_to(mut self, current: &Hostnames) -> Option<Hostnames> {
        // If the lease did not record its reserved name, consumers got it from a lookup.
        if self.assigned == AssignedName::Unknown
            && matches!(current.assigned, AssignedName::Reserved(_))
        {
            self.assigned = current.assigned.clone();
        }
        let is_same =
            self.supplied == current.supplied && self.assigned.text() == current.assigned.text();
        (!is_same).then_some(self)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct State {
    assigned: AssignedName,
    /// The names that were reported last, while a change is deferred.
    reported: Option<Box<Hostnames>>,
    /// The time at which the lease has its whole burst again, by the log's time.
    burst_restored_at: Timestamp,
}

/// The state of almost all leases, which share one allocation.
static UNNAMED: LazyLock<Arc<State>> =
    LazyLock::new(|| Arc::new(State { assigned: AssignedName::Absent, ..State::default() }));

/// The assigned name of a lease, and its rate limit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NameState(Option<Arc<State>>);

impl NameState {
    /// The state for a message of a client with this name.
    pub fn new(assigned: AssignedName) -> NameState {
        NameState::of(State { assigned, ..State::default() })
    }

    fn of(state: State) -> NameState {
        if state == **UNNAMED {
            return NameState(Some(Arc::clone(&UNNAMED)));
        }
        NameState((state != State::default()).then(|| Arc::new(state)))
    }

    fn state(&self) -> State {
        self.0.as_deref().cloned().unwrap_or_default()
    }

    /// The name that the configuration assigned at the newest promise.
    pub fn assigned(&self) -> &AssignedName {
        static UNKNOWN: AssignedName = AssignedName::Unknown;
        self.0.as_ref().map_or(&UNKNOWN, |state| &state.assigned)
    }

    /// True if [`NameState::update`] would change the assigned name.
    pub(crate) fn is_changed_by(&self, newer: &NameState) -> bool {
        self.assigned().is_replaced_by(newer.assigned())
    }

    /// Takes the assigned name of a newer message.
    pub(crate) fn update(&mut self, newer: &NameState) {
        if self.is_changed_by(newer) {
            *self = NameState::of(State { assigned: newer.assigned().clone(), ..self.state() });
        }
    }

    /// The names that were reported last, if a change is deferred.
    pub(crate) fn deferred_from(&self) -> Option<&Hostnames> {
        self.0.as_ref()?.reported.as_deref()
    }

    /// The state once consumers know the current names.
    pub(crate) fn without_deferred(&self) -> NameState {
        NameState::of(State { reported: None, ..self.state() })
    }

    /// The state after a change from the `previous` names. If that exceeds the rate limit, the result
    /// has them as [`NameState::deferred_from`].
    pub(crate) fn after_change(&self, previous: &Hostnames, now: Timestamp) -> NameState {
        let state = self.state();
        let restored_at = state.burst_restored_at.max(now).plus_seconds(RENAME_INTERVAL_SECONDS);
        if restored_at > now.plus_seconds(RENAME_BURST_MAX * RENAME_INTERVAL_SECONDS) {
            return NameState::of(State { reported: Some(Box::new(previous.clone())), ..state });
        }
        NameState::of(State { reported: None, burst_restored_at: restored_at, ..state })
    }
}

impl Serialize for NameState {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.as_deref().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for NameState {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<NameState, D::Error> {
        Ok(Option::<State>::deserialize(deserializer)?.map(NameState::of).unwrap_or_default())
    }
}
