"""What clients get for each answer of a working RADIUS server."""

import shlex
import subprocess
import tomllib
from ipaddress import ip_address, ip_network

import guide
from deployment import Deployment, both, network_toml
from freeradius import user
from subscribers import Client

ADDRESS, ADDRESS6, PREFIX = "Framed-IP-Address", "Framed-IPv6-Address", "Delegated-IPv6-Prefix"
POOLS = ["10.20.128.0/18", "2001:db8:20::1:0/112", "2001:db8:1000::/40"]
BUSINESS_POOLS = ["10.20.200.0/24", "2001:db8:20::2:0/112", "2001:db8:2000::/40"]
# An IPv6 lease that RADIUS has moved to another subscriber must expire first.
SHORT_SESSION = "Session-Timeout = 10"


def name(number):
    return Client(number, 4).name


def leases(clients):
    """Returns the IPv4 address, IPv6 address and prefix of a subscriber."""
    return [clients[0].address, clients[1].address, clients[1].prefix]


def are_inside(clients, pools):
    pairs = zip(leases(clients), pools, strict=True)
    return all(lease and ip_network(lease).subnet_of(ip_network(pool)) for lease, pool in pairs)


def fixed(number, is_in_pool=False):
    """Returns an IPv4 address, an IPv6 address and a prefix for a subscriber."""
    if is_in_pool:
        return [f"10.20.130.{number}", f"2001:db8:20::1:{number:x}", f"2001:db8:1000:{number:x}00::/56"]
    return [f"10.20.0.{10 + number}", f"2001:db8:20::{10 + number:x}", f"2001:db8:3000:{number:x}00::/56"]


def user_with(number, values, *others):
    attributes = zip((ADDRESS, ADDRESS6, PREFIX), values, strict=True)
    return user(name(number), *(f"{attribute} = {value}" for attribute, value in attributes), *others)


def follow_the_guide():
    site = Deployment("ss", [guide.snippet("text users")], network_toml())
    for command in guide.commands("radclient"):
        done = subprocess.run([*site.first.inside, "sh", "-c", command], capture_output=True, text=True, check=False)
        reply = done.stdout.partition("Received Access-Accept")[2]
        assert "Message-Authenticator" in reply, done
    first, second, business, stranger = both(1), both(2), both(3), both(99)
    site.relay.serve(first + second + business)
    site.expect(first, lambda: leases(first) == ["10.20.0.10", "2001:db8:20::10", "2001:db8:3000:100::/56"])
    assert are_inside(second, POOLS) and are_inside(business, BUSINESS_POOLS), (second, business)
    site.relay.refuse(stranger)
    site.wait_for_reason(stranger[0], "radius_rejected")
    assert site.rejects(stranger[0]) and len(site.hosts()) == 6
    for command in guide.commands("leasehold"):
        site.first.must(*shlex.split(command, comments=True)[1:])


def reply_attributes():
    pool6 = "Stateful-IPv6-Address-Pool = business", "Delegated-IPv6-Prefix-Pool = business"
    off_link = ["198.51.100.7", "2001:db8:99::7", "2001:db8:20::/56"]
    users = [
        user_with(1, fixed(1)),
        user_with(2, fixed(2, is_in_pool=True)),
        user(name(3), f"{ADDRESS} = 255.255.255.254"),
        user(name(4), f"{ADDRESS} = 255.255.255.255", "Service-Type = Framed-User"),
        user(name(5), "Framed-Pool = business"),
        user(name(6), *pool6),
        user(name(7), "Session-Timeout = 900"),
        user_with(8, off_link),
        user(name(9), "Framed-Pool = undefined"),
        user(name(20), "Service-Type = Administrative-User"),
        f'"{name(21)}" Auth-Type := Reject\n',
        f'"{name(22)}" Auth-Type := Accept, Response-Packet-Type := Access-Challenge\n',
        user(name(23), password="another"),
    ]
    own = f'[[subnet.reservation]]\nmac = "{name(30)}"\naddress = "10.20.0.99"\n'
    # This case also reaches FreeRADIUS over IPv6.
    network = network_toml(own, servers=["fd99::30"], nas_address="2001:db8::1", nas_identifier="dhcp")
    site = Deployment("ss", users, network)
    subscribers = {number: both(number, line=f"port-{number}".encode()) for number in range(1, 10)}
    clients, reserved = [client for own in subscribers.values() for client in own], Client(30, 4)
    site.relay.serve([*clients, reserved])
    site.expect(subscribers[1], lambda: leases(subscribers[1]) == fixed(1))
    # On a busy machine, the transfer out of a pool can take longer than a client waits.
    site.until("addresses inside the pools", subscribers[2], lambda: leases(subscribers[2]) == fixed(2, True))
    for number in 3, 4, 7, 8, 9:
        assert are_inside(subscribers[number], POOLS), subscribers[number]
    assert are_inside(subscribers[5], BUSINESS_POOLS), subscribers[5]
    assert are_inside(subscribers[6], POOLS[:1] + BUSINESS_POOLS[1:]), subscribers[6]
    assert [set(client.leases.values()) for client in subscribers[7]] == [{900}, {900}], subscribers[7]
    assert reserved.address == "10.20.0.99" and not site.accepts(reserved) and not site.rejects(reserved)

    requests = [request for request in site.access_requests() if request["User-Name"] == name(1)]
    expected = {"NAS-IPv6-Address": "2001:db8::1", "NAS-Identifier": "dhcp", "NAS-Port-Id": "port-1"}
    expected["Calling-Station-Id"] = name(1)
    assert len(requests) >= 2
    for request in requests:
        assert expected.items() <= request.items() and {"NAS-Port", "Message-Authenticator"} <= set(request), request
        assert ip_address(request["source"]).version == 6

    site.wait_for_replication()
    for server in site.servers:
        site.relay.renew(clients, servers=[server])
    assert all(max(client.leases.values()) <= 900 for client in subscribers[7]), subscribers[7]

    refused = both(20, 21, 22, 23)
    site.relay.refuse(refused)
    for client in refused[::2]:
        site.wait_for_reason(client, "radius_rejected")
    assert len(site.hosts()) == len(clients)


