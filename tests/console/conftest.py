"""Fixtures: real members on loopback, and one browser that is reset for each test."""

import re
import signal

import pytest
from harness.browser import running_browser
from harness.sites import running_cluster, running_member, running_site


def pytest_configure():
    # This tears the fixtures down when a test runner stops the suite.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    browser = item.funcargs.get("browser")
    if browser and report.failed and call.when == "call":
        report.sections.append(("Page", browser.describe("failed-" + re.sub(r"\W+", "-", item.name))))


@pytest.fixture(scope="session")
def site():
    """A single server that all tests share. They may add objects, but not change existing ones."""
    with running_site() as member:
        yield member


@pytest.fixture(scope="module")
def own_site():
    """Like `site`, but private to a module, which may change anything."""
    with running_site() as member:
        yield member


@pytest.fixture
def empty():
    """A member that belongs to no cluster."""
    with running_member() as member:
        yield member


@pytest.fixture(scope="module")
def module_cluster():
    with running_cluster() as cluster:
        yield cluster


@pytest.fixture
def cluster(module_cluster):
    """Two servers and a witness. Members that the previous test killed or paused are running again."""
    module_cluster.restore()
    return module_cluster


@pytest.fixture
def own_cluster():
    """Like `cluster`, for a test that makes irreversible changes."""
    with running_cluster() as cluster:
        yield cluster


@pytest.fixture(scope="session")
def session_browser():
    with running_browser() as browser:
        yield browser


@pytest.fixture
def browser(request, session_browser):
    """A signed-out browser. Any error that it logs fails the test."""
    # Members must start first and so stop last; otherwise the open page would log failed requests.
    for name in {"empty", "own_cluster"}.intersection(request.fixturenames):
        request.getfixturevalue(name)
    yield session_browser
    try:
        session_browser.check_errors()
    finally:
        session_browser.reset()


@pytest.fixture
def console(site, browser):
    """The browser, signed in to `site` as the administrator."""
    browser.sign_in(site)
    return browser
