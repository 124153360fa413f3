"""Who is served while RADIUS is down, broken or misconfigured, or while the cluster has no quorum."""

import tarfile
from pathlib import Path

import guide
from access import POOLS, are_inside, fixed, leases, name, user_with
from deployment import Deployment, both, network_toml
from freeradius import user
from lab import wait_for

PROVISIONAL_SECONDS = 300
USERS = [user_with(number, fixed(number)) for number in range(1, 10)]


def lifetimes(clients):
    return {seconds for client in clients for seconds in client.leases.values()}


def servers_stop():
    site = Deployment("ss", [*USERS, user(name(20))], network_toml().replace("radius = true\n", ""))
    # This subscriber has leases but no host, as after an import.
    earlier, known, second, new = both(20), both(1), both(2), both(3)
    site.relay.serve(earlier)
    site.apply(network_toml(recheck="2s"))
    site.relay.serve(known)

    site.radius[0].stop()
    site.relay.serve(second)
    site.expect(second, lambda: leases(second) == fixed(2))
    assert site.radius[1].accepts(name(2))

    site.radius[1].stop()
    site.relay.refuse(new, 8)
    site.wait_for_reason(new[0], "radius_unreachable")
    site.relay.renew(known + earlier)
    assert min(lifetimes(known)) > PROVISIONAL_SECONDS and lifetimes(earlier) == {PROVISIONAL_SECONDS}, earlier
    rebooted = both(2)
    for client in second:
        client.leases = {}
    site.relay.serve(rebooted)
    site.expect(rebooted, lambda: leases(rebooted) == fixed(2))

    site.apply(network_toml(recheck="2s", unreachable="all"))
    site.relay.serve(new)
    assert are_inside(new, POOLS) and lifetimes(new) == {PROVISIONAL_SECONDS}, new

    site.radius[0].restart()
    before = leases(earlier)
    site.until("regular leases", new + earlier, lambda: min(lifetimes(new + earlier), default=0) > PROVISIONAL_SECONDS)
    site.until("the addresses from RADIUS", new, lambda: leases(new) == fixed(3))
    assert leases(earlier) == before, earlier


def partition(policy):
    site = Deployment("ss", USERS, network_toml(recheck="2s", unreachable=policy))
    known, new = both(1), [both(2), both(3)]
    site.relay.serve(known)
    site.wait_for_replication()
    site.partition(True)
    for server, clients in zip(site.servers, new, strict=True):
        site.relay.renew(known, servers=[server])
        if policy == "all":
            site.relay.serve(clients, servers=[server])
            assert are_inside(clients, POOLS) and lifetimes(clients) == {PROVISIONAL_SECONDS}, clients
        else:
            site.relay.refuse(clients, servers=[server])
    if policy == "known":
        site.wait_for_reason(new[0][0], "radius_no_quorum")
    site.partition(False)
    site.until("the addresses from RADIUS", new[0] + new[1], lambda: list(map(leases, new)) == [fixed(2), fixed(3)])
    site.relay.renew(known)


def partition_serves_known():
    partition("known")


def partition_serves_all():
    partition("all")


def mass_rejection():
    users = [user(name(number)) for number in range(1, 21)]
    site = Deployment("ss", users, network_toml(recheck="2s"))
    clients = both(*range(1, 21))
    site.relay.serve(clients)
    site.set_users([])
    wait_for("the rejections", lambda: site.relay.renew(clients) or all(map(site.rejects, clients)), 1)
    wait_for("the finding", lambda: site.relay.renew(clients) or "radius_rejects" in site.findings(), 1)
    site.relay.refuse(both(99))
    site.relay.renew(clients)
    assert not any(host.get("blocked") for host in site.hosts())

    # After the repair, a single rejection counts again.
    site.set_users(users[1:])
    site.until("the cancellation", clients[:2], lambda: not any(client.leases for client in clients[:2]))
    wait_for("the end of the finding", lambda: "radius_rejects" not in site.findings())
    site.relay.renew(clients[2:])


def secrets_and_signatures():
    wrong, password = "a-secret-that-freeradius-lacks", "a-password-for-all-subscribers"
    users = [user(name(number), password=password) for number in range(1, 5)]
    site = Deployment("s", users, network_toml(secret=wrong, password=password))
    site.relay.refuse(both(1), 8)
    site.wait_for_reason(both(1)[0], "radius_unreachable")
    assert all("invalid Message-Authenticator" in server.log() for server in site.radius)

    for server in site.radius:
        server.replace("sites-available/default", guide.snippet("text authorize"), "# unsigned\n")
        server.restart()
    for policy, clients in ("known", both(2)), ("all", both(3)):
        site.apply(network_toml(password=password, unreachable=policy))
        site.relay.refuse(clients, 2)
        wait_for("the finding", lambda: "radius_signature" in site.findings(), 1)
        site.relay.refuse(clients, 3)
        assert site.accepts(clients[0]) and not site.hosts()

    for server in site.radius:
        server.replace("sites-available/default", "# unsigned\n", guide.snippet("text authorize"))
        server.restart()
    clients = both(4)
    site.until("regular leases", clients, lambda: min(lifetimes(clients), default=0) > PROVISIONAL_SECONDS)

    member = site.first
    member.must("support", "support.tar.gz", "--config", member.folder / "member.toml")
    with tarfile.open("support.tar.gz") as archive:
        texts = {entry.name: archive.extractfile(entry).read() for entry in archive if entry.isfile()}
    assert any(b"nas_address" in text for text in texts.values()), list(texts)
    for command in ["config", "show"], ["config", "history"], ["status", "--output", "json"]:
        texts[" ".join(command)] = member.command(*command)[1].encode()
    files = [path for path in Path(member.folder).rglob("*") if path.is_file()]
    texts |= {str(path): path.read_bytes() for path in files}
    for place, text in texts.items():
        assert not any(secret.encode() in text for secret in (wrong, password, guide.SECRET)), place


CASES = [servers_stop, mass_rejection, secrets_and_signatures, partition_serves_known, partition_serves_all]
