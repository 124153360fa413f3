"""The fields in which two replies differ.

Every field counts, except for what docs/operate/moving-in.md lists under "Differences after an import".
"""

from dhcp_codec import add_options

# The options whose sub-options may come in any order.
CAPSULES = (43, 175)


def differences(old, new, client, server):
    """Returns the names or numbers of the fields."""
    if not old or not new:
        return {"address"} if old or new else set()
    if old["address"] != new["address"] or old[53] != new[53]:
        return {"address"}
    old, new = meaning(old, client, server), meaning(new, client, server)
    different = {key for key in old.keys() | new.keys() if old.get(key) != new.get(key)}
    # T1 and T2 are spread by 3 % here, and by up to an eighth in dnsmasq.
    spread = 0.16 if server == "dnsmasq" else 0.035
    return {key for key in different if key not in (58, 59) or abs(old[key] - new[key]) > spread * old[key] + 2}


def meaning(reply, client, server):
    reply = dict(reply)
    # Only some servers return these to the client.
    for code in (12, 60, 61):
        if reply.get(code, b"").lower() == client.options.get(code, b"").lower():
            reply.pop(code, None)
    # RFC 2131 section 4.4.5 has the defaults.
    seconds = int.from_bytes(reply.get(51, b""), "big")
    for code, part in ((58, 0.5), (59, 0.875)):
        given = int.from_bytes(reply.get(code, b""), "big")
        reply[code] = 0 if seconds == 0xFFFFFFFF else given if 0 < given < seconds else seconds * part
    for code in CAPSULES:
        if code in reply and is_capsule(reply[code]):
            reply[code] = add_options({}, reply[code])
    if server == "dnsmasq":
        # Its offer lacks the name of a host if the client has sent another one.
        if reply[53] == b"\2" and 12 in client.options:
            reply.pop(12, None)
        # It moves these fields into options that the client asks for, and ends them with a NUL.
        for code, name in ((66, "server-name"), (67, "file")):
            if code in reply:
                reply[code], reply[name] = reply[code].rstrip(b"\0"), b""
    return reply


def is_capsule(data):
    at = 0
    while at + 1 < len(data) and data[at] != 255:
        at += 2 + data[at + 1]
    return data[at:] in (b"", b"\xff") and at <= len(data)
