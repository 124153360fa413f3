"""Makes the dynamic DNS records of a Samba domain older, and then runs Samba's scavenger.

Usage: age_records.py SMB_CONF DAYS
Prints the highest age in days that a record of a client had before.
"""

import sys
import time

import ldb
from samba import dsdb, dsdb_dns, ndr
from samba.auth import system_session
from samba.dcerpc import dnsp
from samba.param import LoadParm
from samba.samdb import SamDB

HOURS_PER_DAY = 24


def age(database: SamDB, days: int) -> int:
    now = dsdb_dns.unix_to_dns_timestamp(int(time.time()))
    oldest = now
    for node in database.search(f"DC=DomainDnsZones,{database.domain_dn()}", expression="(dnsRecord=*)"):
        records = [ndr.ndr_unpack(dnsp.DnssrvRpcRecord, value) for value in node["dnsRecord"]]
        dynamic = [record for record in records if record.dwTimeStamp and record.wType != dnsp.DNS_TYPE_TOMBSTONE]
        if not dynamic or str(node["name"]) == "@":
            continue
        for record in dynamic:
            oldest = min(oldest, record.dwTimeStamp)
            record.dwTimeStamp -= days * HOURS_PER_DAY
        change = ldb.Message(node.dn)
        change["dnsRecord"] = ldb.MessageElement(list(map(ndr.ndr_pack, records)), ldb.FLAG_MOD_REPLACE, "dnsRecord")
        if days:
            database.modify(change)
    return (now - oldest) // HOURS_PER_DAY


def main() -> None:
    settings = LoadParm()
    settings.load(sys.argv[1])
    database = SamDB(settings.samdb_url(), lp=settings, session_info=system_session())
    # An update must not come between reading and writing a record.
    database.transaction_start()
    print(age(database, int(sys.argv[2])))
    dsdb._scavenge_dns_records(database)
    database.transaction_commit()


if __name__ == "__main__":
    main()
