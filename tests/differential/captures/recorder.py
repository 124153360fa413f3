"""Runs tcpdump on the old server's machine."""

import contextlib
import time
from collections.abc import Iterator
from pathlib import Path

import lab
from packets import GATEWAY_MAC, SERVER_MAC, octets

CAPTURES = {"ethernet.pcap": ["-i", "eth0"], "any.pcap": ["-i", "any"], "cooked.pcap": ["-i", "any", "-y", "LINUX_SLL"]}
# A frame with the EtherType for local experiments.
MARKER = b"the end of the capture"
LAST_FRAME = octets(SERVER_MAC + GATEWAY_MAC) + b"\x88\xb5" + MARKER


@contextlib.contextmanager
def recording(machine: lab.Machine, folder: Path) -> Iterator[list[str]]:
    """Yields the names of the files, which are complete when the block has ended."""
    with contextlib.ExitStack() as stack:
        for name, arguments in CAPTURES.items():
            logs = folder / f"{name}.logs"
            logs.mkdir()
            command = ["tcpdump", *arguments, "-U", "-Z", "root", "-w", str(folder / name)]
            stack.enter_context(machine.running(command, logs, "listening on"))
        yield list(CAPTURES)
        machine.wire.send(LAST_FRAME)
        end = time.monotonic() + lab.PATIENCE
        while not all(MARKER in (folder / name).read_bytes() for name in CAPTURES):
            if time.monotonic() > end:
                raise lab.Failure("tcpdump does not write the last frame")
            time.sleep(0.05)
