//! The events that a member writes to its log. Operators search for their names and set alarms on
//! them, so a name never gets another meaning.
//!
//! Only the events of this crate have a constant here. [`EVENTS`] explains the events of all
//! crates, and docs/reference/events.md is generated from it.

/// The member runs.
pub const STARTED: &str = "member_started";
/// The member got a signal to stop.
pub const STOPPING: &str = "member_stopping";
/// The member has stopped.
pub const STOPPED: &str = "member_stopped";
/// The member could not start, or had to stop.
pub const FAILED: &str = "member_failed";
/// The member has a new id, and has set the data of the old one aside.
pub const MEMBER_ID_CHANGED: &str = "member_id_changed";
/// There is another leader, or none.
pub const LEADER_CHANGED: &str = "leader_changed";
/// Another member has not reported for some seconds.
pub const PEER_UNREACHABLE: &str = "peer_unreachable";
/// It reports again.
pub const PEER_BACK: &str = "peer_back";
/// An operator changed something through the admin API.
pub const ADMIN_CHANGE: &str = "admin_change";
/// A call of the admin API failed, and not because of the caller.
pub const ADMIN_FAILED: &str = "admin_failed";
/// A call of the admin API had no token that permits it.
pub const ADMIN_REFUSED: &str = "admin_refused";
/// A person has signed in by OpenID Connect.
pub const SIGNED_IN: &str = "signed_in";
/// A sign-in by OpenID Connect has failed.
pub const SIGN_IN_FAILED: &str = "sign_in_failed";
/// The provider knows a person, but no group of this person has a role.
pub const SIGN_IN_WITHOUT_ROLE: &str = "sign_in_without_role";
/// An email address selected a role, and the provider did not say whether it is verified.
pub const EMAIL_VERIFICATION_UNKNOWN: &str = "email_verification_unknown";
/// Tokens and certificates were read again.
pub const RELOADED: &str = "reloaded";
/// Tokens or certificates could not be read again.
pub const RELOAD_FAILED: &str = "reload_failed";
/// SIGHUP found a changed member.toml.
pub const RESTART_REQUIRED: &str = "restart_required";
/// The process may open fewer files than its parts need together.
pub const FEW_DESCRIPTORS: &str = "few_descriptors";
/// A thread panicked.
pub const INTERNAL_ERROR: &str = "internal_error";
/// The disk that was full has room again.
pub const DISK_HAS_ROOM: &str = "disk_has_room";
/// A part did not stop in time.
pub const STOP_OVERDUE: &str = "stop_overdue";

/// The file with the relay coverage cannot be written.
pub const COVERAGE_NOT_STORED: &str = "coverage_not_stored";

/// A member with `[bootstrap]` cannot take its next step.
pub const BOOTSTRAP_WAITS: &str = "bootstrap_waits";
/// A listed member was not admitted.
pub const BOOTSTRAP_REFUSED: &str = "bootstrap_refused";

/// A client got an address.
pub const LEASE_BEGAN: &str = "lease_began";
/// A client got an IPv6 address or prefix.
pub const LEASE6_BEGAN: &str = "lease6_began";
/// A client no longer has its IPv6 address or prefix.
pub const LEASE6_ENDED: &str = "lease6_ended";
/// A client does not have its address any more.
pub const LEASE_ENDED: &str = "lease_ended";
/// A line in the form of ISC dhcpd.
pub const DHCPD_LINE: &str = "dhcpd_line";
/// Such lines were dropped.
pub const LINES_DROPPED: &str = "dhcpd_lines_dropped";
/// A webhook did not take events.
pub const HOOK_FAILED: &str = "hook_failed";

/// A certificate of this member has ended or ends soon.
pub const CERTIFICATE_ENDS: &str = "certificate_ends";
/// The member could not renew the certificate of its admin port.
pub const CERTIFICATE_NOT_RENEWED: &str = "certificate_not_renewed";
/// The name constraints of the cluster exclude names of this machine.
pub const CERTIFICATE_LACKS_NAMES: &str = "certificate_lacks_names";
/// The name constraints of the cluster exclude the address of the admin port.
pub const CERTIFICATE_OF_OWN_CA: &str = "certificate_of_own_ca";

/// LEASEHOLD_PRETEND_VERSION is set.
pub const TEST_VERSION_SET: &str = "test_version_set";

