"""A lab machine with IPv6."""

import contextlib
import select
import time
from collections.abc import Iterator
from pathlib import Path

import lab
from packets import GATEWAY_MAC
from v6.packets import CLIENT, ETHERTYPE, RELAY, SERVER, Message, Reply, parse

MEMBER = lab.MEMBER + '[dhcp6]\nlisten = ["[::]:547"]\ninterfaces = ["eth0"]\n'
# Large enough that no message is fragmented.
MTU = 32000
RETRANSMIT_SECONDS = 0.5


class Stopped(lab.Failure):
    pass


class Machine(lab.Machine):
    def __init__(self, wire: str) -> None:
        super().__init__(wire)
        self.name = wire
        lab.ip(f"link set {wire} mtu {MTU}")
        # With segmentation offload, several replies would cross the veth pair as one frame.
        inside = f"""link set eth0 mtu {MTU} gso_max_segs 1 addrgenmode none
            address flush dev eth0 scope link
            address add fe80::1/64 dev eth0 nodad
            address add {SERVER}/64 dev eth0 nodad
            neighbour add {CLIENT} lladdr {GATEWAY_MAC} dev eth0
            neighbour add {RELAY} lladdr {GATEWAY_MAC} dev eth0"""
        lab.ip(inside, *self.inside)
        self.wire.bind((wire, ETHERTYPE))

    @contextlib.contextmanager
    def serving_network(self, folder: Path, network: str) -> Iterator[None]:
        """Runs Leasehold with this text as its network.toml."""
        (folder / "network.toml").write_text(network)
        with self.serving(folder, MEMBER, "network.toml"):
            yield

    def ask(self, messages: list[Message], awaited: list[bool], patience: float) -> list[Reply | None]:
        """Sends all messages, and retransmits the awaited ones until they are answered or `patience` runs out."""
        replies: dict[int, Reply] = {}
        return [replies.get(xid) for xid in self.transmit(messages, awaited, patience, replies)]

    def transmit(
        self, messages: list[Message], awaited: list[bool], patience: float, replies: dict[int, Reply]
    ) -> list[int]:
        """Adds everything that arrives to `replies`. Returns the transaction IDs."""
        xids = [next(lab.XIDS) for _ in messages]
        frames = {xid: message.frame(xid) for xid, message in zip(xids, messages, strict=True)}
        pending = {xid for xid, is_awaited in zip(xids, awaited, strict=True) if is_awaited}
        due, end = xids, time.monotonic() + patience
        while due and time.monotonic() < end and not self.has_stopped():
            for xid in due:
                self.wire.send(frames[xid])
            while select.select([self.wire], [], [], RETRANSMIT_SECONDS if pending else 0)[0]:
                if reply := parse(self.wire.recv(2 * MTU)):
                    replies.setdefault(reply.xid, reply)
                    pending.discard(reply.xid)
            due = sorted(pending)
        return xids

    def ask_once(self, messages: list[Message], markers: list[Message]) -> list[Reply | None]:
        """A server reads each socket in order, so replies to final markers prove that it has dropped the rest.

        Leasehold reorders the replies of one batch, so the markers are sent again after they are answered.
        """
        replies: dict[int, Reply] = {}
        xids = self.transmit(messages, [False] * len(messages), lab.PATIENCE, replies)
        for _ in range(2):
            if not all(xid in replies for xid in self.transmit(markers, [True] * len(markers), lab.PATIENCE, replies)):
                raise Stopped(f"{self.name} has stopped answering")
        return [replies.get(xid) for xid in xids]
