"""Brings a cluster into a generated state, reads its claims, and tests them with clients."""

import time

import claims as reader
import faults
import oracle
from clients import Clients, summary
from lab import Failure, Lab, wait_for
from network import Kind
from states import EARLY_CLIENTS, TOPOLOGIES

# How long a client tries, in seconds. The long time applies where a refusal fails the test, and outlasts the 10 s for
# which another client's offer can block an address. On a busy machine, the short time can only hide a contradiction.
LONG, SHORT = 30, 2.5
# Covers a failover.
OBSERVER_SECONDS = 5
# How long the claims may lag behind. Members exchange their findings every 5 s.
LAG_SECONDS = 20
# The time after which a member with a hung disk is killed.
HUNG_STOP_SECONDS = 6


class Trial:
    def __init__(self, state):
        self.state, self.record = state, []
        slow_disks = [fault.member for fault in state.faults if fault.name in faults.SYNC_SECONDS]
        self.lab = Lab(TOPOLOGIES[state.topology], state.links, slow_disks)
        self.clients = Clients(self.lab)
        self.kinds = [kind for link in state.links for kind in link.kinds()]
        self.asked, self.stopped = self.lab.members[state.asked], self.lab.members[state.stopped]
        self.frozen = {fault.member for fault in state.faults if fault.name in ("hung disk", "full disk")}
        gone = {fault.member for fault in state.faults if fault.ends_process}
        self.running = [member for number, member in self.lab.members.items() if number not in gone]

    def fill_pools(self):
        self.clients.serve(self.kinds * EARLY_CLIENTS)
        more = []
        for kind, spare in self.state.spare.items():
            free = sum(self.clients.free(kind.link, pool) for pool in kind.pools())
            more += [kind] * (free - self.state.observers(kind) - spare)
        self.clients.serve(more)
        if len(self.lab.servers) > 1:
            wait_for("redundancy before the faults", lambda: self.asked.json("/v1/problems").get("redundant"), 0.5)

    def observe(self):
        kinds = [kind for kind in self.kinds for _ in range(self.state.observers(kind))]
        observers = [self.clients.new(kind, OBSERVER_SECONDS) for kind in kinds]
        self.clients.send(observers + [self.clients.stranger(kind) for kind in self.kinds if kind.link.known_only])
        self.record.append(f"after the faults: {summary(observers)}")

    def wrong_reports(self, claims):
        was_isolated = any(server.was_isolated() for server in self.lab.servers)
        return oracle.wrong_reports(self.state, claims, self.clients, was_isolated)

    def lags(self, claims):
        """True if the claims will probably turn out wrong. This only decides whether to read them again."""
        paths = {kind: oracle.working_servers(self.state, kind) for kind in self.kinds}
        is_refused = any(
            not claims.available_to(kind) or not (servers or oracle.is_exempt(self.state, kind))
            for kind, servers in paths.items()
        )
        has_failures = any(fault.name == "full disk" for fault in self.state.faults)
        return (
            any(self.wrong_reports(claims))
            or (claims.all_served and is_refused and not has_failures)
            or (not claims.all_served and not is_refused and all(client.lease for client in self.clients.all))
            or (claims.is_safe and {self.state.stopped} in paths.values() and not has_failures)
        )

    def read(self):
        end = time.monotonic() + LAG_SECONDS
        while True:
            is_last = time.monotonic() > end
            claims = reader.read(self.state.links, self.running, self.asked, self.stopped, self.frozen)
            if is_last or not self.lags(claims):
                self.record.append(str(claims))
                return claims
            time.sleep(1)

    def probe(self, claims, is_promised, is_after_stop=False):
        """Sends a new client of each kind, unless an earlier one has taken the last address that it could use."""
        probes = []
        for is_phone in False, True:
            wave = []
            for kind in self.kinds:
                taken = sum(
                    it.lease is not None and it.kind.link is kind.link and it.kind.type == kind.type for it in probes
                )
                # `can-stop` promises an address to the next client only, because the stopped server's share is held.
                is_scarce = is_after_stop and Kind(kind.link, kind.type) in self.state.spare
                is_exhausted = 0 < claims.available_to(kind) <= taken or (taken and is_scarce)
                if kind.is_phone == is_phone and not is_exhausted:
                    wave.append(self.clients.new(kind, LONG if is_promised(kind) else SHORT))
            probes += self.clients.send(wave)
        return probes

    def play(self):
        """Returns the outcomes, or raises a Failure with all contradictions."""
        state = self.state
        self.fill_pools()
        for fault in state.faults:
            faults.apply(fault, self.lab)
        self.observe()

        first = self.read()
        found = list(self.wrong_reports(first))
        probes = self.probe(first, lambda kind: oracle.is_promised(state, first, kind))
        self.record.append(f"new clients: {summary(probes)}")
        found += oracle.wrong_service(state, first, probes, self.clients.all)

        # The new clients have changed the pools, so the stop needs a new answer.
        second = self.read()
        found += self.wrong_reports(second)
        if faults.Fault("hung disk", state.stopped) in state.faults:
            self.stopped.stop(HUNG_STOP_SECONDS)
        else:
            self.stopped.stop()
        later = self.probe(second, lambda kind: oracle.must_survive(second, probes, kind), is_after_stop=True)
        self.record.append(f"after the stop: {summary(later)}")
        found += oracle.wrong_stop(second, probes, later)

        if found:
            raise Failure("\n".join([*(f"WRONG: {text}" for text in dict.fromkeys(found)), *self.record]))
        outcomes = ["all served" if first.all_served else "outage", "safe" if second.is_safe else "unsafe"]
        return outcomes + ["exempt"] * (first.all_served and not all(client.lease for client in probes))
