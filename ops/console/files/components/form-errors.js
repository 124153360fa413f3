// Relates the errors that the member reports to the fields of a form.

import { ApiError } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { messageOf } from "../lib/format.js";
import { rich } from "./text.js";

/** The API reports an invalid reservation only as text. Any other text is shown unchanged. */
const HOST_ERROR = /^[^`]*host 1 `.*?`: (?:([\w.[\]-]+): )?(.+)$/s;

/**
 * @param {unknown} error
 * @returns {Array<{key?: string | null, reason: string}>}
 */
function problemsOf(error) {
  if (error instanceof ApiError && error.problems.length) return error.problems;
  const message = messageOf(error);
  const [, key, reason = message] = HOST_ERROR.exec(message) ?? [];
  return [{ key, reason }];
}

/**
 * The names that the field for a key such as "subnet[2].pools[0]" may have, most specific first.
 * @param {string} key
 */
function fieldNames(key) {
  const path = key
    .replace(/^(?:\w+\.)?\w+\[\d+\]\./, "")
    .replace(/^pool\[(\d+)\]\.range$/, "pool.$1")
    .replace(/\[\d+\]$/, "");
  const setting = path.replace(/^ipv6\./, "");
  const isIpv6 = setting !== path;
  const [, option] = /^options\.(.+)/.exec(setting) ?? [];
  if (!option) return isIpv6 ? [`${setting}6`, setting] : [setting];
  return (isIpv6 ? ["ipv6"] : ["ipv4", "ipv6"]).map((family) => `${family}-option.${option}`);
}

/**
 * An error notice without line numbers. The enclosing `form()` links it to its fields.
 * @param {string} title
 * @param {unknown} error
 */
export function formErrorNotice(title, error) {
  const messages = problemsOf(error).map(({ key, reason }, index) =>
    h(
      "p",
      { id: `form-error-${index}`, "data-setting": key },
      key && [h("code", {}, key), ": "],
      rich(reason),
    ),
  );
  return h("div", { class: "notice critical", role: "alert" }, h("strong", {}, title), messages);
}

/**
 * Marks the invalid fields of a newly drawn form, and names them by their labels in its notice.
 * @param {HTMLFormElement} form
 */
export function linkErrors(form) {
  for (const message of form.querySelectorAll("[data-setting]")) {
    const control = fieldNames(message.getAttribute("data-setting") ?? "")
      .map((name) => form.querySelector(`.field [name="${CSS.escape(name)}"]`))
      .find(Boolean);
    const label = control?.closest(".field")?.querySelector("label")?.textContent;
    if (!control || !label) continue;
    message.firstChild?.replaceWith(label);
    const hintId = control.getAttribute("aria-describedby") ?? "";
    control.setAttribute("aria-describedby", `${message.id} ${hintId}`.trim());
    control.setAttribute("aria-invalid", "true");
  }
  return form;
}
