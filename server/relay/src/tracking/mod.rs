//! The lease tracker: the policy that DHCPv4 and DHCPv6 share.
//!
//! [`Tracker`] decides when the servers are queried, when their denial ends a lease, and when the
//! source guard opens. A [`Family`] supplies the messages and the table.

mod answers;
mod conflicts;
pub(crate) mod counters;
mod endings;
mod event;
mod family;
pub(crate) mod order;
#[cfg(test)]
mod policy_tests;
mod queries;
pub(crate) mod recovery;
pub(crate) mod refusals;
mod sweep;
#[cfg(test)]
mod test_rig;
mod tracker;

pub(crate) use answers::{ASK_DOUBTFUL_AFTER, ASK_DOUBTFUL_EVERY};
pub(crate) use event::{Action, Event, JointAnswer, Report};
pub(crate) use family::{Family, LeaseStatus, SubscriberState, Table};
pub(crate) use queries::Sender;
pub(crate) use sweep::COMPARE_EVERY;
pub(crate) use tracker::{FOUND_KEPT, LOAD_GUARD_EVERY, Tracker};