/// Every event and what it means to an operator.
pub const EVENTS: &[(&str, &str)] = &[
    (
        STARTED,
        "The member has opened its data directory and listens on all its addresses. The event \
         mode_changed shows whether it serves clients.",
    ),
    (STOPPING, "The member got a signal to stop. It first hands the lead over."),
    (STOPPED, "The member has stopped in order. Without this line it was killed."),
    (FAILED, "The member stops because of this error. Correct it, then start the member again."),
    (
        MEMBER_ID_CHANGED,
        "The member has a new id, with which it joins next. The folder `old_data` has the data of \
         the id `former`. Delete it when the member serves again.",
    ),
    (
        LEADER_CHANGED,
        "Another member leads. If this happens often, the network or a disk is too slow.",
    ),
    (
        ADMIN_CHANGE,
        "An administrator changed something through the admin API. `caller` is the name of the \
         token and the address, `what` is the change.",
    ),
    (
        ADMIN_REFUSED,
        "A call of the admin API had no token, or one that does not permit the call; `reason` says \
         which. `count` is the number of such calls from this address since the last line. There \
         is at most one line a minute for each address.",
    ),
    (
        SIGNED_IN,
        "A person has signed in to the console by single sign-on. `subject` is the provider's \
         permanent ID for `name`, and `group` has given the `role`.",
    ),
    (
        SIGN_IN_FAILED,
        "Single sign-on has failed; `cause` has the reason. Tokens still work. `count` is the \
         number of failures for this address since the last line. There is at most one line a \
         minute for each address.",
    ),
    (
        SIGN_IN_WITHOUT_ROLE,
        "The provider has authenticated `name`, but none of this person's `groups` is in \
         `admin.oidc.group`. If the list is empty, check `groups_claim` and `scopes`.",
    ),
    (
        EMAIL_VERIFICATION_UNKNOWN,
        "`name` was granted a role by email address, but the provider sent no `email_verified` \
         claim. Make sure that users cannot choose their own address, or set `groups_claim` to \
         another claim.",
    ),
    (
        RELOADED,
        "After SIGHUP, the tokens and all certificates that member.toml names were read again.",
    ),
    (
        RESTART_REQUIRED,
        "A reload does not apply changes to member.toml. Correct the file if `reason` names a \
         problem, and restart the service.",
    ),
    (
        RELOAD_FAILED,
        "After SIGHUP, a file could not be used; `cause` names it. All tokens and certificates \
         remain as they were. Correct the file and send SIGHUP again.",
    ),
    (
        FEW_DESCRIPTORS,
        "The system lets the process open fewer files than its parts may need together. The admin \
         port accepts fewer connections, so that the storage has enough. Raise the limit \
         (`LimitNOFILE=` in the unit of systemd) to `needed`.",
    ),
    (
        ADMIN_FAILED,
        "The member could not carry out a call of the admin API; `cause` has the \
                    reason.",
    ),
    (
        INTERNAL_ERROR,
        "A defect of the program. After a panic in replication or storage the process kills itself \
         at once; the data on disk stays intact. Please report it with the lines around it.",
    ),
    (
        CERTIFICATE_ENDS,
        "The certificate of a port (`peer`, `admin` or `leasequery`) ends within two weeks, or has \
         ended: `end` says when. From then on callers and requestors refuse it; members do not. \
         Replace `file` and run `systemctl reload leasehold`. The event is written once a day.",
    ),
    (
        CERTIFICATE_LACKS_NAMES,
        "The certificate of the admin port does not have these `names` of the machine, because the \
         name constraints of the cluster's CA exclude them. Add a DNS name with `leasehold cluster \
         certificates --add-name NAME`, or call the port by the address that `leasehold console` \
         prints.",
    ),
    (
        CERTIFICATE_OF_OWN_CA,
        "The name constraints of the cluster's CA exclude `address`, so this server has signed the \
         certificate of its admin port with its own key. Callers must also trust what `leasehold \
         cluster certificates --authority` prints here.",
    ),
    (
        CERTIFICATE_NOT_RENEWED,
        "The member could not issue a new certificate for its admin port; `cause` has the reason. \
         It tries again every 5 seconds. Callers refuse the old certificate 90 days after its \
         start.",
    ),
    (PEER_UNREACHABLE, "Another member is unreachable."),
    (PEER_BACK, "Another member is reachable again."),
    (
        COVERAGE_NOT_STORED,
        "Relay coverage could not be saved. After a restart, relay agents may show as unconfirmed.",
    ),
    (
        BOOTSTRAP_WAITS,
        "The cluster of `[bootstrap]` cannot be formed or joined yet; `reason` says why.",
    ),
    (
        BOOTSTRAP_REFUSED,
        "An empty member of `[bootstrap]` was not admitted; `reason` says what to do.",
    ),
    (STOP_OVERDUE, "A part of the member did not stop within its deadline and was abandoned."),
    (
        LEASE6_BEGAN,
        "A client got an IPv6 address or prefix. Written with `log.leases6 = true` only.",
    ),
    (
        LEASE6_ENDED,
        "A client no longer has its IPv6 address or prefix; `reason` has the cause. Written with \
         `log.leases6 = true` only.",
    ),
    (
        LEASE_BEGAN,
        "A client got an address. Written with `log.leases = true` only. `id` is the same on all \
         members.",
    ),
    (
        LEASE_ENDED,
        "A client no longer has its address; `reason` has the cause. Written with `log.leases = \
         true` only.",
    ),
    (
        DHCPD_LINE,
        "`message` has a line in the form of ISC dhcpd. Written with `log.dhcpd = true` in a log of \
         JSON only. A log of text has the line alone.",
    ),
    (
        LINES_DROPPED,
        "`count` lines of `log.dhcpd` were not written, because the log is read too slowly.",
    ),
    (
        HOOK_FAILED,
        "The URL of a `[[hook]]` did not take events. They are sent again until it does, and are \
         kept for seven days. After the status 410 they wait for a change of the hook or the leader.",
    ),
    (
        TEST_VERSION_SET,
        "LEASEHOLD_PRETEND_VERSION is set, which is for tests only: what this member writes may be \
         unreadable to the release that really has that version. Unset it.",
    ),
    (
        "mode_changed",
        "What the member may do has changed. Silent with a reason: it answers no DHCP client \
         until that is over.",
    ),
    (
        "quorum_lost",
        "A member has lost the quorum, or did not serve, for some time. The others answer its \
         clients. They get its free addresses as soon as it can no longer give them out.",
    ),
    (
        "contact_lost",
        "This member has lost the quorum, or the others count it as lost. `in_contact` is false if \
         it does not reach a majority. The event mode_changed shows whether it serves clients.",
    ),
    ("journal_merged", "The leases that this member gave out without a quorum are replicated now."),
    ("cluster_founded", "`cluster init` made a cluster of this member alone."),
    (
        "member_joined",
        "A member joined with a one-time token. It first copies the log, and votes later.",
    ),
    (
        "member_removed",
        "A member was removed for ever. Its addresses stay unused as long as its clients may use \
         them, see `cluster status`.",
    ),
    (
        "drain_done",
        "A drained member can be stopped without effect on clients. The leader writes \
                    this.",
    ),
    (
        "sender_rate_exceeded",
        "A client, a circuit or a relay agent (`reason` says which) sends more messages than \
         `rates` of its subnet or its server allows. The excess is dropped and counted in \
         leasehold_dhcp_drops_total. The event is written once, when this starts.",
    ),
    (
        "default_limit_reached",
        "A line or a hardware address has as many addresses as it may have by default, so a client \
         gets none. If the line is a whole network, or the machine needs more, set `key` in \
         `[clients]` of its subnet; 0 is no limit. The event is written once an hour for each.",
    ),
    (
        "member_found",
        "An operator has set the address of another member (`leasehold cluster address`), and it \
         answers there. This member uses the address until the cluster has recorded a new one.",
    ),
    (
        "member_moved",
        "A member has started at another address. The others connect to it there from now on.",
    ),
    (
        "peer_report_of_another",
        "A member sent a report in the name of another one. The report was dropped. No honest \
         member does that: find out what runs on `member`.",
    ),
    (
        "join_refused",
        "A member tried to join and was refused; `reason` has the cause. Nothing \
                      changed.",
    ),
    (
        "leadership_handed_over",
        "The member stops, is drained, or cannot serve, and has made another one the leader.",
    ),
    (
        "clock_skewed",
        "The wall clocks of a member and of this one are more than 5 seconds apart. Leases \
         do not depend on them, but times in logs and pages do. Check the time service of \
         the one that is wrong.",
    ),
    (
        "partner_down_automatic",
        "The other server was unreachable for `auto_partner_down`, and was declared down \
         automatically. Make sure that it does not run.",
    ),
    (
        "version_raised",
        "Every member reads a newer version, and from now on it is written: no member can be set \
         back to the release before. Expected once at the end of a rolling upgrade.",
    ),
    ("clock_skew_ended", "The clock of a member is near this one's again, after clock_skewed."),
    (
        "peer_link_slow",
        "A large message of `member` has arrived at `bits_per_second`, and a cluster is made for at \
         least 1 Mbit/s. Check the rate and the packet loss of the link.",
    ),
    (
        "peer_far_away",
        "The usual round trip to `member` is `millis`, and a cluster is made for at most 200 ms. If \
         the member is near, its link or its processor is overloaded.",
    ),
    (
        "peer_refused",
        "A connection to the peer port was refused; `reason` has the cause. This is normal while a \
         member of another cluster or lineage runs. Otherwise it is a wrong address.",
    ),
    (
        "peer_connection_failed",
        "A connection to the peer port failed before the other side was identified: it has a wrong \
         certificate, or does not use TLS.",
    ),
    (
        "peer_accept_failed",
        "The system cannot accept a connection to the peer port, usually because the process has \
         no free file descriptor.",
    ),
    (
        "peer_entries_malformed",
        "A member sent log entries that are not understood. Compare the versions \
         of both.",
    ),
    (
        "peer_entries_failed",
        "Taking a stream of log entries ended badly; the leader begins a new one.",
    ),
    (
        "snapshot_arrived",
        "The leader sent the whole ledger because this member was too far behind for its log.",
    ),
    (
        "proposal_refused",
        "Another member sent a command that it may not send, or that cannot be decoded; `reason` \
         says which. The command was dropped. A correct member never does that: find out what runs \
         on `member`.",
    ),
    (
        "snapshot_refused",
        "A snapshot could not be used; `reason` has the cause. The leader sends it again.",
    ),
    (
        "partner_down_asserted",
        "An operator asserted here that the others are down. The member starts again and begins \
         a new epoch as its only voter.",
    ),
    (
        "address_in_use",
        "Some host already uses an address that the member wanted to offer, without a lease. If \
         `quarantined` is true, no client gets the address for some time. Find out which host uses \
         it.",
    ),
    (
        "ping_check_impossible",
        "The system refuses the member an ICMP socket, so addresses are offered without the check \
         of `ping_check`. Give it the capability CAP_NET_RAW, or add its group to \
         net.ipv4.ping_group_range; then restart it.",
    ),
    (
        "interface_serving",
        "Clients on the link of this interface are served from now on, in the subnet of its \
         addresses.",
    ),
    (
        "interface_not_serving",
        "Clients on the link of this interface are not served; `reason` has the cause: absent, \
         down, no_carrier, not_ethernet, no_address, or refused by the system for the cause given. It is \
         served as soon as that is over, without a restart.",
    ),
    (
        "interface_addresses_changed",
        "The addresses of this interface changed, and with them perhaps the subnet of the clients \
         on its link.",
    ),
    (
        "interfaces_unknown",
        "The kernel did not list the network interfaces. The member keeps its last list and tries \
         again.",
    ),
    (
        "ledger_pointer_repaired",
        "The file `ledger-current` in the data directory was missing or damaged. The member has \
         opened the only lease database there, and has written the file again. Check the disk.",
    ),
    (
        "listen_address_absent",
        "This machine does not have an address on which it must listen. Nobody is answered there \
         until an interface gets the address. If none ever will, correct the configuration file.",
    ),
    (
        "dns_conflict",
        "The name of a client belongs to another client in DNS, or this cluster has not added it. \
         So it stays unchanged (RFC 4703). The client has its address all the same. It is tried \
         again after dns.conflict_retry.",
    ),
    (
        "dns_refused",
        "A DNS server refuses an update, or no zone is configured for it; `reason` has the cause. \
         Usually it is a wrong key, or a zone that permits no updates. It is tried again after a \
         pause that grows up to an hour.",
    ),
    (
        "dns_server_silent",
        "A DNS server does not answer. The other servers of its zones are asked first, and it is \
         tried again once a minute.",
    ),
    ("dns_server_answers_again", "A silent DNS server answers, and has its place again."),
    (
        "dns_server_unreachable",
        "No server of the zone answers. Updates wait in the ledger and are tried again at least \
         once a minute.",
    ),
    ("dns_server_reachable", "A server of the zone answers again and gets the waiting updates."),
    (
        "leasequery_thread_panicked",
        "A defect in the leasequery service over TCP; the other services continue. Please report \
         it with this line.",
    ),
    (
        "leasequery_accept_panicked",
        "A defect in the leasequery service over TCP; the other services continue. Please report \
         it with this line.",
    ),
    (
        "leasequery_connection_panicked",
        "A defect in one leasequery connection, which is closed; the others continue. Please \
         report it with this line.",
    ),
    (
        "leasequery_priority_failed",
        "The system refuses the leasequery thread a lower priority, so a bulk query may delay \
         DHCP.",
    ),
    (
        "leasequery_accept_failed",
        "The system cannot accept a leasequery connection, usually because the process has no free \
         file descriptor. It is tried again.",
    ),
    (
        "leasequery_connections_abandoned",
        "The member stopped while leasequery connections were not at their end; requestors see \
         them closed.",
    ),
    (
        "drain_started",
        "A member is to be emptied so that it can be stopped: its clients, its free \
         addresses and the leadership go to the others.",
    ),
    ("drain_ended", "A drained member gets its share of clients and free addresses again."),
    (
        "drain_given_up",
        "No other server is left, so the leader has ended the drain of this member. Drain it again \
         when another server is back.",
    ),
    (
        "promotion_failed",
        "A member has caught up, but could not be made a voter. The leader tries again. If the \
         event repeats, check the contact between the members in `cluster status`.",
    ),
    (
        "voters_not_reduced",
        "A drained member still votes, so do not stop it yet. The leader tries again.",
    ),
    ("voter_added", "A member has caught up, or is no longer drained, and votes from now on."),
    (
        "drained_member_vote_removed",
        "A drained member has no vote until it is undrained, because the others would have been no \
         quorum without it. It continues to replicate.",
    ),
    (
        "quorum_stands_still",
        "The leader sends messages, but nothing was committed for two seconds, or too late for \
         clients: a disk hangs or is slow, most likely the leader's. This member continues without \
         a quorum, so clients are served. See leasehold_disk_oldest_write_seconds.",
    ),
    (
        "return_timed_out",
        "The quorum did not commit this member's return in time. The member continues as before \
         and tries again later.",
    ),
    (
        "member_replaced",
        "The cluster continued without this member, for the reason given. It no longer answers \
         DHCP clients. Bring it back with `cluster rejoin`.",
    ),
    (
        "raft_left",
        "This member no longer votes or leads, because it will not serve clients again by itself. \
         `mode_changed` says why; see the advice there.",
    ),
    (
        "state_differs",
        "The state of another member differs from this one's at the same log index. A disk, \
         a memory or a program is wrong. A member that differs from all others falls \
         silent: bring it back with `cluster rejoin`.",
    ),
    (
        "disk_failed",
        "The disk refused a write or a sync. The member serves no client until its process starts \
         again. Check the disk and its free space. If the process had no file descriptor left, a \
         file is damaged, or a full disk has room again, it starts again by itself.",
    ),
    (
        DISK_HAS_ROOM,
        "The disk that was full has room again. The member opens its files anew, and serves.",
    ),
    (
        "paused_or_clock_stepped",
        "The process did not run for `seconds`, or the wall clock was set forward by that time. The \
         member treats this as a restart.",
    ),
    (
        "serving_without_partner",
        "This server of a pair has had no contact since it started or was paused, and has seen no \
         sign of its partner. It serves as isolated, and probes new addresses. Bring the partner back.",
    ),
    (
        "partner_may_serve",
        "This server of a pair has seen a `sign` that its partner serves without it. After a sign from \
         the partner, it stops at its time limit. Signs from clients only restrict new leases. \
         `leasehold status` says what to do.",
    ),
    (
        "store_damaged",
        "The start found a damaged database or file. It is in the folder `set_aside`, and the member \
         rebuilds it by itself. Check the disk, and delete that folder when you no longer need it.",
    ),
    (
        "history_not_copied",
        "This member lacks a part of the lease history, and has been unable to copy it for a minute. \
         It tries again by itself. Check that another server runs and is in contact.",
    ),
    (
        "history_damaged",
        "The lease history is damaged. Its files are in the folder `set_aside`. The member goes on \
         serving, and copies the history from another server and from what is intact in these files. \
         Check the disk, and delete that folder a day later.",
    ),
    (
        "history_end_lost",
        "The lease history has lost its last `writes`, although they were synced. The member repeats \
         them from its log. Under heavy load, events of the last minute may stay missing. Check the disk.",
    ),
    (
        "store_damage_kept",
        "The lease database of a single server is damaged, and nothing could replace it. The server \
         starts if it can still read its leases. Make a backup at once, and restore it.",
    ),
    (
        "rebuild_waits",
        "The member has replaced damaged files, and serves no client until these members have \
         answered. Start them. If they are gone for good, run `cluster rejoin`, or `cluster \
         partner-down` if there is no quorum.",
    ),
    (
        "journal_lost",
        "The damaged log may have had leases that this server gave without a quorum, and that no \
         other disk has. Their clients get no answer to a renewal, and then ask for a new address.",
    ),
    (
        "addresses_kept_back",
        "Until the lost leases have ended, in so many seconds, this server gives no address to a new \
         client, and no server reuses an address.",
    ),
    (
        "leases_lost",
        "The log was damaged, and no other member could complete it. Leases and changes after \
         `complete_until` (seconds since 1970) may be lost. New clients wait for the longest lease time.",
    ),
    (
        "majority_damaged",
        "A majority of the members had damaged logs, so the newest leases and changes may be lost. \
         Known leases are renewed. New clients wait for the longest lease time, or for `cluster resume`.",
    ),
    ("store_repaired", "The member has rebuilt its damaged files, and keeps no addresses back."),
    (
        "new_epoch_prepared",
        "After `cluster partner-down` the member has prepared the new epoch and begins it.",
    ),
    (
        "partner_down_not_applied",
        "The first command of the new epoch was not applied; `reason` has the cause. The member \
         tries again, and serves no client until it succeeds.",
    ),
    (
        "new_epoch_started",
        "The first command of the new epoch is applied: this member serves alone.",
    ),
    (
        "leases_handed_over",
        "This member has handed over everything that it promised to the cluster, which \
         needs nothing more of its data.",
    ),
    (
        "hand_over_refused",
        "Another member tried to hand over its promises and was refused; `reason` has the cause.",
    ),
    (
        "secret_unreadable",
        "A secret of the configuration cannot be decrypted, so it is not used. The cluster was \
         restored from a backup without its keys: apply network.toml again.",
    ),
    (
        "former_member_replaced",
        "A member of the cluster before the restore has started again, and has stopped serving. \
         Bring it back with `cluster rejoin` there.",
    ),
    (
        "former_member_runs",
        "A member of the cluster before the restore still runs, and does not accept that it is \
         replaced, for the reason given. Stop it: it may give out the same addresses.",
    ),
    (
        "second_cluster_runs",
        "This `member` (0 if unknown) runs on the other side of a restore, a partner-down or a second \
         `cluster init`, and neither side has stopped. Switch one side off: both may give out the same addresses.",
    ),
    (
        "peer_addresses_not_stored",
        "The addresses of the other members could not be saved. After a restart, this member needs DNS to find them.",
    ),
    (
        "predecessor_removed",
        "A reinstalled machine has joined with the name and address of an unreachable `member`, which was removed. Its free addresses are held for `mclt`.",
    ),
    (
        "drain_suspended",
        "The last server that is not drained is stopping, so this drained `member` serves clients until it is back.",
    ),
    ("drain_resumed", "This server is back, so the suspended drain of `member` has resumed."),
    (
        "peer_report_malformed",
        "A message from another member could not be read. Check that both run neighbouring \
         releases.",
    ),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_event_has_one_name_and_a_text() {
        for (position, (name, text)) in EVENTS.iter().enumerate() {
            assert!(name.chars().all(|c| c.is_ascii_lowercase() || "_6".contains(c)), "{name}");
            assert!(text.ends_with('.'), "{name}");
            assert!(EVENTS[..position].iter().all(|(other, _)| other != name), "{name}");
        }
    }
}
