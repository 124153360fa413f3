"""API tokens, single sign-on status and the user's session."""

import socket

import pytest
from harness import ApiError


@pytest.mark.gate
def test_token_is_shown_once_and_works_until_it_is_deleted(own_site, browser):
    browser.sign_in(own_site)
    browser.open("access")
    browser.see("Not configured on dhcp-a")
    browser.press("Create token")
    browser.fill("Name", "help-desk")
    browser.choose("Role", "operate")
    browser.fill("Subnet label", "north")
    browser.choose("Expires", "In 30 days")
    browser.press("Create")
    browser.see("It cannot be shown again.")
    browser.check("access-secret")
    secret = browser.text("dialog pre")
    headers = {"authorization": f"Bearer {secret}"}
    assert own_site.get("/v1/cluster", headers=headers)["members"]
    browser.press("Close")
    [token] = own_site.get("/v1/tokens")["items"]
    assert (token["role"], token["label"]) == ("operate", "north")
    assert browser.column("API tokens", "Expires") == ["in 30 d"]
    assert secret not in browser.driver.page_source

    browser.press("Delete help-desk", "Delete")
    browser.see("No API tokens")
    with pytest.raises(ApiError) as refusal:
        own_site.get("/v1/cluster", headers=headers)
    assert refusal.value.status == 401


def test_refused_name_keeps_the_dialog_open(console):
    console.allow(400)
    console.open("access")
    console.press("Create token")
    console.fill("Name", "local", enter=True)
    console.see("is reserved")
    assert console.value("Name") == "local"


def test_deletion_names_the_members_that_still_accept_the_token(cluster, browser):
    leader = cluster.leader()
    leader.token("read", name="monitoring")
    cluster.witness.kill()
    browser.sign_in(leader)
    browser.open("access")
    browser.press("Delete monitoring", "Delete")
    browser.see(f"accept it until they reconnect: {cluster.witness.name}")


def test_single_sign_on_settings_are_shown(empty, browser):
    (empty.folder / "oidc.secret").write_text("secret\n")
    # The provider's port is bound, but refuses connections.
    with socket.socket() as provider:
        provider.bind(("127.0.0.1", 0))
        issuer = f"https://127.0.0.1:{provider.getsockname()[1]}"
        empty.extra_settings = f"""
            [admin.oidc]
            issuer = "{issuer}"
            client_id = "leasehold"
            client_secret_file = "oidc.secret"
            group = [{{ name = "noc", role = "admin" }}]
        """
        empty.restart()
        empty.token("read", name="monitoring")
        browser.sign_in(empty)
        browser.open("access")
        assert browser.fact("Issuer") == issuer
        assert browser.rows("Groups") == [{"Group": "noc", "Role": "admin"}]
        assert browser.column("API tokens", "Scope") == ["This member"]
        browser.check("access")


def test_other_roles_see_their_session_and_the_roles(site, browser):
    browser.sign_in(site, "network", "north")
    browser.open("access")
    assert browser.fact("Role") == "network"
    assert browser.fact("Restricted to") == "Subnets with the label north"
    assert "reservations" in browser.fact("operate")
    assert not browser.has("Create token")
