"""Sends DHCPINFORMs in the name of absent hosts, until it is ended.

Usage: informs.py SERVER FIRST LAST
"""

import ipaddress
import itertools
import socket
import sys
import time

server, first, last = sys.argv[1:]
hosts = range(int(ipaddress.ip_address(first)), int(ipaddress.ip_address(last)) + 1)
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for number, host in enumerate(itertools.cycle(hosts)):
    xid = number.to_bytes(4, "big")
    header = bytes([1, 1, 6, 0]) + xid + bytes(4) + host.to_bytes(4, "big") + bytes(12)
    chaddr = bytes([2, 0]) + xid + bytes(10)
    options = bytes([99, 130, 83, 99, 53, 1, 8, 255])
    sender.sendto((header + chaddr + bytes(192) + options).ljust(300, b"\0"), (server, 67))
    if number % 20 == 0:
        time.sleep(0.001)
