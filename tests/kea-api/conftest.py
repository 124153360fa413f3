"""A Leasehold pair and Kea servers with the same configuration and leases."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from servers import KEA3, Api, Kea3, Member, start_kea, until
from site_data import KEA4, KEA6, LEASES, LIFETIME, NETWORK, NOW, kea3_lease, kea_lease, with_pool_ids


def import_leases(member: Member, folder: Path) -> None:
    for version, leases in LEASES.items():
        times = {"cltt": NOW, "expires": NOW + LIFETIME} | ({"preferred_until": NOW + LIFETIME} if version == 6 else {})
        file = folder / f"leases{version}.jsonl"
        file.write_text("".join(json.dumps(lease | times) + "\n" for lease in leases))
        member.cli("lease", "import", "--strict", file)


def add_leases(api: Api, arguments_of: Callable[[dict], dict]) -> None:
    until(lambda: all(api.call(version, "version-get")["result"] == 0 for version in LEASES))
    for version, leases in LEASES.items():
        for lease in leases:
            reply = api.call(version, f"lease{version}-add", arguments_of(lease))
            assert reply["result"] == 0, reply


@pytest.fixture(scope="module", params=["2.2", "3.2"])
def release(request: pytest.FixtureRequest) -> str:
    """The value of `admin.kea.version`. A module that needs only one overrides this fixture."""
    return request.param


@pytest.fixture(scope="module")
def pair(tmp_path_factory: pytest.TempPathFactory, release: str) -> Iterator[tuple[Member, Member]]:
    """The second server's Kea API is not on loopback, so it uses TLS although its admin port does not."""
    folder = tmp_path_factory.mktemp("pair")
    first = Member(folder, 1, "http", "127.0.0.1", release)
    second = Member(folder, 2, "https", "198.51.100.2", release)
    try:
        first.cli("cluster", "init")
        second.cli("cluster", "join", "--peer", f"{first.address}:6747", stdin=first.cli("cluster", "token"))
        until(lambda: second.get("/readyz").text == "quorum\n")
        (folder / "network.toml").write_text(NETWORK)
        first.cli("config", "apply", "--yes", folder / "network.toml")
        import_leases(first, folder)
        first.password = second.password = first.cli("token", "new", "tools", "--role", "operate").strip()
        (folder / "ca.pem").write_text(second.cli("cluster", "certificates", "--authority"))
        second.verify = str(folder / "ca.pem")
        until(lambda: second.post(json={"command": "version-get"}).ok)
        yield first, second
    finally:
        for member in first, second:
            member.kill()
            print(member.log.read_text()[-2000:])


@pytest.fixture(scope="session")
def kea() -> Api:
    api, hooks = Api("http", "127.0.0.1", 8000), next(Path("/usr/lib").glob("*/kea/hooks"))
    sockets = {name: {"socket-type": "unix", "socket-name": f"/run/kea/{name}"} for name in ("dhcp4", "dhcp6")}
    users = {"type": "basic", "clients": [{"user": "tool", "password": api.password}]}
    agent = {"http-host": "127.0.0.1", "control-sockets": sockets, "authentication": users}
    start_kea("kea-ctrl-agent", {"Control-agent": agent})
    for version, site in (4, KEA4), (6, KEA6):
        process = {
            "control-socket": sockets[f"dhcp{version}"],
            "lease-database": {"type": "memfile", "persist": False},
            "hooks-libraries": [{"library": f"{hooks}/libdhcp_{name}_cmds.so"} for name in ("lease", "stat")],
        }
        start_kea(f"kea-dhcp{version}", {f"Dhcp{version}": site | process})
    add_leases(api, kea_lease)
    return api


@pytest.fixture(scope="session")
def kea3() -> Kea3:
    api = Kea3()
    interfaces = {
        4: {"interfaces": [f"lo/{api.address}"], "dhcp-socket-type": "udp"},
        6: {"interfaces": [f"lo/{api.address6}"]},
    }
    for version, site in (4, KEA4), (6, KEA6):
        socket = {"socket-type": "http", "socket-address": "127.0.0.1", "socket-port": api.port + version}
        process = {
            "control-sockets": [socket],
            "interfaces-config": interfaces[version],
            "lease-database": {"type": "memfile", "persist": False},
            "store-extended-info": True,
            "multi-threading": {"enable-multi-threading": False},
            "hooks-libraries": [{"library": f"libdhcp_{name}_cmds.so"} for name in ("lease", "stat", "host", "subnet")],
        }
        config = {f"Dhcp{version}": with_pool_ids(site, version) | process}
        start_kea(f"kea3-dhcp{version}", config, KEA3, "run", f"kea-dhcp{version}", "-X")
    add_leases(api, kea3_lease)
    return api
