//! The progress of `[bootstrap]`, as the status and the admin API read it.

use crate::runtime::lock;
use ops_config::BootstrapConfig;
use replication_ledger::{Globals, Session};
use std::collections::BTreeMap;
use std::sync::Mutex;

pub(crate) struct BootstrapState {
    /// The name of this member.
    name: String,
    /// The names of all listed members.
    members: Vec<String>,
    /// The last logged reason for each listed member: why this one waits, or refuses the other.
    reasons: Mutex<BTreeMap<String, String>>,
}

impl BootstrapState {
    pub(crate) fn new(name: &str, config: &BootstrapConfig) -> BootstrapState {
        let members = config.members.iter().map(|member| member.name.clone()).collect();
        BootstrapState { name: name.to_owned(), members, reasons: Mutex::default() }
    }

    /// The reason why this member has no cluster or no configuration yet.
    pub(crate) fn waits_for(&self) -> Option<String> {
        lock(&self.reasons).get(&self.name).cloned()
    }

    /// Records a reason, and returns true if it differs from the previous one.
    pub(crate) fn is_new_reason(&self, member: &str, reason: &str) -> bool {
        lock(&self.reasons).insert(member.to_owned(), reason.to_owned()).as_deref() != Some(reason)
    }

    /// Records that this member no longer waits.
    pub(crate) fn finish(&self) {
        lock(&self.reasons).remove(&self.name);
    }

    /// Refuses the first configuration until every listed member has stored the id of the cluster.
    /// Before that, the loss of one disk could make all members look empty again.
    ///
    /// # Errors
    /// A member has not joined yet.
    pub(crate) fn check_formed(&self, globals: &Globals) -> Result<(), String> {
        let has_joined = |name: &&str| {
            globals.members.values().any(|it| it.name == *name && it.session != Session(0))
        };
        let names = self.members.iter().map(String::as_str);
        let missing = Vec::from_iter(names.filter(|name| !has_joined(name))).join(", ");
        if globals.settings.revision > 0 || missing.is_empty() {
            return Ok(());
        }
        Err(format!("the following members listed in `[bootstrap]` have not joined yet: {missing}"))
    }
}
