"""What FreeRADIUS records about leases."""

import collections
import struct

from access import ADDRESS, ADDRESS6, PREFIX, name
from deployment import Deployment, both, network_toml
from freeradius import user
from lab import wait_for
from subscribers import running

STATUS, UNIQUE_ID = "Acct-Status-Type", "Acct-Unique-Session-Id"


def held(clients):
    """Returns the user name and the address or prefix of each lease."""
    return {(client.name, lease) for client in clients for lease in client.leases}


def sessions(site):
    """Returns the records of each user name and lease."""
    found = collections.defaultdict(list)
    for record in site.accounting():
        (lease,) = (record[key] for key in (ADDRESS, ADDRESS6, PREFIX) if key in record)
        found[record["User-Name"], lease].append(record)
    return found


def records(site, status, leases):
    """Waits until each lease has a record with this status, and returns these records."""

    def complete():
        found = sessions(site)
        wanted = [[record for record in found[lease] if record[STATUS] == status] for lease in leases]
        return all(wanted) and [record for own in wanted for record in own]

    assert leases
    return wait_for(f"{status} records", complete, 0.5)


def values(found, attribute):
    return {record.get(attribute) for record in found}


def check_sessions(site, leases):
    """Checks that each lease was accounted as one session of its own, which has ended."""
    all_sessions = sessions(site)
    found = [all_sessions[lease] for lease in leases]
    for own in found:
        assert values(own, STATUS) == {"Start", "Stop"} and len(values(own, UNIQUE_ID)) == 1, own
    assert len({own[0][UNIQUE_ID] for own in found}) == len(leases)


def has_only_ended_sessions(site, leases):
    """Returns whether every session of these leases has a Start and a Stop.

    Checks that each lease has one or two sessions, and shares none with another lease.
    """
    all_sessions, statuses = sessions(site), collections.defaultdict(set)
    for lease in leases:
        own = values(all_sessions[lease], UNIQUE_ID)
        assert len(own) in (1, 2), all_sessions[lease]
        for other, found in all_sessions.items():
            assert other == lease or own.isdisjoint(values(found, UNIQUE_ID)), (lease, other)
        for record in all_sessions[lease]:
            statuses[record[UNIQUE_ID]].add(record[STATUS])
    return all(own == {"Start", "Stop"} for own in statuses.values())


def session_records():
    users = [user(name(1), "Class = 0x00ff41"), user(name(2), "Session-Timeout = 5"), user(name(3)), user(name(4))]
    site = Deployment("ss", users, network_toml(recheck="2s"))
    leaving, expiring, cancelled, late = both(1, line=b"port-1"), both(2), both(3), both(4)
    site.relay.serve(leaving + expiring + cancelled)
    released, expired, revoked = held(leaving), held(expiring), held(cancelled)
    starts = records(site, "Start", released)
    site.relay.renew(leaving)
    site.release(leaving)
    stops = records(site, "Stop", released)
    expected = {"Class": "0x00ff41", "NAS-IP-Address": "192.0.2.1", "NAS-Port-Id": "port-1"}
    expected["Calling-Station-Id"] = name(1)
    for record in starts + stops:
        assert expected.items() <= record.items() and {"Event-Timestamp", "Acct-Delay-Time"} <= set(record), record
    assert values(stops, "Acct-Terminate-Cause") == {"User-Request"}, stops
    assert values(records(site, "Stop", expired), "Acct-Terminate-Cause") == {"Session-Timeout"}

    site.set_users(users[:2] + users[3:])
    site.until("the end of the service", cancelled, lambda: not held(cancelled))
    assert values(records(site, "Stop", revoked), "Acct-Terminate-Cause") == {"Admin-Reset"}

    # The Stops of an outage arrive afterwards.
    site.relay.serve(late)
    delayed = held(late)
    for server in site.radius:
        server.stop()
    site.release(late)
    wait_for("the finding", lambda: "radius_server" in site.findings(), 1)
    site.radius[1].restart()
    records(site, "Stop", delayed)
    check_sessions(site, released | expired | delayed)
    # A renewal at the moment of the block is granted, and begins a second session.
    wait_for("the end of the revoked sessions", lambda: has_only_ended_sessions(site, revoked), 0.5)


def failover_and_clock_steps():
    site = Deployment("ssw", [user(name(number)) for number in range(1, 10)], network_toml(), has_faulty_clocks=True)

    def step_clocks(seconds):
        for member in site.members.values():
            with member.host_file.open("r+b") as file:
                file.write(struct.pack("q", seconds))

    def leader():
        servers = running(site.servers)
        return next((server for server in servers if server.json("/v1/cluster").get("leader") == server.number), None)

    def release(clients):
        ended = held(clients)
        # A release goes to the server that granted the lease, so the clients rebind first.
        site.relay.renew(clients)
        site.release(clients)
        records(site, "Stop", ended)

    early, middle, late = both(1, 2, 3), both(4, 5, 6), both(7, 8, 9)
    site.relay.serve(early)
    leases = held(early)
    records(site, "Start", leases)
    # These Starts may still be unsent when the leader is killed.
    site.relay.serve(middle)
    former = wait_for("a leader", leader)
    former.kill()
    wait_for("a new leader", leader)
    step_clocks(3600)
    site.relay.serve(late)
    leases |= held(middle + late)
    release(early)
    step_clocks(-3600)
    release(middle)
    former.start()
    site.wait_for_quorum()
    release(late)
    check_sessions(site, leases)
    assert len(values(site.accounting(), "source")) == 2, "both servers must have sent records"


CASES = [failover_and_clock_steps, session_records]
