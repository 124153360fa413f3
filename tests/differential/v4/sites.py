"""The network of one conversation: its links, address plan, relay agent and switch ports."""

import enum
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network
from random import Random

from dhcp_codec import tagged
from v4 import packets as p
from v4.relays import ATTACHED, ORDINARY, RELAYS, Relay

PORTS = range(1, 4)


class Layout(enum.StrEnum):
    LARGE_POOL = "large pool"
    ONE_ADDRESS = "pool of one address"
    TWO_ADDRESSES = "pool of two addresses"
    MAC_RESERVATION = "MAC reservation"
    PORT_RESERVATION = "port reservation"
    PORT_RESERVATION_ONLY = "port reservation without a pool"
    POOL_PER_PORT = "one pool address per port"


BY_PORT = {Layout.PORT_RESERVATION, Layout.PORT_RESERVATION_ONLY, Layout.POOL_PER_PORT}


@dataclass(frozen=True)
class Pool:
    addresses: tuple[str, ...]
    # The only circuit ID that may use the pool.
    circuit: str | None = None


@dataclass(frozen=True)
class Reservation:
    address: str
    mac: bytes | None = None
    circuit: str | None = None


@dataclass(frozen=True)
class Link:
    network: IPv4Network
    routers: tuple[str, ...]
    pools: tuple[Pool, ...]
    reservation: Reservation | None = None
    ignores_client_id: bool = False

    def address(self, index: int) -> str:
        return str(self.network[index])

    def has(self, address: str) -> bool:
        return IPv4Address(address) in self.network


def pool(network: IPv4Network, first: int, size: int, circuit: str | None = None) -> Pool:
    return Pool(tuple(str(network[first + index]) for index in range(size)), circuit)


OWN_NETWORK = IPv4Network("10.255.0.0/24")
# All conversations without a relay agent share this link.
OWN_LINK = Link(OWN_NETWORK, (str(OWN_NETWORK[254]),), (pool(OWN_NETWORK, 10, 230),))
# An index in every subnet that is neither in a pool nor reserved.
STATIC_INDEX = 5


def marker_link(number: int) -> Link:
    network = IPv4Network(f"10.254.{number}.0/24")
    return Link(network, (str(network[1]),), (), Reservation(str(network[7]), bytes([6, 0, 0, 0, 0, number])))


# For each server address, the link of the client that sends its markers (see service.py).
MARKER_LINKS = {OWN_LINK.address(number): marker_link(number) for number in (1, 2)}


class Site:
    """`slot` selects the subnets, and must be unique in one set of servers. The rest follows from the seed."""

    def __init__(self, seed: int, slot: int, random: Random) -> None:
        self.seed = seed
        self.relay: Relay = random.choice(RELAYS)
        self.layout = Layout.LARGE_POOL if self.relay == ATTACHED else random.choice([Layout.LARGE_POOL, *Layout])
        self.has_circuit_id = self.layout in BY_PORT or random.random() < 0.7
        self.has_remote_id = self.has_circuit_id and random.random() < 0.5
        self.ignores_client_id = self.relay != ATTACHED and random.random() < 0.15
        self.helper = random.randrange(2)
        home, other = IPv4Network(f"10.{1 + slot // 256}.{slot % 256}.0/24").subnets()
        self.links = [
            OWN_LINK if self.relay == ATTACHED else self.link(home, self.layout),
            self.link(other, Layout.LARGE_POOL),
        ]

    def link(self, network: IPv4Network, layout: Layout) -> Link:
        sizes = {Layout.ONE_ADDRESS: 1, Layout.TWO_ADDRESSES: 2}
        pools, reservation = (pool(network, 20, sizes.get(layout, 32)),), None
        if layout == Layout.MAC_RESERVATION:
            reservation = Reservation(str(network[7]), mac=self.mac(0))
        elif layout == Layout.POOL_PER_PORT:
            pools = tuple(pool(network, 20 + port, 1, self.circuit(0, port)) for port in PORTS)
        elif layout in BY_PORT:
            reservation = Reservation(str(network[7]), circuit=self.circuit(0, PORTS[0]))
            pools = () if layout == Layout.PORT_RESERVATION_ONLY else pools
        return Link(network, (str(network[1]), str(network[2])), pools, reservation, self.ignores_client_id)

    @property
    def port_address(self) -> str | None:
        """The address that is reserved for a switch port."""
        reservation = self.links[0].reservation
        return reservation.address if reservation and reservation.circuit else None

    def has_reservation(self, mac: bytes, link: int, port: int) -> bool:
        reservation = self.links[link].reservation
        return bool(reservation) and (reservation.mac == mac or reservation.circuit == self.circuit(link, port))

    def mac(self, device: int) -> bytes:
        return b"\2" + self.seed.to_bytes(4) + bytes([device])

    def circuit(self, link: int, port: int) -> str:
        # Classes are shared by all sites, whereas dhcpd needs a globally unique circuit ID for a host.
        return f"port{port}" if (self.layout, link) == (Layout.POOL_PER_PORT, 0) else f"sw{self.seed}.{link}/{port}"

    def line(self, link: int, port: int) -> bytes:
        circuit = tagged(p.CIRCUIT_ID, self.circuit(link, port).encode()) * self.has_circuit_id
        return circuit + tagged(p.REMOTE_ID, f"line{self.seed}.{link}.{port}".encode()) * self.has_remote_id

    def relay_of(self, link: int) -> Relay:
        return ORDINARY if self.relay == ATTACHED and link else self.relay

    def __str__(self) -> str:
        traits = {
            "circuit ID": self.has_circuit_id,
            "remote ID": self.has_remote_id,
            "ignore_client_id": self.ignores_client_id,
        }
        return ", ".join([self.relay.name, self.layout, *filter(traits.get, traits)])
