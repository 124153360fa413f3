"""Imports generated DHCPv4 configurations, and compares Leasehold with dhcpd, Kea or dnsmasq."""

import collections
import dataclasses
import itertools
import random
import shutil
import signal
import tempfile
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import announcements
import dhcpd
import dnsmasq
import kea
import lab
from comparison import Difference
from conversation import Conversation
from review import Review
from sites import Site

SERVERS = {
    "dhcpd": (dhcpd, announcements.DHCPD),
    "kea": (kea, announcements.KEA),
    "dnsmasq": (dnsmasq, announcements.DNSMASQ),
}
ATTEMPTS_MAX = 3
SEEDS_PER_REPLACEMENT = 50
WIRES = itertools.count()
THREAD = threading.local()


@dataclasses.dataclass
class Result:
    unannounced: list[Difference] = dataclasses.field(default_factory=list)
    error: lab.Failure | None = None
    counts: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    # The rules that have announced a difference.
    rules: set[str] = dataclasses.field(default_factory=set)

    @property
    def has_passed(self) -> bool:
        return not self.error and not self.unannounced


def generate(name: str, seed: int) -> Site:
    return SERVERS[name][0].Configuration(random.Random(f"{name} {seed}"))


def machines() -> tuple[lab.Machine, lab.Machine]:
    if not hasattr(THREAD, "machines"):
        THREAD.machines = lab.Machine(f"old{next(WIRES)}"), lab.Machine(f"new{next(WIRES)}")
    return THREAD.machines


def compare(name: str, site: Site, folder: Path, plant: Callable[[str], str]) -> Result:
    (server, rules), (old, new) = SERVERS[name], machines()
    (folder / "served").mkdir()
    (folder / "served" / server.FILE).write_text(site.served_text())
    (folder / server.FILE).write_text(plant(site.text()))
    (folder / "leases").touch()
    conversation = Conversation(name, site, old, new)
    with old.running(server.COMMAND, folder, server.READY):
        new.leasehold(folder, "import", *server.IMPORT, "--into", "site")
        with new.moved_in(folder):
            new.wait_for_addresses(folder)
            try:
                conversation.run()
            except lab.Failure:
                if old.server.poll() != -signal.SIGSEGV:
                    raise
                return Result(counts=collections.Counter(crashed=1))
    return judge(conversation, Review(lab.open_findings(folder), server.FILE, site, rules))


def judge(conversation: Conversation, review: Review) -> Result:
    result = Result()
    result.counts.update(replies=conversation.replies, silences=conversation.silences, skipped=conversation.skipped)
    for pair in conversation.compared:
        result.counts["values"] += 1
        if pair.old == pair.new:
            result.counts["unguarded"] += bool(pair.old and review.announcement(lost(pair)))
        elif rule := review.announcement(pair):
            result.counts["announced"] += 1
            result.rules.add(rule)
        else:
            result.unannounced.append(pair)
    return result


def lost(pair: Difference) -> Difference:
    """Returns the difference if Leasehold had not sent this value."""
    addresses = (pair.addresses[0], None) if pair.field == "address" else pair.addresses
    return dataclasses.replace(pair, new=None, addresses=addresses)


def check(name: str, seed: int, keep: Path | None = None, plant: Callable[[str], str] = str) -> Result:
    """Compares one configuration. `plant` changes the text that the importer gets."""
    for attempt in itertools.count(1):
        with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
            try:
                result = compare(name, generate(name, seed), Path(folder), plant)
            except lab.Failure as failure:
                result = Result(error=failure)
            if not result.has_passed and attempt < ATTEMPTS_MAX and lab.has_lost_quorum(Path(folder)):
                print(f"{name}, seed {seed}: Leasehold lost its quorum; repeating with a new server", flush=True)
                continue
            if keep and not result.has_passed:
                shutil.copytree(
                    folder, keep / f"{name}-{seed}", ignore=shutil.ignore_patterns("data"), dirs_exist_ok=True
                )
            return result


def results(name: str, seeds: range, keep: Path | None, jobs: int) -> Iterator[tuple[int, Result]]:
    """A configuration that crashes the old server is replaced by a further seed, up to a limit."""
    spare = iter(range(seeds.stop, seeds.stop + 1 + len(seeds) // SEEDS_PER_REPLACEMENT))
    waiting = list(seeds)
    with ThreadPoolExecutor(jobs) as threads:
        while waiting:
            current, waiting = waiting, []
            for seed, result in zip(current, threads.map(lambda seed: check(name, seed, keep), current), strict=True):
                if result.counts["crashed"]:
                    print(f"{name}, seed {seed}: NOT COMPARED, because {name} itself crashed", flush=True)
                    waiting += itertools.islice(spare, 1)
                yield seed, result


def run(name: str, seeds: range, keep: Path | None, jobs: int) -> bool:
    """Returns True if as many configurations as there are seeds were compared, and all passed."""
    counts, rules = collections.Counter(), collections.Counter()
    for seed, result in results(name, seeds, keep, jobs):
        counts.update(result.counts, passed=result.has_passed and not result.counts["crashed"])
        rules.update(result.rules)
        if not result.has_passed:
            by_field = {difference.field: difference for difference in reversed(result.unannounced)}
            reasons = [result.error, *getattr(result.error, "__notes__", [])] if result.error else by_field.values()
            command = f"run.py --servers {name} --seed {seed} --count 1 --keep FOLDER"
            print(f"FAILED: {command}", *reasons, sep="\n  ", flush=True)
    values = max(counts["values"], 1)
    print(
        f"{name}: {counts['passed']} of {len(seeds)} configurations passed, with {counts['replies']} replies and "
        f"{counts['silences']} silences; {counts['skipped']} clients were skipped after an address had differed",
        f"of {values} values, {counts['announced'] / values:.2%} differed as the review says, and it would have "
        f"excused the loss of another {counts['unguarded'] / values:.2%}",
        f"{counts['crashed']} further configurations crashed the old server, and were not compared",
        *(f"{count} configurations: {key}" for key, count in rules.most_common()),
        sep="\n  ",
        flush=True,
    )
    return counts["passed"] == len(seeds) and (len(seeds) <= 2 or counts["replies"] > 0)
