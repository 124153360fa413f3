"""Waiting, ports, folders and child processes."""

import os
import random
import socket
import subprocess
import tempfile
import time
from contextlib import contextmanager, suppress
from pathlib import Path

TIMEOUT = float(os.environ.get("CONSOLE_TIMEOUT", "60"))
# These are below the ephemeral range, so no outgoing connection takes one while a member restarts.
PORTS = range(10_000, 20_000)

_port_locks = []


def until(condition, what="the condition", ignoring=()):
    """Polls until `condition` returns a true value, and returns it. Exceptions in `ignoring` count as false."""
    __tracebackhide__ = True
    deadline, pause, cause = time.monotonic() + TIMEOUT, 0.02, None
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except ignoring as error:
            cause = error
        time.sleep(pause)
        pause = min(pause * 1.5, 0.4)
    raise AssertionError(f"timed out after {TIMEOUT:.0f} s waiting for {what}") from cause


def free_port():
    """Returns a port that is free for TCP and UDP, and locks it against parallel runs of this suite."""
    lock = socket.socket(socket.AF_UNIX)
    _port_locks.append(lock)
    for port in random.sample(PORTS, 100):
        with suppress(OSError):
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                with socket.socket(socket.AF_INET6, kind) as probe:
                    probe.bind(("::", port))
            lock.bind(f"\0leasehold-console-port-{port}")
            return port
    raise OSError("found no free port")


@contextmanager
def scratch_folder():
    """A folder in memory, because a stalled disk would cost a cluster its quorum."""
    with tempfile.TemporaryDirectory(prefix="leasehold-console-", dir="/dev/shm", ignore_cleanup_errors=True) as name:
        yield Path(name)


def tied_to_parent(command, signal="KILL"):
    """Makes the kernel send a signal to the command when its parent dies, even by SIGKILL."""
    return ["/usr/bin/setpriv", "--pdeathsig", signal, *command]


def spawn(command, log, signal="KILL"):
    with log.open("a") as output:
        return subprocess.Popen(tied_to_parent(command, signal), stdin=subprocess.DEVNULL, stdout=output, stderr=output)


@contextmanager
def running_process(command, log):
    """Runs a command, and stops it with SIGTERM so that it can clean up."""
    with spawn(command, log, "TERM") as process:
        try:
            yield process
        finally:
            process.terminate()
