"""A client that openapi-python-client made of /openapi.json changes subnets and hosts. run.sh starts it.

Usage: generated_client.py URL, with the package `generated` in PYTHONPATH and a secret in TOKEN.
It leaves the configuration and the hosts as they were.
"""

import importlib
import os
import sys

import httpx
from generated import AuthenticatedClient, models

URL = sys.argv[1]
CLIENT = AuthenticatedClient(URL, os.environ["TOKEN"], raise_on_unexpected_status=True)
OPERATIONS = {
    operation["operationId"]: f"generated.api.{operation['tags'][0]}.{operation['operationId']}".replace("-", "_")
    for methods in httpx.get(f"{URL}/openapi.json").json()["paths"].values()
    for operation in methods.values()
}


def call(operation, *path, status=200, **arguments):
    response = importlib.import_module(OPERATIONS[operation]).sync_detailed(*path, client=CLIENT, **arguments)
    assert response.status_code == status, (operation, response.status_code, response.content)
    return response.parsed


def every_call_is_generated():
    for module in OPERATIONS.values():
        importlib.import_module(module)


def prefixes():
    return {subnet.prefix for subnet in call("get_subnets").items}


def configure(source, status=200):
    body = models.ConfigSource(source=source)
    return call("put_config", body=body, if_match=call("get_config").tag, status=status)


def subnets_change_with_the_configuration():
    before = call("get_config").source
    subnet = before + '[[subnet]]\nprefix = "10.30.0.0/24"\n'
    added = configure(subnet)
    assert "10.30.0.0/24" in prefixes()
    assert configure(subnet).revision == added.revision, "a repetition made a revision"
    assert configure(subnet + 'pools = ["10.30.0.50-10.30.0.59"]\n').effect.addresses_freed == 10
    assert "pools" in configure(subnet + "polos = 1\n", status=422).detail
    configure(before)
    assert "10.30.0.0/24" not in prefixes()


def subnets_are_created_changed_and_removed():
    before = call("get_config").source
    office = models.SubnetEntry(prefix="10.30.0.0/24", name="office", pools=["10.30.0.50-10.30.0.59"])
    office.options = models.SubnetEntryOptions.from_dict({"routers": ["10.30.0.1"]})
    assert call("post_subnets", body=office).added == [office.prefix]
    office = call("get_subnets_subnet", office.prefix)
    assert office.options["routers"] == ["10.30.0.1"]
    office.vlan = 30
    assert call("put_subnets_subnet", "office", body=office).changed == [office.prefix]
    office.vlan = 31
    call("put_subnets_subnet", "office", body=office, status=412)
    pool = models.PoolEntry(range_="10.30.0.100-10.30.0.119")
    assert call("post_subnets_subnet_pools", "office", body=pool).effect.addresses_freed == 20
    assert call("delete_subnets_subnet", "office").removed == [office.prefix]
    assert call("get_config").source == before


def repeating_a_synchronisation_makes_no_revision():
    subnets = [models.SubnetEntry(prefix=f"10.{number}.0.0/24") for number in (31, 32)]
    hosts = [models.HostEntry(name="camera", mac=["00:1b:a9:00:00:05"], address=["10.31.0.5"])]
    first = call("put_labels_label_subnets", "inventory", body=subnets)
    assert first.added == ["10.31.0.0/24", "10.32.0.0/24"]
    assert call("put_labels_label_hosts", "inventory", body=hosts).added == ["camera"]
    assert call("put_labels_label_subnets", "inventory", body=subnets).revision == first.revision
    assert call("put_labels_label_hosts", "inventory", body=hosts).added == []
    assert len(call("get_hosts_name_history", "camera").items) == 1
    assert call("put_labels_label_hosts", "inventory", body=[]).removed == ["camera"]
    assert call("put_labels_label_subnets", "inventory", body=[]).removed == first.added


def hosts_are_created_changed_and_removed():
    printer = models.HostEntry(name="printer 4", mac=["00:1b:a9:00:00:04"], address=["10.20.2.4"])
    assert call("post_hosts", body=[printer], replace=True).changed == 1
    assert call("post_hosts", body=[printer], replace=True).changed == 0
    assert len(call("get_hosts_name_history", printer.name).items) == 1, "a repetition made a revision"
    printer = call("get_hosts_name", printer.name)
    printer.address = ["10.20.1.9"]
    [occupied] = call("put_hosts_name", printer.name, body=printer).occupied
    assert occupied.mac == "00:16:3e:00:00:09"
    assert call("get_hosts_name", printer.name).address == ["10.20.1.9"]
    call("delete_hosts_name", printer.name)
    call("get_hosts_name", printer.name, status=404)


every_call_is_generated()
subnets_change_with_the_configuration()
subnets_are_created_changed_and_removed()
repeating_a_synchronisation_makes_no_revision()
hosts_are_created_changed_and_removed()
print(f"generated client: has all {len(OPERATIONS)} calls, and changes subnets and hosts")
