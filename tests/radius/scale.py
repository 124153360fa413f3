"""The cases that take minutes."""

import collections
import random
import signal
import time
from pathlib import Path

from access import SHORT_SESSION, fixed, leases, name, user_with
from accounting import STATUS, UNIQUE_ID, held, records, sessions, values
from deployment import Deployment, both, network_toml
from freeradius import user
from lab import PATIENCE, Failure, poll

SUBSCRIBERS = 5000
IN_FLIGHT_MAX = 64


def in_flight(member):
    """Counts the sockets that are connected to port 1812 of the first RADIUS server."""
    return Path(f"/proc/{member.process.pid}/net/udp").read_text().count(" 1E0200C0:0714 ")


def boot_storm():
    """10,000 new clients, half of each family."""
    numbers = range(1, SUBSCRIBERS + 1)
    network = network_toml(servers=["192.0.2.30"])
    site = Deployment("ssw", [user(name(number), "Class = 0x01") for number in numbers], network)
    clients, server = both(*numbers), site.radius[0]

    # A server that hangs shows how many requests wait at the same time.
    server.process.send_signal(signal.SIGSTOP)
    site.relay.refuse(clients[:1000], 4, window=1000)
    waiting = [in_flight(member) for member in site.servers]
    # One more can be the request that tests whether the server is back.
    assert all(IN_FLIGHT_MAX <= count <= IN_FLIGHT_MAX + 1 for count in waiting), waiting
    server.process.send_signal(signal.SIGCONT)

    start = time.monotonic()
    site.relay.serve(clients, window=1000, retransmit=4)
    seconds = time.monotonic() - start
    assert len({lease for _, lease in held(clients)}) == 3 * SUBSCRIBERS
    asked = collections.Counter(request["User-Name"] for request in server.access_requests())
    assert set(asked) == {client.name for client in clients}
    print(f"{len(clients)} clients were served in {seconds:.0f} s, with {asked.total()} Access-Requests")
    # Each DHCP server asks at most once per family, apart from test requests and the retransmissions of the hang.
    assert sum(asked[client.name] > 2 * len(site.servers) for client in clients[1000::2]) <= len(site.servers), asked
    records(site, "Start", held(clients))

    site.apply(network_toml(servers=["192.0.2.30"], recheck="1s"))
    before = site.hosts()

    def are_rechecked():
        now = collections.Counter(request["User-Name"] for request in server.access_requests())
        due = [client for client in clients if now[client.name] < asked[client.name] + 2]
        site.relay.renew(due, window=200, retransmit=4)
        return not due

    if not poll(are_rechecked, 10 * PATIENCE, 2):
        raise Failure("some subscribers were not rechecked")
    assert len(before) == len(clients) and site.hosts() == before
    for host in before[::100]:
        assert len(site.output("host", "history", host["name"])) == 1, host


def shuffled_addresses():
    """RADIUS reassigns addresses at random, often twice. The relay agent fails the case if a lease has two holders."""
    chance, numbers = random.Random(1), range(1, 13)
    site = Deployment("ssw", [], network_toml(recheck="2s"))
    subscribers = [both(number) for number in numbers]
    clients = [client for own in subscribers for client in own]

    def assign(choices):
        wanted = [fixed(choice, is_in_pool=choice % 2 == 0) for choice in choices]
        site.set_users([user_with(number, own, SHORT_SESSION) for number, own in enumerate(wanted, 1)])
        return wanted

    for _ in range(10):
        assign(chance.choices(numbers, k=len(numbers)))
        for _ in range(6):
            site.relay.keep_running(chance.sample(clients, len(clients) // 2))
            time.sleep(1)
    wanted = assign(chance.sample(numbers, len(numbers)))
    site.until("the last assignment", clients, lambda: list(map(leases, subscribers)) == wanted)


def interim_updates():
    site = Deployment("ss", [user(name(1))], network_toml(interim="10m"))
    clients = both(1)
    site.relay.serve(clients)
    time.sleep(600)
    # A scan runs about once a minute.
    poll(lambda: "Interim-Update" in values(site.accounting(), STATUS), 2 * PATIENCE, 1)
    updates = records(site, "Interim-Update", held(clients))
    assert len(updates) == 3 and all(int(update["Acct-Session-Time"]) >= 600 for update in updates), updates
    assert all(len(values(own, UNIQUE_ID)) == 1 for own in sessions(site).values())


CASES = [interim_updates, boot_storm, shuffled_addresses]
