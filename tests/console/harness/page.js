// Queries that run in the page, so that each costs one WebDriver call.
/* global axe, document */

globalThis.harness ??= (() => {
  const SELECTORS = {
    action: "button, a[href], summary, [type=checkbox], [type=radio]",
    field: "input, textarea, select",
    checkbox: "[type=checkbox], [type=radio]",
    any: "button, a[href], summary, input, textarea, select",
  };

  const normalize = (text) => (text ?? "").replace(/\s+/g, " ").trim();
  const textOf = (element) => normalize(element?.innerText ?? element?.textContent);
  const isEnabled = (element) =>
    !element.matches(":disabled, [aria-disabled=true], [aria-busy=true]");
  const visible = (selector, scope = document) =>
    [...scope.querySelectorAll(selector)].filter((element) =>
      element.checkVisibility({ visibilityProperty: true }),
    );

  const namesOf = (element) =>
    [element.ariaLabel, textOf(element.labels?.[0]), textOf(element), element.title]
      .map(normalize)
      .filter(Boolean);

  /** The size of the smallest ancestor that contains the text. */
  function distance(element, text) {
    while (element && !element.textContent.includes(text)) element = element.parentElement;
    return !element || element.matches("#view, main, .page, body, tbody")
      ? Infinity
      : element.textContent.length;
  }

  /** Prefers the screen to the frame around it. A modal dialog hides both. */
  function find(kind, name, within) {
    const matches = (text) => (kind === "checkbox" ? text.includes(name) : text === name);
    const rank = (element) =>
      within ? distance(element, within) : Number(!element.closest("#view"));
    return visible(SELECTORS[kind], visible("dialog:modal").at(-1))
      .filter((element) => namesOf(element).some(matches) && rank(element) < Infinity)
      .sort((a, b) => rank(a) - rank(b))[0];
  }

  function focus(kind, name, within) {
    const element = find(kind, name, within);
    if (!element || !isEnabled(element)) return null;
    element.focus();
    return {
      element,
      isTabbable: element.tabIndex >= 0 && document.activeElement === element,
      type: element.type ?? "",
      checked: element.checked ?? false,
      options: [...(element.options ?? [])].filter(isEnabled).map((option) => option.text),
    };
  }

  function table(label) {
    const element = visible("table").find((candidate) => candidate.ariaLabel === label);
    if (!element || element.closest(".changing")) return null;
    return [...element.rows].map((row) => [...row.cells].map(textOf));
  }

  async function violations(options) {
    const results = await axe.run({ ...options, resultTypes: ["violations"], preload: false });
    return results.violations.flatMap(({ id, nodes }) =>
      nodes
        .slice(0, 3)
        .map((node) => `${id}: ${node.html.slice(0, 200)}: ${normalize(node.failureSummary)}`),
    );
  }

  return {
    find,
    focus,
    table,
    violations,
    texts: (selector) => visible(selector).map(textOf),
    overflowing: (selector) =>
      visible(selector)
        .filter((element) => element.scrollWidth > element.clientWidth)
        .map(textOf),
    controls: (scope) =>
      visible(`:is(${scope}) :is(${SELECTORS.any})`).map((element) => namesOf(element)[0]),
    focused: () => namesOf(document.activeElement)[0],
    fact: (name) => textOf(visible("dt").find((term) => textOf(term) === name)?.nextElementSibling),
    isLoaded: () =>
      visible("#view[aria-busy=false]").length > 0 && visible("#view .loading").length === 0,
    load: (path) => import(new URL(path, document.querySelector("script[type=module]").src)),
  };
})();
