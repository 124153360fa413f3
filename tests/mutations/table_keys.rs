//! The rules of named keys and limits per key.

use crate::table::{Mutation, Noticed};

pub(crate) const MUTATIONS: &[Mutation] = &[
    Mutation {
        name: "KeyBurstNotCounted",
        breaks: "leases that are being committed do not count toward their key",
        file: "server/rules/src/allocation/quota.rs",
        text: "let uncommitted = pending.take(max as usize).count();",
        by: "let uncommitted = pending.take(0).count();",
        noticed: Noticed::Test(&["--package", "server-rules", "a_burst_of_requests_cannot"]),
    },
    Mutation {
        name: "KeyHostBeforeDevice",
        breaks: "the host of a key takes precedence over the device's own host",
        file: "server/rules/src/policy/keys.rs",
        text: "(hosts.find(vpn, of_device, link.clone()))",
        by: "(self.hosts().next().or(hosts.find(vpn, of_device, link.clone())))",
        noticed: Noticed::Test(&["--package", "server-rules", "a_device_with_its_own_host"]),
    },
    Mutation {
        name: "ImportGuessesClass",
        breaks: "an imported lease counts toward a class that its client may not be in",
        file: "server/rules/src/policy/imported_leases.rs",
        text: "counter.filter(|_| is_member.is_some())",
        by: "counter.filter(|_| is_member != Some(false))",
        noticed: Noticed::Test(&["--package", "server-rules", "missing_data_is_unknown"]),
    },
];
