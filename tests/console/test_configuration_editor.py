"""The TOML editor, revisions, and the diff and merge behind them."""

import random

import pytest
from harness import HOSTILE, NAK, until
from harness.browser import DESKTOP, PHONE

EDITOR = "network.toml"


@pytest.fixture
def editor(browser, own_site):
    original = own_site.configuration()
    browser.sign_in(own_site)
    browser.allow(412, 422)
    browser.open("configuration?tab=editor")
    yield browser
    own_site.configure(original)


def replace(browser, old, new):
    text = browser.value(EDITOR)
    assert old in text
    browser.fill(EDITOR, text.replace(old, new))


def apply(browser):
    browser.press("Apply")
    browser.see("is active.", "No changes")


def cursor_line(browser):
    until(lambda: browser.focused == EDITOR, "the focus in the editor")
    return browser.value(EDITOR)[browser.find(EDITOR).get_property("selectionStart") :].splitlines()[0]


def test_an_error_leads_to_its_line(editor):
    replace(editor, "vlan = 204", "vlam = 204")
    editor.press("Line 7")
    assert cursor_line(editor) == "vlam = 204"
    editor.check("configuration-error")


def test_syntax_is_highlighted(editor):
    lines = ["[[subnet]] # Lab", 'name = "a # b"', "vlan = 7", 'note = """', "x = 1", '"""', f"# {HOSTILE}"]
    editor.fill(EDITOR, "\n".join(lines))
    assert {kind: editor.texts(f".toml-{kind}") for kind in ("table", "key", "string", "literal", "comment")} == {
        "table": ["[[subnet]]"],
        "key": ["name", "vlan", "note"],
        "string": ['"a # b"', '"""', "x = 1", '"""'],
        "literal": ["7"],
        "comment": ["# Lab", f"# {HOSTILE}"],
    }
    editor.check("configuration-highlighted")


def test_highlighting_preserves_any_text(editor):
    generator = random.Random(1)
    pieces = [*"\"'\\#=[]. \ta1é\u2028", '"""', "'''"]
    lines = ["".join(generator.choices(pieces, k=generator.randrange(12))) for _ in range(2000)]
    source = """const { tokenize } = await load('lib/toml.js');
        return arguments[0].map((line) => tokenize(line, arguments[1]).tokens.map(({ text }) => text).join(''))"""
    for open_string in ("", '"""', "'''"):
        assert editor.script(source, lines, open_string) == lines


@pytest.mark.parametrize("width", [PHONE, DESKTOP])
def test_long_lines_wrap_in_step_with_their_highlighting(editor, width):
    editor.resize(width)
    long_lines = f"# {'x' * 300}\n\n#\t{'長い 行 ' * 40}\n" + f"# {'10.24.0.1-10.24.0.9, ' * 12}\n" * 200
    replace(editor, "[options]", f"{long_lines}[options]")
    replace(editor, "vlan = 204", "vlam = 204")
    editor.press("Line 210")
    assert cursor_line(editor) == "vlam = 204"
    layout = editor.script("""
        const area = document.getElementById('text-editor');
        const [copy, error] = ['.highlighted', '.highlighted .critical'].map((it) => document.querySelector(it));
        const [outer, inner] = [area, error].map((it) => it.getBoundingClientRect());
        return {
            overflow: area.scrollWidth - area.clientWidth,
            drift: [area.scrollHeight - copy.scrollHeight, area.scrollTop - copy.scrollTop],
            error: outer.top < inner.top && inner.bottom < outer.bottom && error.textContent,
        }""")
    assert layout == {"overflow": 0, "drift": [0, 0], "error": "vlam = 204\n"}


def test_a_change_that_ends_leases_needs_confirmation(editor, own_site):
    original, client = own_site.configuration(), own_site.client("Kiosks").lease()
    smaller = original.replace("10.24.12.2", "10.24.12.3").replace("2001:db8:99::", "2001:db8:98::")
    editor.fill(EDITOR, smaller)
    editor.see("2 clients lose their addresses.", "2001:db8:99::/64 in VPN guests")
    editor.fill("Change description", "Renumber", enter=True)
    until(lambda: "2 leases will end" in editor.focused, "the request to confirm")
    assert own_site.configuration() == original
    editor.tick("2 leases will end")
    editor.check("configuration-editor")
    apply(editor)
    assert editor.steps == 4
    assert own_site.configuration() == smaller
    assert own_site.get("/v1/config")["message"] == "Renumber"
    assert client.renew() == NAK


def test_concurrent_changes_are_merged(editor, own_site):
    replace(editor, "vlan = 204", "vlan = 205")
    editor.fill("Change description", "New VLAN")
    editor.see("No pool or reservation change ends a lease.", "rules are not evaluated")
    theirs = own_site.configuration().replace("10.24.0.53", "10.24.0.54")
    own_site.configure(theirs, message=HOSTILE)
    editor.press("Apply")
    editor.see("changed while you were editing", "10.24.0.54")
    editor.check("configuration-conflict")
    editor.press("Merge changes")
    apply(editor)
    assert own_site.configuration() == theirs.replace("vlan = 204", "vlan = 205")
    assert own_site.get("/v1/config")["message"] == "New VLAN"


