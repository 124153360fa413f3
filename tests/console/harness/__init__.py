"""The helpers of the browser tests. The fixtures are in conftest.py."""

from selenium.webdriver.common.keys import Keys

from .dhcp_codec import ACK, NAK
from .member import ApiError
from .sites import HOSTILE
from .system import until

__all__ = ["ACK", "HOSTILE", "NAK", "ApiError", "Keys", "until"]
