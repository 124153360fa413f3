"""Chromium with a console session, and the checks that apply to every screen."""

import os
from contextlib import contextmanager
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service

from .page import Page
from .system import TIMEOUT, free_port, scratch_folder, tied_to_parent, until

DESKTOP, PHONE = 1440, 390
HEIGHT, PICTURE_HEIGHT_MAX = 900, 3000
ARGUMENTS = [
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--hide-scrollbars",
    "--lang=en-US",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-features=BackForwardCache",
    # The browser can reach only the test's own servers.
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*",
    # With a pipe, Chromium exits when its driver does.
    "--remote-debugging-pipe",
]
# The themes differ only in color, so the other rules of axe-core run once for each width.
AXE_OPTIONS = {"dark": {"runOnly": ["color-contrast", "link-in-text-block"]}, "light": {}}


class Browser(Page):
    def __init__(self, driver, folder):
        super().__init__(driver, folder)
        self.url = None
        self._allowed = []
        # `received` reads this buffer, which holds only 250 requests by default.
        self.devtools("Page.addScriptToEvaluateOnNewDocument", source="performance.setResourceTimingBufferSize(1e5)")
        self.reset()

    def reset(self):
        self._forget_session()
        self.resize(DESKTOP)
        self.set_system_theme("light")
        self.driver.get_log("browser")
        self._allowed, self.steps = [], 0

    def _forget_session(self):
        if self.driver.current_url != "about:blank":
            self.script("if (location.protocol === 'http:') { localStorage.clear(); sessionStorage.clear(); }")
            self.driver.get("about:blank")
        self.devtools("Network.clearBrowserCookies")

    def sign_in(self, member, role="admin", label=None):
        """Sets the session cookie without loading a page."""
        self._forget_session()
        token = member.admin_token if role == "admin" and not label else member.token(role, label)
        headers, _ = member.request(
            "POST", "/sign-in", None, {"authorization": f"Bearer {token}", "origin": member.url}
        )
        name, value = headers["set-cookie"].split(";")[0].split("=", 1)
        self.devtools("Network.setCookie", name=name, value=value, url=member.url, httpOnly=True)
        self.url = member.url

    def visit(self, url):
        """Loads a URL as a new document."""
        if self.driver.current_url != "about:blank":
            self.driver.get("about:blank")
        self.driver.get(url)
        self.url = self.script("return location.origin")
        self.loaded()

    def open(self, screen):
        """Opens a screen, such as "leases?kind=ipv6", and starts counting steps."""
        if self.driver.current_url.startswith(f"{self.url}/"):
            self.script(
                "history.pushState(null, '', arguments[0]); dispatchEvent(new Event('hashchange'))", f"#{screen}"
            )
            self.loaded()
        else:
            self.visit(f"{self.url}/#{screen}")
        self.steps = 0

    @contextmanager
    def new_tab(self, link):
        """Follows a link that opens a tab, and closes that tab afterwards."""
        original = self.driver.current_window_handle
        self.press(link)
        [tab] = until(lambda: set(self.driver.window_handles) - {original}, "a new tab")
        self.driver.switch_to.window(tab)
        try:
            yield
        finally:
            self.driver.close()
            self.driver.switch_to.window(original)

    def reload(self):
        self.driver.refresh()
        self.loaded()

    def resize(self, width, height=HEIGHT, scale=1):
        self.width = width
        self.devtools(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=scale, mobile=False
        )

    def set_system_theme(self, theme):
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])

    def screenshot(self, file, height_max=PICTURE_HEIGHT_MAX, scale=1):
        """Saves a picture of the whole page."""
        file.parent.mkdir(parents=True, exist_ok=True)
        self.resize(self.width, min(self.script("return document.documentElement.scrollHeight"), height_max), scale)
        file.write_bytes(self.driver.get_screenshot_as_png())
        self.resize(self.width)

    def _record(self, name):
        if folder := os.environ.get("CONSOLE_PICTURES"):
            self.screenshot(Path(folder, f"{name}.png"))

    def describe(self, name):
        """Returns the state of the page, for the report of a failed test."""
        try:
            self._record(name)
            return "\n".join([f"#{self.location}", self.text("main, dialog")[:3000], *self._errors()])
        except WebDriverException as error:
            return f"The browser failed: {error}"

    def allow(self, *errors):
        """Accepts browser errors with these HTTP statuses or texts until the end of the test."""
        self._allowed += [f"status of {error}" if isinstance(error, int) else error for error in errors]

    def _errors(self):
        messages = {entry["message"] for entry in self.driver.get_log("browser") if entry["level"] == "SEVERE"}
        return sorted(message for message in messages if not any(text in message for text in self._allowed))

    def check_errors(self):
        errors = self._errors()
        assert not errors, "the browser logged errors:\n" + "\n".join(errors)

    def _defects(self, theme):
        defects = self.query("violations", AXE_OPTIONS[theme])
        width = self.script("return document.documentElement.scrollWidth")
        return defects + ([f"the page is {width} px wide"] if width > self.width else [])

    def check(self, name):
        """Checks accessibility and layout on a phone and a desktop, in both themes."""
        self.loaded()
        assert not self.script("return document.getElementById('injected')"), "text from a client became markup"
        if not self.script("return 'axe' in window"):
            axe = Path(os.environ["CONSOLE_TOOLS"], "node_modules/axe-core/axe.min.js")
            self.devtools("Runtime.evaluate", expression=axe.read_text())
        original_width, defects = self.width, []
        for width in (PHONE, DESKTOP):
            self.resize(width)
            for theme in AXE_OPTIONS:
                self.set_system_theme(theme)
                self._record(f"{name}-{width}-{theme}")
                defects += [f"{name}, {width} px, {theme}: {defect}" for defect in self._defects(theme)]
        self.resize(original_width)
        assert not defects, "\n".join(defects)
        self.check_errors()


class DriverService(Service):
    """A chromedriver that cannot outlive the tests."""

    def __init__(self):
        program, *self._arguments = tied_to_parent(["/usr/bin/chromedriver"])
        super().__init__(program, port=free_port())

    def command_line_args(self):
        return [*self._arguments, *super().command_line_args()]


@contextmanager
def running_browser():
    options = webdriver.ChromeOptions()
    for argument in ARGUMENTS:
        options.add_argument(argument)
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    # The identity provider of the single sign-on tests has a private CA.
    options.accept_insecure_certs = True
    with scratch_folder() as folder, webdriver.Chrome(options=options, service=DriverService()) as driver:
        driver.set_script_timeout(TIMEOUT)
        yield Browser(driver, folder)
