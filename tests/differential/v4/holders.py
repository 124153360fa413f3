"""Checks that Leasehold never acknowledges an address that another device is still entitled to use."""

from v4 import packets as p
from v4.packets import Reply, Type


class Holders:
    """One instance serves all conversations, because those without a relay agent share a pool."""

    def __init__(self) -> None:
        # The MAC address of each address's holder. Leases outlast the test, so none expires.
        self.macs: dict[str, bytes] = {}

    def give_up(self, mac: bytes, address: str | None) -> None:
        if self.macs.get(address) == mac:
            del self.macs[address]

    def give_up_all(self, mac: bytes) -> None:
        self.macs = {address: holder for address, holder in self.macs.items() if holder != mac}

    def observe(self, mac: bytes, requested: str | None, reply: Reply) -> str | None:
        """Returns a description of the conflict, if this reply causes one."""
        if reply.type == Type.NAK:
            self.give_up(mac, requested)
        if reply.type != Type.ACK or reply.yiaddr == p.UNSPECIFIED:
            return None
        holder = self.macs.get(reply.yiaddr, mac)
        # A device has one interface, so a new address replaces its old one.
        self.give_up_all(mac)
        self.macs[reply.yiaddr] = mac
        return f"{reply.yiaddr} is acknowledged to both {holder.hex(':')} and {mac.hex(':')}" if holder != mac else None
