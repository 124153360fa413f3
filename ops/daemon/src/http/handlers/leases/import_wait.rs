//! Tells the operator what a lease import waits for, and what to do.

use ops_config::value::display_duration;
use replication_ledger::{
    Globals, MemberId, MemberRecord, Timestamp, authority_end, unseen_until, unsettled_servers,
};
use replication_member::Mode;

/// The last report of a server.
pub(super) struct ServerReport {
    pub(super) id: MemberId,
    /// `None` without contact.
    pub(super) mode: Option<Mode>,
    pub(super) settled_index: u64,
}

fn left(globals: &Globals, end: Timestamp) -> String {
    display_duration(u64::from(end.seconds_since(globals.log_time.at)) + 1)
}

/// Returns the text for the wait of one family after a lossy recovery, while it lasts.
pub(super) fn explain_unseen(globals: &Globals, is_ipv6: bool) -> Option<String> {
    Some(format!(
        "clients may have leases unknown to this cluster, because partner-down was declared or a \
         backup was restored; repeat the import in {}, when those leases have expired",
        left(globals, unseen_until(globals, is_ipv6)?)
    ))
}

/// Returns the text for an import that needs every server to have settled `index`.
pub(super) fn explain(globals: &Globals, reports: &[ServerReport], index: u64) -> String {
    if let Some(reason) = explain_unseen(globals, false) {
        return reason;
    }
    let name = |id: MemberId, server: &MemberRecord| format!("{} (member {id})", server.name);
    let (removed, present): (Vec<_>, Vec<_>) =
        unsettled_servers(globals, u64::MAX).partition(|(_, server)| server.removed);
    let ends = removed.iter().filter_map(|(id, it)| Some((authority_end(globals, it)?, *id, *it)));
    if let Some((end, id, server)) = ends.max_by_key(|(end, ..)| *end) {
        return format!(
            "the removed server {} could still assign the imported addresses to other clients; \
             repeat the import in {}",
            name(id, server),
            left(globals, end)
        );
    }
    let report = |id| reports.iter().find(|report| report.id == id);
    let named = |is_awaited: &dyn Fn(MemberId, &MemberRecord) -> bool| {
        let awaited = present.iter().filter(|(id, server)| is_awaited(*id, server));
        awaited.map(|(id, server)| name(*id, server)).collect::<Vec<_>>().join(" and ")
    };
    let absent = named(&|id, _| report(id).is_none_or(|report| report.mode.is_none()));
    if !absent.is_empty() {
        return format!(
            "cannot reach {absent}. All servers must be reachable during an import, because an \
             unreachable server could assign the imported addresses to other clients. Start or \
             reconnect that server, then repeat the import. If the server is permanently lost, \
             run `leasehold cluster replace` (or, in a two-member cluster, `leasehold cluster \
             partner-down`), wait for the MCLT to pass, and then repeat the import"
        );
    }
    let behind = named(&|id, server| {
        let is_level =
            |it: &ServerReport| it.settled_index >= index && it.mode.is_some_and(Mode::commits);
        !server.serves() || !report(id).is_some_and(is_level)
    });
    format!(
        "all servers must acknowledge an import, but no acknowledgment was received from {}. \
         Repeat the import when `leasehold cluster status` shows that all servers have a quorum",
        if behind.is_empty() { "the leader" } else { &behind }
    )
}
