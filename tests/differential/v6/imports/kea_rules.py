"""The differences that the review of a kea-dhcp6 configuration can announce."""

from v6 import packets as p
from v6.imports.clients import LINK_LAYER_ADDRESS
from v6.imports.outcome import PREFIX_EXCLUDE, TIMERS
from v6.imports.review import Claim, Rules
from v6.imports.site import PREFERENCE, UNKNOWN_LINK, Declaration
from v6.packets import Type


def homes(claim: Claim) -> list:
    return claim.site.homes.get(claim.difference.client, [])


def has_conflicting_id(claim: Claim) -> bool:
    """True if the client has this Interface-Id, and a link-address that is zero or of another link."""
    own = (p.INTERFACE_ID, claim.site.selectors[claim.declaration.subnets[0]]["interface-id"].encode())
    links = [layer.link for layer in claim.difference.client.layers if own in layer.options]
    return bool(links) and (links == ["::"] or not claim.is_on_its_link())


def is_outside_guard(claim: Claim) -> bool:
    """True if Kea gave the client nothing from this subnet, and Leasehold gives it options or a reservation."""
    used = [getattr(claim.site.source(lease), "subnet", None) for lease in claim.difference.leases[0].values()]
    is_stateless = claim.difference.kind == Type.INFORMATION_REQUEST
    return claim.is_on_its_link() and claim.declaration.subnets[0] not in used and (is_stateless or bool(homes(claim)))


def is_guard_of_network(claim: Claim) -> bool:
    """True if Kea found no link, because the link-address belongs to a restricted subnet of a shared network."""
    is_named = claim.site.origins[claim.difference.client] in claim.declaration.subnets
    return is_named and claim.declaration.outer.kind == "network" and not claim.difference.leases[0]


def depends_on_subnet(claim: Claim) -> bool:
    has_host = any(home in claim.declaration.subnets for home in homes(claim))
    has_global_address = None in homes(claim) and claim.difference.leases[0].get(p.IA_NA) in claim.site.reserved
    asks_for_both = len(claim.difference.client.ias) == 2
    is_ambiguous = claim.lacks_one_subnet() or asks_for_both or has_global_address or claim.is_about(PREFERENCE)
    is_of_subnet = claim.is_about(*TIMERS) or claim.is_value_of_kind("subnet") or claim.is_value_of_kind("pool")
    parts = (part for part in claim.site.sections if claim.declaration in part.chain()[1:])
    is_of_subnet = is_of_subnet or any(is_required_by(claim, part) for part in parts)
    return claim.is_on_its_link() and (
        has_host and claim.depends_on_hosts() or (has_host or is_ambiguous) and is_of_subnet
    )


def is_required_by(claim: Claim, declaration: Declaration) -> bool:
    """True for a value of a class that this subnet or pool requires."""
    sections = claim.site.sections
    names = sections[declaration].get("require-client-classes", [])
    return bool(names) and claim.is_value_of([each for each in sections if sections[each].get("name") in names])


def is_of_required_class(claim: Claim) -> bool:
    return claim.is_on_its_link() and is_required_by(claim, claim.declaration)


def is_unrequested(claim: Claim) -> bool:
    codes = [code for declaration in claim.declaration.chain() for code, _ in declaration.values]
    return claim.is_about(*codes) and not claim.difference.client.requests(claim.difference.field)


def is_global_host_without_subnet(claim: Claim) -> bool:
    is_unknown = any(layer.link == UNKNOWN_LINK for layer in claim.difference.client.layers[:1])
    is_stateless = claim.difference.kind == Type.INFORMATION_REQUEST
    return (
        is_stateless and None in homes(claim) and (is_unknown or not claim.site.selectors) and claim.depends_on_hosts()
    )


def has_unlisted_key(claim: Claim) -> bool:
    is_listed = "hw-address" in claim.site.sections[claim.declaration]["host-reservation-identifiers"]
    return (
        not is_listed
        and LINK_LAYER_ADDRESS in claim.site.keys.get(claim.difference.client, [])
        and claim.depends_on_hosts()
    )


def is_late_guard(claim: Claim) -> bool:
    return claim.is_on_its_link() and claim.is_about("lease")


RULES: Rules = {
    "takes precedence over `supersede`": lambda claim: (
        claim.is_about(*(code for code, _ in claim.declaration.values))
        and (claim.is_value_of_kind("class") or claim.is_value_of_kind("host"))
    ),
    "`add` applied whenever the reply lacked": lambda claim: (
        claim.is_its_value() and not claim.difference.client.requests(claim.difference.field)
    ),
    "Too many classes set this option": Claim.is_value_of_subscriber,
    "class's options now take precedence over subnet and pool": Claim.is_its_value,
    "by Interface-Id first": has_conflicting_id,
    "Several subnets use this interface": lambda it: not it.difference.client.layers,
    "client class now controls access": lambda it: is_outside_guard(it) or is_guard_of_network(it),
    "did not affect subnet selection": is_late_guard,
    "from one subnet of this shared network": depends_on_subnet,
    "required (additional) classes": is_of_required_class,
    "`always-send` here also forced": is_unrequested,
    "always sends T1 and T2": lambda it: it.is_about(*TIMERS) and it.is_its_value(),
    "also apply to renewals": lambda it: (
        it.difference.kind == Type.RENEW and it.is_about("valid", "preferred") and it.is_its_value()
    ),
    "classes of a reservation precedence": lambda it: it.is_its_client() and it.is_value_of_kind("class"),
    "reserved address only on the link": lambda it: it.is_its_client() and it.is_about("lease"),
    "also has a reservation in a subnet": lambda it: it.is_its_client() and it.is_about("lease"),
    "also sent this pool's excluded prefix": lambda it: (
        it.is_about(PREFIX_EXCLUDE) and it.difference.leases[0].get(p.IA_PD) in it.site.reserved
    ),
    "Global reservations now also apply": is_global_host_without_subnet,
    "identifier type is not in this list": has_unlisted_key,
    "now applies in all subnets": Claim.is_of_its_host,
    "Kea applied the classes listed in a reservation": Claim.is_of_its_host,
    "classes of this client's global reservation": Claim.is_of_its_host,
    "Kea sometimes ignored this reservation": Claim.is_of_its_host,
}
