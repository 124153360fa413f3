"""The warnings in the replies to changes, such as that a change has not taken effect yet."""

import pytest
from harness import HOSTILE

WARNING = f"Not in effect yet on {HOSTILE}"
# A real delay needs a server that is in contact but slow, so the replies are amended instead.
ADD_WARNING = """
const [warning, original] = [arguments[0], window.fetch];
window.fetch = async (url, options) => {
  const response = await original(url, options);
  if (options.method.toUpperCase() === "GET" || String(url).includes("dry_run")) return response;
  const reply = await response.json();
  reply.warnings = [...(reply.warnings ?? []), warning];
  return new Response(JSON.stringify(reply), response);
};
"""


@pytest.fixture
def admin(own_site, browser):
    browser.sign_in(own_site)
    browser.open("reservations")
    browser.script(ADD_WARNING, WARNING)
    return browser


def test_changes_of_reservations_show_warnings(admin, own_site):
    own_site.post("/v1/hosts", [{"name": "door", "mac": "02:00:00:00:dd:02"}])
    admin.open("reservations")
    admin.press("Select door", "Edit")
    admin.fill("New value", "gold.cm")
    admin.press("Apply")
    admin.see(f"Changed 1 reservation. Undo {WARNING}")
    admin.press("Select door", "Delete", "Delete")
    admin.see(f"Deleted 1 reservation. Undo {WARNING}")
    admin.press("Undo")
    admin.see(f"Restored 1 reservation. {WARNING}")
    admin.check("warnings")


def test_removing_a_subnet_shows_warnings(admin):
    admin.open("subnet?prefix=10.24.12.0/29")
    admin.press("Remove")
    admin.see("Clients will no longer get")
    admin.press("Remove")
    admin.heading("Subnets")
    admin.see("Removed Kiosks.", WARNING)


def test_applying_a_configuration_shows_warnings(admin, own_site):
    admin.open("configuration?tab=editor")
    admin.fill("network.toml", own_site.configuration().replace("10.24.0.53", "10.24.0.54"))
    admin.press("Apply")
    admin.see("is active.", WARNING)
