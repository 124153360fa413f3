"""Prints the systemd-nspawn arguments for one service of a Compose file, each followed by a NUL.

Usage: compose_service.py FILE SERVICE
Named volumes become folders in `volumes` beside the file, and missing folders are created as by Docker.
`${NAME:-default}` is read from the environment.
"""

import os
import re
import sys
from pathlib import Path

import yaml

file, name = Path(sys.argv[1]).resolve(), sys.argv[2]
text = re.sub(r"\$\{(\w+):-(\w*)\}", lambda it: os.environ.get(it[1]) or it[2], file.read_text())
compose = yaml.safe_load(text)
service = compose["services"][name]
arguments = [f"--hostname={service['hostname']}"]
for key, value in service["environment"].items():
    shown = str(value).lower() if isinstance(value, bool) else value
    arguments.append(f"--setenv={key}={shown}")
for volume in service["volumes"]:
    source, target, *flags = volume.split(":")
    path = file.parent / ("volumes" if source in compose["volumes"] else "") / source
    if not path.exists():
        path.mkdir(parents=True)
    arguments.append(f"--bind{'-ro' if 'ro' in flags else ''}={path}:{target}")
for secret in service["secrets"]:
    source = file.parent / compose["secrets"][secret["source"]]["file"]
    arguments.append(f"--bind-ro={source}:/run/secrets/{secret['target']}")
print(*arguments, "/usr/bin/leasehold", *service["command"], sep="\0", end="\0")
