// The loading, empty and error states.

import { ApiError, Unreachable } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { messageOf } from "../lib/format.js";
import { staleSince } from "../lib/status.js";
import { button } from "./button.js";
import { icon } from "./icon.js";
import { row } from "./layout.js";
import { rich } from "./text.js";

export const loading = () => h("p", { class: "loading" }, "Loading…");

/**
 * @param {string} title
 * @param {{text?: Child, actions?: Child, icon?: import("./icon.js").IconName}} [options]
 */
export function emptyState(title, options = {}) {
  const { text, actions } = options;
  return h(
    "div",
    { class: "empty" },
    options.icon && icon(options.icon),
    h("strong", {}, title),
    text && h("p", {}, text),
    actions && row(actions),
  );
}

/** @param {Api["ProblemLine"]} problem */
function describeProblem({ file, line, key, reason }) {
  const place = [file, line > 0 && `line ${line}`, key && `\`${key}\``].filter(Boolean).join(", ");
  return rich(place ? `${place}: ${reason}` : reason);
}

/**
 * @param {string} title what failed, such as "Not saved."
 * @param {unknown} error
 * @param {Child} [action]
 */
export function errorNotice(title, error, action) {
  const problems = error instanceof ApiError ? error.problems : [];
  const details =
    problems.length > 0
      ? h(
          "ul",
          {},
          problems.map((problem) => h("li", {}, describeProblem(problem))),
        )
      : h("p", {}, rich(messageOf(error)));
  return h(
    "div",
    { class: "notice critical", role: "alert" },
    h("strong", {}, title),
    details,
    action,
  );
}

/**
 * Draws a resource's data, or its loading or error state.
 * @template T
 * @param {import("../lib/resource.js").Resource<T>} resource
 * @param {(data: T) => Child} draw
 * @returns {Child}
 */
export function whenLoaded(resource, draw) {
  const { data, error } = resource;
  const retry = () => button("Retry", () => resource.reload(), { small: true });
  if (data === undefined)
    return error ? errorNotice("Could not load the data.", error, retry()) : loading();
  const isCoveredByBanner = error instanceof Unreachable && staleSince !== null;
  const isOutdated = Boolean(error) && !isCoveredByBanner;
  return [isOutdated && errorNotice("Could not refresh the data.", error, retry()), draw(data)];
}
