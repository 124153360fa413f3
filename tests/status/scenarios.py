"""Fixed scenarios for the promises that no generated state checks."""

import threading
import time
from functools import partial

import claims
import faults
from clients import Clients
from faults import Fault
from lab import PATIENCE, Failure, Lab, poll, run, wait_for
from network import Link, Pool

# Longer than two exchanges of findings between members.
TWO_EXCHANGES_SECONDS = 11


def require(fact, problem):
    if not fact:
        raise Failure(problem)


def start(roles, links=1, size=70, types=("ipv4",)):
    """Returns a redundant cluster that has served clients, these clients, and their kinds."""
    lab = Lab(roles, [Link(number, [Pool(type, size) for type in types]) for number in range(links)])
    clients, kinds = Clients(lab), [kind for link in lab.links for kind in link.kinds()]
    clients.serve(kinds * 6)
    wait_for("redundancy", lambda: lab.members[1].json("/v1/problems").get("redundant"), 0.5)
    return lab, clients, kinds


def has_problem(member):
    return any(item["member"] == member.number for item in member.json("/v1/problems").get("items", []))


def buckets(lab):
    return [member["buckets"] for member in lab.members[1].json("/v1/cluster")["members"]]


def restart(member, clients, kinds):
    """Restarts a member as the manual says, and sends clients while it is down."""
    member.must("cluster", "can-stop", "--wait", "10s")
    member.stop()
    clients.serve(kinds * 2)
    member.start()
    wait_for(f"the return of {member.name}", member.has_quorum)


def equally_impaired(name):
    lab, clients, (broken, working) = start("ssw", links=2)
    for server in lab.servers:
        faults.apply(Fault(name, server.number, link=0), lab)
    for server in lab.servers:
        clients.send([clients.new(broken, 2.5) for _ in range(6)])
        for impaired in lab.servers:
            wait_for(f"a problem of {impaired.name}", partial(has_problem, impaired), 0.5)
        restart(server, clients, [working])


def restart_keeps_firewall_fault(type):
    lab, clients, kinds = start("ss", types=(type,))
    server, partner = lab.servers
    # A server probes a DHCPv6 relay agent once it has noted it three times. Simultaneous clients may count once.
    for _ in range(4):
        clients.serve(kinds)
        time.sleep(0.3)
    faults.apply(Fault("server drops replies", partner.number), lab)
    wait_for("the probe", lambda: "cannot send replies" in server.command("cluster", "can-stop")[1], 1)
    time.sleep(1)
    restart(partner, clients, [])
    status, output = server.command("cluster", "can-stop", "--wait", "5s")
    require(status == 1 and "cannot send replies" in output, f"the restart has hidden the firewall: {output}")
    run(*partner.inside, "nft", "flush", "ruleset")
    wait_for("the end of the partner's problem", lambda: not has_problem(partner), 0.5)


def drain_needs_a_partner(name, observers):
    lab, clients, kinds = start("ssw")
    server, partner = lab.servers
    faults.apply(Fault(name, partner.number), lab)
    clients.serve(kinds * observers)
    wait_for("the partner's problem", partial(has_problem, partner), 0.5)
    status, output = server.command("cluster", "drain", "--wait", "20s")
    require(status == 1 and partner.name in output, f"the drain is not refused because of {partner.name}: {output}")
    require(not server.json("/v1/cluster")["members"][0]["drain"], "the refused drain has begun")
    clients.serve(kinds)
    status, output = server.command("cluster", "drain", "--force", "--wait", f"{PATIENCE}s")
    require(status == 0, f"the forced drain fails: {output}")


def buckets_follow_obstacles():
    lab, clients, kinds = start("ssw")
    impaired = lab.servers[1]
    even = [128, 128, 0]
    wait_for("even buckets", lambda: buckets(lab) == even)
    faults.apply(Fault("nearly full disk", impaired.number), lab)
    wait_for("the disk's problem", partial(has_problem, impaired), 0.5)
    # On a busy machine, a member can miss heartbeats and lose its buckets for a moment.
    if poll(lambda: buckets(lab) != even, TWO_EXCHANGES_SECONDS, 0.5):
        wait_for("the buckets of the server with a nearly full disk", lambda: buckets(lab) == even)
    faults.apply(Fault("no route", impaired.number), lab)
    clients.serve(kinds * 16)
    wait_for("all buckets at the server that has a route", lambda: buckets(lab) == [256, 0, 0])


def planned_stop(roles):
    lab, clients, kinds = start(roles, size=7)

    def owners():
        members = lab.members[1].json("/v1/cluster")["members"]
        return [lab.members[member["id"]] for member in members for _ in range(member["free_addresses"])]

    (owner,) = wait_for("one free address", lambda: len(found := owners()) == 1 and found)
    other = next(server for server in lab.servers if server is not owner)
    owner.must("cluster", "can-stop", "--wait", "10s")
    owner.stop()
    is_reported = poll(lambda: f"{owner.name} was shut down" in other.command("status")[1], PATIENCE, 1)
    require(is_reported, f"the stop is not reported as planned:\n{other.command('status')[1]}")
    clients.serve(kinds)


def rolling_restart(roles):
    lab, clients, kinds = start(roles, types=("ipv4", "ipv6"))
    failures = []

    def watch(member, is_done):
        while not is_done.wait(0.05):
            try:
                passes, verdict = claims.status(member)
                require(passes, f"`status --check` fails at {member.name}: {verdict}")
            except Failure as failure:
                failures.append(failure)

    for member in lab.members.values():
        is_done = threading.Event()
        other = next(server for server in lab.servers if server is not member)
        watcher = threading.Thread(target=watch, args=(other, is_done), daemon=True)
        watcher.start()
        restart(member, clients, kinds)
        other.must("cluster", "can-stop", "--wait", "10s")
        is_done.set()
        watcher.join()
        if failures:
            raise Failure(f"while {member.name} restarts, {failures[0]}")


SCENARIOS = {
    "both-disks-nearly-full": partial(equally_impaired, "nearly full disk"),
    "both-without-route": partial(equally_impaired, "no route"),
    "restart-with-firewall": partial(restart_keeps_firewall_fault, "ipv4"),
    "restart-with-firewall6": partial(restart_keeps_firewall_fault, "ipv6"),
    "drain-without-route": partial(drain_needs_a_partner, "no route", observers=16),
    "drain-without-address": partial(drain_needs_a_partner, "no listen address", observers=0),
    "buckets": buckets_follow_obstacles,
    "planned-stop-pair": partial(planned_stop, "ss"),
    "planned-stop-witness": partial(planned_stop, "ssw"),
    "rolling-restart-pair": partial(rolling_restart, "ss"),
    "rolling-restart-witness": partial(rolling_restart, "ssw"),
}
