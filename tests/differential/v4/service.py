"""Exchanges messages with one implementation, for many conversations at once."""

import asyncio
import contextlib
import socket
import time
from collections.abc import AsyncIterator, Callable

import lab
from v4 import packets as p
from v4.packets import Message, Reply, Type
from v4.sites import MARKER_LINKS

RETRANSMIT_SECONDS = 1
PAUSE_SECONDS = 0.05
# The messages of all these conversations must fit into a server's socket buffer.
SENDERS_MAX = 24
SO_RCVBUFFORCE = 33

Frames = list[tuple[str, bytes]]


class Service:
    """One server of dhcpd or Kea, or the Leasehold pair."""

    def __init__(self, name: str, machines: dict[str, lab.Machine]) -> None:
        self.name = name
        self.servers = tuple(machines)
        self.wires = {address: machine.wire for address, machine in machines.items()}
        self.listeners: dict[int, Callable[[Reply], None]] = {}
        # Each function returns True if a device of its conversation answers a ping.
        self.hosts: list[Callable[[str], bool]] = []
        self.senders = asyncio.Semaphore(SENDERS_MAX)
        self.next_round = asyncio.Event()

    @contextlib.asynccontextmanager
    async def listening(self) -> AsyncIterator[None]:
        loop = asyncio.get_running_loop()
        for wire in self.wires.values():
            wire.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 23)
            loop.add_reader(wire, self.receive, wire)
        try:
            yield
        finally:
            for wire in self.wires.values():
                loop.remove_reader(wire)

    def receive(self, wire: socket.socket) -> None:
        with contextlib.suppress(BlockingIOError):
            while frame := wire.recv(4096, socket.MSG_DONTWAIT):
                if address := p.pinged_address(frame):
                    if any(answers(address) for answers in self.hosts):
                        wire.send(p.echo_reply(frame))
                elif (reply := p.parse_reply(frame)) and reply.xid in self.listeners:
                    self.listeners[reply.xid](reply)

    async def deliver(self, frames: Frames) -> float:
        """Sends frames, and waits until all servers have processed them. Returns the seconds that this took."""
        async with self.senders:
            start = time.monotonic()
            for server, frame in frames:
                self.wires[server].send(frame)
            await self.next_round.wait()
        return time.monotonic() - start

    async def send_markers(self) -> None:
        """Runs until it is cancelled. Markers show that a missing reply is absent, and not merely late.

        A server reads its socket in order, so the reply to a marker shows that it has read all earlier messages. The
        second marker is committed after these, so its reply shows that a server has applied its partner's changes.
        """
        while True:
            await asyncio.sleep(PAUSE_SECONDS)
            finished, self.next_round = self.next_round, asyncio.Event()
            for _ in self.servers:
                await asyncio.gather(*map(self.send_marker, self.servers))
            finished.set()

    async def send_marker(self, server: str) -> None:
        link, is_answered = MARKER_LINKS[server], asyncio.Event()
        options = {
            p.MESSAGE_TYPE: bytes([Type.REQUEST]),
            p.REQUESTED_ADDRESS: socket.inet_aton(link.reservation.address),
            p.SERVER_ID: socket.inet_aton(server),
        }
        marker = Message(next(lab.XIDS), link.reservation.mac, options, hops=1, giaddr=link.routers[0])
        self.listeners[marker.xid] = lambda reply: reply.type == Type.ACK and is_answered.set()
        for _ in range(lab.PATIENCE // RETRANSMIT_SECONDS):
            self.wires[server].send(marker.frame(marker.giaddr, server))
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(is_answered.wait(), RETRANSMIT_SECONDS)
                del self.listeners[marker.xid]
                return
        raise lab.Failure(f"{self.name} at {server} does not serve a regular client")
