"""The unmodified client of netbox-kea-ng, which needs `version = "3.2"`."""

import sys
from pathlib import Path

import pytest
from dhcp_codec import tagged
from relay import lease4
from servers import Member, run, until


@pytest.fixture(scope="module")
def release() -> str:
    return "3.2"


@pytest.mark.parametrize(
    ("version", "mode", "path"), [(4, "agent", ""), (6, "agent", ""), (4, "direct", ""), (6, "direct", "/dhcp6")]
)
def test_session(pair: tuple[Member, Member], version: int, mode: str, path: str) -> None:
    member = pair[0]
    # The client also has to parse a lease with option 82.
    until(lambda: lease4(member, "02:00:00:00:08:00", tagged(82, tagged(2, b"line"))))
    program = Path(__file__).with_name("netbox_kea_ng_session.py")
    folder = Path(sys.prefix) / "netbox-kea-ng"
    run(sys.executable, "-B", program, folder, member.url + path, member.password, version, mode)