def subscriber_lines():
    line = "olt-1/3/7"
    radius, _, sections = guide.snippet("toml").partition("\n\n")
    keys = tomllib.loads(radius)["radius"]
    network = network_toml(sections, **keys)
    attributes = [f"{ADDRESS} = 10.20.0.50", f"{ADDRESS6} = 2001:db8:20::50"]
    site = Deployment("ss", [user(line, *attributes, password=keys["password"])], network)
    clients = both(1, line=line.encode())
    site.relay.serve(clients)
    site.expect(clients, lambda: leases(clients)[:2] == ["10.20.0.50", "2001:db8:20::50"])
    site.wait_for_replication()
    # A unicast renewal has no option 82.
    for server in site.servers:
        site.relay.renew(clients, servers=[server])
    # The device is unplugged and replaced.
    before, replacement = leases(clients), both(2, line=line.encode())
    for client in clients:
        client.leases = {}
    site.until("the takeover", replacement, lambda: leases(replacement) == before)
    without_line = both(3)
    site.relay.refuse(without_line + both(4, line=b"olt-1/3/8"))
    site.wait_for_reason(without_line[0], "radius_no_user_name")
    assert {request["User-Name"] for request in site.access_requests()} == {line, "olt-1/3/8"}


def reject_then_accept():
    others = [user(name(number)) for number in range(2, 8)]
    site = Deployment("ss", [user_with(1, fixed(1)), *others], network_toml(recheck="2s"))
    cancelled, paying, late = both(1), both(*range(2, 8)), both(9)
    site.relay.serve(cancelled + paying)
    site.set_users(others)
    site.until("the end of the service", cancelled, lambda: not any(client.leases for client in cancelled))
    site.relay.refuse(cancelled + late)
    assert site.rejects(cancelled[0]) >= 2
    assert sum(bool(host.get("blocked")) for host in site.hosts()) == 2, site.hosts()[:2]
    site.relay.renew(paying)
    site.set_users([user_with(1, fixed(1)), user(name(9)), *others])
    site.until("the service", cancelled + late, lambda: leases(cancelled) == fixed(1) and all(leases(late)))


def duplicate_and_moved_addresses():
    """The relay agent fails the case as soon as a lease has two holders."""

    def assign(*choices):
        return [user_with(number, fixed(choice), SHORT_SESSION) for number, choice in enumerate(choices, 1)]

    site = Deployment("ss", assign(1, 1), network_toml(recheck="2s"))
    one, two = both(1), both(2)
    site.relay.serve(one)
    site.relay.serve(two)
    site.expect(one + two, lambda: leases(one) == fixed(1) and are_inside(two, POOLS))

    site.set_users(assign(2, 1))
    # The first subscriber has not renewed, so it still uses its addresses.
    asked = site.accepts(one[0])
    site.until("the recheck of the holder", two, lambda: site.accepts(one[0]) >= asked + 2)
    for _ in range(3):
        site.relay.keep_running(two)
    site.until("the move", one + two, lambda: (leases(one), leases(two)) == (fixed(2), fixed(1)))

    site.set_users(assign(1, 2))
    site.until("the swap", one + two, lambda: (leases(one), leases(two)) == (fixed(1), fixed(2)))


CASES = [duplicate_and_moved_addresses, reject_then_accept, reply_attributes, subscriber_lines, follow_the_guide]
