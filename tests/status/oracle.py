"""Compares the claims with what clients got. Each function yields the contradictions that it finds.

1. If `status --check` passes, a new client of every kind gets a lease.
2. If it fails, some client that is entitled to a lease got none, before or after the check.
3. If `can-stop` passes, every kind that was served and still has available addresses is served after the stop.
4. A server of a cluster without faults and with room in its pools can be stopped.
5. `leasehold_pool_available` counts no leased address, and every free one if no member has a fault. A client is served
   if an address is available to it and a server has a working path to it, and never if none is available.
6. The commands and the metrics agree. `leasehold_all_served` covers only a member's own clients, so its minimum counts.

Two faults cannot be observed by a server. They exempt a link and family from rule 1, and from nothing else, if a running
server has no other fault on that path:

- A firewall, on either side, drops the requests, and no other server receives them. The link then looks idle.
- The relay agent's firewall drops the replies. The server sees only clients that ignore its offers, which any client can
  do at will. That must not count as an outage, but `status` must show a problem.
"""

from faults import ON_MEMBER

DROPS_REQUESTS = {"server drops requests", "relay drops requests"}
DROPS_REPLIES = {"relay drops replies"}
# A server can still serve with these.
TOLERABLE = {"nearly full disk", "slow disk", "slow peer link"}


def obstacles(state, kind):
    """Returns the names of the faults between each running server and these clients."""
    faults = [it for it in state.faults if it.affects(kind.link.number, kind.family) and it.name not in TOLERABLE]
    running = [
        server for server in state.servers() if not any(it.member == server and it.ends_process for it in faults)
    ]
    return {server: {it.name for it in faults if it.member == server} for server in running}


def working_servers(state, kind):
    return {server for server, names in obstacles(state, kind).items() if not names}


def looks_idle(state, kind):
    paths = obstacles(state, kind).values()
    is_received = any(not names & {*DROPS_REQUESTS, "no listen address"} for names in paths)
    return not is_received and any(
        names & DROPS_REQUESTS and names <= DROPS_REQUESTS | DROPS_REPLIES for names in paths
    )


def offers_are_lost(state, kind):
    return not working_servers(state, kind) and DROPS_REPLIES in obstacles(state, kind).values()


def is_exempt(state, kind):
    return looks_idle(state, kind) or offers_are_lost(state, kind)


def is_promised(state, claims, kind):
    """True if a claim says that such a client gets a lease."""
    if claims.all_served and not is_exempt(state, kind):
        return True
    return bool(claims.available_to(kind) and working_servers(state, kind))


def disagreements(claims):
    if claims.verdict["all_served"] != claims.all_served:
        yield "the exit status of `status --check` differs from its output"
    gauges = claims.all_served_gauges.values()
    if None in gauges or min(gauges) != claims.all_served:
        yield "leasehold_all_served differs from `status --check`"
    if claims.redundant_gauge != claims.verdict.get("redundant"):
        yield "leasehold_redundant differs from `status`"
    if claims.can_stop_gauge != claims.is_safe:
        yield "leasehold_member_can_stop differs from `can-stop`"
    if claims.verdict.get("redundant") and not claims.is_safe:
        yield "`status` says that any member can be stopped, and `can-stop` refuses"


def wrong_reports(state, claims, clients, was_isolated):
    """Checks what can be checked before more clients are sent."""
    yield from disagreements(claims)
    # A request whose reply did not arrive in time may have taken an address.
    is_counted = not any(it.name in ON_MEMBER for it in state.faults) and all(
        it.lease or not it.requests for it in clients.all
    )
    for link in state.links:
        for pool in link.pools:
            claimed, free = claims.available[link, pool], clients.free(link, pool)
            # [AV-Q7] Without a quorum, each server may answer the same DHCPv6 Request with a lease of its own.
            is_exact = is_counted and (pool.type == "ipv4" or not was_isolated)
            if claimed > free or (is_exact and claimed < free):
                yield f"leasehold_pool_available is {claimed} for a pool of link {link.number} with {free} free: {pool}"
        for kind in link.kinds():
            is_reported = any(it["severity"] != "notice" for it in claims.verdict["items"])
            if offers_are_lost(state, kind) and not is_reported:
                yield f"no offer reaches {kind}, and `status` shows no problem"
    if not state.faults and not state.spare and len(state.servers()) > 1 and not claims.is_safe:
        yield "`can-stop` refuses in a healthy cluster"


def wrong_service(state, claims, probes, everyone):
    for client in probes:
        if not client.lease and is_promised(state, claims, client.kind):
            claim = "`status --check` passes" if claims.all_served else "addresses are available"
            yield f"{claim}, but {client.kind} got no lease"
        if client.lease and not claims.available_to(client.kind):
            yield f"no address is available, but {client.kind} got a lease"
    if not claims.all_served and all(client.lease for client in everyone):
        yield "`status --check` fails, but every client got a lease"


def must_survive(claims, probes, kind):
    """True if `can-stop` has promised such a client a lease after the stop."""
    return claims.is_safe and claims.available_to(kind) > 0 and any(it.lease for it in probes if it.kind == kind)


def wrong_stop(claims, probes, later):
    for client in later:
        if not client.lease and must_survive(claims, probes, client.kind):
            yield f"`can-stop` passes, but {client.kind} got no lease after the stop"
