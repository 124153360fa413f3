"""Boots UEFI firmware over IPv6 with the classes from the manual. tests/machines/boot.sh supplies the files."""

import argparse
import contextlib
import re
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import lab
from v6.machine import Machine
from v6.packets import packed

PAGE = Path(__file__).resolve().parents[2] / "docs/reference/classes.md"
PREFIX, FILE_SERVER = "2001:db8::", "2001:db8::69"
SUBNET = f'[[subnet6]]\nprefix = "{PREFIX}/64"\npools = ["{PREFIX}1:0:0:0/80"]\n'
SCRIPT_OUTPUT = "The script is running"
# The firmware starts its shell after all network boot methods.
GAVE_UP = "EFI Internal Shell"
TIMEOUT_SECONDS = 900
LINK = f"""link add name lan up type bridge mcast_snooping 0
    tuntap add name guest mode tap user 0
    link set guest master lan up
    link set server master lan
    address add fe80::69/64 dev lan nodad
    address add {FILE_SERVER}/64 dev lan nodad"""
# HTTP boot fails if it starts during duplicate address detection, so the boot menu delays it.
QEMU = """qemu-system-x86_64 -accel tcg -m 256M -nodefaults -display none -no-reboot
    -bios /exchange/OVMF.fd -serial file:/exchange/console -device virtio-rng-pci
    -fw_cfg name=opt/org.tianocore/IPv4Support,string=no -boot menu=on,splash-time=5000
    -netdev tap,id=lan,ifname=guest,script=no,downscript=no -device virtio-net-pci,netdev=lan,romfile="""


def manual_example() -> str:
    return PAGE.read_text().split("### IPv6 network boot")[1].split("```")[1].removeprefix("toml network")


def advertise_router() -> None:
    """Sends a router advertisement with the M flag, and an on-link prefix without SLAAC (RFC 4861 section 4.2)."""
    header = struct.pack("!B3xBBH8x", 134, 64, 0x80, 1800)
    prefix = struct.pack("!4BII4x", 3, 4, 64, 0x80, 3600, 3600) + packed(PREFIX)
    with socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as icmp:
        icmp.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        icmp.sendto(header + prefix, ("ff02::1", 0, 0, socket.if_nametoindex("lan")))


@contextlib.contextmanager
def background(*command: str) -> Iterator[subprocess.Popen]:
    with subprocess.Popen(command, stdin=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.terminate()


def boot(tree: Path, folder: Path, method: str) -> None:
    """Starts the machine with `method` first in its boot order, and waits until iPXE runs the script."""
    console, output = folder / "console", ""
    console.write_text(output)
    container = ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--pipe", "--volatile=overlay"]
    container += ["--kill-signal=SIGKILL", f"--directory={tree}", f"--bind={folder}:/exchange"]
    pxe = f"name=opt/org.tianocore/IPv6PXESupport,string={'yes' if method == 'PXE' else 'no'}"
    with background(*container, *QEMU.split(), "-fw_cfg", pxe) as qemu:
        end = time.monotonic() + TIMEOUT_SECONDS
        while SCRIPT_OUTPUT not in output and GAVE_UP not in output and qemu.poll() is None and time.monotonic() < end:
            time.sleep(0.5)
            advertise_router()
            output = console.read_text(errors="replace").replace("\x1b", "")
    if SCRIPT_OUTPUT not in output or set(re.findall(">>Start (.+?) over IPv6", output)) != {method}:
        raise lab.Failure(f"{method} over IPv6 failed:\n{output}")
    print(f"{method} over IPv6: OVMF loaded iPXE, which ran its script", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=Path, help="a Debian tree that contains QEMU")
    parser.add_argument("folder", type=Path, help="the work folder, which contains OVMF.fd and ipxe.efi")
    arguments = parser.parse_args()
    lab.enter_namespace()
    folder, server = arguments.folder, Machine("server")
    lab.ip(LINK)
    (folder / "menu.ipxe").write_text(f"#!ipxe\necho {SCRIPT_OUTPUT}\n")
    tftp = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--enable-tftp", f"--tftp-root={folder}"]
    with (
        background(*tftp),
        background(sys.executable, "-m", "http.server", "--bind", FILE_SERVER, "--directory", str(folder), "80"),
        server.serving_network(folder, manual_example() + SUBNET),
    ):
        for method in ("PXE", "HTTP Boot"):
            boot(arguments.tree, folder, method)


if __name__ == "__main__":
    main()
