import { form, inputField, submitButton, textOf } from "../../components/form.js";
import { href, navigate } from "../../lib/location.js";
import { isoTime } from "../../lib/time.js";
import { parseTime } from "./parse-time.js";

/** @param {Omit<import("../../components/form.js").FieldOptions, "name">} options */
export const timeField = (options) =>
  inputField("Time", { ...options, name: "at", placeholder: "YYYY-MM-DD hh:mm:ss" });

/**
 * A form that opens the lease history.
 * @param {{defaults?: Params, kind: "primary" | null}} options
 * @param {...Child} fields named `q`, `at` and `vpn`
 */
export function historyForm({ defaults = {}, kind }, ...fields) {
  /** @param {FormData} data */
  function submit(data) {
    const typed = textOf(data, "at");
    const { at } = parseTime(typed);
    // The link uses UTC, so that it means the same to a colleague in another time zone.
    const params = {
      q: textOf(data, "q") || defaults.q,
      at: at === null ? typed || null : isoTime(at),
      vpn: textOf(data, "vpn") || defaults.vpn,
    };
    navigate(href("lease-history", params));
  }
  return form({ class: "history-form", submit }, fields, submitButton("Look up", kind));
}
