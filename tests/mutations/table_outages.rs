//! The rules for leasequery, outages and lost disks, and the test that notices each.

use crate::table::{Mutation, Noticed};

pub(crate) const MUTATIONS: &[Mutation] = &[
    Mutation {
        name: "TimeOffOmitted",
        breaks: "AV-T4: a server without contact omits its time off from ages",
        file: "replication/member/src/cluster_clock.rs",
        text: "if lag >= LAG_MIN_MILLIS {",
        by: "if lag >= LAG_MIN_MILLIS && false {",
        noticed: Noticed::Test(&["--package", "replication-member", "the_time_off_counts"]),
    },
    Mutation {
        name: "PastTimeMoves",
        breaks: "AV-T4: past times move with each outage of the log",
        file: "replication/ledger/src/types/wall_clock.rs",
        text: "self.wall_of(moment).min(moment",
        by: "self.wall_of(moment).max(moment",
        noticed: Noticed::Test(&["--package", "server-rules", "every_dialect_counts_outages"]),
    },
    Mutation {
        name: "ResumeClosesGap",
        breaks: "AV-I6: a restored server denies lost leases after a resume",
        file: "replication/member/src/knowledge.rs",
        text: "resumed.outdated_until > Timestamp(0) &&",
        by: "false &&",
        noticed: Noticed::Test(&["--package", "server-rules", "may_lack_leases_reports"]),
    },
    Mutation {
        name: "LateChangeMissed",
        breaks: "AV-I6: a catch-up omits what a member had missed",
        file: "replication/member/src/knowledge_tracker.rs",
        text: "stored.late.arrived(after, applied, wall);",
        by: "stored.late.arrived(after, after, wall);",
        noticed: Noticed::Test(&["--package", "replication-member", "has_missed_stay_late"]),
    },
    Mutation {
        name: "OutdatedRecordDenies",
        breaks: "Z-19: the relay agent takes a restored server's older record for a denial",
        file: "server/relay/src/tracking/answers.rs",
        text: "if is_outdated {",
        by: "if is_outdated && false {",
        noticed: Noticed::Test(&["--package", "server-relay", "restored_server_does_not_bring"]),
    },
    Mutation {
        name: "UnappliedLeaseDenied",
        breaks: "AV-I6: after a restart, a server denies the last leases that it has acknowledged",
        file: "replication/member/src/journal_gate.rs",
        text: " && !self.unapplied.are_pending(applied) {",
        by: " {",
        noticed: Noticed::Test(&["--package", "replication-member", "--lib", "unapplied_leases"]),
    },
    Mutation {
        name: "EmptyPartnerIsSign",
        breaks: "AV-I7: a reinstalled partner stops the intact server",
        file: "replication/raft/src/error.rs",
        text: "error if error.came_from_empty_member() => false,",
        by: "error if error.came_from_empty_member() => true,",
        noticed: Noticed::Test(&[
            "--package",
            "replication-raft",
            "--test",
            "simulated",
            "only_a_partner_with_a_cluster",
        ]),
    },
    Mutation {
        name: "MergeWithoutDeadline",
        breaks: "AV-N2: a server that cannot reach the leader stays silent",
        file: "replication/member/src/member/phases.rs",
        text: "Phase::Merging if self.is_overdue(self.merge.moved_at, facts, globals) => {",
        by: "Phase::Merging if self.is_overdue(facts.boot, facts, globals) => {",
        noticed: Noticed::Test(&[
            "--package",
            "replication-raft",
            "--test",
            "simulated",
            "a_server_behind_a_one_way_firewall",
        ]),
    },
];
