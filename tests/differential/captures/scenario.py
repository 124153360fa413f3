"""An old server with its configuration, its clients, and the mistakes to plant."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

import lab


class Traffic(Protocol):
    captured_replies: int

    def before_capture(self) -> None: ...

    def during_capture(self) -> None: ...


@dataclass(frozen=True)
class Mistake:
    name: str
    # The start of `cause: subject` of a group.
    fault: str
    # A text of the old configuration, and its replacement.
    correct: str = ""
    wrong: str = ""
    follows_review: bool = True
    severity: str = "fault"

    def apply(self, configuration: str) -> str:
        if self.correct not in configuration:
            raise lab.Failure(f"{self.name}: the configuration lacks {self.correct}")
        return configuration.replace(self.correct, self.wrong)


@dataclass(frozen=True)
class Scenario:
    name: str
    configuration: str
    command: list[str]
    # The log message of a server that has started.
    ready: str
    # The arguments of `leasehold import` before the configuration file.
    importer: list[str]
    machine: Callable[[str], lab.Machine]
    traffic: Callable[..., Traffic]
    mistakes: list[Mistake]
    # What review.txt asks the operator to add to network.toml.
    manual_settings: str = ""


def of_dhcpd(version: int) -> dict[str, str | list[str]]:
    """Returns the fields of a scenario that depend only on the server."""
    return {
        "name": "dhcpd6" if version == 6 else "dhcpd",
        "command": ["dhcpd", f"-{version}", "-d", "-cf", "server.conf", "-lf", "leases", "--no-pid", "eth0"],
        "ready": "Server starting service",
        "importer": ["isc-dhcpd", "-6"] if version == 6 else ["isc-dhcpd"],
    }


def of_kea(version: int) -> dict[str, str | list[str]]:
    return {
        "name": "kea6" if version == 6 else "kea",
        "command": [f"kea-dhcp{version}", "-c", "server.conf"],
        "ready": f"DHCP{version}_STARTED",
        "importer": ["kea"],
    }
