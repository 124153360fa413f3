#!/usr/bin/env python3
"""Plays the same generated DHCPv4 conversations against dhcpd, Kea and a Leasehold pair.

Leasehold must provide everything that both other servers provide, and send a DHCPNAK wherever both do, unless
docs/reference/irregular-messages.md gives a reason. It must never acknowledge an address to two devices at once.
Exit status: 0 it passes, or the test was skipped; 1 it fails.
"""

import argparse
import asyncio
import contextlib
import shutil
import sys
import tempfile
from pathlib import Path

import lab
from v4.accepted import undocumented
from v4.conversation import Conversation, Results, Round
from v4.generator import Script
from v4.servers import Servers
from v4.view import REPLY_TYPES

# The conversations without a relay agent must fit into the pool of the servers' own link.
ROUND_SIZE = 200


async def play(scripts: list[Script], shared: Round) -> list[Conversation]:
    conversations = [Conversation(script, shared) for script in scripts]
    async with contextlib.AsyncExitStack() as stack:
        for service in shared.services:
            await stack.enter_async_context(service.listening())
        markers = [asyncio.create_task(service.send_markers()) for service in shared.services]
        playing = asyncio.gather(*(conversation.run() for conversation in conversations))
        # A task of the markers ends only by failing.
        done, _ = await asyncio.wait([playing, *markers], return_when=asyncio.FIRST_COMPLETED)
        for task in done:
            task.result()
    return conversations


def run_round(seeds: range, servers: Servers, results: Results, arguments: argparse.Namespace) -> list[Conversation]:
    """Plays conversations concurrently against new servers."""
    scripts = [Script(seed, slot) for slot, seed in enumerate(seeds)]
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        try:
            with servers.running([script.site for script in scripts], Path(folder)) as services:
                return asyncio.run(play(scripts, Round(services, results, arguments.patience)))
        finally:
            if arguments.keep:
                ignored = shutil.ignore_patterns("data")
                shutil.copytree(folder, arguments.keep / str(seeds[0]), ignore=ignored, dirs_exist_ok=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="seed of the first conversation")
    parser.add_argument("--count", type=int, default=ROUND_SIZE, help="number of conversations")
    parser.add_argument("--patience", type=float, default=lab.PATIENCE, help="seconds to wait for Leasehold's reply")
    parser.add_argument("--keep", type=Path, help="a folder for the servers' configurations and logs")
    parser.add_argument("--verbose", action="store_true", help="also print the conversations that pass")
    arguments = parser.parse_args()
    if rows := undocumented():
        print("FAILED: the manual gives no reason for", *rows, sep="\n  ")
        return 1
    lab.enter_namespace()
    servers, results, failed = Servers(), Results(), []
    seeds = range(arguments.seed, arguments.seed + arguments.count)
    for start in range(0, len(seeds), ROUND_SIZE):
        for conversation in run_round(seeds[start : start + ROUND_SIZE], servers, results, arguments):
            if conversation.failure or arguments.verbose:
                print(conversation.transcript(), flush=True)
            if conversation.failure:
                failed.append(conversation)
    for row, count in results.accepted.most_common():
        print(f"documented difference ({count} messages): {row}")
    for conversation in failed:
        print(f"FAILED: dhcpv4.py --seed {conversation.site.seed} --count 1: {conversation.failure}")
    counts = results.counts
    print(
        f"{len(seeds) - len(failed)} of {len(seeds)} conversations passed; {counts['compared']} of {counts['sent']} "
        f"messages were compared; dhcpd and Kea agreed on {counts['DHCPOFFER']} DHCPOFFERs, {counts['DHCPACK']} "
        f"DHCPACKs and {counts['DHCPNAK']} DHCPNAKs"
    )
    # A misconfigured dhcpd or Kea would make every comparison pass.
    is_vacuous = len(seeds) >= ROUND_SIZE and not all(counts[reply] for reply in REPLY_TYPES)
    if is_vacuous:
        print("FAILED: dhcpd and Kea never agreed on one type of reply")
    return int(bool(failed) or is_vacuous)


if __name__ == "__main__":
    sys.exit(main())
