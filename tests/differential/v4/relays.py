"""The kinds of relay agent: what each adds to a client's message, and which servers it reaches."""

import socket
from dataclasses import dataclass, replace

from dhcp_codec import tagged
from packets import GATEWAY
from v4 import packets as p
from v4.packets import Message, Type

# The source address of a BNG, which is not in a subscriber's subnet.
UPLINK = GATEWAY


@dataclass(frozen=True)
class Relay:
    name: str
    # The clients are on the servers' own link.
    is_absent: bool = False
    # It relays renewals and releases, but only to the server that granted the lease.
    is_proxy: bool = False
    # It has one helper address, and is listed in `single_server_relays`.
    reaches_one_server: bool = False
    # Sub-option 11 makes clients send renewals and releases to the relay agent.
    overrides_server_id: bool = False
    # Two routers relay each broadcast.
    is_redundant: bool = False
    # It sends from its uplink address, and releases for its subscribers without giaddr.
    is_bng: bool = False


ATTACHED = Relay("no relay agent", is_absent=True)
ORDINARY = Relay("ordinary relay agent")
RELAYS = [
    ATTACHED,
    ORDINARY,
    Relay("proxy", is_proxy=True),
    Relay("single-server relay agent", reaches_one_server=True),
    Relay("sub-option 11", overrides_server_id=True),
    Relay("single-server relay agent with sub-option 11", reaches_one_server=True, overrides_server_id=True),
    Relay("redundant routers", is_redundant=True),
    Relay("BNG", is_bng=True),
]


@dataclass(frozen=True)
class Path:
    """The way from one client to one implementation's servers."""

    relay: Relay
    routers: tuple[str, ...]
    # The sub-options of option 82 that identify the client's line.
    line: bytes
    servers: tuple[str, ...]
    # It gets the messages of a relay agent with one helper address, and the unicasts of a client without a lease.
    default_server: str

    def is_relayed(self, is_unicast: bool) -> bool:
        relay = self.relay
        return not relay.is_absent and (not is_unicast or relay.is_proxy or relay.overrides_server_id)

    def frames(self, message: Message, is_unicast: bool, granter: str | None) -> list[tuple[str, bytes]]:
        """Returns each frame that arrives, with its server. `granter` has granted the address, if any server has."""
        relay = self.relay
        if not self.is_relayed(is_unicast):
            if not is_unicast:
                return [(server, message.frame(message.ciaddr, p.BROADCAST)) for server in self.servers]
            is_from_bng = relay.is_bng and message.options[p.MESSAGE_TYPE][0] == Type.RELEASE
            server = granter or self.default_server
            return [(server, message.frame(UPLINK if is_from_bng else message.ciaddr, server))]
        servers = self.servers
        if relay.reaches_one_server:
            servers = [self.default_server]
        elif relay.is_proxy and is_unicast and granter:
            servers = [granter]
        return [
            (server, self.relayed(message, router, is_unicast).frame(UPLINK if relay.is_bng else router, server))
            for router in self.routers[: 1 + relay.is_redundant]
            for server in servers
        ]

    def relayed(self, message: Message, router: str, is_unicast: bool) -> Message:
        information = self.line
        if self.relay.overrides_server_id:
            information += tagged(p.RELAY_FLAGS, b"\x80" if is_unicast else b"\0")
            information += tagged(p.SERVER_ID_OVERRIDE, socket.inet_aton(router))
        options = message.options | ({p.AGENT_INFORMATION: information} if information else {})
        return replace(message, giaddr=router, hops=message.hops + 1, options=options)
