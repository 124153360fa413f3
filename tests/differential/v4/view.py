"""What the devices of one conversation have been told by one implementation, and the messages that they send to it."""

import socket
from dataclasses import dataclass, field

import lab
from v4 import packets as p
from v4.generator import Device
from v4.packets import Message, Reply, Type
from v4.relays import Path
from v4.service import Frames, Service
from v4.sites import OWN_LINK, STATIC_INDEX, Site
from v4.steps import Kind, Send, Target
from v4.variations import ADDED_SERVER_ID

FOREIGN_ADDRESS = "198.51.100.77"
TYPES = {Kind.DISCOVER: Type.DISCOVER, Kind.RELEASE: Type.RELEASE, Kind.DECLINE: Type.DECLINE, Kind.INFORM: Type.INFORM}
IN_CIADDR = (Kind.RENEW, Kind.REBIND, Kind.RELEASE, Kind.INFORM)
REQUESTED_OPTIONS = {p.MASK: "the subnet mask", p.ROUTERS: "the router", p.DNS_SERVERS: "the DNS server"}
REPLY_TYPES = {"DHCPOFFER", "DHCPACK", "DHCPNAK"}


def essential(services: set[str]) -> set[str]:
    """Omits the details of a reply, if the reply itself is among the services."""
    return services & REPLY_TYPES or services


@dataclass
class Exchange:
    """One message and its replies. A reply that arrives late is still added."""

    address: str | None
    message: Message
    frames: Frames
    is_unicast: bool
    is_relayed: bool
    replies: list[Reply] = field(default_factory=list)

    def of_type(self, kind: Type) -> list[Reply]:
        return [reply for reply in self.replies if reply.type == kind]

    def grant(self, preference: int) -> Reply | None:
        """Returns a reply with an address. If both servers of the pair sent one, their speed does not matter."""
        grants = [reply for reply in self.replies if reply.type != Type.NAK and reply.yiaddr != p.UNSPECIFIED]
        return (max if preference else min)(grants, key=lambda reply: reply.source, default=None)


class View:
    def __init__(self, service: Service, site: Site) -> None:
        self.service, self.site = service, site
        # By device number.
        self.offers: dict[int, Reply] = {}
        self.leases: dict[int, Reply] = {}
        self.former: dict[int, str] = {}
        self.declined: set[str] = set()
        # All addresses that this implementation has offered or acknowledged.
        self.used: set[str] = set()

    def address(self, device: Device, target: Target) -> str | None:
        """Returns None if no address has this role at the moment."""
        link = self.site.links[device.link]
        granted = {
            Target.OFFERED: self.offers.get(device.number),
            Target.OWN: self.leases.get(device.number),
            Target.OTHERS: next((lease for number, lease in self.leases.items() if number != device.number), None),
        }
        if target in granted:
            return granted[target] and granted[target].yiaddr
        if target in (Target.FREE, Target.FORMER) and self.site.links[0] == OWN_LINK:
            # Another conversation may have taken the address.
            return None
        if target == Target.FREE:
            free = [address for pool in link.pools for address in pool.addresses if address not in self.used]
            return free[-1] if free else None
        return {
            Target.FORMER: self.former.get(device.number),
            Target.RESERVED: link.reservation and link.reservation.address,
            Target.STATIC: link.address(STATIC_INDEX),
            Target.ROUTER: link.routers[0],
            Target.OTHER_LINK: self.site.links[1 - device.link].address(45),
            Target.FOREIGN: FOREIGN_ADDRESS,
        }.get(target)

    def path(self, device: Device) -> Path:
        site = self.site
        routers, line = site.links[device.link].routers, site.line(device.link, device.port)
        servers = self.service.servers
        return Path(site.relay_of(device.link), routers, line, servers, servers[site.helper % len(servers)])

    def prepare(self, device: Device, step: Send, address: str | None) -> Exchange:
        kind, path = step.kind, self.path(device)
        known = (self.offers if step.target == Target.OFFERED else self.leases).get(device.number)
        granter = known.source if known and known.yiaddr == address else None
        options = {p.MESSAGE_TYPE: bytes([TYPES.get(kind, Type.REQUEST)]), p.PARAMETERS: bytes(REQUESTED_OPTIONS)}
        message = Message(next(lab.XIDS), device.mac, options)
        if kind in IN_CIADDR:
            message.ciaddr = address
        elif address:
            options[p.REQUESTED_ADDRESS] = socket.inet_aton(address)
        if kind in (Kind.SELECT, Kind.RELEASE, Kind.DECLINE) or ADDED_SERVER_ID in step.variations:
            options[p.SERVER_ID] = known.options[p.SERVER_ID] if known else socket.inet_aton(path.default_server)
        for variation in (device.identifier, *step.variations, *device.habits):
            variation.change(message, address or p.UNSPECIFIED)
        # A device can only unicast from an address that works on its link.
        is_unicast = kind in (Kind.RENEW, Kind.RELEASE) and self.is_on_link(device, message.ciaddr)
        frames = path.frames(message, is_unicast, granter)
        exchange = Exchange(address, message, frames, is_unicast, path.is_relayed(is_unicast))
        self.service.listeners[message.xid] = exchange.replies.append
        return exchange

    def is_on_link(self, device: Device, address: str) -> bool:
        return self.site.links[device.link].has(address)

    def services(self, device: Device, exchange: Exchange) -> set[str]:
        """Returns what the replies provide, in terms that are comparable between implementations."""
        link, lease = self.site.links[device.link], self.leases.get(device.number)
        reachable = {*link.routers, exchange.message.ciaddr} if exchange.is_relayed else {exchange.message.ciaddr}
        found = set()
        for reply in exchange.replies:
            found.add(f"DHCP{reply.type.name}")
            facts = {
                "a reply that reaches the client": link == OWN_LINK or reply.destination in reachable,
                "option 82": p.AGENT_INFORMATION in reply.options,
            }
            if reply.type != Type.NAK:
                facts |= {name: code in reply.options for code, name in REQUESTED_OPTIONS.items()}
            if reply.type != Type.NAK and reply.yiaddr != p.UNSPECIFIED:
                facts |= {
                    "an address on the link": self.is_on_link(device, reply.yiaddr),
                    "a lease time": p.LEASE_TIME in reply.options,
                    "the requested address": reply.type == Type.ACK and reply.yiaddr == exchange.address,
                }
            if reply.type == Type.OFFER:
                facts |= {
                    "the reserved address": link.reservation and reply.yiaddr == link.reservation.address,
                    "the client's current address": lease and reply.yiaddr == lease.yiaddr,
                    "an address that was not declined": reply.yiaddr not in self.declined,
                }
            found |= {name for name, is_true in facts.items() if is_true}
        if found and "DHCPNAK" not in found:
            found.add("no DHCPNAK")
        return found

    def accept(self, device: int, grant: Reply) -> None:
        if grant.type == Type.OFFER:
            self.offers[device] = grant
        else:
            self.leases[device] = grant
            self.declined.discard(grant.yiaddr)

    def forget_lease(self, device: int, is_declined: bool = False) -> None:
        if lease := self.leases.pop(device, None):
            self.former[device] = lease.yiaddr
            self.declined |= {lease.yiaddr} if is_declined else set()
