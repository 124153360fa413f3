"""Debian's FreeRADIUS with its default configuration and the changes of the guide, in namespaces of its own."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import guide
from lab import Failure, run, wait_for

CLIENT6 = f"client leasehold6 {{\n ipv6addr = fd99::/64\n secret = {guide.SECRET}\n}}\n"
# The server sees its folder in place of the system's files.
START = """mount --bind etc /etc/freeradius/3.0
    mount --bind log /var/log/freeradius
    mount -t tmpfs tmpfs /run
    exec freeradius -f"""


def user(name, *attributes, password=None):
    """Returns an entry of the users file."""
    replies = ",\n".join(f"\t{attribute}" for attribute in attributes)
    return f'"{name}" Cleartext-Password := "{password or name}"\n{replies}\n'


class FreeRadius:
    def __init__(self, number):
        self.addresses = {4: f"192.0.2.{number}", 6: f"fd99::{number}"}
        self.folder, self.process = Path(f"freeradius-{number}"), None
        self.log_folder = self.folder / "log"
        self.log_folder.mkdir(parents=True)
        shutil.chown(self.log_folder, "freerad")
        run("cp", "-a", "/etc/freeradius/3.0", self.folder / "etc")
        self.replace("radiusd.conf", "\tauth = no", "\tauth = yes")
        self.replace(
            "clients.conf", "client localhost {", guide.snippet("text clients") + CLIENT6 + "client localhost {"
        )
        # auth_log records the attributes of each Access-Request.
        start = f"\nauthorize {{\n{guide.snippet('text authorize')}auth_log\n"
        self.replace("sites-available/default", "\nauthorize {\n", start)
        self.connect(number)

    def connect(self, number):
        self.holder = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        os.write(self.holder.stdin.fileno(), b"\n")
        self.holder.stdout.read(1)
        self.inside = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]
        outside = f"""link add radius{number} type veth peer name eth0 netns {self.holder.pid}
            link set radius{number} master clients up"""
        run("ip", "-batch", "-", text=outside)
        inside = f"""link set lo up
            link set eth0 up
            address add {self.addresses[4]}/24 dev eth0
            address add {self.addresses[6]}/64 dev eth0 nodad"""
        run(*self.inside, "ip", "-batch", "-", text=inside)

    def replace(self, file, old, new):
        path = self.folder / "etc" / file
        text = path.read_text()
        assert old in text, f"{file} lacks {old!r}"
        path.write_text(text.replace(old, new))

    def set_users(self, entries):
        (self.folder / "etc/mods-config/files/authorize").write_text("\n".join(entries))

    def restart(self):
        self.stop()
        starts = self.log().count("Ready to process requests")
        self.process = subprocess.Popen([*self.inside, "unshare", "--mount", "sh", "-ec", START], cwd=self.folder)

        def is_ready():
            if self.process.poll() is not None:
                raise Failure(f"FreeRADIUS does not start:\n{self.log()}")
            return self.log().count("Ready to process requests") > starts

        wait_for("FreeRADIUS", is_ready, 0.05)

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def log(self):
        path = self.log_folder / "radius.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def accepts(self, name):
        return self.log().count(f"Login OK: [{name}]")

    def rejects(self, name):
        return len(re.findall(rf"Login incorrect.*: \[{re.escape(name)}[]/]", self.log()))

    def details(self, pattern):
        """Returns the complete records of some detail files. Each also has the `source` of its packet."""
        records = []
        for path in sorted(self.log_folder.glob(f"radacct/*/{pattern}")):
            for text in path.read_text().split("\n\n")[:-1]:
                pairs = re.findall(r'^\t(\S+) = "?(.*?)"?$', text, re.MULTILINE)
                records.append(dict(pairs, source=path.parent.name))
        return records

    def access_requests(self):
        return self.details("auth-detail-*")

    def accounting(self):
        return self.details("detail-*")
