"""Sign-in through a real OpenID Connect provider. tests/single-sign-on covers the protocol's failure cases."""

import subprocess
from pathlib import Path

import pytest
from harness import until
from harness.system import free_port, running_process

PROVIDER = Path(__file__).parent / "harness/provider.mjs"
SETTINGS = """
[admin.oidc]
issuer = "https://127.0.0.1:{port}"
client_id = "leasehold"
client_secret_file = "secret"
ca = "ca.pem"
group = [{{ name = "staff", role = "read" }}, {{ name = "noc", role = "admin" }}]
"""


def create_certificate(folder, name, options=""):
    key = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key"
    subprocess.run(
        f"openssl req -x509 {key} -subj /CN={name} -out {name}.pem {options}".split(), cwd=folder, check=True
    )


def enable_single_sign_on(member):
    """Returns the port on which the member expects the provider."""
    port = free_port()
    extensions = "-addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1"
    create_certificate(member.folder, "ca")
    create_certificate(member.folder, "provider", f"-CA ca.pem -CAkey ca.key {extensions}")
    (member.folder / "secret").write_text("s3cret\n")
    member.extra_settings = SETTINGS.format(port=port)
    member.restart()
    return port


@pytest.fixture(scope="module")
def issuer(own_site):
    port, log = enable_single_sign_on(own_site), own_site.folder / "provider.log"
    with running_process(["node", PROVIDER, str(port), f"{own_site.url}/", own_site.folder], log):
        until(lambda: "listening" in log.read_text(), "the provider to start")
        yield f"https://127.0.0.1:{port}"


def sign_in(browser, url, issuer, choice):
    browser.visit(url)
    browser.press("Use single sign-on")
    until(lambda: browser.driver.current_url.startswith(issuer), "the provider's page")
    browser.press(choice)
    until(lambda: browser.driver.current_url.startswith(browser.url), "the return to the console")


@pytest.mark.parametrize(("user", "role"), [("anna", "admin"), ("ben", "read")])
@pytest.mark.gate
def test_user_returns_to_the_requested_screen_with_the_role_of_a_group(browser, own_site, issuer, user, role):
    url = f"{own_site.url}/#leases?search=printer"
    sign_in(browser, url, issuer, user)
    browser.see("printer-4")
    assert browser.driver.current_url == url
    browser.press(f"{user}@example.net (SSO)")
    browser.see(f"Role: {role}")


def test_access_screen_shows_the_provider(browser, own_site, issuer):
    sign_in(browser, f"{own_site.url}/#access", issuer, "anna")
    browser.see(issuer, "staff", "noc")
    assert "s3cret" not in browser.text()
    browser.check("access-single-sign-on")


@pytest.mark.parametrize(("choice", "reason"), [("eve", "not in any group"), ("Cancel", "sign-in canceled")])
def test_refusal_is_explained(browser, own_site, issuer, choice, reason):
    browser.allow(403)
    sign_in(browser, own_site.url, issuer, choice)
    browser.see("Sign-in failed.", reason)


def test_unsolicited_error_text_is_not_shown(browser, own_site):
    browser.visit(f"{own_site.url}/?state=1&error=1&error_description=Call+this+number")
    browser.heading("Sign in")
    assert "Call this number" not in browser.text()


def test_token_works_while_the_provider_is_down(browser, empty):
    enable_single_sign_on(empty)
    browser.allow(503)
    browser.visit(empty.url)
    browser.press("Use single sign-on")
    browser.see("sign in with a token")
    browser.check("sign-in-provider-down")
    browser.fill("Token", empty.admin_token, enter=True)
    browser.heading("Dashboard")
