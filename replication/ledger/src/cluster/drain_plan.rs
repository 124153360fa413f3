//! Changes of a drain that are due when a server has restarted.

use crate::{Globals, MemberId, Version};
use serde::{Deserialize, Serialize};

/// The planned changes of one server's drain. Processes are identified as in reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainPlan {
    /// The drain ends when the server runs in another process than this one.
    pub ends_after: Option<u64>,
    /// The drain is suspended until this other server runs in another process than this one.
    pub resumes_after: Option<(MemberId, u64)>,
}

impl DrainPlan {
    /// The version from which drains have plans.
    pub const SINCE: Version = Version(8);
}

impl Globals {
    /// Returns the plan of a server, without a resumption that waits for a removed one.
    pub fn drain_plan(&self, member: MemberId) -> DrainPlan {
        let plan = self.drain_plans.get(&member).copied().unwrap_or_default();
        let exists = |id| self.members.get(&id).is_some_and(|known| !known.removed);
        DrainPlan { resumes_after: plan.resumes_after.filter(|(id, _)| exists(*id)), ..plan }
    }
}
