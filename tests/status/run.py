#!/usr/bin/env python3
"""Tests whether `status --check`, `cluster can-stop` and the metrics agree with what clients get.

Each seed gives one state: a cluster of real processes, a network and up to two faults. oracle.py has the rules.
Exit status: 0 no claim was wrong, or nothing can be checked here (it says so); 1 one was.
"""

import argparse
import collections
import json
import os
import shutil
import subprocess
import sys
import tempfile
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True

import lab
import states
from scenarios import SCENARIOS
from trial import Trial

HERE = Path(__file__).resolve().parent
UNSHARE = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
OUTCOMES = ("all served", "outage", "safe", "unsafe")
# In a run of at least this many states, each outcome must occur in a fifth of them.
FULL_RUN = 300


def play(case):
    """Runs a scenario or a seed in the current namespaces, and prints its outcomes."""
    try:
        outcomes = SCENARIOS[case]() if case in SCENARIOS else Trial(states.generate(int(case))).play()
    except lab.Failure as failure:
        sys.exit(str(failure))
    print(json.dumps(outcomes or []))


def isolate(case, root, keep):
    """Runs a case in namespaces of its own. Returns its outcomes, or None if it fails."""
    folder = root / case
    folder.mkdir()
    start = time.monotonic()
    command = [*UNSHARE, sys.executable, HERE / "run.py", "--inside", case]
    environment = os.environ | {"LEASEHOLD_BIN": lab.LEASEHOLD}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    seconds = time.monotonic() - start
    if done.returncode == 0:
        outcomes = json.loads(done.stdout)
        print(f"{case}: {', '.join(outcomes) or 'passed'} ({seconds:.0f} s)\n", end="", flush=True)
        return outcomes
    if case in SCENARIOS:
        arguments, details = f"--count 0 --scenarios {case}", done.stderr
    else:
        arguments, details = f"--count 1 --seed {case}", f"{states.generate(int(case))}\n{done.stderr}"
    print(f"FAILED: run.py {arguments} ({seconds:.0f} s)\n{textwrap.indent(details, '    ')}", end="", flush=True)
    if keep:
        shutil.copytree(folder, keep / case, dirs_exist_ok=True)
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="of the first state")
    parser.add_argument("--count", type=int, default=20, help="generated states")
    parser.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)), help="cases at the same time")
    parser.add_argument("--scenarios", nargs="*", choices=SCENARIOS, help="also run these fixed scenarios, or all")
    parser.add_argument("--keep", type=Path, help="a folder for the logs and configurations of the cases that fail")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.inside:
        if os.getpid() != 1:
            parser.error("--inside needs namespaces of its own")
        return play(arguments.inside)
    if os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"], check=False).returncode:
        print("SKIPPED: this needs root and network namespaces", file=sys.stderr)
        return 0

    scenarios = [] if arguments.scenarios is None else arguments.scenarios or list(SCENARIOS)
    cases = scenarios + [str(arguments.seed + index) for index in range(arguments.count)]
    start = time.monotonic()
    with tempfile.TemporaryDirectory() as root, ThreadPoolExecutor(arguments.jobs) as pool:
        source = HERE.parent / "availability/faulty_host.c"
        lab.run("cc", "-O1", "-shared", "-fPIC", "-o", Path(root, lab.FAULTY_HOST), source)
        results = list(pool.map(lambda case: isolate(case, Path(root), arguments.keep), cases))
    counts = collections.Counter(outcome for outcomes in results for outcome in outcomes or [])
    print(f"{len(cases) - results.count(None)} of {len(cases)} cases passed in {time.monotonic() - start:.0f} s")
    print(", ".join(f"{outcome}: {counts[outcome]}" for outcome in (*OUTCOMES, "exempt")))
    rare = [outcome for outcome in OUTCOMES if arguments.count >= FULL_RUN and 5 * counts[outcome] < arguments.count]
    if rare:
        print(f"FAILED: less than a fifth of the states had these outcomes: {', '.join(rare)}")
    return int(None in results or bool(rare))


if __name__ == "__main__":
    sys.exit(main())
