"""The steps of a conversation. They name addresses by role, because each implementation assigns its own."""

import enum
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from v4.variations import Variation


class Kind(enum.StrEnum):
    DISCOVER = "DISCOVER"
    SELECT = "SELECTING"
    REBOOT = "INIT-REBOOT"
    RENEW = "RENEWING"
    REBIND = "REBINDING"
    RELEASE = "RELEASE"
    DECLINE = "DECLINE"
    INFORM = "INFORM"


UNANSWERED = (Kind.RELEASE, Kind.DECLINE)


class Target(enum.StrEnum):
    NOTHING = "no address"
    OFFERED = "the offered address"
    OWN = "its address"
    FORMER = "its former address"
    OTHERS = "another device's address"
    FREE = "a free pool address"
    RESERVED = "the link's reserved address"
    STATIC = "an address outside the pools"
    ROUTER = "the router's address"
    OTHER_LINK = "an address of another link"
    FOREIGN = "an address of an unknown network"


@dataclass(frozen=True)
class Send:
    device: int
    kind: Kind
    target: Target
    variations: tuple["Variation", ...] = ()


@dataclass(frozen=True)
class Move:
    """The device is plugged in elsewhere, and does not release its lease."""

    device: int
    link: int
    port: int


@dataclass(frozen=True)
class Replace:
    """The device is unplugged without releasing its lease, and a new one takes its port."""

    device: int
    successor: int


@dataclass(frozen=True)
class Reinstall:
    """The device sends another client identifier from now on."""

    device: int
    identifier: "Variation"


Step = Send | Move | Replace | Reinstall
