//! The use of openraft: its settings, its types, its log and its state machine.

pub(crate) mod codec;
pub(crate) mod disk_ledger;
pub(crate) mod entry_responder;
pub(crate) mod leadership;
pub(crate) mod log_adapter;
pub(crate) mod log_tail;
pub(crate) mod memory_ledger;
pub(crate) mod messages;
pub(crate) mod plausible;
pub(crate) mod settings;
pub(crate) mod state_machine;
pub(crate) mod types;

use openraft::Raft;

/// openraft's handle with our types.
pub(crate) type RaftHandle<RT, S> = Raft<types::Types<RT>, state_machine::StateMachine<RT, S>>;
