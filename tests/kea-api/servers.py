"""Starts and calls the servers."""

import json
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import requests

LEASEHOLD = os.environ["LEASEHOLD_BIN"]
KEA3 = Path(__file__).parent.parent / "namespaces/kea3.sh"
TIMEOUT = 120


def until(attempt: Callable[[], object]) -> object:
    """Repeats an attempt until it returns something."""
    deadline, failure = time.monotonic() + TIMEOUT, None
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
        except (OSError, subprocess.CalledProcessError) as error:
            failure = error
        time.sleep(0.2)
    raise TimeoutError from failure


def with_quorum(send: Callable[[], object]) -> dict:
    """Returns the reply to a command. A busy machine can cost a pair its quorum for a moment."""

    def attempt() -> dict | None:
        reply = dict(send())
        if reply["result"] == 1:
            print(reply["text"])
        return None if "a quorum" in (reply.get("text") or "") else reply

    return until(attempt)


def run(*command: object, stdin: str = "", env: dict | None = None) -> str:
    return subprocess.check_output([str(word) for word in command], input=stdin, env=env, text=True, timeout=TIMEOUT)


def spawn(log: Path, *command: object) -> subprocess.Popen:
    with log.open("w") as output:
        return subprocess.Popen([str(word) for word in command], stdout=output, stderr=output)


class Api:
    """A control agent."""

    def __init__(self, scheme: str, host: str, port: int) -> None:
        self.host, self.port, self.url = f"{scheme}://{host}", port, f"{scheme}://{host}:{port}"
        self.password = "test"
        self.verify: bool | str = True

    def post(self, url: str | None = None, **request: object) -> requests.Response:
        request = {"auth": ("tool", self.password)} | request
        return requests.post(url or self.url, verify=self.verify, timeout=TIMEOUT, **request)

    def call(self, version: int | None, command: str, arguments: object = None) -> dict:
        body = {"command": command, "service": version and [f"dhcp{version}"], "arguments": arguments}
        return self.send(self.url, body)

    def send(self, url: str, body: dict) -> dict:
        body = {key: value for key, value in body.items() if value is not None}
        return with_quorum(lambda: self.post(url, json=body).json()[0])


class Kea3(Api):
    """The two servers of Kea 3. Each has its own port, and gets no `service`."""

    def __init__(self) -> None:
        super().__init__("http", "127.0.0.1", 8100)
        self.address, self.address6, self.port6 = "127.0.0.3", "2001:db8:ff::3", 547

    def call(self, version: int, command: str, arguments: object = None) -> dict:
        return self.send(f"{self.host}:{self.port + version}", {"command": command, "arguments": arguments})


class Member(Api):
    """A Leasehold server."""

    def __init__(self, folder: Path, number: int, scheme: str, host: str, release: str) -> None:
        super().__init__(scheme, host, 8000 + number)
        self.release, self.address6 = release, "::1"
        self.address, self.port6, self.data = f"127.0.0.{number}", 5470 + number, folder / f"data{number}"
        config = folder / f"member{number}.toml"
        config.write_text(f"""
            member = {{ id = {number}, data_dir = "{self.data}" }}
            dhcp = {{ listen = ["{self.address}:67"], server_id = "{self.address}" }}
            dhcp6.listen = ["[::1]:{self.port6}"]
            peer.listen = "{self.address}:6747"
            admin.listen = "{self.address}:6780"
            admin.kea.listen = "{host}:{self.port}"
            {'admin.kea.version = "3.2"' if release == "3.2" else ""}
        """)
        self.log = config.with_suffix(".log")
        self.process = spawn(self.log, LEASEHOLD, "serve", "--config", config)
        until(lambda: self.get("/livez").ok)

    def cli(self, *words: object, stdin: str = "") -> str:
        return run(LEASEHOLD, *words, stdin=stdin, env=os.environ | {"LEASEHOLD_DATA": str(self.data)})

    def get(self, path: str) -> requests.Response:
        secret = (self.data / "authorization").read_text().split()[-1]
        headers = {"Authorization": f"Bearer {secret}"}
        return requests.get(f"http://{self.address}:6780{path}", headers=headers, timeout=TIMEOUT)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def call(self, version: int | None, command: str, arguments: object = None) -> dict:
        if self.release == "2.2":
            return super().call(version, command, arguments)
        return self.send(f"{self.url}/dhcp{version}", {"command": command, "arguments": arguments})


def start_kea(name: str, config: dict, *command: object) -> subprocess.Popen:
    path = Path(f"/run/kea/{name}.json")
    path.write_text(json.dumps(config))
    return spawn(path.with_suffix(".log"), *(command or [name]), "-c", path)
