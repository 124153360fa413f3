"""Imports generated DHCPv6 configurations, and compares Leasehold with kea-dhcp6 or dhcpd -6."""

import collections
import json
import shutil
import subprocess
import tempfile
from pathlib import Path

import lab
from v6.imports import dhcpd, dhcpd_rules, kea, kea_rules
from v6.imports.conversation import Conversation
from v6.imports.review import Review
from v6.imports.sentinel import Sentinel
from v6.imports.site import SECONDARY
from v6.machine import Machine

SERVERS = {"dhcpd6": (dhcpd, dhcpd_rules.RULES), "kea6": (kea, kea_rules.RULES)}
# Starting Leasehold costs more than comparing a configuration, so one process serves this many.
BATCH_SIZE = 25
ATTEMPTS_MAX = 3


class Runner:
    def __init__(self, name: str, keep: Path | None) -> None:
        self.name, (self.server, self.rules), self.keep = name, SERVERS[name], keep
        self.old, self.new = Machine(f"old-{name}"), Machine(f"new-{name}")
        lab.ip(f"address add {SECONDARY[1]}/64 dev eth0 nodad", *self.new.inside)
        self.counts: collections.Counter[str] = collections.Counter()
        self.attempts: collections.Counter[int] = collections.Counter()
        self.announcements: collections.Counter[str] = collections.Counter()

    def run_batch(self, seeds: list[int]) -> None:
        """Removes the seeds that it has checked. After a failure, the next batch starts with a new server."""
        with tempfile.TemporaryDirectory(dir="/dev/shm") as name:
            root = Path(name)
            try:
                with self.new.serving_network(root, ""):
                    for seed in seeds[:BATCH_SIZE]:
                        self.check(seed, root / str(seed))
                        seeds.pop(0)
            except (lab.Failure, subprocess.CalledProcessError) as failure:
                if not self.may_repeat(seeds[0], root):
                    self.fail(seeds.pop(0), root, failure)

    def may_repeat(self, seed: int, root: Path) -> bool:
        self.attempts[seed] += 1
        if not lab.has_lost_quorum(root) or self.attempts[seed] == ATTEMPTS_MAX:
            return False
        print(f"{self.name}, seed {seed}: Leasehold lost its quorum; repeating with a new server", flush=True)
        return True

    def check(self, seed: int, folder: Path) -> None:
        folder.mkdir()
        (folder / "data").symlink_to("../data")
        site = self.server.Configuration(self.name, seed)
        (folder / self.server.FILE).write_text(site.text())
        (folder / "leases").touch()
        conversation = Conversation(site, self.old, self.new)
        with self.old.running(self.server.COMMAND, folder, self.server.READY):
            self.load(folder, Sentinel(site))
            conversation.run()
        self.remove_hosts(folder)
        review = Review(lab.open_findings(folder), self.server.FILE, site, self.rules)
        found = [(difference, review.announcement(difference)) for difference in conversation.differences]
        if unannounced := [str(difference) for difference, key in found if not key]:
            raise lab.Failure("\n  ".join(unannounced[:3]))
        self.counts["announced" if found else "identical"] += 1
        differing = {(difference.client, difference.kind) for difference, _ in found}
        self.counts.update(messages=conversation.messages, leases=conversation.leases, differing=len(differing))
        self.announcements.update({key for _, key in found})

    def load(self, folder: Path, sentinel: Sentinel) -> None:
        self.new.leasehold(folder, "import", *self.server.IMPORT, "--into", "site")
        sentinel.add_to(folder / "site")
        self.new.leasehold(folder, "config", "apply", "--yes", "--replaces", "any", "site/network.toml")
        self.new.leasehold(folder, "host", "import", "site/hosts.jsonl")
        sentinel.wait(self.new)

    def remove_hosts(self, folder: Path) -> None:
        """Uses the API, because `host remove` would cost a process for each host."""
        hosts = map(json.loads, (folder / "site/hosts.jsonl").read_text().splitlines())
        urls = [f"http://127.0.0.1:6780/v1/hosts/{host['name']}" for host in hosts]
        curl = ["curl", "-sSf", "--fail-early", "--noproxy", "*", "-X", "DELETE", "-H", "@data/authorization", *urls]
        subprocess.run(self.new.inside + curl, cwd=folder, stdout=subprocess.DEVNULL, check=True)

    def fail(self, seed: int, root: Path, failure: Exception) -> None:
        self.counts["failed"] += 1
        command = f"run.py --servers {self.name} --seed {seed} --count 1 --keep FOLDER"
        print(f"FAILED: {command}", failure, sep="\n  ", flush=True)
        if self.keep and (folder := root / str(seed)).exists():
            ignored = shutil.ignore_patterns("data")
            shutil.copytree(folder, self.keep / f"{self.name}-{seed}", ignore=ignored, dirs_exist_ok=True)


def run(name: str, seeds: range, keep: Path | None) -> bool:
    """Returns True if all configurations pass."""
    runner, waiting = Runner(name, keep), list(seeds)
    while waiting:
        runner.run_batch(waiting)
    counts = runner.counts
    print(
        f"{name}: of {len(seeds)} configurations, {counts['identical']} gave the same replies, {counts['announced']} "
        f"differed as the review says, and {counts['failed']} failed; {counts['differing']} of {counts['messages']} "
        f"replies differed, and {counts['leases']} leases were renewed with both servers",
        *(f"{count} configurations: {key}" for key, count in runner.announcements.most_common()),
        sep="\n  ",
        flush=True,
    )
    return not counts["failed"] and (len(seeds) <= 2 or counts["leases"] > 0)
