"""The list of reservations: bulk changes, import and export."""

import pytest
from harness import HOSTILE, until


def hosts(site, **query):
    return site.get("/v1/hosts", limit=2000, **query)["items"]


@pytest.fixture
def admin(own_site, browser):
    """A signed-in browser, on a site without reservations."""
    while batch := hosts(own_site):
        own_site.post("/v1/hosts", batch, remove="true")
    browser.sign_in(own_site)
    return browser


def modems(amount):
    rows = [f"cm-{n:02},line-{n},gold.cm,{n == 1},{'north' if n >= 50 else ''}" for n in range(amount)]
    return "\n".join(["name,remote-id,boot.file,blocked,note", *rows])


def add_modems(site):
    site.post("/v1/hosts", modems(60), headers={"content-type": "text/csv"})


def test_selection_spans_pages_and_an_edit_can_be_undone(own_site, admin):
    add_modems(own_site)
    admin.open("hosts")
    admin.press("Select cm-02")
    admin.press("Select cm-04", shift=True)
    admin.press("Next", "Select cm-30")
    admin.see("4 selected")
    admin.press("Edit")
    admin.fill("New value", "silver.cm")
    admin.see("Boot file: gold.cm → silver.cm")
    admin.check("reservations-edit")
    admin.press("Apply")
    admin.see("Changed 4 reservations.", "0 selected")
    assert not admin.find("Select cm-30").is_selected()
    assert [host["name"] for host in hosts(own_site, search="silver")] == ["cm-02", "cm-03", "cm-04", "cm-30"]
    admin.press("Undo")
    admin.see("Restored 4 reservations.")
    assert hosts(own_site, search="silver") == []


def test_deleting_all_matches_can_be_undone(own_site, admin):
    add_modems(own_site)
    admin.open("hosts?kind=blocked")
    admin.press("Select this page", "Delete")
    admin.see("1 blocked client will be served again.")
    admin.open("reservations?search=NORTH")
    admin.press("Select all")
    admin.see("10 selected")
    admin.press("Delete", "Delete")
    admin.see("Deleted 10 reservations.")
    assert len(hosts(own_site)) == 50
    admin.press("Undo")
    until(lambda: len(hosts(own_site)) == 60, "the restored reservations")


def test_concurrent_change_rejects_the_whole_edit(own_site, admin):
    add_modems(own_site)
    admin.allow(412)
    admin.open("reservations")
    admin.press("Select all")
    admin.see("60 selected")
    admin.press("Edit")
    admin.choose("Action", "Block")
    own_site.put("/v1/hosts/cm-52", own_site.get("/v1/hosts/cm-52") | {"note": "theirs"})
    admin.press("Apply")
    admin.see("The request failed.", "cm-52")
    assert len(hosts(own_site, kind="blocked")) == 1


@pytest.mark.gate
def test_export_can_be_imported_again(own_site, admin):
    ipv6 = {"duid": ["00030001001600000011"], "prefix": ["2001:db8:911::/48"], "options": {"aftr-name": "a.example"}}
    entries = [
        {"name": "branch", "mac": "02:00:00:00:cc:01", "address": "10.24.4.11", "ipv6": ipv6, "note": '-2, "a"'},
        {"name": "guest", "mac": "02:00:00:00:cc:02", "vpn": "guests", "options": {"domain-name": "lab.example"}},
        {"name": "port", "circuit-id": ["eth 0/1"], "subnet": "10.24.4.0/24", "boot": {"file": "gold.cm"}},
        {"name": "till", "key": ["switch-port=sw1,eth 0/2"], "address": "10.24.4.12", "transfer": True},
        {"name": "x" * 120, "mac": "02:00:00:00:cc:03", "blocked": True, "note": HOSTILE},
    ]
    own_site.post("/v1/hosts", entries)
    admin.open("reservations")
    admin.check("reservations")
    exported = admin.download()
    header = own_site.cli("host", "export", "--format", "csv").splitlines()[0]
    assert exported.splitlines()[0].lstrip("\ufeff") == header.lstrip("\ufeff")
    admin.press("Import")
    admin.upload("File", "reservations.csv", exported)
    assert admin.column("Preview", "Name") == [entry["name"] for entry in entries]
    admin.check("reservations-import")
    admin.tick("Replace existing")
    admin.press("Import 5 reservations")
    admin.see("Imported 5 reservations: 0 new or changed.")


def test_import_reports_errors_and_previews_the_largest_file(own_site, admin):
    admin.allow(400)
    admin.open("import")
    admin.upload("File", "invalid.csv", "name,mac,blocked\ncamera,02:00:00:00:cc:01,perhaps\n")
    admin.see("Could not read the file.", "line 2")
    admin.upload("File", "modems.csv", modems(2000))
    admin.see("1–25 of 2,000")
    assert hosts(own_site) == []
    admin.press("Import 2,000 reservations")
    admin.see("2,000 new or changed.")
    assert own_site.get("/v1/hosts")["total"] == 2000


def test_read_role_has_no_actions(own_site, admin):
    add_modems(own_site)
    admin.sign_in(own_site, "read")
    for screen in ("reservations", "reservation", "reservation?name=cm-01", "import"):
        admin.open(screen)
        assert not {"Add reservation", "Import", "Select cm-01", "Delete", "Save", "File"} & set(admin.controls())


def test_member_without_a_cluster_has_an_empty_list(empty, browser):
    browser.sign_in(empty)
    browser.open("reservations")
    browser.see("No reservations")
