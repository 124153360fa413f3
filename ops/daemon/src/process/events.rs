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
        "Member started. It has opened its data directory and is listening on all its addresses. \
         The event mode_changed shows whether it serves clients.",
    ),
    (STOPPING, "Received a signal to stop. The member first transfers the leadership."),
    (STOPPED, "Member stopped cleanly. If this line is missing, the process was killed."),
    (FAILED, "Stopping because of a fatal error. Fix the error, then start the member again."),
    (
        MEMBER_ID_CHANGED,
        "The member has a new id and will rejoin under it. The directory `old_data` holds the \
         data of its previous id (`former`). Delete it when the member is serving again.",
    ),
    (
        LEADER_CHANGED,
        "The leader has changed. If this happens often, the network or a disk is too slow.",
    ),
    (
        ADMIN_CHANGE,
        "An administrator made a change through the admin API. `caller` is the token name and \
         address, and `what` is the change.",
    ),
    (
        ADMIN_REFUSED,
        "Rejected an admin API request with a missing or insufficient token; see `reason`. \
         `count` is the number of such requests from this address since the previous line. This \
         event is logged at most once a minute per address.",
    ),
    (
        SIGNED_IN,
        "A user signed in to the console by single sign-on. `subject` is the provider's permanent \
         ID for `name`, and `group` is the group that granted the `role`.",
    ),
    (
        SIGN_IN_FAILED,
        "Single sign-on failed; see `cause`. Tokens still work. `count` is the number of failures \
         for this address since the previous line. This event is logged at most once a minute per \
         address.",
    ),
    (
        SIGN_IN_WITHOUT_ROLE,
        "The provider authenticated `name`, but none of the user's `groups` is in \
         `admin.oidc.group`. If the list is empty, check `groups_claim` and `scopes`.",
    ),
    (
        EMAIL_VERIFICATION_UNKNOWN,
        "`name` was granted a role by email address, but the provider sent no `email_verified` \
         claim. Make sure that users cannot choose their own address, or set `groups_claim` to \
         another claim.",
    ),
    (RELOADED, "Reloaded the tokens and all certificates specified in member.toml after SIGHUP."),
    (
        RESTART_REQUIRED,
        "Changes to member.toml require a restart. Correct the file if `reason` reports a \
         problem, and restart the service.",
    ),
    (
        RELOAD_FAILED,
        "Reload failed; `cause` identifies the file. The previous tokens and certificates remain \
         in use. Correct the file and send SIGHUP again.",
    ),
    (
        FEW_DESCRIPTORS,
        "The open file limit is too low. The admin port accepts fewer connections, to leave \
         enough descriptors for storage. Raise the limit (`LimitNOFILE=` in the systemd unit) to \
         `needed`.",
    ),
    (ADMIN_FAILED, "An admin API request failed with an internal error; see `cause`."),
    (
        INTERNAL_ERROR,
        "Internal error (panic). After a panic in replication or storage, the process aborts \
         immediately; the data on disk remains intact. Please report it with the surrounding log \
         lines.",
    ),
    (
        CERTIFICATE_ENDS,
        "A certificate has expired or expires within two weeks. The port is `peer`, `admin` or \
         `leasequery`, and `end` is the expiry time. API clients and requestors reject an expired \
         certificate; members do not. Replace `file` and run `systemctl reload leasehold`. This \
         event is logged once a day.",
    ),
    (
        CERTIFICATE_LACKS_NAMES,
        "The admin certificate omits some `names` of this machine, because the name constraints \
         of the cluster's CA exclude them. Add a DNS name with `leasehold cluster certificates \
         --add-name NAME`, or use the address that `leasehold console` prints.",
    ),
    (
        CERTIFICATE_OF_OWN_CA,
        "The name constraints of the cluster's CA exclude `address`, so this server has signed \
         its admin certificate with its own key. API clients must also trust the certificate that \
         `leasehold cluster certificates --authority` prints on this server.",
    ),
    (
        CERTIFICATE_NOT_RENEWED,
        "Cannot renew the admin certificate; see `cause`. The member retries every 5 seconds. The \
         old certificate expires 90 days after it was issued.",
    ),
    (PEER_UNREACHABLE, "Another member is unreachable."),
    (PEER_BACK, "Another member is reachable again."),
    (
        COVERAGE_NOT_STORED,
        "Cannot save the record of which relay agents reach this server. After a restart, relay \
         agents may show as unconfirmed.",
    ),
    (
        BOOTSTRAP_WAITS,
        "The cluster defined in `[bootstrap]` cannot be formed or joined yet; see `reason`.",
    ),
    (
        BOOTSTRAP_REFUSED,
        "A new or reinstalled member listed in `[bootstrap]` was not admitted; see `reason` for \
         the next step.",
    ),
    (STOP_OVERDUE, "A component did not stop within its deadline and was abandoned."),
    (
        LEASE6_BEGAN,
        "An IPv6 address or prefix was leased to a client. Logged only with `log.leases6 = true`.",
    ),
    (LEASE6_ENDED, "An IPv6 lease has ended; see `reason`. Logged only with `log.leases6 = true`."),
    (
        LEASE_BEGAN,
        "An address was leased to a client. Logged only with `log.leases = true`. `id` is the \
         same on all members.",
    ),
    (LEASE_ENDED, "A lease has ended; see `reason`. Logged only with `log.leases = true`."),
    (
        DHCPD_LINE,
        "`message` is a log line in ISC dhcpd format. Logged only with `log.dhcpd = true` and \
         JSON output. With text output, the line is printed by itself.",
    ),
    (
        LINES_DROPPED,
        "Dropped `count` lines of `log.dhcpd`, because the log is being read too slowly.",
    ),
    (
        HOOK_FAILED,
        "Webhook delivery failed. Events are retried until the `[[hook]]` accepts them, for up to \
         seven days. After HTTP status 410, delivery pauses until the hook or the leader changes.",
    ),
    (
        TEST_VERSION_SET,
        "LEASEHOLD_PRETEND_VERSION is set, which is for tests only. The release that it imitates \
         may be unable to read this member's data. Unset the variable.",
    ),
    (
        "mode_changed",
        "The member's mode has changed. In the mode `silent`, it answers no DHCP clients until \
         the given reason is resolved.",
    ),
    (
        "quorum_lost",
        "A member is unreachable or has stopped serving. The other servers answer its clients. \
         They take over its free addresses as soon as it can no longer assign them.",
    ),
    (
        "contact_lost",
        "This member has lost the quorum, or the others have marked it as lost. `in_contact` is \
         false if it cannot reach a majority. The event mode_changed shows whether it serves \
         clients.",
    ),
    (
        "journal_merged",
        "The leases that this member granted without a quorum have been replicated.",
    ),
    ("cluster_founded", "Created a new cluster with this member as its only member."),
    ("member_joined", "A member joined the cluster. It copies the log before it becomes a voter."),
    (
        "member_removed",
        "A member was removed permanently. Its addresses are held while its clients may still be \
         using them; see `cluster status`.",
    ),
    (
        "drain_done",
        "Drain complete: the member can be stopped without affecting clients. Logged by the \
         leader.",
    ),
    (
        "sender_rate_exceeded",
        "A client, circuit or relay agent exceeds its rate limit; `reason` says which. The limits \
         are the `rates` of the subnet or the server. Excess messages are dropped and counted in \
         leasehold_dhcp_drops_total. This event is logged once, when the limiting starts.",
    ),
    (
        "default_limit_reached",
        "A client was refused because its subscriber line or MAC address has reached the default \
         address limit. If the line serves a whole network, or the machine needs more addresses, \
         set `key` in `[clients]` of its subnet; 0 means no limit. This event is logged once an \
         hour for each line or MAC address.",
    ),
    (
        "member_found",
        "An operator set the address of another member with `leasehold cluster address`, and it \
         is reachable there. This member uses the address until the cluster records a new one.",
    ),
    (
        "member_moved",
        "A member has started with a new address. The others now connect to it there.",
    ),
    (
        "peer_report_of_another",
        "Dropped a status report that one member sent on behalf of another. A healthy member \
         never does this: check what is running on `member`.",
    ),
    ("join_refused", "A join request was refused; see `reason`. Nothing was changed."),
    (
        "leadership_handed_over",
        "Leadership transferred to another member. This member is stopping, is drained, or cannot \
         serve.",
    ),
    (
        "clock_skewed",
        "The clock of another member differs from this member's by more than 5 seconds. Leases \
         are not affected, but timestamps in logs and the console are. Check time synchronization \
         on both.",
    ),
    (
        "partner_down_automatic",
        "Declared partner-down automatically, because the other server was unreachable for \
         `auto_partner_down`. Make sure that it is not running.",
    ),
    (
        "version_raised",
        "The data format was upgraded, because all members support the new version. Members can \
         no longer be rolled back to the previous release. This is expected once, at the end of a \
         rolling upgrade.",
    ),
    ("clock_skew_ended", "The clock skew to another member is back within limits."),
    (
        "peer_link_slow",
        "Slow link: a large message from `member` arrived at `bits_per_second`. A cluster needs \
         at least 1 Mbit/s. Check the link's bandwidth and packet loss.",
    ),
    (
        "peer_far_away",
        "High latency: the round-trip time to `member` is `millis`. A cluster supports at most \
         200 ms. If the member is nearby, its link or CPU is overloaded.",
    ),
    (
        "peer_refused",
        "Refused a connection to the peer port; see `reason`. This is expected while a member of \
         another cluster, or from before a restore, is running. Otherwise an address is \
         misconfigured.",
    ),
    (
        "peer_connection_failed",
        "A TLS handshake on the peer port failed. The other side has a wrong certificate, or does \
         not use TLS.",
    ),
    (
        "peer_accept_failed",
        "Cannot accept a connection on the peer port, usually because the process is out of file \
         descriptors.",
    ),
    (
        "peer_entries_malformed",
        "Cannot decode log entries from another member. Compare the versions of both members.",
    ),
    ("peer_entries_failed", "A replication stream failed; the leader will open a new one."),
    (
        "snapshot_arrived",
        "Received a full snapshot from the leader, because this member was too far behind to \
         catch up from the log.",
    ),
    (
        "proposal_refused",
        "Dropped a command from another member that is not permitted or cannot be decoded; see \
         `reason`. A healthy member never sends one: check what is running on `member`.",
    ),
    ("snapshot_refused", "Cannot install a snapshot; see `reason`. The leader will send it again."),
    (
        "partner_down_asserted",
        "An operator declared partner-down on this member. It restarts and begins a new epoch as \
         the only voter.",
    ),
    (
        "address_in_use",
        "The ping check found an address in use by a host without a lease. If `quarantined` is \
         true, the address is withheld from clients for a while. Find the host that is using it.",
    ),
    (
        "ping_check_impossible",
        "Cannot open an ICMP socket, so addresses are offered without `ping_check`. Grant \
         CAP_NET_RAW, or add the service's group to net.ipv4.ping_group_range, and restart it.",
    ),
    ("interface_serving", "Serving clients on this interface, from the subnet of its addresses."),
    (
        "interface_not_serving",
        "Not serving clients on this interface; see `reason`. The reason is absent, down, \
         no_carrier, not_ethernet, no_address, or an error from the system. Service resumes \
         automatically when the cause is fixed.",
    ),
    (
        "interface_addresses_changed",
        "The addresses of this interface have changed, which may change the subnet of its clients.",
    ),
    (
        "interfaces_unknown",
        "Cannot list the network interfaces. The member keeps the previous list and retries.",
    ),
    (
        "ledger_pointer_repaired",
        "The file `ledger-current` in the data directory was missing or damaged. The member \
         opened the only lease database there, and rewrote the file. Check the disk.",
    ),
    (
        "listen_address_absent",
        "A configured listen address is not assigned to any interface. Clients get no reply on it \
         until it is. If the address is wrong, correct the configuration file.",
    ),
    (
        "dns_conflict",
        "DNS name conflict: the name belongs to another client, or was not added by this cluster. \
         It is left unchanged (RFC 4703), and the client keeps its address. The update is retried \
         after dns.conflict_retry.",
    ),
    (
        "dns_refused",
        "A DNS update was refused, or no zone is configured for it; see `reason`. The usual \
         causes are a wrong key and a zone that does not allow updates. It is retried with a \
         backoff of up to an hour.",
    ),
    (
        "dns_server_silent",
        "A DNS server is not responding. The other servers of its zones are tried first, and it \
         is retried once a minute.",
    ),
    ("dns_server_answers_again", "A DNS server is responding again."),
    (
        "dns_server_unreachable",
        "No DNS server of the zone is responding. Updates are queued and retried at least once a \
         minute.",
    ),
    (
        "dns_server_reachable",
        "A DNS server of the zone is responding again, and the queued updates are being sent.",
    ),
    (
        "leasequery_thread_panicked",
        "Internal error in the TCP leasequery service; other services are not affected. Please \
         report it with this line.",
    ),
    (
        "leasequery_accept_panicked",
        "Internal error in the TCP leasequery service; other services are not affected. Please \
         report it with this line.",
    ),
    (
        "leasequery_connection_panicked",
        "Internal error in a leasequery connection, which was closed; other connections are not \
         affected. Please report it with this line.",
    ),
    (
        "leasequery_priority_failed",
        "Cannot lower the priority of the leasequery thread, so a bulk query may delay DHCP.",
    ),
    (
        "leasequery_accept_failed",
        "Cannot accept a leasequery connection, usually because the process is out of file \
         descriptors. The member retries.",
    ),
    (
        "leasequery_connections_abandoned",
        "The member stopped while leasequery connections were still open; they were closed.",
    ),
    (
        "drain_started",
        "Drain started: the member's clients, free addresses and leadership are moving to the \
         other servers.",
    ),
    ("drain_ended", "Drain ended: the member gets its share of clients and free addresses again."),
    (
        "drain_given_up",
        "The leader canceled the drain of this member, because no other server is available. \
         Drain it again when another server is back.",
    ),
    (
        "promotion_failed",
        "A member has caught up, but could not be promoted to voter. The leader retries. If this \
         repeats, check the connectivity between the members in `cluster status`.",
    ),
    (
        "voters_not_reduced",
        "A drained member could not be demoted and is still a voter, so do not stop it yet. The \
         leader retries.",
    ),
    ("voter_added", "A member was promoted to voter, after catching up or at the end of a drain."),
    (
        "drained_member_vote_removed",
        "A drained member was demoted to non-voter, so that the others keep a quorum when it \
         stops. It continues to replicate, and votes again when it is undrained.",
    ),
    (
        "quorum_stands_still",
        "Replication stalled: the leader is reachable, but nothing was committed for two seconds, \
         or commits are too slow for clients. A disk is hung or slow, most likely the leader's. \
         This member continues to serve clients without a quorum. See \
         leasehold_disk_oldest_write_seconds.",
    ),
    (
        "return_timed_out",
        "This member timed out while returning to the quorum. It stays in its current mode and \
         retries later.",
    ),
    (
        "member_replaced",
        "This member has been replaced, for the reason given, and no longer answers DHCP clients. \
         Run `cluster rejoin` to add it again.",
    ),
    (
        "raft_left",
        "This member has stopped voting and leading, because it cannot resume service without an \
         operator. See `mode_changed` for the reason.",
    ),
    (
        "state_differs",
        "Another member's database differs from this member's at the same log index. The cause is \
         a faulty disk, faulty memory or a bug. A member that differs from all others stops \
         serving: recover it with `cluster rejoin`.",
    ),
    (
        "disk_failed",
        "A disk write or sync failed. The member serves no clients until it restarts. Check the \
         disk and its free space. It restarts automatically if it ran out of file descriptors, if \
         a file is damaged, or when a full disk has free space again.",
    ),
    (
        DISK_HAS_ROOM,
        "The disk has free space again. The member reopens its files and resumes service.",
    ),
    (
        "paused_or_clock_stepped",
        "The process was paused for `seconds`, or the clock was set forward by that much. The \
         member treats this as a restart.",
    ),
    (
        "serving_without_partner",
        "Serving alone: this server has not reached its partner since it started or was paused, \
         and sees no sign of it. It serves in isolated mode, and pings addresses before offering \
         them. Restore the partner.",
    ),
    (
        "partner_may_serve",
        "The partner may be serving alone; `sign` is the evidence. If the evidence came from the \
         partner itself, this server stops serving when it reaches its time limit without a \
         quorum. Evidence from clients only restricts new leases. Run `leasehold status` for the \
         next step.",
    ),
    (
        "store_damaged",
        "Found a damaged database or file at startup. It was moved to the directory `set_aside`, \
         and the member is rebuilding it. Check the disk, and delete that directory when you no \
         longer need it.",
    ),
    (
        "history_not_copied",
        "Part of the lease history is missing, and could not be copied for a minute. The member \
         keeps retrying. Check that another server is running and reachable.",
    ),
    (
        "history_damaged",
        "The lease history is damaged. Its files were moved to the directory `set_aside`. The \
         member continues to serve, and rebuilds the history from another server and from the \
         intact parts of these files. Check the disk, and delete that directory after a day.",
    ),
    (
        "history_end_lost",
        "The lease history lost its most recent writes, although they were synced; see `writes`. \
         The member replays them from its log. Under heavy load, events of the last minute may be \
         missing. Check the disk.",
    ),
    (
        "store_damage_kept",
        "The lease database of this single server is damaged, and there is no other copy. The \
         server starts if it can still read its leases. Take a backup immediately, and restore it.",
    ),
    (
        "rebuild_waits",
        "The member has replaced damaged files, and serves no clients until the listed members \
         respond. Start them. If they are permanently lost, run `cluster rejoin`, or `cluster \
         partner-down` if there is no quorum.",
    ),
    (
        "journal_lost",
        "The damaged log may have held leases that this server granted without a quorum, and that \
         exist on no other disk. Their clients get no reply to a renewal, and then request a new \
         address.",
    ),
    (
        "addresses_kept_back",
        "Allocation is suspended until the lost leases have expired. For the given number of \
         seconds, this server assigns no addresses to new clients, and no server reuses an \
         address.",
    ),
    (
        "leases_lost",
        "The log was damaged, and no other member could complete it. Leases and changes after \
         `complete_until` (a Unix timestamp) may be lost. New clients are not served until the \
         longest lease time has passed.",
    ),
    (
        "majority_damaged",
        "A majority of the members had damaged logs, so the most recent leases and changes may be \
         lost. Known leases are renewed. New clients are not served until the longest lease time \
         has passed, or you run `cluster resume`.",
    ),
    ("store_repaired", "The member has rebuilt its damaged files, and no addresses are held."),
    ("new_epoch_prepared", "Starting a new epoch after `cluster partner-down`."),
    (
        "partner_down_not_applied",
        "Cannot start the new epoch; see `reason`. The member retries, and serves no clients \
         until it succeeds.",
    ),
    ("new_epoch_started", "The new epoch has started: this member is now the only server."),
    (
        "leases_handed_over",
        "This member has transferred all its leases to the cluster. Its old data is no longer \
         needed.",
    ),
    ("hand_over_refused", "Refused a lease transfer from another member; see `reason`."),
    (
        "secret_unreadable",
        "A secret in the configuration cannot be decrypted and is ignored. The cluster was \
         restored from a backup without its keys: apply network.toml again.",
    ),
    (
        "former_member_replaced",
        "A member from before the restore has come back, and has stopped serving. Run `cluster \
         rejoin` on it.",
    ),
    (
        "former_member_runs",
        "A member from before the restore is still running, and refuses to be replaced for the \
         reason given. Stop it: it may assign duplicate addresses.",
    ),
    (
        "second_cluster_runs",
        "Split cluster: `member` (0 if unknown) is running separately after a restore, a \
         partner-down or a second `cluster init`, and neither side has stopped. Shut one side \
         down: both may assign the same addresses.",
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
        "Drain suspended, because the last active server is stopping. The drained `member` serves \
         clients until that server is back.",
    ),
    ("drain_resumed", "This server is back, so the suspended drain of `member` has resumed."),
    (
        "peer_report_malformed",
        "Cannot decode a message from another member. Check that the members run the same or \
         consecutive releases.",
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
