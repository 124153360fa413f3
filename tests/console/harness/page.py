"""Reads and operates a page as a keyboard user does. Controls are found by their names."""

from datetime import datetime
from pathlib import Path
from urllib.parse import unquote

from selenium.webdriver import ActionChains, Keys

from .system import until

QUERIES = Path(__file__).with_name("page.js").read_text()
MODIFIERS = (Keys.CONTROL, Keys.SHIFT, Keys.ALT)


class Page:
    def __init__(self, driver, folder):
        self.driver, self.folder = driver, folder
        # The number of controls used, which measures the effort of a task.
        self.steps = 0

    def script(self, source, *arguments):
        """Runs the body of an async function, in which `load(path)` imports a module of the console."""
        wrapped = f"{QUERIES}\nconst {{ load }} = harness; return (async () => {{ {source}\n}})();"
        return self.driver.execute_script(wrapped, *arguments)

    def devtools(self, command, **parameters):
        return self.driver.execute_cdp_cmd(command, parameters)

    def query(self, name, *arguments):
        """Calls a function of page.js."""
        return self.script(f"return harness.{name}(...arguments)", *arguments)

    # These return the current state.

    @property
    def location(self):
        return unquote(self.driver.current_url.partition("#")[2])

    @property
    def focused(self):
        return self.query("focused")

    def texts(self, selector):
        return self.query("texts", selector)

    def text(self, selector="body"):
        return "\n".join(self.texts(selector))

    def controls(self, scope="#view"):
        return self.query("controls", scope)

    def has(self, name, within=None):
        return bool(self.query("find", "any", name, within))

    # These wait.

    def loaded(self):
        until(lambda: self.query("isLoaded"), "the screen to load")

    def received(self, path):
        source = "return performance.getEntriesByName(location.origin + arguments[0]).length"
        until(lambda: self.script(source, path), f"a response from {path}")

    def see(self, *texts):
        for text in texts:
            until(lambda text=text: " ".join(text.split()) in self.text(), f"the text {text!r}")

    def gone(self, text):
        until(lambda: text not in self.text(), f"the text {text!r} to disappear")

    def heading(self, part):
        until(lambda: part in self.text("h1"), f"the heading {part!r}")

    def find(self, name, within=None, kind="any"):
        return until(lambda: self.query("find", kind, name, within), f"the control {name!r}")

    def value(self, name, within=None):
        return self.find(name, within, "field").get_property("value")

    def fact(self, name):
        return until(lambda: self.query("fact", name), f"the fact {name!r}")

    def rows(self, label):
        titles, *rows = until(lambda: self.query("table", label), f"the table {label!r}")
        return [dict(zip(titles, row, strict=False)) for row in rows]

    def column(self, label, title):
        return [row[title] for row in self.rows(label)]

    # These act. `within` selects among controls of the same name by a text in their row or card.

    def keys(self, *keys):
        """Sends keys to the focused element. Modifiers stay down until the end."""
        actions = ActionChains(self.driver)
        for key in keys:
            (actions.key_down if key in MODIFIERS else actions.send_keys)(key)
        for key in set(keys).intersection(MODIFIERS):
            actions.key_up(key)
        actions.perform()

    def _focus(self, kind, name, within):
        control = until(lambda: self.query("focus", kind, name, within), f"the control {name!r}")
        assert control["isTabbable"], f"{name!r} cannot be reached with the Tab key"
        self.steps += 1
        return control

    def press(self, *names, within=None, shift=False):
        for name in names:
            control = self._focus("action", name, within)
            key = Keys.SPACE if control["type"] in ("checkbox", "radio") else Keys.ENTER
            self.keys(Keys.SHIFT if shift else "", key)

    def tick(self, part_of_label, within=None):
        if not self._focus("checkbox", part_of_label, within)["checked"]:
            self.keys(Keys.SPACE)

    def fill(self, name, text, enter=False, within=None):
        """Replaces the content of a field. A date and time is given in ISO format."""
        if self._focus("field", name, within)["type"] == "datetime-local":
            self.keys(datetime.fromisoformat(text).strftime(f"%m%d%Y{Keys.TAB}%I%M%S%p")[:-1])
        else:
            self._replace_text(text)
        if enter:
            self.keys(Keys.ENTER)

    def _replace_text(self, text):
        self.keys(Keys.CONTROL, "a")
        # Each key costs a round trip and a redraw, so all characters but the last are inserted at once.
        if text[:-1]:
            self.devtools("Input.insertText", text=text[:-1])
        self.keys(text[-1:].replace("\n", Keys.ENTER) or Keys.BACKSPACE)

    def choose(self, name, option, within=None):
        until(
            lambda: option in (self.query("focus", "field", name, within) or {}).get("options", []),
            f"the option {option!r} of {name!r}",
        )
        position = self._focus("field", name, within)["options"].index(option)
        # In the open list, the options on the way fire no change event.
        self.keys(Keys.SPACE, Keys.HOME, Keys.DOWN * position, Keys.ENTER)

    def search(self, text):
        self.keys(Keys.CONTROL, "k")
        self._replace_text(text)
        self.keys(Keys.ENTER)
        self.steps += 1
        self.loaded()

    def upload(self, name, filename, content, within=None):
        file = self.folder / filename
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        self._focus("field", name, within)["element"].send_keys(str(file))

    def download(self, name="Export CSV", within=None):
        """Presses a control, and returns the text of the file that the browser saves."""
        folder = self.folder / "downloads"
        self.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        self.press(name, within=within)

        def completed():
            return [file for file in folder.glob("[!.]*") if file.suffix != ".crdownload" and file.stat().st_size]

        [file] = until(completed, "the download")
        text = file.read_text(encoding="utf-8-sig")
        file.unlink()
        return text
