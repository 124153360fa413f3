//! The settings for the connection of one requestor.

use super::bulk::request::Failure;
use super::caller::Connected;
use crate::leasequery::binding_options::PermittedOptions;
use replication_ledger::{
    ActiveLeasequerySettings, DraftNumbers, LeasequeryDialect, LeasequeryKind, LeasequerySettings,
};
use std::net::IpAddr;
use std::time::Duration;

/// The settings that a connection needs. They are read once for each revision.
#[derive(Clone, Debug)]
pub(crate) struct RequestorRights {
    /// True if its queries are answered.
    pub(crate) is_permitted: bool,
    /// The configured dialect. If there is none, the first octets decide.
    pub(crate) dialect: Option<LeasequeryDialect>,
    /// The most queries that are answered at the same time.
    pub(crate) queries_max: usize,
    /// The first query must arrive within this time.
    pub(crate) first_query_timeout: Duration,
    pub(crate) active: ActiveLeasequerySettings,
    pub(crate) numbers: DraftNumbers,
    pub(crate) permitted: PermittedOptions,
    kinds: Option<Vec<LeasequeryKind>>,
    speaks_rfc: bool,
    speaks_draft: bool,
    rfc_data_timeout: Duration,
    draft_data_timeout: Duration,
}

impl RequestorRights {
    /// Returns the settings for this requestor.
    pub(crate) fn from_settings(
        settings: &LeasequerySettings,
        requestor: IpAddr,
    ) -> RequestorRights {
        let seconds = |seconds: u32| Duration::from_secs(u64::from(seconds));
        let own = match requestor {
            IpAddr::V4(address) => {
                settings.requestor(address).map(|own| (own.dialect, own.queries.clone()))
            }
            IpAddr::V6(address) => {
                settings.requestor6(address).map(|own| (None, own.queries.clone()))
            }
        };
        let (dialect, kinds) = own.unwrap_or_default();
        RequestorRights {
            is_permitted: settings.permits_source(requestor),
            dialect,
            // [B-55] [D-61] The number is configurable. With 0, a connection could do nothing.
            queries_max: settings.queries_per_connection_max.max(1) as usize,
            first_query_timeout: seconds(settings.first_query_timeout_seconds),
            active: settings.active.clone(),
            numbers: settings.numbers,
            // Options that are not permitted are left out, even if the requestor asked for
            // them.
            permitted: PermittedOptions::from_settings(settings),
            kinds,
            speaks_rfc: settings.rfc,
            speaks_draft: settings.draft,
            rfc_data_timeout: seconds(settings.rfc_data_timeout_seconds),
            draft_data_timeout: seconds(settings.draft_data_timeout_seconds),
        }
    }

    /// True if this dialect is switched on.
    pub(crate) fn speaks(&self, dialect: LeasequeryDialect) -> bool {
        match dialect {
            LeasequeryDialect::Rfc => self.speaks_rfc,
            LeasequeryDialect::Draft => self.speaks_draft,
        }
    }

    /// Checks whether this kind of query is permitted on a connection.
    ///
    /// # Errors
    /// It is not. The text is for the requestor.
    // [B-14] [D-55] [D-57] The requestor gets a status. Its connection stays open.
    pub(crate) fn allow(
        &self,
        kind: LeasequeryKind,
        connected: &Connected,
    ) -> Result<(), &'static str> {
        if connected.lacks_tls() {
            return Err("this server requires TLS");
        }
        match &self.kinds {
            Some(kinds) if !kinds.contains(&kind) => Err(Failure::NotAllowed.explanation()),
            _ => Ok(()),
        }
    }

    /// Returns BULK_LQ_DATA_TIMEOUT.
    // [D-58] [B-54] [Y-19] It is 30 seconds in the draft, and 300 in the RFC.
    pub(crate) fn data_timeout(&self, dialect: Option<LeasequeryDialect>) -> Duration {
        match dialect {
            Some(LeasequeryDialect::Draft) => self.draft_data_timeout,
            Some(LeasequeryDialect::Rfc) | None => self.rfc_data_timeout,
        }
    }

    /// Returns ACTIVE_LQ_IDLE_TIMEOUT.
    pub(crate) fn idle_timeout(&self) -> Duration {
        Duration::from_secs(u64::from(self.active.idle_timeout_seconds))
    }

    /// Returns ACTIVE_LQ_SEND_TIMEOUT.
    pub(crate) fn active_send_timeout(&self) -> Duration {
        Duration::from_secs(u64::from(self.active.send_timeout_seconds))
    }
}