def test_a_draft_survives_a_reload_and_a_conflict(editor, own_site):
    replace(editor, "vlan = 204", "vlan = 205")
    theirs = own_site.configuration().replace("vlan = 204", "vlan = 206")
    own_site.configure(theirs)
    editor.reload()
    editor.press("Merge changes")
    editor.see("1 conflict to resolve", "Line 7")
    assert "vlan = 205\n=======\nvlan = 206" in editor.value(EDITOR)
    editor.press("Discard", "Discard")
    editor.see("No changes")
    editor.reload()
    assert editor.value(EDITOR) == theirs


def test_a_long_file_is_edited_in_parts(editor, own_site):
    padding = "".join(f"# {number}\n" for number in range(2500))
    source = padding + own_site.configuration() + padding
    own_site.configure(source)
    editor.open("configuration?tab=editor&prefix=10.24.4.0/24")
    assert cursor_line(editor) == 'prefix = "10.24.4.0/24"'
    assert editor.value(EDITOR).startswith("# 2000\n")
    editor.keys("oops\n")
    line = source.splitlines().index('prefix = "10.24.4.0/24"') + 1
    editor.choose("Lines shown", "Part 1 of 3, from line 1")
    editor.press(f"Line {line}")
    assert cursor_line(editor) == "oops"
    assert editor.value("Lines shown") == "1"
    editor.keys("# ")
    apply(editor)
    expected = source.replace('prefix = "10.24.4.0/24"', '# oops\nprefix = "10.24.4.0/24"')
    assert own_site.configuration() == expected
    editor.choose("Lines shown", "Whole file")
    assert editor.value(EDITOR) == expected


def test_hidden_secrets_are_kept(editor, own_site):
    secret = "whsec_c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LXNlY3I="
    hook = f'[[hook]]\nurl = "{own_site.url}/livez"\nsecret = "{secret}"\n'
    own_site.configure(own_site.configuration() + hook)
    editor.open("configuration?tab=editor")
    assert secret not in editor.value(EDITOR)
    replace(editor, "vlan = 204", "vlan = 205")
    apply(editor)
    assert secret in own_site.get("/v1/config", secrets="true")["source"]


@pytest.mark.gate
def test_roll_back(editor, own_site):
    original = own_site.get("/v1/config")
    own_site.configure(original["source"].replace("vlan = 204", "vlan = 205"), message=HOSTILE)
    editor.open("configuration?tab=revisions")
    assert editor.column("Revisions", "Description")[0] == HOSTILE
    assert (editor.texts("del"), editor.texts("ins")) == (["vlan = 204"], ["vlan = 205"])
    editor.press(f"Revision #{original['revision']}")
    editor.see("Later changes")
    editor.check("configuration-revisions")
    editor.press("Roll back")
    editor.see("No pool or reservation change ends a lease.", "rules are not evaluated")
    editor.press("Roll back")
    editor.see(f"Revision {original['revision'] + 2} is active.")
    assert editor.steps == 3
    assert own_site.configuration() == original["source"]


def test_old_urls(editor):
    editor.open("network?prefix=2001:db8:1::/64")
    assert cursor_line(editor) == 'prefix = "2001:db8:1::/64"'
    editor.open("history?revision=1&revisions.search=no-such-text")
    assert "Revision 1" in editor.texts("h2")
    editor.see("No matches")


def test_the_first_configuration(browser, empty):
    browser.sign_in(empty)
    browser.open("configuration")
    browser.see("Create or join a cluster")
    empty.create_cluster()
    browser.press("Revisions")
    browser.see("No revisions")
    browser.press("Editor")
    source = '[[subnet]]\nprefix = "10.1.0.0/24"\n'
    browser.fill(EDITOR, source)
    apply(browser)
    assert empty.configuration() == source


def merge_all(browser, cases):
    """Merges texts in which each character stands for a line. A conflict gives None."""
    source = "const { merge } = await load('lib/diff.js'); return arguments[0].map((texts) => merge(...texts))"
    results = browser.script(source, [["\n".join(text) for text in case] for case in cases])
    return [None if result["conflicts"] else result["text"].replace("\n", "") for result in results]


@pytest.mark.gate
def test_merge_rules(editor):
    expected = {
        ("abcd", "aXcd", "abYd"): "aXYd",
        ("abcd", "Xabcd", "abc"): "Xabc",
        ("abcd", "aXcd", "aXcY"): "aXcY",
        ("abcd", "aXcd", "aYcd"): None,
        ("abcd", "abcdX", "abcdY"): None,
        ("abcd", "abcXd", "ad"): None,
    }
    assert merge_all(editor, expected) == list(expected.values())


@pytest.mark.gate
def test_a_diff_reproduces_the_new_text(editor):
    generator = random.Random(1)
    texts = ["".join(generator.choices("abc", k=generator.randrange(12))) for _ in range(500)]
    # These differ too much for a line-by-line comparison.
    texts += [f"a{letter * 2500}z" for letter in "xy"]
    assert merge_all(editor, zip(texts, texts[1:], texts, strict=False)) == texts[1:]
