"""One `leasehold serve` process, with its API and its command line."""

import itertools
import json
import os
import signal
import subprocess
from contextlib import closing
from functools import partialmethod
from http.client import HTTPConnection
from urllib.parse import quote, urlencode

from .clients import Client, Client6
from .system import TIMEOUT, free_port, spawn, until

_token_numbers = itertools.count(1)


class ApiError(Exception):
    def __init__(self, status, message):
        super().__init__(f"HTTP {status}: {message}")
        self.status = status


class Member:
    def __init__(self, folder, member_id, name, role):
        self.id, self.name, self.role = member_id, name, role
        self.folder, self.data, self.log = folder, folder / "data", folder / "log"
        self.admin, self.peer = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
        self.dhcp, self.dhcp6 = (f"127.24.1.{member_id}", free_port()), ("::1", free_port())
        self.url = f"http://{self.admin}"
        # The servers to which the relay agents of this member's clients forward.
        self.servers = [self]
        self.samples = None
        self.extra_settings = ""
        self._process = None

    def _settings(self):
        host, port = self.dhcp
        lines = [
            f'member = {{ id = {self.id}, name = "{self.name}", role = "{self.role}", data_dir = "data" }}',
            f'peer.listen = "{self.peer}"',
            f'admin.listen = "{self.admin}"',
        ]
        if self.role == "server":
            lines.append(f'dhcp = {{ listen = ["{host}:{port}"], server_id = "{host}" }}')
            lines.append(f'dhcp6.listen = ["[::1]:{self.dhcp6[1]}"]')
        return "\n".join([*lines, self.extra_settings])

    def _write_settings(self):
        settings = self.folder / "member.toml"
        settings.write_text(self._settings())
        return settings

    @property
    def is_running(self):
        return self._process is not None and self._process.poll() is None

    def _responds(self):
        assert self.is_running, f"{self.name} exited:\n{self.log.read_text()}"
        return self.get("/v1/cluster")

    def start(self):
        if not self.is_running:
            settings = self._write_settings()
            self._process = spawn([os.environ["LEASEHOLD_BIN"], "serve", "--config", settings], self.log)
        until(self._responds, f"{self.name} to start", ignoring=(OSError, ApiError))

    def restore(self, backup):
        """Fills the empty data directory before the first start."""
        words = ["cluster", "restore", backup, "--config", self._write_settings(), "--yes"]
        subprocess.run([os.environ["LEASEHOLD_BIN"], *words], timeout=TIMEOUT, check=True)

    def kill(self):
        if self.is_running:
            self._process.kill()
            self._process.wait()

    def stop(self):
        self._process.terminate()
        self._process.wait(TIMEOUT)

    def restart(self):
        self.kill()
        self.start()

    def pause(self):
        self._process.send_signal(signal.SIGSTOP)

    def resume(self):
        self._process.send_signal(signal.SIGCONT)

    def cli(self, *words):
        command = [os.environ["LEASEHOLD_BIN"], *map(str, words), "--data", self.data]
        result = subprocess.run(command, input="", capture_output=True, text=True, timeout=TIMEOUT, check=False)
        assert result.returncode == 0, f"{words} failed:\n{result.stdout}{result.stderr}"
        return result.stdout.strip()

    @property
    def admin_token(self):
        return (self.data / "authorization").read_text().split()[-1]

    def request(self, method, target, body, headers):
        """Returns the headers and the text of a successful response."""
        with closing(HTTPConnection(self.admin, timeout=TIMEOUT)) as connection:
            connection.request(method, quote(target, safe="/:?&=%+"), body, headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        if response.status >= 400:
            raise ApiError(response.status, f"{method} {target}: {text}")
        return response.headers, text

    def call(self, method, path, /, body=None, headers=None, **query):
        """Calls the API as the administrator. A string is sent as TOML, any other body as JSON."""
        sent = {"authorization": f"Bearer {self.admin_token}"}
        if method in ("PUT", "DELETE"):
            sent["if-match"] = "*"
        if isinstance(body, str):
            sent["content-type"], body = "text/toml", body.encode()
        elif body is not None:
            sent["content-type"], body = "application/json", json.dumps(body)
        sent |= {name.lower(): value for name, value in (headers or {}).items()}
        received, text = self.request(method, with_query(path, query), body, sent)
        return json.loads(text) if "json" in received.get("content-type", "") else text

    get = partialmethod(call, "GET")
    post = partialmethod(call, "POST")
    put = partialmethod(call, "PUT")
    delete = partialmethod(call, "DELETE")

    def token(self, role, label=None, name=None):
        """Creates an API token, and returns its secret."""
        name = name or f"{role}-{next(_token_numbers)}"
        return self.post("/v1/tokens", {"name": name, "role": role, "label": label})["secret"]

    def create_cluster(self):
        self.post("/v1/cluster/init", {})
        until(lambda: self.get("/v1/cluster")["leader"], "a leader")

    def configure(self, text, message=None):
        return self.put("/v1/config", text, message=message)

    def configuration(self):
        return self.get("/v1/config")["source"]

    def client(self, subnet="Library", servers=None, **identity):
        return Client(servers or self.servers, subnet, **identity)

    def client6(self, subnet="Cable north", servers=None, **identity):
        return Client6(servers or self.servers, subnet, **identity)


def with_query(path, query):
    pairs = [
        (name, value if isinstance(value, str) else json.dumps(value))
        for name, value in query.items()
        if value is not None
    ]
    return f"{path}?{urlencode(pairs)}" if pairs else path
