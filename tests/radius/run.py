#!/usr/bin/env python3
"""Tests RADIUS access and accounting against Debian's FreeRADIUS, with clusters of real processes.

Exit status: 0 all cases passed, or nothing can be checked here (it says so); 1 one failed.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
# The cluster and its namespaces come from the tests of `status`.
sys.path.append(str(HERE.parent / "status"))

import access
import accounting
import lab
import outages
import scale

UNSHARE = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
SHORT = [*outages.CASES, *accounting.CASES, *access.CASES]
CASES = {case.__name__: case for case in SHORT + scale.CASES}


def isolate(name, root, keep):
    """Runs a case in namespaces of its own. Returns True if it passes."""
    folder, start = root / name, time.monotonic()
    folder.mkdir()
    command = [*UNSHARE, sys.executable, HERE / "run.py", "--inside", name]
    environment = os.environ | {"LEASEHOLD_BIN": lab.LEASEHOLD}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    result = "FAILED" if done.returncode else "passed"
    output = textwrap.indent(done.stdout + done.stderr, "    ")
    print(f"{result}: {name} ({time.monotonic() - start:.0f} s)\n{output}", end="", flush=True)
    if done.returncode and keep:
        shutil.rmtree(keep / name, ignore_errors=True)
        shutil.copytree(folder, keep / name, symlinks=True)
    return done.returncode == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", help=f"default: the short ones of {', '.join(CASES)}")
    parser.add_argument("--long", action="store_true", help="run the long cases instead")
    parser.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)), help="cases at the same time")
    parser.add_argument("--keep", type=Path, help="a folder for the logs and configurations of the cases that fail")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if unknown := set(arguments.cases) - set(CASES):
        parser.error(f"unknown cases: {', '.join(unknown)}")
    if arguments.inside:
        if os.getpid() != 1:
            parser.error("--inside needs namespaces of its own")
        return CASES[arguments.cases[0]]()
    if os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"], check=False).returncode:
        print("SKIPPED: this needs root and network namespaces", file=sys.stderr)
        return 0

    lab.run(HERE.parent / "install-packages.sh", "radius")
    print(subprocess.check_output(["freeradius", "-v"], text=True).splitlines()[1], flush=True)
    names = arguments.cases or [case.__name__ for case in (scale.CASES if arguments.long else SHORT)]
    with tempfile.TemporaryDirectory() as root, ThreadPoolExecutor(arguments.jobs) as pool:
        source = HERE.parent / "availability/faulty_host.c"
        lab.run("cc", "-O1", "-shared", "-fPIC", "-o", Path(root, lab.FAULTY_HOST), source)
        results = list(pool.map(lambda name: isolate(name, Path(root), arguments.keep), names))
    print(f"{sum(results)} of {len(results)} cases passed")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
