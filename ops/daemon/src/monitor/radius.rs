//! Turns the reports of the RADIUS client into findings.

use super::findings::LATELY;
use crate::running_member::RunningMember;
use ops_status::radius::{
    AccessFindings, AccountingFindings, RadiusServer, ServerState, UnusualRejects,
};
use replication_raft::DiskLedger;
use server_radius::limits::{IDLE_TEST_INTERVAL, PROBE_DURATION_MAX, REQUEST_DURATION_MAX};
use server_radius::{Access, Accounting, Fault, ServerReport};
use std::sync::Arc;
use std::time::Duration;

/// An idle access server has been tested again by this time, so an older reply says nothing.
const REPLY_AGE_MAX: Duration = IDLE_TEST_INTERVAL.saturating_add(REQUEST_DURATION_MAX);

/// The RADIUS client of one member.
pub(crate) struct Radius {
    pub(crate) access: Arc<Access<DiskLedger>>,
    pub(crate) accounting: Arc<Accounting<DiskLedger>>,
}

impl Radius {
    /// Returns `None` unless authorization is configured.
    pub(crate) fn access_findings(&self) -> Option<AccessFindings> {
        self.access_within(REPLY_AGE_MAX)
    }

    /// Tests the access servers. Only their replies to that count, and others as recent.
    pub(super) fn probed_access_findings(&self, running: &RunningMember) -> Option<AccessFindings> {
        running.runtime.block_on(self.access.probe());
        self.access_within(2 * PROBE_DURATION_MAX)
    }

    /// Returns `None` unless accounting is configured.
    pub(crate) fn accounting_findings(&self) -> Option<AccountingFindings> {
        let report = self.accounting.report()?;
        Some(AccountingFindings {
            is_sending: report.is_sending,
            servers: servers(&report.servers, REPLY_AGE_MAX),
            is_secret_unreadable: report.is_secret_unreadable,
            backlog_seconds: report.backlog_age.map_or(0, |age| age.as_secs()),
            loss_age: report.last_loss_age.map(|age| age.as_secs()),
        })
    }

    fn access_within(&self, reply_age_max: Duration) -> Option<AccessFindings> {
        let report = self.access.report();
        let unusual = report.unusual_rejects.iter().map(|sample| UnusualRejects {
            server: sample.server,
            rejected: sample.rejected,
            answered: sample.answered,
        });
        (!report.servers.is_empty() || report.is_secret_unreadable).then(|| AccessFindings {
            servers: servers(&report.servers, reply_age_max),
            is_secret_unreadable: report.is_secret_unreadable,
            unusual_rejects: unusual.collect(),
            was_queue_full: report.full_queue_age.is_some_and(|age| age < LATELY),
        })
    }
}

fn servers(reports: &[ServerReport], reply_age_max: Duration) -> Vec<RadiusServer> {
    let server = |report: &ServerReport| {
        let state = match &report.down {
            None if report.has_replied_within(reply_age_max) => ServerState::Up,
            None => ServerState::Unknown,
            Some((_, Fault::WrongSecret)) => ServerState::WrongSecret,
            Some((_, Fault::Unsigned)) => ServerState::Unsigned,
            Some((_, fault)) => ServerState::Down(fault.to_string()),
        };
        RadiusServer { address: report.address, state }
    };
    reports.iter().map(server).collect()
}
