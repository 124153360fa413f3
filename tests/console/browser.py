"""Chromium with the checks that hold for every screen of the console."""

import json
import os
import re
import time
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.options import Options
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

# Longer than anything takes on a machine that does much else.
TIMEOUT = 60
CONTROLS = {"button", "link", "textbox", "searchbox", "combobox", "checkbox", "spinbutton", "image", "meter"}

# The pictures of the documentation, written if UPDATE_DOCS is set.
PICTURES = Path(__file__).parents[2] / "docs" / "pictures"

# Returns texts whose contrast to their background is below 4.5.
CONTRAST = """
const canvas = document.createElement("canvas").getContext("2d", { willReadFrequently: true });
const rgba = color => {
  canvas.clearRect(0, 0, 1, 1); canvas.fillStyle = color; canvas.fillRect(0, 0, 1, 1);
  return [...canvas.getImageData(0, 0, 1, 1).data];
};
const light = rgb => rgb.slice(0, 3).map(v => v / 255).map(v => v <= .04045 ? v / 12.92 : ((v + .055) / 1.055) ** 2.4)
  .reduce((sum, v, at) => sum + v * [.2126, .7152, .0722][at], 0);
const weak = [], walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (walker.nextNode()) {
  const text = walker.currentNode.data.trim(), element = walker.currentNode.parentElement;
  if (!text || !element.checkVisibility() || element.closest("noscript,script,option,button:disabled")) continue;
  let behind = element;
  while (behind && rgba(getComputedStyle(behind).backgroundColor)[3] < 255) behind = behind.parentElement;
  const [one, other] = [rgba(getComputedStyle(element).color), behind ? rgba(getComputedStyle(behind).backgroundColor) : [255, 255, 255]].map(light);
  const contrast = (Math.max(one, other) + .05) / (Math.min(one, other) + .05);
  if (contrast < 4.5) weak.push(`${text.slice(0, 40)}: ${contrast.toFixed(2)}`);
}
return weak;
"""


class Browser:
    """A browser window. Elements are found by what people see."""

    def __init__(self, folder=None):
        options = Options()
        for argument in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars"):
            options.add_argument(argument)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(options=options, service=Service("/usr/bin/chromedriver"))
        self.folder = folder
        # Clicks and fields so far.
        self.steps = 0
        self.look()

    def look(self, width=1280, height=900, scheme="light", scale=1):
        """Sets the size of the window, and the colours of the system."""
        metrics = {"width": width, "height": height, "deviceScaleFactor": scale, "mobile": width < 600}
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
        features = [{"name": "prefers-color-scheme", "value": scheme}]
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})

    def until(self, what, found):
        """Waits until `found` returns something, and returns that."""
        end = time.monotonic() + TIMEOUT
        while time.monotonic() < end:
            try:
                result = found()
            except StaleElementReferenceException:
                result = None
            if result:
                return result
            time.sleep(0.05)
        page = self.driver.find_element(By.TAG_NAME, "body").text
        raise AssertionError(f"the page says:\n{page}\nNot seen within {TIMEOUT} s: {what}")

    def see(self, text):
        """Waits until the page has this text."""
        self.until(text, lambda: text in self.driver.find_element(By.TAG_NAME, "body").text)

    def heading(self, text):
        """Waits until the heading has this text."""
        self.until(f"heading {text}", lambda: any(text in one.text for one in self.driver.find_elements(By.TAG_NAME, "h1")))

    def find(self, name, tags=("button", "a", "summary")):
        """Waits for a control with this name that can be used."""
        def found():
            # Asking each of the hundreds of cells of a map for its name would take seconds.
            for one in self.driver.find_elements(By.CSS_SELECTOR, f":is({','.join(tags)}):not(.map a)"):
                if (name == one.accessible_name or name == one.text.strip()) and one.is_displayed() and one.is_enabled():
                    return one
        return self.until(f"control {name}", found)

    def press(self, name):
        """Presses a button or follows a link."""
        def pressed():
            self.find(name).click()
            return True
        self.until(f"to press {name}", pressed)
        self.steps += 1

    def change(self, *names, result):
        """Presses these buttons one after the other, and waits for the result. A busy machine may lose its
        quorum for a moment, which refuses a change. Then it is made again, as a reader would do."""
        def is_done():
            for name in names:
                self.press(name)
            page = lambda: self.driver.find_element(By.TAG_NAME, "body").text
            said = self.until(f"{result}, or a refusal", lambda: [text for text in (result, "Not done.", "Not applied.") if text in page()])
            if said[0] != result:
                assert re.search("quorum|leader|committed|again", page()), page()
                time.sleep(1)
            return said[0] == result
        self.until(result, is_done)

    def fill(self, name, text):
        """Replaces the text of a field."""
        field = self.find(name, ("input", "textarea"))
        field.clear()
        field.send_keys(text)
        self.steps += 1
        return field

    def tick(self, part):
        """Ticks the box whose label has this text."""
        labels = lambda: [one for one in self.driver.find_elements(By.TAG_NAME, "label") if part in one.text and one.is_displayed()]
        box = self.until(part, labels)[0].find_element(By.TAG_NAME, "input")
        if not box.is_selected():
            box.click()
            self.steps += 1

    def open(self, screen):
        """Goes to a screen by its address."""
        self.driver.execute_script(f"location.hash = {json.dumps(screen)}")

    def check(self, name):
        """Checks what holds for every screen, on a phone and a desk, light and dark. Takes a picture of each."""
        for width, height, scheme in ((1280, 900, "light"), (390, 844, "light"), (1280, 900, "dark"), (390, 844, "dark")):
            self.look(width, height, scheme)
            place = f"{name}, {width} px, {scheme}"
            wide = self.driver.execute_script("return document.documentElement.scrollWidth")
            assert wide <= width, f"{place}: the page is {wide} px wide"
            weak = self.driver.execute_script(CONTRAST)
            assert not weak, f"{place}: too little contrast: {weak}"
            nodes = self.driver.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
            for node in nodes:
                role = node.get("role", {}).get("value")
                if role in CONTROLS and not node.get("ignored"):
                    assert node.get("name", {}).get("value"), f"{place}: a {role} has no name"
            if self.folder:
                size = "" if width > 600 else "-phone"
                self.look(width, min(self.driver.execute_script("return document.documentElement.scrollHeight"), 2400), scheme)
                self.driver.save_screenshot(f"{self.folder}/{name}{size}{'-dark' if scheme == 'dark' else ''}.png")
        self.look()

    def picture(self, name, height_max=1000):
        """Takes a picture for the documentation: the whole page, sharp on good screens."""
        if "UPDATE_DOCS" not in os.environ:
            return
        self.look(1120, 600, scale=1.5)
        height = self.driver.execute_script("return document.querySelector('footer').getBoundingClientRect().top + scrollY")
        self.look(1120, min(int(height), height_max), scale=1.5)
        PICTURES.mkdir(exist_ok=True)
        self.driver.save_screenshot(str(PICTURES / f"{name}.png"))
        self.look()

    def check_log(self, permitted=()):
        """Fails if the browser has reported an error, unless it has one of these texts."""
        for entry in self.driver.get_log("browser"):
            known = any(text in entry["message"] for text in permitted)
            assert entry["level"] != "SEVERE" or known, entry["message"]
