#!/usr/bin/env python3
"""Imports generated configurations, and compares the replies of Leasehold with those of the old server.

Both servers get the same clients. A difference fails the test, unless review.txt announces it for its field
and client.
Exit status: 0 none was found, or nothing can be checked here (it says so); 1 one was.
"""

import argparse
import sys
from pathlib import Path

import imports
import lab
from v6.imports import runner as imports6


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    names = [*imports.SERVERS, *imports6.SERVERS]
    parser.add_argument("--servers", nargs="+", choices=names, default=names)
    parser.add_argument("--seed", type=int, default=1, help="of the first configuration")
    parser.add_argument("--count", type=int, default=20, help="configurations for each server")
    parser.add_argument("--keep", type=Path, help="a folder for the files of those that fail")
    parser.add_argument("--jobs", type=int, default=4, help="DHCPv4 configurations at a time; each mostly waits")
    arguments = parser.parse_args()
    lab.enter_namespace()
    seeds = range(arguments.seed, arguments.seed + arguments.count)
    results = [
        imports.run(name, seeds, arguments.keep, arguments.jobs)
        if name in imports.SERVERS
        else imports6.run(name, seeds, arguments.keep)
        for name in dict.fromkeys(arguments.servers)
    ]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
