"""Takes the clients of one DHCPv4 configuration through their exchanges with both servers.

Clients take turns, because limits and single addresses go to whoever comes first. Half of them ask the old server first
and then Leasehold for the same address, and the others the other way round.
"""

import socket

import lab
from comparison import Difference, Reply, comparisons
from dhcp_codec import DISCOVER, REQUEST
from packets import Client
from sites import Site

# The time for a reply that the other server has given, or that a DHCPREQUEST should get.
EXPECTED_SECONDS = 1


def discover(wish: Reply | None) -> dict[int, bytes]:
    return {53: bytes([DISCOVER])} | ({50: socket.inet_aton(wish["address"])} if wish else {})


def request(offer: Reply) -> dict[int, bytes]:
    return {53: bytes([REQUEST]), 50: socket.inet_aton(offer["address"]), 54: offer[54]}


class Conversation:
    def __init__(self, server: str, site: Site, old: lab.Machine, new: lab.Machine) -> None:
        self.server, self.site, self.old, self.new = server, site, old, new
        # All pairs of values, including equal ones.
        self.compared: list[Difference] = []
        self.replies = self.silences = self.skipped = 0
        # After an address has differed, the servers disagree about what is free.
        self.disputed_clients: list[Client] = []
        self.disputed_addresses: set[str | None] = set()

    def run(self) -> None:
        for number, client in enumerate(self.site.clients()):
            # If a subscriber may also use a common pool, the old server can choose either.
            has_choice = self.site.has_own_addresses and client.mac in self.site.lines_of
            machines = (self.new, self.old) if number % 2 or has_choice else (self.old, self.new)
            if any(self.competes(client, earlier) for earlier in self.disputed_clients):
                self.skipped += 1
            else:
                self.obtain(client, *machines)

    def competes(self, client: Client, earlier: Client) -> bool:
        line = self.site.lines_of.get(client.mac)
        is_same_line = line is not None and line == self.site.lines_of.get(earlier.mac)
        return self.site.has_limits or self.site.has_own_addresses and is_same_line

    def obtain(self, client: Client, first: lab.Machine, second: lab.Machine) -> None:
        offers = {first: first.reply(client, discover(None))}
        if offers[first] and offers[first]["address"] in self.disputed_addresses:
            self.skipped += 1
            self.disputed_clients.append(client)
            return
        offers[second] = second.reply(client, discover(offers[first]))
        for silent, other in ((first, second), (second, first)):
            # A new member takes over reserved addresses at one of its next ticks.
            for _ in range(2):
                if offers[other] and not offers[silent]:
                    offers[silent] = silent.reply(client, discover(offers[other]), EXPECTED_SECONDS / 2)
        if self.compare(client, offers) and offers[first]:
            self.compare(
                client, {to: to.reply(client, request(offer), EXPECTED_SECONDS) for to, offer in offers.items()}
            )

    def compare(self, client: Client, replies: dict[lab.Machine, Reply | None]) -> bool:
        """Returns True if both servers gave the same address, or none."""
        address, *others = comparisons(replies[self.old], replies[self.new], client, self.server)
        self.compared += [address, *others]
        self.replies += bool(address.old)
        self.silences += not address.old
        if address.old != address.new:
            self.disputed_clients.append(client)
            self.disputed_addresses.update(address.addresses)
        return address.old == address.new
