// Form fields for the DHCP options of one address family.

import { api } from "../lib/api.js";
import { byId, h } from "../lib/dom.js";
import { optionLabel } from "../lib/option-labels.js";
import { optionHint, optionText, parseOption } from "../lib/option-values.js";
import { fieldGrid, inputField } from "./form.js";
import { whenLoaded } from "./states.js";

/** @typedef {keyof typeof OPTION_FAMILIES} Family */
/** @typedef {Record<string, unknown>} Options values by option name */

export const OPTION_FAMILIES = /** @type {const} */ ({
  ipv4: { protocol: "DHCPv4", names: "/v1/option-names", globals: "/v1/options" },
  ipv6: { protocol: "DHCPv6", names: "/v1/option-names6", globals: "/v1/options6" },
});

/**
 * Loads the definitions of a family's options, and their global values.
 * @param {Family} family
 * @param {AbortSignal} signal
 */
export async function loadOptionCatalog(family, signal) {
  const paths = OPTION_FAMILIES[family];
  const [names, globals] = await Promise.all([
    api.get(paths.names, { signal }),
    api.get(paths.globals, { signal }),
  ]);
  return {
    definitions: new Map(names.items.map((definition) => [definition.name, definition])),
    globals: new Map(globals.items.map(({ name = "", value }) => [name, value])),
  };
}

/** @typedef {Awaited<ReturnType<typeof loadOptionCatalog>>} OptionCatalog */

/**
 * Accepts the label of an option in place of its name.
 * @param {string} text
 * @param {OptionCatalog} [catalog]
 */
export function optionNameOf(text, catalog) {
  if (!catalog || catalog.definitions.has(text)) return text;
  const names = [...catalog.definitions.keys()];
  return names.find((name) => optionLabel(name).toLowerCase() === text.toLowerCase()) ?? text;
}

/** Create it once per visit, call `render` inside a form, and `read` with that form's data. */
export class OptionEditor {
  /** @type {Set<string>} */
  #added = new Set();
  #view;
  #family;
  #always;
  #catalog;

  /**
   * @param {View} view
   * @param {Family} family
   * @param {string[]} [always] options that have a field even if they are not set
   */
  constructor(view, family, always = []) {
    this.#view = view;
    this.#family = family;
    this.#always = always;
    this.#catalog = view.load((signal) => loadOptionCatalog(family, signal));
  }

  /** @param {Options} options */
  #names(options) {
    return [...new Set([...this.#always, ...Object.keys(options), ...this.#added])];
  }

  /** @param {string} name */
  #fieldName(name) {
    return `${this.#family}-option.${name}`;
  }

  /** @param {Event} event */
  #add(event) {
    event.preventDefault();
    const input = /** @type {HTMLInputElement} */ (event.currentTarget);
    const name = optionNameOf(input.value.trim(), this.#catalog.data);
    if (!name) return;
    input.value = "";
    this.#added.add(name);
    this.#view.redraw();
    byId(this.#fieldName(name)).focus();
  }

  /**
   * @param {string} name
   * @param {unknown} value
   * @param {OptionCatalog} catalog
   */
  #valueField(name, value, { definitions, globals }) {
    const definition = definitions.get(name);
    return inputField(definition ? optionLabel(name) : name, {
      id: this.#fieldName(name),
      name: this.#fieldName(name),
      value: optionText(value),
      hint: definition && `Option ${definition.code}, ${name}`,
      placeholder: globals.has(name)
        ? `Global: ${optionText(globals.get(name))}`
        : optionHint(definition),
    });
  }

  /** @param {OptionCatalog} catalog */
  #picker(catalog) {
    const list = `${this.#family}-option-names`;
    const field = inputField(`Add ${OPTION_FAMILIES[this.#family].protocol} option`, {
      name: `${this.#family}-new-option`,
      list,
      placeholder: "Option name",
      hint: "To remove an option, clear its value.",
      onchange: (event) => this.#add(event),
      onkeydown: (event) => {
        if (event.key === "Enter") this.#add(event);
      },
    });
    return [field, optionSuggestions(list, catalog)];
  }

  /** @param {Options} [options] the initial values */
  render(options = {}) {
    return whenLoaded(this.#catalog, (catalog) => {
      const fields = this.#names(options).map((name) =>
        this.#valueField(name, options[name], catalog),
      );
      return [fieldGrid(fields), fieldGrid(this.#picker(catalog))];
    });
  }

  /**
   * Returns the options in the form. Those that were not edited keep their exact values.
   * @param {FormData} data
   * @param {Options} [options] the initial values
   * @returns {Options}
   */
  read(data, options = {}) {
    const result = { ...options };
    for (const name of this.#names(options)) {
      const text = data.get(this.#fieldName(name));
      // An input field drops line breaks from its initial value.
      const initial = optionText(options[name]).replace(/[\r\n]/g, "");
      if (typeof text !== "string" || text === initial) continue;
      const definition = this.#catalog.data?.definitions.get(name);
      if (text.trim()) result[name] = parseOption(text.trim(), definition, options[name]);
      else delete result[name];
    }
    return result;
  }
}

/**
 * The option names, for the `list` attribute of an input field.
 * @param {string} id
 * @param {OptionCatalog} catalog
 */
export function optionSuggestions(id, { definitions }) {
  const choices = [...definitions.values()].map(({ name, code }) =>
    h("option", { value: name }, `${optionLabel(name)} (${code})`),
  );
  return h("datalist", { id }, choices);
}
