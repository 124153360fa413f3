"""The differences that the review of a dhcpd -6 configuration can announce."""

from v6.imports.dhcpd import TEXT_OPTIONS
from v6.imports.outcome import TIMERS
from v6.imports.review import Claim, Rules
from v6.imports.site import PREFERENCE


def has_lease_of_subnet(claim: Claim) -> bool:
    sources = map(claim.site.source, claim.difference.leases[0].values())
    return any(pool in claim.site.pools and pool.subnet in claim.declaration.subnets for pool in sources)


def depends_on_subnet(claim: Claim) -> bool:
    hosts = (it for it in claim.site.declarations.values() if it.client is claim.difference.client)
    has_host = any(claim.declaration in host.chain() for host in hosts)
    return claim.is_its_value() and (has_host or claim.lacks_one_subnet() or claim.is_about(PREFERENCE))


def is_inherited(claim: Claim) -> bool:
    return (claim.is_its_client() or not claim.declaration.client) and claim.is_value_of(claim.declaration.chain()[1:])


def is_dropped_value(claim: Claim) -> bool:
    codes = [code for name, code in TEXT_OPTIONS.items() if f"option {name} =" in claim.text]
    return claim.is_about(*codes) and claim.is_its_value()


RULES: Rules = {
    "dhcpd's `option` reads the reply": is_dropped_value,
    "cannot be imported here for DHCPv6": is_dropped_value,
    "In a shared network, dhcpd": depends_on_subnet,
    "dhcpd gave this range the settings": lambda it: has_lease_of_subnet(it) and it.is_value_of_kind("subnet"),
    "requests both an address and a prefix": lambda it: it.is_its_value() and it.has_both_leases(),
    "inherited the options of the enclosing": is_inherited,
    "conditional settings of this host": lambda it: it.is_its_client() and it.is_value_of(it.declaration.chain()),
    "cannot be applied to an individual": lambda it: it.is_about(PREFERENCE, *TIMERS) and it.is_its_value(),
    "Only the valid lifetime can be set": lambda it: it.is_its_client() and it.is_about("preferred", *TIMERS),
    "half the valid lifetime": lambda claim: (
        claim.is_its_client() and claim.is_about("preferred") or claim.is_preferred_of_its_subscriber()
    ),
    "5/8 of the valid lifetime": lambda it: it.is_about("preferred") and it.is_its_value(),
    "identified by Interface-Id": Claim.is_of_its_host,
}
